package chaos

import (
	"fmt"
	"strings"

	"barnabas/cmd/internal/cli"
	"barnabas/sim/delivery"
)

// verdict is the outcome of a check.
type verdict string

const (
	holds        verdict = "holds"
	violated     verdict = "violated"
	inconclusive verdict = "inconclusive"
	stalled      verdict = "stalled" // the service has not resumed after the faults of barnabas chaos
)

var exitCodes = map[verdict]int{
	holds: cli.ExitOK, violated: cli.ExitViolation, stalled: cli.ExitViolation, inconclusive: cli.ExitFailure,
}

// result is the outcome of a check. As an error, it reports the violations and the notes.
type result struct {
	delivery.Counts
	Violations []delivery.Violation `json:"violations"`
	Notes      []string             `json:"notes"` // what could not be checked
	Verdict    verdict              `json:"verdict"`
	Cause      string               `json:"cause,omitempty"` // the likely one, and its usual fix

	pending int    // the inputs that lack outputs, but may not be lost
	doubt   string // the note that has made the verdict inconclusive
}

func newResult(found *snapshot) *result {
	return &result{
		Counts:     delivery.Counts{Inputs: found.input.count, Outputs: found.output.count, Matched: found.matched},
		Violations: []delivery.Violation{}, Notes: []string{}, Verdict: holds,
	}
}

func (r *result) addViolations(all ...delivery.Violation) {
	if len(all) > 0 {
		r.Violations, r.Verdict = append(r.Violations, all...), violated
	}
}

// addDoubt rules out a pass, unless the reason is "".
func (r *result) addDoubt(doubt, reason string) {
	if reason == "" {
		return
	}
	r.Notes = append(r.Notes, doubt+": "+reason)
	if r.Verdict == holds {
		r.Verdict, r.doubt = inconclusive, doubt+": "+reason
	}
}

// missing counts the problems that further outputs could resolve.
func (r *result) missing() int { return r.pending + r.count(delivery.Lost) + r.count(failedCheck) }

// maxShownViolations limits the violations of each kind in text. JSON has all of them.
const maxShownViolations = 5

var kinds = []delivery.Kind{delivery.Lost, delivery.Duplicated, delivery.Reordered, delivery.Unexpected, failedCheck}

func (r *result) count(kind delivery.Kind) (n int) {
	for _, v := range r.Violations {
		if v.Kind == kind {
			n++
		}
	}
	return n
}

// summary counts the records, as in "600 inputs, 603 outputs, 3 duplicated".
func (r *result) summary() string {
	parts := []string{cli.Pluralize(r.Inputs, "input"), cli.Pluralize(r.Outputs, "output")}
	for _, kind := range kinds {
		if n := r.count(kind); n > 0 && kind != failedCheck {
			parts = append(parts, fmt.Sprint(n, " ", kind))
		}
	}
	return strings.Join(parts, ", ")
}

// Error returns one line for each violation that is shown, and for each note.
func (r *result) Error() string {
	var lines []string
	for _, kind := range kinds {
		n := 0
		for _, v := range r.Violations {
			if v.Kind == kind {
				if n++; n <= maxShownViolations {
					lines = append(lines, v.Message)
				}
			}
		}
		if n > maxShownViolations {
			lines = append(lines, fmt.Sprintf("and %d more %s", n-maxShownViolations, kind))
		}
	}
	for _, note := range r.Notes {
		lines = append(lines, "note: "+note)
	}
	return strings.Join(lines, "\n")
}

// format returns a line with the verdict and the summary, and the violations below it.
func (r *result) format(c *check, details string) string {
	statement := fmt.Sprintf("%s is %s", c.guarantees(), r.Verdict)
	switch r.Verdict {
	case holds:
		statement = c.guarantees() + " holds"
	case stalled:
		statement = "the service has stalled"
	}
	text := fmt.Sprintf("%s: %s%s\n", statement, r.summary(), details)
	if r.Cause != "" {
		text += "  likely cause: " + r.Cause + "\n"
	}
	if lines := r.Error(); lines != "" {
		text += indent(lines) + "\n"
	}
	return text
}

func indent(text string) string { return "  " + strings.ReplaceAll(text, "\n", "\n  ") }
