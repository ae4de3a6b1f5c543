package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The offsets workload uses a group without members, as admin clients and consumers with manual
// assignment do. The consumer group workloads reuse its requests.
func init() {
	register("offsets", workload[*groupClient]{
		setup: newGroupClient, generate: generateOffsets, observe: (*groupClient).observeGroup,
	})
}

// groupClient is the state that the consumer group workloads have in common.
type groupClient struct {
	*session
	group  string
	topics map[string]topic // by suffix
}

func newGroupClient(s *session) *groupClient {
	return &groupClient{session: s, group: s.name("group"), topics: map[string]topic{
		"left":    s.sharedTopic("left", 3),
		"right":   s.sharedTopic("right", 2),
		"missing": {name: s.name("missing"), id: [16]byte{0: 1, 15: 1}},
	}}
}

// A committer is the identity in an OffsetCommit or OffsetFetch request.
type committer struct {
	memberID   string
	instanceID *string
	epoch      int32 // the generation of a classic member
}

var adminCommitter = committer{epoch: -1}

// An offsetTarget is the partition that a step addresses, which need not exist.
type offsetTarget struct {
	topic     string
	partition int32
}

func (t offsetTarget) String() string { return fmt.Sprintf("%s-%d", t.topic, t.partition) }

func randomOffsetTarget(r *rand.Rand) offsetTarget {
	return offsetTarget{pick(r, "left", "left", "left", "left", "right", "right", "missing"), r.Int32N(3)}
}

func generateOffsets(r *rand.Rand) []step[*groupClient] {
	var steps []step[*groupClient]
	add := func(run func(*groupClient) string, format string, args ...any) {
		steps = append(steps, step[*groupClient]{fmt.Sprintf(format, args...), run})
	}
	for offset := range int64(15) {
		target := randomOffsetTarget(r)
		who := pick(r, adminCommitter, adminCommitter, adminCommitter, adminCommitter,
			committer{memberID: "unknown", epoch: -1}, committer{memberID: "unknown", epoch: 1}, committer{})
		switch r.IntN(10) {
		case 0, 1, 2, 3:
			version, size := 2+int16(r.IntN(9)), pick(r, 0, 0, 3, 4096, 4097)
			add(func(c *groupClient) string {
				if size > 4096 && c.describe().kind == "" {
					return "skipped: Kafka would create a group that becomes visible only with a later write"
				}
				return c.commit(version, who, target, offset, size)
			}, "commit v%d %v=%d member=%q epoch=%d metadata=%d", version, target, offset, who.memberID, who.epoch, size)
		case 4, 5:
			version := 1 + int16(r.IntN(10))
			add(func(c *groupClient) string { return c.fetchOffsets(version, who, &target) },
				"fetch v%d %v member=%q epoch=%d", version, target, who.memberID, who.epoch)
		case 6:
			version := 2 + int16(r.IntN(9))
			add(func(c *groupClient) string { return c.fetchOffsets(version, adminCommitter, nil) }, "fetch v%d all", version)
		case 7:
			add(func(c *groupClient) string { return c.deleteOffset(target) }, "delete-offset %v", target)
		case 8:
			add((*groupClient).deleteGroup, "delete-group")
		case 9:
			add((*groupClient).listGroup, "list")
		}
	}
	return steps
}

func (c *groupClient) commit(version int16, who committer, target offsetTarget, offset int64, metadataSize int) string {
	t, metadata := c.topics[target.topic], strings.Repeat("m", metadataSize)
	resp := call[*kmsg.OffsetCommitResponse](c.session, version, &kmsg.OffsetCommitRequest{
		Group: c.group, MemberID: who.memberID, InstanceID: who.instanceID, Generation: who.epoch,
		RetentionTimeMillis: -1,
		Topics: []kmsg.OffsetCommitRequestTopic{{
			Topic: t.name, TopicID: t.id,
			Partitions: []kmsg.OffsetCommitRequestTopicPartition{
				{Partition: target.partition, Offset: offset, Metadata: &metadata},
			},
		}},
	})
	return errorName(resp.Topics[0].Partitions[0].ErrorCode)
}

// fetchOffsets fetches the offset of the target, or all offsets if the target is nil.
func (c *groupClient) fetchOffsets(version int16, who committer, target *offsetTarget) string {
	group := kmsg.OffsetFetchRequestGroup{Group: c.group, MemberEpoch: who.epoch}
	if who.memberID != "" {
		group.MemberID = &who.memberID
	}
	req := &kmsg.OffsetFetchRequest{Group: c.group}
	if target != nil {
		t, partitions := c.topics[target.topic], []int32{target.partition}
		req.Topics = []kmsg.OffsetFetchRequestTopic{{Topic: t.name, Partitions: partitions}}
		group.Topics = []kmsg.OffsetFetchRequestGroupTopic{{Topic: t.name, TopicID: t.id, Partitions: partitions}}
	}
	req.Groups = []kmsg.OffsetFetchRequestGroup{group}
	resp := call[*kmsg.OffsetFetchResponse](c.session, version, req)

	var offsets []string
	add := func(topic string, p kmsg.OffsetFetchResponseTopicPartition) {
		size := -1
		if p.Metadata != nil {
			size = len(*p.Metadata)
		}
		offsets = append(offsets, fmt.Sprintf("%s-%d=%d epoch=%d metadata=%d %s",
			topic, p.Partition, p.Offset, p.LeaderEpoch, size, errorName(p.ErrorCode)))
	}
	code := resp.ErrorCode
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			add(t.Topic, p)
		}
	}
	for _, g := range resp.Groups {
		code = g.ErrorCode
		for _, t := range g.Topics {
			for _, p := range t.Partitions {
				add(c.topicName(t.Topic, t.TopicID), kmsg.OffsetFetchResponseTopicPartition(p))
			}
		}
	}
	slices.Sort(offsets)
	return fmt.Sprint(errorName(code), " ", offsets)
}

// topicName returns the name of a topic that a response identifies by name or by id.
func (c *groupClient) topicName(name string, id [16]byte) string {
	for _, t := range c.topics {
		if t.id == id {
			return t.name
		}
	}
	return name
}

func (c *groupClient) deleteOffset(target offsetTarget) string {
	resp := call[*kmsg.OffsetDeleteResponse](c.session, 0, &kmsg.OffsetDeleteRequest{
		Group: c.group,
		Topics: []kmsg.OffsetDeleteRequestTopic{{
			Topic:      c.topics[target.topic].name,
			Partitions: []kmsg.OffsetDeleteRequestTopicPartition{{Partition: target.partition}},
		}},
	})
	result := errorName(resp.ErrorCode)
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			result += " " + errorName(p.ErrorCode)
		}
	}
	return result
}

func (c *groupClient) deleteGroup() string {
	resp := call[*kmsg.DeleteGroupsResponse](c.session, 2, &kmsg.DeleteGroupsRequest{Groups: []string{c.group}})
	return errorName(resp.Groups[0].ErrorCode)
}

func (c *groupClient) listGroup() string {
	resp := call[*kmsg.ListGroupsResponse](c.session, 5, &kmsg.ListGroupsRequest{})
	for _, g := range resp.Groups {
		if g.Group == c.group {
			return fmt.Sprintf("type=%s protocol-type=%q state=%s", g.GroupType, g.ProtocolType, g.GroupState)
		}
	}
	return errorName(resp.ErrorCode) + " not listed"
}
