package storage

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"barnabas/core/assert"
	"barnabas/core/event"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/corrupt"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// fuzzer applies operations to a directory and its model, and restarts the process when it ends.
type fuzzer struct {
	*harness
	shape   batchShape
	configs []LogConfig // one per log; the last is that of the metadata log
	buggify uint64      // the enabled buggify points, modulo 64
	logf    func(format string, values ...any)
	reached map[string]int

	random *rand.Rand // chooses the arguments of the current operation
	chance *rand.Rand // chooses faults and buggify paths

	logs    []*fuzzedLog // by partition; nil if dropped
	node    nodeModel
	epoch   record.LeaderEpoch // rises at each truncation and restart, so it identifies a history
	topics  uint16
	history crashHistory
	faults  faultInjector
	process processState

	damaged        bool // some file was corrupted
	isImporting    bool // the next process finds no journal that it can use
	wasInterrupted bool // a fault has killed a process or failed the directory
}

// fuzzedLog is a log, through all processes, and its model.
type fuzzedLog struct {
	*Log
	model   logModel
	damaged corrupt.Ranges // the offsets of the segments that were ever corrupted
}

type nodeModel struct {
	quorumState string
	brokerEpoch int64
}

// processState is what the fuzzer knows about the current process.
type processState struct {
	diskErrors
	syncs        syncChecker
	lines        []string
	readers      int
	isRegistered bool
	exit         func() // if not nil, ends the process before the next operation
}

func newFuzzer(r *harness, shape batchShape, configs ...LogConfig) *fuzzer {
	f := &fuzzer{
		harness: r, shape: shape, configs: append(configs, defaultConfig()), logs: make([]*fuzzedLog, len(configs)+1),
		logf: func(string, ...any) {}, reached: map[string]int{},
		random: rand.New(rand.NewPCG(r.seed, 1)), chance: rand.New(rand.NewPCG(r.seed, 2)),
	}
	f.history.states = []recordedState{{node: nodeModel{brokerEpoch: -1}, logs: make([]recordedLog, len(f.logs))}}
	r.probe, r.machine.Intercept, r.machine.OnProgress = f, f.injectFault, f.observeDisk
	r.machine.OnCrash = func(kind simdisk.Crash) {
		f.wasInterrupted = true
		f.kill(kind)
	}
	return f
}

func (f *fuzzer) Chance(p simhook.BuggifyPoint) bool {
	return f.buggify>>(p%64)&1 == 1 && (p == simhook.BuggifyDirectWrite || f.chance.IntN(2) == 0)
}

func (f *fuzzer) Hit(p simhook.Probe) { f.reached[p.String()]++ }

func (f *fuzzer) Fail(err error) { f.logLine(err.Error()) }

func (f *fuzzer) logLine(line string) {
	f.logf("log: %s", line)
	f.process.lines, f.process.unreportedSync = append(f.process.lines, line), nil
}

// run applies the operations. Those that do not wait share a step of the event loop.
func (f *fuzzer) run(operations ...operation) {
	for len(operations) > 0 {
		for f.directory == nil {
			f.start()
		}
		f.await(func(t *task.Task) {
			for len(operations) > 0 && f.process.exit == nil && f.directory.Failure() == nil {
				next := operations[0]
				operations = operations[1:]
				f.apply(t, next)
			}
			if f.process.exit == nil && f.directory.Failure() != nil {
				f.stop(t, nil)
			}
		})
	}
}

func (f *fuzzer) apply(t *task.Task, o operation) {
	f.createMissing()
	l := f.logs[o.log%len(f.logs)]
	f.logf("%v %s %s: start %d, local start %d, high watermark %d, durable end %d, end %d", time.Duration(f.kernel.Now()),
		o.name, l.Name, l.Start(), l.LocalStart(), l.model.highWatermark(), l.DurableEnd(), l.End())
	f.random = rand.New(rand.NewPCG(f.seed, o.seed))
	o.apply(f, t, l)
	f.recordState()
	f.audit()
}

