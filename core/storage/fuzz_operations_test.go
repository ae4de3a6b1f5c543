package storage

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// operationKind is an action of the state machine. It changes a log and its model in the same step.
type operationKind struct {
	name   string
	weight int
	apply  func(*fuzzer, *task.Task, *fuzzedLog)
}

var operationKinds = []operationKind{
	{"append", 36, (*fuzzer).append},
	{"sleep", 14, (*fuzzer).sleep},
	{"commit", 12, (*fuzzer).commit},
	{"checkpoint", 5, (*fuzzer).requestCheckpoint},
	{"flush", 4, (*fuzzer).flush},
	{"read", 6, (*fuzzer).startReader},
	{"look-up", 6, (*fuzzer).lookUp},
	{"verify", 2, (*fuzzer).verify},
	{"truncate", 6, (*fuzzer).truncate},
	{"discard", 4, (*fuzzer).discard},
	{"delete-records", 2, (*fuzzer).deleteRecords},
	{"expire", 3, (*fuzzer).expire},
	{"evict", 3, (*fuzzer).evict},
	{"bootstrap", 1, (*fuzzer).bootstrap},
	{"reset", 1, (*fuzzer).reset},
	{"drop", 1, (*fuzzer).drop},
	{"elect", 3, (*fuzzer).elect},
	{"vote", 1, (*fuzzer).vote},
	{"register", 1, (*fuzzer).register},
	{"disrupt", 4, (*fuzzer).disrupt},
	{"crash", 4, (*fuzzer).requestCrash},
	{"corrupt", 1, (*fuzzer).corrupt},
	{"repair", 3, (*fuzzer).repair},
	{"stop", 1, (*fuzzer).stop},
	{"export", 1, (*fuzzer).export},
	{"import", 2, (*fuzzer).reimport},
	{"accept-loss", 0, (*fuzzer).acceptLoss},
	{"rebuild", 0, (*fuzzer).rebuild},
	{"settle", 0, (*fuzzer).settle},
	{"drop-all", 0, (*fuzzer).dropAll},
}

// operation is valid in any state, so rapid can shrink a run by removing others.
type operation struct {
	*operationKind
	log  int
	seed uint64 // of its arguments
}

func (o operation) GoString() string { return fmt.Sprintf("%s/%d", o.name, o.log) }

// isAccepted returns false for an error that asks the caller to retry, and true for nil.
func isAccepted(err error) bool {
	mustHold(err == nil || errors.Is(err, ErrBusy) || errors.Is(err, ErrFull), "unexpected rejection: %v", err)
	return err == nil
}

func (f *fuzzer) nextBatch(l *fuzzedLog) *appendedBatch {
	shape := f.shape
	shape.hasTransactions = shape.hasTransactions && !l.alwaysSync
	return l.model.nextBatch(f.random, shape, f.epoch, int64(f.clock.Wall()))
}

// append appends a few batches. The log leads in every other epoch.
func (f *fuzzer) append(t *task.Task, l *fuzzedLog) {
	isLeader := (int32(f.epoch)+l.Partition)%2 == 0
	if isLeader && l.Epochs().Latest() < f.epoch {
		l.BeginEpoch(f.epoch)
		f.recordState()
	}
	for range oneOf(f.random, 1, 1, 2, 4) {
		b := f.nextBatch(l)
		if !b.Attributes.IsControl() && !l.model.hasInexactProducers {
			duplicate, err := l.CheckProducer(&b.Header)
			mustHold(duplicate == nil && err == nil, "%s: next batch of a producer: got %v, %v", l.Name, duplicate, err)
		}
		isAppended := f.waitUntil(t, "capacity", func() bool {
			if isLeader {
				_, err := l.AppendAsLeader(b.bytes, b.Header, f.epoch)
				return isAccepted(err)
			}
			_, err := l.AppendAsFollower(b.bytes)
			return isAccepted(err)
		})
		if isAppended {
			l.model.add(b)
			f.recordState()
		}
	}
}

func (f *fuzzer) sleep(t *task.Task, _ *fuzzedLog) {
	limit := oneOf(f.random, 100, 600, 600, 3000, 3000, 40_000, 40_000, 1_500_000)
	t.Sleep(f.loop.Now().Add(time.Duration(1+f.random.IntN(limit)) * time.Microsecond))
}

