package main

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"barnabas/core/mutant"
	"barnabas/sim"
)

const ticketsIntroduction = `## Kafka's bugs as a benchmark

These are %d public bugs of Apache Kafka and Redpanda, each planted in Barnabas as a mutant. The [simulator](../SIMULATOR.md) finds %d
within %d seeds, and half of all within %d.

Each mutant runs its area's profile from seed %d, for one virtual minute per seed, until a checker outside its package reports a
violation that does not occur without it. ` + "`just tickets`" + ` measures again, in about 15 CPU minutes. A count is one trial, so any change of the
code can move it. A mutant reproduces the bug's effect in Barnabas's code, and scenarios were extended to find some of them: this is not a
blind test. *Breaks* names the [guarantee](../CLAIMS.md#guarantees), and *Found by* the [invariant](../INVARIANTS.md) and the scenario, if any.
`

// citation matches the references at the end of a mutant's description.
var citation = regexp.MustCompile(` \([^()]*\)$`)

// ticketsSection returns the section for the measurements that are recorded in dir.
func ticketsSection(dir string) (string, error) {
	results, err := loadMeasurements(dir)
	if err != nil {
		return "", err
	}
	var tables strings.Builder
	var found []int
	for i, one := range tickets {
		e, exists := mutant.Find(one.mutant)
		m, isMeasured := results[one.mutant]
		if !exists || !isMeasured {
			return "", fmt.Errorf("%s: mutant %q is unknown or not measured (just tickets %[2]s)", one.name, one.mutant)
		}
		if i == 0 || tickets[i-1].area != one.area {
			fmt.Fprintf(&tables, "\n### %s\n\nProfile `%s`.\n\n", one.area, areaProfiles[one.area])
			tables.WriteString("| Ticket | Bug and mutant | Breaks | Seeds | Found by |\n|---|---|---|---|---|\n")
		}
		seeds, by := "**missed**", ""
		if m.seeds > 0 {
			found, seeds, by = append(found, m.seeds), fmt.Sprint(m.seeds), sim.PreferredName(m.invariant)
		} else if e.Test != "" {
			by = "a unit test"
		}
		if m.scenario != "" {
			by += " in `" + m.scenario + "`"
		}
		fmt.Fprintf(&tables, "| [%s](https://github.com/%s) | %s: `%s` | %s | %s | %s |\n",
			one.name, one.source, citation.ReplaceAllString(e.Origin, ""), e.Name, e.Claim, seeds, cmp.Or(by, "–"))
	}
	half := (len(tickets) + 1) / 2
	if slices.Sort(found); len(found) < half {
		return "", fmt.Errorf("only %d of %d tickets were found", len(found), len(tickets))
	}
	return fmt.Sprintf(ticketsIntroduction, len(tickets), len(found), ticketSeeds, found[half-1], ticketFirstSeed) + tables.String(), nil
}
