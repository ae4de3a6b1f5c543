//go:build linux

package main

import (
	"fmt"
	"html"
	"math"
	"slices"
	"strings"
)

const enduranceChartFile = "endurance.svg"

// enduranceRounds returns the last round of each system that has one for the row.
func enduranceRounds(results []result, id string) (rounds []result) {
	for _, r := range results {
		if r.Row == id {
			rounds = append(slices.DeleteFunc(rounds, func(old result) bool { return old.System == r.System }), r)
		}
	}
	slices.SortStableFunc(rounds, func(a, b result) int { return strings.Compare(b.System, a.System) })
	return rounds
}

func systemTitle(name string) string {
	if name == fsync {
		return "Barnabas"
	}
	return name
}

// formatEndurance returns the section on the endurance loads, with a line for each load and system.
func formatEndurance(results []result) (text string) {
	for _, l := range enduranceLoads {
		name := l.name
		for _, r := range enduranceRounds(results, l.id) {
			text += fmt.Sprintf("| %s | %s | %s |\n", name, systemTitle(r.System), enduranceCells(r))
			name = ""
		}
	}
	if text == "" {
		return ""
	}
	machine := ""
	for _, r := range find(results, enduranceSet, "") {
		machine = r.Machine + "\n"
	}
	return "\n### Endurance\n\n" + machine + fmt.Sprintf(
		"| Load | Broker | p50, ms | p99 | p99.9 | p99.99 | Seconds above %d ms | Memory, MB |\n", stallMillis) +
		"|---|---|--:|--:|--:|--:|--:|--:|\n" + strings.ReplaceAll(text, "|  |", "| |")
}

func enduranceCells(r result) string {
	s := r.Series
	switch {
	case r.hasFailed() || s == nil:
		return "failed | | | | |"
	case r.isCold():
		return "not warm | | | | |"
	}
	var cells []string
	for _, p := range []float64{50, 99, 99.9, 99.99} {
		cells = append(cells, formatNumber(s.Delivery[slices.Index(percentiles, p)]))
	}
	stalls := fmt.Sprintf("%d of %d", s.stalls(), len(s.Highest))
	if r.wasBusy() {
		stalls += " †"
	}
	// The highest values of the second and the last fifth show a trend without the start.
	fifth := max(len(s.Memory)/5, 1)
	early, late := s.Memory[:min(2*fifth, len(s.Memory))], s.Memory[len(s.Memory)-fifth:]
	return strings.Join(append(cells, stalls, formatNumber(slices.Max(early))+" → "+formatNumber(slices.Max(late))), " | ")
}

// The size of a plot, and the range of its logarithmic latency axis in milliseconds.
const (
	plotWidth, plotHeight       = 370, 130
	lowestMillis, highestMillis = 0.1, 1000.0
)

// plot draws curves at a position of the chart.
type plot struct {
	left, top float64
	svg       *strings.Builder
}

func (p plot) y(millis float64) float64 {
	share := math.Log(min(max(millis, lowestMillis), highestMillis)/lowestMillis) / math.Log(highestMillis/lowestMillis)
	return p.top + plotHeight*(1-share)
}

func (p plot) label(x, y float64, anchor, color, text string) {
	fmt.Fprintf(p.svg, `<text x="%.0f" y="%.0f" text-anchor="%s" fill="%s">%s</text>`+"\n", x, y, anchor, color, html.EscapeString(text))
}

// axes draws the grid. The ticks are the labels of the horizontal axis, at equal distances.
func (p plot) axes(ticks ...string) {
	for millis := lowestMillis; millis <= highestMillis; millis *= 10 {
		fmt.Fprintf(p.svg, `<path d="M%.0f %.0fh%d" stroke="#ddd"/>`, p.left, p.y(millis), plotWidth)
		p.label(p.left-4, p.y(millis)+4, "end", "#555", fmt.Sprint(millis))
	}
	for i, tick := range ticks {
		p.label(p.left+float64(i*plotWidth)/float64(len(ticks)-1), p.top+plotHeight+16, "middle", "#555", tick)
	}
}

// curve draws latencies. position maps an index to a share of the width.
func (p plot) curve(color string, millis []float64, position func(int) float64) {
	var points []string
	for i, value := range millis {
		points = append(points, fmt.Sprintf("%.1f,%.1f", p.left+plotWidth*position(i), p.y(value)))
	}
	fmt.Fprintf(p.svg, `<polyline points="%s" fill="none" stroke="%s"/>`+"\n", strings.Join(points, " "), color)
}

// drawEndurance draws each load's latency over time and by percentile, or returns "" without results.
func drawEndurance(results []result) string {
	const width, rowHeight, deviceColor = 880, 190, "#777"
	colors := map[string]string{fsync: "#2b7bba", kafka: "#d9772b", replicated: "#3a9a5c"}
	byPercentile := func(i int) float64 { return -math.Log10(1-percentiles[i]/100) / 4 }
	var svg strings.Builder
	top := 70.0
	for _, l := range enduranceLoads {
		rounds := filter(enduranceRounds(results, l.id), func(r result) bool { return r.Series != nil && !r.isCold() })
		if len(rounds) == 0 {
			continue
		}
		overTime, distribution := plot{44, top, &svg}, plot{480, top, &svg}
		seconds := len(rounds[0].Series.Highest)
		overTime.label(overTime.left, top-12, "start", "#222", l.name)
		overTime.axes("0", fmt.Sprint(seconds/2, " s"), fmt.Sprint(seconds, " s"))
		distribution.axes("", "p90", "p99", "p99.9", "p99.99")
		distribution.curve(deviceColor, rounds[0].Series.Device, byPercentile)
		legend := distribution.left + plotWidth
		distribution.label(legend, top-12, "end", deviceColor, "the idle device's sync")
		legend -= 150
		for _, r := range slices.Backward(rounds) {
			color, ok := colors[r.System]
			if !ok { // an earlier binary
				color = "#9b59b6"
			}
			overTime.curve(color, r.Series.Highest, func(i int) float64 { return float64(i+1) / float64(len(r.Series.Highest)) })
			distribution.curve(color, r.Series.Delivery, byPercentile)
			distribution.label(legend, top-12, "end", color, systemTitle(r.System))
			legend -= 80
		}
		top += rowHeight
	}
	if svg.Len() == 0 {
		return ""
	}
	header := plot{svg: &svg}
	header.label(44+plotWidth/2, 24, "middle", "#222", "The highest latency of each second, in ms")
	header.label(480+plotWidth/2, 24, "middle", "#222", "Latency by percentile, in ms")
	return fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%.0f" viewBox="0 0 %[1]d %.0[2]f" font-family="sans-serif" font-size="13">
<rect width="100%%" height="100%%" fill="#fff"/>
%s</svg>
`, width, top-30, svg.String())
}
