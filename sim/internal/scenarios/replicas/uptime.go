package replicas

// In the uptime scenario, everything that a broker keeps for a time is kept for a week. The model
// measures that week in uptime, which includes short outages, but no long ones and no steps of the
// clock (rule S61). Old timestamps do not shorten it (S66), and neither does a recovery (S51).

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
)

const (
	week = 7 * day
	// trustedStep exceeds the largest step of the clock that a broker trusts, and so its error.
	trustedStep = 12 * time.Minute
	// saveUptime is the uptime from which a clean shutdown saves it, and saveInterval how often a
	// running broker does.
	saveUptime, saveInterval = 61 * time.Second, 301 * time.Second
	cleanupInterval          = 2 * time.Second
	// noDeadline is the delay of what the model does not require to expire.
	noDeadline = 1000 * week

	uptimeBroker = 1
)

func uptimeSetup(*scenario.Draws) scenario.Setup {
	interval := millis(cleanupInterval)
	return scenario.Setup{Brokers: 1}.With("log.retention.check.interval.ms", interval, "log.cleaner.backoff.ms", interval,
		"offsets.retention.check.interval.ms", interval, "producer.id.expiration.check.interval.ms", interval,
		"producer.id.expiration.ms", millis(week))
}

// expiring is something that the broker must keep for a week.
type expiring struct {
	name    string
	isKept  func() bool
	since   time.Duration // the uptime at which it was written
	maxLate time.Duration // how long after that week it must be gone
}

type uptimeModel struct {
	*scenario.Run
	skipped time.Duration // the uptime that was not simulated
	// exactFrom is the uptime from which nothing may expire late. A crash may have lost the time of an
	// earlier step of the clock, or of an arrival.
	exactFrom time.Duration
	kept      []expiring
	count     int
}

func (m *uptimeModel) uptime() time.Duration { return time.Duration(m.Now()) + m.skipped }

func playUptime(r *scenario.Run) {
	m := &uptimeModel{Run: r}
	relocate(r, "original", uptimeBroker)
	create := func(topic string, configs ...string) {
		r.MakeTopic(topic, 1, append(configs, "internal.segment.bytes", "1024", "min.cleanable.dirty.ratio", "0")...)
	}
	create("explicit", "retention.ms", millis(week))
	create("backfill")
	create("tombstones", "cleanup.policy", "compact", "delete.retention.ms", millis(week))
	create("lagging", "cleanup.policy", "compact", "min.compaction.lag.ms", millis(week))
	create("producers", "retention.ms", "-1")
	for range 10 {
		if len(m.kept) == 0 || r.OneIn(2) {
			m.writeAll()
		}
		scenario.Pick(r, m.run, m.run, m.approachExpiry, m.approachExpiry, m.longOutage, m.longOutage, m.shortOutages,
			m.stepClock, m.mistakeClock, m.stepOften)()
		m.check()
	}
	m.approachExpiry()
	if r.OneIn(2) {
		m.recoverFromCopy()
	}
	m.skip(2 * week)
	m.check()
}

// writeAll writes one of each kind of thing that expires.
func (m *uptimeModel) writeAll() {
	m.count++
	key := fmt.Sprint("key", m.count)
	m.Step("write %s at the uptime %v", key, m.uptime())
	keepCompacted := func(topic string, offset int64) {
		m.keep("the record "+key+" of "+topic, noDeadline, func() bool {
			records := m.Read(topic, 0, offset, false)
			return len(records) > 0 && records[0].Offset == offset
		})
	}
	m.writeRetained("explicit", key, m.Wall(), trustedStep)
	m.writeLate(key)

	tombstone := &scenario.Batch{Records: []scenario.Record{{Time: m.Wall(), Key: []byte(key)}}}
	keepCompacted("tombstones", m.Write("tombstones", 0, tombstone))
	keepCompacted("lagging", m.Write("lagging", 0, m.segment(key, m.Wall())))
	for _, filler := range []string{key, "filler", "filler"} {
		m.Write("lagging", 0, m.segment(filler, m.Wall()))
		m.Write("tombstones", 0, m.segment("filler", m.Wall()))
	}

	p := ops.NewProducer(m.Run, "")
	m.Write("producers", 0, batchOf(m.Run, p, key))
	m.keep("the producer of "+key, noDeadline, func() bool {
		isOwn := func(s protocol.ProducerState) bool { return s.ProducerId == p.ID }
		return slices.ContainsFunc(ops.ActiveProducers(m.Run, "producers", 0), isOwn)
	})

	commit := protocoltest.OffsetCommit(key, "explicit", protocol.OffsetCommitRequestPartition{CommittedOffset: 1})
	commit.GenerationIdOrMemberEpoch = -1
	m.Expect(scenario.CallCoordinator[*protocol.OffsetCommitResponse](m.Run, scenario.GroupCoordinator, key, commit, 9))
	m.keep("the offset of the group "+key, noDeadline, func() bool {
		fetch := protocoltest.OffsetFetch(key, "explicit", 0)
		fetched := scenario.CallCoordinator[*protocol.OffsetFetchResponse](m.Run, scenario.GroupCoordinator, key, fetch, 7)
		return fetched.Topics[0].Partitions[0].CommittedOffset >= 0
	})
}

// writeLate writes a record with an old timestamp under the default retention. Its arrival time is
// rounded up by a day.
func (m *uptimeModel) writeLate(key string) {
	old := scenario.Pick(m, m.Wall()/1000, m.Wall()-(6*day).Milliseconds(), m.Wall()-(30*day).Milliseconds())
	m.writeRetained("backfill", key, old, day+trustedStep)
}

