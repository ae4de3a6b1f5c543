//go:build linux

package main

import (
	"fmt"
	"slices"
	"strings"
)

func (r result) isOnVolume() bool { return strings.HasPrefix(r.Row, volumeSet) }

func (r result) isOnDisk() bool { return !r.isOnVolume() && !r.isEndurance() }

// volumeMetrics returns what the tables show for a row on a volume, where it was measured.
func (r row) volumeMetrics() []metric {
	if r.metric == megabytes {
		return []metric{megabytes, writtenPerByte, deviceIOPS, brokerCores}
	}
	return []metric{ackP50, ackP99, megabytes, backgroundMegabytes, readersPercent}
}

// formatVolume returns the section on the volume, with a column for each system that has results.
func formatVolume(results []result, systems ...string) string {
	results = filter(results, result.isOnVolume)
	systems = filter(systems, func(s string) bool {
		return slices.ContainsFunc(results, func(r result) bool { return r.System == s })
	})
	var single, three string
	for l, r := range namedRows {
		if l.isCluster {
			three += formatVolumeRow(r, results, systems)
		} else {
			single += formatVolumeRow(r, results, systems)
		}
	}
	if single+three == "" {
		return ""
	}
	text := "\n### On an emulated cloud volume\n\n"
	slices.SortStableFunc(results, func(a, b result) int { return strings.Compare(a.Row, b.Row) })
	for _, r := range results {
		text += r.Machine
	}
	for _, lines := range []string{single, three} {
		if lines != "" {
			text += fmt.Sprintf("\n| Load | Result | %s |\n|---|---|%s\n%s",
				strings.Join(systems, " | "), strings.Repeat("--:|", len(systems)), lines)
		}
	}
	return text
}

// formatVolumeRow returns a line for each metric. Only the first has the remarks on the rounds.
func formatVolumeRow(r row, results []result, systems []string) (text string) {
	const clearLead = 1.1 // from which Kafka's win is marked
	for i, m := range r.volumeMetrics() {
		name, cells := "", []string(nil)
		for _, s := range systems {
			rounds := find(results, r.id, s)
			cell := spreadOf(rounds, m).String()
			if i == 0 {
				name, cell = r.name+" ", formatCell(rounds, m)
			}
			if lead(find(results, r.id, kafka), rounds, m).median >= clearLead {
				cell = "**" + cell + "**"
			}
			cells = append(cells, cell)
		}
		if slices.ContainsFunc(cells, func(cell string) bool { return cell != spread{}.String() }) {
			text += fmt.Sprintf("| %s| %s | %s |\n", name, m, strings.Join(cells, " | "))
		}
	}
	return text
}
