package clustertest

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"barnabas/sim/page"
)

// Explore runs test once for each seed from 1 to seeds, each time against a new cluster with the
// given number of brokers. The seed determines the random faults and all latencies. settings are
// configs of all brokers, as for brokertest.Start:
//
//	clustertest.Explore(t, 100, 3, test, "min.insync.replicas=2")
//
// Explore stops at the first failing seed. It writes an HTML timeline, shrinks the random faults to
// those that the failure needs, and prints them as a test that calls Replay. For that it reruns the
// calling test in child processes.
//
// A seed that -run names always runs, as in -run 'TestLedger/seed=500$'. Otherwise these
// environment variables apply to each call of Explore:
//
//	CLUSTERTEST_SEEDS   a seed (500), a range (100-199), a first seed (100-), or random
//	CLUSTERTEST_TIME    run seeds for this much real time, such as 10m, instead of a fixed number
//	CLUSTERTEST_SHRINK  the real time for shrinking; the default is 1m, and 0 disables it
//
// The test runs in a testing/synctest bubble, and must create and close its clients there. Explore
// sets GOMAXPROCS to 1 while it runs, and disables finalizers for the rest of the process.
func Explore(t *testing.T, seeds, brokers int, test func(t *testing.T, c *Cluster), settings ...string) {
	t.Helper()
	if !hasSynctestsTag {
		t.Fatal("clustertest: run this test with the build tag synctests: go test -tags synctests")
	}
	blockFinalizers()
	defer useSingleProc()()
	(&exploration{brokers: brokers, test: test, settings: settings}).run(t, seeds)
}

// run runs the seeds that the test, the environment or a replay selects.
func (e *exploration) run(t *testing.T, seeds int) {
	t.Helper()
	if seeds < 1 || e.brokers < 1 {
		t.Fatalf("clustertest: seeds and brokers must be at least 1, got %d and %d", seeds, e.brokers)
	}
	e.name, e.calls = t.Name(), callsOf(t)
	e.call = e.calls.count
	e.calls.count++
	e.deadline, _ = t.Deadline()
	var err error
	if e.options, err = readOptions(seeds); err == nil {
		e.replay, err = findReplay(e.name)
	}
	if err != nil {
		t.Fatalf("clustertest: %v", err)
	}
	requested, _ := requestedSeeds(runPattern(), e.name)
	switch r := e.replay; {
	case r != nil:
		if r.Test == e.name && r.Call == e.call {
			r.wasReached.Store(true)
			e.runReplay(t)
		}
	case len(requested) > 0:
		e.runRequestedSeeds(t, uint64(seeds), requested)
	default:
		e.runRange(t)
	}
}

// exploration is one call of Explore.
type exploration struct {
	options
	name     string    // of the calling test
	call     int       // the number of earlier calls in that test
	deadline time.Time // of go test, or zero
	brokers  int
	test     func(t *testing.T, c *Cluster)
	settings []string
	replay   *replay // nil unless the faults are fixed
	calls    *exploreCalls

	isRealTime bool
}

// exploreCalls counts the calls of Explore in one test, and the seeds that they have run.
type exploreCalls struct{ count, seeds int }

// callsByTest holds the *exploreCalls of each running *testing.T.
var callsByTest sync.Map

// callsOf returns the counters of a test. The test fails if -run asks for seeds and none runs.
func callsOf(t *testing.T) *exploreCalls {
	value, isKnown := callsByTest.LoadOrStore(t, &exploreCalls{})
	calls := value.(*exploreCalls)
	if !isKnown {
		t.Cleanup(func() {
			callsByTest.Delete(t)
			if _, isFiltered := requestedSeeds(runPattern(), t.Name()); isFiltered && calls.seeds == 0 && !t.Failed() && !t.Skipped() {
				t.Errorf("clustertest: -run %q matches no seed; name a seed, or set %s", runPattern(), seedsVariable)
			}
		})
	}
	return calls
}

