package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A groupView is what DescribeGroups or ConsumerGroupDescribe reports about a group.
type groupView struct {
	kind    string // classic, consumer, or empty if the group does not exist
	state   string
	summary string
	members map[string]memberView // by member id
}

type memberView struct {
	instanceID *string
	isClassic  bool
	details    string
}

func (v groupView) has(memberID string) bool {
	_, ok := v.members[memberID]
	return ok
}

func (v groupView) isPreparing() bool { return v.state == "PreparingRebalance" }

func (v groupView) memberIDs() []string { return slices.Sorted(maps.Keys(v.members)) }

func (c *groupClient) describe() groupView {
	v := groupView{summary: "no group", members: map[string]memberView{}}
	groups := []string{c.group}
	classic := call[*kmsg.DescribeGroupsResponse](c.session, 6, &kmsg.DescribeGroupsRequest{Groups: groups}).Groups[0]
	if classic.ErrorCode == 0 {
		v.kind, v.state = "classic", classic.State
		v.summary = fmt.Sprintf("classic group %s type=%q protocol=%q", v.state, classic.ProtocolType, classic.Protocol)
		for _, m := range classic.Members {
			v.members[m.MemberID] = memberView{m.InstanceID, true, fmt.Sprintf("topics=%s assigned=%s",
				formatSubscription(m.ProtocolMetadata), formatAssignment(m.MemberAssignment))}
		}
		return v
	}
	req := &kmsg.ConsumerGroupDescribeRequest{Groups: groups}
	g := call[*kmsg.ConsumerGroupDescribeResponse](c.session, 1, req).Groups[0]
	if g.ErrorCode != 0 {
		v.summary = fmt.Sprint("no group: ", errorName(classic.ErrorCode), " ", errorName(g.ErrorCode))
		return v
	}
	format := func(a kmsg.Assignment) string {
		partitions := map[string][]int32{}
		for _, t := range a.TopicPartitions {
			partitions[t.Topic] = t.Partitions
		}
		return formatPartitions(partitions)
	}
	var targets []string
	for _, m := range g.Members {
		v.members[m.MemberID] = memberView{m.InstanceID, m.MemberType == 0, fmt.Sprintf(
			"classic=%t topics=%v assigned=%s at-group-epoch=%t left=%t", m.MemberType == 0,
			slices.Sorted(slices.Values(m.SubscribedTopics)), format(m.Assignment), m.MemberEpoch == g.Epoch, m.MemberEpoch == -2,
		)}
		targets = append(targets, c.label("m", m.MemberID)+"="+format(m.TargetAssignment))
	}
	slices.Sort(targets)
	v.kind, v.state = "consumer", g.State
	v.summary = fmt.Sprintf("consumer group %s assignor=%s targets=%v", g.State, g.AssignorName, targets)
	return v
}

// observeGroup returns the group's state, members and offsets.
func (c *groupClient) observeGroup() string {
	// Kafka describes only committed state, and responds to OffsetFetch after the pending writes.
	offsets := "offsets " + c.fetchOffsets(9, adminCommitter, nil)
	v := c.describe()
	var members []string
	for id, m := range v.members {
		members = append(members, fmt.Sprintf("member %s instance=%s %s", c.label("m", id), orNull(m.instanceID), m.details))
	}
	slices.Sort(members)
	return strings.Join(slices.Concat([]string{v.summary}, members, []string{offsets}), "\n")
}

func orNull(s *string) string {
	if s == nil {
		return "null"
	}
	return *s
}

func formatPartitions(partitions map[string][]int32) string {
	var all []string
	for topic, indexes := range partitions {
		for _, i := range indexes {
			all = append(all, fmt.Sprint(topic, "-", i))
		}
	}
	slices.Sort(all)
	return fmt.Sprint(all)
}

func formatSubscription(metadata []byte) string {
	var m kmsg.ConsumerMemberMetadata
	if m.ReadFrom(metadata) != nil {
		return fmt.Sprintf("%q", metadata)
	}
	return fmt.Sprint(m.Topics)
}

func parseAssignment(assignment []byte) map[string][]int32 {
	var a kmsg.ConsumerMemberAssignment
	if a.ReadFrom(assignment) != nil {
		return nil
	}
	partitions := map[string][]int32{}
	for _, t := range a.Topics {
		partitions[t.Topic] = t.Partitions
	}
	return partitions
}

func formatAssignment(assignment []byte) string {
	if partitions := parseAssignment(assignment); partitions != nil {
		return formatPartitions(partitions)
	}
	return fmt.Sprintf("%q", assignment)
}
