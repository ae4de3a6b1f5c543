package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/core/record"
)

// The share workload has three members of a share group consume a topic with two partitions. This
// file has the generator and the requests to the group coordinator; share_session.go has those to
// the partition leader. Member epochs and assignments are each broker's choice and are not
// compared.
func init() {
	register("share", workload[*shareClient]{setup: newShareClient, generate: generateShare})
}

const sharePartitions = 2

type shareClient struct {
	*session
	group      string
	topic      topic
	members    map[string]*shareMember
	partitions [sharePartitions]sharePartition
}

type shareMember struct {
	id              string
	epoch, previous int32   // member epochs; 0 outside the group
	sessionEpoch    int32   // share session epoch of the next request; 0 without a session
	fetched         []int32 // the partitions of the share session
	lastAcks        shareAcks
}

func newShareClient(s *session) *shareClient {
	c := &shareClient{
		session: s, group: s.name("group"), topic: s.createTopic("jobs", sharePartitions),
		members: map[string]*shareMember{},
	}
	s.setGroupConfig(c.group, "share.auto.offset.reset=earliest")
	c.evict()
	return c
}

func (c *shareClient) member(id string) *shareMember {
	if c.members[id] == nil {
		c.members[id] = &shareMember{id: id}
	}
	return c.members[id]
}

func generateShare(r *rand.Rand) []step[*shareClient] {
	var steps []step[*shareClient]
	add := func(run func(*shareClient) string, format string, args ...any) {
		steps = append(steps, step[*shareClient]{fmt.Sprintf(format, args...), run})
	}
	produce := func(p int32) {
		n := 1 + r.IntN(5)
		add(func(c *shareClient) string { return c.produce(p, n) }, "produce p%d records=%d", p, n)
	}
	alter := func(partitions []int32) {
		start := r.Int64N(3)
		add(func(c *shareClient) string { return c.alterOffsets(partitions, start) },
			"alter-offsets %v start=%d", partitions, start)
	}
	produce(0)
	produce(1)
	switch r.IntN(8) {
	case 0:
	case 1, 2, 3:
		add(func(c *shareClient) string { return c.heartbeat(c.member("a"), "join") }, "heartbeat a join")
	default:
		alter([]int32{0, 1})
	}
	for range 40 {
		id, p, version := pick(r, "a", "a", "a", "b", "b", "c"), pick[int32](r, 0, 0, 1), pick[int16](r, 1, 2, 2, 2)
		partitions := pick(r, []int32{0, 1}, []int32{0, 1}, []int32{0}, []int32{1}, nil)
		acks := randomShareAcks(r, p)
		member := func(run func(*shareClient, *shareMember) string, kind, format string, args ...any) {
			add(func(c *shareClient) string { return run(c, c.member(id)) }, "%s %s %s", kind, id, fmt.Sprintf(format, args...))
		}
		switch n := r.IntN(100); {
		case n < 10:
			produce(p)
		case n < 26:
			member(func(c *shareClient, m *shareMember) string { return c.fetch(m, version, partitions, shareDrain, nil) },
				"fetch", "v%d %v", version, partitions)
		case n < 36:
			limit := r.IntN(4)
			member(func(c *shareClient, m *shareMember) string { return c.fetch(m, 2, []int32{p}, limit, nil) },
				"fetch-limited", "p%d records=%d", p, limit)
		case n < 44:
			member(func(c *shareClient, m *shareMember) string {
				return c.fetch(m, version, partitions, shareDrain, acks.resolve(c, m))
			}, "fetch-ack", "v%d %v %v", version, partitions, acks)
		case n < 62:
			member(func(c *shareClient, m *shareMember) string { return c.acknowledge(m, version, acks.resolve(c, m)) },
				"ack", "v%d %v", version, acks)
		case n < 65:
			member(func(c *shareClient, m *shareMember) string { return c.acknowledge(m, 2, &m.lastAcks) }, "ack-again", "")
		case n < 69:
			how := pick(r, "stale-fetch", "stale-ack", "future-fetch", "future-ack", "initial-ack", "initial-fetch", "renew-fetch")
			member(func(c *shareClient, m *shareMember) string { return c.misuseSession(m, how) }, "misuse", "%s", how)
		case n < 72:
			member(func(c *shareClient, m *shareMember) string {
				m.sessionEpoch = 0
				c.setFetched(m, nil)
				return c.fetch(m, version, partitions, shareDrain, nil)
			}, "reopen", "v%d %v", version, partitions)
		case n < 77:
			how, refetch := pick(r, "ack", "fetch", "disconnect"), r.IntN(6) > 0
			member(func(c *shareClient, m *shareMember) string { return c.closeSession(m, how, refetch) },
				"close", "by=%s refetch=%t", how, refetch)
		case n < 78:
			member(func(c *shareClient, m *shareMember) string { return c.expireLocks(m, p) }, "expire", "p%d", p)
		case n < 87:
			how := pick(r, "join", "join", "current", "previous", "future", "leave", "leave", "leave")
			member(func(c *shareClient, m *shareMember) string { return c.heartbeat(m, how) }, "heartbeat", "%s", how)
		case n < 94:
			partitions = pick(r, nil, []int32{0, 1})
			add(func(c *shareClient) string { return c.describeOffsets(partitions) }, "describe-offsets %v", partitions)
		case n < 97:
			alter(pick(r, []int32{0, 1}, []int32{p}, []int32{p, sharePartitions}))
		case n < 99:
			add((*shareClient).deleteOffsets, "delete-offsets")
			// Barnabas may expire a group without members and offsets at any time, so the next step
			// uses it.
			if r.IntN(2) == 0 {
				alter([]int32{p})
			} else {
				member(func(c *shareClient, m *shareMember) string { return c.heartbeat(m, "join") }, "heartbeat", "join")
			}
		default:
			add((*shareClient).deleteGroup, "delete-group")
		}
	}
	add(func(c *shareClient) string { return c.describeOffsets(nil) }, "describe-offsets []")
	return steps
}

