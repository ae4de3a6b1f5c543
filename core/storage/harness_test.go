package storage

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/sim/kernel"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// harness is one simulated machine with one log directory.
type harness struct {
	host    *simworld.Machine
	kernel  *kernel.Kernel   // the simulation kernel
	node    *kernel.Node     // the simulated host
	machine *simdisk.Machine // the host's disk
	loop    *task.Loop
	clock   env.Clock
	seed    uint64
	starts  uint64
	options Options
	probe   env.Probe
	limits  simhook.Knobs

	isCaseInsensitive bool

	directory *Directory
}

func newHarness(seed uint64, s simdisk.Strictness) *harness {
	r := newHarnessOn(simworld.New(env.NewRandom(seed, 21)).Add(simdisk.Plain(s)), seed)
	r.options = Options{
		Dir: "data", NodeID: 1, ClusterID: "cluster",
		Journal: JournalOptions{
			SegmentBytes: 64 << 10, BytesMax: 1 << 20, CommitBytesMax: 16 << 10, ArenaBytesMax: 160 << 10, ChunkBytes: 16 << 10,
		},
		CheckpointBytes: 64 << 10, OpenFilesMax: 16,
		QuorumStateCodec: QuorumStateCodec{ToFile: func([]byte) (QuorumState, error) { return QuorumState{}, nil }},
	}
	return r
}

func newHarnessOn(host *simworld.Machine, seed uint64) *harness {
	return &harness{host: host, kernel: host.Kernel, node: host.Node, machine: host.Disk, seed: seed, probe: env.NoProbe{}}
}

func (r *harness) startProcess() env.Env {
	r.starts++
	e := r.host.Start()
	r.loop, r.clock, e.Knobs = e.Loop, e.Clock, r.limits
	e.Random, e.Probe, e.Work = env.NewRandom(r.seed, r.starts), r.probe, env.InlineWorkers{Loop: e.Loop}
	if r.isCaseInsensitive {
		e.Disk = lowerCaseDisk{e.Disk}
	}
	return e
}

// runTask runs a task to completion.
func (r *harness) runTask(fn func(t *task.Task)) {
	ended := false
	r.loop.Go("story", func(t *task.Task) {
		fn(t)
		ended = true
	})
	r.node.Poke()
	for limit := r.kernel.Now().Add(time.Minute); !ended; {
		const interval = 5000
		idle := max(min(r.kernel.Next(), limit)-r.kernel.Now()-1, 0) / interval * interval
		if !r.kernel.Run(r.kernel.Now()+idle+interval) && !ended || r.kernel.Now() > limit {
			panic("the task is deadlocked")
		}
	}
}

// openOptions lets a test append a burst within one step, in which it cannot wait for a segment.
func (r *harness) openOptions() Options {
	o := r.options
	o.Journal.AdmitsUnallocated = true
	return o
}

func (r *harness) open() (err error) {
	e := r.startProcess()
	r.runTask(func(t *task.Task) { r.directory, err = Open(t, e, r.openOptions()) })
	return err
}

func (r *harness) mustOpen() *Directory {
	if err := r.open(); err != nil {
		panic(err)
	}
	return r.directory
}

func (r *harness) crash(kind simdisk.Crash) { r.host.Crash(kind == simdisk.PowerLoss) }

func (r *harness) advance(d time.Duration) { r.kernel.Run(r.kernel.Now().Add(d)) }

// step runs f within one event loop step.
func (r *harness) step(f func()) { r.host.Do(f) }

// stateHash returns the directory's state as a list of numbers. It omits the journal sequence,
// which every start advances.
func stateHash(d *Directory) (state []uint64) {
	d.hashLogs(func(v uint64) { state = append(state, v) })
	return slices.Delete(state, 1, 2)
}

// newBatch returns a batch of count records, as a producer or a leader sends it.
func newBatch(base record.Offset, count int, epoch record.LeaderEpoch, value string) []byte {
	b := record.NewBuilder(nil, 0, epoch)
	for i := range count {
		b.Append(int64(base)+int64(i), nil, []byte(value))
	}
	return b.Finish(base)
}

// newIdempotentBatch returns a batch of an idempotent producer.
func newIdempotentBatch(id int64, epoch int16, sequence int32, count int) []byte {
	b := record.NewBuilder(nil, 0, 0)
	b.SetProducer(id, epoch, sequence)
	for range count {
		b.Append(1, nil, []byte("v"))
	}
	return b.Finish(0)
}

func mustParseHeader(p []byte) record.Header {
	h, err := record.Check(p)
	if err != nil {
		panic(err)
	}
	return h
}

