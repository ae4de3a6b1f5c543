//go:build linux

package main

import (
	"fmt"
	"html"
	"math"
	"os"
	"path/filepath"
	"strings"
)

// The generated part of a page lies between these lines.
const (
	pageBegin = "<!-- begin of generated results -->\n"
	pageEnd   = "<!-- end of generated results -->\n"
)

const chartFile = "performance.svg"

// writePage replaces the generated part of a Markdown file, and writes the chart beside it.
func writePage(path string, results []result) error {
	// The page shows only the first and the last of the passes of lagging groups.
	results = filter(results, func(r result) bool { return r.Row != "lagging-3" })
	generated := fmt.Sprintf("![The column Lead of the first table as a chart](%s)\n\n%s", chartFile, formatComparison(results))
	if chart := drawEndurance(results); chart != "" {
		const heading = "### Endurance\n\n"
		image := fmt.Sprintf("![Latency over time and by percentile](%s)\n\n", enduranceChartFile)
		generated = strings.Replace(generated, heading, heading+image, 1)
		if err := os.WriteFile(filepath.Join(filepath.Dir(path), enduranceChartFile), []byte(chart), 0o644); err != nil {
			return err
		}
	}
	if err := replaceGenerated(path, generated); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(filepath.Dir(path), chartFile), []byte(drawChart(filter(results, result.isOnDisk))), 0o644)
}

// replaceGenerated replaces the generated part of a Markdown file.
func replaceGenerated(path, generated string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	head, rest, _ := strings.Cut(string(text), pageBegin)
	_, foot, ok := strings.Cut(rest, pageEnd)
	if !ok {
		return fmt.Errorf("%s lacks the lines %q and %q", path, pageBegin, pageEnd)
	}
	return os.WriteFile(path, []byte(head+pageBegin+"\n"+generated+"\n"+pageEnd+foot), 0o644)
}

// drawChart draws the lead over Kafka with both brokers' defaults, on a logarithmic axis.
func drawChart(results []result) string {
	const width, top, lineHeight, labelsEnd, valuesEnd = 860, 60, 26, 370, 420
	const lowest, highest, axisStart, perDoubling = 0.25, 8.0, 440, 80
	x := func(factor float64) float64 {
		return axisStart + perDoubling*math.Log2(min(max(factor, lowest), highest)/lowest)
	}
	label := func(x float64, y int, anchor, text string) string {
		return fmt.Sprintf(`<text x="%.0f" y="%d" text-anchor="%s">%s</text>`+"\n", x, y, anchor, html.EscapeString(text))
	}
	bars, y := "", top
	for _, r := range namedRows {
		s := lead(find(results, r.id, fsync), find(results, r.id, kafka), r.metric)
		if s.n == 0 {
			continue
		}
		color := "#2b7bba"
		if !isConclusive(s) {
			color = "#a0a7ae"
		} else if s.median < 1 {
			color = "#d9772b"
		}
		bars += label(labelsEnd, y+17, "end", fmt.Sprintf("%s, %s", r.name, r.metric))
		bars += label(valuesEnd, y+17, "end", formatNumber(s.median)+"×")
		bars += fmt.Sprintf(`<path d="M%.0f %dH%.0f" stroke="%s" stroke-width="16"/>`, x(1), y+13, x(s.median), color)
		bars += fmt.Sprintf(`<path d="M%.0f %dH%.0f" stroke="#222"/>`+"\n", x(s.low), y+13, x(s.high))
		y += lineHeight
	}
	axis := label(x(1)-10, 24, "end", "← Kafka is better") + label(x(1)+10, 24, "start", "Barnabas is better →")
	for factor := lowest; factor <= highest; factor *= 2 {
		axis += fmt.Sprintf(`<path d="M%.0f %dV%d" stroke="#ddd"/>`, x(factor), top, y)
		axis += label(x(factor), top-8, "middle", fmt.Sprint(factor, "×"))
	}
	axis += label(x(highest), y+22, "end", "Bars are medians, and lines span the rounds. Gray is inconclusive.")
	return fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" viewBox="0 0 %[1]d %[2]d" font-family="sans-serif" font-size="13">
<rect width="100%%" height="100%%" fill="#fff"/>
%s%s</svg>
`, width, y+36, axis, bars)
}
