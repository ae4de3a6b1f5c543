package campaign

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"regexp"
	"time"

	"barnabas/net/textfile"
	"barnabas/sim/plan"
	"barnabas/sim/shrink"
)

// The files of an example.
const (
	exampleFile = "example.json"
	planFile    = "failure.plan"
	pageFile    = "failure.html"
	testFile    = "regression_test.go"
)

// maxShrinkCPU bounds the CPU time for shrinking one example, over all invocations.
const maxShrinkCPU = 10 * time.Minute

// Example is the smallest known plan with a finding's signature. Each shard keeps its own.
type Example struct {
	Dir       string    `json:"dir,omitempty"` // not stored, because directories are copied
	Campaign  string    `json:"campaign"`
	Seed      uint64    `json:"seed"`            // the seed that the plan was generated from
	Rerun     *Rerun    `json:"rerun,omitempty"` // how, if it is not the seed's own plan
	Violation Violation `json:"violation"`

	Original   PlanSize      `json:"original_size"`
	Size       PlanSize      `json:"size"`
	ShrinkRuns int           `json:"shrink_runs"`
	ShrinkCPU  time.Duration `json:"shrink_cpu_ns"`
	ShrinkDone bool          `json:"shrink_done"`

	// Replayed is whether the current plan has been run for its page, and Reproduces whether it
	// had the signature then.
	Replayed   bool `json:"replayed"`
	Reproduces bool `json:"reproduces"`
	HasPage    bool `json:"has_page"`
}

// origin says where the example's plan came from.
func (e *Example) origin(spec *Spec) string { return rerunPrefix(e.Rerun) + spec.seedCommand(e.Seed) }

// PlanSize measures a plan.
type PlanSize struct {
	Faults     int `json:"faults"`
	Operations int `json:"operations"`
	Clients    int `json:"clients"`
	Scenarios  int `json:"scenarios"`
	Bytes      int `json:"bytes"`
}

func (s PlanSize) String() string {
	return fmt.Sprintf("%d faults, %d operations, %d clients, %d scenarios", s.Faults, s.Operations, s.Clients, s.Scenarios)
}

var nonAlphanumeric = regexp.MustCompile(`[^A-Za-z0-9]+`)

// name returns an identifier for the finding that is valid in paths and in Go.
func (v *Violation) name() string {
	return nonAlphanumeric.ReplaceAllString(v.Invariant, "_") + "_" + shortHash(v.Signature)[:8]
}

// isReplayable reports whether one run of a plan shows the violation, at an acceptable cost.
func (v *Violation) isReplayable() bool { return v.Class != Resource && v.Invariant != digestMismatch }

func (d *directory) newExample(seed uint64, rerun *Rerun, v *Violation) *Example {
	dir := filepath.Join(d.path, findingsDir, fmt.Sprintf("%s-seed-%d", v.name(), seed))
	return &Example{Dir: dir, Campaign: d.id, Seed: seed, Rerun: rerun, Violation: *v}
}

func (d *directory) readExamples() (examples []*Example, err error) {
	dirs, err := d.list(findingsDir)
	for _, dir := range dirs {
		e := &Example{}
		err := d.read(filepath.Join(dir, exampleFile), e, &e.Campaign, "delete its directory, and the campaign writes it again")
		if errors.Is(err, fs.ErrNotExist) { // it is written last
			continue
		} else if err != nil {
			return nil, err
		}
		e.Dir = dir
		examples = append(examples, e)
	}
	return examples, err
}

// exampleBuilder writes the files of an example.
type exampleBuilder struct {
	*Example
	spec *Spec
	plan *plan.Plan
	// run runs a request in a worker. It returns nil if the campaign is ending.
	run func(r request, isShrinking bool) *response
}

// build continues from the files that exist. It writes all files for the seed's own plan first, so
// that they are available while the plan is being shrunk.
func (b *exampleBuilder) build(shouldShrink bool) error {
	if err := b.loadPlan(); err != nil || b.plan == nil {
		return err
	}
	if err := b.replay(); err != nil || !shouldShrink || b.ShrinkDone || !b.Reproduces {
		return err
	}
	if err := b.shrink(); err != nil {
		return err
	}
	return b.replay()
}

