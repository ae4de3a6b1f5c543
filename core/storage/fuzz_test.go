package storage

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"barnabas/core/compress"
	"barnabas/core/simhook"
	"barnabas/fuzz/sample"
	_ "barnabas/fuzz/seeded"
	"barnabas/sim/simdisk"
)

// The fuzzer is a state machine of one directory, with a list of batches as the model of each log.
// A new feature of storage gets an operation or a setting here, and so meets all the others.
//
//	fuzz_operations   what is done to a log; also fuzz_repair and fuzz_export
//	fuzz_model        what a log must then contain
//	fuzz_checks       the comparison of the two
//	fuzz_process      starts, stops, and the audit after each operation
//	fuzz_faults       disk faults, and what each allows
//	fuzz_recovery     what a crash may leave
//	fuzz_syncs        what must be durable, without a crash
//	fuzz_loss         accepted losses and rebuilds of the journal, and what they may lose
//	fuzz_sweep        fixed operations, with each fault at each disk operation

var tracesDisk = flag.Bool("trace.disk", false, "list all disk operations of a failing run of the fuzzer")

// seedGenerator combines several numbers, because rapid prefers small ones and would repeat them.
var seedGenerator = rapid.Map(rapid.SliceOfN(rapid.Uint64(), 3, 3), func(n []uint64) uint64 {
	return n[0] ^ n[1]<<20 ^ n[2]<<40
})

// newRandomFuzzer chooses the file system, options, knobs and configs.
func newRandomFuzzer(seed uint64) *fuzzer {
	r := rand.New(rand.NewPCG(seed, 3))
	h := newHarness(seed, simdisk.Strictness(r.IntN(3)))
	o := &h.options
	o.Durability, o.CheckpointBytes = oneOf(r, Fsync, Replicated), oneOf(r, 8<<10, 64<<10)
	o.LargeAppendBytes, o.OpenFilesMax, o.ScrubBytes = oneOf(r, 0, 1, 1000), oneOf(r, 16, 64), oneOf(r, 0, 1<<20)
	o.Compaction = CompactionOptions{
		Enabled: true, Backoff: oneOf(r, 5*time.Millisecond, 30*time.Millisecond),
		KeyBytes: oneOf(r, 2, 8, 1000) * offsetMapSlotBytes,
	}
	for _, limit := range simhook.AllKnobs() {
		h.limits = append(h.limits, oneOf(r, 0, 0, limit.Min()<<r.IntN(3)))
	}
	shape := batchShape{valueBytes: []int{0, oneOf(r, 10, 300), oneOf(r, 100, 900, 6000)}, hasTransactions: r.IntN(3) > 0}
	if r.IntN(4) == 0 {
		shape.codec = compress.Codec(1 + r.IntN(4))
	}
	var configs []LogConfig
	for range oneOf(r, 1, 1, 2, 3) {
		configs = append(configs, randomLogConfig(r))
	}
	f := newFuzzer(h, shape, configs...)
	f.buggify = r.Uint64() | oneOf[uint64](r, 0, 1<<(simhook.BuggifyDirectWrite%64))
	return f
}

func randomLogConfig(r *rand.Rand) LogConfig {
	const ms = time.Millisecond
	c := defaultConfig()
	c.SegmentBytes, c.SegmentAge = oneOf(r, 300, 2000, 2000, 9000, 1<<20), oneOf(r, time.Hour, 100*ms)
	c.IndexIntervalBytes, c.FileDeleteDelay = oneOf(r, 1, 1000), oneOf(r, 0, ms, 50*ms)
	c.Delete, c.RetentionBytes, c.RetentionAge = r.IntN(2) == 0, oneOf[int64](r, -1, 1000, 10000), oneOf(r, -1, 200*ms)
	c.FlushRecords = oneOf[int64](r, 0, 0, 0, 5)
	switch r.IntN(5) {
	case 0, 1:
		c.Compact, c.DirtyMillionths = true, oneOf[int64](r, 0, 500_000)
		c.DeleteRetention, c.CompactionLag = oneOf(r, 0, 20*ms, time.Hour), oneOf(r, 0, 10*ms)
	case 2, 3:
		c.Tiered, c.LocalRetentionAge = true, oneOf(r, -1, 50*ms)
	}
	return c
}