// runReplay runs the seed of a schedule. It skips the test if -run excludes that seed, because a
// pattern for another seed of TestLedger also matches the printed test TestLedgerSeed7.
func (e *exploration) runReplay(t *testing.T) {
	t.Helper()
	before := e.calls.seeds
	if e.runSeed(t, e.replay.Seed); e.calls.seeds == before {
		t.Skipf("clustertest: Replay: -run or -skip excludes seed %d", e.replay.Seed)
	}
}

// runRequestedSeeds offers go test the test's own seeds, and the others that -run names.
func (e *exploration) runRequestedSeeds(t *testing.T, own uint64, requested []uint64) {
	for seed := uint64(1); seed <= own; seed++ {
		if !e.runSeed(t, seed) {
			return
		}
	}
	for _, seed := range requested {
		if (seed < 1 || seed > own) && !e.runSeed(t, seed) {
			return
		}
	}
}

// maxFilteredSeeds ends a time budget early if -run or -skip excludes that many seeds.
const maxFilteredSeeds = 100_000

// runRange runs the seeds that the environment selects.
func (e *exploration) runRange(t *testing.T) {
	t.Helper()
	end, before := time.Now().Add(e.budget), e.calls.seeds
	if e.budget > 0 && !e.deadline.IsZero() && end.After(e.deadline) {
		t.Fatalf("clustertest: %s=%v exceeds the time that go test has left; raise -timeout, or use -timeout 0",
			timeVariable, e.budget)
	}
	for seed := e.first; e.runSeed(t, seed); seed++ {
		ran := e.calls.seeds - before
		if e.budget > 0 && (seed == e.last || time.Now().After(end) || seed-e.first > uint64(ran)+maxFilteredSeeds) {
			t.Logf("clustertest: %d seeds passed, from %d to %d", ran, e.first, seed)
			return
		}
		if seed == e.last {
			return
		}
	}
}

// seedRun is what a run leaves for the report of its failure.
type seedRun struct {
	schedule Schedule
	page     *page.Page // nil if the cluster could not be created
	took     time.Duration
}

// runSeed runs the test with one seed as a subtest, and reports whether it passed.
func (e *exploration) runSeed(t *testing.T, seed uint64) bool {
	return t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
		e.calls.seeds++
		run, began := &seedRun{schedule: Schedule{Seed: seed, Call: e.call}}, time.Now()
		if e.isRealTime {
			e.runInRealTime(t, run)
			return
		}
		defer func() { // a failure ends the goroutine
			if run.took = time.Since(began); t.Failed() {
				e.reportFailure(t, run)
			}
		}()
		e.runInBubble(t, run)
	})
}

func (e *exploration) runInBubble(t *testing.T, run *seedRun) {
	drainPools()
	l := newWatchdog(t.Name())
	defer close(l.quit)
	var c *Cluster
	defer func() {
		switch cause := recover(); {
		case cause == nil:
		case strings.Contains(fmt.Sprint(cause), "blocked goroutines remain"):
			t.Errorf("clustertest: goroutines are still running after the test. Are all clients closed?\n%s",
				describeLeakedGoroutines(bubbleGoroutines(l.bubble)))
		default:
			panic(cause)
		}
		if c != nil && t.Failed() {
			run.schedule.Faults, run.page = c.nemesis.injected, c.buildPage()
			if e.replay != nil { // a rerun also needs the faults that were skipped or rejected
				run.schedule.Faults = e.replay.Faults
			}
		}
	}()
	synctest.Test(t, func(t *testing.T) {
		c = newCluster(t, l, run.schedule.Seed, e.brokers, e.settings)
		c.logsBrokers = testing.Verbose()
		if r := e.replay; r != nil {
			c.nemesis.replay, c.timeline.marksFailure = &r.Schedule, r.isRerun
			if r.PageFile != "" {
				c.startRecorder()
			}
		}
		t.Cleanup(c.close)
		c.start()
		e.test(t, c)
		c.checkReplayed()
	})
}
