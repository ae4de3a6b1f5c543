package replicas

// In the controller scenario no broker session expires. The metadata therefore changes only through
// requests, and must match the model after each one.

import (
	"strconv"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// heartbeatInterval is the broker.heartbeat.interval.ms of the real brokers.
const heartbeatInterval = 100 * time.Millisecond

func controllerSetup(d *scenario.Draws) scenario.Setup {
	voters := scenario.Pick(d, 1, 1, 1, 3)
	return scenario.Setup{Brokers: voters + 4, Voters: voters, AllowedViolations: []string{"LostWithoutReason"}}.
		With(minISRConfig, "1", "broker.session.timeout.ms", neverMillis, "broker.heartbeat.interval.ms", millis(heartbeatInterval))
}

func millis(d time.Duration) string { return strconv.FormatInt(d.Milliseconds(), 10) }

func playController(r *scenario.Run) {
	m := newControllerModel(r)
	if r.OneIn(5) {
		m.disableELR()
	}
	for _, topic := range []string{"a", "b", "c"} {
		m.addTopic(topic, 4, scenario.Pick(r, 1, 2, 2, 3, 3, 3, 4))
		m.changeMinISR(topic)
	}
	steps := []func(){m.sendHeartbeat, m.sendHeartbeat, m.sendHeartbeat, m.sendHeartbeat, m.requestFencing, m.alterISRs, m.alterISRs, m.alterISRs, m.sendStale}
	kinds := []func(){m.requestFencing, m.reregister, m.replaceDisk, m.stepControlledShutdown, m.toggleDiskFull, m.requestReassignments, m.requestElections, func() {
		m.changeMinISR(scenario.Pick(r, "a", "b", "c", ""))
	}}
	for _, kind := range kinds { // give each run its own mix
		for range scenario.Pick(r, 1, 1, 3) {
			steps = append(steps, kind)
		}
	}
	for range 150 {
		if r.OneIn(50) {
			m.restartControllerNode()
		} else {
			scenario.Pick(r, steps...)()
		}
		m.compare()
	}
}

func (m *controllerModel) disableELR() {
	const safeDowngrade = 2
	request := protocol.NewUpdateFeaturesRequest()
	request.FeatureUpdates = []protocol.FeatureUpdateKey{{Feature: "eligible.leader.replicas.version", UpgradeType: safeDowngrade}}
	m.r.Expect(scenario.CallController[protocol.Message](m.r, request, scenario.Latest))
	m.elrEnabled = false
}

// changeMinISR sets or deletes min.insync.replicas. This clears the ELR of every affected partition
// whose ISR is not empty.
func (m *controllerModel) changeMinISR(topic string) {
	const name = "min.insync.replicas"
	n := scenario.Pick(m.r, 1, 2, 3, 3, 4)
	m.r.Step("change %s of %q from %d (random choice %d)", name, topic, m.minISR[topic], n)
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
		if m.elrEnabled && (topic == "" || topic == p.topic) && len(p.isr) > 0 {
			p.elr, p.lastKnown = nil, nil
		}
	}
}

// restartControllerNode restarts the active controller. The next controller has the metadata but
// knows nothing of earlier heartbeats.
func (m *controllerModel) restartControllerNode() {
	id := m.r.Controller()
	m.r.Step("restart controller %d", id)
	m.r.End(id)
	m.r.Start(id)
	for _, id := range m.ids {
		b := m.brokers[id]
		b.diskFull, b.metadataOffset, b.awaitsHeartbeat = false, 0, true
	}
	m.reevaluate(func(p *partition) bool { return p.leader == noBrokerID }) // as happens whenever a broker is unfenced
	m.awaitRealHeartbeats()
}

// awaitRealHeartbeats waits for a heartbeat from each real broker. The controller reevaluates all
// reassignments after each one.
func (m *controllerModel) awaitRealHeartbeats() {
	m.r.Sleep(2 * heartbeatInterval)
	for range without(m.r.Nodes(), m.ids...) {
		m.reevaluate((*partition).isReassigning)
	}
}

func (m *controllerModel) randomBroker() *brokerModel { return m.brokers[scenario.Pick(m.r, m.ids...)] }

// currentHeartbeat returns a heartbeat that repeats the broker's current disk-full state.
func (b *brokerModel) currentHeartbeat() *protocol.BrokerHeartbeatRequest {
	heartbeat := b.heartbeat()
	if b.diskFull {
		heartbeat.OfflineLogDirs = b.logDirs()
	}
	return heartbeat
}

// sendHeartbeat sends a heartbeat from a random broker. Sometimes its metadata offset is exactly
// that of its registration, or one less.
func (m *controllerModel) sendHeartbeat() {
	b := m.randomBroker()
	if b.fenced && b.stopping {
		m.register(b, b.disk, b.epoch)
	}
	heartbeat := b.currentHeartbeat()
	if m.r.OneIn(4) {
		heartbeat.CurrentMetadataOffset = b.epoch - int64(m.r.Below(2))
	}
	m.r.Step("broker %d of epoch %d sends a heartbeat with offset %d", b.id, b.epoch, heartbeat.CurrentMetadataOffset)
	m.checkHeartbeat(b, heartbeat)
}

