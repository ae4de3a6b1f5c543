package simulate

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"barnabas/cmd/internal/cli"
	"barnabas/core/mutant"
	"barnabas/net/textfile"
	"barnabas/sim"
	"barnabas/sim/page"
	"barnabas/sim/plan"
)

// planSuffix is the extension of plan files.
const planSuffix = ".plan"

// savesSinglePlan reports whether --save names a plan file rather than a directory for failing
// seeds.
func (c *campaign) savesSinglePlan() bool { return strings.HasSuffix(c.save, planSuffix) }

// createSaveDir creates the directory that --save writes to.
func (c *campaign) createSaveDir() error {
	if c.save == "" {
		return nil
	}
	dir := c.save
	if c.savesSinglePlan() {
		dir = filepath.Dir(dir)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("could not create the --save directory: %w", err)
	}
	return nil
}

// saveRun writes the run's plan if --save applies to it, with the result as comments.
func (p *runner) saveRun(c *campaign, r *sim.Result, failurePage *page.Page) error {
	failed := len(r.Violations) > 0 || r.Unknown > 0
	if c.save == "" || !failed && !c.savesSinglePlan() {
		return nil
	}
	generated := sim.Generate(c.options(r.Seed))
	generated.Mutant = c.mutant.Name
	if len(r.Violations) > 0 {
		generated.Expect = r.Violations[0].Invariant
	}
	path := c.save
	if !c.savesSinglePlan() {
		name := fmt.Sprintf("seed-%d", r.Seed)
		if c.variant != "" {
			name += "-" + strings.ReplaceAll(c.variant, ":", "-") // Windows has no colons in file names
		}
		if c.mutant.ID != mutant.None {
			name += "-" + c.mutant.Name
		}
		path = filepath.Join(path, name+planSuffix)
	}
	comments := []string{c.replayCommand(p.simInvocation(), r.Seed), fmt.Sprintf("seed %d, digest %016x", r.Seed, r.Digest)}
	for _, v := range r.Violations {
		comments = append(comments, fmt.Sprintf("%s at %v ms: %s", v.Invariant, instantMs(v.At), v.Detail))
	}
	if r.Unknown > 0 {
		comments = append(comments, fmt.Sprintf("%d checks were inconclusive", r.Unknown))
	}
	if err := writePlan(path, generated, comments); err != nil {
		return fmt.Errorf("could not save seed %d: %w", r.Seed, err)
	}
	if err := writeFindings(strings.TrimSuffix(path, planSuffix), r, failurePage); err != nil {
		return fmt.Errorf("seed %d: %w", r.Seed, err)
	}
	return nil
}

// writePlan writes comments, the commit of this binary, and the plan.
func writePlan(path string, p *plan.Plan, comments []string) error {
	var b strings.Builder
	for _, c := range comments {
		for line := range strings.Lines(c) {
			b.WriteString("# " + strings.TrimRight(line, "\n") + "\n")
		}
	}
	b.WriteString("# commit " + commitFact().Value + "\n")
	b.WriteString(p.String())
	return os.WriteFile(path, []byte(b.String()), 0o644)
}

// readPlan parses and validates a plan file.
func (s *Simulator) readPlan(path string) (*plan.Plan, error) {
	parsed, _, err := s.readPlanText(path)
	return parsed, err
}

// readPlanText also returns the text of the file.
func (s *Simulator) readPlanText(path string) (*plan.Plan, string, error) {
	file, err := textfile.ReadBytes(path, plan.MaxBytes)
	if err != nil {
		return nil, "", fmt.Errorf("could not read the plan: %w", err)
	}
	var parsed *plan.Plan
	written, err := textfile.DecodeWithComments(file)
	if err == nil {
		parsed, err = plan.Parse(written)
	}
	if err == nil {
		err = s.extensions.Check(parsed)
	}
	if err != nil {
		return nil, "", fmt.Errorf("%s: %w", path, err)
	}
	return parsed, written, nil
}

// loadPlan reads the plan that args names and enables its mutant. On failure it returns nil and the
// exit code.
func (p *runner) loadPlan(path string, args []string, withoutMutant bool) (loaded *plan.Plan, code int) {
	loaded, _, code = p.loadPlanText(path, args, withoutMutant)
	return loaded, code
}

// loadPlanText also returns the text of the file.
func (p *runner) loadPlanText(path string, args []string, withoutMutant bool) (loaded *plan.Plan, text string, code int) {
	if len(args) != 1 {
		return nil, "", p.FailUsage(path, cli.Usagef("specify exactly one plan FILE, as written by %s --save", p.path("run")))
	}
	loaded, text, err := p.readPlanText(args[0])
	if err != nil {
		return nil, "", p.Fail(path, err)
	}
	if withoutMutant {
		loaded.Mutant = ""
	}
	var c campaign
	err = p.resolveMutant(loaded.Mutant, &c)
	var usage cli.UsageError
	switch {
	case errors.As(err, &usage):
		return nil, "", p.FailUsage(path, err)
	case err != nil:
		return nil, "", p.Fail(path, err)
	}
	p.EnableMutant(c.mutant.ID)
	return loaded, text, cli.ExitOK
}
