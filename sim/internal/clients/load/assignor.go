package load

import (
	"cmp"
	"slices"
	"strings"

	"barnabas/core/protocol"
)

// assignAll computes the assignment of a classic group, as its leader.
func (m *member) assignAll(members []protocol.JoinGroupResponseMember) (all []protocol.SyncGroupRequestAssignment) {
	members = slices.SortedFunc(slices.Values(members), func(a, b protocol.JoinGroupResponseMember) int {
		return cmp.Compare(a.MemberId, b.MemberId)
	})
	var owned [][]int32
	for _, member := range members {
		owned = append(owned, decodeOwned(member.Metadata))
	}
	for i, partitions := range assignSticky(owned, m.run.partitions) {
		all = append(all, protocol.SyncGroupRequestAssignment{
			MemberId: strings.Clone(members[i].MemberId), Assignment: encodeAssignment(m.run.topic, partitions),
		})
	}
	return all
}

// assignSticky shares the partitions evenly, and moves as few as possible. A partition that must move
// gets no owner in this generation. If no member owns any, the result is that of the range assignor.
func assignSticky(owned [][]int32, partitions int) [][]int32 {
	order := make([]int, len(owned)) // the members that own the most get the larger quotas
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return len(owned[b]) - len(owned[a]) })
	quotaOf := func(rank int) int { return (partitions + len(owned) - 1 - rank) / len(owned) }
	assigned, isTaken := make([][]int32, len(owned)), make([]bool, partitions)
	for rank, member := range order {
		for _, partition := range owned[member] {
			if !isTaken[partition] && len(assigned[member]) < quotaOf(rank) {
				assigned[member] = append(assigned[member], partition)
			}
			isTaken[partition] = true
		}
	}
	next := int32(0)
	for rank, member := range order {
		for ; int(next) < partitions && len(assigned[member]) < quotaOf(rank); next++ {
			if !isTaken[next] {
				assigned[member] = append(assigned[member], next)
			}
		}
	}
	return assigned
}

// encode returns a message of the consumer protocol in version 1, which has the owned partitions.
func encode(m protocol.Message) []byte {
	encoded, err := protocol.AppendVersioned(nil, m, 1)
	if err != nil {
		panic(err)
	}
	return encoded
}

func encodeSubscription(topic string, owned []int32) []byte {
	m := protocol.NewConsumerProtocolSubscription()
	m.Topics, m.OwnedPartitions = []string{topic}, []protocol.ConsumerProtocolSubscriptionTopicPartition{{Topic: topic, Partitions: owned}}
	return encode(m)
}

func encodeAssignment(topic string, partitions []int32) []byte {
	m := protocol.NewConsumerProtocolAssignment()
	m.AssignedPartitions = []protocol.ConsumerProtocolAssignmentTopicPartition{{Topic: topic, Partitions: partitions}}
	return encode(m)
}

func decodeOwned(subscription []byte) []int32 {
	m := protocol.NewConsumerProtocolSubscription()
	if _, err := protocol.DecodeVersioned(m, subscription); err != nil {
		panic(err)
	}
	return m.OwnedPartitions[0].Partitions
}

// decodeAssignment returns nil for the empty assignment of an error response.
func decodeAssignment(assignment []byte) []int32 {
	if len(assignment) == 0 {
		return nil
	}
	m := protocol.NewConsumerProtocolAssignment()
	if _, err := protocol.DecodeVersioned(m, assignment); err != nil {
		panic(err)
	}
	return m.AssignedPartitions[0].Partitions
}
