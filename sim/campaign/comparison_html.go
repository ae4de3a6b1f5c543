package campaign

import (
	"fmt"
	"io"
	"math"
	"slices"
)

// htmlVariant is a variant with what comparison.html shows of it.
type htmlVariant struct {
	*VariantResult
	Color    int // selects a CSS class
	BarWidth string
	Facts    []fact
	Findings []htmlFinding
}

// variantColors is the number of colors in comparison.html, without the baseline's.
const variantColors = 4

func colorOf(variant int) int { return min(variant, 1+(variant+variantColors-1)%variantColors) }

// WriteHTML writes the comparison as one HTML file that loads nothing and runs no script.
func (c *Comparison) WriteHTML(w io.Writer) error {
	var variants []htmlVariant
	for i := range c.Variants {
		v := &c.Variants[i]
		variants = append(variants, htmlVariant{
			v, colorOf(i), fmt.Sprintf("%.1f%%", 100*float64(v.Violated)/float64(max(c.Seeds, 1))),
			v.Report.facts(), v.Report.htmlFindings(maxEmbeddedTotalBytes / len(c.Variants)),
		})
	}
	var plots []scatterPlot
	for k := range comparedMetrics {
		if c.Variants[0].Metrics[k].Seeds > 0 {
			plots = append(plots, c.scatterPlot(k))
		}
	}
	return reportTemplate().ExecuteTemplate(w, "comparison", map[string]any{
		"Comparison": c, "Baseline": c.Variants[0].Name, "Variants": variants, "Plots": plots,
		"Note": comparisonNote, "Summary": c.summaryTable(), "Paired": c.pairedTable(),
	})
}

// scatterPlot has a point for each seed and variant: its value against that of the baseline. Both
// axes have the same scale.
type scatterPlot struct {
	Title  string
	Ticks  []tick
	Points []point
}

type tick struct {
	X, Y  string // its position on each axis
	Label string
}

type point struct {
	X, Y  string
	Color int
}

const (
	scatterSize = 200 // as in comparison.html
	// maxScatterSeeds keeps the page small. The tables cover all seeds.
	maxScatterSeeds = 1000
)

func (c *Comparison) scatterPlot(k int) scatterPlot {
	m := &comparedMetrics[k]
	scale, unscale := func(v float64) float64 { return math.Log10(max(v, 1)) }, func(v float64) float64 { return math.Pow(10, v) }
	if m.isFraction {
		scale = func(v float64) float64 { return v }
		unscale = scale
	}
	plotted := func(variant int) []float64 {
		values := c.Variants[variant].Metrics[k].values
		return values[:min(len(values), maxScatterSeeds)]
	}
	low, high := math.Inf(1), math.Inf(-1)
	for i := range c.Variants {
		low, high = min(low, scale(slices.Min(plotted(i)))), max(high, scale(slices.Max(plotted(i))))
	}
	low = min(low, high-0.01) // the range must not be empty
	position := func(scaled float64) (x, y string) {
		at := scatterSize * (0.03 + 0.94*(scaled-low)/(high-low))
		return fmt.Sprintf("%.1f", at), fmt.Sprintf("%.1f", scatterSize-at)
	}
	p := scatterPlot{Title: m.title}
	for _, scaled := range []float64{low, (low + high) / 2, high} {
		x, y := position(scaled)
		p.Ticks = append(p.Ticks, tick{x, y, m.format(unscale(scaled))})
	}
	for i := 1; i < len(c.Variants); i++ {
		for seed, value := range plotted(i) {
			x, _ := position(scale(plotted(0)[seed]))
			_, y := position(scale(value))
			p.Points = append(p.Points, point{x, y, colorOf(i)})
		}
	}
	return p
}
