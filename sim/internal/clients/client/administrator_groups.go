package client

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
)

// jobMember is a group member that an administrator runs for one job. It does not consume; only its
// assignment is checked.
type jobMember struct {
	*Administrator
	id               string
	epoch            int32 // member epoch, or generation in the classic protocol
	rebalanceTimeout time.Duration
	owned            []int32 // partitions that the member has not revoked
	assigned         []int32 // partitions that the coordinator has assigned
	confirmedAt      task.Instant
	term             coordinatorTerm
}

func (a *Administrator) newJobMember(name string, rebalance time.Duration) *jobMember {
	return &jobMember{Administrator: a, id: name, rebalanceTimeout: rebalance}
}

// jobMemberSessionTimeout is the session timeout of a jobMember that uses the classic protocol.
const jobMemberSessionTimeout = 10 * time.Second

// runGrowJob adds partitions to a topic that a group subscribes to, and checks that the group is
// assigned the new ones.
func (a *Administrator) runGrowJob() {
	count := 1 + a.random(2)
	a.createTopic(count, nil)
	m := a.newJobMember("", jobMemberSessionTimeout)
	join, leave := m.joinClassic, m.leaveClassic
	if a.oneIn(2) {
		m.id, join, leave = "reader", m.joinConsumer, m.leaveConsumer
	}
	join(count)
	for range 1 + a.random(2) {
		count += 1 + a.random(2)
		a.addPartitions(count)
		join(count)
	}
	leave()
	a.deleteTopic()
}

// partitionIndexes returns the indexes 0 to count-1.
func partitionIndexes(count int) (parts []int32) {
	for i := range count {
		parts = append(parts, int32(i))
	}
	return parts
}

// joinClassic rejoins the group as its only member and assigns all partitions to itself, as a
// client does when it discovers new partitions.
func (m *jobMember) joinClassic(count int) {
	subscription, assignment := protocol.NewConsumerProtocolSubscription(), protocol.NewConsumerProtocolAssignment()
	subscription.Topics = []string{m.name()}
	assignment.AssignedPartitions = []protocol.ConsumerProtocolAssignmentTopicPartition{{Topic: m.name(), Partitions: partitionIndexes(count)}}
	metadata, err := protocol.AppendVersioned(nil, subscription, 0)
	if err != nil {
		panic(err)
	}
	given, err := protocol.AppendVersioned(nil, assignment, 0)
	if err != nil {
		panic(err)
	}
	m.await(fmt.Sprintf("the only member of group %s to assign %d partitions to itself", m.name(), count), func() bool {
		join := protocoltest.JoinGroup(m.name(), m.id, jobMemberSessionTimeout, m.rebalanceTimeout, assignorName, metadata)
		leads := false
		code := m.sendToCoordinator(join, 4, func(response protocol.Message) protocol.Error {
			resp := response.(*protocol.JoinGroupResponse)
			if m.id, m.epoch = strings.Clone(resp.MemberId), resp.GenerationId; resp.ErrorCode == protocol.ErrNone {
				leads = resp.Leader == resp.MemberId
			}
			return resp.ErrorCode
		})
		if code == protocol.ErrUnknownMemberId {
			m.id = ""
		}
		if !m.expect(join, code, protocol.ErrMemberIdRequired, protocol.ErrUnknownMemberId, protocol.ErrRebalanceInProgress) || !leads {
			return false
		}
		sync := &protocol.SyncGroupRequest{GroupId: m.name(), GenerationId: m.epoch, MemberId: m.id}
		sync.ProtocolType, sync.ProtocolName = protocol.String("consumer"), protocol.String(assignorName)
		sync.Assignments = []protocol.SyncGroupRequestAssignment{{MemberId: m.id, Assignment: given}}
		code = m.sendToCoordinator(sync, 5, func(response protocol.Message) protocol.Error {
			resp := response.(*protocol.SyncGroupResponse)
			if resp.ErrorCode == protocol.ErrNone && !bytes.Equal(resp.Assignment, given) {
				m.reportViolation("WrongAnswer", "the only member of a group rejoined in generation %d and assigned %d partitions to itself, but got a different assignment: %x",
					m.epoch, count, resp.Assignment)
			}
			return resp.ErrorCode
		})
		return m.expect(sync, code, protocol.ErrUnknownMemberId, protocol.ErrRebalanceInProgress, protocol.ErrIllegalGeneration)
	})
}

// sendToCoordinator sends a request to the group's coordinator.
func (m *jobMember) sendToCoordinator(r protocol.Message, minVersion int16, handle func(protocol.Message) protocol.Error) protocol.Error {
	to := func() string {
		address := m.coordinator(GroupCoordinator, m.name())()
		m.term = m.client.coordinatorTerm(m.name(), address)
		return address
	}
	return m.send(retriedRequest{message: r, minVersion: minVersion, target: to, extraTimeout: m.rebalanceTimeout}, handle)
}

