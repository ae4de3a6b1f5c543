package replicas

// In this scenario a broker runs but cannot work, and the fault outlasts every deadline. The broker
// must give way where another can serve, and nowhere else (rules S20 and S36). All timeouts are the
// defaults.

import (
	"fmt"
	"slices"
	"time"

	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
)

const (
	// giveWayTime is how long clients may take to write and read again.
	giveWayTime = 30 * time.Second
	hangTime    = giveWayTime + 10*time.Second
	// faultOnsetTime is longer than requests that began before a fault take to complete.
	faultOnsetTime = 2 * time.Second
	followedTopic  = "followed"
	onlyCopyTopic  = "only-copy"
)

func impairedSetup(d *scenario.Draws) scenario.Setup {
	setup := scenario.Pick(d, scenario.Setup{Brokers: 3}, scenario.Setup{Brokers: 4, Voters: 1, Apart: true})
	return setup.With("broker.session.timeout.ms", "9000", "broker.heartbeat.interval.ms", "2000", "replica.lag.time.max.ms", "30000")
}

// impairment is a broker that leads one topic and follows another, and the clients of both.
type impairment struct {
	*scenario.Run
	broker               int32
	producers, consumers []*stickyClient
}

func newImpairment(r *scenario.Run) *impairment {
	a, b, c := createElectionTopic(r, "2")
	r.MakeTopicOn(followedTopic, [][]int32{{b, a, c}}, "min.insync.replicas", "2")
	m := &impairment{Run: r, broker: a}
	m.startClients(electionTopic, followedTopic)
	return m
}

// startClients starts a producer and a consumer of each topic, and lets them work for a while.
func (m *impairment) startClients(topics ...string) {
	for _, topic := range topics {
		m.producers = append(m.producers, startStickyClient(m.Run, topic, (*stickyClient).produce))
		m.consumers = append(m.consumers, startStickyClient(m.Run, topic, (*stickyClient).consume))
	}
	m.Sleep(time.Duration(m.Between(1000, 3000)) * time.Millisecond)
}

func playImpaired(r *scenario.Run) {
	m := newImpairment(r)
	faults := []func(){m.diskHangs, m.lastReplicaHangs, m.controllerLinkFails, m.brokerIsIsolated, m.allDisksHang}
	if !slices.Contains(r.Brokers(), r.Controller()) {
		faults = append(faults, m.quorumIsLost)
	}
	scenario.Pick(r, faults...)()
	r.Calm()
	m.checkRecords()
}

func (m *impairment) hang(broker int32) {
	m.Step("the disk of broker %d hangs", broker)
	fault := &nemesis.HungDisk{Header: nemesis.Header{Broker: broker}, For: hangTime}
	m.Inject(nemesis.Encode(fault))
}

// awaitClients waits until all clients have made progress under the fault that begins now.
func (m *impairment) awaitClients() {
	since := m.Now().Add(faultOnsetTime)
	m.Within(giveWayTime, func() string {
		for _, c := range slices.Concat(m.producers, m.consumers) {
			if c.progressedAt < since {
				return fmt.Sprintf("a client of %s is stuck with broker %d; the leader is %d", c.topic, c.leader, m.Leader(c.topic, 0))
			}
		}
		return ""
	})
}

func (m *impairment) diskHangs() {
	end := m.Now().Add(hangTime)
	m.hang(m.broker)
	m.awaitClients()
	ops.AwaitBlocked(m.Run, m.broker, "disk-hung")
	m.Task().Sleep(end)
}

// lastReplicaHangs gives the broker a partition that cannot move, so it must not be fenced.
func (m *impairment) lastReplicaHangs() {
	m.MakeTopicOn(onlyCopyTopic, [][]int32{{m.broker}})
	m.diskHangs()
	m.expectNoElection(onlyCopyTopic)
}

func (m *impairment) controllerLinkFails() {
	if m.Controller() == m.broker {
		m.brokerIsIsolated()
		return
	}
	m.Step("broker %d cannot reach the controller", m.broker)
	m.Cut(m.broker, m.Controller())
	// Replication may continue until the broker is fenced, which proves nothing.
	m.Within(giveWayTime, func() string {
		if m.Leader(electionTopic, 0) == m.broker {
			return "the broker is not fenced"
		}
		return ""
	})
	m.awaitClients()
	m.Mend()
}

func (m *impairment) brokerIsIsolated() {
	m.Step("only clients reach broker %d", m.broker)
	m.Cut(m.broker)
	m.awaitClients()
	m.Mend()
}

func (m *impairment) allDisksHang() {
	for _, id := range m.Brokers() {
		m.hang(id)
	}
	m.Sleep(hangTime)
	m.awaitClients()
	m.Sleep(scenario.RecoveryTimeout)
	m.expectNoElection(electionTopic, followedTopic)
}

func (m *impairment) quorumIsLost() {
	controller := m.Controller()
	m.Step("the only controller is unreachable")
	m.Cut(controller)
	ops.AwaitBlocked(m.Run, m.broker, "no-session")
	m.Sleep(scenario.RecoveryTimeout)
	m.awaitClients()
	for _, p := range m.producers {
		if failed := int(p.offset) - len(p.values); failed > 1 { // one may be in flight
			m.Wrong("%d writes to %s have failed, although all followers fetch", failed, p.topic)
		}
	}
	m.Mend()
}

func (m *impairment) expectNoElection(topics ...string) {
	for _, topic := range topics {
		scenario.Same(m.Run, "the leader epoch of "+topic, m.Partition(topic, 0).LeaderEpoch, 0)
	}
}

// checkRecords stops the clients, once the consumers have read every acknowledged record.
func (m *impairment) checkRecords() {
	for i, producer := range m.producers {
		producer.isStopped = true
		m.Within(scenario.RecoveryTimeout, func() string {
			for _, value := range producer.values {
				if !slices.Contains(m.consumers[i].values, value) {
					return fmt.Sprintf("%q of %s was acknowledged, and is not read", value, producer.topic)
				}
			}
			return ""
		})
		m.consumers[i].isStopped = true
	}
}
