package chaos

import (
	"fmt"
	"strings"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/sim/delivery"
)

// result is the outcome of a check. As an error, it reports the violations.
type result struct {
	delivery.Counts
	Violations []delivery.Violation `json:"violations"`
	Notes      []string             `json:"notes"` // possible causes
}

// maxShownViolations limits the violations of each kind in text. JSON has all of them.
const maxShownViolations = 5

var kinds = []delivery.Kind{delivery.Lost, delivery.Duplicated, delivery.Reordered, delivery.Unexpected}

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
		if n := r.count(kind); n > 0 {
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
	if len(r.Violations) == 0 {
		return fmt.Sprintf("%s holds: %s%s\n", c.guarantees(), r.summary(), details)
	}
	return fmt.Sprintf("%s is violated: %s%s\n%s\n", c.guarantees(), r.summary(), details, indent(r.Error()))
}

func indent(text string) string { return "  " + strings.ReplaceAll(text, "\n", "\n  ") }