func (m *uptimeModel) writeRetained(topic, key string, timestamp int64, maxLate time.Duration) {
	offset := m.Write(topic, 0, m.segment(key, timestamp))
	m.keep("the record "+key+" of "+topic, maxLate, func() bool {
		return m.Offset(topic, 0, scenario.Earliest, false) <= offset
	})
}

func (m *uptimeModel) keep(name string, maxLate time.Duration, isKept func() bool) {
	m.kept = append(m.kept, expiring{name, isKept, m.uptime(), maxLate})
}

// segment returns a batch that fills a segment.
func (m *uptimeModel) segment(key string, timestamp int64) *scenario.Batch {
	return &scenario.Batch{Records: []scenario.Record{{Time: timestamp, Key: []byte(key), Value: make([]byte, 600)}}}
}

// check compares what the broker has kept with the model, and forgets what has expired.
func (m *uptimeModel) check() {
	m.Sleep(2*cleanupInterval + slack)
	m.kept = slices.DeleteFunc(m.kept, func(e expiring) bool {
		age, isKept := m.uptime()-e.since, e.isKept()
		if !isKept && age <= week-trustedStep/2 {
			m.Wrong("%s has expired after an uptime of %v, want a week", e.name, age)
		}
		if isKept && age >= week+e.maxLate && m.uptime() >= m.exactFrom {
			m.Missing("%s is still kept after an uptime of %v, want a week", e.name, age)
		}
		return !isKept || age >= week && e.maxLate == noDeadline
	})
}

func (m *uptimeModel) skip(span time.Duration) {
	m.Step("run for %v", span)
	m.SetClocksAhead(span)
	m.skipped += span
}

func (m *uptimeModel) run() { m.skip(time.Duration(m.Between(1, 72)) * time.Hour) }

// approachExpiry runs until just before and just after the next expiry.
func (m *uptimeModel) approachExpiry() {
	isDueLater := func(e expiring) bool { return e.since+week-trustedStep > m.uptime() }
	if i := slices.IndexFunc(m.kept, isDueLater); i >= 0 {
		m.skip(m.kept[i].since + week - trustedStep - m.uptime())
		m.check()
		m.skip(2*trustedStep + time.Minute)
		m.check()
	}
}

// restart ends the broker's process, and steps the clock before the next one starts.
func (m *uptimeModel) restart(step time.Duration) {
	switch n := m.Below(12); {
	case n < 8:
		m.Sleep(saveUptime)
		m.Stop(uptimeBroker)
	case n == 8:
		m.Sleep(saveInterval)
		fallthrough
	default:
		m.Kill(uptimeBroker)
		m.exactFrom = m.uptime() + week + day + trustedStep
	}
	m.Step("the clock moves by %v while the broker is down", step)
	m.StepClocks(step)
	m.Start(uptimeBroker)
	m.Calm()
}

func (m *uptimeModel) largeStep() time.Duration {
	return scenario.Pick(m, 25*time.Minute, 5*time.Hour, 3*day, 10*day, 400*day)
}

func (m *uptimeModel) longOutage() { m.restart(m.largeStep()) }

// shortOutages add up to more than a trusted step.
func (m *uptimeModel) shortOutages() {
	const outage = 8 * time.Minute
	for range 2 {
		m.Sleep(saveUptime)
		m.Stop(uptimeBroker)
		m.Step("the broker is down for %v", outage)
		m.StepClocks(outage)
		m.skipped += outage
		m.Start(uptimeBroker)
		m.Calm()
	}
}

func (m *uptimeModel) stepClock() {
	step := m.largeStep()
	m.Step("the clock steps by %v", step)
	m.StepClocks(step)
}

// stepOften exceeds the number of steps and of arrival times that a broker stores. What it merges
// may expire late, but not early.
func (m *uptimeModel) stepOften() {
	for i := range 70 {
		m.StepClocks(scenario.Pick(m, 25*time.Minute, 2*day))
		m.skip(time.Duration(m.Between(1, 90)) * time.Minute)
		m.Sleep(cleanupInterval)
		if i%3 == 0 {
			m.count++
			m.writeLate(fmt.Sprint("key", m.count))
		}
	}
	m.exactFrom = m.uptime() + week + day + trustedStep
}

// mistakeClock sets the clock ahead and corrects it, each with or without a restart.
func (m *uptimeModel) mistakeClock() {
	wrong := scenario.Pick(m, 10*day, 400*day)
	for _, step := range []time.Duration{wrong, -wrong} {
		if m.OneIn(2) {
			m.restart(step)
		} else {
			m.Step("the clock steps by %v", step)
			m.StepClocks(step)
		}
		m.check()
	}
}

// recoverFromCopy moves the broker to a copy of its directory. Nothing expires until the operator
// confirms that recovery, except the producers, which it has fenced.
func (m *uptimeModel) recoverFromCopy() {
	m.writeAll()
	m.Stop(uptimeBroker)
	m.Disk(uptimeBroker).SetLocation("copy")
	m.Start(uptimeBroker)
	m.Calm()
	m.check()
	m.skip(2 * week)
	m.Sleep(2*cleanupInterval + slack)
	m.skip(2 * week) // compaction removes a tombstone in its second pass
	m.Sleep(2*cleanupInterval + slack)
	for _, e := range m.kept {
		if !strings.HasPrefix(e.name, "the producer") && !e.isKept() {
			m.Wrong("%s has expired before the recovery was confirmed", e.name)
		}
	}
	ops.ConfirmRecovery(m.Run)
}
