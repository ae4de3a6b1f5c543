package compare

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"barnabas/linearizability"
	"barnabas/sim"
)

// oneOwner gives all partitions to one member: the first in the rack of the first partition, plus a shift.
var oneOwner = sim.Variant{
	Name: "one-owner", Params: map[string]any{"rack": "", "shift": 0, "rate": 0},
	Init: func(v *sim.Variant, p *sim.Process) {
		v.Assign = func(a sim.Assignment) []int {
			owner := slices.IndexFunc(a.Members, func(m sim.GroupMember) bool { return m.Rack == a.Partitions[0].Racks[0] })
			return slices.Repeat([]int{max(owner, 0) + p.Int("shift")}, len(a.Partitions))
		}
	},
}

func TestSweepOfAParameter(t *testing.T) {
	s := newTestStudy(t, "sweep=shift=0,1", "variant=standard", "rack=a variant=one-owner")
	var got []string
	for i := range s.Arms {
		got = append(got, s.Plan(i, 1).Variant)
	}
	if want := []string{"standard", "standard", "one-owner:rack=a:shift=0", "one-owner:rack=a:shift=1"}; !slices.Equal(got, want) {
		t.Errorf("variants: got %q, want %q", got, want)
	}
	for arm, want := range map[string]string{
		"variant=one-owner shift=x": "want an integer", "variant=one-owner shif=1": "did you mean shift?",
		"variant=standard shift=1": `unknown key "shift"`, "variant=one-owner rate=5": "rename the parameter",
	} {
		if _, err := parseStudy("", arm); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", arm, err, want)
		}
	}
}

func TestVariantAssignsPartitions(t *testing.T) {
	s := newTestStudy(t, "members=3;zones=3;partitions=3;rate=50;group-protocol=consumer", "variant=one-owner", "variant=one-owner shift=9")
	var log strings.Builder
	r := sim.RunPlan(s.Plan(0, 1), sim.Options{Extensions: testExtensions, Trace: func(line string) { log.WriteString(line) }})
	if len(r.Violations) > 0 || !strings.Contains(log.String(), "variant one-owner: assigns load-") {
		t.Errorf("no assignment is logged; violations: %v", r.Violations)
	}
	if got := fmt.Sprint(runArm(s, 1, 1).Violations); !strings.Contains(got, "Assign returned member 9, which is not a subscriber") {
		t.Errorf("got %s", got)
	}
}

func TestOwnInvariantsApplyToALoad(t *testing.T) {
	p := newTestStudy(t, "rate=50").Plan(0, 1)
	for _, invariant := range []sim.Invariant{
		{Name: "Step", Step: func(_, after sim.PartitionState) error {
			if after.Committed > 0 {
				return errors.New("planted")
			}
			return nil
		}},
		{Name: "History", History: func(h *linearizability.History) error {
			if slices.ContainsFunc(h.Operations, func(o linearizability.Operation) bool { return o.Outcome == linearizability.OK }) {
				return errors.New("planted")
			}
			return nil
		}},
	} {
		r := sim.RunPlan(p, sim.Options{Extensions: sim.Extensions{Invariants: []sim.Invariant{invariant}}})
		if len(r.Violations) == 0 || r.Violations[0].Invariant != invariant.Name {
			t.Errorf("got %v, want a violation of %s", r.Violations, invariant.Name)
		}
	}
}