func (c *shareClient) produce(partition int32, count int) string {
	b := record.NewBuilder(nil, 0, -1)
	for range count {
		b.Append(record.NoTimestamp, nil, []byte("job"))
	}
	resp := call[*kmsg.ProduceResponse](c.session, 9, &kmsg.ProduceRequest{
		Acks: -1, TimeoutMillis: c.timeoutMillis(),
		Topics: []kmsg.ProduceRequestTopic{{Topic: c.topic.name, Partitions: []kmsg.ProduceRequestTopicPartition{
			{Partition: partition, Records: b.Finish(0)},
		}}},
	}).Topics[0].Partitions[0]
	if resp.ErrorCode != 0 {
		c.failf("produce: %s", errorName(resp.ErrorCode))
	}
	p := &c.partitions[partition]
	p.records = append(p.records, make([]shareRecord, count)...)
	return fmt.Sprint("offset=", resp.BaseOffset)
}

func (c *shareClient) heartbeat(m *shareMember, how string) string {
	req := &kmsg.ShareGroupHeartbeatRequest{GroupID: c.group, MemberID: m.id, MemberEpoch: max(m.epoch, 1)}
	switch how {
	case "join":
		req.MemberEpoch, req.SubscribedTopicNames = 0, []string{c.topic.name}
	case "previous": // a retry after a lost response
		if m.previous > 0 {
			req.MemberEpoch = m.previous
		}
	case "future":
		req.MemberEpoch += 1000
	case "leave":
		req.MemberEpoch = -1
	}
	code := c.sendHeartbeat(m, req)
	if code == 0 && how == "join" {
		c.awaitAssignment(m)
	}
	g := c.describeGroup()
	var ids []string
	for _, member := range g.Members {
		ids = append(ids, member.MemberID)
	}
	slices.Sort(ids)
	return fmt.Sprintf("%s\ngroup: %s state=%s members=%v", errorName(code), errorName(g.ErrorCode), g.GroupState, ids)
}

func (c *shareClient) sendHeartbeat(m *shareMember, req *kmsg.ShareGroupHeartbeatRequest) int16 {
	resp := call[*kmsg.ShareGroupHeartbeatResponse](c.session, 1, req)
	switch {
	case resp.ErrorCode != 0:
	case resp.MemberEpoch < 0:
		m.epoch, m.previous = 0, 0
	case resp.MemberEpoch != m.epoch:
		m.epoch, m.previous = resp.MemberEpoch, m.epoch
	}
	return resp.ErrorCode
}

func (c *shareClient) describeGroup() kmsg.ShareGroupDescribeResponseGroup {
	req := &kmsg.ShareGroupDescribeRequest{GroupIDs: []string{c.group}}
	return call[*kmsg.ShareGroupDescribeResponse](c.session, 1, req).Groups[0]
}

// awaitAssignment sends heartbeats until all partitions have a share state and the member has some.
func (c *shareClient) awaitAssignment(m *shareMember) {
	c.await("an assignment for "+m.id, func() bool {
		req := &kmsg.ShareGroupHeartbeatRequest{GroupID: c.group, MemberID: m.id, MemberEpoch: m.epoch}
		if code := c.sendHeartbeat(m, req); code != 0 {
			c.failf("heartbeat of %s: %s", m.id, errorName(code))
		}
		return len(c.offsets(nil)) == sharePartitions &&
			slices.ContainsFunc(c.describeGroup().Members, func(d kmsg.ShareGroupDescribeResponseGroupMember) bool {
				return d.MemberID == m.id && len(d.Assignment.TopicPartitions) > 0
			})
	})
	for i := range c.partitions {
		c.partitions[i].hasState = true
	}
}

