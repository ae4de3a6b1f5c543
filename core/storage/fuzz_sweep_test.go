package storage

import (
	"flag"
	"testing"

	"barnabas/core/simhook"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
	"barnabas/sim/simdisk/sweep"
)

var sweepPerClass = flag.Int("sweep.sites", 2, "how many operations of each kind on each class of files are failed; 0: all")

// sweptProgram is a fixed run of the fuzzer, whose script gets one fault at a time.
type sweptProgram struct {
	name          string
	setUp, script string
	configure     func(*fuzzer)           // may be nil
	keep          func(simdisk.Site) bool // omits sites that other programs have too; may be nil
	reaches       []simhook.Probe
	hasFewSites   bool // so all of them get faults
}

const (
	sweptSetUp  = "append append/1 flush append commit crash"
	mixedScript = `append append/1 append append/1 append append/1 vote register flush/1 discard/1 discard/1 append/1
		commit expire flush flush drop/1 append/1 append/2 append/2 delete-records flush flush verify stop verify append stop`
)

var sweptPrograms = []sweptProgram{
	{
		name: "mixed", setUp: sweptSetUp, script: mixedScript,
		reaches: []simhook.Probe{simhook.ProbeSegmentSealed, simhook.ProbeSegmentExpired, simhook.ProbeTruncatedBelowFileEnd},
	},
	{name: "first start", script: "append append/1 flush stop"},
	{
		name: "large appends", setUp: sweptSetUp,
		script: "append sleep append sleep append discard append sleep append flush commit expire append verify stop verify append stop",
		configure: func(f *fuzzer) {
			f.options.LargeAppendBytes, f.buggify = largeAppendThreshold, 1<<(simhook.BuggifyDirectWrite%64)
		},
		keep: func(s simdisk.Site) bool {
			return *sweepPerClass == 0 || s.Class == "#.log" || s.Class == "journal-#.segment"
		},
		reaches: []simhook.Probe{simhook.ProbeLargeAppendsWritten, simhook.ProbeLargeAppendsJournaled},
	},
	{
		name: "deferred syncs", setUp: sweptSetUp, script: mixedScript, hasFewSites: true,
		configure: func(f *fuzzer) { f.deferSyncsFrom(1) },
		keep:      func(s simdisk.Site) bool { return s.Kind == simdisk.OpSyncAll },
		reaches:   []simhook.Probe{simhook.ProbeSyncedAll},
	},
}

// run implements sweep.Run. After the script, the directory must survive a power loss and be usable.
func (p sweptProgram) run(arm func(*simdisk.Machine)) error {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.options.CheckpointBytes, r.options.Journal.BytesMax = 24<<10, 512<<10
	f := newFuzzer(r, batchShape{valueBytes: []int{700, 3000}}, smallSegments(), smallSegments())
	if p.configure != nil {
		p.configure(f)
	}
	f.run(parseOperations(p.setUp)...)
	arm(r.machine)
	// The rest of the script could overwrite what a crash or a failed directory has left.
	for script := parseOperations(p.script); len(script) > 0 && !f.wasInterrupted; script = script[1:] {
		f.run(script[0])
	}
	for _, probe := range p.reaches {
		isFaultFree := len(r.machine.Sites()) > 0
		mustHold(!isFaultFree || f.reached[probe.String()] > 0, "the script does not reach %v", probe)
	}
	r.machine.EndFaults()
	f.kill(simdisk.PowerLoss)
	f.run(parseOperations("verify append append/1 flush verify stop verify")...)
	return nil
}

// TestEveryOperationFails injects every kind of fault into each disk operation of the programs, one
// at a time.
func TestEveryOperationFails(t *testing.T) {
	if testing.Short() {
		t.Skip("-short: every fault of every disk operation")
	}
	for _, p := range sample.Every(t, 4, sweptPrograms) {
		t.Run(p.name, func(t *testing.T) {
			t.Parallel()
			offered, interval := 0, 17
			options := sweep.Options{PerClass: *sweepPerClass, Keep: p.keep, Variants: 2}
			if p.hasFewSites {
				options.PerClass, interval = 0, 3
			}
			options.Outcomes = func(kind simdisk.Kind) (sample []sweep.Outcome) {
				for _, o := range sweep.Legal(kind) {
					offered++
					if offered%samplingInterval(interval) == 0 {
						sample = append(sample, o)
					}
				}
				return sample
			}
			report, err := sweep.Over(options, p.run)
			if err != nil || report.Tries == 0 {
				t.Fatalf("%d tries: %v", report.Tries, err)
			}
			for _, f := range report.Failures {
				t.Errorf("%v: %.700v", f.Try, f.Err)
			}
			t.Logf("%d operations, %d sites, %d tries", report.Operations, report.Sites, report.Tries)
		})
	}
}
