package client

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/plan"
)

// MemberPlan configures a Member.
type MemberPlan struct {
	plan.Member
	Partitions int32 // partition count of the topic
	StopAt     task.Instant
}

// The random streams of group members.
const (
	streamCommit env.Stream = env.StreamSimulator + 200 + iota
	streamVerifyCommit
	streamStaleCommit
)

// Member is a member of a consumer group. As in the Java client, one task consumes and commits, and
// another sends heartbeats.
//
// The member's process hangs, leaves, crashes and restarts according to the plan. ledger.Group
// checks assignments and consumed ranges, and package linearizability checks committed offsets.
type Member struct {
	client    *Client
	plan      MemberPlan
	group     *ledger.Group
	witnessID uint32
	versions  groupVersions
	churn     *Churn // deletes and recreates the member's topic; may be nil

	incarnation      int              // number of earlier processes of this member
	coordinator      string           // address; "" if unknown
	coordinatorConns map[string]*Conn // by address
	fetchConns       map[string]*Conn // by address

	id               string // member ID; "" if there is none yet
	generation       int32  // generation or member epoch; -1 if there is none
	joining          bool   // waiting for the next generation; no heartbeats are sent
	assigned         bool   // the member has its assignment for this generation
	rejoin           bool   // the generation has ended
	syncedGeneration int32  // the last generation for which it sent SyncGroup
	hung             bool   // no heartbeats are sent
	owned            []*ownedPartition
	// owner of each partition, as computed when this member was group leader
	leaderAssignment map[ledger.Partition]string
	previousCommit   *offsetCommit // the last commit, which may be replayed in the next generation
	lastConfirmed    membership
	leaving          bool           // the member has sent a leave request
	lastCoordinator  coordinatorRef // the target of the last request
	lastSentAt       task.Instant   // when that request was sent, after any lookups of topics and the coordinator
	topicIncarnation int            // incarnation of a recreated topic when the generation began

	// State of the consumer protocol (KIP-848).
	target   []ledger.Partition // the assignment from the coordinator
	reported []ledger.Partition // the owned partitions last reported to the coordinator
	// an assignment arrived since the last report; Kafka's clients acknowledge each one
	needsAssignmentAck bool
	heartbeatStreak    int // consecutive successful heartbeats

	actions             []plan.MemberFault // remaining planned actions
	subscriptionVersion uint32             // incremented to force a rebalance
	commits             uint64
	// nextCommitAt is the earliest time of the next commit. The pause lets offsets with a retention
	// time grow old.
	nextCommitAt task.Instant
	recordsRead  int64 // total over all processes
	// abandonCommit records the commit in flight with an unknown outcome. It is nil if there is none.
	abandonCommit func()
}

// ownedPartition is a partition that the member owns.
type ownedPartition struct {
	*Consumer
	committed int64 // last known committed offset; -1 if there is none
	confirmed bool  // this member committed the offset in this generation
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
		fetchConns: make(map[string]*Conn), generation: NoGeneration, actions: slices.Clone(plan.Faults), churn: c.churnOf(plan.Topic),
	}
	if m.churn != nil {
		m.plan.Partitions = 1
	}
	return m
}

// ID returns the member's ID in the plan.
func (m *Member) ID() uint64 { return m.plan.ID }

// Consumers returns the consumer of each partition that the member currently owns.
func (m *Member) Consumers() (all []*Consumer) {
	for _, p := range m.owned {
		all = append(all, p.Consumer)
	}
	return all
}

// Group returns the name of the member's group.
func (m *Member) Group() string { return m.plan.Group }

// SubscribedPartitions returns the current partitions of the member's topic. The group must consume
// all of them.
func (m *Member) SubscribedPartitions() (all []ledger.Partition) {
	if m.churn != nil {
		return []ledger.Partition{{Topic: m.plan.Topic, Incarnation: m.churn.liveIncarnation}}
	}
	for index := range m.plan.Partitions {
		all = append(all, ledger.Partition{Topic: m.plan.Topic, Index: index})
	}
	return all
}

