package client

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/ledger"
)

// In the consumer protocol (KIP-848), the coordinator computes the assignment and sends it in
// heartbeat responses. A partition is assigned to its new owner only after the old owner has
// revoked it and acknowledged that.

// joinConsumer joins the group and reports whether it succeeded.
func (m *Member) joinConsumer(t *task.Task) bool {
	m.joining, m.rejoin, m.generation, m.target = true, false, 0, nil
	m.heartbeatStreak = 0
	if m.id == "" {
		m.id = fmt.Sprintf("member-%d-%d-%d", m.client.options.ID, m.plan.ID, m.incarnation)
	}
	m.assigned = m.consumerHeartbeat(t)
	m.joining = false
	if !m.assigned {
		m.generation = NoGeneration
	}
	return m.assigned
}

// consumerHeartbeat sends a heartbeat and applies the response. It reports whether the member is in
// the group.
func (m *Member) consumerHeartbeat(t *task.Task) bool {
	request := protocoltest.ConsumerGroupHeartbeat(m.plan.Group, m.id, m.generation)
	request.InstanceId = m.instanceID(0, 0)
	held := m.OwnedPartitions()
	if full := m.heartbeatStreak == 0; full || m.needsAssignmentAck && m.hasRevoked(held) || !slices.Equal(held, m.reported) {
		request.TopicPartitions = []protocol.ConsumerGroupHeartbeatRequestTopicPartitions{}
		if claimed := m.claimedPartitions(held); len(claimed) > 0 {
			row := protocol.ConsumerGroupHeartbeatRequestTopicPartitions{TopicId: m.topicID(t, claimed[0])}
			for _, p := range claimed {
				row.Partitions = append(row.Partitions, p.Index)
			}
			request.TopicPartitions = append(request.TopicPartitions, row)
		}
		if full { // first heartbeat, or the previous one may have been lost
			request.RebalanceTimeoutMs, request.SubscribedTopicNames = int32(m.plan.Rebalance.Milliseconds()), []string{m.plan.Topic}
		}
	}
	m.findCoordinator(t)
	tick, calledAt, term, process := m.group.Snapshot(), m.client.Now(), m.coordinatorTerm(), m.incarnation
	reply := m.sendToCoordinator(t, request, m.versions.heartbeat, RequestTimeout)
	if reply == nil {
		if m.incarnation == process {
			m.heartbeatStreak = 0
		}
		return false
	}
	defer reply.Release()
	response := reply.Message.(*protocol.ConsumerGroupHeartbeatResponse)
	if m.generation != request.MemberEpoch || m.id != request.MemberId {
		return false
	}
	if response.ErrorCode != protocol.ErrNone {
		m.heartbeatStreak = 0 // the request may have taken effect, so the next one is full (KIP-848)
		m.handleError("consumer-heartbeat", response.ErrorCode, calledAt)
		return false
	}
	m.heartbeatStreak++
	m.needsAssignmentAck = response.Assignment != nil || m.needsAssignmentAck && request.TopicPartitions == nil
	m.reported, m.generation = held, response.MemberEpoch
	if m.id == "" {
		m.id = strings.Clone(response.MemberId.Value)
	}
	isCurrent := term.isCurrent(m.client)
	if isCurrent && request.MemberEpoch == 0 {
		m.group.CheckJoin(tick, m.name(), m.generation)
	}
	m.group.CheckOwnership(m.incarnationName(), int64(calledAt), int64(m.client.Now()), held, isCurrent)
	if response.Assignment != nil {
		m.target = nil
		for _, topic := range response.Assignment.TopicPartitions {
			incarnation, known := m.incarnationOf(topic.TopicId)
			if !known {
				m.heartbeatStreak = 0 // the topic ID is not known yet, so request the full assignment again
				continue
			}
			for _, p := range topic.Partitions {
				m.target = append(m.target, ledger.Partition{Topic: m.plan.Topic, Index: p, Incarnation: incarnation})
			}
		}
	}
	// otherwise the rebalance timeout is running
	if m.hasRevoked(held) {
		m.confirmMembership(calledAt, term)
	}
	return true
}

// claimedPartitions returns the partitions that a heartbeat reports as owned. They include those
// that the member may start consuming before the response, or the coordinator could reassign them.
func (m *Member) claimedPartitions(held []ledger.Partition) []ledger.Partition {
	claimed := slices.Clone(held)
	for _, p := range m.target {
		isLive := m.churn == nil || p.Incarnation == m.churn.liveIncarnation
		if isLive && !slices.Contains(claimed, p) && (len(claimed) == 0 || p.Incarnation == claimed[0].Incarnation) {
			claimed = append(claimed, p)
		}
	}
	return claimed
}

// hasRevoked reports whether the member holds only partitions of its target assignment. It then
// acknowledges that assignment, even if it cannot consume all of them yet, as Kafka's consumer does.
func (m *Member) hasRevoked(held []ledger.Partition) bool {
	return !slices.ContainsFunc(held, func(p ledger.Partition) bool { return !slices.Contains(m.target, p) })
}

// incarnationName returns a name for the member's current process. A restarted process owns none of
// its predecessor's partitions.
func (m *Member) incarnationName() string {
	return fmt.Sprintf("%s, process %d", m.name(), m.incarnation)
}

// reconcile revokes the partitions that are not in the target assignment and starts consuming the
// new ones. It reports whether the member may continue.
func (m *Member) reconcile(t *task.Task) bool {
	target := m.target
	revokes := slices.ContainsFunc(m.owned, func(p *ownedPartition) bool { return !slices.Contains(target, p.Partition()) })
	if revokes {
		if m.runDueAction(t, true) || m.rejoin {
			return false
		}
		if m.commit(t); !m.assigned {
			return false
		}
		m.owned = slices.DeleteFunc(slices.Clone(m.owned), func(p *ownedPartition) bool { return !slices.Contains(target, p.Partition()) })
	}
	var added []ledger.Partition
	for _, p := range target {
		if !slices.ContainsFunc(m.owned, func(own *ownedPartition) bool { return own.Partition() == p }) {
			added = append(added, p)
		}
	}
	if len(added) > 0 && !m.startConsuming(t, added) {
		m.client.BackOff(t)
		return false
	}
	return true
}

// leaveConsumer leaves the group. A static member may leave temporarily and keep its assignment.
func (m *Member) leaveConsumer(t *task.Task) {
	request := protocoltest.ConsumerGroupHeartbeat(m.plan.Group, m.id, leaveEpoch)
	request.InstanceId = m.instanceID(0, 0)
	if m.plan.Instance != "" && m.client.randomByTime(2, streamStaleCommit) == 0 {
		request.MemberEpoch = staticLeaveEpoch
	}
	if reply := m.sendToCoordinator(t, request, m.versions.heartbeat, RequestTimeout); reply != nil {
		m.client.Hooks().CountResponse("consumer-leave", reply.Message.(*protocol.ConsumerGroupHeartbeatResponse).ErrorCode)
		reply.Release()
	}
}

// The member epochs that signal a permanent and a temporary leave.
const (
	leaveEpoch       = -1
	staticLeaveEpoch = -2
)
