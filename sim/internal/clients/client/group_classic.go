package client

import (
	"encoding/binary"
	"strings"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/violation"
)

// In the classic protocol, members join a generation, the group leader computes the assignment, and
// each member gets its share with SyncGroup.

// assignorName is the name of the only assignor that simulated members support.
const assignorName = "sim"

// instanceID returns the member's group.instance.id, or null if version is older than since.
func (m *Member) instanceID(version, since int16) protocol.NullString {
	if m.plan.Instance == "" || version < since {
		return protocol.NullString{}
	}
	return protocol.String(m.plan.Instance)
}

// joinClassic joins the next generation and reports whether the member received its assignment.
func (m *Member) joinClassic(t *task.Task) bool {
	subscription := protocol.NewConsumerProtocolSubscription()
	subscription.Topics = []string{m.plan.Topic}
	// changed metadata triggers a rebalance
	subscription.UserData = binary.BigEndian.AppendUint32(nil, m.subscriptionVersion)
	metadata, err := protocol.AppendVersioned(nil, subscription, 0)
	if err != nil {
		panic(err)
	}
	request := protocoltest.JoinGroup(m.plan.Group, m.id, m.plan.Session, m.plan.Rebalance, assignorName, metadata)
	request.GroupInstanceId = m.instanceID(m.versions.join, minStaticJoinVersion)
	m.findCoordinator(t)
	m.joining, m.rejoin = true, false
	tick, calledAt, term := m.group.Snapshot(), m.client.Now(), m.coordinatorTerm()
	reply := m.sendToCoordinator(t, request, m.versions.join, m.plan.Rebalance+RequestTimeout)
	m.joining = false
	if reply == nil {
		return false
	}
	response := reply.Message.(*protocol.JoinGroupResponse)
	if response.ErrorCode != protocol.ErrNone {
		defer reply.Release()
		m.handleError("join-group", response.ErrorCode, calledAt)
		if response.ErrorCode == protocol.ErrMemberIdRequired {
			m.id = strings.Clone(response.MemberId)
		}
		return false
	}
	m.id, m.generation = strings.Clone(response.MemberId), response.GenerationId
	m.confirmMembership(m.client.Now(), term)
	if term.isCurrent(m.client) {
		m.group.CheckJoin(tick, m.name(), m.generation)
	}
	parts := m.computeAssignment(response)
	reply.Release()
	if m.runDueAction(t, true) || m.rejoin {
		return false
	}
	return m.syncGroup(t, parts)
}

// computeAssignment returns the assignments of all members, or nil if this member is not the group
// leader. Partitions rotate, so that they change owners in each generation.
func (m *Member) computeAssignment(response *protocol.JoinGroupResponse) (all []protocol.SyncGroupRequestAssignment) {
	if response.Leader != response.MemberId || response.SkipAssignment {
		return nil
	}
	members := response.Members
	parts := make([][]int32, len(members))
	m.leaderAssignment = make(map[ledger.Partition]string)
	for p := range m.plan.Partitions {
		to := (int(p) + int(response.GenerationId)) % len(members)
		parts[to] = append(parts[to], p)
		m.leaderAssignment[ledger.Partition{Topic: m.plan.Topic, Index: p}] = ownerName(strings.Clone(members[to].MemberId), strings.Clone(members[to].GroupInstanceId.Value))
	}
	for i, own := range parts {
		assignment := protocol.NewConsumerProtocolAssignment()
		if own != nil {
			assignment.AssignedPartitions = []protocol.ConsumerProtocolAssignmentTopicPartition{{Topic: m.plan.Topic, Partitions: own}}
		}
		b, err := protocol.AppendVersioned(nil, assignment, 0)
		if err != nil {
			panic(err)
		}
		all = append(all, protocol.SyncGroupRequestAssignment{MemberId: strings.Clone(members[i].MemberId), Assignment: b})
	}
	return all
}

// syncGroup sends SyncGroup and reports whether the member received its assignment and started
// consuming.
func (m *Member) syncGroup(t *task.Task, parts []protocol.SyncGroupRequestAssignment) bool {
	request := &protocol.SyncGroupRequest{GroupId: m.plan.Group, GenerationId: m.generation, MemberId: m.id}
	request.GroupInstanceId, request.Assignments = m.instanceID(m.versions.sync, minStaticSyncVersion), parts
	if m.versions.sync >= 5 {
		request.ProtocolType, request.ProtocolName = protocol.String("consumer"), protocol.String(assignorName)
	}
	tick, calledAt, term, generation := m.group.Snapshot(), m.client.Now(), m.coordinatorTerm(), m.generation
	m.syncedGeneration = generation
	reply := m.sendToCoordinator(t, request, m.versions.sync, m.plan.Rebalance+RequestTimeout)
	if reply == nil {
		return false
	}
	defer reply.Release()
	response := reply.Message.(*protocol.SyncGroupResponse)
	if response.ErrorCode != protocol.ErrNone {
		m.handleError("sync-group", response.ErrorCode, calledAt)
		return false
	}
	m.confirmMembership(calledAt, term)
	own := m.decodeAssignment(response.Assignment)
	if parts != nil {
		m.group.RecordAssignment(generation, m.leaderAssignment)
	}
	m.group.CheckAssignment(tick, m.ownerName(), generation, own)
	if !m.startConsuming(t, own) {
		return false
	}
	m.maybeSendStaleCommit(t)
	return true
}

