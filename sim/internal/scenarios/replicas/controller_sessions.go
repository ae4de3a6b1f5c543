package replicas

// The sessions scenario checks the controller's timer-driven behavior. It extends the controller
// model with which fake brokers send heartbeats and which topics allow unclean elections.

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/sim/scenario"
)

const (
	sessionTimeout       = 2400 * time.Millisecond // broker.session.timeout.ms
	sessionCheckInterval = sessionTimeout / 8      // how often the controller checks for expired sessions
	deadAfterRefusing    = time.Second             // a broker that refuses connections for this long is considered dead
	uncleanInterval      = 10 * time.Second        // how often the controller attempts unclean elections
	balanceInterval      = 2 * time.Second
	slack                = 100 * time.Millisecond // allowance for disk and network latency
)

func sessionsSetup(d *scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: 4, Voters: 1, AllowedViolations: []string{"LostWithoutReason"}}.With(
		minISRConfig, "1",
		"broker.session.timeout.ms", millis(sessionTimeout), "auto.leader.rebalance.enable", strconv.FormatBool(d.OneIn(2)),
		// room for a batch that changes 500 partitions
		"journal.segment.bytes", "262144", "journal.max.bytes", "67108864",
		"leader.imbalance.check.interval.seconds", strconv.Itoa(int(balanceInterval.Seconds())))
}

type sessionModel struct {
	*controllerModel
	unresponsive []int32
	unclean      map[string]string // unclean.leader.election.enable by topic; "" is the cluster default
}

func playSessions(r *scenario.Run) {
	s := &sessionModel{controllerModel: newControllerModel(r), unclean: map[string]string{}}
	for _, topic := range []string{"a", "b"} {
		s.addTopic(topic, 3, r.Between(2, 3))
		s.changeMinISR(topic)
	}
	if r.OneIn(8) { // fencing changes at most 500 partitions per batch
		s.addTopic("many", r.Between(494, 502), 3)
		s.stopHeartbeats()
		return
	}
	for range 20 {
		s.heartbeatAll()
		scenario.Pick(r, s.stopHeartbeats, s.stopHeartbeats, s.disconnect, s.resumeHeartbeats, s.resumeHeartbeats, s.resumeHeartbeats, s.catchUp, s.catchUp,
			s.changeUnclean, s.freezeController, s.restartController)()
	}
}

func (s *sessionModel) responsive() []int32 { return without(s.ids, s.unresponsive...) }

func (s *sessionModel) heartbeatAll() {
	for _, id := range s.responsive() {
		s.checkHeartbeat(s.brokers[id], s.brokers[id].heartbeat())
	}
}

// expectNoChangeUntil waits until end and checks that the metadata has not changed.
func (s *sessionModel) expectNoChangeUntil(end task.Instant) {
	for s.r.Now() < end {
		s.heartbeatAll()
		s.r.Sleep(min(sessionTimeout/3, end.Sub(s.r.Now())))
	}
	s.compare()
}

// await waits until the metadata matches the model.
func (s *sessionModel) await(limit time.Duration) { s.awaitNoDiff(limit, s.diff) }

func (s *sessionModel) awaitNoDiff(limit time.Duration, diff func() string) {
	lastHeartbeat := s.r.Now()
	s.r.Within(limit+slack, func() string {
		if s.r.Now().Sub(lastHeartbeat) > sessionTimeout/3 {
			s.heartbeatAll()
			lastHeartbeat = s.r.Now()
		}
		return diff()
	})
	s.compare()
}

// electUnclean applies the unclean elections that the configs allow.
func (s *sessionModel) electUnclean() { s.electUncleanUpTo(len(s.partitions)) }

// electUncleanUpTo applies at most limit of those elections, in topic and partition order, and
// returns their number.
func (s *sessionModel) electUncleanUpTo(limit int) (elected int) {
	for _, p := range s.partitions {
		if elected == limit || cmp.Or(s.unclean[p.topic], s.unclean[""]) != "true" {
			continue
		}
		code := s.elect(p, uncleanElection, true)
		if code == protocol.ErrNone {
			elected++
		}
	}
	return elected
}

// expectFenced stops the brokers' heartbeats and expects them to be fenced one by one, between from
// and by.
func (s *sessionModel) expectFenced(ids []int32, from, by task.Instant) {
	s.unresponsive = append(s.unresponsive, ids...)
	s.expectNoChangeUntil(from.Add(-slack))
	outcomes := s.fencingOutcomes(ids)
	s.awaitNoDiff(by.Sub(s.r.Now()), func() string {
		matching := slices.IndexFunc(outcomes, func(m *controllerModel) bool { return m.diff() == "" })
		if matching < 0 {
			return outcomes[0].diff()
		}
		s.controllerModel = outcomes[matching]
		return ""
	})
}