// await runs a task until it ends or the process dies.
func (f *fuzzer) await(fn func(*task.Task)) {
	hasEnded, began := false, f.kernel.Now()
	f.loop.Go("operations", func(t *task.Task) {
		fn(t)
		hasEnded = true
	})
	f.host.Node.Poke()
	for !hasEnded && f.host.Node.Alive() {
		elapsed := f.kernel.Now().Sub(began)
		mustHold(elapsed < 5*time.Minute, "an operation hangs")
		f.advance(min(5*time.Microsecond+elapsed/16, 10*time.Millisecond))
	}
	if f.host.Node.Alive() && f.process.exit != nil {
		f.process.exit()
	}
}

// waitUntil polls a condition. It returns false if the directory fails first.
func (f *fuzzer) waitUntil(t *task.Task, what string, condition func() bool) bool {
	for delay := 100 * time.Microsecond; f.directory.Failure() == nil; delay += delay / 2 {
		if condition() {
			return true
		}
		mustHold(delay < 10*time.Second, "timed out waiting for %s", what)
		t.Sleep(f.loop.Now().Add(delay))
	}
	return false
}

// retry repeats an attempt for as long as disk errors explain its failure.
func (f *fuzzer) retry(t *task.Task, what string, attempt func() error) {
	explained := 0
	f.waitUntil(t, what, func() bool {
		before, err := f.process.errors, attempt()
		mustHold(err == nil || f.process.errors > explained || f.directory.Failure() != nil, "%s: %v", what, err)
		explained = before
		return err == nil
	})
}

func (f *fuzzer) audit() {
	var a assert.Audit
	f.directory.Audit(&a)
	mustHold(len(a.Found) == 0, "audit: %v", a.Found)
	// A failed sync may drop pages that a task reads before it notices that the directory is offline.
	lostPages := f.process.mayLoseCache && f.directory.Failure() != nil
	for _, l := range f.logs {
		if l == nil {
			continue
		}
		l.model.checkState(l.Log, l.model.highWatermark())
		if !f.directory.isDone() {
			f.process.syncs.checkSegments(f.machine, l.Log, l.damaged)
		}
		for _, c := range l.corrupt {
			mustHold(lostPages || l.damaged.Covers(c.Base, c.End), "%s: intact offsets are reported as corrupt: %+v", l.Name, c)
		}
	}
}

// start starts a process, which opens the directory unless a fault prevents that.
func (f *fuzzer) start() {
	e := f.startProcess()
	f.process = processState{syncs: newSyncChecker()}
	e.Log, e.Fail = event.Func(f.logLine), f.Fail
	if f.seed%2 == 0 {
		e.Work = f.host.Node.Work() // takes time, unlike the harness's workers
	}
	f.await(func(t *task.Task) {
		d, err := Open(t, e, f.options)
		if err != nil {
			mustHold(f.process.errors > 0, "Open without a fault: %v", err)
			f.logf("Open: %v", err)
			f.process.exit = func() { f.kill(simdisk.ProcessDeath) }
			return
		}
		alarms := append(unexpectedWarnings(f.process.lines), d.Recovered.Damaged...)
		alarms = slices.DeleteFunc(alarms, func(line string) bool { return f.isImporting && strings.HasPrefix(line, "importing ") })
		mustHold(len(alarms) == 0 || f.process.errors > 0 || f.damaged, "a false alarm: %q", alarms)
		if f.isImporting {
			f.adoptImported(d)
			f.waitUntil(t, "a durable start", func() bool { return d.journal.Marks().Durable >= d.journal.LastSequence() })
		} else {
			f.adoptRecovered(d)
		}
		f.audit()
	})
}

