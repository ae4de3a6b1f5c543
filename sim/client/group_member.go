package client

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
)

// MemberPlan is what one member of a consumer group does.
type MemberPlan struct {
	plan.Member
	Partitions int32 // of its topic
	StopAt     task.Instant
}

// The streams of a member's draws.
const (
	streamCommit env.Stream = env.StreamSimulator + 200 + iota
	streamVerifyCommit
	streamStaleCommit
)

// Member is one member of a consumer group. As in Java's client one task reads and commits, and another one sends heartbeats.
//
// Its processes come and go, as the plan says. What the group was told and has read is judged by ledger.Group, committed offsets by
// package linearizability.
type Member struct {
	client    *Client
	plan      MemberPlan
	group     *ledger.Group
	witnessID uint32 // as which the witness knows it
	versions  groupVersions
	churn     *Churn // that deletes the member's topic and makes it again, or nil

	incarnation      int              // how many processes there were before this one
	coordinator      string           // its address; "": not known
	coordinatorConns map[string]*Conn // to coordinators …
	fetchConns       map[string]*Conn // … and to leaders

	id               string // that the coordinator gave it; "": none yet
	generation       int32  // -1: none
	joining          bool   // it waits for the next generation, and sends no heartbeats
	assigned         bool   // it knows its part of the generation
	rejoin           bool   // it was told that this generation is over
	syncedGeneration int32  // the last generation in which it asked for its part
	hung             bool   // it hangs, and sends no heartbeats
	owned            []*ownedPartition
	leaderAssignment map[ledger.Partition]string // what it assigned as the leader of a generation, to whom
	previousCommit   *offsetCommit               // what was committed last in the generation before
	lastConfirmed    membership                  // when the coordinator last knew it
	leaving          bool                        // it has said goodbye
	lastCoordinator  coordinatorRef              // who gave the last answer
	topicIncarnation int                         // of its topic as the generation began, if that comes and goes

	// Of the new protocol.
	target             []ledger.Partition // what the coordinator lets the member have
	reported           []ledger.Partition // what the coordinator knows that it has
	needsAssignmentAck bool               // it was given another part since it said what it has; Kafka's clients answer each with that
	heartbeatStreak    int                // heartbeats in a row that were answered

	actions             []plan.Deed // that are still to be done
	subscriptionVersion uint32      // how often it wanted another generation
	commits             uint64
	// nextCommitAt is when the member commits again. Offsets that may expire are left to grow old.
	nextCommitAt task.Instant
	recordsRead  int64 // records, ever
}

// ownedPartition is a partition that the member owns.
type ownedPartition struct {
	*Consumer
	committed int64 // as far as the member knows; -1: nothing
	confirmed bool  // the offset was committed by this member in this generation
}

// NoGeneration is the generation of a client that is not a member of the group.
const NoGeneration = -1

func (c *Client) startMember(plan MemberPlan) *Member {
	m := c.newMember(plan)
	c.Go("member", m.run)
	c.Go("heartbeats", m.heartbeatLoop)
	return m
}

func (c *Client) newMember(plan MemberPlan) *Member {
	m := &Member{
		client: c, plan: plan, group: c.Hooks().Ledger.Group(plan.Group), witnessID: c.Hooks().Witness.AddClient(),
		versions: groupVersionsFor(plan.Protocol), coordinatorConns: make(map[string]*Conn),
		fetchConns: make(map[string]*Conn), generation: NoGeneration, actions: slices.Clone(plan.Deeds), churn: c.churnOf(plan.Topic),
	}
	if m.churn != nil {
		m.plan.Partitions = 1
	}
	return m
}

// Group returns the name of its group.
func (m *Member) Group() string { return m.plan.Group }

// SubscribedPartitions returns the partitions that there are of its topic now. Its group has to read all of them.
func (m *Member) SubscribedPartitions() (all []ledger.Partition) {
	if m.churn != nil {
		return []ledger.Partition{{Topic: m.plan.Topic, Incarnation: m.churn.liveIncarnation}}
	}
	for index := range m.plan.Partitions {
		all = append(all, ledger.Partition{Topic: m.plan.Topic, Index: index})
	}
	return all
}

// KeepsOffsets says whether what it has committed stays until its group commits more.
func (m *Member) KeepsOffsets() bool { return m.plan.Expires == 0 && m.churn == nil }

// Generation returns the generation in which the member knows its part, or -1.
func (m *Member) Generation() int32 {
	if !m.assigned || m.rejoin {
		return NoGeneration
	}
	return m.generation
}

// RecordsRead returns how many records the member has read.
func (m *Member) RecordsRead() int64 { return m.recordsRead }

// OwnedPartitions returns the partitions that are the member's in its generation.
func (m *Member) OwnedPartitions() (all []ledger.Partition) {
	for _, p := range m.owned {
		all = append(all, p.Partition())
	}
	return all
}