// decodeAssignment decodes the member's assignment. It is empty for a member that joined after the
// leader computed the assignment.
func (m *Member) decodeAssignment(b []byte) (own []ledger.Partition) {
	if len(b) == 0 {
		return nil
	}
	const versionBytes = 2
	assignment := protocol.NewConsumerProtocolAssignment()
	r := protocol.NewReader(b[min(versionBytes, len(b)):], MaxFrameBytes)
	assignment.Decode(r, 0)
	if r.Err() != nil {
		m.client.Hooks().reportf("UnexpectedError", "member %s of group %s: invalid assignment %x: %v",
			m.name(), violation.Group(m.plan.Group), b, r.Err())
	}
	for _, topic := range assignment.AssignedPartitions {
		for _, p := range topic.Partitions {
			own = append(own, ledger.Partition{Topic: strings.Clone(topic.Topic), Index: p})
		}
	}
	return own
}

// heartbeatLoop sends heartbeats while the member is in a generation.
func (m *Member) heartbeatLoop(t *task.Task) {
	for {
		t.Sleep(m.client.Now().Add(m.plan.Session / 4))
		if m.generation == NoGeneration || m.joining || m.hung {
			continue
		}
		switch {
		case !m.versions.consumerProtocol:
			m.classicHeartbeat(t)
		case !m.rejoin:
			m.consumerHeartbeat(t)
		}
	}
}

// classicHeartbeat sends one heartbeat and reports whether the generation is still current.
func (m *Member) classicHeartbeat(t *task.Task) bool {
	request := &protocol.HeartbeatRequest{GroupId: m.plan.Group, GenerationId: m.generation, MemberId: m.id}
	request.GroupInstanceId = m.instanceID(m.versions.heartbeat, minStaticSyncVersion)
	calledAt, term := m.client.Now(), m.coordinatorTerm()
	reply := m.sendToCoordinator(t, request, m.versions.heartbeat, RequestTimeout)
	if reply == nil {
		return false
	}
	defer reply.Release()
	code := reply.Message.(*protocol.HeartbeatResponse).ErrorCode
	// the response is for an old generation
	if m.joining || m.generation != request.GenerationId || m.id != request.MemberId {
		return false
	}
	if code != protocol.ErrNone {
		m.handleError("heartbeat", code, calledAt)
	} else if m.assigned {
		m.confirmMembership(calledAt, term)
	}
	return code == protocol.ErrNone
}

// leave sends one request to leave the group. If that is lost, the coordinator removes the member
// when its session expires.
func (m *Member) leave(t *task.Task) {
	if m.id == "" {
		return
	}
	m.leaving = true
	if m.versions.consumerProtocol {
		m.leaveConsumer(t)
		return
	}
	request := &protocol.LeaveGroupRequest{GroupId: m.plan.Group}
	if m.versions.leave < minStaticSyncVersion {
		request.MemberId = m.id
	} else {
		request.Members = []protocol.MemberIdentity{{MemberId: m.id, GroupInstanceId: m.instanceID(m.versions.leave, minStaticSyncVersion)}}
	}
	if reply := m.sendToCoordinator(t, request, m.versions.leave, RequestTimeout); reply != nil {
		m.client.Hooks().CountResponse("leave-group", reply.Message.(*protocol.LeaveGroupResponse).ErrorCode)
		reply.Release()
	}
}

// coordinatorTerm is a period in which one broker coordinates a group and knows it. Only during its
// term are a broker's reads of group state guaranteed to be current; other brokers may return stale
// state.
type coordinatorTerm struct {
	epoch   int32
	valid   bool
	group   string
	address string
}

func (m *Member) coordinatorTerm() coordinatorTerm {
	address := m.coordinator
	if m.client.IsStandalone() { // the coordinator is known even before the member has looked it up
		address = m.client.Brokers()[0]
	}
	return m.client.coordinatorTerm(m.plan.Group, address)
}

// coordinatorTerm returns the current term of the broker at address as the group's coordinator.
func (c *Client) coordinatorTerm(group, address string) coordinatorTerm {
	r := coordinatorTerm{group: group, address: address}
	r.epoch, r.valid = c.Hooks().CoordinatorEpoch(r.group, r.address)
	return r
}

// isCurrent reports whether the term has lasted until now.
func (r coordinatorTerm) isCurrent(c *Client) bool {
	number, ok := c.Hooks().CoordinatorEpoch(r.group, r.address)
	return r.valid && ok && number == r.epoch && !c.Hooks().Corrupted()
}
