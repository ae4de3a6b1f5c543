package compare

import (
	"fmt"
	"html"
	"maps"
	"math"
	"slices"
	"strings"

	"barnabas/cmd/barnabas/internal/cli"
)

// armColors remain distinct with color blindness. Their number limits the arms.
var armColors = []string{"#0072b2", "#d55e00", "#009e73", "#cc79a7", "#e69f00", "#56b4e9", "#000000", "#888888"}

// armStroke also gives each arm its own dashes, so that equal lines do not hide each other.
func armStroke(arm int) string {
	dashes := []string{"none", "7 3", "2 3", "9 3 2 3"}
	return fmt.Sprintf(`fill="none" stroke="%s" stroke-width="2" stroke-dasharray="%s"`, armColors[arm], dashes[arm%len(dashes)])
}

// plots returns one SVG image with a legend, the latency distributions and the timelines.
func (r *Report) plots() string {
	charts := []chart{r.distribution("Latency of all batches", func(s *Sample) histogram { return s.Latencies })}
	if r.Load.Groups > 0 {
		charts = append(charts, r.distribution("End-to-end latency", func(s *Sample) histogram { return s.EndToEnd }))
	}
	charts = append(charts, r.throughputTimeline(), r.waitTimeline())
	if slices.ContainsFunc(r.Arms, func(a ArmReport) bool { return a.SeedsWithLoss > 0 }) {
		charts = append(charts, r.losses())
	}
	const legendRowHeight = 20
	top := legendRowHeight*len(r.Arms) + 10
	var b strings.Builder
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" role="img" font-family="sans-serif" font-size="12">
<title>Latency distributions and timelines of each arm</title><rect width="100%%" height="100%%" fill="#fff"/>
`, 2*chartWidth, top+(len(charts)+1)/2*chartHeight)
	for i, arm := range r.Arms {
		y := legendRowHeight * (i + 1)
		fmt.Fprintf(&b, `<path d="M%d %dh36" %s/><text x="%d" y="%d" font-size="14">%s</text>`+"\n",
			plotLeft, y-4, armStroke(i), plotLeft+44, y, html.EscapeString(cli.EscapeControls(arm.Name)))
	}
	for i, c := range charts {
		c.draw(&b, i%2*chartWidth, top+i/2*chartHeight)
	}
	return b.String() + "</svg>\n"
}

// distribution plots latency against the percentile, on an axis that gives each nine the same width.
func (r *Report) distribution(title string, of func(*Sample) histogram) chart {
	total := float64(r.Seeds * r.Load.batches())
	nines := min(max(math.Floor(math.Log10(total)), 1), 5)
	c := chart{title: title, xTitle: "percentile", x: axis{{0, "0"}, {math.Log10(2), "50"}}}
	for i, label := range []string{"90", "99", "99.9", "99.99", "99.999"}[:int(nines)] {
		c.x = append(c.x, tick{float64(i + 1), label})
	}
	for arm := range r.Arms {
		pooled := make(histogram)
		for _, result := range r.results {
			for bucket, count := range of(&result.Arms[arm]) {
				pooled[bucket] += count
			}
		}
		var line []point
		slower, x := total, 0.0
		for _, bucket := range slices.Sorted(maps.Keys(pooled)) {
			slower -= float64(pooled[bucket])
			next, y := min(math.Log10(total/slower), nines), float64(bucket)/bucketsPerDecade
			if x < nines {
				line, x = append(line, point{x, y}, point{next, y}), next
			}
		}
		c.lines = append(c.lines, line)
	}
	c.y = logAxis(c.lines, formatMillis)
	return c
}

func (r *Report) losses() chart {
	c := chart{title: "Lost records", xTitle: "percentile of the seeds", x: linearAxis(100), lines: make([][]point, len(r.Arms))}
	width := 100 / float64(r.Seeds)
	for arm := range r.Arms {
		for i, records := range slices.Sorted(slices.Values(r.values(arm, lost))) {
			c.lines[arm] = append(c.lines[arm], point{float64(i) * width, records}, point{float64(i+1) * width, records})
		}
	}
	_, high := yRange(c.lines)
	c.y = linearAxis(high)
	return c
}

// timeline returns a chart without a y-axis. It omits the bins whose value is infinite.
func (r *Report) timeline(title string, value func(arm, bin int) float64) chart {
	seconds := r.Load.Duration.Seconds()
	c := chart{title: title, xTitle: "seconds since the load began", x: linearAxis(seconds), lines: make([][]point, len(r.Arms))}
	for arm := range r.Arms {
		for bin := range timelineBins {
			if y := value(arm, bin); !math.IsInf(y, 0) {
				c.lines[arm] = append(c.lines[arm], point{(float64(bin) + 0.5) * seconds / timelineBins, y})
			}
		}
	}
	return c
}

func (r *Report) throughputTimeline() chart {
	c := r.timeline("Acknowledged records per second, mean of the seeds", func(arm, bin int) float64 {
		records := 0
		for _, result := range r.results {
			records += result.Arms[arm].Acked[bin]
		}
		return float64(records) / float64(r.Seeds) * timelineBins / r.Load.Duration.Seconds()
	})
	_, high := yRange(c.lines)
	c.y = linearAxis(max(high, 1))
	return c
}

func (r *Report) waitTimeline() chart {
	c := r.timeline("Longest wait by planned time, in each arm's worst seed", func(arm, bin int) float64 {
		return math.Log10(r.Arms[arm].worst.MaxWait[bin])
	})
	c.y = logAxis(c.lines, formatMillis)
	return c
}
