// Package sweep injects every possible fault into every disk operation of a program, one fault per
// run.
//
// It first runs the program without faults and records each operation as a site: the Nth operation
// of its kind on files of its class. It then reruns the program for each site and each legal
// [Outcome], and the caller checks the result. A fault that does not fire counts as a failure,
// because that run tested nothing. The program must therefore be deterministic up to the fault.
//
// The package knows nothing about the program or its expected results, and it does not combine
// faults.
package sweep

import (
	"errors"
	"fmt"
	"runtime/debug"
	"strings"

	"barnabas/sim/simdisk"
)

// Run runs the program once in a fresh, deterministic simulation and returns an error if the result
// is wrong. It must call arm with the machine under test before the part to sweep, and the
// machine's EndFaults after that part and before checking the result. Operations that have not been
// waited for by then may miss their fault. The sweep does not prescribe how the program handles a
// fault: giving up is a failure only if Run returns an error.
type Run func(arm func(*simdisk.Machine)) error

// Options limits a sweep.
type Options struct {
	// Keep selects the sites to sweep. Nil selects all.
	Keep func(simdisk.Site) bool
	// PerClass limits the sites per kind and class to the first few, the last, and evenly spaced
	// ones in between. Zero means no limit.
	PerClass int
	// Outcomes returns the outcomes to try at a site. Nil means Legal.
	Outcomes func(simdisk.Kind) []Outcome
	// Variants is the number of tries for an outcome that is partly random. Zero means 3.
	Variants int
	// FailuresMax is the number of failures after which the sweep stops. Zero means 10.
	FailuresMax int
}

// Try is one run with one fault.
type Try struct {
	Site    simdisk.Site
	Outcome Outcome
	Variant uint64
}

func (t Try) String() string {
	return fmt.Sprintf("%v %d of %s %v, variant %d", t.Site.Kind, t.Site.Nth, t.Site.Class, t.Outcome, t.Variant)
}

// Failure is a try that failed.
type Failure struct {
	Try
	Err error
}

// Report summarizes a sweep.
type Report struct {
	Operations int // operations in the fault-free run
	Sites      int // sites swept
	Tries      int
	Fired      int // tries whose fault fired; the others count as failures
	Rows       []Row
	Failures   []Failure
}

// Row counts the tries for one kind, class and outcome. Rows are listed in order of their first
// try.
type Row struct {
	Kind    simdisk.Kind
	Class   string
	Outcome Outcome
	Fired   int
}

// ErrNotFired means that the fault of a try did not take effect.
var ErrNotFired = errors.New("the fault did not take effect")

// Over sweeps a program. It returns an error if the fault-free run fails.
func Over(o Options, run Run) (r Report, err error) {
	if o.Outcomes == nil {
		o.Outcomes = Legal
	}
	if o.FailuresMax == 0 {
		o.FailuresMax = 10
	}
	if o.Variants == 0 {
		o.Variants = 3
	}
	var machine *simdisk.Machine
	err = runRecovering(run, func(m *simdisk.Machine) {
		machine = m
		m.RecordSites()
	})
	if err != nil {
		return r, fmt.Errorf("without a fault: %w", err)
	}
	if machine == nil {
		return r, errors.New("the program was not armed")
	}
	r.Operations = len(machine.Sites())
	for _, site := range o.chooseSites(machine.Sites()) {
		r.Sites++
		for _, outcome := range o.Outcomes(site.Kind) {
			for v := range o.variants(outcome) {
				if r.try(Try{site, outcome, v}, run); len(r.Failures) >= o.FailuresMax {
					return r, nil
				}
			}
		}
	}
	return r, nil
}

// variants returns the number of tries per site for an outcome.
func (o Options) variants(outcome Outcome) uint64 {
	if outcome.Effect == simdisk.FailPartly {
		return uint64(o.Variants)
	}
	return 1
}

// try runs the program with one fault.
func (r *Report) try(t Try, run Run) {
	var fault *simdisk.Injection
	err := runRecovering(run, func(m *simdisk.Machine) { fault = m.Inject(t.rule()) })
	r.Tries++
	if fault != nil && fault.Fired > 0 {
		r.Fired++
		r.row(t).Fired++
	} else if err == nil {
		err = ErrNotFired
	}
	if err != nil {
		r.Failures = append(r.Failures, Failure{t, err})
	}
}

func (t Try) rule() simdisk.Rule {
	return simdisk.Rule{
		Kinds: simdisk.Of(t.Site.Kind), Class: t.Site.Class, First: t.Site.Nth, Times: 1, Variant: t.Variant,
		Effect: t.Outcome.Effect, Error: t.Outcome.Error, Crash: t.Outcome.Crash,
	}
}

// row returns the row that counts t.
func (r *Report) row(t Try) *Row {
	for i := range r.Rows {
		if row := &r.Rows[i]; row.Kind == t.Site.Kind && row.Class == t.Site.Class && row.Outcome == t.Outcome {
			return row
		}
	}
	r.Rows = append(r.Rows, Row{Kind: t.Site.Kind, Class: t.Site.Class, Outcome: t.Outcome})
	return &r.Rows[len(r.Rows)-1]
}

// runRecovering runs the program and converts a panic into an error.
func runRecovering(run Run, arm func(*simdisk.Machine)) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("panic: %v\n%s", cause, debug.Stack())
		}
	}()
	return run(arm)
}

// chooseSites returns the sites to sweep, in program order.
func (o Options) chooseSites(all []simdisk.Site) (chosen []simdisk.Site) {
	counts := map[simdisk.Site]uint64{}
	group := func(s simdisk.Site) simdisk.Site { return simdisk.Site{Kind: s.Kind, Class: s.Class} }
	for _, s := range all {
		counts[group(s)]++
	}
	for _, s := range all {
		if (o.Keep == nil || o.Keep(s)) && o.sampled(s.Nth, counts[group(s)]) {
			chosen = append(chosen, s)
		}
	}
	return chosen
}

// sampled reports whether to sweep the nth of count sites. Half of the budget goes to the first
// sites, and the rest is spread evenly.
func (o Options) sampled(nth, count uint64) bool {
	limit := uint64(o.PerClass)
	if limit == 0 || count <= limit || nth == count || nth <= limit/2 {
		return true
	}
	spread := limit - limit/2 // includes the last site
	rest := count - limit/2
	at := nth - limit/2 // counted from 1
	return at*spread/rest != (at-1)*spread/rest
}

// String formats the report as one line per row, followed by the failures.
func (r Report) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%d operations, %d sites, %d tries, %d fired, %d failures\n",
		r.Operations, r.Sites, r.Tries, r.Fired, len(r.Failures))
	for _, row := range r.Rows {
		fmt.Fprintf(&b, "%5d × %v %s %v\n", row.Fired, row.Kind, row.Class, row.Outcome)
	}
	for _, f := range r.Failures {
		fmt.Fprintf(&b, "%v: %v\n", f.Try, f.Err)
	}
	return b.String()
}