// Pending says what the member has still to do, or nothing: to find its place in the group, to read to the end, to commit that.
func (m *Member) Pending() string {
	if m.Generation() == NoGeneration {
		return fmt.Sprintf("member %s of group %s has no part in a generation", m.name(), m.plan.Group)
	}
	if m.versions.consumerProtocol && len(m.target) != len(m.owned) {
		return fmt.Sprintf("member %s of group %s has %d partitions, and is to have %d", m.name(), m.plan.Group, len(m.owned), len(m.target))
	}
	for _, p := range m.owned {
		end := m.client.Hooks().Ledger.End(p.Partition())
		if p.position < end || p.committed < p.position && p.position > 0 {
			return fmt.Sprintf("member %s of group %s is at %d of %d in %s, and has committed %d",
				m.name(), m.plan.Group, p.position, end, p.Partition(), p.committed)
		}
	}
	return ""
}

// name is how findings call the member.
func (m *Member) name() string {
	name := fmt.Sprintf("%d.%d", m.client.options.ID, m.plan.ID)
	if m.id != "" {
		name += " (" + m.id + ")"
	}
	return name
}

// ownerName is as whom the member owns its part: a static one keeps it over its processes.
func (m *Member) ownerName() string { return ownerName(m.id, m.plan.Instance) }

func ownerName(id, instance string) string {
	if instance != "" {
		return "instance " + instance
	}
	return id
}

func (m *Member) run(t *task.Task) {
	for {
		switch {
		case m.runDueAction(t, false):
		case m.assigned && !m.rejoin:
			if !m.versions.consumerProtocol || m.reconcile(t) {
				m.consume(t)
			}
		default:
			m.commitAndRevoke(t)
			if m.versions.consumerProtocol && !m.joinConsumer(t) || !m.versions.consumerProtocol && !m.joinClassic(t) {
				m.client.BackOff(t)
			}
		}
	}
}

// commitAndRevoke commits what was read, and gives up the partitions: in the next generation they may be another member's.
func (m *Member) commitAndRevoke(t *task.Task) {
	if m.assigned {
		m.commit(t)
	}
	m.assigned, m.owned = false, nil
}

// runDueAction does the next deed that is due at this moment: while the member waits to learn its part, or at any other time. It says whether
// the member has to begin anew.
func (m *Member) runDueAction(t *task.Task, syncing bool) bool {
	now := m.client.Now()
	at := slices.IndexFunc(m.actions, func(d plan.Deed) bool { return task.Instant(0).Add(d.At) <= now })
	if at < 0 || now >= m.plan.StopAt {
		return false
	}
	action := m.actions[at]
	if action.Syncing != syncing {
		if action.Syncing && m.assigned && !m.rejoin && !m.versions.consumerProtocol {
			m.rejoin = true // for that it needs another generation
			m.subscriptionVersion++
		}
		return false
	}
	m.actions = slices.Delete(m.actions, at, at+1)
	m.client.Hooks().Probe("member-" + action.Kind)
	until := now.Add(action.For)
	if action.Kind == plan.Idle && syncing {
		m.delaySync(t, until)
		return false
	}
	until = min(until, m.plan.StopAt)
	switch action.Kind {
	case plan.Hang, plan.Idle:
		m.hung = action.Kind == plan.Hang
		t.Sleep(until)
		m.hung = false
		return false
	case plan.Leave:
		m.leave(t)
	}
	m.crash()
	t.Sleep(until)
	return true
}

// delaySync waits without asking for a part of the generation, until the coordinator ends that. A coordinator that waits for such a member
// lets its group wait for ever. The next coordinator can't know that the member never asked, in Kafka neither, so then it does.
func (m *Member) delaySync(t *task.Task, until task.Instant) {
	if m.generation == m.syncedGeneration {
		return // it has asked, though it may not have heard the answer
	}
	for term := m.coordinatorTerm(); term.isCurrent(m.client) && !m.rejoin && m.client.Now() < until; {
		t.Sleep(m.client.Now().Add(100 * time.Millisecond))
	}
}

// crash ends the member's process, and with it all that it knew.
func (m *Member) crash() {
	m.incarnation++
	m.coordinator, m.id, m.generation = "", "", NoGeneration
	m.joining, m.assigned, m.rejoin, m.leaving = false, false, false, false
	m.owned, m.previousCommit, m.target, m.reported, m.heartbeatStreak = nil, nil, nil, nil, 0
	for _, address := range m.client.Brokers() {
		for _, peers := range []map[string]*Conn{m.coordinatorConns, m.fetchConns} {
			if peer := peers[address]; peer != nil {
				peer.Close()
			}
		}
	}
}

