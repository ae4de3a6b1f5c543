package compare

import (
	"fmt"
	"html"
	"math"
	"slices"
	"strings"

	"barnabas/cmd/internal/cli"
)

// The size of a chart, and the edges of the area within its axes.
const (
	chartWidth, chartHeight = 480, 260
	plotLeft, plotRight     = 64, 456
	plotTop, plotBottom     = 36, 216
)

// chart is a line chart with a line for each arm.
type chart struct {
	title, xTitle string
	x, y          axis
	lines         [][]point
	marks         []mark
	level         *tick // a horizontal line, or nil
}

// mark is a vertical line at a fault.
type mark struct {
	tick
	color string
}

type point struct{ x, y float64 }

// axis reaches from its first tick to its last.
type axis []tick

type tick struct {
	value float64
	label string
}

func (a axis) scale(value, from, to float64) float64 {
	return from + (to-from)*(value-a[0].value)/(a[len(a)-1].value-a[0].value)
}

// linearAxis returns round ticks from 0 to at least high, which must be positive.
func linearAxis(high float64, format func(float64) string) (a axis) {
	const maxSteps = 6
	step := math.Pow(10, math.Floor(math.Log10(high/maxSteps)))
	for _, factor := range []float64{2, 2.5, 2} {
		if high/step > maxSteps {
			step *= factor
		}
	}
	for i := range int(math.Ceil(high/step)) + 1 {
		a = append(a, tick{float64(i) * step, format(float64(i) * step)})
	}
	return a
}

// logAxis returns the decades around lines whose y values are logarithms, with 2 and 5 if they fit.
func logAxis(lines [][]point, format func(float64) string) (a axis) {
	low, high := yRange(lines)
	low, high = math.Floor(low), math.Floor(high)+1
	for decade := low; decade <= high; decade++ {
		for _, factor := range []float64{1, 2, 5} {
			if factor == 1 || high-low <= 3 && decade < high {
				a = append(a, tick{decade + math.Log10(factor), format(factor * math.Pow(10, decade))})
			}
		}
	}
	return a
}

func yRange(lines [][]point) (low, high float64) {
	for i, p := range slices.Concat(lines...) {
		if i == 0 {
			low, high = p.y, p.y
		}
		low, high = min(low, p.y), max(high, p.y)
	}
	return low, high
}

func escape(text string) string { return html.EscapeString(cli.EscapeControls(text)) }

func (c *chart) draw(b *strings.Builder, left, top int) {
	linef := func(format string, arguments ...any) { fmt.Fprintf(b, format+"\n", arguments...) }
	linef(`<g transform="translate(%d %d)"><text x="%d" y="%d" font-weight="bold">%s</text>`, left, top, plotLeft, plotTop-16, c.title)
	linef(`<text x="%d" y="%d" text-anchor="middle">%s</text>`, (plotLeft+plotRight)/2, plotBottom+34, escape(c.xTitle))
	for _, t := range c.x {
		x := c.x.scale(t.value, plotLeft, plotRight)
		linef(`<path d="M%.0f %dV%d" stroke="#ddd"/><text x="%.0f" y="%d" text-anchor="middle">%s</text>`,
			x, plotTop, plotBottom, x, plotBottom+16, escape(t.label))
	}
	for _, t := range c.y {
		y := c.y.scale(t.value, plotBottom, plotTop)
		linef(`<path d="M%d %.0fH%d" stroke="#ddd"/><text x="%d" y="%.0f" text-anchor="end">%s</text>`,
			plotLeft, y, plotRight, plotLeft-6, y+4, t.label)
	}
	if c.level != nil {
		y := c.y.scale(c.level.value, plotBottom, plotTop)
		linef(`<path d="M%d %.0fH%d" stroke="#555" stroke-dasharray="1 3"/><text x="%d" y="%.0f" fill="#555">%s</text>`,
			plotLeft, y, plotRight, plotLeft+4, y-4, c.level.label)
	}
	const letterWidth = 6
	labeledTo := 0.0 // a label is omitted if it would overlap the previous one
	for _, m := range c.marks {
		x := c.x.scale(m.value, plotLeft, plotRight)
		linef(`<path class="fault" d="M%.0f %dV%d" stroke="%s" stroke-dasharray="1 3"><title>%s</title></path>`,
			x, plotTop, plotBottom, m.color, m.label)
		if x >= labeledTo {
			linef(`<text x="%.0f" y="%d" font-size="10" fill="%s">%s</text>`, x+2, plotTop-2, m.color, m.label)
			labeledTo = x + float64(letterWidth*(len(m.label)+1))
		}
	}
	for arm, line := range c.lines {
		var points []string
		for _, p := range line {
			points = append(points, fmt.Sprintf("%.0f,%.0f", c.x.scale(p.x, plotLeft, plotRight), c.y.scale(p.y, plotBottom, plotTop)))
		}
		linef(`<polyline points="%s" %s/>`, strings.Join(slices.Compact(points), " "), armStroke(arm))
	}
	linef("</g>")
}