func (m *jobMember) leaveClassic() {
	r := &protocol.LeaveGroupRequest{GroupId: m.name(), Members: []protocol.MemberIdentity{{MemberId: m.id}}}
	m.expect(r, m.sendToCoordinator(r, 3, func(response protocol.Message) protocol.Error {
		return response.(*protocol.LeaveGroupResponse).ErrorCode
	}), protocol.ErrUnknownMemberId)
}

// heartbeat sends a ConsumerGroupHeartbeat with all fields set, and reports whether the member is
// in the group.
func (m *jobMember) heartbeat() bool {
	_, id := m.client.Leader(m.task, m.partition(0))
	r := protocoltest.JoinConsumerGroup(m.name(), m.id, m.rebalanceTimeout, m.name())
	r.MemberEpoch = m.epoch
	if m.epoch > 0 && len(m.owned) > 0 {
		r.TopicPartitions = []protocol.ConsumerGroupHeartbeatRequestTopicPartitions{{TopicId: id, Partitions: m.owned}}
	}
	was, sentAt := m.term, m.now()
	code := m.sendToCoordinator(r, 1, func(response protocol.Message) protocol.Error {
		got := response.(*protocol.ConsumerGroupHeartbeatResponse)
		if got.ErrorCode != protocol.ErrNone {
			return got.ErrorCode
		}
		if m.epoch = got.MemberEpoch; got.Assignment != nil {
			m.assigned = nil
			for _, topic := range got.Assignment.TopicPartitions {
				m.assigned = append(m.assigned, topic.Partitions...)
			}
			slices.Sort(m.assigned)
		}
		return protocol.ErrNone
	})
	if m.expect(r, code, protocol.ErrUnknownMemberId, protocol.ErrFencedMemberEpoch, protocol.ErrStaleMemberEpoch) {
		m.confirmedAt = sentAt
		return true
	}
	if hooks, silent := m.client.Hooks(), sentAt.Sub(m.confirmedAt); r.MemberEpoch > 0 && code == protocol.ErrUnknownMemberId && len(m.owned) == 0 && m.attempts == 1 &&
		was == m.term && was.isCurrent(m.client) && silent < hooks.ConsumerSessionTimeout()/2 &&
		!hooks.Excused(excuse.MemberRemoved, was.address, code, m.confirmedAt.Add(-hooks.ConsumerSessionTimeout())) {
		m.reportViolation("RefusedWithoutReason", "member %s was removed from its group %v after its last heartbeat, with no revocation pending and a session timeout of %v",
			m.id, silent, hooks.ConsumerSessionTimeout())
	}
	m.epoch, m.owned, m.assigned = 0, nil, nil
	return false
}

// joinConsumer sends heartbeats until the member, the only one in its group, owns all count
// partitions.
func (m *jobMember) joinConsumer(count int) {
	m.await(fmt.Sprintf("the only member of group %s to be assigned %d partitions", m.name(), count), func() bool {
		if !m.heartbeat() {
			return false
		}
		m.owned = m.assigned
		return slices.Equal(m.owned, partitionIndexes(count))
	})
}

func (m *jobMember) leaveConsumer() {
	r := protocoltest.ConsumerGroupHeartbeat(m.name(), m.id, leaveEpoch)
	code := m.sendToCoordinator(r, 1, func(response protocol.Message) protocol.Error {
		return response.(*protocol.ConsumerGroupHeartbeatResponse).ErrorCode
	})
	m.expect(r, code, protocol.ErrUnknownMemberId, protocol.ErrGroupIdNotFound)
}

// runHoldJob makes one member delay revoking its partitions, within its long rebalance timeout. A
// second member with a short rebalance timeout waits for them, and must not be removed from the
// group meanwhile.
func (a *Administrator) runHoldJob() {
	a.createTopic(2, nil)
	holds, waits := a.newJobMember("holds", time.Minute), a.newJobMember("waits", time.Duration(200+a.random(1000))*time.Millisecond)
	holds.joinConsumer(2)
	for until := a.now().Add(3 * waits.rebalanceTimeout); a.now() < until; a.sleepUpTo(200 * time.Millisecond) {
		waits.heartbeat()
		holds.heartbeat()
	}
	a.await("both members of group "+a.name()+" to be assigned one partition each", func() bool {
		for _, m := range []*jobMember{holds, waits} {
			if m.heartbeat() {
				m.owned = m.assigned
			}
		}
		return len(holds.owned) == 1 && len(waits.owned) == 1
	})
	holds.leaveConsumer()
	waits.leaveConsumer()
	a.deleteTopic()
}

