package reach

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

// Selection chooses the branches of a report.
type Selection struct {
	MinRuns uint64 // a branch that fewer runs execute is rare
	Diff    *Diff  // if set, only the branches that it touches
	Package string // if set, only the branches of this package, such as core/raft
}

// Report is the reach of some runs. Its JSON form is the output of --output json.
type Report struct {
	Runs    uint64        `json:"runs"`
	CPU     time.Duration `json:"cpu_ns,omitempty"`
	MinRuns uint64        `json:"min_runs"`
	Since   string        `json:"since,omitempty"`

	Total    Summary      `json:"total"`
	Packages []Summary    `json:"packages"`
	Rare     []RareBranch `json:"rare"` // by runs, and then by position

	checkout *Checkout
}

// Summary counts the branches of a package, or of all.
type Summary struct {
	Package  string `json:"package,omitempty"`
	Branches int    `json:"branches"`
	Rare     int    `json:"rare"` // includes Never
	Never    int    `json:"never"`

	Statements         int `json:"statements"`
	ExecutedStatements int `json:"executed_statements"` // by any run
}

// RareBranch is a branch that fewer than Report.MinRuns runs executed.
type RareBranch struct {
	File string `json:"file"`
	Line int    `json:"line"`
	Runs uint64 `json:"runs"`
	Text string `json:"text"` // of that line

	branch Branch
}

// mutantBranch matches the first line of a branch that only a mutant takes.
var mutantBranch = regexp.MustCompile(`if mutant\.On\([^|]*\{\s*$|case mutant\.On`)

// Report returns the report of counts, which must be of this checkout's source.
func (c *Checkout) Report(counts *Counts, s Selection) (*Report, error) {
	r := &Report{Runs: counts.Runs, CPU: counts.CPU, MinRuns: s.MinRuns, Packages: []Summary{}, Rare: []RareBranch{}, checkout: c}
	if s.Diff != nil {
		r.Since = s.Diff.Revision
	}
	packages := map[string]Summary{}
	extents, err := c.extents(counts.Branches)
	if err != nil {
		return nil, err
	}
	for i, b := range extents {
		if b.Statements == 0 {
			continue
		}
		name, text, runs := path.Dir(b.File), c.lines[b.File][b.Start.Line-1], counts.Executed[i]
		isSelected := (s.Package == "" || s.Package == name) && (s.Diff == nil || s.Diff.touches(b))
		if !isSelected || mutantBranch.MatchString(text) {
			continue
		}
		r.Total, packages[name] = r.Total.with(b, runs, s.MinRuns), packages[name].with(b, runs, s.MinRuns)
		if runs < s.MinRuns {
			r.Rare = append(r.Rare, RareBranch{b.File, b.Start.Line, runs, strings.TrimSpace(text), b})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(packages)) {
		summary := packages[name]
		summary.Package = name
		r.Packages = append(r.Packages, summary)
	}
	slices.SortFunc(r.Rare, func(a, b RareBranch) int { return cmp.Or(cmp.Compare(a.Runs, b.Runs), comparePositions(a, b)) })
	return r, nil
}

func comparePositions(a, b RareBranch) int {
	return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line), cmp.Compare(a.branch.Start.Column, b.branch.Start.Column))
}

func (s Summary) with(b Branch, runs, minRuns uint64) Summary {
	s.Branches, s.Statements = s.Branches+1, s.Statements+b.Statements
	if runs < minRuns {
		s.Rare++
	}
	if runs == 0 {
		s.Never++
	} else {
		s.ExecutedStatements += b.Statements
	}
	return s
}

// Reach returns the share of the branches that are not rare.
func (s Summary) Reach() string {
	return fmt.Sprintf("%.1f%%", 100*float64(s.Branches-s.Rare)/float64(max(s.Branches, 1)))
}

// Headline returns the report's result as one sentence.
func (r *Report) Headline() string {
	runs, branches := fmt.Sprint(r.Runs, " runs"), "branches"
	if r.CPU > 0 {
		runs += fmt.Sprintf(" (%v CPU)", r.CPU.Round(100*time.Millisecond))
	}
	if r.Since != "" {
		branches += " that changed since " + r.Since
	}
	if r.Total.Branches == 0 {
		return "There are no " + branches + "."
	}
	return fmt.Sprintf("At least %d of %s execute %s of the %d %s. %d are rare, of which %d never ran.",
		r.MinRuns, runs, r.Total.Reach(), r.Total.Branches, branches, r.Total.Rare, r.Total.Never)
}

// WriteText writes the report for a terminal. The summary comes last, where a long list leaves it
// visible.
func (r *Report) WriteText(w io.Writer) error {
	var b strings.Builder
	if len(r.Rare) > 0 {
		b.WriteString("RUNS  BRANCH\n")
		for _, rare := range r.Rare {
			fmt.Fprintf(&b, "%4d  %s:%d: %s\n", rare.Runs, rare.File, rare.Line, rare.Text)
		}
		b.WriteString("\n")
	}
	if len(r.Packages) > 0 {
		table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
		fmt.Fprintln(table, "PACKAGE\tBRANCHES\tRARE\tNEVER\tREACH")
		for _, s := range r.Packages {
			fmt.Fprintf(table, "%s\t%d\t%d\t%d\t%s\n", s.Package, s.Branches, s.Rare, s.Never, s.Reach())
		}
		_ = table.Flush() // writes to memory
		b.WriteString("\n")
	}
	_, err := io.WriteString(w, b.String()+r.Headline()+"\n")
	return err
}

// WriteJSON writes the report as one line of JSON.
func (r *Report) WriteJSON(w io.Writer) error {
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	return encoder.Encode(r)
}
