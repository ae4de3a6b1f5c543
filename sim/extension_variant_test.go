package sim

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/sim/plan"
	"barnabas/sim/scenario"
)

// wantDecisions requires a clean run, in whose log each text occurs once.
func wantDecisions(t *testing.T, o Options, texts ...string) {
	t.Helper()
	var log strings.Builder
	o.Trace = func(line string) {
		if strings.Contains(line, " log: variant mine: ") {
			fmt.Fprintln(&log, line)
		}
	}
	mustBeClean(t, o)
	for _, text := range texts {
		if n := strings.Count(log.String(), text); n != 1 {
			t.Errorf("%q is logged %d times, want 1:\n%s", text, n, &log)
		}
	}
}

func TestVariantHasStatePerProcess(t *testing.T) {
	o := withVariant(Variant{
		Params: map[string]any{"patience": time.Hour, "follower": 0},
		Init: func(v *Variant, p *Process) {
			var firstCall time.Duration
			p.Logf("starts with %v", p.Duration("patience"))
			v.ISRCheckInterval = 50 * time.Millisecond
			v.InSync = func(f Follower) bool {
				if f.Topic != "t" || f.LeaderEnd < 4 || f.Broker != int32(p.Int("follower")) {
					return f.Standard
				}
				if firstCall == 0 {
					firstCall = p.Now()
				}
				return p.Now()-firstCall < p.Duration("patience")
			}
		},
		GivesUp: []string{"UnjustifiedISROrLeaderChange"},
	}, func(r *scenario.Run) {
		r.Write("t", 0, r.Values("d"))
		r.Sleep(500 * time.Millisecond)
		scenario.Same(r, "ISR within the patience", r.Partition("t", 0).ISR, []int32{2, 3, 4})
		r.Sleep(time.Second)
		scenario.Same(r, "ISR", r.Partition("t", 0).ISR, []int32{2, 3})
	})
	o.Variant = "mine:patience=1s:follower=4"
	if p, err := plan.Parse(Generate(o).String()); err != nil || p.Variant != o.Variant {
		t.Errorf("saved plan: got %v, error %v", p, err)
	}
	wantDecisions(t, o, "broker 2 log: variant mine: starts with 1s", "broker 3 log: variant mine: starts with 1s",
		"wants broker 4 out of the ISR of t-0")
	o.Twice = true
	mustBeClean(t, o)
}

func TestVariantKeepsTheInvariantsThatItDoesNotGiveUp(t *testing.T) {
	alone := Variant{Commit: func(c Commit) int64 { return slices.Max(c.DurableEnds) }}
	play := func(r *scenario.Run) {
		r.Cut(2, 3, 4)
		r.Write("t", 0, r.Values("d"))
		scenario.Same(r, "ISR after the commit", r.Partition("t", 0).ISR, []int32{2, 3, 4})
		r.Mend()
	}
	for _, name := range []string{"InSyncHasCommitted", "UnjustifiedReplicaStep", "IllegalReplicationStep"} {
		alone.GivesUp = slices.DeleteFunc(StandardProtocolInvariants(), func(other string) bool { return other == name })
		wantFirstViolation(t, Run(withVariant(alone, play)), name, Safety, "")
	}
	alone.GivesUp = StandardProtocolInvariants()
	wantDecisions(t, withVariant(alone, play), "sets the high watermark of t-0 to 4 instead of 3")
	if at := slices.IndexFunc(alone.GivesUp, SeenByClients); at >= 0 {
		t.Errorf("%s is not an internal invariant", alone.GivesUp[at])
	}
}

func TestVariantElectsAlways(t *testing.T) {
	var fencing Election
	delayed := Variant{ElectsAlways: true, GivesUp: StandardProtocolInvariants(), Init: func(v *Variant, p *Process) {
		var fencedAt time.Duration
		v.Elect = func(e Election) int32 {
			if e.Previous != NoLeader {
				fencing, fencedAt = e, p.Now()
			}
			if p.Now()-fencedAt < 100*time.Millisecond {
				return NoLeader
			}
			return e.Standard
		}
	}}
	mustBeClean(t, withVariant(delayed, func(r *scenario.Run) {
		killLeader(r)
		r.Sleep(time.Second)
		scenario.Same(r, "leader", r.Leader("t", 0), 3)
	}))
	if got := fmt.Sprint(fencing.Replicas, fencing.ISR, fencing.MinISR, fencing.Candidates[0].Verified); got != "[2 3 4] [3 4] 2 true" {
		t.Errorf("replicas, ISR, MinISR and verification: got %s", got)
	}
}

func TestVariantPlacesReplicas(t *testing.T) {
	fixed := Variant{Place: func(p Placement) [][]int32 {
		if p.Topic != "placed" {
			return p.Standard
		}
		return slices.Repeat([][]int32{{4, 2, 3}}, len(p.Standard))
	}}
	mustBeClean(t, withVariant(fixed, func(r *scenario.Run) {
		r.MakeTopic("placed", 3)
		for index := range int32(3) {
			scenario.Same(r, "replicas", r.Partition("placed", index).Replicas, []int32{4, 2, 3})
		}
	}))
	for want, replicas := range map[string][]int32{"broker 2 is repeated": {2, 2, 3}, "1 is not one of": {1, 2, 3}, "factor is 3": {2}} {
		invalid := Variant{Place: func(Placement) [][]int32 { return [][]int32{replicas} }}
		wantFirstViolation(t, Run(withVariant(invalid, func(r *scenario.Run) { r.MakeTopic("placed", 1) })), BadExtension, Harness, want)
	}
}

func TestPanicOfAnExtensionHasItsLocation(t *testing.T) {
	_, _, line, _ := runtime.Caller(0)
	commit := Variant{Commit: func(c Commit) int64 { return slices.Max(c.DurableEnds[:0]) }}
	init := Variant{Init: func(*Variant, *Process) { panic("planted") }}
	play := func(*scenario.Run) { panic("planted") }
	for i, o := range []Options{withVariant(commit, killLeader), withVariant(init, killLeader), withScenario(Extensions{}, play)} {
		want := fmt.Sprintf("(at extension_variant_test.go:%d)", line+1+i)
		if r := Run(o); len(r.Violations) == 0 || !strings.HasSuffix(r.Violations[0].Detail, want) {
			t.Errorf("got %v, want %s", r.Violations, want)
		}
	}
}

func TestInvalidParametersAreNamed(t *testing.T) {
	e := Extensions{Variants: []Variant{{Name: "a", Params: map[string]any{"n": 1, "x": 1.0, "d": time.Second, "s": ""}}}}
	for text, want := range map[string]string{
		"a:m=1": `unknown parameter "m"; it has [d n s x]`, "a:n=1.5": "want an integer", "a:n": "want an integer",
		"a:x=NaN": "want a finite number", "a:d=5": "want a duration", "a:s=a b": "want letters", "standard:n=1": "unknown parameter",
	} {
		if _, err := e.FindVariant(text); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
	if v, err := e.FindVariant("a:n=2"); err != nil || v.Params["n"] != 2 || e.Variants[0].Params["n"] != 1 {
		t.Errorf("got %v and error %v, with the defaults %v", v.Params, err, e.Variants[0].Params)
	}
}