func (m *controllerModel) requestFencing() {
	b := m.randomBroker()
	m.r.Step("broker %d asks to be fenced", b.id)
	heartbeat := b.currentHeartbeat()
	heartbeat.WantFence = true
	m.checkHeartbeat(b, heartbeat)
}

func (m *controllerModel) toggleDiskFull() {
	if b := m.randomBroker(); b.isActive() {
		m.r.Step("broker %d has a full disk: %t", b.id, !b.diskFull)
		heartbeat := b.heartbeat()
		if !b.diskFull {
			heartbeat.OfflineLogDirs = b.logDirs()
		}
		m.checkHeartbeat(b, heartbeat)
	}
}

func (m *controllerModel) reregister() {
	b := m.randomBroker()
	m.register(b, b.disk, scenario.Pick(m.r, b.epoch, b.epoch, b.epoch-1, -1))
}

// replaceDisk registers a random broker with another of its three disks. While the previous process
// is unfenced, this is rejected as a duplicate broker ID.
func (m *controllerModel) replaceDisk() {
	b := m.randomBroker()
	next := (b.disk+diskID(m.r.Below(2)))%3 + 1
	if !b.fenced {
		m.r.Step("a second broker %d registers", b.id)
		twin := *b.fakeBroker
		twin.disk, twin.incarnation = next, b.incarnation+1
		m.r.Expect(b.send(twin.registration(-1)), protocol.ErrDuplicateBrokerRegistration)
		heartbeat := b.currentHeartbeat()
		heartbeat.WantFence = true
		m.checkHeartbeat(b, heartbeat)
	}
	m.register(b, next, -1)
}

func (m *controllerModel) register(b *brokerModel, with diskID, previous int64) {
	m.r.Step("broker %d (disk %d, epoch %d) registers with disk %d and previous epoch %d",
		b.id, b.disk, b.epoch, with, previous)
	m.revokeLeadership(b.id, func(d *partitionChange) {
		if previous != b.epoch {
			d.applyUncleanRegistration(b.id, with != b.disk)
		}
	})
	b.disk, b.fenced, b.stopping, b.metadataOffset = with, true, false, 0
	b.register(previous)
}

// sendStale sends a delayed or duplicate request, which must not change the metadata.
func (m *controllerModel) sendStale() {
	b := m.randomBroker()
	m.r.Step("a stale request of broker %d arrives", b.id)
	former := *b.fakeBroker
	former.epoch, former.incarnation = b.epoch+scenario.Pick[int64](m.r, -1, -1, 1), b.incarnation-1
	switch m.r.Below(4) {
	case 0:
		heartbeat := former.heartbeat()
		heartbeat.WantFence, heartbeat.WantShutDown, heartbeat.OfflineLogDirs = m.r.OneIn(3), m.r.OneIn(3), b.logDirs()
		m.r.Expect(b.send(heartbeat), protocol.ErrStaleBrokerEpoch)
	case 1:
		m.r.Expect(b.send(former.registration(-1)), protocol.ErrDuplicateBrokerRegistration)
	case 2:
		response := b.send(b.registration(-1)).(*protocol.BrokerRegistrationResponse)
		scenario.Same(m.r, "response to a duplicate registration",
			*response, protocol.BrokerRegistrationResponse{BrokerEpoch: b.epoch})
		b.metadataOffset = 0
	case 3:
		request := m.alterPartitionRequest(b, m.ledBy(b), m.randomISR)
		request.BrokerEpoch = former.epoch
		m.r.Expect(b.send(request), protocol.ErrStaleBrokerEpoch)
	}
}

// stepControlledShutdown performs the next of the two steps of a controlled shutdown. First the
// broker gives up its leaderships. It may stop once all other brokers have seen that.
func (m *controllerModel) stepControlledShutdown() {
	b := m.randomBroker()
	m.r.Step("broker %d requests a controlled shutdown", b.id)
	if b.isActive() && len(m.ledBy(b)) > 0 {
		m.removeFromISRs(b.id)
		b.stopping = true
		m.requestShutdown(b, false)
		return
	}
	if b.stopping && !b.fenced {
		given := int64(m.r.Image().End) - 1
		for _, id := range scenario.Shuffled(m.r, filter(m.ids, m.isActive)) {
			if other := m.brokers[id]; other.metadataOffset < given {
				m.requestShutdown(b, false)
				m.checkHeartbeat(other, other.currentHeartbeat())
			}
		}
		m.r.Sleep(2 * heartbeatInterval)
	}
	m.fence(b)
	m.requestShutdown(b, true)
}

func (m *controllerModel) requestShutdown(b *brokerModel, may bool) {
	heartbeat := b.currentHeartbeat()
	heartbeat.WantShutDown = true
	response := m.sendAndCheckHealth(b, heartbeat)
	scenario.Same(m.r, "response to a controlled shutdown request",
		*response, protocol.BrokerHeartbeatResponse{IsCaughtUp: true, IsFenced: may, ShouldShutDown: may})
	m.applyHeartbeat(b, heartbeat)
}
