package simulate

import (
	"cmp"
	"errors"
	"fmt"
	"runtime/debug"
	"strings"

	"barnabas/cmd/internal/cli"
	"barnabas/core/mutant"
	"barnabas/sim"
	"barnabas/sim/page"
)

const (
	// defaultPageFile is the default path of the HTML failure report. Each failure overwrites it.
	defaultPageFile = "barnabas-failure.html"

	noPage = "none"
)

const pageFlagUsage = "write an HTML report of the first failure to this `FILE`, or none (default: " +
	defaultPageFile + ", or none with --output json)"

// pagePath returns the path of the failure report, or "" if none is to be written.
func (p *runner) pagePath(requested string, asJSON bool) string {
	switch {
	case requested == noPage, requested == "" && asJSON:
		return ""
	default:
		return cmp.Or(requested, p.defaultPagePath)
	}
}

// failure is a run with a violation.
type failure struct {
	result  *sim.Result
	options sim.Options
	run     func(sim.Options) sim.Result // reruns it
	command string                       // command line that reruns it
	view    string                       // command line that opens it in the viewer
	mutant  mutant.Entry
}

// buildPage reruns the failure with tracing, up to the violation, and returns its report. If the
// rerun yields none, the report is built from the client history.
func (f *failure) buildPage() (*page.Page, error) {
	if len(f.result.Violations) == 0 {
		return nil, nil
	}
	o := f.options
	o.Page, o.UntilViolation, o.Twice = true, true, false
	again := f.run(o)
	failurePage := again.Page
	if failurePage == nil && len(f.result.Findings) > 0 {
		failurePage = page.FromFinding(f.result.History, &f.result.Findings[0])
	}
	if failurePage == nil {
		return nil, errors.New("no report was written: the failure did not reproduce")
	}
	failurePage.Command, failurePage.Facts = f.command, append(failurePage.Facts, page.Fact{Name: "Viewer", Value: f.view}, commitFact())
	if f.mutant.ID != mutant.None {
		failurePage.Facts = append(failurePage.Facts, page.Fact{Name: "Injected bug", Value: f.mutant.Name + ": " + f.mutant.Origin})
	}
	return failurePage, nil
}

func commitFact() page.Fact {
	return page.Fact{Name: "Commit", Value: describeCommit(debug.ReadBuildInfo)}
}

// describeCommit names the commit that the binary was built from, for reports and plans.
func describeCommit(read func() (*debug.BuildInfo, bool)) string {
	commit := strings.Replace(buildCommit(read), " and changes", ", with uncommitted changes", 1)
	return strings.Replace(commit, "unknown", "unknown (the binary has no version control information)", 1)
}

// pageForSeed returns the report for a failing seed if it will be written: for every failure with
// --save, and otherwise for the first one unless reports are disabled.
func (p *runner) pageForSeed(c *campaign, f *failure, isFirst bool) (*page.Page, error) {
	if c.save == "" && !(isFirst && p.pagePath(c.page, c.json) != "") {
		return nil, nil
	}
	return f.buildPage()
}

// writeFailurePage writes the report and logs its summary. A write error is returned only if the
// user requested the file.
func (p *runner) writeFailurePage(requested, path string, failurePage *page.Page) error {
	if path == "" || failurePage == nil {
		return nil
	}
	if err := writePage(path, failurePage); err != nil {
		if requested != "" {
			return err
		}
		p.Logf("%v", err)
	}
	p.Logf("%s", cli.EscapeControls(failurePage.Sentence()))
	p.Logf("failure report: %s", path)
	return nil
}

func writePage(path string, failurePage *page.Page) error {
	if err := writeFile(path, failurePage.Write); err != nil {
		return fmt.Errorf("could not write the report: %w", err)
	}
	return nil
}

// reportFailureWithoutMutant writes the report of a mutation trial's seed that also fails without
// the mutant. No mutant may be enabled.
func (p *runner) reportFailureWithoutMutant(m *mutationCampaign, e mutant.Entry, seed uint64) {
	o, plain := m.optionsFor(e, seed), m.campaign
	plain.profile, plain.mutant = o.Profile, mutant.Entry{}
	failing := failure{result: &p.runSeedGuarded(o).result, options: o, run: p.RunSeed, command: plain.replayCommand(p.simInvocation(), seed)}
	failing.view = plain.viewCommand(p.simInvocation(), seed)
	failurePage, err := failing.buildPage()
	if err == nil {
		err = p.writeFailurePage("", p.defaultPagePath, failurePage)
	}
	if err != nil {
		p.Logf("%s: %v", mutationPath, err)
	}
}
