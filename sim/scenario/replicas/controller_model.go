package replicas

// The model of the controller knows each stand-in: whether it is fenced, stopping or full, and which disk it has. It knows each partition's
// replicas, leader, ISR and eligible replicas, and min.insync.replicas. It follows the rules S10, S16 and S20 of docs/RULES.md.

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
	minISR     map[string]int // by topic; "": of the cluster
	elrEnabled bool           // the cluster lists eligible replicas
}

// brokerModel is what the controller knows of a stand-in.
type brokerModel struct {
	*fakeBroker
	fenced, stopping bool
	diskFull         bool  // its last heartbeat to this controller said so
	awaitsHeartbeat  bool  // since a move was asked for, or this controller began
	metadataOffset   int64 // the metadata offset in that heartbeat
}

func (b *brokerModel) isActive() bool { return !b.fenced && !b.stopping }

// newControllerModel has stand-ins take the place of all brokers that do not vote.
func newControllerModel(r *scenario.Run) *controllerModel {
	m := &controllerModel{r: r, ids: r.Nodes()[r.Process(1).Quorum().VoterCount():], brokers: map[int32]*brokerModel{}, minISR: map[string]int{}, elrEnabled: true}
	for _, s := range startFakeBrokers(r, m.ids...) {
		m.brokers[s.id] = &brokerModel{fakeBroker: s}
	}
	return m
}

func (m *controllerModel) isActive(id int32) bool { return m.brokers[id].isActive() }

func (m *controllerModel) isFull(id int32) bool { return id != noBrokerID && m.brokers[id].diskFull }

func (m *controllerModel) minISROf(topic string) int { return cmp.Or(m.minISR[topic], m.minISR[""], 1) }

// fullDisksLast returns the brokers in their order, but those with a full disk last.
func (m *controllerModel) fullDisksLast(ids []int32) []int32 {
	full := filter(ids, m.isFull)
	return append(without(ids, full...), full...)
}

// addTopic makes a topic with drawn replicas. Requires: all stand-ins serve.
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

// revokeLeadership takes the lead from a broker in all its partitions, and does to each what goes says.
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

// removeFromISRs takes a broker out of all ISRs. The last one in sync stays, unless it becomes eligible.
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

// reevaluate applies the rules anew to some partitions.
func (m *controllerModel) reevaluate(which func(*partition) bool) {
	for _, p := range filter(m.partitions, which) {
		m.newChange(p).commit()
	}
}

// applyHeartbeat notes what any heartbeat tells the controller.
func (m *controllerModel) applyHeartbeat(b *brokerModel, heartbeat *protocol.BrokerHeartbeatRequest) {
	b.metadataOffset = heartbeat.CurrentMetadataOffset
	if full := len(heartbeat.OfflineLogDirs) > 0; full != b.diskFull {
		b.diskFull = full
		m.reevaluate(func(p *partition) bool { return m.isFull(p.leader) })
	}
	if b.awaitsHeartbeat {
		b.awaitsHeartbeat = false
		m.reevaluate((*partition).isReassigning)
	}
}

// checkHeartbeat sends a heartbeat that does not ask to stop, and compares the answer.
func (m *controllerModel) checkHeartbeat(b *brokerModel, heartbeat *protocol.BrokerHeartbeatRequest) {
	response, caughtUp := b.send(heartbeat).(*protocol.BrokerHeartbeatResponse), heartbeat.CurrentMetadataOffset >= b.epoch
	if heartbeat.WantFence {
		m.fence(b)
	} else if b.fenced && caughtUp {
		m.unfence(b)
	}
	m.applyHeartbeat(b, heartbeat)
	scenario.Same(m.r, "the answer to a heartbeat", *response, protocol.BrokerHeartbeatResponse{IsCaughtUp: caughtUp, IsFenced: b.fenced})
}

// candidate returns who leads after an election, or why nothing changes. all says that the election is for all partitions.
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
	if !all {
		candidates = append(filter(candidates, m.newChange(p).mayHaveRecords), candidates...)
	} else {
		candidates = filter(candidates, m.newChange(p).mayHaveRecords)
	}
	if len(candidates) == 0 {
		return noBrokerID, protocol.ErrEligibleLeadersNotAvailable
	}
	return candidates[0], protocol.ErrNone
}

// elect holds an election, and returns its error code.
func (m *controllerModel) elect(p *partition, kind int8, all bool) protocol.Error {
	id, code := m.candidate(p, kind, all)
	if code == protocol.ErrNone {
		d := m.newChange(p)
		d.forcedLeader = id
		d.commit()
	}
	return code
}
