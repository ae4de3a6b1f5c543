package viewer

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"barnabas/core/mutant"
	"barnabas/sim"
	"barnabas/sim/internal/report/inspect"
	"barnabas/sim/plan"
)

// run is a recorded plan.
type run struct {
	summary
	source      source
	plan        *plan.Plan
	lesson      *lesson
	timeline    *inspect.Timeline
	baseline    *inspect.Timeline // the run without the plan's mutant and variant, or nil
	controllers controllerNames
	index       *eventIndex // of the latest frame
}

// summary is what the page shows of a run at every instant.
type summary struct {
	Title    string `json:"title"`
	Plan     string `json:"plan"`
	Scenario string `json:"scenario"`
	outcome
	From       time.Duration  `json:"from"`
	End        time.Duration  `json:"end"`
	Start      start          `json:"start"`
	Loss       *start         `json:"loss"`    // shows the first acknowledged record that was lost, or is nil
	Choices    []string       `json:"choices"` // the topics and partitions that a frame can show
	IsLesson   bool           `json:"is_lesson"`
	Crashable  []uint64       `json:"crashable"` // the IDs of the clients that a branch can crash
	Captions   []caption      `json:"captions"`
	Faults     []faultOutcome `json:"faults"` // as in source.Faults
	Comparison *comparison    `json:"comparison"`
	Notes      []string       `json:"notes"`
}

// comparison describes a run's baseline.
type comparison struct {
	outcome
	Label         string      `json:"label"`
	BaselineLabel string      `json:"baseline_label"`
	Difference    *difference `json:"difference"` // nil if the runs are the same
}

// difference is the first event in which two runs differ.
type difference struct {
	At            time.Duration  `json:"at"`
	Event         *inspect.Event `json:"event"`
	BaselineEvent *inspect.Event `json:"baseline_event"`
}

// record runs the plan. The recording includes the instant at, or else the first violation.
func record(p *plan.Plan, l *lesson, o sim.Options, at time.Duration) (*run, error) {
	if err := o.Extensions.Check(p); err != nil {
		return nil, err
	}
	t, found, err := simulate(p, o, 0)
	if err != nil {
		return nil, err
	}
	if at == 0 && found.Violation != nil {
		at = found.Violation.At
	}
	for lead := t.End / 2; t.IsTruncated && t.End < at; lead /= 2 {
		t, _, err = simulate(p, o, at-lead)
		if err != nil {
			return nil, err
		}
	}
	if t.End < t.From {
		return nil, fmt.Errorf("the run ends at %v, before %v", t.End, at)
	}
	r := &run{plan: p, lesson: l, timeline: t, controllers: controllersOf(t), summary: summary{
		Title: l.title, Scenario: t.Scenario, Plan: l.comments + p.String(), outcome: found, From: t.From, End: t.End,
		Captions: l.captions(t), Faults: []faultOutcome{}, Notes: []string{},
		IsLesson: l.isGuided, Crashable: crashableClients(p),
	}}
	if l.isGuided && found.Violation == nil && t.Scenario == "" && at <= p.Virtual { // the final checks are no part of a lesson
		r.End = min(t.End, max(p.Virtual, t.From))
		r.Captions = slices.DeleteFunc(r.Captions, func(c caption) bool { return c.At > r.End })
	}
	if t.IsTruncated || t.From > 0 {
		r.notef("The run is too large to keep whole, so this is the part from %v to %v. --at chooses another.", t.From, t.End)
	}
	if late := lateFaults(p); late > 0 {
		r.notef("Faults after the plan's virtual time of %v are not applied. It has %d of them.", p.Virtual, late)
	}
	if p.Load != nil {
		r.notef("This run measures a load, which begins at %v. It checks only for lost records and failed brokers.", p.Load.From)
	}
	if found.Verdict == sim.VerdictIncomplete {
		r.notef("The run ended before its final read, so the logs were not compared with the acknowledged records.")
	}
	if t.Scenario != "" { // the totals are those of the plan's own cluster
		r.Totals = sim.BatchTotals{}
	}
	r.Choices = choicesOf(t, r.End)
	r.Start, r.Loss = r.chooseStart(at), r.findLoss()
	if r.Loss != nil && at == 0 && len(r.Captions) == 0 { // there is no violation, which would have set at
		r.Start = *r.Loss
	}
	if p.Mutant != "" || cmp.Or(p.Variant, sim.StandardVariant) != sim.StandardVariant {
		err = r.compare(o)
	}
	return r, err
}

// lateFaults counts the faults that are due after the plan's virtual time.
func lateFaults(p *plan.Plan) (count int) {
	for _, f := range p.Faults {
		if f.At > p.Virtual {
			count++
		}
	}
	for _, c := range p.Clients {
		for _, crash := range c.Crashes {
			if crash.At >= p.Virtual {
				count++
			}
		}
	}
	return count
}

func (r *run) notef(format string, arguments ...any) {
	r.Notes = append(r.Notes, fmt.Sprintf(format, arguments...))
}

// simulate runs the plan with its mutant, and records it from the given time.
func simulate(p *plan.Plan, o sim.Options, from time.Duration) (*inspect.Timeline, outcome, error) {
	if p.Mutant != "" {
		bug, exists := mutant.Find(p.Mutant)
		switch {
		case !exists:
			return nil, outcome{}, fmt.Errorf("mutant %q does not exist", p.Mutant)
		case !mutant.Available:
			return nil, outcome{}, fmt.Errorf("mutant %s is not in this binary; build it with: go build -tags mutants ./cmd/barnabas", p.Mutant)
		}
		mutant.Switch(bug.ID)
		defer mutant.Switch(mutant.None)
	}
	o.KeepBatches = true
	recording, result := sim.Record(p, o, from, math.MaxInt64)
	if recording == nil {
		return nil, outcome{}, errors.New(result.Violations[0].Detail)
	}
	return inspect.TimelineOf(recording), outcomeOf(&result), nil
}

// compare records the baseline.
func (r *run) compare(o sim.Options) (err error) {
	p, c := r.plan.Clone(), &comparison{Label: "With the bug " + r.plan.Mutant, BaselineLabel: "Without the bug"}
	if p.Mutant != "" {
		p.Mutant = ""
	} else {
		c.Label, c.BaselineLabel, p.Variant = "Variant "+p.Variant, "Standard protocol", sim.StandardVariant
	}
	// Only the recorded cluster runs again, because a run without a violation records its first.
	if t := r.timeline; t.Scenario == "" {
		p.Scenarios = nil
	} else {
		p.Clients, p.Faults, p.Workloads, p.Reach = nil, nil, nil, nil
		i := slices.IndexFunc(p.Scenarios, func(s plan.Scenario) bool { return s.Name == t.Scenario && s.Seed == t.Seed })
		if i < 0 {
			r.notef("The scenario %s depends on the cluster before it, so it has no run to be compared with.", t.Scenario)
			return nil
		}
		p.Scenarios = p.Scenarios[i : i+1]
	}
	r.baseline, c.outcome, err = simulate(p, o, r.From)
	if err == nil {
		c.Difference, r.Comparison = firstDifference(r.timeline, r.baseline), c
	}
	return err
}

// firstDifference returns nil if one timeline's events are a prefix of the other's.
func firstDifference(t, baseline *inspect.Timeline) *difference {
	for i := range min(len(t.Events), len(baseline.Events)) {
		if a, b := &t.Events[i], &baseline.Events[i]; a.At != b.At || a.Text != b.Text || a.Detail != b.Detail {
			return &difference{min(a.At, b.At), a, b}
		}
	}
	return nil
}
