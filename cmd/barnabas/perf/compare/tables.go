//go:build linux

package main

import (
	"fmt"
	"slices"
	"strings"
)

// formatTables returns the Markdown for the rows of any number of rounds.
func formatTables(rows []row) string {
	comparison := formatChanges(rows)
	if comparison == "" {
		comparison = formatSystems(rows, "Throughput, MB/s", megabytes) + formatSystems(rows, "Broker CPU, s/GB", cpuPerGB) +
			formatSystems(rows, "Other", "")
	}
	return formatBusy(rows) + formatTargets(rows) + comparison +
		formatDevice(rows) + formatWarmups(rows, 1) + formatWarmups(rows, 3) + formatJIT(rows)
}

// formatSystems returns a table that compares each durability with the Kafka of equal guarantees.
// It has one metric, or if that is empty, all that have no table of their own.
func formatSystems(rows []row, heading string, only metric) string {
	var lines []string
	for _, l := range loads {
		for _, m := range l.shown {
			if m != only && (only != "" || m == megabytes || m == cpuPerGB) {
				continue
			}
			cells, all := []string{l.title()}, []row(nil)
			if only == "" {
				cells[0] += ": " + string(m)
			}
			for pair := range slices.Chunk(pairedColumns, 2) {
				ours, theirs := find(rows, l.title(), pair[0]), find(rows, l.title(), pair[1])
				cells = append(cells, formatCell(ours, m), formatCell(theirs, m), formatRatio(spreadOf(ours, m), spreadOf(theirs, m)))
				all = slices.Concat(all, ours, theirs)
			}
			if cells[0] += formatCaveats(l, all); len(all) > 0 {
				defaults := formatRatio(spreadOf(find(rows, l.title(), fsync), m), spreadOf(find(rows, l.title(), kafka), m))
				cells = append(cells, formatLimit(rows, l), defaults, formatDeviceBytes(rows, l, pairedColumns...))
				lines = append(lines, formatLine(cells...))
			}
		}
	}
	return formatTable(lines, heading, replicated, kafka, "ratio", fsync, kafkaFlush, "ratio", limitHeading,
		"defaults: fsync ÷ Kafka", deviceBytesHeading)
}

// formatChanges returns the table that compares two binaries.
func formatChanges(rows []row) string {
	var lines []string
	for _, l := range loads {
		for _, system := range systems {
			after, before := find(rows, l.title(), system), find(rows, l.title(), system+beforeSuffix)
			for _, m := range l.shown {
				if a, b := spreadOf(after, m), spreadOf(before, m); len(before) > 0 {
					lines = append(lines, formatLine(l.title()+": "+string(m), system, formatCell(before, m), formatCell(after, m), a.over(b).String(),
						compareSpreads(a, b, m)+formatCaveats(l, slices.Concat(after, before)), formatLimit(rows, l),
						formatDeviceBytes(rows, l, system+beforeSuffix, system)))
				}
			}
		}
	}
	return formatTable(lines, "Change", "system", "before", "after", "ratio", "result", limitHeading, deviceBytesHeading)
}

func formatTable(lines []string, headings ...string) string {
	if len(lines) == 0 {
		return ""
	}
	return formatLine(headings...) + strings.Repeat("|---", len(headings)) + "|\n" + strings.Join(lines, "") + "\n"
}

func formatLine(cells ...string) string { return "| " + strings.Join(cells, " | ") + " |\n" }

func formatRatio(ours, theirs spread) string {
	if ours.overlaps(theirs) {
		return ours.over(theirs).String() + ", inconclusive"
	}
	return ours.over(theirs).String()
}

func formatCell(rounds []row, m metric) string {
	failed, failure := 0, "timed out"
	for _, r := range rounds {
		if r.Error != "" {
			if failed++; !r.TimedOut {
				failure = "failed"
			}
		}
	}
	switch failed {
	case 0:
		return spreadOf(rounds, m).String()
	case len(rounds):
		return failure
	}
	return fmt.Sprintf("%v, %d of %d %s", spreadOf(rounds, m), failed, len(rounds), failure)
}

const limitHeading = "device; cached writes; TCP"

// formatLimit returns the medians of the machine's limits that concern a load. All replicas share
// one device.
func formatLimit(rows []row, l load) string {
	device := find(rows, deviceLoad, "")
	limit := spreadOf(device, l.limit)
	if limit.n == 0 {
		return "–"
	}
	text := formatNumber(limit.median) + " " + string(l.limit)
	if l.limit == megabytes && l.nodes > 1 {
		text = formatNumber(limit.median/float64(l.nodes)) + " MB/s per replica"
	}
	if cached := spreadOf(device, cachedWrites); cached.n > 0 { // older files lack it
		text += fmt.Sprintf("; %s s/GB; %s", formatNumber(cached.median), device[0].Congestion)
	}
	return text
}

const deviceBytesHeading = "device bytes per byte, written/read"

// formatDeviceBytes returns the median traffic of the device for each column of a load.
func formatDeviceBytes(rows []row, l load, columns ...string) string {
	cells := make([]string, len(columns))
	for i, column := range columns {
		rounds := find(rows, l.title(), column)
		cells[i] = "–"
		if written := spreadOf(rounds, writtenPerByte); written.n > 0 {
			cells[i] = formatNumber(written.median) + "/" + formatNumber(spreadOf(rounds, readPerByte).median)
		}
	}
	return strings.Join(cells, "; ")
}
