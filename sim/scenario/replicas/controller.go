package replicas

// In this scenario no session ends. So the metadata change by requests alone, and must be those of the model after each one.

import (
	"strconv"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// beatInterval is broker.heartbeat.interval.ms of the brokers that have processes.
const beatInterval = 100 * time.Millisecond

func controllerSetup(d *scenario.Draws) scenario.Setup {
	voters := scenario.Pick(d, 1, 1, 1, 3)
	return scenario.Setup{Brokers: voters + 4, Voters: voters, Unjudged: []string{"LostWithoutReason"}}.
		With("broker.session.timeout.ms", never, "broker.heartbeat.interval.ms", millis(beatInterval))
}

func millis(d time.Duration) string { return strconv.FormatInt(d.Milliseconds(), 10) }

func playController(r *scenario.Run) {
	m := newModel(r)
	if r.OneIn(5) {
		m.switchEligibleOff()
	}
	for _, topic := range []string{"a", "b", "c"} {
		m.addTopic(topic, 4, scenario.Pick(r, 1, 2, 2, 3, 3, 3, 4))
		m.changeMinISR(topic)
	}
	steps := []func(){m.comeBack, m.comeBack, m.comeBack, m.comeBack, m.goAway, m.alterISRs, m.alterISRs, m.alterISRs, m.sendStale}
	kinds := []func(){m.goAway, m.registerAnew, m.replaceDisk, m.stop, m.changeRoom, m.askMoves, m.askElections, func() {
		m.changeMinISR(scenario.Pick(r, "a", "b", "c", ""))
	}}
	for _, kind := range kinds { // each play has its own mix
		for range scenario.Pick(r, 1, 1, 3) {
			steps = append(steps, kind)
		}
	}
	for range 150 {
		if r.OneIn(50) {
			m.replaceController()
		} else {
			scenario.Pick(r, steps...)()
		}
		m.compare()
	}
}

func (m *model) switchEligibleOff() {
	const safeDowngrade = 2
	request := protocol.NewUpdateFeaturesRequest()
	request.FeatureUpdates = []protocol.FeatureUpdateKey{{Feature: "eligible.leader.replicas.version", UpgradeType: safeDowngrade}}
	m.r.Expect(scenario.Change[protocol.Message](m.r, request, scenario.Latest))
	m.hasEligible = false
}

// changeMinISR sets or deletes min.insync.replicas. That ends all eligibility, except where nobody is in sync.
func (m *model) changeMinISR(topic string) {
	const name = "min.insync.replicas"
	n := scenario.Pick(m.r, 1, 2, 3, 3, 4)
	m.r.Step("change %s of %q from %d, with the draw %d", name, topic, m.minISR[topic], n)
	switch {
	case topic == "" && n == m.minISR[topic]:
		return
	case topic == "":
		m.r.Set(scenario.BrokerSettings, "", name, strconv.Itoa(n))
	case n == m.minISR[topic], m.minISR[topic] > 0 && m.r.OneIn(2):
		m.r.Set(scenario.TopicSettings, topic, name, "")
		n = 0
	default:
		m.r.Set(scenario.TopicSettings, topic, name, strconv.Itoa(n))
	}
	m.minISR[topic] = n
	for _, p := range m.partitions {
		if m.hasEligible && (topic == "" || topic == p.topic) && len(p.isr) > 0 {
			p.elr, p.lastKnown = nil, nil
		}
	}
}

// replaceController starts the controller's node anew. The next controller knows the metadata, and nothing of earlier heartbeats.
func (m *model) replaceController() {
	id := m.r.Controller()
	m.r.Step("controller %d is started anew", id)
	m.r.End(id)
	m.r.Start(id)
	for _, id := range m.ids {
		b := m.brokers[id]
		b.full, b.knows, b.unheard = false, 0, true
	}
	m.review(func(p *partition) bool { return p.leader == nobody }) // as whenever a broker is unfenced
	m.awaitRealBeats()
}

// awaitRealBeats waits for a heartbeat of each broker that has a process. The controller looks at all moves after each one.
func (m *model) awaitRealBeats() {
	m.r.Sleep(2 * beatInterval)
	for range without(m.r.Nodes(), m.ids...) {
		m.review((*partition).isMoving)
	}
}

func (m *model) anyBroker() *broker { return m.brokers[scenario.Pick(m.r, m.ids...)] }

// usualBeat returns a heartbeat that repeats whether the disk is full.
func (b *broker) usualBeat() *protocol.BrokerHeartbeatRequest {
	beat := b.heartbeat()
	if b.full {
		beat.OfflineLogDirs = b.folders()
	}
	return beat
}

// comeBack has a broker send a heartbeat. At times it knows the metadata just up to its registration, or one record less.
func (m *model) comeBack() {
	b := m.anyBroker()
	if b.fenced && b.stopping {
		m.register(b, b.disk, b.epoch)
	}
	beat := b.usualBeat()
	if m.r.OneIn(4) {
		beat.CurrentMetadataOffset = b.epoch - int64(m.r.Below(2))
	}
	m.r.Step("broker %d of epoch %d sends a heartbeat with offset %d", b.id, b.epoch, beat.CurrentMetadataOffset)
	m.beat(b, beat)
}

func (m *model) goAway() {
	b := m.anyBroker()
	m.r.Step("broker %d asks to be fenced", b.id)
	beat := b.usualBeat()
	beat.WantFence = true
	m.beat(b, beat)
}

func (m *model) changeRoom() {
	if b := m.anyBroker(); b.serves() {
		m.r.Step("broker %d has a full disk: %t", b.id, !b.full)
		beat := b.heartbeat()
		if !b.full {
			beat.OfflineLogDirs = b.folders()
		}
		m.beat(b, beat)
	}
}

func (m *model) registerAnew() {
	b := m.anyBroker()
	m.register(b, b.disk, scenario.Pick(m.r, b.epoch, b.epoch, b.epoch-1, -1))
}

// replaceDisk has a broker register with another of its three disks. While the former process serves, that is a second broker with the same id.
func (m *model) replaceDisk() {
	b := m.anyBroker()
	next := (b.disk+disk(m.r.Below(2)))%3 + 1
	if !b.fenced {
		m.r.Step("a second broker %d registers", b.id)
		twin := *b.standIn
		twin.disk, twin.opened = next, b.opened+1
		m.r.Expect(b.send(twin.registration(-1)), protocol.ErrDuplicateBrokerRegistration)
		beat := b.usualBeat()
		beat.WantFence = true
		m.beat(b, beat)
	}
	m.register(b, next, -1)
}

func (m *model) register(b *broker, with disk, previous int64) {
	m.r.Step("broker %d with disk %d and epoch %d registers with disk %d, and names epoch %d", b.id, b.disk, b.epoch, with, previous)
	m.retire(b.id, func(d *draft) {
		if previous != b.epoch {
			d.withdraw(b.id, with != b.disk)
		}
	})
	b.disk, b.fenced, b.stopping, b.knows = with, true, false, 0
	b.register(previous)
}

// sendStale sends a request that was delayed or repeated. None changes anything.
func (m *model) sendStale() {
	b := m.anyBroker()
	m.r.Step("a stale request of broker %d arrives", b.id)
	former := *b.standIn
	former.epoch, former.opened = b.epoch+scenario.Pick[int64](m.r, -1, -1, 1), b.opened-1
	switch m.r.Below(4) {
	case 0:
		beat := former.heartbeat()
		beat.WantFence, beat.WantShutDown, beat.OfflineLogDirs = m.r.OneIn(3), m.r.OneIn(3), b.folders()
		m.r.Expect(b.send(beat), protocol.ErrStaleBrokerEpoch)
	case 1:
		m.r.Expect(b.send(former.registration(-1)), protocol.ErrDuplicateBrokerRegistration)
	case 2:
		answer := b.send(b.registration(-1)).(*protocol.BrokerRegistrationResponse)
		scenario.Same(m.r, "the answer to a repeated registration", *answer, protocol.BrokerRegistrationResponse{BrokerEpoch: b.epoch})
		b.knows = 0
	case 3:
		request := m.isrRequest(b, m.ledBy(b), m.drawISR)
		request.BrokerEpoch = former.epoch
		m.r.Expect(b.send(request), protocol.ErrStaleBrokerEpoch)
	}
}

// stop is one of the two steps of a controlled shutdown. The broker first gives its partitions away. It may stop when all others know that.
func (m *model) stop() {
	b := m.anyBroker()
	m.r.Step("broker %d asks to stop", b.id)
	if b.serves() && len(m.ledBy(b)) > 0 {
		m.leave(b.id)
		b.stopping = true
		m.askToStop(b, false)
		return
	}
	if b.stopping && !b.fenced {
		given := int64(m.r.Image().End) - 1
		for _, id := range scenario.Shuffled(m.r, where(m.ids, m.serves)) {
			if other := m.brokers[id]; other.knows < given {
				m.askToStop(b, false)
				m.beat(other, other.usualBeat())
			}
		}
		m.r.Sleep(2 * beatInterval)
	}
	m.fence(b)
	m.askToStop(b, true)
}

func (m *model) askToStop(b *broker, may bool) {
	beat := b.usualBeat()
	beat.WantShutDown = true
	answer := b.send(beat).(*protocol.BrokerHeartbeatResponse)
	scenario.Same(m.r, "the answer to a broker that wants to stop", *answer, protocol.BrokerHeartbeatResponse{IsCaughtUp: true, IsFenced: may, ShouldShutDown: may})
	m.heard(b, beat)
}
