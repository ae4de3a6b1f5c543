package main

import (
	"fmt"
	"strings"

	"barnabas/sim"
)

const rulesIntroduction = `## How each rule is checked

A broken [rule](RULES.md) often does harm only after one or two more faults. So the [simulator](../SIMULATOR.md) should find a breach at its
own step, in the random phase of any seed. The table says for which rules it does, by which [invariants](../INVARIANTS.md), and which mutants
break the rule.

| Level | Rules | When a breach is found |
|---|---|---|
%s
A figure such as 9/10 after a mutant means that ten runs executed it, and nine of those found it, which is the aim. The runs are the random
phases of default seeds from %d. A run executes a mutant if its digest differs from that of the same seed without the mutant,
even if that difference breaks no rule. In all, %d of %d executions were found.
` + "`just rule-checks`" + ` continues the measurement.

| Rule | Level | Invariants | Mutants | Note |
|---|---|---|---|---|
`

// rulesSection returns the section for the table and the measurements in dir.
func rulesSection(dir string) (string, error) {
	rows, err := loadRules(dir)
	if err != nil {
		return "", err
	}
	counts, err := loadDetection(dir)
	if err != nil {
		return "", err
	}
	var summary, table strings.Builder
	perLevel := make(map[string]int)
	for _, row := range rows {
		perLevel[row.level]++
		table.WriteString(row.markdown(counts))
	}
	for _, l := range levels {
		fmt.Fprintf(&summary, "| %s | %d | %s |\n", l.name, perLevel[l.name], l.meaning)
	}
	all, err := safetyMutants(rows, nil)
	found, executions := 0, 0
	for _, name := range all {
		c := counts[name]
		found, executions = found+c.found, executions+c.executed
	}
	introduction := fmt.Sprintf(rulesIntroduction, summary.String(), detectionFirstSeed, found, executions)
	return introduction + table.String(), err
}

func (r *ruleRow) markdown(counts map[string]detectionCount) string {
	var invariants, mutants []string
	for _, name := range r.invariants {
		invariants = append(invariants, sim.PreferredName(name))
	}
	for _, name := range r.mutants {
		cell := "`" + name + "`"
		if c := counts[name]; c.seeds > 0 {
			cell += fmt.Sprintf(" %d/%d", c.found, c.executed)
		}
		mutants = append(mutants, cell)
	}
	return fmt.Sprintf("| [%s](RULES.md#%s) | %s | %s | %s | %s |\n",
		r.rule, strings.ToLower(r.rule), r.level, strings.Join(invariants, ", "), strings.Join(mutants, ", "), r.note)
}
