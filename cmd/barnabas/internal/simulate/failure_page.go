package main

import (
	"cmp"
	"errors"
	"fmt"

	"barnabas/core/mutant"
	"barnabas/sim"
	"barnabas/sim/page"
)

const (
	// pageFile is where the page about a failure goes when nobody says where. The next failure replaces it.
	pageFile = "barnabas-failure.html"

	noPage = "none"
)

const pictureFlag = "write the page about the first failure to this `FILE`, for a browser; none writes none (default: " +
	pageFile + ", and none with --output json)"

// pictured returns where the page goes, or "" if it goes nowhere.
func (p *runner) pictured(asked string, asJSON bool) string {
	switch {
	case asked == noPage, asked == "" && asJSON:
		return ""
	default:
		return cmp.Or(asked, p.pageFile)
	}
}

// failure is a run that found something.
type failure struct {
	result  *sim.Result
	options sim.Options
	run     func(sim.Options) sim.Result // runs it again
	command string                       // the same for people
	mutant  mutant.Entry
}

// page returns the page about a failure. The run is done again for it, up to the violation, and written down. Where nothing was written
// down, the page shows what clients saw.
func (f *failure) page() (*page.Page, error) {
	if len(f.result.Violations) == 0 {
		return nil, nil
	}
	o := f.options
	o.Page, o.UntilViolation, o.Twice = true, true, false
	again := f.run(o)
	shown := again.Page
	if shown == nil && len(f.result.Findings) > 0 {
		shown = page.OfFinding(f.result.History, &f.result.Findings[0])
	}
	if shown == nil {
		return nil, errors.New("there is no page about the failure: it did not happen again")
	}
	shown.Command = f.command
	if f.mutant.ID != mutant.None {
		shown.Facts = append(shown.Facts, page.Fact{Name: "Bug that was put in", Value: f.mutant.Name + ": " + f.mutant.Origin})
	}
	return shown, nil
}

// pageOf returns the page about a failing seed of a campaign, if somebody gets it: the first one's does somebody mostly, and each one's
// where plans are saved.
func (p *runner) pageOf(c *campaign, f *failure, isFirst bool) (*page.Page, error) {
	if c.save == "" && !(isFirst && p.pictured(c.picture, c.json) != "") {
		return nil, nil
	}
	return f.page()
}

// showFailure writes the page about a failure, and says what it says. A file that nobody has asked for may fail.
func (p *runner) showFailure(asked, path string, shown *page.Page) error {
	if path == "" || shown == nil {
		return nil
	}
	if err := writePage(path, shown); err != nil {
		if asked != "" {
			return err
		}
		p.say("%v", err)
	}
	p.say("%s", shown.Sentence())
	p.say("%s shows how it came to that", path)
	return nil
}

func writePage(path string, shown *page.Page) error {
	if err := writeFile(path, shown.Write); err != nil {
		return fmt.Errorf("could not write the picture: %w", err)
	}
	return nil
}
