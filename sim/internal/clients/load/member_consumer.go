package load

import (
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
)

// leaveEpoch is the member epoch with which a member leaves.
const leaveEpoch = -1

// reconcile applies each assignment of the coordinator (KIP-848), and returns when the member has left.
// The coordinator gives a partition to its next owner only after this member has reported it as revoked,
// so the member commits first, and reports at once.
func (m *member) reconcile(t *task.Task) {
	m.scheduleHeartbeat(m.now())
	for m.onStopped == nil {
		target := m.target
		revokes := len(without(m.owned, target)) > 0
		if !m.isEvicted && !revokes && len(target) == len(m.owned) {
			m.isStable = m.generation > 0
			m.needsAttention.Wait(t, task.Never)
			continue
		}
		m.betweenPolls(t, func() {
			if revokes {
				m.commit(t)
			}
			if m.isEvicted {
				target, m.isEvicted = nil, false
			}
			m.keepOnly(target)
		})
		m.scheduleHeartbeat(m.now())
		m.acquire(t, target)
	}
	m.stop(t)
	m.generation = leaveEpoch
	request := protocoltest.ConsumerGroupHeartbeat(m.group.name, m.memberID, leaveEpoch)
	m.coordinator.attempt(t, request, 1, m.run.spec.Timeout, func(protocol.Message) protocol.Error { return protocol.ErrNone })
}

func (m *member) heartbeatConsumer(t *task.Task) {
	m.coordinator.find(t) // before the request is built, because it may take long
	if m.generation == leaveEpoch {
		m.nextHeartbeat = task.Never
		return
	}
	// Each heartbeat is a full one, so that a lost response needs no special case.
	request := protocoltest.JoinConsumerGroup(m.group.name, m.memberID, maxPollInterval, m.run.topic)
	request.MemberEpoch = m.generation
	if p := m.run.cluster.Plan; p.Variant != "" && rackOf(p, m.zone) != "" { // only a variant's assignor reads it
		request.RackId = protocol.String(rackOf(p, m.zone))
	}
	if claimed := append(without(m.target, m.owned), m.owned...); len(claimed) > 0 && m.generation > 0 {
		request.TopicPartitions = []protocol.ConsumerGroupHeartbeatRequestTopicPartitions{{TopicId: m.topicID, Partitions: claimed}}
	}
	m.nextHeartbeat = task.Never
	var interval time.Duration
	code, isFinal := m.coordinator.attempt(t, request, 1, m.run.spec.Timeout, func(message protocol.Message) protocol.Error {
		response := message.(*protocol.ConsumerGroupHeartbeatResponse)
		if response.ErrorCode == protocol.ErrNone && m.generation != leaveEpoch {
			interval = time.Duration(response.HeartbeatIntervalMs) * time.Millisecond
			m.applyHeartbeat(response)
		}
		return response.ErrorCode
	})
	switch {
	case m.generation == leaveEpoch:
	case !isFinal:
		m.nextHeartbeat = min(m.nextHeartbeat, m.afterBackoff(0))
	case code == protocol.ErrNone:
		m.nextHeartbeat = min(m.nextHeartbeat, m.lastHeartbeat.Add(interval))
	case code == protocol.ErrUnknownMemberId || code == protocol.ErrFencedMemberEpoch:
		// reconcile schedules the next heartbeat, once it has given up the partitions.
		m.generation, m.target, m.isEvicted, m.isStable, m.nextHeartbeat = 0, nil, true, false, task.Never
	default:
		m.fail(t, code)
	}
	m.needsAttention.Raise()
}

func (m *member) applyHeartbeat(response *protocol.ConsumerGroupHeartbeatResponse) {
	m.generation = response.MemberEpoch
	if response.Assignment == nil {
		return
	}
	m.target = nil
	for _, topic := range response.Assignment.TopicPartitions {
		m.topicID, m.target = topic.TopicId, slices.Clone(topic.Partitions)
	}
}
