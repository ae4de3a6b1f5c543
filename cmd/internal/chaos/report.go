package chaos

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strings"

	"barnabas/cmd/internal/cli"
	"barnabas/sim/page"
)

// report prints the outcome of a seed, and returns the exit code.
func (e *experiment) report(r *seedRun) (code int) {
	if r.isChecked() {
		row := struct {
			Seed uint64 `json:"seed"`
			*result
			Faults  map[string]int `json:"faults"`
			Seconds float64        `json:"seconds"`
			Windows map[string]int `json:"windows"`

			Untested []gap `json:"not_tested,omitempty"`
		}{r.seed, r.result, r.injected, r.took.Seconds(), r.windows, r.untested}
		details := fmt.Sprintf("; %s in %.0fs", cli.Pluralize(sum(r.injected), "fault"), r.took.Seconds())
		text := r.name() + ": " + r.result.format(&e.check, details)
		if r.err == nil {
			text += r.describeTried()
		}
		code = e.print(e.p, row, text, r.result.Verdict)
	} else {
		code = e.p.Fail(chaosPath, r.err)
	}
	return code
}

// writeFiles writes the page of a failure, and the JUnit XML.
func (e *experiment) writeFiles(runs []*seedRun) (err error) {
	last := runs[len(runs)-1]
	hasFailed := last.err != nil && (last.hasStarted || last.err == errInterrupted && len(runs) > 1)
	if last.hasPage() {
		err = last.writeTimeline()
	}
	if e.junitFile != "none" && (hasFailed || e.flags.Changed("junit")) {
		err = errors.Join(err, e.writeJUnit(runs))
	}
	return err
}

func (r *seedRun) hasPage() bool {
	return r.hasStarted && r.timeline != nil && r.err != errInterrupted && r.pageFile != "none"
}

// isViolated includes a stall.
func (r *seedRun) isViolated() bool {
	return r.isChecked() && exitCodes[r.result.Verdict] == cli.ExitViolation
}

// isChecked reports whether the seed has a verdict, and nothing else went wrong.
func (r *seedRun) isChecked() bool {
	_, isResult := errors.AsType[*result](r.err)
	return r.err == nil || isResult
}

const namesOnPage = `"client input" feeds the inputs, "the test" reads the results, and the host relay--01 is broker 1`

func (r *seedRun) writeTimeline() error {
	p := *r.timeline
	p.Heading, p.Command = fmt.Sprintf("barnabas chaos failed at seed %d", r.seed), r.repeatCommand()
	if !r.isViolated() {
		p.Heading = fmt.Sprintf("barnabas chaos was inconclusive at seed %d", r.seed)
	}
	p.Facts = append(p.Facts, page.Fact{Name: "Expected", Value: r.guarantees()})
	if r.result != nil {
		p.Facts = append(p.Facts, page.Fact{Name: "Records", Value: r.result.summary()})
	}
	if r.isViolated() {
		p.Cause, p.Bars = r.result.Cause, r.bars()
	}
	if found := r.reproduction; found.reruns > 0 {
		p.Facts = append(p.Facts, page.Fact{Name: "Reruns", Value: fmt.Sprintf("%d of %d failed", found.failures, found.reruns)})
	}
	p.Facts = append(p.Facts, page.Fact{Name: "Names", Value: namesOnPage})
	p.Listings = []page.Fact{{Name: "Details", Value: r.err.Error()}}
	var html bytes.Buffer
	if err := p.Write(&html); err != nil {
		return err
	}
	return os.WriteFile(r.pageFile, html.Bytes(), 0o666)
}

// writeJUnit writes one test for each seed that has run.
func (e *experiment) writeJUnit(runs []*seedRun) error {
	suite := page.JUnitSuite{Name: chaosPath}
	for _, r := range runs {
		test := page.JUnitCase{Class: "chaos." + e.guarantees(), Name: r.name(), Seconds: fmt.Sprintf("%.3f", r.took.Seconds())}
		if r.err != nil {
			first, _, _ := strings.Cut(r.err.Error(), "\n")
			message := &page.JUnitMessage{Message: first, Text: fmt.Sprintf("%v\n%s", r.err, r.repeatCommand())}
			if r.isViolated() {
				if r.result.Cause != "" {
					message.Message = r.result.Cause
					message.Text = "likely cause: " + r.result.Cause + "\n" + message.Text
				}
				test.Failure = message
			} else {
				test.Error = message
			}
		}
		suite.Add(test)
	}
	return suite.WriteFile(e.junitFile)
}
