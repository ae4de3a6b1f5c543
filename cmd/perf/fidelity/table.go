//go:build linux

package main

import (
	"fmt"
	"os"
	"strings"

	"barnabas/cmd/internal/compare"
	"barnabas/sim"
)

const simulatedSeeds = 3

var tables = []struct {
	header string
	cases  []testCase
}{
	{"| Case | Throughput | p50 | p99 | Outage or backlog read |\n|---|---|---|---|---|\n", hardwareCases},
	{"| Client and case | Throughput | p50 | p99 | Other |\n|---|---|---|---|---|\n", clientCases},
}

// target bounds the ratio of the simulated value to the real one.
type target struct {
	compare.Metric
	low, high float64
}

// The margins: one for rates and counts, one for medians and outages, and one for tails.
func rate(m compare.Metric) target     { return target{m, 0.85, 1.15} }
func duration(m compare.Metric) target { return target{m, 0.75, 1.25} }
func tail(m compare.Metric) target     { return target{m, 0.5, 2} }

// targets returns those of the first three columns, and then those of the last. The latencies of a case
// with members are end to end.
func (c *testCase) targets() []target {
	producers := []target{rate(compare.Throughput), duration(compare.LatencyP50), tail(compare.LatencyP99)}
	switch {
	case strings.Contains(c.flags, "--members"):
		return []target{
			rate(compare.Throughput), duration(compare.EndToEndP50), tail(compare.EndToEndP99),
			duration(compare.PausedTime), duration(compare.LongestPause), rate(compare.Reprocessed),
		}
	case strings.Contains(c.flags, "delivery.timeout.ms"):
		return append(producers, rate(compare.Unacked))
	case c.fault != "":
		return append(producers, duration(compare.LongestWait))
	}
	return append(producers, rate(compare.BacklogRate))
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
		for name, value := range study.Arms[0].Load.Summarize(&result).Values {
			means[name] += value / simulatedSeeds
		}
	}
	return means, nil
}

func (c *testCase) row(measured map[string]float64) (string, error) {
	simulated, err := c.simulate()
	if err != nil {
		return "", fmt.Errorf("%s: %w", c.name, err)
	}
	const fixedColumns = 3
	cells, last := []string{c.name}, []string{}
	for i, t := range c.targets() {
		switch cell := t.cell(simulated[t.Name], measured[t.Name]); {
		case i < fixedColumns:
			cells = append(cells, cell)
		case cell != "" && c.isStock():
			last = append(last, t.Title+": "+cell)
		case cell != "":
			last = append(last, cell)
		}
	}
	return "| " + strings.Join(append(cells, strings.Join(last, "<br>")), " | ") + " |\n", nil
}

// writeTables prints the measured cases. If page is not "", it also replaces each complete table there.
func writeTables(file, page string) error {
	measured, err := readResults(file)
	if err != nil {
		return err
	}
	for _, table := range tables {
		var rows []string
		for _, c := range table.cases {
			if measured[c.name] == nil {
				continue
			}
			row, err := c.row(measured[c.name])
			if err != nil {
				return err
			}
			rows = append(rows, row)
		}
		if len(rows) > 0 {
			fmt.Println(table.header + strings.Join(rows, ""))
		}
		if page == "" || len(rows) < len(table.cases) {
			continue
		}
		if err := replaceTable(page, table.header, strings.Join(rows, "")); err != nil {
			return err
		}
	}
	return nil
}

func replaceTable(page, header, rows string) error {
	content, err := os.ReadFile(page)
	if err != nil {
		return err
	}
	before, rest, _ := strings.Cut(string(content), strings.TrimSpace(header))
	_, after, isFound := strings.Cut(rest, "\n\n")
	if !isFound {
		return fmt.Errorf("%s has no table of the cases", page)
	}
	return os.WriteFile(page, []byte(before+header+rows+"\n"+after), 0o644)
}
