package replicas

// This scenario judges what the controller does by its clock. Beside the model of the controller it knows which stand-ins send heartbeats, and
// which topics allow unclean elections.

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"barnabas/core/task"
	"barnabas/sim/scenario"
)

const (
	session         = 2400 * time.Millisecond // broker.session.timeout.ms
	sessionLook     = session / 8             // how often the controller looks at the sessions
	refusedFor      = time.Second             // a broker that refuses connections for so long is dead
	uncleanInterval = 10 * time.Second        // how often the controller looks for unclean elections
	balanceInterval = 2 * time.Second
	slack           = 100 * time.Millisecond // for disks and the network
)

func sessionsSetup(d *scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: 4, Voters: 1, Unjudged: []string{"LostWithoutReason"}}.With(
		"broker.session.timeout.ms", millis(session), "auto.leader.rebalance.enable", strconv.FormatBool(d.OneIn(2)),
		"journal.segment.bytes", "262144", "journal.max.bytes", "67108864", // a batch about 500 partitions fits at once
		"leader.imbalance.check.interval.seconds", strconv.Itoa(int(balanceInterval.Seconds())))
}

type sessions struct {
	*model
	silent  []int32
	unclean map[string]string // unclean.leader.election.enable, by topic; "": of the cluster
}

func playSessions(r *scenario.Run) {
	s := &sessions{model: newModel(r), unclean: map[string]string{}}
	for _, topic := range []string{"a", "b"} {
		s.addTopic(topic, 3, r.Between(2, 3))
		s.changeMinISR(topic)
	}
	if r.OneIn(8) { // the controller fences a broker in pieces of 500 partitions
		s.addTopic("many", r.Between(494, 502), 3)
		s.fallSilent()
		return
	}
	for range 20 {
		s.beatAll()
		scenario.Pick(r, s.fallSilent, s.fallSilent, s.hangUp, s.speakAgain, s.speakAgain, s.speakAgain, s.catchUp, s.catchUp,
			s.changeUnclean, s.freezeController, s.restartController)()
	}
}

func (s *sessions) speaking() []int32 { return without(s.ids, s.silent...) }

func (s *sessions) beatAll() {
	for _, id := range s.speaking() {
		s.beat(s.brokers[id], s.brokers[id].heartbeat())
	}
}

// holdUntil lets time pass, in which nothing may change.
func (s *sessions) holdUntil(end task.Instant) {
	for s.r.Now() < end {
		s.beatAll()
		s.r.Sleep(min(session/3, end.Sub(s.r.Now())))
	}
	s.compare()
}

// await waits until the metadata are those of the model.
func (s *sessions) await(most time.Duration) {
	beaten := s.r.Now()
	s.r.Within(most+slack, func() string {
		if s.r.Now().Sub(beaten) > session/3 {
			s.beatAll()
			beaten = s.r.Now()
		}
		return s.unlike()
	})
	s.compare()
}

// electUnclean holds the unclean elections that the settings allow.
func (s *sessions) electUnclean() {
	for _, p := range s.partitions {
		if cmp.Or(s.unclean[p.topic], s.unclean[""]) == "true" {
			s.elect(p, uncleanElection, true)
		}
	}
}

// expectFenced has the brokers fenced one after the other, not before the first instant, and by the second.
func (s *sessions) expectFenced(ids []int32, from, by task.Instant) {
	s.silent = append(s.silent, ids...)
	s.holdUntil(from.Add(-slack))
	for _, id := range slices.Sorted(slices.Values(ids)) {
		s.fence(s.brokers[id])
		s.electUnclean()
	}
	s.await(by.Sub(s.r.Now()))
}

func (s *sessions) someSpeaking() []int32 {
	ids := scenario.Shuffled(s.r, s.speaking())
	return ids[:min(len(ids), scenario.Pick(s.r, 1, 1, 2))]
}

func (s *sessions) fallSilent() {
	s.beatAll()
	ids, end := s.someSpeaking(), s.r.Now().Add(session)
	s.r.Step("the brokers %d fall silent", ids)
	s.expectFenced(ids, end, end.Add(time.Duration(len(ids))*sessionLook))
}

// hangUp closes the connection of a broker's heartbeats. Its port refuses connections, so it is dead unless it sends another heartbeat.
func (s *sessions) hangUp() {
	if len(s.speaking()) == 0 {
		return
	}
	b, lives := s.brokers[scenario.Pick(s.r, s.speaking()...)], s.r.OneIn(3)
	s.r.Step("broker %d loses its connection to the controller, and lives: %t", b.id, lives)
	s.holdUntil(s.r.Now().Add(session)) // a broker is suspected only once in a session
	s.beatAll()
	b.line.Close()
	if end := s.r.Now().Add(refusedFor); lives {
		s.r.Sleep(refusedFor / 2)
		s.holdUntil(end.Add(refusedFor))
	} else {
		s.expectFenced([]int32{b.id}, end, end.Add(2*slack))
	}
}

func (s *sessions) speakAgain() {
	if len(s.silent) == 0 {
		return
	}
	b := s.brokers[scenario.Pick(s.r, s.silent...)]
	if s.r.OneIn(3) {
		s.register(b, b.disk, scenario.Pick(s.r, b.epoch, -1))
	}
	s.r.Step("broker %d sends heartbeats again", b.id)
	s.silent = without(s.silent, b.id)
	s.beatAll()
	s.electUnclean()
	s.await(uncleanInterval + sessionLook)
}

// catchUp has all leaders take all replicas that serve into the ISR. With auto.leader.rebalance.enable the first replicas lead soon after.
func (s *sessions) catchUp() {
	s.r.Step("all replicas catch up")
	for _, id := range s.speaking() {
		b := s.brokers[id]
		s.sendISRs(b, s.ledBy(b), s.isrRequest(b, s.ledBy(b), s.wholeISR))
	}
	if s.r.Setting("auto.leader.rebalance.enable") != "true" {
		s.holdUntil(s.r.Now().Add(balanceInterval + sessionLook))
		return
	}
	for _, p := range s.partitions {
		s.elect(p, preferredElection, true)
	}
	s.await(balanceInterval + sessionLook)
}

func (s *sessions) changeUnclean() {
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

// freezeController has the controller stand still for longer than a session. That time does not count against the brokers.
func (s *sessions) freezeController() {
	s.r.Step("the controller stands still")
	s.r.Freeze(1)
	s.r.Sleep(session + refusedFor)
	s.r.Thaw(1)
	s.r.Sleep(session / 2)
	s.holdUntil(s.r.Now().Add(slack))
}

// restartController starts the controller anew. It gives each broker a whole session, and fences those that send no heartbeat in it.
func (s *sessions) restartController() {
	ids := s.someSpeaking()
	s.r.Step("the controller is started anew, and the brokers %d fall silent", ids)
	s.r.Kill(1)
	from := s.r.Now().Add(session)
	s.r.Start(1)
	s.expectFenced(ids, from, s.r.Now().Add(session+time.Duration(len(ids))*sessionLook))
}
