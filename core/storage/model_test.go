package storage

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/simdisk"

	"pgregory.net/rapid"
)

// modelLog is the expected contents of a log. Each batch is identified by the number in its value.
type modelLog struct {
	start, end record.Offset // start is the local start offset
	batches    []modelBatch
	remote     record.Offset // how far the log start offset is below start
}

func (m *modelLog) clone() modelLog {
	return modelLog{m.start, m.end, slices.Clone(m.batches), m.remote}
}

// advanceStart moves the local start offset forward, and sets the log start offset.
func (m *modelLog) advanceStart(logStart, start record.Offset) {
	m.start = max(m.start, start)
	m.remote = m.start - logStart
	for len(m.batches) > 0 && m.batches[0].end <= m.start {
		m.batches = m.batches[1:]
	}
}

type modelBatch struct {
	base, end record.Offset
	number    uint32
}

func (m *modelLog) truncate(end record.Offset) {
	for n := len(m.batches); n > 0 && m.batches[n-1].end > end; n-- {
		m.batches = m.batches[:n-1]
	}
	m.end = m.start
	if n := len(m.batches); n > 0 {
		m.end = m.batches[n-1].end
	}
}

func (m *modelLog) String() string {
	return fmt.Sprintf("%d remote, [%d,%d) %v", m.remote, m.start, m.end, m.batches)
}

// modelState is the model after one operation, and the commit that holds the operation.
type modelState struct {
	logs     string
	sequence uint64
	awaits   *pendingAppend // nil unless the operation is a pending large append
	unsynced []unsyncedState
}

// model pairs a directory with its expected contents. Recovery must produce one of the recorded
// states, no older than the last acknowledged one (rule S7).
type model struct {
	*harness
	t       *rapid.T
	logs    []*modelLog
	history []modelState
	number  uint32

	segmentBytes int
	isTiered     bool // logs are also evicted and bootstrapped
}

func (m *model) render() string {
	var text strings.Builder
	for i, l := range m.logs {
		fmt.Fprintf(&text, "%d: %v\n", i+1, l)
	}
	return text.String()
}

// configure gives the logs small segments.
func (m *model) configure() {
	for _, l := range m.directory.Logs().All {
		c := defaultConfig()
		c.SegmentBytes, c.IndexIntervalBytes, c.FileDeleteDelay = m.segmentBytes, 1000, time.Millisecond
		l.Configure(c)
	}
}

// recordState records the current state.
func (m *model) recordState() {
	for i := range m.history {
		if at := &m.history[i]; at.awaits != nil && !at.awaits.isPending() {
			at.sequence, at.awaits = m.directory.journal.LastSequence(), nil
		}
	}
	at := modelState{m.render(), m.directory.journal.LastSequence(), pendingAppendOf(m.directory), unsyncedStates(m.directory)}
	for i := range at.unsynced {
		at.unsynced[i].contents = m.logs[i].clone()
	}
	m.history = append(m.history, at)
}

func (m *model) log(t *rapid.T) (*Log, *modelLog) {
	i := rapid.IntRange(0, len(m.logs)-1).Draw(t, "log")
	return m.directory.Logs().At(LogNumber(i + 1)), m.logs[i]
}

func (m *model) act(t *rapid.T) {
	action := rapid.IntRange(0, 11).Draw(t, "action")
	if action < 6 {
		m.step(func() {
			for range rapid.IntRange(1, 3).Draw(t, "in one step") {
				m.change(t)
			}
		})
	}
	switch action {
	case 6, 7:
		m.advance(time.Duration(rapid.IntRange(1, 600).Draw(t, "µs")) * time.Microsecond)
	case 8:
		m.crashAndReopen(t)
	case 9:
		m.verify()
	case 10, 11:
		m.step(func() {
			m.directory.checkpointer.forced = true
			m.directory.checkpointer.wake.Raise()
		})
	}
}

