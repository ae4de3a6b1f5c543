package campaign

import (
	"fmt"
	"iter"
	"slices"
	"testing"

	"barnabas/sim"
)

func TestGrouping(t *testing.T) {
	safety := func(invariant, message, check, rule string) Violation {
		return Violation{Signature: invariant + ": " + message, Class: sim.Safety, Invariant: invariant, Check: check, Rule: rule}
	}
	ofMutant := func(v Violation) Violation {
		v.Mutant = "new-disk-in-sync"
		return v
	}
	const lost = "LostWrite: An acknowledged record is never lost."
	for _, test := range []struct {
		name  string
		seeds []Violation
		known Known
		want  []string // status, title, seeds and variants of each group
	}{
		{
			"consequences of one rule",
			[]Violation{safety("LostWrite", "a", "x", "a rule"), safety("UnlikeModel", "b", "y", "a rule")},
			nil,
			[]string{"new A rule. 2 2"},
		},
		{
			"three symptoms of a mutant, of which one also occurs without it",
			[]Violation{
				ofMutant(safety("LostWrite", "a", "x", "a rule")), ofMutant(safety("UnlikeModel", "b", "y", "")),
				ofMutant(safety("LostWrite", "c", "z", "")), safety("LostWrite", "c", "z", ""),
			},
			nil,
			[]string{
				"new Mutant new-disk-in-sync violates C4: Every in-sync replica has every committed record on disk. 2 2",
				"new " + lost + " 2 1",
			},
		},
		{
			"one guarantee, two rules",
			[]Violation{safety("LostWrite", "a", "x", "a rule"), safety("LostWrite", "b", "x", "another")},
			nil,
			[]string{"new A rule. 1 1", "new Another. 1 1"},
		},
		{
			"a signature that also occurs without the rule",
			[]Violation{safety("Panic", "b", "y", "a rule"), safety("LostWrite", "a", "x", "a rule"), safety("LostWrite", "a", "x", "")},
			nil,
			[]string{"new A rule. 1 1", "new " + lost + " 2 1"},
		},
		{
			"one check, of which one variant is known",
			[]Violation{safety("LostWrite", "a", "x", ""), safety("LostWrite", "b", "x", ""), safety("LostWrite", "c", "y", "")},
			Known{"LostWrite: a": true, "LostWrite: c": true},
			[]string{"new " + lost + " 2 2", "known " + lost + " 1 1"},
		},
		{
			"a general invariant",
			[]Violation{safety("Panic", "a (scenario x)", "x", ""), safety("Panic", "a (scenario y)", "x", ""), safety("Panic", "b", "x", "")},
			nil,
			[]string{"new Panic: No panic or failed assertion. 2 2", "new Panic: No panic or failed assertion. 1 1"},
		},
		{
			"blocks of an earlier release, without checks",
			[]Violation{safety("LostWrite", "a", "", ""), safety("LostWrite", "b", "", ""), safety("Own", "a", "", "")},
			nil,
			[]string{"new " + lost + " 1 1", "new " + lost + " 1 1", "new Own 1 1"},
		},
	} {
		for _, order := range []iter.Seq2[int, Violation]{slices.All(test.seeds), slices.Backward(test.seeds)} {
			sum := newTally()
			for seed, v := range order {
				sum.addFinding(Occurrences{Violation: v, FirstSeed: uint64(seed), Count: 1})
			}
			var got []string
			for _, g := range groupFindings(sum.findings(test.known)) {
				got = append(got, fmt.Sprintf("%s %s %d %d", g.Status(), g.Title, g.Count, len(g.Signatures)))
			}
			if !slices.Equal(got, test.want) {
				t.Errorf("%s: got %q, want %q", test.name, got, test.want)
			}
		}
	}
}