// consume reads from each partition once, and commits now and then. Between the two the member may hang or die.
func (m *Member) consume(t *task.Task) {
	if m.rejoinIfTopicRecreated(); m.rejoin {
		return
	}
	if len(m.owned) == 0 || m.owned[0].stopped {
		t.Sleep(m.client.Now().Add(m.plan.Session / 8))
		return
	}
	wait, behind := m.plan.Session/4/time.Duration(len(m.owned)), false
	if slices.ContainsFunc(m.owned, func(p *ownedPartition) bool { return !p.atEnd }) {
		wait = 0 // for nothing in one partition while there is something in another
	}
	for _, p := range m.owned {
		from := p.position
		p.plan.WaitMax = wait
		p.poll(t)
		if !m.assigned { // the process is another one
			return
		}
		m.group.Read(p.Partition(), from, p.position)
		m.recordsRead += p.position - from
		behind = behind || p.committed < p.position
	}
	if m.runDueAction(t, false) {
		return
	}
	m.commits++
	if m.client.Now() < m.nextCommitAt {
		if m.client.Random(4, streamVerifyCommit, m.plan.ID, m.commits) == 0 {
			m.verifyCommitted(t)
		}
		return
	}
	if !behind {
		return
	}
	if m.client.Random(3, streamCommit, m.plan.ID, m.commits) > 0 {
		m.commit(t)
		if m.plan.Expires > 0 {
			m.nextCommitAt = m.client.Now().Add(2*m.plan.Expires + time.Second)
		}
		if m.assigned && m.client.Random(4, streamVerifyCommit, m.plan.ID, m.commits) == 0 {
			m.verifyCommitted(t)
		}
	}
}

// findCoordinator returns the address of the group's coordinator, asking brokers until one knows.
func (m *Member) findCoordinator(t *task.Task) string {
	for process := m.incarnation; m.coordinator == "" && m.incarnation == process; {
		brokers := m.client.Brokers()
		address := brokers[m.client.randomByTime(uint64(len(brokers)), streamBootstrap)]
		reply, err := m.coordinatorConn(address).Send(m.versions.findCoordinatorRequest(m.plan.Group), m.versions.find, RequestTimeout).Wait(t)
		m.client.Hooks().CountOperation()
		if err == nil {
			response := reply.Message.(*protocol.FindCoordinatorResponse)
			found := protocol.Coordinator{ErrorCode: response.ErrorCode, Host: response.Host, Port: response.Port}
			if len(response.Coordinators) == 1 {
				found = response.Coordinators[0]
			}
			m.client.Hooks().CountResponse("find-coordinator", found.ErrorCode)
			if found.ErrorCode == protocol.ErrNone && m.incarnation == process {
				m.coordinator = JoinAddress(found.Host, found.Port)
			}
			reply.Release()
		}
		if m.coordinator == "" {
			m.client.BackOff(t)
		}
	}
	return m.coordinator
}

func (m *Member) coordinatorConn(address string) *Conn {
	p := m.coordinatorConns[address]
	if p == nil {
		p = m.client.NewConn(address, MemberClientID)
		m.coordinatorConns[address] = p
	}
	return p
}

// sendToCoordinator sends a request to the coordinator, and returns nil if there is no answer, or none for the process that asked.
func (m *Member) sendToCoordinator(t *task.Task, request protocol.Message, version int16, timeout time.Duration) *wire.Reply {
	process := m.incarnation
	address := m.findCoordinator(t)
	if m.incarnation != process {
		return nil
	}
	at := m.client.coordinatorRef(GroupCoordinator, m.plan.Group, address)
	reply, err := m.coordinatorConn(address).Send(request, version, timeout).Wait(t)
	m.client.Hooks().CountOperation()
	m.lastCoordinator = at
	switch {
	case m.incarnation != process:
		if err == nil {
			reply.Release()
		}
		return nil
	case err != nil:
		if m.coordinator == address {
			m.coordinator = ""
		}
		return nil
	}
	return reply
}

// handleError deals with an error that the coordinator answered to a request of that time, and says whether the request certainly had no effect.
func (m *Member) handleError(request string, code protocol.Error, sentAt task.Instant) (certainly bool) {
	m.client.Hooks().CountResponse(request, code)
	if code == protocol.ErrUnknownMemberId {
		m.checkUnknownMember(request, sentAt)
	}
	m.client.checkCoordinatorError(request, m.lastCoordinator, code, sentAt)
	switch code {
	case protocol.ErrRebalanceInProgress, protocol.ErrIllegalGeneration, protocol.ErrFencedMemberEpoch, protocol.ErrUnreleasedInstanceId:
		m.rejoin = true
	case protocol.ErrUnknownMemberId, protocol.ErrFencedInstanceId, protocol.ErrGroupIdNotFound:
		m.id, m.rejoin = "", true
	case protocol.ErrCoordinatorLoadInProgress, protocol.ErrMemberIdRequired, protocol.ErrStaleMemberEpoch:
	case protocol.ErrUnknownTopicOrPartition, protocol.ErrUnknownTopicId: // a broker that has just started does not know it yet
	case protocol.ErrNotCoordinator, protocol.ErrCoordinatorNotAvailable:
		m.coordinator = ""
		return false
	default:
		m.client.Hooks().Violate("UnexpectedError", fmt.Sprintf("member %s of group %s: %s: %v", m.name(), m.plan.Group, request, code))
	}
	return true
}