// runCommitJob commits and deletes offsets of an empty group, and checks after each acknowledged
// change that OffsetFetch reflects it.
func (a *Administrator) runCommitJob() {
	parts, group := 1+a.random(3), a.name()
	a.createTopic(parts, nil)
	committed := make([]int64, parts)
	for i := range committed {
		committed[i] = -1
	}
	to, sentAt := a.coordinator(GroupCoordinator, group), make([]task.Instant, parts)
	for range 2 + a.random(6) {
		index := a.random(parts)
		if offset := int64(a.random(1000)); offset > 200 || committed[index] < 0 {
			committed[index], sentAt[index] = offset, a.client.Now()
			if !a.commitOffset(group, to, int32(index), offset) {
				break // an attempt from before the recovery may have taken effect
			}
		} else {
			committed[index] = -1
			if !a.deleteOffset(group, to, int32(index)) {
				break
			}
		}
		if a.indeterminate { // a delayed request may still change the offsets
			break
		}
		a.checkOffsets(group, to, committed, sentAt)
		if a.oneIn(3) {
			a.sleepUpTo(time.Second)
		}
	}
	a.deleteTopic()
}

// commitOffset reports whether the offset was committed.
func (a *Administrator) commitOffset(group string, to func() string, index int32, offset int64) bool {
	row := protocol.OffsetCommitRequestPartition{PartitionIndex: index, CommittedOffset: offset, CommittedLeaderEpoch: -1}
	m := protocoltest.OffsetCommit(group, a.name(), row)
	code := a.send(retriedRequest{message: m, maxVersion: 9, target: to}, func(response protocol.Message) protocol.Error {
		return response.(*protocol.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode
	})
	return a.expect(m, code)
}

// deleteOffset reports whether the offset is known to be gone. GROUP_ID_NOT_FOUND means that an earlier
// attempt has deleted the group's last offset, unless it is a deposed coordinator's stale read (C14).
func (a *Administrator) deleteOffset(group string, to func() string, index int32) bool {
	var term coordinatorTerm
	m := protocoltest.OffsetDelete(group, a.name(), index)
	request := retriedRequest{message: m, target: a.trackTerm(group, to, &term)}
	code := a.send(request, func(response protocol.Message) protocol.Error {
		got := response.(*protocol.OffsetDeleteResponse)
		if got.ErrorCode == protocol.ErrNone {
			return got.Topics[0].Partitions[0].ErrorCode
		}
		return got.ErrorCode
	})
	return a.expect(m, code, protocol.ErrGroupIdNotFound) || term.isCurrent(a.client)
}

// trackTerm returns a target that stores the term of each coordinator that it chooses.
func (a *Administrator) trackTerm(group string, to func() string, term *coordinatorTerm) func() string {
	return func() string {
		address := to()
		*term = a.client.coordinatorTerm(group, address)
		return address
	}
}

// checkOffsets fetches the group's offsets and compares them with committed. A deposed coordinator
// that is not yet aware of its successor may return older offsets. sentAt is when each commit was
// first sent: its offset may expire once a broker's wall clock has advanced by the retention.
func (a *Administrator) checkOffsets(group string, to func() string, committed []int64, sentAt []task.Instant) {
	var term coordinatorTerm
	m := protocol.NewOffsetFetchRequest()
	topics := []protocol.OffsetFetchRequestTopics{{Name: a.name(), PartitionIndexes: partitionIndexes(len(committed))}}
	m.Groups = []protocol.OffsetFetchRequestGroup{{GroupId: group, MemberEpoch: -1, Topics: topics}}
	coordinator := a.trackTerm(group, to, &term)
	a.expect(m, a.send(retriedRequest{message: m, minVersion: 8, maxVersion: 9, target: coordinator}, func(response protocol.Message) protocol.Error {
		got := response.(*protocol.OffsetFetchResponse).Groups[0]
		if got.ErrorCode != protocol.ErrNone {
			return got.ErrorCode
		}
		for _, row := range got.Topics[0].Partitions {
			if row.ErrorCode != protocol.ErrNone {
				return row.ErrorCode
			}
			hooks, age := a.client.Hooks(), a.client.Now().Sub(sentAt[row.PartitionIndex])
			if row.CommittedOffset == -1 && age+hooks.ClockSkew() >= hooks.OffsetRetention() {
				continue
			}
			if want := committed[row.PartitionIndex]; row.CommittedOffset != want && term.isCurrent(a.client) {
				a.reportViolation("WrongAnswer", "group %s committed offset %d for partition %d, but the coordinator returned %d",
					group, want, row.PartitionIndex, row.CommittedOffset)
			}
		}
		return protocol.ErrNone
	}))
}
