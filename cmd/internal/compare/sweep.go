package compare

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"barnabas/cmd/internal/cli"
)

const maxSweepValues = 12

// Sweep runs each arm with each value of one key. Study.Arms then has these points: all values of the
// first arm, then those of the second, and so on.
type Sweep struct {
	Key    string   `json:"key"`
	Values []string `json:"values"`
	Arms   []string `json:"arms"` // their names without the values
}

// parseSweep returns nil for "".
func parseSweep(text string) (*Sweep, error) {
	if text == "" {
		return nil, nil
	}
	key, list, _ := strings.Cut(text, "=")
	s := &Sweep{Key: strings.TrimLeft(key, "-"), Values: strings.Split(list, ",")}
	rateOf := func(value string) int { rate, _ := strconv.Atoi(value); return rate }
	switch {
	case len(strings.Fields(text)) != 1 || s.Key == "name" || s.Key == "fault" || slices.Contains(s.Values, ""):
		return nil, errors.New("want KEY=VALUE,VALUE,… with a flag or a config, such as rate=1000,2000,4000")
	case len(slices.Compact(slices.Sorted(slices.Values(s.Values)))) != len(s.Values):
		return nil, errors.New("a value is repeated")
	case s.Key == "rate":
		slices.SortStableFunc(s.Values, func(a, b string) int { return cmp.Compare(rateOf(a), rateOf(b)) })
	}
	return s, checkRange("the number of values", len(s.Values), 2, maxSweepValues)
}

// baselineOf returns the arm with which another is compared, which is the same for a baseline. In a
// sweep of several arms, that is the first arm at the same value.
func (r *Report) baselineOf(arm int) int {
	if r.Sweep != nil && len(r.Sweep.Arms) > 1 {
		return arm % len(r.Sweep.Values)
	}
	return 0
}

// points returns the results of one of Sweep.Arms.
func (r *Report) points(arm int) []ArmReport {
	count := len(r.Sweep.Values)
	return r.Arms[arm*count:][:count]
}

// Capacity is the result of a sweep of the rate for one arm.
type Capacity struct {
	Arm string `json:"arm"`
	// HighestRate meets the deadline at the p99 without a growing backlog, as do all lower rates. It is 0 if
	// the lowest does not.
	HighestRate int `json:"highest_rate"`
	// NextRate is the lowest that does not, or 0 if the sweep has not reached the limit.
	NextRate  int    `json:"next_rate"`
	LimitedBy string `json:"limited_by,omitempty"` // at NextRate
}

func (r *Report) capacities() (all []Capacity) {
	if r.Sweep == nil || r.Sweep.Key != "rate" {
		return nil
	}
	for i, name := range r.Sweep.Arms {
		c := Capacity{Arm: name}
		for _, point := range r.points(i) {
			if limit, isMet := point.sustainsRate(r.Seeds); !isMet {
				c.NextRate, c.LimitedBy = point.Load.Rate, limit
				break
			}
			c.HighestRate = point.Load.Rate
		}
		all = append(all, c)
	}
	return all
}

// sustainsRate reports whether the arm meets its deadline, and nothing falls behind without bound. An
// overload of the disks or of a member is also computed, because the page cache or chance can hide it.
func (a *ArmReport) sustainsRate(seeds int) (limit string, isMet bool) {
	switch {
	case a.exceedsDisks():
		return limitDiskBandwidth, false
	case a.exceedsMembers():
		return limitMembers, false
	case 2*a.SeedsFallingBehind >= seeds:
		return a.LimitedBy, false
	}
	return a.LimitedBy, a.Metrics[LatencyP99.Name].Mean <= millis(a.Load.Deadline)
}

func (r *Report) capacityNotes() (notes []string) {
	for i, c := range r.Capacities {
		goal := fmt.Sprint("a p99 of ", r.points(i)[0].Load.Deadline)
		switch {
		case c.HighestRate == 0:
			notes = append(notes, fmt.Sprintf("%q does not sustain even %d records/s with %s. Its limit: %s.",
				c.Arm, c.NextRate, goal, c.LimitedBy))
		case c.NextRate == 0:
			notes = append(notes, fmt.Sprintf("%q sustains at least %d records/s with %s. The sweep has not reached its limit.",
				c.Arm, c.HighestRate, goal))
		default:
			notes = append(notes, fmt.Sprintf("%q sustains %d records/s with %s, but not %d. Its limit: %s.",
				c.Arm, c.HighestRate, goal, c.NextRate, c.LimitedBy))
		}
	}
	return notes
}

// sweepMetrics returns the metrics of the sweep's table and curves.
func (r *Report) sweepMetrics() []Metric {
	shown := []Metric{LatencyP50, LatencyP99, Throughput, produceRequests}
	if r.Sweep.Key == "deadline" {
		shown = append(shown, availability)
	}
	for _, m := range []Metric{PausedTime, Reprocessed, lost, Unacked} {
		if r.isEverNonzero(m) {
			shown = append(shown, m)
		}
	}
	if r.hasMembers() || strings.HasPrefix(r.Sweep.Key, "fetch.") {
		shown = append(shown, EndToEndP99)
	}
	return shown
}

// sweepTable returns a header, and a row for each point.
func (r *Report) sweepTable() [][]string {
	shown, header := r.sweepMetrics(), []string{"arm", r.Sweep.Key}
	for _, m := range shown {
		header = append(header, m.Title)
	}
	rows := [][]string{append(header, "limited by")}
	for i, name := range r.Sweep.Arms {
		for j, point := range r.points(i) {
			row := []string{cli.EscapeControls(name), cli.EscapeControls(r.Sweep.Values[j])}
			for _, m := range shown {
				row = append(row, m.Format(point.Metrics[m.Name].Mean))
			}
			rows = append(rows, append(row, point.LimitedBy))
		}
	}
	return rows
}

// curves returns a chart of each metric over the values, which are equally far apart.
func (r *Report) curves() (charts []chart) {
	for _, m := range r.sweepMetrics() {
		c := chart{title: m.Title, xTitle: r.Sweep.Key, lines: make([][]point, len(r.Sweep.Arms))}
		for i, value := range r.Sweep.Values {
			c.x = append(c.x, tick{float64(i), value})
		}
		isLatency := m.Name == LatencyP50.Name || m.Name == LatencyP99.Name || m.Name == EndToEndP99.Name
		for arm := range c.lines {
			for i, p := range r.points(arm) {
				y := p.Metrics[m.Name].Mean
				if isLatency {
					y = math.Log10(max(y, 0.001))
				}
				c.lines[arm] = append(c.lines[arm], point{float64(i), y})
			}
		}
		extent := c.lines
		if m.Name == LatencyP99.Name && r.Capacities != nil {
			c.level = &tick{math.Log10(millis(r.Load.Deadline)), "deadline"}
			extent = append(slices.Clip(extent), []point{{0, c.level.value}})
		}
		if _, high := yRange(extent); isLatency {
			c.y = logAxis(extent, m.Format)
		} else {
			c.y = linearAxis(max(high, 1), m.Format)
		}
		charts = append(charts, c)
	}
	return charts
}
