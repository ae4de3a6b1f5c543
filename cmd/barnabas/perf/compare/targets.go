//go:build linux

package main

import (
	"fmt"
	"slices"
)

// target is a goal for a metric of a load: for its ratio to the baseline, or without a baseline,
// for its value. A goal of 0 only reports the figure.
type target struct {
	id               string
	metric           metric
	column, baseline string
	goal             float64
	stretch          float64 // replaces the goal if the device writes this many times the baseline's rate
}

var targets = []target{
	{"min-bytes", p50Ratio, replicated, "", 1.5, 0},
	{"consume", megabytes, replicated, kafka, 1.2, 0},
	{"consume", cpuPerGB, replicated, kafka, 0.8, 0},
	{"consume", megabytes, fsync, kafka, 0, 0},
	{"backlog", megabytes, replicated, kafka, 0, 0},
	{"burst", megabytes, replicated, kafka, 1, 2},
	{"sustained", megabytes, replicated, kafka, 1, 2},
	{"sustained", megabytes, fsync, kafkaFlush, 0, 0},
	{"latency", p99, replicated, kafka, 0.7, 0},
	{"end-to-end", deliveryP50, replicated, kafka, 0, 0},
	{"end-to-end", deliveryP99, replicated, kafka, 0, 0},
	{"staggered", readPerByte, fsync, "", 0.05, 0},
	{"one-record", cpuPerGB, replicated, kafka, 1, 0},
	{"16k", megabytes, replicated, kafka, 1.5, 0},
	{"16k", megabytes, fsync, kafkaFlush, 0, 0},
	{"16k", megabytes, fsync, kafka, 0, 0},
	{"tls-16k", megabytes, replicated, kafka, 0, 0},
	{"idempotent", megabytes, replicated, kafka, 0, 0},
	{"cluster-16k", megabytes, replicated, kafka, 1.5, 0},
	{"producer-tool", megabytes, replicated, kafka, 1.1, 0},
	{"lone", systemCalls, fsync, "", 8, 0},
	{"lone", contextSwitches, fsync, "", 6, 0},
	{"event-loop", loopPercent, replicated, "", 25, 0},
	{"io-uring", cpuPerRecord, ioUring, posix, 0.75, 0},
}

// targetColumns returns the columns that the targets of a load compare.
func targetColumns(id string) (columns []string) {
	for _, t := range targets {
		if t.id == id {
			columns = append(columns, t.column, t.baseline)
		}
	}
	return columns
}

// formatTargets returns the table of the targets that the rows cover.
func formatTargets(rows []row) string {
	var lines []string
	for _, t := range targets {
		l, _ := findLoad(t.id)
		ours, theirs := find(rows, l.title(), t.column), find(rows, l.title(), t.baseline)
		if len(ours) == 0 || t.baseline != "" && len(theirs) == 0 {
			continue
		}
		figure, baseline, ratio, goal := spreadOf(ours, t.metric), "–", "–", t.goal
		if t.baseline != "" {
			other := spreadOf(theirs, t.metric)
			figure, baseline, ratio = figure.over(other), t.baseline+": "+formatCell(theirs, t.metric), formatRatio(figure, other)
			if t.stretch > 0 && spreadOf(find(rows, deviceLoad, ""), megabytes).median >= t.stretch*other.median {
				goal = t.stretch
			}
		}
		wanted, verdict := fmt.Sprint("≤ ", goal), checkTarget(figure, goal, t.metric)
		if goal == 0 {
			wanted, verdict = "none", compareSpreads(spreadOf(ours, t.metric), spreadOf(theirs, t.metric), t.metric)
		} else if t.metric.isHigherBetter() {
			wanted = fmt.Sprint("≥ ", goal)
		}
		lines = append(lines, formatLine(l.title()+": "+string(t.metric), t.column+": "+formatCell(ours, t.metric), baseline, ratio,
			wanted, verdict+formatCaveats(l, slices.Concat(ours, theirs)), formatLimit(rows, l),
			formatDeviceBytes(rows, l, t.column, t.baseline)))
	}
	return formatTable(lines, "Targets", "Barnabas", "baseline", "ratio", "target", "result", limitHeading, deviceBytesHeading)
}
