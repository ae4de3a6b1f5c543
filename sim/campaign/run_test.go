package campaign

import (
	"encoding/json"
	"errors"
	"go/format"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"barnabas/sim/plan"
)

func TestFindingsAreGroupedByFirstViolation(t *testing.T) {
	c := newConfig(t, "bug", 30)
	r := mustRun(t, c)
	if len(r.Findings) != 1 || r.Outcome != OutcomeNewFinding || r.Seeds != 30 || r.Rechecked != 1 {
		t.Fatal(results(r))
	}
	if f := r.Findings[0]; f.Signature != lostSignature || f.Count != 3 || f.FirstSeed != 7 || f.Example.ShrinkRuns != 0 || !f.Example.HasPage {
		t.Errorf("finding %+v, example %+v", f, f.Example)
	}
	wantText(t, r.Checks["Causes"], "{30 15 60 15 45 map[kill:45]}")
	if _, err := ParseKnown("a\nb\xE4"); err == nil || !strings.HasPrefix(err.Error(), "line 2 is not UTF-8") {
		t.Errorf("a signature in ISO 8859-1: got %v", err)
	}
	signatures, err := ParseKnown("# \xE4\r\n\r\n " + lostSignature + " # why\r\nGone: fixed")
	if err != nil {
		t.Fatal(err)
	}
	known := mustLoad(t, signatures, c.Dir)
	if known.Outcome != OutcomeNothingNew || len(known.KnownUnseen) != 1 {
		t.Errorf("with --known: %s, unseen %q", known.Outcome, known.KnownUnseen)
	}
}

func TestShrinkingResumesAndKeepsTheSignature(t *testing.T) {
	c := newConfig(t, "bug", 7)
	mustRun(t, c)
	c.Shrink = true
	if e := mustRun(t, c).Findings[0].Example; e.ShrinkRuns != 0 {
		t.Errorf("%d shrinking runs without a budget", e.ShrinkRuns)
	}
	c.For = time.Hour
	e := mustRun(t, c).Findings[0].Example
	if !e.ShrinkDone || !e.Reproduces || e.Size.Bytes >= e.Original.Bytes {
		t.Errorf("example %+v", e)
	}
	wantText(t, mustRead(t, e.Dir, planFile), "set num.partitions 7", "commit 0123456")
	test := mustRead(t, e.Dir, testFile)
	wantText(t, test, "set num.partitions 7", "commit 0123456", lostSignature)
	if formatted, err := format.Source([]byte(test)); err != nil || string(formatted) != test {
		t.Errorf("the regression test is not formatted Go: %v\n%s", err, test)
	}
	if again := mustRun(t, c).Findings[0].Example; again.ShrinkRuns != e.ShrinkRuns {
		t.Errorf("a shrunk plan was shrunk again: %d runs, then %d", e.ShrinkRuns, again.ShrinkRuns)
	}
}

func TestShrinkingGetsAFifthOfTheTime(t *testing.T) {
	r := &runner{Config: &Config{Jobs: 1}, seeds: &seedQueue{queued: []uint64{1}, finished: 80}}
	for shrinkTime, want := range map[time.Duration]bool{18 * time.Second: true, 19 * time.Second: false} {
		r.budget = shrinkBudget{seedTime: 80 * time.Second, shrinkTime: shrinkTime}
		if got := r.mayShrink(); got != want {
			t.Errorf("mayShrink after %v: got %v, want %v", shrinkTime, got, want)
		}
	}
}

func TestInterruptedShardsEqualOneCampaign(t *testing.T) {
	const seeds = 403 // blocks of 3 seeds, and a last one of 1
	want := results(mustRun(t, newConfig(t, "bug", seeds)))
	shared, separate := newConfig(t, "bug", seeds), newConfig(t, "bug", seeds)
	var sum uint64
	for index, c := range []*Config{shared, separate, shared} {
		c.Shard = Shard{uint64(index), 3}
		stopped := runUntilFinding(t, *c)
		if wantText(t, stopped.Incomplete, "was interrupted"); stopped.Seeds == 0 || stopped.Seeds >= c.Shard.seeds(&c.Spec) {
			t.Errorf("shard %v kept %d seeds", c.Shard, stopped.Seeds)
		}
		r := mustRun(t, c)
		if sum += r.Seeds; r.Seeds != c.Shard.seeds(&c.Spec) || r.Findings[0].Example == nil {
			t.Errorf("shard %v: %s", c.Shard, results(r))
		}
	}
	if got := results(mustLoad(t, nil, shared.Dir, separate.Dir, shared.Dir)); got != want || sum != seeds {
		t.Errorf("%d seeds\ngot  %s\nwant %s", sum, got, want)
	}
	partial := mustLoad(t, Known{lostSignature: true}, shared.Dir)
	wantText(t, partial.Outcome, OutcomeIncomplete)
	wantText(t, partial.Incomplete, "135 of 403 seeds", "missing blocks: 1 (seeds 4-6), 4 (seeds 13-15)", "interrupted: 1/3")
}

