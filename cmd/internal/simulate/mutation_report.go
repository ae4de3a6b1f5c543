package simulate

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"barnabas/cmd/internal/cli"
	"barnabas/core/mutant"
	"barnabas/sim"
)

// mutantResult holds the trials of one mutant.
type mutantResult struct {
	entry          mutant.Entry
	trials         []mutationTrial
	failingWithout []uint64 // detecting seeds that also fail without the mutant
	commit         string
}

// alwaysFound reports whether every trial detected the mutant, with a seed that passes without it.
func (x *mutantResult) alwaysFound() bool {
	for _, h := range x.trials {
		if h.foundBy == "" {
			return false
		}
	}
	return len(x.failingWithout) == 0
}

// formatSeeds returns the median and range of the seeds per trial. A trial that gave up sorts last.
func (x *mutantResult) formatSeeds(ledgerOff bool) string {
	const never = ^uint64(0)
	var counts []uint64
	maximum := uint64(0)
	for _, h := range x.trials {
		switch {
		case h.ledgerOff != ledgerOff:
		case h.foundBy == "":
			counts, maximum = append(counts, never), h.seeds
		default:
			counts = append(counts, h.seeds)
		}
	}
	if len(counts) == 0 {
		return "–"
	}
	slices.Sort(counts)
	show := func(n uint64) string {
		if n == never {
			return fmt.Sprintf("over %d", maximum)
		}
		return fmt.Sprint(n)
	}
	return fmt.Sprintf("%s, %s–%s (%d)", show(counts[(len(counts)-1)/2]), show(counts[0]), show(counts[len(counts)-1]), len(counts))
}

// formatCheckers lists the invariants that detected the mutant, most frequent first.
func (x *mutantResult) formatCheckers(ledgerOff bool) string {
	count := make(map[string]int)
	for _, h := range x.trials {
		if h.ledgerOff == ledgerOff && h.foundBy != "" {
			count[h.foundBy]++
		}
	}
	names := slices.Sorted(maps.Keys(count))
	slices.SortStableFunc(names, func(a, b string) int { return count[b] - count[a] })
	for i, name := range names {
		names[i] = fmt.Sprintf("%s %d", sim.PreferredName(name), count[name])
	}
	if len(names) == 0 {
		return "–"
	}
	return strings.Join(names, ", ")
}

func (x *mutantResult) formatCleanWithout() string {
	if len(x.failingWithout) > 0 {
		return fmt.Sprintf("NO: %d", x.failingWithout)
	}
	return "yes"
}

const mutantHeader = "MUTANT                        SEEDS                LEDGER OFF           CLEAN  FOUND BY\n"

// line returns the result's row in the terminal table.
func (x *mutantResult) line() string {
	text := fmt.Sprintf("%-29s %-20s %-20s %-6s %s", x.entry.Name, x.formatSeeds(false), x.formatSeeds(true), x.formatCleanWithout(), x.formatCheckers(false))
	if x.entry.Loss {
		text += "; " + x.formatCheckers(true)
	}
	inside := uint64(0)
	for _, h := range x.trials {
		inside += h.ignoredSeeds
	}
	if inside > 0 {
		text += fmt.Sprintf("; %d more seeds failed only checks that do not qualify", inside)
	}
	return text + "\n"
}

// view returns the JSON form of the result.
func (x *mutantResult) view() map[string]any {
	return map[string]any{
		"mutant": x.entry.Name, "detected": x.alwaysFound(), "trials": viewTrials(x.trials),
		"seeds_failing_without": cli.NonNil(x.failingWithout),
	}
}

func viewTrials(trials []mutationTrial) (views []map[string]any) {
	for _, h := range trials {
		views = append(views, map[string]any{"first_seed": h.firstSeed, "seeds": h.seeds, "black_box": h.ledgerOff, "found_by": h.foundBy})
	}
	return views
}

// The markers around the mutant table in a document.
const (
	mutantTableBegin = "<!-- museum -->"
	mutantTableEnd   = "<!-- /museum -->"
)

const mutantTableHeader = `| Mutant | Breaks | Origin | Found by | Seeds: median, least–most (trials) | Ledger off: found by | Seeds | Clean without | Commit |
|---|---|---|---|---|---|---|---|---|
`

// markdownRow returns the result's row in the document's table.
func (x *mutantResult) markdownRow() string {
	cells := []string{
		x.entry.Name, x.entry.Claim, x.entry.Origin, x.formatCheckers(false), x.formatSeeds(false), x.formatCheckers(true), x.formatSeeds(true),
		x.formatCleanWithout(), x.commit,
	}
	for i := range cells {
		cells[i] = strings.ReplaceAll(cells[i], "|", "/")
	}
	return "| " + strings.Join(cells, " | ") + " |\n"
}

// writeMutantTable updates the measured rows of the file's mutant table and leaves the rest
// unchanged.
func writeMutantTable(path string, measured []mutantResult) error {
	return rewriteFile(path, func(text string) (string, error) { return updateMutantTable(text, measured) })
}

// updateMutantTable returns text with the measured rows updated. Other mutants keep their rows.
func updateMutantTable(text string, measured []mutantResult) (string, error) {
	var order []string
	for _, e := range mutant.All() {
		order = append(order, e.Name)
	}
	rows := make(map[string]string)
	for i := range measured {
		rows[measured[i].entry.Name] = measured[i].markdownRow()
	}
	return markdownTable{mutantTableBegin, mutantTableEnd, mutantTableHeader}.update(text, order, rows)
}