// commit advances the high watermark.
func (f *fuzzer) commit(_ *task.Task, l *fuzzedLog) {
	l.model.replicate(l.DurableEnd() - oneOf[record.Offset](f.random, 0, 0, 2, 8))
	l.AdvanceHighWatermark(l.model.highWatermark())
}

func (f *fuzzer) requestCheckpoint(*task.Task, *fuzzedLog) {
	f.directory.checkpointer.forced = true
	f.directory.checkpointer.wake.Raise()
}

// flush waits for a checkpoint that has the whole log in its segment files.
func (f *fuzzer) flush(t *task.Task, l *fuzzedLog) {
	c := &f.directory.checkpointer
	f.waitUntil(t, "writeback", func() bool {
		begun := c.begun
		f.requestCheckpoint(t, l)
		f.waitUntil(t, "a checkpoint", func() bool { return c.completed > begun })
		return l.offsets.SyncedEnd() == l.End()
	})
}

// startReader reads beside the later operations, and holds some responses for a while (rule A3).
func (f *fuzzer) startReader(_ *task.Task, l *fuzzedLog) {
	r := f.random
	f.process.readers++
	f.loop.Go("reader", func(t *task.Task) {
		style := readStyle{oneOf(r, 500, 8000, 1<<20), r.IntN(2) == 0, func(s *Slice) {
			if r.IntN(4) == 0 {
				before := slices.Concat(s.Parts...)
				t.Sleep(f.loop.Now().Add(time.Duration(r.IntN(20)) * time.Millisecond))
				mustHold(bytes.Equal(before, slices.Concat(s.Parts...)), "%s: a response changed before its release", l.Name)
			}
		}}
		g := l.guard()
		_, err := l.model.read(t, l.Log, offsetBetween(r, l.LocalStart(), l.End()), style)
		mustHold(err == nil || f.process.errors > 0 || g.isStale() || f.directory.IsStopping(), "%s: read: %v", l.Name, err)
		f.process.readers--
	})
}

// lookUp searches by timestamp, without the reads with which verify loads the indexes.
func (f *fuzzer) lookUp(t *task.Task, l *fuzzedLog) {
	m := &l.model
	local := m.batches[m.index(m.localStart):]
	if m.config.Compact || len(l.damaged) > 0 || len(local) == 0 {
		return
	}
	timestamp := oneOf(f.random, local...).MaxTimestamp + f.random.Int64N(2)
	for _, limit := range []record.Offset{m.end, m.highWatermark(), oneOf(f.random, l.segments...).base} {
		if n := m.index(limit) - m.index(m.localStart); n > 0 {
			f.retry(t, "a lookup", func() error {
				return errors.Join(checkMaxTimestamp(t, l.Log, local[:n]), checkTimestampLookup(t, l.Log, local[:n], timestamp))
			})
		}
	}
}

func (f *fuzzer) verify(t *task.Task, _ *fuzzedLog) {
	for _, l := range f.logs {
		f.retry(t, "reading "+l.Name, func() error {
			if err := l.model.checkContents(t, l.Log); len(l.corrupt) == 0 {
				return err
			}
			return nil // a lookup may be the first to find corruption
		})
	}
}

// truncationOffset is usually near the end, and sometimes below the high watermark, as after an
// unclean election.
func (f *fuzzer) truncationOffset(m *logModel) record.Offset {
	committed := m.highWatermark()
	recent := max(committed, m.end-6)
	return offsetBetween(f.random, oneOf(f.random, m.start, committed, committed, recent, recent, recent), m.end)
}

// truncate truncates the log as a follower does, after setting the records aside.
func (f *fuzzer) truncate(t *task.Task, l *fuzzedLog) {
	m := &l.model
	end := f.truncationOffset(m)
	for copying := l.TryTruncate(end); copying != nil; copying = l.TryTruncate(end) {
		if _, err := copying.Wait(t); err != nil {
			mustHold(f.process.errors > 0, "%s: truncation without a fault: %v", l.Name, err)
			return
		}
	}
	isCleared := end < m.highWatermark() && l.End() == m.start
	mustHold(l.End() == m.boundary(end) || isCleared || len(l.damaged) > 0 && l.End() <= end,
		"%s: truncation to %d: got end %d, want %d", l.Name, end, l.End(), m.boundary(end))
	m.truncateLike(l.Log)
	f.epoch++
}

