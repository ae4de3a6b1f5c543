//go:build linux

package main

import (
	"fmt"
	"slices"
)

// minRounds is the number of rounds that a verdict on a change needs.
const minRounds = 3

// spread is the median and the range of a value over n rounds.
type spread struct {
	median, low, high float64
	n                 int
}

// spreadOf summarizes a metric over the rounds that measured it with a warm JVM.
func spreadOf(rounds []result, m metric) spread {
	var numbers []float64
	for _, r := range rounds {
		if value, ok := r.Values[m]; ok && !r.hasFailed() && !r.isCold() {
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