// change applies a random operation to a log.
func (m *model) change(t *rapid.T) {
	l, shadow := m.log(t)
	at := record.Offset(rapid.IntRange(int(l.Start()), int(l.End())).Draw(t, "offset"))
	logStart, changes := shadow.start-shadow.remote, 9
	if m.isTiered {
		changes = 13
	}
	switch rapid.IntRange(0, changes).Draw(t, "change") {
	case 7:
		if got := l.Truncate(at); got > at {
			m.t.Fatalf("truncated to %d, but the log ends at %d", at, got)
		}
		if at < shadow.start {
			*shadow = modelLog{start: logStart}
		}
		shadow.truncate(l.End())
	case 8:
		at = min(at, l.DurableEnd())
		l.AdvanceStart(at)
		shadow.advanceStart(max(logStart, at), at)
	case 9:
		l.Reset(l.End() + 10)
		*shadow = modelLog{start: shadow.end + 10, end: shadow.end + 10}
	case 10, 11:
		if l.Evict(at); l.LocalStart() > max(at, shadow.start) {
			m.t.Fatalf("evicted up to %d, but the local start offset is %d", at, l.LocalStart())
		}
		shadow.advanceStart(logStart, l.LocalStart())
	case 12:
		s := NewSnapshot(logStart)
		applyAt(s, newBatch(0, int(shadow.end-logStart)+3, 0, "v"), 0)
		if end := s.End(); l.Bootstrap(at, s) == nil {
			*shadow = modelLog{start: end, end: end, remote: end - at}
		}
	default:
		m.append(t, l, shadow)
	}
	m.recordState()
	if l.End() != shadow.end || l.LocalStart() != shadow.start || l.Start() != shadow.start-shadow.remote ||
		l.DurableEnd() > l.End() {
		m.t.Fatalf("the log is [%d,%d) with durable end %d, but the model is %v", l.Start(), l.End(), l.DurableEnd(), shadow)
	}
}

func (m *model) append(t *rapid.T, l *Log, shadow *modelLog) {
	m.number++
	value := make([]byte, 4+rapid.SampledFrom([]int{0, 10, 3000, 6000}).Draw(t, "size"))
	binary.BigEndian.PutUint32(value, m.number)
	count := rapid.IntRange(1, 3).Draw(t, "count")
	if l.CheckCapacity(count*len(value)+500) != nil {
		return
	}
	p := newBatch(shadow.end, count, record.LeaderEpoch(m.number/4), string(value))
	if rapid.Bool().Draw(t, "lead") {
		mustAppendAsLeader(l, p, record.LeaderEpoch(m.number/4))
	} else {
		mustAppendAsFollower(l, p)
	}
	end := shadow.end + record.Offset(count)
	shadow.batches = append(shadow.batches, modelBatch{shadow.end, end, m.number})
	shadow.end = end
}

// crashAndReopen kills the process, possibly with a power loss, and checks that recovery produces
// an allowed state.
func (m *model) crashAndReopen(t *rapid.T) {
	kind := rapid.SampledFrom([]simdisk.Crash{simdisk.ProcessDeath, simdisk.PowerLoss}).Draw(t, "kind")
	marks := m.directory.journal.Marks()
	survives := marks.Durable
	if kind == simdisk.ProcessDeath {
		survives = marks.Written
	}
	first := 0
	for i, at := range m.history {
		promised := at.sequence <= survives
		if at.awaits != nil { // no later journal entry has flushed the pending append
			promised = at.awaits.log.DurableEnd() >= at.awaits.end && (m.options.Durability == Fsync || kind == simdisk.ProcessDeath)
		}
		if promised {
			first = i
		}
	}
	var left []string
	for _, at := range m.history[first:] {
		left = append(left, at.logs)
		for i := range at.unsynced {
			if kind == simdisk.PowerLoss {
				left = append(left, at.unsynced[i].possibleOutcomes()...)
			}
		}
	}
	m.crash(kind)
	m.options.Journal.SegmentBytes = rapid.SampledFrom([]int{64 << 10, 64 << 10, 48 << 10, 128 << 10}).Draw(t, "journal segment bytes")
	if err := m.open(); err != nil {
		m.t.Fatal(err)
	}
	m.configure()
	found := m.readState()
	if slices.Contains(left, found) {
		m.adopt()
		return
	}
	m.t.Fatalf("after a %v loss, the recovered state matches none of %d recorded states:\n%s\noldest allowed:\n%s", kind, len(m.history)-first, found, m.history[first].logs)
}

// readState reads the logs' actual contents.
func (m *model) readState() string {
	held := model{}
	m.runTask(func(s *task.Task) {
		for _, l := range m.directory.Logs().All {
			held.logs = append(held.logs, readLog(s, l))
		}
	})
	return held.render()
}

