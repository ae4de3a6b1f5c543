package replicas

// The model of the controller knows each stand-in: whether it is fenced, stopping or full, and which disk it has. It knows each partition's
// replicas, leader, ISR and eligible replicas, and min.insync.replicas. It follows the rules S10, S16 and S20 of docs/RULES.md.

import (
	"cmp"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

type model struct {
	r           *scenario.Run
	ids         []int32
	brokers     map[int32]*broker
	partitions  []*partition
	minISR      map[string]int // by topic; "": of the cluster
	hasEligible bool           // the cluster lists eligible replicas
}

// broker is what the controller knows of a stand-in.
type broker struct {
	*standIn
	fenced, stopping bool
	full             bool  // its last heartbeat to this controller said so
	unheard          bool  // since a move was asked for, or this controller began
	knows            int64 // the metadata offset in that heartbeat
}

func (b *broker) serves() bool { return !b.fenced && !b.stopping }

// newModel has stand-ins take the place of all brokers that do not vote.
func newModel(r *scenario.Run) *model {
	m := &model{r: r, ids: r.Nodes()[r.Process(1).Quorum().Voters():], brokers: map[int32]*broker{}, minISR: map[string]int{}, hasEligible: true}
	for _, s := range standIns(r, m.ids...) {
		m.brokers[s.id] = &broker{standIn: s}
	}
	return m
}

func (m *model) serves(id int32) bool { return m.brokers[id].serves() }

func (m *model) isFull(id int32) bool { return id != nobody && m.brokers[id].full }

func (m *model) minISROf(topic string) int { return cmp.Or(m.minISR[topic], m.minISR[""], 1) }

// roomFirst returns the brokers in their order, but those with a full disk last.
func (m *model) roomFirst(ids []int32) []int32 {
	full := where(ids, m.isFull)
	return append(without(ids, full...), full...)
}

// addTopic makes a topic with drawn replicas. Requires: all stand-ins serve.
func (m *model) addTopic(name string, partitions, factor int) {
	var all [][]int32
	for i := range int32(partitions) {
		ids := scenario.Shuffled(m.r, m.ids)[:factor]
		p := &partition{topic: name, index: i, replicas: ids, isr: ids, leader: ids[0], disks: map[int32]disk{}}
		for _, id := range ids {
			p.disks[id] = m.brokers[id].disk
		}
		all, m.partitions = append(all, ids), append(m.partitions, p)
	}
	makeTopic(m.r, name, all)
}

// retire takes the lead from a broker in all its partitions, and does to each what goes says.
func (m *model) retire(id int32, goes func(*draft)) {
	for _, p := range m.partitions {
		if !slices.Contains(p.replicas, id) {
			continue
		}
		d := m.draft(p)
		d.barred = id
		if goes(d); p.leader == id || !d.isAs(p) {
			d.commit()
		}
	}
}

// leave takes a broker out of all ISRs. The last one in sync stays, unless it becomes eligible.
func (m *model) leave(id int32) {
	m.retire(id, func(d *draft) {
		if others := without(d.isr, id); len(others) > 0 || m.hasEligible {
			d.isr = others
		}
	})
}

func (m *model) fence(b *broker) {
	if !b.fenced {
		m.leave(b.id)
		b.fenced = true
	}
}

func (m *model) unfence(b *broker) {
	b.fenced = false
	m.review(func(p *partition) bool { return p.leader == nobody })
}

// review applies the rules anew to some partitions.
func (m *model) review(which func(*partition) bool) {
	for _, p := range where(m.partitions, which) {
		m.draft(p).commit()
	}
}

// heard notes what any heartbeat tells the controller.
func (m *model) heard(b *broker, beat *protocol.BrokerHeartbeatRequest) {
	b.knows = beat.CurrentMetadataOffset
	if full := len(beat.OfflineLogDirs) > 0; full != b.full {
		b.full = full
		m.review(func(p *partition) bool { return m.isFull(p.leader) })
	}
	if b.unheard {
		b.unheard = false
		m.review((*partition).isMoving)
	}
}

// beat sends a heartbeat that does not ask to stop, and compares the answer.
func (m *model) beat(b *broker, beat *protocol.BrokerHeartbeatRequest) {
	answer, caughtUp := b.send(beat).(*protocol.BrokerHeartbeatResponse), beat.CurrentMetadataOffset >= b.epoch
	if beat.WantFence {
		m.fence(b)
	} else if b.fenced && caughtUp {
		m.unfence(b)
	}
	m.heard(b, beat)
	scenario.Same(m.r, "the answer to a heartbeat", *answer, protocol.BrokerHeartbeatResponse{IsCaughtUp: caughtUp, IsFenced: b.fenced})
}

// candidate returns who leads after an election, or why nothing changes. all says that the election is for all partitions.
func (m *model) candidate(p *partition, kind int8, all bool) (int32, protocol.Error) {
	first, there := p.replicas[0], m.roomFirst(where(p.replicas, m.serves))
	switch {
	case p.leader == first, p.leader != nobody && kind == uncleanElection:
		return nobody, protocol.ErrElectionNotNeeded
	case p.leader != nobody && m.serves(first) && p.isEligible(first) && (!m.isFull(first) || m.isFull(p.leader)):
		return first, protocol.ErrNone
	case kind == preferredElection:
		return nobody, protocol.ErrPreferredLeaderNotAvailable
	}
	if !all {
		there = append(where(there, m.draft(p).mayHaveRecords), there...)
	} else {
		there = where(there, m.draft(p).mayHaveRecords)
	}
	if len(there) == 0 {
		return nobody, protocol.ErrEligibleLeadersNotAvailable
	}
	return there[0], protocol.ErrNone
}

// elect holds an election, and returns its error code.
func (m *model) elect(p *partition, kind int8, all bool) protocol.Error {
	id, code := m.candidate(p, kind, all)
	if code == protocol.ErrNone {
		d := m.draft(p)
		d.chosen = id
		d.commit()
	}
	return code
}
