//go:build linux

package main

import (
	"fmt"
	"slices"
	"strings"
)

// formatComparison returns the description of the machine, and the tables against Kafka.
func formatComparison(results []result) (text string) {
	onDisk := filter(results, result.isOnDisk)
	for _, r := range onDisk {
		text += r.Machine
	}
	text += formatTable("Both brokers with their defaults", onDisk, fsync, kafka)
	text += formatTable("With `durability=replicated`", onDisk, replicated, kafka)
	text += formatEndurance(results)
	text += formatVolume(results, fsync, replicated, kafka)
	if strings.Contains(text, "†") {
		text += "\n† Other processes or the host disturbed at least one round.\n"
	}
	return text
}

// formatChanges returns a table for each earlier binary, and the differences beyond the noise.
func formatChanges(results []result) (text string) {
	var earlier []string
	for _, r := range results {
		if strings.Contains(r.System, " ") && !slices.Contains(earlier, r.System) {
			earlier = append(earlier, r.System)
		}
	}
	for _, other := range earlier {
		mode, _, _ := strings.Cut(other, " ")
		measured := filter(results, func(r result) bool { return len(find(results, r.Row, other)) > 0 })
		text += formatTable("Against "+other, filter(measured, result.isOnDisk), mode, other)
		text += formatVolume(measured, mode, other) + "\n"
		for l, r := range namedRows {
			metrics := slices.Compact([]metric{r.metric, deliveryP99, r.costMetric(), memory, readPerByte, writtenPerByte})
			if l.onVolume {
				metrics = append(r.volumeMetrics(), memory)
			}
			for _, m := range metrics {
				after, before := spreadOf(find(results, r.id, mode), m), spreadOf(find(results, r.id, other), m)
				if verdict := compareSpreads(after, before, m); verdict == "better" || verdict == "worse" {
					text += fmt.Sprintf("- %s: %s: %v %s, was %v\n", verdict, r.id, after, m, before)
				}
			}
		}
	}
	return text
}

func (r row) costMetric() metric {
	if r.metric == operations {
		return cpuPerOperation
	}
	return cpuPerGB
}

// formatTable compares two systems in the rows that the first has.
func formatTable(title string, results []result, own, other string) (text string) {
	for l, r := range namedRows {
		a, b := find(results, r.id, own), find(results, r.id, other)
		if len(a) == 0 {
			continue
		}
		both := func(m metric) string { return formatMedian(a, m) + "; " + formatMedian(b, m) }
		cells := []string{
			fmt.Sprintf("%s, %s", r.name, r.metric), formatCell(a, r.metric), formatCell(b, r.metric),
			formatLead(lead(a, b, r.metric)), limitOf(l, a) + "; " + limitOf(l, b),
			both(r.costMetric()), both(deliveryP99), both(memory),
		}
		text += strings.ReplaceAll("| "+strings.Join(cells, " | ")+" |\n", " –; – ", " ")
	}
	if text == "" {
		return ""
	}
	return fmt.Sprintf("\n### %s\n\n| Load | Barnabas | %s | Lead | Limit | CPU | p99, ms | Memory, MB |\n", title, other) +
		"|---|--:|--:|--:|---|--:|--:|--:|\n" + text
}

func formatCell(rounds []result, m metric) string {
	s, failed := spreadOf(rounds, m), len(filter(rounds, result.hasFailed))
	text := s.String()
	switch {
	case s.n == 0 && failed > 0:
		return "failed"
	case s.n == 0 && slices.ContainsFunc(rounds, result.isCold):
		return "not warm"
	case failed > 0:
		text += fmt.Sprintf(", %d failed", failed)
	case s.n > 0 && s.n < minRounds:
		text += fmt.Sprintf(", n=%d", s.n)
	}
	if slices.ContainsFunc(rounds, result.wasBusy) {
		text += " †"
	}
	return text
}

func formatMedian(rounds []result, m metric) string {
	if s := spreadOf(rounds, m); s.n > 0 {
		return formatNumber(s.median)
	}
	return "–"
}

// lead returns by which factor the first system is better.
func lead(own, other []result, m metric) spread {
	if m.isHigherBetter() {
		return spreadOf(own, m).over(spreadOf(other, m))
	}
	return spreadOf(other, m).over(spreadOf(own, m))
}

// isConclusive reports whether a lead has several rounds, which all agree.
func isConclusive(lead spread) bool { return lead.n > 1 && (lead.low > 1 || lead.high < 1) }

func formatLead(s spread) string {
	switch {
	case s.n == 0:
		return "–"
	case !isConclusive(s):
		return "≈ " + formatNumber(s.median)
	case s.median < 1:
		return "**" + formatNumber(s.median) + "**"
	}
	return formatNumber(s.median)
}

// limitOf names what kept a load from running faster.
func limitOf(l load, rounds []result) string {
	const saturated = 0.8 // of a core; interrupts take a part of the rest
	broker, client := spreadOf(rounds, brokerCores), spreadOf(rounds, clientCores)
	busy := broker.median + client.median + spreadOf(rounds, kernelCores).median
	switch {
	case broker.n == 0:
		return "–"
	case l.rate > 0:
		return "rate"
	case l.isPinned() && client.median >= saturated && client.median > broker.median:
		return "client"
	case l.isPinned() && broker.median >= saturated:
		return "broker"
	case busy >= 2*saturated:
		return "cores"
	}
	return "waits"
}
