package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/sim/plan"
)

func TestRunThatMissesARequiredProbeIsInconclusive(t *testing.T) {
	p := producerPlan(1, time.Second)
	p.Reach = []string{"start-after-kill"}
	if r := RunPlan(p, Options{}); r.Verdict() != VerdictUnknown || !slices.Equal(r.Unreached, p.Reach) {
		t.Errorf("without a crash: got %s and unreached %q, want unknown and %q", r.Verdict(), r.Unreached, p.Reach)
	}
	p.Faults = []plan.Fault{{ID: 1, At: 500 * time.Millisecond, Kind: plan.Crash, Broker: 1}}
	if r := RunPlan(p, Options{}); r.Verdict() != VerdictOK {
		t.Errorf("with a crash: got %s and unreached %q, want ok", r.Verdict(), r.Unreached)
	}
	p.Reach = []string{"start-after-kil"}
	if err := Check(p); err == nil || !strings.Contains(err.Error(), "did you mean start-after-kill?") {
		t.Errorf("a misspelled probe: got %v, want a suggestion", err)
	}
}

func TestResultIgnoresTheOrderOfHits(t *testing.T) {
	var r Result
	for _, probe := range []string{"scrubbed", "compacted", "scrubbed"} {
		r.addHit(probe)
	}
	if want := []string{"compacted", "scrubbed"}; !slices.Equal(r.ProbesHit, want) {
		t.Errorf("hits: got %v, want %v", r.ProbesHit, want)
	}
}