// KeepsOffsets reports whether the member's committed offsets persist until they are overwritten,
// that is, they neither expire nor go away with the topic.
func (m *Member) KeepsOffsets() bool { return m.plan.Expires == 0 && m.churn == nil }

// Generation returns the generation for which the member has its assignment, or NoGeneration.
func (m *Member) Generation() int32 {
	if !m.assigned || m.rejoin {
		return NoGeneration
	}
	return m.generation
}

// RecordsRead returns how many records the member has read.
func (m *Member) RecordsRead() int64 { return m.recordsRead }

// OwnedPartitions returns the partitions that the member currently owns.
func (m *Member) OwnedPartitions() (all []ledger.Partition) {
	for _, p := range m.owned {
		all = append(all, p.Partition())
	}
	return all
}

// Pending describes what the member has yet to do: get its assignment, consume to the end, or
// commit. It returns "" if the member has caught up.
func (m *Member) Pending() string {
	if m.Generation() == NoGeneration {
		return m.client.Hooks().Subjects.Sprintf("member %s of group %s has not joined a generation",
			m.name(), violation.Group(m.plan.Group))
	}
	if m.versions.consumerProtocol && len(m.target) != len(m.owned) {
		return m.client.Hooks().Subjects.Sprintf("member %s of group %s owns %d partitions, want %d",
			m.name(), violation.Group(m.plan.Group), len(m.owned), len(m.target))
	}
	for _, p := range m.owned {
		end := m.client.Hooks().Ledger.End(p.Partition())
		if p.position < end || p.committed < p.position && p.position > 0 {
			return m.client.Hooks().Subjects.Sprintf("member %s of group %s is at offset %d of %d in %s and has committed %d",
				m.name(), violation.Group(m.plan.Group), violation.Offset(p.position), end, p.Partition(), p.committed)
		}
	}
	return ""
}

// name identifies the member in violation messages.
func (m *Member) name() string {
	name := fmt.Sprintf("%d.%d", m.client.options.ID, m.plan.ID)
	if m.id != "" {
		name += " (" + m.id + ")"
	}
	return name
}

// ownerName returns the identity under which the member owns partitions. For a static member, it is
// the same across restarts.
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

// commitAndRevoke commits the current positions and gives up all partitions, which the next
// generation may assign to other members.
func (m *Member) commitAndRevoke(t *task.Task) {
	if m.assigned {
		m.commit(t)
	}
	m.assigned, m.owned = false, nil
}

