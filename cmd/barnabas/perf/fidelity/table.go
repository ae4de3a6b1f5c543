//go:build linux

package main

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"

	"barnabas/cmd/barnabas/internal/compare"
	"barnabas/sim"
)

const (
	tableHeader    = "| Case | Throughput | p50 | p99 | Outage or backlog read |\n|---|---|---|---|---|\n"
	simulatedSeeds = 3
)

// target bounds the ratio of the simulated value to the real one.
type target struct {
	compare.Metric
	low, high float64
}

func (c *testCase) targets() []target {
	last := target{compare.BacklogRate, 0.85, 1.15}
	if c.fault != "" {
		last = target{compare.LongestWait, 0.75, 1.25}
	}
	return []target{{compare.Throughput, 0.85, 1.15}, {compare.LatencyP50, 0.75, 1.25}, {compare.LatencyP99, 0.5, 2}, last}
}

// cell shows a miss in bold.
func (t target) cell(simulated, measured float64) string {
	text := t.Format(simulated) + " vs " + t.Format(measured)
	switch {
	case simulated == 0 && measured == 0:
		return ""
	case simulated < t.low*measured || simulated > t.high*measured:
		return "**" + text + "**"
	}
	return text
}

// simulate returns the mean of each metric.
func (c *testCase) simulate() (map[string]float64, error) {
	study, err := c.study()
	if err != nil {
		return nil, err
	}
	means := make(map[string]float64)
	for seed := range uint64(simulatedSeeds) {
		result := sim.RunPlan(study.Plan(0, seed+1), sim.Options{KeepBatches: true})
		if result.Verdict() != sim.VerdictOK {
			return nil, fmt.Errorf("seed %d: verdict %s: %v", seed+1, result.Verdict(), result.Violations)
		}
		for name, value := range study.Load.Summarize(&result).Values {
			means[name] += value / simulatedSeeds
		}
	}
	return means, nil
}

// writeTable prints the table. If page is not "", it also replaces the table there.
func writeTable(file, page string) error {
	content, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var measured results
	if err := json.Unmarshal(content, &measured); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	if page != "" && len(measured) != len(cases) {
		return fmt.Errorf("cases in %s: got %d, want all %d for the page", file, len(measured), len(cases))
	}
	table := tableHeader
	for _, c := range cases {
		if measured[c.name] == nil {
			continue
		}
		simulated, err := c.simulate()
		if err != nil {
			return fmt.Errorf("%s: %w", c.name, err)
		}
		cells := []string{c.name}
		for _, t := range c.targets() {
			cells = append(cells, t.cell(simulated[t.Name], measured[c.name][t.Name]))
		}
		table += "| " + strings.Join(cells, " | ") + " |\n"
	}
	fmt.Print(table)
	if page == "" {
		return nil
	}
	return replaceTable(page, table)
}

func replaceTable(page, table string) error {
	content, err := os.ReadFile(page)
	if err != nil {
		return err
	}
	before, rest, _ := strings.Cut(string(content), strings.TrimSpace(tableHeader))
	_, after, isFound := strings.Cut(rest, "\n\n")
	if !isFound {
		return fmt.Errorf("%s has no table of the cases", page)
	}
	return os.WriteFile(page, []byte(before+table+"\n"+after), 0o644)
}