// operations returns a generator that omits some of the rarer kinds, since those may undo the
// state that others need.
func (f *fuzzer) operations() *rapid.Generator[operation] {
	var kinds []*operationKind
	for i, k := range operationKinds {
		if k.weight > 10 || f.random.IntN(4) > 0 {
			kinds = append(kinds, slices.Repeat([]*operationKind{&operationKinds[i]}, k.weight)...)
		}
	}
	return rapid.Map(seedGenerator, func(seed uint64) operation {
		r := rand.New(rand.NewPCG(seed, f.seed))
		return operation{oneOf(r, kinds...), oneOf(r, 0, r.IntN(len(f.logs)-1), r.IntN(len(f.logs))), seed}
	})
}

// parseOperations parses words such as "append/1", where the number selects a log other than the first.
func parseOperations(text string) (all []operation) {
	for i, word := range strings.Fields(text) {
		name, suffix, _ := strings.Cut(word, "/")
		log, _ := strconv.Atoi(suffix)
		kind := slices.IndexFunc(operationKinds, func(k operationKind) bool { return k.name == name })
		all = append(all, operation{&operationKinds[kind], log, uint64(i)})
	}
	return all
}

// directoryProperty returns the state machine. Its runs count what they reach.
func directoryProperty(reached map[string]int) func(*rapid.T) {
	return func(t *rapid.T) {
		f := newRandomFuzzer(seedGenerator.Draw(t, "seed"))
		defer f.kernel.End()
		f.logf, f.reached = t.Logf, reached
		t.Logf("%v, %+v\n%+v\n%+v", f.machine.Profile().Strictness, f.options, f.shape, f.configs)
		f.start()
		step := rapid.SliceOfN(f.operations(), 1, 6)
		t.Repeat(map[string]func(*rapid.T){"run": func(t *rapid.T) { f.run(step.Draw(t, "operations")...) }})
		f.run(parseOperations(rapid.SampledFrom([]string{
			"accept-loss", "rebuild", "import accept-loss", "import rebuild",
		}).Draw(t, "loss"))...)
		f.run(parseOperations(rapid.SampledFrom([]string{
			"crash settle export", "settle crash verify", "crash settle drop-all", "export settle",
		}).Draw(t, "ending"))...)
	}
}

func TestDirectoryMatchesItsModel(t *testing.T) {
	sample.Checks(t, 20)
	reached := map[string]int{}
	rapid.Check(t, directoryProperty(reached))
	if t.Failed() || testing.Short() || sample.IsOn() {
		return
	}
	for _, what := range []any{
		"repair", "import", "unread imported segment", "bootstrap", "failed directory", "accepted loss", "rebuilt hole",
		simhook.ProbeCompacted, simhook.ProbeOffsetMapFull, simhook.ProbeDiskFull,
		simhook.ProbeSegmentExpired, simhook.ProbeSegmentEvicted, simhook.ProbeLargeAppendsWritten, simhook.ProbeTruncatedBelowFileEnd,
	} {
		if reached[fmt.Sprint(what)] == 0 {
			t.Errorf("no run has reached %q", what)
		}
	}
	if passes := reached[simhook.ProbeCompacted.String()]; passes < 20 {
		t.Errorf("compaction passes: got %d, want at least 20", passes)
	}
	t.Log(reached)
}

// FuzzDirectory lets coverage guide the same state machine.
func FuzzDirectory(f *testing.F) {
	for seed := range byte(4) {
		input := make([]byte, 32<<10)
		_, _ = rand.NewChaCha8([32]byte{seed}).Read(input)
		f.Add(input)
	}
	run := rapid.MakeFuzz(directoryProperty(map[string]int{}))
	// rapid abandons a run that exhausts its input, whereas zeros lead it to the final checks.
	f.Fuzz(func(t *testing.T, input []byte) { run(t, slices.Concat(input, make([]byte, 1024))) })
}