// discard truncates the log at once, without a copy.
func (f *fuzzer) discard(_ *task.Task, l *fuzzedLog) {
	end := f.truncationOffset(&l.model)
	got := l.Truncate(end)
	mustHold(got == l.model.boundary(end) || got <= end && end < l.model.highWatermark(),
		"%s: truncation to %d: got end %d", l.Name, end, got)
	l.model.truncateLike(l.Log)
	f.epoch++
}

// canMoveStart is false for a metadata log without a directory, where it would need a snapshot.
func (l *fuzzedLog) canMoveStart() bool { return !l.alwaysSync || l.dir.durable }

func (f *fuzzer) deleteRecords(_ *task.Task, l *fuzzedLog) {
	if !l.canMoveStart() {
		return
	}
	start := min(offsetBetween(f.random, l.Start(), l.model.highWatermark()), l.DurableEnd())
	l.AdvanceStart(start)
	l.model.advanceStart(start)
}

// expire applies retention, which may delete only committed records that exceed a limit.
func (f *fuzzer) expire(_ *task.Task, l *fuzzedLog) {
	m, c, now := &l.model, &l.model.config, f.clock.Wall()
	l.ApplyRetention(now, m.highWatermark())
	if l.Start() == m.start {
		return
	}
	isTooLarge := c.RetentionBytes >= 0 && l.Bytes() >= c.RetentionBytes
	isTooOld := c.RetentionAge >= 0 && isOlderThan(int64(now), m.lastKeptTimestamp(l.Start()), c.RetentionAge)
	mustHold(c.Delete && l.Start() <= m.highWatermark() && (isTooLarge || isTooOld),
		"%s: retention has deleted [%d, %d)", l.Name, m.start, l.Start())
	m.advanceStart(l.Start())
}

func (f *fuzzer) evict(t *task.Task, l *fuzzedLog) {
	m := &l.model
	if !m.config.Tiered {
		return
	}
	l.RollIfDue(f.clock.Wall())
	to := oneOf(f.random, m.highWatermark(), offsetBetween(f.random, m.localStart, m.highWatermark()))
	f.waitUntil(t, "eviction", func() bool { return l.Evict(to) })
	got := l.LocalStart()
	mustHold(got <= to && got == m.boundary(got), "%s: eviction up to %d: got local start %d", l.Name, to, got)
	m.localStart = got
}

// bootstrap restarts the log after a leader's remote records, which end one batch later.
func (f *fuzzer) bootstrap(t *task.Task, l *fuzzedLog) {
	if !l.model.config.Tiered {
		return
	}
	leader := l.model
	leader.add(f.nextBatch(l))
	leader.start, leader.localStart = offsetBetween(f.random, leader.start, leader.end), leader.end
	s := NewSnapshot(leader.batches[0].BaseOffset)
	for _, b := range leader.batches {
		s.Apply(b.bytes, &b.Header)
	}
	if f.waitUntil(t, "a bootstrap", func() bool { return isAccepted(l.Bootstrap(leader.start, s)) }) {
		l.model = leader
		l.model.replicate(leader.end)
		f.reached["bootstrap"]++
	}
}

func (f *fuzzer) reset(_ *task.Task, l *fuzzedLog) {
	if l.canMoveStart() {
		l.model.reset(l.End() + 10)
		l.Reset(l.model.start)
	}
}

// drop deletes the log. The next operation creates another with the same name.
func (f *fuzzer) drop(_ *task.Task, l *fuzzedLog) {
	if !l.alwaysSync {
		f.directory.Drop(l.Log)
		f.logs[l.Partition] = nil
	}
}

func (f *fuzzer) elect(_ *task.Task, l *fuzzedLog) {
	f.epoch++
	l.BeginEpoch(f.epoch)
	l.SetCaughtUpEpoch(f.epoch)
}

func (f *fuzzer) vote(*task.Task, *fuzzedLog) {
	f.node.quorumState += "v"
	f.directory.Vote([]byte(f.node.quorumState), nil)
}

func (f *fuzzer) register(*task.Task, *fuzzedLog) {
	f.node.brokerEpoch, f.process.isRegistered = f.node.brokerEpoch+1, true
	f.directory.SetBrokerEpoch(f.node.brokerEpoch)
}

// requestCrash kills the process. The next one may have journal segments of another size.
func (f *fuzzer) requestCrash(*task.Task, *fuzzedLog) {
	f.options.Journal.SegmentBytes = oneOf(f.random, 64<<10, 64<<10, 48<<10, 128<<10)
	f.process.exit = func() { f.kill(oneOf(f.random, simdisk.ProcessDeath, simdisk.PowerLoss)) }
}
