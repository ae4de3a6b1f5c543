package campaign

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"strings"
	"text/tabwriter"

	"barnabas/sim/page"
)

const comparisonNote = "A seed diverged if the variant changed its run. Availability is a mean, and the rest are medians."

// summaryTable returns a header and a row for each variant.
func (c *Comparison) summaryTable() [][]string {
	header := []string{"variant", "diverged", "violated"}
	for _, m := range comparedMetrics {
		header = append(header, m.title)
	}
	rows := [][]string{append(header, "first violations")}
	for _, v := range c.Variants {
		row := []string{v.Name, fmt.Sprint(v.Diverged), fmt.Sprintf("%d of %d", v.Violated, c.Seeds)}
		for _, m := range v.Metrics {
			row = append(row, m.orDash(m.metric.format(m.Value)))
		}
		rows = append(rows, append(row, cmp.Or(byCount(v.Violations), "none")))
	}
	return rows
}

// pairedTable returns a header and a row for each metric of each variant other than the baseline.
func (c *Comparison) pairedTable() [][]string {
	rows := [][]string{{"variant", "metric", "seeds", "lower", "higher", "median change"}}
	for _, v := range c.Variants[1:] {
		for _, m := range v.Metrics {
			rows = append(rows, []string{
				v.Name, m.metric.title, fmt.Sprint(m.Seeds), fmt.Sprint(m.Lower), fmt.Sprint(m.Higher),
				m.orDash(formatChange(m.MedianChange)),
			})
		}
	}
	return rows
}

func formatChange(change float64) string {
	if math.Abs(change) < 0.0005 {
		return "0.0%"
	}
	return fmt.Sprintf("%+.1f%%", 100*change)
}

func (m *MetricResult) orDash(text string) string {
	if m.Seeds == 0 {
		return "-"
	}
	return text
}

// WriteText writes each variant's report, and then the tables, for a terminal.
func (c *Comparison) WriteText(w io.Writer) error {
	var b strings.Builder
	for _, v := range c.Variants {
		fmt.Fprintf(&b, "== variant %s\n", printable(v.Name))
		_ = v.Report.WriteText(&b) // a strings.Builder does not fail
		b.WriteString("\n")
	}
	fmt.Fprintf(&b, "== comparison of %d seeds\n%s\n%s\n", c.Seeds, comparisonNote, formatTable(c.summaryTable()))
	fmt.Fprintf(&b, "Seed by seed, against %s:\n%s", printable(c.Variants[0].Name), formatTable(c.pairedTable()))
	_, err := io.WriteString(w, b.String())
	return err
}

func formatTable(rows [][]string) string {
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	for i, row := range rows {
		for k := range row {
			if row[k] = printable(row[k]); i == 0 {
				row[k] = strings.ToUpper(row[k])
			}
		}
		fmt.Fprintln(w, strings.Join(row, "\t"))
	}
	_ = w.Flush() // a strings.Builder does not fail
	return b.String()
}

// WriteJSON writes the comparison as one line of JSON.
func (c *Comparison) WriteJSON(w io.Writer) error { return writeJSONLine(w, c) }

// WriteJUnit writes a JUnit XML file with a suite for each variant.
func (c *Comparison) WriteJUnit(w io.Writer) error {
	var suites []page.JUnitSuite
	for _, v := range c.Variants {
		suites = append(suites, v.Report.junitSuite())
	}
	return page.WriteJUnit(w, suites...)
}