// runDueAction runs the next planned action if it is due. Some actions run only while the member
// waits for its assignment, as indicated by syncing; the others run only at other times. It reports
// whether the member restarted.
func (m *Member) runDueAction(t *task.Task, syncing bool) bool {
	now := m.client.Now()
	at := slices.IndexFunc(m.actions, func(d plan.MemberFault) bool { return task.Instant(0).Add(d.At) <= now })
	if at < 0 || now >= m.plan.StopAt {
		return false
	}
	action := m.actions[at]
	if action.Syncing != syncing {
		if action.Syncing && m.assigned && !m.rejoin && !m.versions.consumerProtocol {
			m.rejoin = true // this action needs a rebalance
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

// delaySync withholds SyncGroup until the coordinator ends the generation. A coordinator that
// waited for such a member would block the group forever. After a coordinator failover, the member
// stops delaying, because, as in Kafka, the new coordinator cannot know that it never synced.
func (m *Member) delaySync(t *task.Task, until task.Instant) {
	if m.generation == m.syncedGeneration {
		return // SyncGroup was already sent, although the response may have been lost
	}
	for term := m.coordinatorTerm(); term.isCurrent(m.client) && !m.rejoin && m.client.Now() < until; {
		t.Sleep(m.client.Now().Add(100 * time.Millisecond))
	}
}

// crash ends the member's process and discards its state.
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

// consume polls each owned partition once and occasionally commits. The member may hang or crash
// between the two.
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
		wait = 0 // do not block on one partition while another has records
	}
	for _, p := range m.owned {
		if !m.awaitTopic(t, p.Partition()) {
			return
		}
		from := p.position
		p.plan.WaitMax = wait
		p.poll(t)
		if !m.assigned { // the member restarted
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
	mustCatchUp := behind && m.client.Hooks().FaultsEnded() // the deadline to settle allows for no pause
	if m.client.Now() < m.nextCommitAt && !mustCatchUp {
		if m.client.Random(4, streamVerifyCommit, m.plan.ID, m.commits) == 0 {
			m.verifyCommitted(t)
		}
		return
	}
	if !behind {
		return
	}
	if m.plan.CommitEvery > 0 || mustCatchUp || m.client.Random(3, streamCommit, m.plan.ID, m.commits) > 0 {
		m.commit(t)
		m.nextCommitAt = m.client.Now().Add(m.plan.CommitEvery)
		if m.plan.Expires > 0 {
			m.nextCommitAt = m.client.Now().Add(max(m.plan.CommitEvery, 2*m.plan.Expires+time.Second))
		}
		if m.assigned && m.client.Random(4, streamVerifyCommit, m.plan.ID, m.commits) == 0 {
			m.verifyCommitted(t)
		}
	}
}

// awaitTopic waits until the client knows the topic of p, and returns false if the generation ends
// first. A topic cannot be auto-created while there are fewer brokers than it needs replicas, and
// the member must take part in rebalances meanwhile.
func (m *Member) awaitTopic(t *task.Task, p ledger.Partition) bool {
	for m.churn == nil && m.client.topics[p.Topic] == nil {
		if m.rejoin {
			return false
		}
		m.client.lookUpLeader(t, p)
	}
	return true
}

// findCoordinator returns the address of the group's coordinator, retrying until the lookup
// succeeds or the member restarts.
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

// sendToCoordinator sends a request to the coordinator. It returns nil if there is no response or
// the member restarted meanwhile.
func (m *Member) sendToCoordinator(t *task.Task, request protocol.Message, version int16, timeout time.Duration) *wire.Reply {
	process := m.incarnation
	address := m.findCoordinator(t)
	if m.incarnation != process {
		return nil
	}
	at, sentAt := m.client.coordinatorRef(GroupCoordinator, m.plan.Group, address), m.client.Now()
	reply, err := m.coordinatorConn(address).Send(request, version, timeout).Wait(t)
	m.client.Hooks().CountOperation()
	m.lastCoordinator, m.lastSentAt = at, sentAt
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

// handleError handles a coordinator error for a request sent at sentAt, and reports whether the
// request certainly had no effect.
func (m *Member) handleError(request string, code protocol.Error, sentAt task.Instant) (certainly bool) {
	m.client.Hooks().CountResponse(request, code)
	if code == protocol.ErrUnknownMemberId {
		m.checkUnknownMember(request, max(sentAt, m.lastSentAt))
	}
	m.client.checkCoordinatorError(request, m.lastCoordinator, code, sentAt)
	switch code {
	case protocol.ErrRebalanceInProgress, protocol.ErrIllegalGeneration, protocol.ErrFencedMemberEpoch, protocol.ErrUnreleasedInstanceId:
		m.rejoin = true
	case protocol.ErrUnknownMemberId, protocol.ErrFencedInstanceId, protocol.ErrGroupIdNotFound:
		m.id, m.rejoin = "", true
	case protocol.ErrCoordinatorLoadInProgress, protocol.ErrMemberIdRequired, protocol.ErrStaleMemberEpoch:
	// a broker that has just started may not know the topic yet
	case protocol.ErrUnknownTopicOrPartition, protocol.ErrUnknownTopicId:
	case protocol.ErrNotCoordinator, protocol.ErrCoordinatorNotAvailable:
		m.coordinator = ""
		return false
	default:
		m.client.Hooks().reportf("UnexpectedError", "member %s of group %s: %s: %v",
			m.name(), violation.Group(m.plan.Group), request, code)
	}
	return true
}
