package replicas

// In this scenario disks stay slow until the clients have made progress. One slow broker must give way
// and stay away (rule S20). If all disks are slow, nothing may move, and a controller that crashes must
// still be replaced (rule T12).

import (
	"fmt"
	"slices"
	"time"

	"barnabas/sim/scenario"
	"barnabas/sim/scenario/internal/blocked"
)

const (
	// slowestFactor makes every disk operation take the simulator's maximum of three seconds.
	slowestFactor    = 1_000_000
	slowGiveWayTime  = time.Minute
	slowHoldTime     = time.Minute
	slowElectionTime = 2 * time.Minute
)

func slowDisksSetup(*scenario.Draws) scenario.Setup {
	// A small journal would often wait for a new segment, and then the disk counts as hung.
	return scenario.Setup{Brokers: 3, Usual: true}.With(
		"broker.session.timeout.ms", "9000", "broker.heartbeat.interval.ms", "2000", "replica.lag.time.max.ms", "30000",
		"durability", "fsync", "journal.segment.bytes", "4194304", "journal.max.bytes", "67108864")
}

func playSlowDisks(r *scenario.Run) {
	m := newImpairment(r)
	scenario.Pick(r, m.oneDiskIsSlow, m.allDisksAreSlow)()
	r.Calm()
	m.checkRecords()
}

// isInUse reports whether the broker is the controller or in an ISR.
func (m *impairment) isInUse() bool {
	members := slices.Concat(m.Partition(electionTopic, 0).ISR, m.Partition(followedTopic, 0).ISR)
	return m.Controller() == m.broker || slices.Contains(members, m.broker)
}

func (m *impairment) oneDiskIsSlow() {
	const lasts = slowGiveWayTime + slowHoldTime
	m.Step("the disk of broker %d is slow", m.broker)
	end := m.Now().Add(lasts)
	m.Slow(m.broker, slowestFactor, lasts)
	m.Within(slowGiveWayTime, func() string {
		if m.isInUse() {
			return fmt.Sprintf("broker %d has not given way", m.broker)
		}
		return ""
	})
	m.awaitClients()
	blocked.Await(m.Run, m.broker, "disk-slow")
	for ; m.Now() < end; m.Sleep(time.Second) {
		if m.isInUse() || !m.Image().Brokers.At(m.broker).Fenced {
			m.Wrong("broker %d has returned, although its disk is still slow", m.broker)
		}
	}
	m.Sleep(slowHoldTime + 10*time.Second)
}

func (m *impairment) allDisksAreSlow() {
	m.Step("all disks are slow")
	for _, id := range m.Brokers() {
		m.Slow(id, slowestFactor, slowGiveWayTime+2*slowElectionTime)
	}
	m.Sleep(slowGiveWayTime)
	crashed := m.awaitControllerOtherThan(-1)
	m.expectNoElection(electionTopic, followedTopic)
	m.Step("controller %d crashes", crashed)
	m.Crash(crashed, false)
	m.awaitControllerOtherThan(crashed)
	for _, id := range m.Brokers() {
		m.Slow(id, 1, 0)
	}
	m.Start(crashed)
	m.awaitClients()
}

func (m *impairment) awaitControllerOtherThan(former int32) int32 {
	m.Within(slowElectionTime, func() string {
		if id := m.Controller(); id < 0 || id == former {
			return "no controller is elected"
		}
		return ""
	})
	return m.Controller()
}
