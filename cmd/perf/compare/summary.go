//go:build linux

package main

import (
	"fmt"
	"strings"
)

// summaryRows are the README's selection. The results decide on which line each one appears.
var summaryRows = []row{
	{"16k", "16 KiB batches", megabytes},
	{"1m", "1 MB batches", megabytes},
	{"keyed", "keyed records", megabytes},
	{"transactions", "transactions", operations},
	{"16k", "memory", memory},
	{"lagging-1", "a lagging consumer", megabytes},
	{"cluster-16k", "three replicas", megabytes},
	{"latency", "p99 latency at a light load", deliveryP99},
	{"mixed", "p99 latency beside bulk writes", deliveryP99},
	{"volume-16k", "16 KiB batches on a cloud volume", megabytes},
	{"volume-40", "median latency on a cloud volume", ackP50},
	{"volume-reader", "p99 latency beside a backlog reader on a cloud volume", ackP99},
}

// formatSummary returns where Barnabas wins, ties and loses with both brokers' defaults, for the
// README. Overlapping ranges are a tie. A single round has no range, so it is marked.
func formatSummary(results []result) string {
	var wins, ties, losses []string
	for _, r := range summaryRows {
		s := lead(find(results, r.id, fsync), find(results, r.id, kafka), r.metric)
		entry := fmt.Sprintf("%s (%s)", r.name, formatFactor(s))
		switch {
		case s.low > 1:
			wins = append(wins, entry)
		case s.high < 1:
			losses = append(losses, entry)
		default:
			ties = append(ties, entry)
		}
	}
	return summaryLine("Wins", wins) + summaryLine("Ties", ties) + summaryLine("Loses", losses)
}

func summaryLine(verdict string, entries []string) string {
	if len(entries) == 0 {
		return ""
	}
	return fmt.Sprintf("- **%s:** %s.\n", verdict, strings.Join(entries, ", "))
}

func formatFactor(s spread) string {
	text := fmt.Sprintf("%.1f×", s.median)
	switch {
	case s.n == 0:
		return "–"
	case s.median >= 10:
		text = fmt.Sprintf("%.0f×", s.median)
	}
	if s.n == 1 {
		return text + ", single run"
	}
	return text
}
