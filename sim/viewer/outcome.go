package viewer

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"barnabas/sim"
	"barnabas/sim/internal/report/inspect"
	"barnabas/sim/page"
)

// outcome is what the checkers found, and what became of the producers' records.
type outcome struct {
	Digest    string          `json:"digest"`
	Verdict   sim.Verdict     `json:"verdict"`
	Badge     badge           `json:"badge"`
	Totals    sim.BatchTotals `json:"totals"`
	Topics    []string        `json:"topics"`    // those that Totals cover
	Violation *violation      `json:"violation"` // the first, or nil

	firstLost *sim.Batch // nil if no acknowledged batch was lost
}

// badge is how the page shows a verdict.
type badge struct {
	Tone string `json:"tone"` // "ok", "warning" or "error"
	Text string `json:"text"`
}

var badges = map[sim.Verdict]badge{
	sim.VerdictOK:         {"ok", "Guarantees held"},
	sim.VerdictViolated:   {"error", "Guarantee violated"},
	sim.VerdictUnknown:    {"warning", "Inconclusive"},
	sim.VerdictVacuous:    {"warning", "No record was acknowledged"},
	sim.VerdictHarness:    {"error", "The simulator failed"},
	sim.VerdictIncomplete: {"warning", "Incomplete"},
}

type violation struct {
	At        time.Duration `json:"at"`
	Invariant string        `json:"invariant"`
	Guarantee string        `json:"guarantee"`
	Detail    string        `json:"detail"`
	subject   sim.Subject
}

func outcomeOf(result *sim.Result) outcome {
	o := outcome{Digest: fmt.Sprintf("%016x", result.Digest), Verdict: result.Verdict(), Totals: result.BatchTotals()}
	o.Badge = cmp.Or(badges[o.Verdict], badge{"warning", string(o.Verdict)})
	o.Topics = []string{}
	for i := range result.Batches {
		if topic := result.Batches[i].Topic; !slices.Contains(o.Topics, topic) {
			o.Topics = append(o.Topics, topic)
		}
	}
	if i := slices.IndexFunc(result.Batches, func(b sim.Batch) bool { return b.Fate == sim.BatchLost }); i >= 0 {
		o.firstLost = new(result.Batches[i])
	}
	if len(result.Violations) > 0 {
		v := result.Violations[0]
		o.Violation = &violation{
			time.Duration(v.At), sim.PreferredName(v.Invariant), page.Guarantee(v.Invariant), inspect.Headline(v.Detail), v.Subject,
		}
	}
	return o
}
