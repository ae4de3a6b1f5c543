package sim

import (
	"flag"
	"fmt"
	"os"
	"runtime"
	"runtime/pprof"
	"strconv"
	"testing"
	"time"

	"barnabas/fuzz/sample"
)

var (
	full         = flag.Bool("full", os.Getenv("TEST_FULL") == "1", "run all cases of the tests that otherwise run a sample")
	sampleOffset = flag.Uint("sample", 0, "selects the sample of profiles, faults and scenarios; consecutive values cover all")
)

// isSampled reports whether to run case i of a test: every nth one, or all with -full.
func isSampled(i, n int) bool { return *full || (i+int(*sampleOffset))%n == 0 }

// sampleSize returns how many seeds a test runs.
func sampleSize(sample, all uint64) uint64 {
	if *full {
		return all
	}
	return sample
}

// replayCommand returns the command that reruns a seed. It is the last line of every failure.
func replayCommand(o Options) string {
	minutes := strconv.FormatFloat(o.Virtual.Minutes(), 'f', -1, 64)
	text := fmt.Sprintf("go run ./cmd/barnabas sim run --seed %d --minutes %s --profile %s", o.Seed, minutes, o.Profile)
	if o.Brokers > 0 {
		text += fmt.Sprintf(" --brokers %d", o.Brokers)
	}
	return text
}

// mustBeClean runs a seed. If there are violations, it fails the test with them and the replay
// command.
func mustBeClean(t *testing.T, o Options) Result {
	t.Helper()
	r := Run(o)
	for _, v := range r.Violations {
		t.Errorf("seed %d at %v: %s: %s", o.Seed, time.Duration(v.At), v.Invariant, v.Detail)
	}
	if len(r.Violations) > 0 {
		t.Fatal(replayCommand(o))
	}
	return r
}

// This is a small campaign. CI and `just swarm` run larger ones.
func TestSwarmIsClean(t *testing.T) {
	for i, profile := range sample.Every(t, 5, []string{"swarm", "single", "replicas", "full-journal", "tiered"}) {
		if !isSampled(i, 4) {
			continue
		}
		t.Run(profile, func(t *testing.T) {
			var acked uint64
			seeds := sampleSize(1, 6)
			for seed := range seeds {
				acked += mustBeClean(t, Options{Seed: 9000 + seed, Virtual: 20 * time.Second, Profile: profile}).Acked
			}
			if acked < 80*seeds {
				t.Fatalf("only %d batches were acknowledged: the clients made too little progress", acked)
			}
		})
	}
}

// The speed profile benchmarks the simulator, so it must reach its intended load as well as pass.
func TestSpeedProfileReachesItsLoad(t *testing.T) {
	sample.Skip(t)
	r := mustBeClean(t, Options{Seed: 1, Virtual: time.Minute, Profile: "speed", Brokers: 1, Clients: 8})
	if perSecond := float64(r.Acked) / 60; perSecond < 20 {
		t.Fatalf("%.1f acknowledged operations per virtual second, want at least 20", perSecond)
	}
	for _, f := range r.Faults {
		if f.Kind != "D11" { // disk completions are always reordered
			t.Errorf("fault %s in a run without faults", f.Kind)
		}
	}
}

// A seed has one digest of its own. Turning the ledger off changes what is checked, but not the run.
func TestOneSeedHasOneDigest(t *testing.T) {
	seen := make(map[uint64]bool)
	for _, profile := range sample.Every(t, 2, []string{"single", "replicas"}) {
		for _, seed := range []uint64{77, 70, 71, 72}[:sampleSize(1, 4)] {
			o := Options{Seed: seed, Virtual: 10 * time.Second, Profile: profile, Twice: true}
			r := mustBeClean(t, o)
			if seen[r.Digest] {
				t.Errorf("%s, seed %d: an earlier run has the same digest", profile, seed)
			}
			seen[r.Digest] = true
			o.Twice, o.BlackBox = false, true
			if without := mustBeClean(t, o); without.Digest != r.Digest {
				t.Errorf("%s: digest %016x with the ledger, %016x without", profile, r.Digest, without.Digest)
			}
		}
	}
}

func TestDisasterHasTheSameDigestInBlackBoxMode(t *testing.T) {
	p := producerPlan(1, time.Second)
	p.Disasters = []uint64{1}
	if got, want := RunPlan(p, Options{BlackBox: true}), RunPlan(p, Options{}); got.Digest != want.Digest {
		t.Errorf("digest: got %016x, want %016x", got.Digest, want.Digest)
	}
}

// The determinism check must itself be able to fail.
func TestPlantedNondeterminismIsNoticed(t *testing.T) {
	for _, name := range NondeterminismSources() {
		r := Run(Options{Seed: 5, Virtual: 2 * time.Second, Profile: "single", Twice: true, Nondeterminism: name})
		noticed := false
		for _, v := range r.Violations {
			noticed = noticed || v.Invariant == "DigestMismatch"
		}
		if !noticed {
			t.Errorf("%s was not detected", name)
		}
	}
}

// A finished run leaves no goroutines behind. Parked tasks would keep the whole simulation in
// memory.
func TestRunsLeaveNothingBehind(t *testing.T) {
	before := runtime.NumGoroutine()
	for seed := range sample.Size(t, 1, sampleSize(2, 8)) {
		Run(Options{Seed: 40 + seed, Virtual: 5 * time.Second, Profile: "swarm"})
	}
	// Porcupine's goroutines may still be exiting after they have delivered its result.
	for deadline := time.Now().Add(time.Minute); runtime.NumGoroutine() > before; runtime.Gosched() {
		if time.Now().After(deadline) {
			_ = pprof.Lookup("goroutine").WriteTo(t.Output(), 1) // only a hint
			t.Fatalf("goroutine leak: %d before, %d after", before, runtime.NumGoroutine())
		}
	}
}
