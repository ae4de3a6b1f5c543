//go:build linux

package main

import (
	"fmt"
	"slices"
	"strings"
)

var tables = []struct {
	heading string
	metrics []metric
}{
	{"Throughput, MB/s", []metric{megabytes}},
	{"Broker CPU, s/GB", []metric{cpuPerGB}},
	{"Other", []metric{p99, peakMemory, commits, commitP99}},
}

// formatTables returns the Markdown for the rows of any number of rounds. Cells hold the median.
// Ratios and throughputs also show their range.
func formatTables(rows []row) string {
	var b strings.Builder
	for _, table := range tables {
		var lines string
		for _, m := range table.metrics {
			for _, l := range loads {
				if !slices.Contains(l.shown, m) || !slices.ContainsFunc(rows, func(r row) bool { return r.Load == l.title() }) {
					continue
				}
				label := l.title()
				if len(table.metrics) > 1 {
					label += ": " + string(m)
				}
				lines += fmt.Sprintf("| %s | %s | %s |\n", label,
					formatPair(find(rows, l.title(), replicated), find(rows, l.title(), kafka), m),
					formatPair(find(rows, l.title(), fsync), find(rows, l.title(), kafkaFlush), m))
			}
		}
		if lines != "" {
			fmt.Fprintf(&b, "| %s | %s | %s | ratio | %s | %s | ratio |\n|---|---|---|---|---|---|---|\n%s\n",
				table.heading, replicated, kafka, fsync, kafkaFlush, lines)
		}
	}
	if device := find(rows, deviceLoad, ""); len(device) > 0 {
		fmt.Fprintf(&b, "The device (fio) writes %s MB/s, reads %s MB/s, and completes %s synced 4 KiB writes per second.\n",
			formatCell(device, megabytes, true), formatCell(device, readMegabytes, true), formatCell(device, syncs, true))
	}
	return b.String() + formatWarmups(rows, 1) + formatWarmups(rows, 3) + formatJIT(rows)
}

// formatJIT says how far from warm Kafka was during the measurements.
func formatJIT(rows []row) string {
	var shares []float64
	for _, r := range rows {
		if share, ok := r.Values[jitPercent]; ok && r.Column == kafka && r.Values[megabytes] > 0 {
			shares = append(shares, share)
		}
	}
	if len(shares) == 0 {
		return ""
	}
	return fmt.Sprintf("During the loads, the JIT compilers took a median of %s percent of Kafka's CPU.\n", formatMedian(shares, true))
}

func find(rows []row, load, column string) []row {
	return slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return r.Load != load || r.Column != column })
}

// formatPair returns the cells of Barnabas, of Kafka, and of their ratio within each round.
func formatPair(ours, theirs []row, m metric) string {
	var ratios []float64
	for i := range min(len(ours), len(theirs)) {
		if ours[i].Error == "" && theirs[i].Error == "" && theirs[i].Values[m] > 0 {
			ratios = append(ratios, ours[i].Values[m]/theirs[i].Values[m])
		}
	}
	return formatCell(ours, m, m == megabytes) + " | " + formatCell(theirs, m, m == megabytes) + " | " + formatMedian(ratios, true)
}

func formatCell(rounds []row, m metric, withRange bool) string {
	var numbers []float64
	failure := "timed out"
	for _, r := range rounds {
		if r.Error == "" {
			numbers = append(numbers, r.Values[m])
		} else if !r.TimedOut {
			failure = "failed"
		}
	}
	switch failed := len(rounds) - len(numbers); {
	case failed == 0:
		return formatMedian(numbers, withRange)
	case len(numbers) == 0:
		return failure
	default:
		return fmt.Sprintf("%s, %d of %d %s", formatMedian(numbers, withRange), failed, len(rounds), failure)
	}
}

func formatMedian(numbers []float64, withRange bool) string {
	n := len(numbers)
	if n == 0 {
		return "–"
	}
	slices.Sort(numbers)
	text := formatNumber((numbers[(n-1)/2] + numbers[n/2]) / 2)
	if low, high := formatNumber(numbers[0]), formatNumber(numbers[n-1]); withRange && low != high {
		text += " (" + low + "–" + high + ")"
	}
	return text
}

func formatNumber(x float64) string {
	switch {
	case x < 9.995:
		return fmt.Sprintf("%.2f", x)
	case x < 999.5:
		return fmt.Sprintf("%.0f", x)
	}
	text := fmt.Sprintf("%.0f", x)
	return text[:len(text)-3] + "," + text[len(text)-3:]
}

// formatWarmups lists the warm-up time of each round, and says which ones ended at the cap.
func formatWarmups(rows []row, brokers int) string {
	var parts []string
	for _, system := range systems {
		var rounds []string
		for _, r := range find(rows, warmupLoad(brokers), system) {
			text := fmt.Sprintf("%.0f s", r.Values[seconds])
			if r.Error != "" {
				text = "failed"
			} else if r.Values[capped] > 0 {
				text += fmt.Sprintf(" (capped, JIT at %.0f%%)", r.Values[jitPercent])
			}
			rounds = append(rounds, text)
		}
		if len(rounds) > 0 {
			parts = append(parts, system+" "+strings.Join(rounds, ", "))
		}
	}
	if len(parts) == 0 {
		return ""
	}
	return fmt.Sprintf("Warm-up of %s: %s.\n", countBrokers(brokers), strings.Join(parts, "; "))
}
