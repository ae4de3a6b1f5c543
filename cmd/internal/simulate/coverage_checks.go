package simulate

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	"barnabas/sim"
)

// checkTotals sums how often each check ran, and which faults were vetoed.
type checkTotals struct {
	Checks []checkTotal      `json:"checks,omitempty"` // by name
	Vetoes map[string]uint64 `json:"vetoes,omitempty"`
}

// checkTotal is the sum of one check's counts over all seeds.
type checkTotal struct {
	Check      string            `json:"check"`
	Class      sim.Class         `json:"class"`
	Applicable uint64            `json:"applicable"` // seeds that have the check's feature
	Active     uint64            `json:"active"`     // seeds in which the check could have failed
	Evaluated  uint64            `json:"evaluated"`
	Enforced   uint64            `json:"enforced"`
	Excused    map[string]uint64 `json:"excused"` // by cause
}

func (t *checkTotals) add(r *sim.Result) {
	for _, c := range r.Checks {
		at, known := slices.BinarySearchFunc(t.Checks, c.Check, func(a checkTotal, name string) int { return strings.Compare(a.Check, name) })
		if !known {
			t.Checks = slices.Insert(t.Checks, at, checkTotal{Check: c.Check, Class: c.Class(), Excused: make(map[string]uint64)})
		}
		sum := &t.Checks[at]
		if c.Applicable {
			sum.Applicable++
		}
		if c.Active() {
			sum.Active++
		}
		sum.Evaluated, sum.Enforced = sum.Evaluated+c.Evaluated, sum.Enforced+c.Enforced
		for _, by := range c.ByCause {
			sum.Excused[by.Cause] += by.Count
		}
	}
	for _, veto := range r.Vetoes {
		if t.Vetoes == nil {
			t.Vetoes = make(map[string]uint64)
		}
		t.Vetoes[veto.Kind] += veto.Count
	}
}

const checksLegend = `
  SEEDS      seeds that have the check's feature; scenarios are not counted
  ACTIVE     those of them in which the check could have failed
  EVALUATED  cases that it examined, such as responses
  ENFORCED   those of them in which no fault would have excused a finding
  EXCUSED    findings that a fault explained, by cause
`

// table returns a row per check, followed by the vetoes.
func (t *checkTotals) table() string {
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(w, "CHECK\tCLASS\tSEEDS\tACTIVE\tEVALUATED\tENFORCED\tEXCUSED")
	for _, c := range t.Checks {
		_, _ = fmt.Fprintf(w, "%s\t%s\t%d\t%d%%\t%d\t%d%%\t%s\n", sim.PreferredName(c.Check), c.Class, c.Applicable,
			100*c.Active/max(c.Applicable, 1), c.Evaluated, 100*c.Enforced/max(c.Evaluated, 1), formatCounts(c.Excused))
	}
	_ = w.Flush() // a strings.Builder does not fail
	return b.String() + checksLegend + "\nvetoed faults: " + formatCounts(t.Vetoes) + "\n"
}

// formatCounts lists counts by name, the largest first.
func formatCounts(counts map[string]uint64) string {
	names := slices.Sorted(maps.Keys(counts))
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(counts[b], counts[a]) })
	for i, name := range names {
		names[i] = fmt.Sprintf("%s×%d", name, counts[name])
	}
	return cmp.Or(strings.Join(names, " "), "none")
}