// offsets returns the share group's offsets in the given partitions; nil asks for all that it has.
func (c *shareClient) offsets(partitions []int32) (rows []kmsg.DescribeShareGroupOffsetsResponseGroupTopicPartition) {
	group := kmsg.DescribeShareGroupOffsetsRequestGroup{GroupID: c.group}
	if partitions != nil {
		group.Topics = []kmsg.DescribeShareGroupOffsetsRequestGroupTopic{{Topic: c.topic.name, Partitions: partitions}}
	}
	req := &kmsg.DescribeShareGroupOffsetsRequest{Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{group}}
	resp := call[*kmsg.DescribeShareGroupOffsetsResponse](c.session, 1, req).Groups[0]
	if resp.ErrorCode != 0 {
		c.failf("describe offsets: %s", errorName(resp.ErrorCode))
	}
	for _, t := range resp.Topics {
		rows = append(rows, t.Partitions...)
	}
	return rows
}

// shareOffsetsFormat ends with the first offset that the client has not seen completed.
const shareOffsetsFormat = "p%d %s start=%d lag=%d first-open=%d"

// describeOffsets shows the partitions that have a start offset or an error.
func (c *shareClient) describeOffsets(partitions []int32) string {
	var lines []string
	c.poll(func() (isSettled bool) {
		lines, isSettled = nil, true
		for _, row := range c.offsets(partitions) {
			if row.StartOffset < 0 && row.ErrorCode == 0 {
				continue
			}
			first, lag := c.partitions[row.Partition].progress()
			lines = append(lines, fmt.Sprintf(shareOffsetsFormat,
				row.Partition, errorName(row.ErrorCode), row.StartOffset, row.Lag, first))
			if c.partitions[row.Partition].wasOmitted {
				lines[len(lines)-1] += omittedSuffix
			}
			isSettled = isSettled && row.Lag == lag
		}
		return isSettled
	})
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// alterOffsets sets the start offset, at most to the log end offset.
func (c *shareClient) alterOffsets(partitions []int32, start int64) string {
	c.evictIfEmpty()
	topic := kmsg.AlterShareGroupOffsetsRequestTopic{Topic: c.topic.name}
	for _, p := range partitions {
		topic.Partitions = append(topic.Partitions, kmsg.AlterShareGroupOffsetsRequestTopicPartition{
			Partition: p, StartOffset: min(start, int64(len(c.partitions[p%sharePartitions].records))),
		})
	}
	resp := call[*kmsg.AlterShareGroupOffsetsResponse](c.session, 0,
		&kmsg.AlterShareGroupOffsetsRequest{GroupID: c.group, Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{topic}})
	var lines []string
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			lines = append(lines, fmt.Sprintf("p%d %s", p.Partition, errorName(p.ErrorCode)))
			if p.ErrorCode == 0 && p.Partition < sharePartitions {
				c.partitions[p.Partition].reset(true, start)
				other := &c.partitions[sharePartitions-1-p.Partition]
				other.wasOmitted = other.wasOmitted || !other.hasState
			}
		}
	}
	slices.Sort(lines)
	return errorName(resp.ErrorCode) + "\n" + strings.Join(lines, "\n")
}

func (c *shareClient) deleteOffsets() string {
	c.evictIfEmpty()
	resp := call[*kmsg.DeleteShareGroupOffsetsResponse](c.session, 0, &kmsg.DeleteShareGroupOffsetsRequest{
		GroupID: c.group,
		Topics:  []kmsg.DeleteShareGroupOffsetsRequestTopic{{Topic: c.topic.name}, {Topic: c.name("missing")}},
	})
	var lines []string
	for _, t := range resp.Topics {
		lines = append(lines, t.Topic+" "+errorName(t.ErrorCode))
		if t.ErrorCode == 0 {
			c.dropStates()
		}
	}
	slices.Sort(lines)
	return errorName(resp.ErrorCode) + "\n" + strings.Join(lines, "\n")
}

func (c *shareClient) deleteGroup() string {
	c.evictIfEmpty()
	resp := call[*kmsg.DeleteGroupsResponse](c.session, 2, &kmsg.DeleteGroupsRequest{Groups: []string{c.group}})
	if resp.Groups[0].ErrorCode == 0 {
		c.dropStates()
	}
	return errorName(resp.Groups[0].ErrorCode) + "\ngroup: " + errorName(c.describeGroup().ErrorCode)
}

func (c *shareClient) dropStates() {
	for i := range c.partitions {
		c.partitions[i].reset(false, 0)
	}
}

// evictIfEmpty stops all consumers before their offsets change, as an operator has to.
func (c *shareClient) evictIfEmpty() {
	for _, m := range c.members {
		if m.epoch > 0 {
			return
		}
	}
	for _, m := range c.members {
		c.closeSession(m, "ack", true)
		c.disconnect(m.id)
	}
	c.evict()
}
