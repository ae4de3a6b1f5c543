package replicas

// In this scenario disks stay slow until the clients have made progress. One slow broker must give way
// and stay away, unless a leader needs it (rule S20). If all disks are slow, nothing may move, and a
// controller that crashes must still be replaced (rule T12).

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/simhook"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
	"barnabas/sim/simdisk"
)

const (
	// slowestFactor makes every disk operation take the simulator's maximum of three seconds.
	slowestFactor    = 1_000_000
	slowGiveWayTime  = time.Minute
	slowHoldTime     = time.Minute
	slowElectionTime = 2 * time.Minute
	slowWriteLatency = 2 * time.Second
	// minSlowLatency is the lowest latency at which a broker must give way. With one synchronous producer,
	// the load then has almost the period of the heartbeats.
	minSlowLatency = time.Second

	backlogTopic      = "backlog"
	backlogBatches    = 60
	backlogBatchBytes = 8000
	// backlogReadPause keeps the reads well above the rate at which a disk counts as loaded.
	backlogReadPause = 3 * time.Millisecond
)

func slowDisksSetup(d *scenario.Draws) scenario.Setup {
	setup := scenario.Setup{Brokers: 3, NoRandomization: true}
	if d.OneIn(4) { // a dedicated controller requires fewer in-sync replicas than the brokers do
		setup.Brokers, setup.Voters, setup.Apart = 4, 1, true
		setup.NodeSettings = map[int32][]plan.Setting{1: {{Name: minISRConfig, Value: "1"}}}
		setup = setup.With(minISRConfig, "2")
	}
	// With small caches and reads, a short backlog keeps the device busy.
	for _, l := range []simhook.Knob{simhook.KnobColdCache, simhook.KnobColdRetained, simhook.KnobRead, simhook.KnobSequentialRead} {
		setup.Limits = append(setup.Limits, plan.Limit{Name: l.String(), Value: l.Min()})
	}
	// A small journal would often wait for a new segment, and then the disk counts as hung.
	return setup.With(
		"message.max.bytes", "16384", "journal.commit.max.bytes", "65536",
		"arena.max.bytes", "262144", "arena.chunk.bytes", "65536",
		"broker.session.timeout.ms", "9000", "broker.heartbeat.interval.ms", "2000", "replica.lag.time.max.ms", "30000",
		"durability", "fsync", "journal.segment.bytes", "4194304", "journal.max.bytes", "67108864")
}

func playSlowDisks(r *scenario.Run) {
	if !slices.Contains(r.Brokers(), r.Controller()) {
		playSlowBrokerIsNeeded(r)
		return
	}
	m := newImpairment(r)
	scenario.Pick(r, m.oneDiskIsSlow, m.allDisksAreSlow)()
	r.Calm()
	m.checkRecords()
}

// playSlowBrokerIsNeeded crashes a second broker once the slow one is fenced. The topic has no
// min.insync.replicas of its own, so only the leader's config shows that the slow broker must return.
func playSlowBrokerIsNeeded(r *scenario.Run) {
	ids := scenario.Shuffled(r, r.Brokers())
	r.MakeTopicOn(followedTopic, [][]int32{ids})
	ids = scenario.Shuffled(r, ids)
	m := &impairment{Run: r, broker: ids[0]}
	m.startClients(followedTopic)

	const lasts = slowGiveWayTime + giveWayTime
	end := m.Now().Add(lasts)
	m.Step("the disk of broker %d writes slowly", m.broker)
	m.Inject(nemesis.Encode(&nemesis.ThrottledDisk{
		Header: nemesis.Header{Broker: m.broker}, Limits: simdisk.Limits{Latency: minSlowLatency},
		For: lasts, SparesReads: true,
	}))
	m.Within(slowGiveWayTime, func() string {
		if !m.Image().Brokers.At(m.broker).Fenced {
			return fmt.Sprintf("broker %d is not fenced", m.broker)
		}
		return ""
	})
	m.Step("broker %d crashes", ids[1])
	m.Crash(ids[1], false)
	m.awaitClients()
	m.Start(ids[1])
	m.Task().Sleep(end.Add(slowHoldTime + 10*time.Second))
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
	if m.OneIn(2) {
		m.Step("the disk of broker %d is slow", m.broker)
		m.Slow(m.broker, slowestFactor, lasts)
	} else {
		m.Step("the disk of broker %d writes slowly, and serves a backlog", m.broker)
		m.startBacklogReader()
		m.Inject(nemesis.Encode(&nemesis.ThrottledDisk{
			Header: nemesis.Header{Broker: m.broker}, Limits: simdisk.Limits{Latency: slowWriteLatency},
			For: lasts, SparesReads: true,
		}))
	}
	end := m.Now().Add(lasts)
	m.Within(slowGiveWayTime, func() string {
		if m.isInUse() {
			return fmt.Sprintf("broker %d has not given way", m.broker)
		}
		return ""
	})
	m.awaitClients()
	ops.AwaitBlocked(m.Run, m.broker, "disk-slow")
	for ; m.Now() < end; m.Sleep(time.Second) {
		if m.isInUse() || !m.Image().Brokers.At(m.broker).Fenced {
			m.Wrong("broker %d has returned, although its disk is still slow", m.broker)
		}
	}
	m.Sleep(slowHoldTime + 10*time.Second)
}

// startBacklogReader rereads a backlog from the broker's device for as long as the broker leads it.
func (m *impairment) startBacklogReader() {
	m.MakeTopicOn(backlogTopic, [][]int32{m.Partition(electionTopic, 0).Replicas})
	for range backlogBatches {
		m.Write(backlogTopic, 0, m.Values(strings.Repeat("x", backlogBatchBytes)))
	}
	m.Go(func(r *scenario.Run) {
		for offset := int64(0); ; offset = (offset + 1) % backlogBatches {
			request := r.FetchRequest(backlogTopic, 0, offset)
			request.Topics[0].Partitions[0].PartitionMaxBytes = 1
			response, err := r.To(m.broker).Send(request, scenario.Latest).Wait()
			if err != nil || scenario.Code(response) != protocol.ErrNone {
				return
			}
			r.Sleep(backlogReadPause)
		}
	})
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