func TestTimeLimitCountsAllInvocations(t *testing.T) {
	c := newConfig(t, "bug", 0)
	c.For, c.Known = time.Hour, Known{lostSignature: true}
	stopped := runUntilFinding(t, *c)
	wantText(t, stopped.Outcome, OutcomeIncomplete)
	path, state := filepath.Join(c.Dir, shardsDir, "0-of-1.json"), shardState{}
	if err := readJSON(path, &state, ""); err != nil || state.Elapsed <= 0 {
		t.Fatal(state, err)
	}
	state.Elapsed = time.Hour
	if err := writeJSON(path, state); err != nil {
		t.Fatal(err)
	}
	if r := mustRun(t, c); r.Seeds != stopped.Seeds || r.Outcome != OutcomeTooFewSeeds {
		t.Errorf("after %d seeds and all of the time: %s", stopped.Seeds, results(r))
	}
	state.NextBlock, state.Finished = 2, true
	if err := writeJSON(path, state); err != nil {
		t.Fatal(err)
	}
	wantText(t, mustLoad(t, nil, c.Dir).Incomplete, "missing blocks: 0-1 (seeds 1-200)")
	state.NextBlock = 1 << 60
	if err := writeJSON(path, state); err != nil {
		t.Fatal(err)
	}
	wantText(t, mustLoad(t, nil, c.Dir).Incomplete, "at least 100000 blocks are missing", "missing blocks: 0-99999 ")
}

func TestWorkerFailuresAreFindings(t *testing.T) {
	for _, test := range []struct {
		behavior, signature, outcome string
		firstSeed, count             uint64
	}{
		{"panic", "WorkerCrash: in barnabas/sim/campaign.fakeRun", OutcomeHarnessFailure, 2, 1},
		{"memory", "MemoryLimit: the run needed too much memory", OutcomeNewFinding, 2, 1},
		{"killed", "WorkerKilled: the worker was killed", OutcomeNewFinding, 2, 1},
		{"hang", "TimeLimit: the run did not finish", OutcomeNewFinding, 1, 3},
		{"nondeterminism", "DigestMismatch: two processes have different digests", OutcomeHarnessFailure, 1, 1},
	} {
		t.Run(test.behavior, func(t *testing.T) {
			t.Parallel()
			c := newConfig(t, test.behavior, 3)
			switch c.Jobs = 1; test.behavior {
			case "hang":
				c.SeedTimeout = 50 * time.Millisecond
			case "memory":
				c.SeedMemory = 100 << 20
			}
			r := mustRun(t, c)
			if r.Seeds != 3 || len(r.Findings) != 1 || r.Outcome != test.outcome {
				t.Fatal(results(r))
			}
			if f := r.Findings[0]; f.Signature != test.signature || f.FirstSeed != test.firstSeed || f.Count != test.count {
				t.Errorf("finding %+v", f)
			}
		})
	}
}

func TestAWorkerKilledOnceIsNoFinding(t *testing.T) {
	trigger := filepath.Join(t.TempDir(), "kill")
	mustWrite(t, trigger, "")
	r := mustRun(t, newConfig(t, trigger, 3))
	if _, err := os.Stat(trigger); err == nil || r.Outcome != OutcomeNothingNew {
		t.Errorf("trigger: %v; %s", err, results(r))
	}
}

func TestAWorkerThatCannotStartIsAnError(t *testing.T) {
	c := newConfig(t, "", 3)
	c.WorkerArgs = []string{"-no-such-flag"}
	_, err := Run(t.Context(), c)
	wantText(t, err, "could not start a worker", "no-such-flag")
}

// When the campaign is killed, the kernel closes the worker's stdin.
func TestAHungWorkerExitsWithItsParent(t *testing.T) {
	w := newWorker(newConfig(t, "hang", 1))
	if err := w.start(); err != nil {
		t.Fatal(err)
	}
	defer w.stop()
	if err := errors.Join(json.NewEncoder(w.stdin).Encode(request{Seed: 1, MemoryLimit: 1 << 30}), w.stdin.(io.Closer).Close()); err != nil {
		t.Fatal(err)
	}
	if err := w.responses.Decode(&response{}); err != io.EOF {
		t.Errorf("got %v, want EOF", err)
	}
}

func TestOverridesReachTheWorkers(t *testing.T) {
	c := newConfig(t, "", 1)
	c.Spec.Set = []plan.Setting{{Name: "no.such.config", Value: "1"}}
	wantText(t, results(mustRun(t, c)), OutcomeHarnessFailure, "BadOptions", "no.such.config")
}
