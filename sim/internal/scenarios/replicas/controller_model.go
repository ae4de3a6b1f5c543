package replicas

// The controller model tracks each fake broker (whether it is fenced, in controlled shutdown or out
// of disk space, and which disk it has), each partition's replicas, leader, ISR and eligible leader
// replicas (ELR), and min.insync.replicas. It follows rules S10, S16 and S20 of docs/internals/RULES.md.

import (
	"cmp"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

type controllerModel struct {
	r          *scenario.Run
	ids        []int32
	brokers    map[int32]*brokerModel
	partitions []*partition
	minISR     map[string]int // by topic; "" is the cluster default
	elrEnabled bool           // the ELR feature is enabled
}

// brokerModel is the controller's state for one fake broker.
type brokerModel struct {
	*fakeBroker
	fenced, stopping bool
	diskFull         bool  // as of its last heartbeat to this controller
	awaitsHeartbeat  bool  // no heartbeat since the last reassignment request or controller change
	metadataOffset   int64 // from its last heartbeat
}

func (b *brokerModel) isActive() bool { return !b.fenced && !b.stopping }

// newControllerModel replaces all non-voter brokers with fake brokers.
func newControllerModel(r *scenario.Run) *controllerModel {
	m := &controllerModel{r: r, ids: r.Nodes()[r.Process(1).Quorum().VoterCount():], brokers: map[int32]*brokerModel{}, minISR: map[string]int{}, elrEnabled: true}
	for _, s := range startFakeBrokers(r, m.ids...) {
		m.brokers[s.id] = &brokerModel{fakeBroker: s}
	}
	return m
}

// clone returns a model whose brokers and partitions change independently of the original's.
func (m *controllerModel) clone() *controllerModel {
	c := *m
	c.brokers, c.partitions = map[int32]*brokerModel{}, nil
	for _, id := range m.ids {
		b := *m.brokers[id]
		c.brokers[id] = &b
	}
	for _, p := range m.partitions {
		c.partitions = append(c.partitions, &m.newChange(p).partition)
	}
	return &c
}

func (m *controllerModel) isActive(id int32) bool { return m.brokers[id].isActive() }

func (m *controllerModel) isFull(id int32) bool { return id != noBrokerID && m.brokers[id].diskFull }

func (m *controllerModel) minISROf(topic string) int { return cmp.Or(m.minISR[topic], m.minISR[""], 1) }

// fullDisksLast returns ids in order, with the brokers whose disk is full moved to the end.
func (m *controllerModel) fullDisksLast(ids []int32) []int32 {
	full := filter(ids, m.isFull)
	return append(without(ids, full...), full...)
}

// addTopic creates a topic with random replicas. All fake brokers must be active.
func (m *controllerModel) addTopic(name string, partitions, factor int) {
	var all [][]int32
	for i := range int32(partitions) {
		ids := scenario.Shuffled(m.r, m.ids)[:factor]
		p := &partition{topic: name, index: i, replicas: ids, isr: ids, leader: ids[0], disks: map[int32]diskID{}}
		for _, id := range ids {
			p.disks[id] = m.brokers[id].disk
		}
		all, m.partitions = append(all, ids), append(m.partitions, p)
	}
	createTopic(m.r, name, all)
}

// revokeLeadership applies change to every partition that has a replica on the broker, and excludes
// the broker from leadership.
func (m *controllerModel) revokeLeadership(id int32, change func(*partitionChange)) {
	for _, p := range m.partitions {
		if !slices.Contains(p.replicas, id) {
			continue
		}
		d := m.newChange(p)
		d.excluded = id
		if change(d); p.leader == id || !d.sameState(p) {
			d.commit()
		}
	}
}

// removeFromISRs removes a broker from all ISRs. The last ISR member stays unless ELR is enabled.
func (m *controllerModel) removeFromISRs(id int32) {
	m.revokeLeadership(id, func(d *partitionChange) {
		if others := without(d.isr, id); len(others) > 0 || m.elrEnabled {
			d.isr = others
		}
	})
}

func (m *controllerModel) fence(b *brokerModel) {
	if !b.fenced {
		m.removeFromISRs(b.id)
		b.fenced = true
	}
}

func (m *controllerModel) unfence(b *brokerModel) {
	b.fenced = false
	m.reevaluate(func(p *partition) bool { return p.leader == noBrokerID })
}

// reevaluate reapplies the controller's rules to the selected partitions.
func (m *controllerModel) reevaluate(which func(*partition) bool) {
	for _, p := range filter(m.partitions, which) {
		m.newChange(p).commit()
	}
}

// applyHeartbeat applies the effects that every heartbeat has.
func (m *controllerModel) applyHeartbeat(b *brokerModel, heartbeat *protocol.BrokerHeartbeatRequest) {
	b.metadataOffset = heartbeat.CurrentMetadataOffset
	// The heartbeat has arrived before any of its effects, so a change that the full disk causes may
	// also complete a reassignment (rule S16).
	wasAwaited := b.awaitsHeartbeat
	b.awaitsHeartbeat = false
	if full := len(heartbeat.OfflineLogDirs) > 0; full != b.diskFull {
		b.diskFull = full
		m.reevaluate(func(p *partition) bool { return m.isFull(p.leader) })
	}
	if wasAwaited {
		m.reevaluate((*partition).isReassigning)
	}
}

// sendAndCheckHealth sends a heartbeat, and returns the response without the part that it has checked.
func (m *controllerModel) sendAndCheckHealth(b *brokerModel, heartbeat *protocol.BrokerHeartbeatRequest) *protocol.BrokerHeartbeatResponse {
	response := b.send(heartbeat).(*protocol.BrokerHeartbeatResponse)
	health := cmp.Or(response.Health, &protocol.BrokerHeartbeatHealth{})
	for _, id := range m.ids {
		// The response precedes the heartbeat's own effects, which the caller may have applied to the model.
		if want := m.isFull(id) && !m.brokers[id].fenced; id != b.id && slices.Contains(health.ImpairedBrokers, id) != want {
			m.r.Wrong("impaired brokers: got %d, want broker %d among them: %t", health.ImpairedBrokers, id, want)
		}
	}
	if health.HasGivenWay || health.CommittedEnd > int64(m.r.Image().End) {
		m.r.Wrong("health of broker %d, which reports no stall: %+v", b.id, *health)
	}
	response.Health = nil
	return response
}

// checkHeartbeat sends a heartbeat that does not request shutdown and checks the response.
func (m *controllerModel) checkHeartbeat(b *brokerModel, heartbeat *protocol.BrokerHeartbeatRequest) {
	response, caughtUp := m.sendAndCheckHealth(b, heartbeat), heartbeat.CurrentMetadataOffset >= b.epoch
	if heartbeat.WantFence {
		m.fence(b)
	} else if b.fenced && caughtUp {
		m.unfence(b)
	}
	m.applyHeartbeat(b, heartbeat)
	scenario.Same(m.r, "heartbeat response",
		*response, protocol.BrokerHeartbeatResponse{IsCaughtUp: caughtUp, IsFenced: b.fenced})
}

// candidate returns the winner of an election, or the expected error. all is true if the request
// covers all partitions.
func (m *controllerModel) candidate(p *partition, kind int8, all bool) (int32, protocol.Error) {
	first, candidates := p.replicas[0], m.fullDisksLast(filter(p.replicas, m.isActive))
	switch {
	case p.leader == first, p.leader != noBrokerID && kind == uncleanElection:
		return noBrokerID, protocol.ErrElectionNotNeeded
	case p.leader != noBrokerID && m.isActive(first) && p.isEligible(first) && (!m.isFull(first) || m.isFull(p.leader)):
		return first, protocol.ErrNone
	case kind == preferredElection:
		return noBrokerID, protocol.ErrPreferredLeaderNotAvailable
	}
	d, active := m.newChange(p), candidates
	// Even an unclean election must choose a replica with every committed record if there is one.
	hasCommitted := func(id int32) bool {
		if members := slices.Concat(p.isr, p.elr); len(members) > 0 {
			return slices.Contains(members, id)
		}
		return slices.Contains(p.lastKnown, id) && d.hasSameDisk(id)
	}
	candidates = append(filter(active, hasCommitted), filter(active, d.mayHaveRecords)...)
	if !all || d.allDisksLost() {
		candidates = append(candidates, active...)
	}
	if len(candidates) == 0 {
		return noBrokerID, protocol.ErrEligibleLeadersNotAvailable
	}
	return candidates[0], protocol.ErrNone
}

// elect applies an election to the model and returns the expected error code.
func (m *controllerModel) elect(p *partition, kind int8, all bool) protocol.Error {
	id, code := m.candidate(p, kind, all)
	if code == protocol.ErrNone {
		d := m.newChange(p)
		d.forcedLeader = id
		d.commit()
	}
	return code
}