// fencingOutcomes returns the legal states after one or two brokers were fenced. The unclean
// elections that follow a fencing are sliced into steps (rule T2). The first step precedes the next
// broker's fencing, and the others may follow it. So there is only one outcome if one step suffices.
func (s *sessionModel) fencingOutcomes(ids []int32) (outcomes []*controllerModel) {
	perStep := s.r.Env().Knobs.Of(simhook.KnobLeaderChanges)
	for limit := perStep; ; limit += perStep {
		next := sessionModel{controllerModel: s.clone(), unclean: s.unclean}
		mostElected := 0
		for _, id := range slices.Sorted(slices.Values(ids)) {
			next.fence(next.brokers[id])
			mostElected = max(mostElected, next.electUncleanUpTo(limit))
		}
		next.electUnclean()
		outcomes = append(outcomes, next.controllerModel)
		if mostElected < limit {
			return outcomes
		}
	}
}

func (s *sessionModel) randomResponsive() []int32 {
	ids := scenario.Shuffled(s.r, s.responsive())
	return ids[:min(len(ids), scenario.Pick(s.r, 1, 1, 2))]
}

func (s *sessionModel) stopHeartbeats() {
	s.heartbeatAll()
	ids, end := s.randomResponsive(), s.r.Now().Add(sessionTimeout)
	s.r.Step("brokers %d stop sending heartbeats", ids)
	s.expectFenced(ids, end, end.Add(time.Duration(len(ids))*sessionCheckInterval))
}

// disconnect closes a broker's heartbeat connection. Its port refuses connections, so the
// controller must consider it dead unless it sends another heartbeat.
func (s *sessionModel) disconnect() {
	if len(s.responsive()) == 0 {
		return
	}
	b, lives := s.brokers[scenario.Pick(s.r, s.responsive()...)], s.r.OneIn(3)
	s.r.Step("broker %d loses its connection to the controller (still alive: %t)", b.id, lives)
	s.expectNoChangeUntil(s.r.Now().Add(sessionTimeout)) // a process is declared dead at most once in that time
	s.heartbeatAll()
	b.conn.Close()
	if end := s.r.Now().Add(deadAfterRefusing); lives {
		s.r.Sleep(deadAfterRefusing / 2)
		s.expectNoChangeUntil(end.Add(deadAfterRefusing))
	} else {
		s.expectFenced([]int32{b.id}, end, end.Add(2*slack))
	}
}

func (s *sessionModel) resumeHeartbeats() {
	if len(s.unresponsive) == 0 {
		return
	}
	b := s.brokers[scenario.Pick(s.r, s.unresponsive...)]
	if s.r.OneIn(3) {
		s.register(b, b.disk, scenario.Pick(s.r, b.epoch, -1))
	}
	s.r.Step("broker %d sends heartbeats again", b.id)
	s.unresponsive = without(s.unresponsive, b.id)
	s.heartbeatAll()
	s.electUnclean()
	s.await(uncleanInterval + sessionCheckInterval)
}

// catchUp makes every leader add all active replicas to the ISR. With auto.leader.rebalance.enable,
// the preferred replicas must become leaders soon after.
func (s *sessionModel) catchUp() {
	s.r.Step("all replicas catch up")
	for _, id := range s.responsive() {
		b := s.brokers[id]
		s.sendAlterPartition(b, s.ledBy(b), s.alterPartitionRequest(b, s.ledBy(b), s.fullISR))
	}
	if s.r.Setting("auto.leader.rebalance.enable") != "true" {
		s.expectNoChangeUntil(s.r.Now().Add(balanceInterval + sessionCheckInterval))
		return
	}
	for _, p := range s.partitions {
		s.elect(p, preferredElection, true)
	}
	s.await(balanceInterval + sessionCheckInterval)
}

func (s *sessionModel) changeUnclean() {
	const name = "unclean.leader.election.enable"
	topic, value, kind := scenario.Pick(s.r, "a", "b", ""), scenario.Pick(s.r, "true", "true", "false", ""), int8(scenario.TopicSettings)
	if topic == "" {
		kind = scenario.BrokerSettings
	}
	s.r.Step("set %s of %q to %q", name, topic, value)
	s.r.Set(kind, topic, name, value)
	s.unclean[topic] = value
	s.electUnclean()
	s.await(0)
}

// freezeController pauses the controller for longer than the session timeout. The pause must not
// count against the brokers' sessions.
func (s *sessionModel) freezeController() {
	s.r.Step("pause the controller")
	s.r.Freeze(1)
	s.r.Sleep(sessionTimeout + deadAfterRefusing)
	s.r.Thaw(1)
	s.r.Sleep(sessionTimeout / 2)
	s.expectNoChangeUntil(s.r.Now().Add(slack))
}

// restartController restarts the controller. It must give each broker a full session timeout and
// then fence those that sent no heartbeat.
func (s *sessionModel) restartController() {
	ids := s.randomResponsive()
	s.r.Step("restart the controller; brokers %d stop sending heartbeats", ids)
	s.r.Kill(1)
	from := s.r.Now().Add(sessionTimeout)
	s.r.Start(1)
	s.expectFenced(ids, from, s.r.Now().Add(sessionTimeout+time.Duration(len(ids))*sessionCheckInterval))
}