func (f *fuzzer) kill(kind simdisk.Crash) {
	f.logf("%v crash: %v", time.Duration(f.kernel.Now()), kind)
	if f.directory != nil {
		f.checkFailure()
		f.recordGuarantees()
	}
	f.history.lostCache = f.history.lostCache || kind == simdisk.PowerLoss || f.process.mayLoseCache
	f.directory = nil
	f.crash(kind)
}

// createMissing creates the logs and the vote that the directory lacks.
func (f *fuzzer) createMissing() {
	for i := range f.logs {
		if f.logs[i] != nil {
			continue
		}
		f.topics++
		id, partition, name := [16]byte{7, byte(f.topics), byte(f.topics >> 8)}, int32(i), fmt.Sprint("orders-", i)
		if i == len(f.logs)-1 {
			id, partition, name = [16]byte{15: 1}, 0, MetadataDir
		}
		f.logs[i] = &fuzzedLog{Log: f.directory.Create(id, partition, name), model: logModel{config: f.configs[i]}}
		f.logs[i].configure()
		f.recordState()
	}
	if f.node.quorumState == "" {
		f.vote(nil, nil)
		f.recordState()
	}
}

func (l *fuzzedLog) configure() {
	l.Configure(l.model.config)
	l.AdvanceHighWatermark(l.model.highWatermark())
	RetentionOf(l.Log).Delegate(func() {}) // only the operation applies retention, so the model sees it
}

// stop closes the directory, which may have failed, and ends the process.
func (f *fuzzer) stop(t *task.Task, _ *fuzzedLog) {
	d := f.directory
	if !f.process.isRegistered && !d.ClosedCleanly() { // the shutdown must not hide a crash (rule S10)
		f.node.brokerEpoch = -1
		f.recordState()
		f.history.states[len(f.history.states)-1].sequence = math.MaxUint64 // Close has yet to journal it
	}
	err := d.Close(t)
	mustHold(errors.Is(err, d.Failure()), "Close: got %v, want %v", err, d.Failure())
	mustHold(err != nil || f.process.unreportedSync == nil, "a failed sync was ignored: %v", f.process.unreportedSync)
	f.history.isClosed = err == nil
	f.process.exit = func() { f.kill(oneOf(f.random, simdisk.PowerLoss, simdisk.PowerLoss, simdisk.ProcessDeath)) }
	if err != nil {
		f.wasInterrupted = true
		f.reached["failed directory"]++
	}
}

// settle waits, without faults, until everything is durable and repaired. Nothing may have leaked then.
func (f *fuzzer) settle(t *task.Task, _ *fuzzedLog) {
	f.faults.left = 0
	for _, l := range f.logs {
		f.waitUntil(t, "a durable log", func() bool {
			return l.DurableEnd() == l.End() && l.DurableStart() == l.Start() && l.DurableCaughtUpEpoch() == l.CaughtUpEpoch()
		})
		f.repair(t, l)
	}
	f.verify(t, nil)
	var found []string
	defer func() { f.logf("last quiet audit: %q", found) }()
	f.waitUntil(t, "readers to end, and a quiet audit", func() bool {
		a := assert.Audit{Quiet: true}
		f.directory.Audit(&a)
		found = a.Found
		return f.process.readers == 0 && len(found) == 0
	})
}

// dropAll drops all logs and stops. No file of theirs may remain, or be open.
func (f *fuzzer) dropAll(t *task.Task, _ *fuzzedLog) {
	for _, l := range f.logs {
		f.drop(t, l)
		f.recordState()
	}
	f.stop(t, nil)
	if f.process.errors > 0 {
		return
	}
	t.Sleep(f.loop.Now().Add(time.Second)) // a slow write of a spare journal segment may outlast Close
	held := f.machine.HeldResources()
	mustHold(held.Files <= 1, "%d files are open after Close", held.Files)
	for _, path := range f.machine.Files() {
		mustHold(!strings.HasPrefix(path, "data/orders-"), "%s outlives its log", path)
	}
}
