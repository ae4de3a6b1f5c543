package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"barnabas/core/mutant"
	"barnabas/sim"
)

const rulesFile = "rule-checks.txt"

// level says when the simulator finds a breach of a rule.
type level struct {
	name, meaning string
	// isSimulated means that a row of this level needs an invariant.
	isSimulated bool
	// needsNote means that the level is incomplete without a reason.
	needsNote bool
}

const notSafety = "not-safety"

// levels are ordered from the strongest to the weakest.
var levels = []level{
	{"step", "In the random phase, at the step that breaks the rule", true, false},
	{"partly", "Likewise for some of its clauses; the note names the others", true, true},
	{"consequence", "In the random phase, but only if harm follows", true, false},
	{"scenario", "Only by the model of a scenario", true, false},
	{"test", "Only by the tests that the note names", false, true},
	{notSafety, "The rule is about progress, cost or the simulator itself", false, true},
}

// ruleRow links a rule of docs/internals/RULES.md to its checks and mutants.
type ruleRow struct {
	rule, level, note   string
	invariants, mutants []string
}

// loadRules returns the rows of rulesFile, or the first one that is invalid.
func loadRules(dir string) (rows []ruleRow, err error) {
	err = forEachRow(filepath.Join(dir, rulesFile), func(words []string) error {
		row, err := parseRuleRow(strings.Join(words, " "))
		if slices.ContainsFunc(rows, func(earlier ruleRow) bool { return earlier.rule == row.rule }) {
			return errors.New("the rule has two rows")
		}
		rows = append(rows, row)
		return err
	})
	return rows, err
}

func parseRuleRow(line string) (ruleRow, error) {
	columns := strings.Split(line, "|")
	if len(columns) != 5 {
		return ruleRow{}, fmt.Errorf("got %d columns, want 5", len(columns))
	}
	row := ruleRow{
		rule: strings.TrimSpace(columns[0]), level: strings.TrimSpace(columns[1]),
		invariants: strings.Fields(columns[2]), mutants: strings.Fields(columns[3]), note: strings.TrimSpace(columns[4]),
	}
	return row, row.validate()
}

func (r *ruleRow) validate() error {
	for _, name := range r.invariants {
		if sim.CheckerPackage(sim.ReleasedName(name)) == "" {
			return fmt.Errorf("unknown invariant %q", name)
		}
	}
	for _, name := range r.mutants {
		if _, exists := mutant.Find(name); !exists {
			return fmt.Errorf("unknown mutant %q", name)
		}
	}
	i := slices.IndexFunc(levels, func(l level) bool { return l.name == r.level })
	switch {
	case i < 0:
		return fmt.Errorf("unknown level %q", r.level)
	case levels[i].isSimulated && len(r.invariants) == 0:
		return fmt.Errorf("level %s needs an invariant", r.level)
	case r.note == "" && (levels[i].needsNote || len(r.mutants) == 0):
		return errors.New("the row needs a note with the reason")
	}
	return nil
}

// safetyMutants returns the mutants of the safety rules, or of the named rules, and the named mutants.
func safetyMutants(rows []ruleRow, names []string) (selected []string, err error) {
	unknown := slices.Clone(names)
	for _, row := range rows {
		for _, m := range row.mutants {
			isNamed := slices.Contains(names, m) || slices.Contains(names, row.rule)
			if (isNamed || len(names) == 0) && row.level != notSafety {
				unknown = slices.DeleteFunc(unknown, func(name string) bool { return name == m || name == row.rule })
				selected = append(selected, m)
			}
		}
	}
	if len(unknown) > 0 {
		return nil, fmt.Errorf("%q is neither a safety rule with a mutant nor such a mutant", unknown[0])
	}
	slices.Sort(selected)
	return slices.Compact(selected), nil
}
