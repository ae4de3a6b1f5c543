package compare

import (
	_ "embed"
	"fmt"
	"html/template"
	"slices"
	"strings"
	"text/tabwriter"

	"barnabas/cmd/internal/cli"
)

// tableRow is one metric of one arm. Only the first row of a metric has its title.
type tableRow struct{ Metric, Arm, Mean, Difference, Interval, Verdict string }

func (r *Report) table() (rows []tableRow) {
	for _, m := range metrics {
		if m.omitsZero && !r.isEverNonzero(m) {
			continue
		}
		signed := func(value float64) string {
			if value > 0 {
				return "+" + m.Format(value)
			}
			return m.Format(value)
		}
		for i, arm := range r.Arms {
			summary := arm.Metrics[m.Name]
			row, d := tableRow{Arm: cli.EscapeControls(arm.Name), Mean: m.Format(summary.Mean)}, summary.Difference
			if i == 0 {
				row.Metric = m.Title
			}
			if d != nil {
				row.Difference, row.Verdict = signed(d.Mean), d.Verdict
			}
			if d != nil && d.Interval != nil {
				row.Interval = signed(d.Interval[0]) + " to " + signed(d.Interval[1])
			}
			rows = append(rows, row)
		}
	}
	return rows
}

// notes returns the sentences below the table, except for the capacities.
func (r *Report) notes() []string {
	deadline := r.Load.Deadline.String()
	if slices.ContainsFunc(r.Arms, func(a ArmReport) bool { return a.Load.Deadline != r.Load.Deadline }) {
		deadline = "their own deadline"
	}
	notes := []string{fmt.Sprintf("Means of %s. Availability is the share of sends that were acknowledged within %s.",
		cli.Pluralize(r.Seeds, "seed"), deadline)}
	if r.MissingSeeds > 0 {
		notes = append(notes, fmt.Sprintf("Incomplete: %d of %d seeds have not run yet.", r.MissingSeeds, r.Seeds+r.MissingSeeds))
	}
	for i, arm := range r.Arms {
		differs := func(m Metric) bool {
			verdict := arm.Metrics[m.Name].Difference.Verdict
			return verdict == verdictHigher || verdict == verdictLower
		}
		switch baseline := r.baselineOf(i); {
		case i == 1 && r.Seeds < minSeeds:
			notes = append(notes, fmt.Sprintf("A comparison needs at least %d seeds.", minSeeds))
		case i != baseline && r.Seeds >= minSeeds && !slices.ContainsFunc(metrics, differs):
			notes = append(notes, fmt.Sprintf("These seeds show no difference between %q and %q.", r.Arms[baseline].Name, arm.Name))
		}
		if r.Sweep == nil && arm.LimitedBy != "" {
			notes = append(notes, fmt.Sprintf("%q was limited by: %s.", arm.Name, arm.LimitedBy))
		}
		notes = append(notes, arm.warnings()...)
	}
	if i := slices.IndexFunc(r.Arms, func(a ArmReport) bool { return a.Controllers > 0 && len(a.Load.Faults) > 0 }); i >= 0 {
		notes = append(notes, fmt.Sprintf("Plans and the viewer number the dedicated controllers first, so broker=1 of %q is their broker %d.",
			r.Arms[i].Name, r.Arms[i].Controllers+1))
	}
	return notes
}

func (a *ArmReport) warnings() (warnings []string) {
	add := func(seeds int, what, rest string) {
		if seeds > 0 {
			warnings = append(warnings, fmt.Sprintf("%q %s in %s%s", a.Name, what, cli.Pluralize(seeds, "seed"), rest))
		}
	}
	add(a.SeedsBehindAtEnd, "was still behind when the load ended", ", so its latencies, pauses and availability can depend on --duration.")
	add(a.SeedsFallingBehind, "had producers, followers or consumers whose backlog kept growing", ".")
	add(a.SeedsWithTimeouts, "had requests that timed out", fmt.Sprintf(", so its outages depend on the request timeout of %v.", a.RequestTimeout))
	add(a.SeedsWithExpiry, "gave up records at the delivery timeout", ".")
	add(a.SeedsWithLoss, "lost acknowledged records", ".")
	add(a.SeedsWithViolation, "violated a guarantee", fmt.Sprintf(". Seed %d: %s", a.WorstSeed, cli.EscapeControls(a.Violation)))
	if a.exceedsDisks() {
		warnings = append(warnings, fmt.Sprintf("The load exceeds the disk bandwidth of %q, which cannot sustain it.", a.Name))
	}
	if a.exceedsMembers() {
		warnings = append(warnings, fmt.Sprintf("The load exceeds what a member of %q can process, so its lag keeps growing.", a.Name))
	}
	return warnings
}

// Text returns the report for a terminal.
func (r *Report) Text() string {
	var padded, b strings.Builder
	w := tabwriter.NewWriter(&padded, 0, 0, 2, ' ', 0)
	if r.Sweep != nil {
		rows := r.sweepTable()
		fmt.Fprintln(w, strings.ToUpper(strings.Join(rows[0], "\t")))
		for _, row := range rows[1:] {
			fmt.Fprintln(w, strings.Join(row, "\t"))
		}
	} else {
		fmt.Fprintln(w, "METRIC\tARM\tMEAN\tDIFFERENCE\t95% INTERVAL\tVERDICT")
		for _, row := range r.table() {
			fmt.Fprintln(w, strings.Join([]string{row.Metric, row.Arm, row.Mean, row.Difference, row.Interval, row.Verdict}, "\t"))
		}
	}
	fmt.Fprintf(w, "\n%s\n\nARM\tWORST SEED\tOPEN WITH\n", strings.Join(append(r.capacityNotes(), r.notes()...), "\n"))
	for _, arm := range r.Arms {
		fmt.Fprintf(w, "%s\t%d\t%s\n", cli.EscapeControls(arm.Name), arm.WorstSeed, arm.ViewCommand)
	}
	w.Flush()
	for line := range strings.Lines(padded.String()) {
		b.WriteString(strings.TrimRight(line, " \n") + "\n")
	}
	return b.String()
}

//go:embed report.html
var pageTemplate string

func (r *Report) page(plots string) (string, error) {
	t, err := template.New("").Parse(pageTemplate)
	if err != nil {
		return "", err
	}
	data := map[string]any{"Report": r, "Rows": r.table(), "Notes": r.notes(), "Plots": template.HTML(plots)}
	data["Capacities"] = r.capacityNotes()
	if r.Sweep != nil {
		data["Points"] = r.sweepTable()
	}
	var b strings.Builder
	err = t.Execute(&b, data)
	return b.String(), err
}
