package load

import (
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
)

// joinTimeout lets a JoinGroup wait for the whole rebalance timeout.
const joinTimeout = maxPollInterval + 5*time.Second

func (m *member) isCooperative() bool { return m.spec.Protocol == "cooperative" }

// rebalanceClassic joins each generation, and returns when the member has left. An eager member gives up
// all partitions before it joins. A cooperative one (KIP-429) gives up only those that it is not assigned
// again, and then causes a second rebalance, in which they get their new owners.
func (m *member) rebalanceClassic(t *task.Task) {
	commitsBeforeJoin := m.run.library.commitsBeforeJoin
	for m.needsRejoin = true; m.onStopped == nil; {
		if !m.needsRejoin {
			m.needsAttention.Wait(t, task.Never)
			continue
		}
		m.isStable = false
		m.betweenPolls(t, func() {
			if commitsBeforeJoin || !m.isCooperative() {
				m.commit(t)
			}
			if m.isEvicted || !m.isCooperative() {
				m.keepOnly(nil)
			}
		})
		assignment, hasJoined := m.join(t)
		if !hasJoined {
			continue
		}
		m.needsRejoin = false
		if commitsBeforeJoin {
			m.nextCommit = m.now().Add(m.spec.CommitInterval)
		}
		m.scheduleHeartbeat(m.now().Add(m.run.library.firstHeartbeat(m)))
		m.betweenPolls(t, func() {
			if len(without(m.owned, assignment)) == 0 {
				return
			}
			if !commitsBeforeJoin {
				m.commit(t)
			}
			m.keepOnly(assignment)
			m.needsRejoin = true
		})
		m.acquire(t, assignment)
		m.isStable = !m.needsRejoin
	}
	m.stop(t)
	request := &protocol.LeaveGroupRequest{GroupId: m.group.name, Members: []protocol.MemberIdentity{{MemberId: m.memberID}}}
	m.coordinator.attempt(t, request, 5, m.run.spec.Timeout, func(protocol.Message) protocol.Error { return protocol.ErrNone })
}

// join sends JoinGroup and SyncGroup. The member sends no heartbeats meanwhile.
func (m *member) join(t *task.Task) (assignment []int32, hasJoined bool) {
	m.scheduleHeartbeat(task.Never)
	if m.isEvicted {
		m.memberID, m.isEvicted = "", false
	}
	sync := &protocol.SyncGroupRequest{GroupId: m.group.name}
	request := protocoltest.JoinGroup(m.group.name, m.memberID, m.spec.Session, maxPollInterval, m.spec.Protocol,
		encodeSubscription(m.run.topic, m.owned))
	code := m.coordinator.ask(t, request, 7, joinTimeout, func(message protocol.Message) protocol.Error {
		response := message.(*protocol.JoinGroupResponse)
		if response.ErrorCode == protocol.ErrNone || response.ErrorCode == protocol.ErrMemberIdRequired {
			m.memberID, m.generation = strings.Clone(response.MemberId), response.GenerationId
		}
		if response.ErrorCode == protocol.ErrNone && response.Leader == response.MemberId {
			sync.Assignments = m.assignAll(response.Members)
		}
		return response.ErrorCode
	})
	if code == protocol.ErrNone {
		sync.MemberId, sync.GenerationId = m.memberID, m.generation
		code = m.coordinator.ask(t, sync, 4, joinTimeout, func(message protocol.Message) protocol.Error {
			response := message.(*protocol.SyncGroupResponse)
			assignment = decodeAssignment(response.Assignment)
			return response.ErrorCode
		})
	}
	m.handleClassicError(t, code)
	return assignment, code == protocol.ErrNone
}

func (m *member) handleClassicError(t *task.Task, code protocol.Error) {
	switch code {
	case protocol.ErrNone:
		return
	case protocol.ErrUnknownMemberId:
		m.isEvicted = true
	case protocol.ErrRebalanceInProgress, protocol.ErrIllegalGeneration, protocol.ErrMemberIdRequired:
	default:
		m.fail(t, code)
	}
	m.needsRejoin = true
	m.needsAttention.Raise()
}

func (m *member) heartbeatClassic(t *task.Task) {
	m.nextHeartbeat = m.now().Add(m.spec.Heartbeat)
	request := &protocol.HeartbeatRequest{GroupId: m.group.name, GenerationId: m.generation, MemberId: m.memberID}
	code, isFinal := m.coordinator.attempt(t, request, 4, min(m.run.spec.Timeout, m.spec.Session), func(response protocol.Message) protocol.Error {
		return response.(*protocol.HeartbeatResponse).ErrorCode
	})
	switch {
	case m.nextHeartbeat == task.Never || m.generation != request.GenerationId: // the member has joined again or left
	case isFinal:
		m.handleClassicError(t, code)
	default:
		m.nextHeartbeat = m.afterBackoff(0)
	}
}
