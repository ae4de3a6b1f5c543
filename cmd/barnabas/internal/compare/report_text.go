package compare

import (
	_ "embed"
	"fmt"
	"html/template"
	"slices"
	"strings"
	"text/tabwriter"

	"barnabas/cmd/barnabas/internal/cli"
)

// tableRow is one metric of one arm. Only the first row of a metric has its title.
type tableRow struct{ Metric, Arm, Mean, Difference, Interval, Verdict string }

func (r *Report) table() (rows []tableRow) {
	for _, m := range metrics {
		if m.omitsZero && !slices.ContainsFunc(r.Arms, func(a ArmReport) bool { return a.Metrics[m.Name].Mean != 0 }) {
			continue
		}
		signed := func(value float64) string {
			if value > 0 {
				return "+" + m.Format(value)
			}
			return m.Format(value)
		}
		for _, arm := range r.Arms {
			summary := arm.Metrics[m.Name]
			row, d := tableRow{Arm: cli.EscapeControls(arm.Name), Mean: m.Format(summary.Mean)}, summary.Difference
			if d == nil {
				row.Metric = m.Title
			} else {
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

// notes returns the sentences below the table.
func (r *Report) notes() []string {
	notes := []string{fmt.Sprintf("Means of %s. Availability is the share of batches that were acknowledged within %v.",
		cli.Pluralize(r.Seeds, "seed"), r.Load.Deadline)}
	if r.MissingSeeds > 0 {
		notes = append(notes, fmt.Sprintf("Incomplete: %d of %d seeds have not run yet.", r.MissingSeeds, r.Seeds+r.MissingSeeds))
	}
	for i, arm := range r.Arms {
		differs := func(m Metric) bool {
			verdict := arm.Metrics[m.Name].Difference.Verdict
			return verdict == verdictHigher || verdict == verdictLower
		}
		switch {
		case i == 1 && r.Seeds < minSeeds:
			notes = append(notes, fmt.Sprintf("A comparison needs at least %d seeds.", minSeeds))
		case i > 0 && r.Seeds >= minSeeds && !slices.ContainsFunc(metrics, differs):
			notes = append(notes, fmt.Sprintf("These seeds show no difference between %q and %q.", r.Arms[0].Name, arm.Name))
		}
		notes = append(notes, r.warnings(&arm)...)
	}
	return notes
}

func (r *Report) warnings(arm *ArmReport) (warnings []string) {
	add := func(seeds int, what, rest string) {
		if seeds > 0 {
			warnings = append(warnings, fmt.Sprintf("%q %s in %s%s", arm.Name, what, cli.Pluralize(seeds, "seed"), rest))
		}
	}
	add(arm.SeedsBehindAtEnd, "was still behind when the load and its faults ended", ", so its latencies depend on --duration.")
	add(arm.SeedsWithLoss, "lost acknowledged records", ".")
	add(arm.SeedsWithViolation, "violated a guarantee", fmt.Sprintf(". Seed %d: %s", arm.WorstSeed, cli.EscapeControls(arm.Violation)))
	if r.exceedsDisks(&arm.Arm) {
		warnings = append(warnings, fmt.Sprintf("The load exceeds the disk bandwidth of %q, which cannot sustain it.", arm.Name))
	}
	return warnings
}

// exceedsDisks reports whether the arm can take the load only for as long as its memory lasts.
func (r *Report) exceedsDisks(a *Arm) bool {
	busiest := (r.Load.Partitions*a.replicationFactor() + a.Brokers - 1) / a.Brokers // replicas on one broker
	return int64(r.Load.Rate)*int64(r.Load.RecordBytes)*int64(busiest) > int64(a.DiskBandwidth)*int64(r.Load.Partitions)
}

// Text returns the report for a terminal.
func (r *Report) Text() string {
	var padded, b strings.Builder
	w := tabwriter.NewWriter(&padded, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "METRIC\tARM\tMEAN\tDIFFERENCE\t95% INTERVAL\tVERDICT")
	for _, row := range r.table() {
		fmt.Fprintln(w, strings.Join([]string{row.Metric, row.Arm, row.Mean, row.Difference, row.Interval, row.Verdict}, "\t"))
	}
	fmt.Fprintf(w, "\n%s\n\nARM\tWORST SEED\tOPEN WITH\n", strings.Join(r.notes(), "\n"))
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
	var b strings.Builder
	err = t.Execute(&b, map[string]any{"Report": r, "Rows": r.table(), "Notes": r.notes(), "Plots": template.HTML(plots)})
	return b.String(), err
}
