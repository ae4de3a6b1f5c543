package simulate

import (
	"fmt"
	"runtime/debug"
	"strings"

	"barnabas/cmd/internal/cli"
	"barnabas/core/mutant"
	"barnabas/sim"
)

// weaknessResult is the result for one deliberately weakened checker or generator.
type weaknessResult struct {
	weakness sim.Weakness
	baseline []mutationTrial // trials with the weakness's canary mutant
	weakened []mutationTrial // the baseline trials repeated with the weakness, and twice as many seeds
	commit   string
}

// testCheckers checks that each weakness makes the simulator miss its canary mutant.
func (p *runner) testCheckers(m *mutationCampaign) int {
	var rows []weaknessResult
	failed := false
	if !m.output.JSON() {
		p.Print(weaknessHeader)
	}
	for _, w := range sim.Weaknesses() {
		e, ok := mutant.Find(w.Canary)
		if !ok || m.onlyMutant != "" && e.Name != m.onlyMutant {
			continue
		}
		v := weaknessResult{weakness: w, commit: buildCommit(debug.ReadBuildInfo), baseline: make([]mutationTrial, m.trials), weakened: make([]mutationTrial, m.trials)}
		p.EnableMutant(e.ID)
		inParallel(m.jobs, m.trials, func(i int) {
			h, weak := &v.baseline[i], *m
			weak.invariants = w.Class()
			if len(weak.invariants) == 1 { // an earlier violation of another one would end the run
				weak.onlyInvariant = weak.invariants[0]
			}
			sound := weak
			h.firstSeed, h.ledgerOff = m.firstSeed+uint64(i)*m.seeds, w.BlackBox
			v.weakened[i] = *h
			p.runTrial(&sound, e, h)
			if h.foundBy == "" || h.crash != "" {
				return
			}
			weak.seeds, weak.weakness = 2*h.seeds, w.Name
			p.runTrial(&weak, e, &v.weakened[i])
		})
		p.EnableMutant(mutant.None)
		for _, h := range append(v.baseline, v.weakened...) {
			if h.crash != "" {
				return p.Fail(mutationPath, fmt.Errorf("weakness %s: the simulator failed: %s", w.Name, h.crash))
			}
		}
		failed = failed || !v.detected()
		p.Print(m.output.Choose(v.line(), v.view()))
		rows = append(rows, v)
	}
	if m.tablePath != "" {
		if err := rewriteFile(m.tablePath, func(text string) (string, error) { return updateWeaknessTable(text, rows) }); err != nil {
			return p.Fail(mutationPath, err)
		}
	}
	if failed {
		return cli.ExitViolation
	}
	return cli.ExitOK
}

// detected reports whether the canary was found in every baseline trial and in no weakened one.
func (v *weaknessResult) detected() bool {
	for i := range v.baseline {
		if v.baseline[i].foundBy == "" || v.weakened[i].foundBy != "" {
			return false
		}
	}
	return true
}

func (v *weaknessResult) formatDetected() string {
	for i := range v.weakened {
		if v.weakened[i].foundBy != "" {
			return "NO: " + v.weakened[i].foundBy
		}
	}
	if !v.detected() {
		return "NO: the canary was not found"
	}
	return "yes"
}

// formatSeedCounts lists how many seeds each trial took.
func formatSeedCounts(trials []mutationTrial) string {
	var all []string
	for _, h := range trials {
		if h.foundBy == "" {
			all = append(all, fmt.Sprintf("over %d", h.seeds))
			continue
		}
		all = append(all, fmt.Sprint(h.seeds))
	}
	return strings.Join(all, ", ")
}

const weaknessHeader = "WEAKNESS              CANARY                    SOUND                WEAK                 NOTICED\n"

func (v *weaknessResult) line() string {
	return fmt.Sprintf("%-21s %-25s %-20s %-20s %s\n", v.weakness.Name, v.weakness.Canary, formatSeedCounts(v.baseline), formatSeedCounts(v.weakened), v.formatDetected())
}

// view returns the JSON form of the result.
func (v *weaknessResult) view() map[string]any {
	return map[string]any{
		"weakness": v.weakness.Name, "canary": v.weakness.Canary, "detected": v.detected(),
		"baseline": viewTrials(v.baseline), "weakened": viewTrials(v.weakened),
	}
}

const weaknessTableHeader = `| Weakness | What the judge no longer does | Canary | Seeds of the sound judge | Of the weak one | Noticed | Commit |
|---|---|---|---|---|---|---|
`

// updateWeaknessTable returns text with the measured rows updated in its weakness table.
func updateWeaknessTable(text string, measured []weaknessResult) (string, error) {
	var order []string
	for _, w := range sim.Weaknesses() {
		order = append(order, w.Name)
	}
	rows := make(map[string]string)
	for _, v := range measured {
		rows[v.weakness.Name] = "| " + strings.Join([]string{
			v.weakness.Name, v.weakness.Effect(), v.weakness.Canary, formatSeedCounts(v.baseline), formatSeedCounts(v.weakened), v.formatDetected(), v.commit,
		}, " | ") + " |\n"
	}
	return markdownTable{"<!-- judges -->", "<!-- /judges -->", weaknessTableHeader}.update(text, order, rows)
}
