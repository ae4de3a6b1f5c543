package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// modelHarness is a directory on a simulated machine, together with a model of what it should
// contain. Recovery must produce one of the recorded states, no older than the last acknowledged
// one (rule S7).
type modelHarness struct {
	*harness
	expected  []*expectedLog // sorted by log number
	history   []directoryState
	number    uint32
	logLines  []string // the broker's log output
	floor     int      // index of the oldest state that the last crash may have left
	probesHit map[simhook.Probe]bool
}

// modelLog is the expected contents of a log. Each batch is identified by the number in its value.
type modelLog struct {
	start, end record.Offset // start is the local start offset
	batches    []modelBatch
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

// expectedLog is the expected contents of one log.
type expectedLog struct {
	modelLog
	number LogNumber
	name   string
}

// directoryState is the contents of the directory after one change, and the commit that holds the
// change.
type directoryState struct {
	sequence uint64
	awaits   *pendingAppend // nil unless the change is a pending large append
	unsynced []unsyncedState
	votes    string
	epoch    int64
	logs     []logState
}

// logState is the contents of one log.
type logState struct {
	number     LogNumber
	name       string
	start, end record.Offset
	batches    []modelBatch
	metadata   string // log start offset, epochs and producers
	corrupt    [][2]record.Offset
}

func (s directoryState) String() string {
	var text strings.Builder
	fmt.Fprintf(&text, "vote %q, broker epoch %d\n", s.votes, s.epoch)
	for _, l := range s.logs {
		fmt.Fprintf(&text, "%d %s [%d,%d) %v %s, in doubt %v\n", l.number, l.name, l.start, l.end, l.batches, l.metadata, l.corrupt)
	}
	return text.String()
}

// newModelHarness returns a machine whose directories have short timers and low thresholds.
func newModelHarness(seed uint64, s simdisk.Strictness) *modelHarness {
	p := &modelHarness{harness: newHarness(seed, s), probesHit: map[simhook.Probe]bool{}}
	p.options.CheckpointBytes = 24 << 10
	p.options.Journal.BytesMax = 512 << 10
	p.recordState()
	return p
}

// newModelHarnessOn returns an independent harness on a machine that no process is using.
func newModelHarnessOn(left *simdisk.Machine, seed uint64, o Options) *modelHarness {
	r := newHarnessOn(simworld.New(env.NewRandom(seed, 21)).AddWith(left), seed)
	r.options = o
	return &modelHarness{harness: r, probesHit: map[simhook.Probe]bool{}}
}

// logLine records a log line.
func (p *modelHarness) logLine(line string) { p.logLines = append(p.logLines, line) }

// Fail records the reason why the process exits.
func (p *modelHarness) Fail(reason error) { p.logLine(reason.Error()) }

// Hit records a coverage probe.
func (p *modelHarness) Hit(m simhook.Probe) { p.probesHit[m] = true }

// errKilled means that the process died before its script ended. errHangs means that the script is
// blocked forever.
var (
	errKilled = errors.New("the process died")
	errHangs  = errors.New("the script hangs")
)

// startAndRun starts a process that opens the directory and runs a script, and returns the script's
// result. The process may keep running.
func (p *modelHarness) startAndRun(fn func(t *task.Task) error) error {
	e := p.startProcess()
	e.Probe = p
	e.Log, e.Fail = event.Func(p.logLine), p.Fail
	p.directory = nil
	return p.run(func(t *task.Task) error {
		d, err := Open(t, e, p.openOptions())
		if err != nil {
			return err
		}
		p.directory = d
		p.configure()
		return fn(t)
	})
}

// run runs a script in the current process.
func (p *modelHarness) run(fn func(t *task.Task) error) error {
	result := errHangs
	ended := false
	p.loop.Go("story", func(t *task.Task) {
		result = fn(t)
		ended = true
	})
	p.node.Poke()
	for limit := p.kernel.Now().Add(time.Minute); !ended && p.kernel.Now() < limit; {
		if !p.node.Alive() {
			return errKilled
		}
		p.kernel.Run(p.kernel.Now().Add(50 * time.Microsecond))
	}
	if !ended && p.directory != nil {
		return fmt.Errorf("%w: failure %v, stopping %v, %d tasks", errHangs, p.directory.Failure(), p.directory.stopping, p.directory.tasks.running)
	}
	return result
}

// configure gives the logs small segments.
func (p *modelHarness) configure() {
	for _, l := range p.directory.Logs().All {
		l.Configure(smallSegments())
	}
}

func smallSegments() LogConfig {
	c := defaultConfig()
	c.SegmentBytes, c.IndexIntervalBytes, c.FileDeleteDelay = 9000, 1000, time.Millisecond
	c.Delete, c.RetentionBytes = true, 10000
	return c
}

// recordState records the current state.
func (p *modelHarness) recordState() {
	s := directoryState{epoch: -1}
	if d := p.directory; d != nil {
		s.sequence, s.votes, s.epoch = d.journal.LastSequence(), string(d.QuorumState()), d.BrokerEpoch()
	}
	for _, x := range p.expected {
		l := p.directory.Logs().At(x.number)
		s.logs = append(s.logs, logState{x.number, x.name, x.start, x.end, slices.Clone(x.batches), describeMetadata(l), nil})
	}
	s.unsynced = unsyncedStates(p.directory)
	if s.awaits = pendingAppendOf(p.directory); s.awaits != nil {
		s.sequence = unassignedSequence
	}
	p.history = append(p.history, s)
}

// describeMetadata describes a log's start offset, leader epochs and producers.
func describeMetadata(l *Log) string {
	var text strings.Builder
	fmt.Fprintf(&text, "log start %d epochs %v before %d producers", l.Start(), l.epochs.All(), l.epochs.Before()+1)
	for id, known := range l.producers.All {
		fmt.Fprintf(&text, " %d.%d%v", id, known.Epoch, known.Window())
	}
	return text.String()
}

// kill kills the process.
func (p *modelHarness) kill(kind simdisk.Crash) {
	p.floor = p.firstSurvivingState(kind)
	p.directory = nil
	p.crash(kind)
}

// firstSurvivingState returns the index of the oldest state that a crash may leave now.
func (p *modelHarness) firstSurvivingState(kind simdisk.Crash) int {
	if p.directory == nil {
		return p.floor
	}
	p.resolvePending()
	first := p.floor
	marks := p.directory.journal.Marks()
	sequence := marks.Durable
	if kind == simdisk.ProcessDeath {
		sequence = marks.Written
	}
	for i, m := range p.history {
		if m.sequence <= sequence && (kind == simdisk.ProcessDeath || areSafe(m.unsynced)) {
			first = max(first, i)
		}
	}
	return first
}

// observe reads the entire contents of the open directory.
func (p *modelHarness) observe(t *task.Task) (directoryState, error) {
	d := p.directory
	s := directoryState{votes: string(d.QuorumState()), epoch: d.BrokerEpoch()}
	for number, l := range d.Logs().All {
		o := logState{number: number, name: l.Name, start: l.LocalStart(), end: l.End(), metadata: describeMetadata(l)}
		if l.DurableEnd() > l.End() {
			return s, fmt.Errorf("%s has durable end %d, log end %d", l.Name, l.DurableEnd(), l.End())
		}
		var err error
		if o.batches, err = p.batches(t, l); err != nil {
			return s, err
		}
		o.corrupt = l.CorruptRanges()
		s.logs = append(s.logs, o)
	}
	return s, nil
}

// batches reads a log's batches, skipping corrupt ranges.
func (p *modelHarness) batches(t *task.Task, l *Log) (all []modelBatch, err error) {
	for at := l.LocalStart(); at < l.End(); {
		s := &Slice{}
		err := l.Read(s, at, l.End(), 1<<20, true)
		if errors.Is(err, ErrNotInMemory) {
			if _, err = l.Load(at).Wait(t); err == nil {
				continue
			}
		}
		if errors.Is(err, protocol.ErrKafkaStorageError) {
			d := l.corrupt.At(at)
			if d == nil {
				return all, fmt.Errorf("%s at %d: %w", l.Name, at, err)
			}
			at = d.End
			continue
		}
		if err != nil {
			return all, fmt.Errorf("%s at %d: %w", l.Name, at, err)
		}
		if s.End <= at {
			return all, fmt.Errorf("%s returns no batch at offset %d of [%d,%d)", l.Name, at, l.Start(), l.End())
		}
		for part := range slices.Values(s.Parts) {
			if all, err = appendModelBatches(all, part); err != nil {
				return all, fmt.Errorf("%s returns an invalid batch: %w", l.Name, err)
			}
		}
		at = s.End
		s.Release()
	}
	return all, nil
}

// appendModelBatches appends the consecutive batches in p.
func appendModelBatches(all []modelBatch, p []byte) ([]modelBatch, error) {
	for len(p) > 0 {
		h, err := record.Check(p)
		if err != nil {
			return all, err
		}
		b := modelBatch{base: h.BaseOffset, end: h.EndOffset()}
		err = record.Walk(p[record.HeaderBytes:h.Length], h.Count, func(r *record.Record) error {
			b.number = binary.BigEndian.Uint32(r.Value)
			return nil
		})
		if err != nil {
			return all, err
		}
		all = append(all, b)
		p = p[h.Length:]
	}
	return all, nil
}

// matches reports whether two states are equal outside corrupt ranges.
func (s directoryState) matches(want *directoryState) bool {
	if s.votes != want.votes || s.epoch != want.epoch || len(s.logs) != len(want.logs) {
		return false
	}
	for i := range s.logs {
		if !s.logs[i].matches(&want.logs[i]) {
			return false
		}
	}
	return true
}

func (s *logState) matches(want *logState) bool {
	if s.number != want.number || s.name != want.name || s.start != want.start || s.end != want.end || s.metadata != want.metadata {
		return false
	}
	if len(s.corrupt) == 0 {
		return slices.Equal(s.batches, want.batches)
	}
	served := slices.DeleteFunc(slices.Clone(want.batches), func(b modelBatch) bool {
		for _, d := range s.corrupt {
			if b.base < d[1] && d[0] < b.end {
				return true
			}
		}
		return false
	})
	return slices.Equal(s.batches, served)
}

// checkAmong checks that the state matches a recorded one at or after first.
func (s directoryState) checkAmong(moments []directoryState) error {
	for i := range moments {
		if s.matches(&moments[i]) {
			return nil
		}
	}
	return fmt.Errorf("the recovered state matches none of %d recorded states:\n%v\noldest allowed:\n%v\nnewest:\n%v",
		len(moments), s, moments[0], moments[len(moments)-1])
}