func readLog(s *task.Task, l *Log) *modelLog {
	found := &modelLog{start: l.LocalStart(), end: l.End(), remote: l.LocalStart() - l.Start()}
	for p := readAllBatches(s, l); len(p) > 0; {
		h := mustParseHeader(p)
		b := modelBatch{base: h.BaseOffset, end: h.EndOffset()}
		err := record.Walk(p[record.HeaderBytes:h.Length], h.Count, func(r *record.Record) error {
			b.number = binary.BigEndian.Uint32(r.Value)
			return nil
		})
		if err != nil {
			panic(err)
		}
		found.batches = append(found.batches, b)
		p = p[h.Length:]
	}
	return found
}

// adopt resets the model to the recovered state.
func (m *model) adopt() {
	m.runTask(func(s *task.Task) {
		for i := range m.logs {
			l := m.directory.Logs().At(LogNumber(i + 1))
			if l.DurableEnd() != l.End() {
				m.t.Fatalf("after recovery, log %d has durable end %d, log end %d", i+1, l.DurableEnd(), l.End())
			}
			m.logs[i] = readLog(s, l)
		}
	})
	m.history = nil
	m.recordState()
	m.history[0].sequence = 0
}

func (m *model) verify() {
	if want, got := m.render(), m.readState(); want != got {
		m.t.Fatalf("the logs hold\n%s\nwant\n%s", got, want)
	}
}

// yieldProbe makes iterations over the logs yield between any two logs.
type yieldProbe struct {
	env.NoProbe
	random env.Random
	oneIn  uint64
	calls  uint64
}

func (p *yieldProbe) Chance(s env.BuggifyPoint) bool {
	p.calls++
	return s == env.BuggifyYieldInLogScan && p.random.OneIn(p.oneIn, env.StreamJournalID, p.calls)
}

// largeAppendProbe makes large appends bypass the journal.
type largeAppendProbe struct{ env.Probe }

func (p largeAppendProbe) Chance(s env.BuggifyPoint) bool {
	return s == env.BuggifyDirectWrite || p.Probe.Chance(s)
}

func TestRecoveryLeadsToAMomentThatWas(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		r := newHarness(rapid.Uint64().Draw(rt, "seed"), simdisk.Strictness(rapid.IntRange(0, 2).Draw(rt, "strictness")))
		r.options.Durability = Durability(rapid.IntRange(0, 1).Draw(rt, "durability"))
		if oneIn := rapid.IntRange(0, 3).Draw(rt, "share ends in"); oneIn > 0 {
			r.probe = &yieldProbe{random: env.NewRandom(r.seed, 77), oneIn: uint64(oneIn)}
		}
		m := &model{harness: r, t: rt, isTiered: rapid.Bool().Draw(rt, "tiered")}
		logs := 2
		// one log only: its pending batches are not ordered relative to another log's entries
		if rapid.Bool().Draw(rt, "large") {
			r.options.LargeAppendBytes, logs = 1000, 1
			r.probe = largeAppendProbe{r.probe}
		}
		d := m.mustOpen()
		for i := range logs {
			d.Create(topic, int32(i), fmt.Sprintf("orders-%d", i))
			m.logs = append(m.logs, &modelLog{})
		}
		m.segmentBytes = rapid.SampledFrom([]int{2000, 9000, 1 << 20}).Draw(rt, "segment bytes")
		m.configure()
		r.step(func() { // force the checkpoint that enables large appends, which few runs would reach otherwise
			d.large.formatRequested, d.checkpointer.forced = r.options.LargeAppendBytes > 0, true
			if m.isTiered {
				d.admitsTieredEntries()
				d.admitsTransactions(record.TransactionalBatch)
			}
			d.checkpointer.wake.Raise()
		})
		r.advance(1200 * time.Millisecond)
		if r.options.LargeAppendBytes > 0 && !d.journal.Allows(d.largeAppendKind()) {
			t.Fatal("the journal format does not allow large appends")
		}
		m.recordState()
		for range rapid.IntRange(3, 40).Draw(rt, "actions") {
			m.act(rt)
		}
		m.crashAndReopen(rt)
	})
}
