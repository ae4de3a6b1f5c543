//go:build linux

package main

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// A verdict needs minRounds, and is marked as unreliable with a window under minWindow.
const (
	minRounds = 3
	minWindow = 10 * time.Second
)

// spread is the median and the range of a value over n rounds.
type spread struct {
	median, low, high float64
	n                 int
}

// spreadOf summarizes a metric over the rounds that measured it.
func spreadOf(rounds []row, m metric) spread {
	var numbers []float64
	for _, r := range rounds {
		if value, ok := r.Values[m]; ok && r.Error == "" {
			numbers = append(numbers, value)
		}
	}
	n := len(numbers)
	if n == 0 {
		return spread{}
	}
	slices.Sort(numbers)
	return spread{(numbers[(n-1)/2] + numbers[n/2]) / 2, numbers[0], numbers[n-1], n}
}

// over returns the ratio of the medians, and the range of the ratios of any two rounds. That range
// contains 1 exactly if the two ranges overlap. There is no ratio to a range that starts at 0.
func (s spread) over(other spread) spread {
	if s.n == 0 || other.low <= 0 {
		return spread{}
	}
	return spread{s.median / other.median, s.low / other.high, s.high / other.low, min(s.n, other.n)}
}

func (s spread) overlaps(other spread) bool {
	return s.n > 0 && other.n > 0 && s.low <= other.high && other.low <= s.high
}

func (s spread) String() string {
	if s.n == 0 {
		return "–"
	}
	text := formatNumber(s.median)
	if low, high := formatNumber(s.low), formatNumber(s.high); low != high {
		text += " (" + low + "–" + high + ")"
	}
	return text
}

// compareSpreads returns the verdict on a change.
func compareSpreads(after, before spread, m metric) string {
	switch {
	case min(after.n, before.n) < minRounds:
		return "too few rounds"
	case after.overlaps(before):
		return "inconclusive"
	case after.median > before.median == m.isHigherBetter():
		return "better"
	}
	return "worse"
}

// checkTarget returns the verdict on a target, which is met or missed only by the whole range.
func checkTarget(s spread, target float64, m metric) string {
	worst, best := s.low, s.high
	if !m.isHigherBetter() {
		worst, best, target = -s.high, -s.low, -target
	}
	switch {
	case s.n < minRounds:
		return "too few rounds"
	case worst >= target:
		return "met"
	case best < target:
		return "missed"
	}
	return "undecided"
}

// formatCaveats returns what makes a verdict on the rounds of a load unreliable, as its suffix.
func formatCaveats(l load, rounds []row) string {
	var found []string
	for _, caveat := range []struct {
		text    string
		applies func(row) bool
	}{
		{"busy machine", row.wasBusy},
		{"short windows", func(r row) bool { return !l.isCount && r.Error == "" && r.Values[window] < minWindow.Seconds() }},
		{"cold JVM", func(r row) bool { return max(r.Values[jitPercent], r.Values[clientJITPercent]) >= warmJITPercent }},
		{"page cache still filling", func(r row) bool { return r.Values[unwrittenPercent] > 10 }},
	} {
		if slices.ContainsFunc(rounds, caveat.applies) {
			found = append(found, caveat.text)
		}
	}
	if len(found) == 0 {
		return ""
	}
	return " (unreliable: " + strings.Join(found, ", ") + ")"
}

func formatNumber(x float64) string {
	switch {
	case x > 0 && x < 0.0095:
		return fmt.Sprintf("%.4f", x)
	case x < 9.995:
		return fmt.Sprintf("%.2f", x)
	case x < 999.5:
		return fmt.Sprintf("%.0f", x)
	}
	text := fmt.Sprintf("%.0f", x)
	return text[:len(text)-3] + "," + text[len(text)-3:]
}