func mustAppendAsLeader(l *Log, p []byte, epoch record.LeaderEpoch) record.Offset {
	base, err := l.AppendAsLeader(p, mustParseHeader(p), epoch)
	if err != nil {
		panic(err)
	}
	return base
}

// appendBytes appends a batch of about the given size.
func appendBytes(l *Log, bytes int) error {
	p := newBatch(0, 1, 0, strings.Repeat("v", bytes))
	_, err := l.AppendAsLeader(p, mustParseHeader(p), 0)
	return err
}

// fillJournal appends until the journal rejects an append.
func (r *harness) fillJournal(l *Log) {
	for taken := true; taken; r.advance(100 * time.Microsecond) {
		r.step(func() { taken = appendBytes(l, 3000) == nil })
	}
}

func mustAppendAsFollower(l *Log, p []byte) {
	if _, err := l.AppendAsFollower(p); err != nil {
		panic(err)
	}
}

// readAllBatches reads all of a log's batches, from memory or from the journal.
func readAllBatches(t *task.Task, l *Log) (all []byte) {
	for at := l.LocalStart(); at < l.End(); {
		s := &Slice{}
		switch err := l.Read(s, at, l.End(), 1<<20, true); err {
		case nil:
		case ErrNotInMemory:
			if _, err := l.Load(at).Wait(t); err != nil {
				panic(err)
			}
			continue
		default:
			panic(err)
		}
		all = append(all, slices.Concat(s.Parts...)...)
		at = s.End
		s.Release()
	}
	return bytes.Clone(all)
}

var topic = [16]byte{0: 0x70, 15: 1}

// stop closes the directory and ends the process.
func (r *harness) stop() (err error) {
	r.runTask(func(t *task.Task) { err = r.directory.Close(t) })
	return err
}

// readFile returns a file of the stopped machine, and whether it exists.
func (r *harness) readFile(name string) (string, bool) {
	p, ok := r.machine.Bytes("data/" + name)
	return string(p), ok
}

// replaceFile replaces a file's contents on a stopped machine. nil removes the file.
func (r *harness) replaceFile(path string, p []byte) {
	e := r.startProcess()
	r.runTask(func(t *task.Task) {
		if p == nil {
			mustWait(t, e.Disk.Remove(path))
		} else {
			f := mustWait(t, e.Disk.Open(path, env.OpenCreate))
			mustWait(t, f.Truncate(0))
			mustWait(t, f.WriteAt(p, 0))
			mustWait(t, f.Sync())
		}
		mustWait(t, e.Disk.SyncDir("data"))
	})
	r.crash(simdisk.ProcessDeath)
}

// checkpoint forces a checkpoint with full writeback.
func (r *harness) checkpoint() {
	r.advance(time.Second)
	r.step(func() {
		r.directory.checkpointer.forced = true
		r.directory.checkpointer.wake.Raise()
	})
	r.advance(20 * time.Second) // long enough for retries
}

// useDefaultSizes gives the journal the sizes of the broker's default configs.
func (r *harness) useDefaultSizes() {
	r.options.Journal = JournalOptions{
		SegmentBytes: 16 << 20, BytesMax: 1 << 30, CommitBytesMax: 1 << 20, ArenaBytesMax: 64 << 20, ChunkBytes: 8 << 20,
	}
}

func mustWait[T any](t *task.Task, p *task.Pending[T]) T {
	value, err := p.Wait(t)
	if err != nil {
		panic(err)
	}
	return value
}

// readLogBytes returns the log's contents.
func readLogBytes(r *harness, l *Log) (all []byte) {
	r.runTask(func(t *task.Task) { all = readAllBatches(t, l) })
	return all
}

// openWithLog opens the directory and returns its log output.
func openWithLog(r *harness) (said string, err error) {
	e := r.startProcess()
	heard := &recordingLogger{}
	e.Log, e.Fail = event.Func(heard.logLine), heard.Fail
	r.runTask(func(t *task.Task) { r.directory, err = Open(t, e, r.openOptions()) })
	return strings.Join(heard.lines, "\n"), err
}

type recordingLogger struct{ lines []string }

func (h *recordingLogger) logLine(line string) { h.lines = append(h.lines, line) }

func (h *recordingLogger) Fail(err error) { h.lines = append(h.lines, err.Error()) }

// sliceLogger collects log output as lines.
type sliceLogger struct{ lines *[]string }

func (h sliceLogger) logLine(line string) { *h.lines = append(*h.lines, line) }

func (sliceLogger) Fail(error) {}
