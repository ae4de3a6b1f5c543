package compare

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
)

// armColors remain distinct with color blindness. Their number limits the arms.
var armColors = []string{"#0072b2", "#d55e00", "#009e73", "#cc79a7", "#e69f00", "#56b4e9", "#000000", "#888888"}

// armStroke also gives each arm its own dashes, so that equal lines do not hide each other.
func armStroke(arm int) string {
	dashes := []string{"none", "7 3", "2 3", "9 3 2 3"}
	return fmt.Sprintf(`fill="none" stroke="%s" stroke-width="2" stroke-dasharray="%s"`, armColors[arm], dashes[arm%len(dashes)])
}

// charts returns the latency distributions and the timelines, or the curves of a sweep.
func (r *Report) charts() (legend []string, charts []chart) {
	if r.Sweep != nil {
		return r.Sweep.Arms, r.curves()
	}
	for _, arm := range r.Arms {
		legend = append(legend, arm.Name)
	}
	charts = []chart{r.distribution("Latency of all sends", func(s *Sample) histogram { return s.Latencies })}
	if r.isEverNonzero(EndToEndP99) {
		charts = append(charts, r.distribution("End-to-end latency", func(s *Sample) histogram { return s.EndToEnd }))
	}
	charts = append(charts, r.throughputTimeline(),
		r.worstTimeline("Longest wait by planned time, in each arm's worst seed", func(s *Sample, bin int) float64 { return s.MaxWait[bin] }))
	if r.hasMembers() {
		charts = append(charts,
			r.worstTimeline("Longest end-to-end latency, in each arm's worst seed", func(s *Sample, bin int) float64 { return s.MaxEndToEnd[bin] }))
	}
	if r.isEverNonzero(PausedTime) {
		charts = append(charts, r.bySeed("Time that a partition is paused", PausedTime))
	}
	if r.isEverNonzero(lost) {
		charts = append(charts, r.bySeed("Lost records", lost))
	}
	return legend, charts
}

// plots returns one SVG image with a legend and the charts.
func (r *Report) plots() string {
	legend, charts := r.charts()
	const legendRowHeight = 20
	top := legendRowHeight*len(legend) + 10
	var b strings.Builder
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" role="img" font-family="sans-serif" font-size="12">
<title>The results of each arm</title><rect width="100%%" height="100%%" fill="#fff"/>
`, 2*chartWidth, top+(len(charts)+1)/2*chartHeight)
	for i, name := range legend {
		y := legendRowHeight * (i + 1)
		fmt.Fprintf(&b, `<path d="M%d %dh36" %s/><text x="%d" y="%d" font-size="14">%s</text>`+"\n",
			plotLeft, y-4, armStroke(i), plotLeft+44, y, escape(name))
	}
	for i, c := range charts {
		c.draw(&b, i%2*chartWidth, top+i/2*chartHeight)
	}
	return b.String() + "</svg>\n"
}

// distribution plots latency against the percentile, on an axis that gives each nine the same width.
func (r *Report) distribution(title string, of func(*Sample) histogram) chart {
	fewest := slices.MinFunc(r.Arms, func(a, b ArmReport) int { return a.Load.batches() - b.Load.batches() })
	nines := min(max(math.Floor(math.Log10(float64(r.Seeds*fewest.Load.batches()))), 1), 5)
	c := chart{title: title, xTitle: "percentile", x: axis{{0, "0"}, {math.Log10(2), "50"}}}
	for i, label := range []string{"90", "99", "99.9", "99.99", "99.999"}[:int(nines)] {
		c.x = append(c.x, tick{float64(i + 1), label})
	}
	for arm := range r.Arms {
		pooled, total := make(histogram), float64(r.Seeds*r.Arms[arm].Load.batches())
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

// bySeed plots the distribution of a metric over the seeds.
func (r *Report) bySeed(title string, m Metric) chart {
	c := chart{title: title, xTitle: "percentile of the seeds", x: linearAxis(100, formatNumber), lines: make([][]point, len(r.Arms))}
	width := 100 / float64(r.Seeds)
	for arm := range r.Arms {
		for i, value := range slices.Sorted(slices.Values(r.values(arm, m))) {
			c.lines[arm] = append(c.lines[arm], point{float64(i) * width, value}, point{float64(i+1) * width, value})
		}
	}
	_, high := yRange(c.lines)
	c.y = linearAxis(high, m.Format)
	return c
}

// timeline returns a chart without a y-axis. It omits the bins whose value is infinite.
func (r *Report) timeline(title string, value func(arm, bin int) float64) chart {
	c, longest := chart{title: title, xTitle: "seconds since the load began", lines: make([][]point, len(r.Arms))}, 0.0
	for arm := range r.Arms {
		seconds := r.Arms[arm].Load.Duration.Seconds()
		longest = max(longest, seconds)
		for bin := range timelineBins {
			if y := value(arm, bin); !math.IsInf(y, 0) {
				c.lines[arm] = append(c.lines[arm], point{(float64(bin) + 0.5) * seconds / timelineBins, y})
			}
		}
	}
	c.x = linearAxis(longest, formatNumber)
	return c
}

// faultMarks returns the faults of each arm's worst seed that pass the filter, by time. A fault that
// several arms have at the same time is gray.
func (r *Report) faultMarks(isShown func(*fault) bool) (marks []mark) {
	for i, arm := range r.Arms {
		for _, o := range arm.occurrences(arm.WorstSeed) {
			at := tick{o.time.Seconds(), o.action}
			if same := slices.IndexFunc(marks, func(m mark) bool { return m.tick == at }); same >= 0 {
				marks[same].color = "#555"
			} else if isShown(o.fault) {
				marks = append(marks, mark{at, armColors[i]})
			}
		}
	}
	slices.SortStableFunc(marks, func(a, b mark) int { return cmp.Compare(a.value, b.value) })
	return marks
}

func (r *Report) throughputTimeline() chart {
	c := r.timeline("Acknowledged records per second, mean of the seeds", func(arm, bin int) float64 {
		records := 0
		for _, result := range r.results {
			records += result.Arms[arm].Acked[bin]
		}
		return float64(records) / float64(r.Seeds) * timelineBins / r.Arms[arm].Load.Duration.Seconds()
	})
	_, high := yRange(c.lines)
	c.y = linearAxis(max(high, 1), formatNumber)
	c.marks = r.faultMarks(func(f *fault) bool { return f.isTimed && (f.every == 0 || f.which != "random") }) // the same in all seeds
	return c
}

func (r *Report) worstTimeline(title string, millisOf func(s *Sample, bin int) float64) chart {
	c := r.timeline(title, func(arm, bin int) float64 { return math.Log10(millisOf(r.Arms[arm].worst, bin)) })
	c.y, c.marks = logAxis(c.lines, formatMillis), r.faultMarks(func(*fault) bool { return true })
	return c
}