// loadPlan reads the saved plan, or generates the seed's. The plan stays nil if the campaign is
// ending, or if generating it is what fails.
func (b *exampleBuilder) loadPlan() error {
	path := filepath.Join(b.Dir, planFile)
	if saved, err := textfile.ReadBytes(path, plan.MaxBytes); err == nil && b.Size.Bytes > 0 {
		if b.plan, err = plan.Parse(string(saved)); err != nil {
			return fmt.Errorf("%s: %w; delete its directory, and the campaign writes it again", path, err)
		}
		return nil
	}
	out := b.run(request{Seed: b.Seed, Rerun: b.Rerun, DrawOnly: true}, false)
	if out == nil || out.Plan == "" {
		return nil
	}
	generated, err := plan.Parse(out.Plan)
	if err != nil {
		return fmt.Errorf("the plan of seed %d does not parse: %w", b.Seed, err)
	}
	b.Original, b.ShrinkDone = sizeOf(generated), false
	return b.setPlan(generated)
}

func sizeOf(p *plan.Plan) PlanSize {
	return PlanSize{len(p.Faults), p.Operations(), len(p.Clients), len(p.Scenarios), len(p.String())}
}

// setPlan saves a plan and its regression test.
func (b *exampleBuilder) setPlan(p *plan.Plan) error {
	b.plan, b.Size, b.Replayed = p.Clone(), sizeOf(p), false
	b.plan.Expect = b.Violation.Invariant
	header := fmt.Sprintf("# %s\n# from: %s\n# build: %v\n", printable(b.Violation.Signature), b.origin(b.spec), b.spec.Build)
	if err := cmp.Or(writeAtomically(filepath.Join(b.Dir, planFile), header+b.plan.String()), b.writeTest()); err != nil {
		return err
	}
	return b.save()
}

func (b *exampleBuilder) writeTest() error {
	if !b.spec.hasRegressionTests() {
		return nil
	}
	test, err := regressionTest(b.spec, b.Example, b.plan)
	if err != nil {
		return err
	}
	return writeAtomically(filepath.Join(b.Dir, testFile), test)
}

func (b *exampleBuilder) save() error {
	stored := *b.Example
	stored.Dir = ""
	return writeJSON(filepath.Join(b.Dir, exampleFile), stored)
}

func (b *exampleBuilder) hasSignature(out *response) bool {
	return out.Violation != nil && out.Violation.Signature == b.Violation.Signature
}

// replay runs the current plan, unless that was done already, and saves its failure page.
func (b *exampleBuilder) replay() error {
	if b.Replayed || !b.Violation.isReplayable() {
		return nil
	}
	out := b.run(request{Seed: b.Seed, Rerun: b.Rerun, Plan: b.plan.String(), PageCommand: b.spec.rerunCommand("replay ") + planFile}, false)
	if out == nil {
		return nil
	}
	b.Replayed, b.Reproduces = true, b.hasSignature(out)
	if b.Reproduces && out.Page != "" {
		if err := writeAtomically(filepath.Join(b.Dir, pageFile), out.Page); err != nil {
			return err
		}
		b.HasPage = true
	}
	return b.save()
}

// shrink minimizes the plan while it keeps its signature, and saves every improvement.
func (b *exampleBuilder) shrink() (err error) {
	isEnding := false
	expired := func() bool { return isEnding || err != nil || b.ShrinkCPU >= maxShrinkCPU }
	fails := func(candidate *plan.Plan) bool {
		if expired() {
			return false
		}
		out := b.run(request{Seed: b.Seed, Plan: candidate.String()}, true)
		if isEnding = out == nil; isEnding {
			return false
		}
		b.ShrinkRuns++
		b.ShrinkCPU += out.Record.CPU
		if !b.hasSignature(out) {
			return false
		}
		b.Violation = *out.Violation
		err = b.setPlan(candidate)
		return true
	}
	// A crashed worker reports no time.
	shrink.Minimize(b.plan, cmp.Or(b.Violation.At, b.plan.Virtual), shrink.Options{Jobs: 1, Fails: fails, Expired: expired})
	if err != nil {
		return err
	}
	b.ShrinkDone = !isEnding
	return b.save()
}
