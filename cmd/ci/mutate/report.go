package main

import (
	"errors"
	"fmt"
	"io"
	"path"
	"path/filepath"
	"slices"
	"text/tabwriter"
)

func (o *options) printScores(out io.Writer, sites []site, sample []*mutant) {
	fmt.Fprintf(out, "-seed %d -seeds %d -pool %v -budget %v -test-budget %v\n", o.seed, o.seeds, o.pool, o.budget, o.testBudget)
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	defer table.Flush()
	fmt.Fprintln(table, "PACKAGE\tMUTANTS\tSAMPLE\tSIMULATOR REACHED\tSIMULATOR FOUND\tFOUND WITH TESTS")
	for _, dir := range append(packagesOf(sites), "total") {
		belongs := func(s site) bool { return dir == "total" || path.Dir(s.file) == dir }
		own := slices.DeleteFunc(slices.Clone(sample), func(m *mutant) bool { return !belongs(m.site) })
		withTests := "-"
		if o.testBudget > 0 {
			withTests = share(own, (*mutant).isFound)
		}
		fmt.Fprintf(table, "%s\t%d\t%d\t%s\t%s\t%s\n", dir, count(sites, belongs), len(own),
			share(own, func(m *mutant) bool { return m.simulator.status != unreached }),
			share(own, func(m *mutant) bool { return m.simulator.status == found }), withTests)
	}
}

func count[T any](all []T, matches func(T) bool) (n int) {
	for _, one := range all {
		if matches(one) {
			n++
		}
	}
	return n
}

func share(all []*mutant, matches func(*mutant) bool) string {
	if len(all) == 0 {
		return "-"
	}
	n := count(all, matches)
	return fmt.Sprintf("%d (%.0f%%)", n, 100*float64(n)/float64(len(all)))
}

// writeLists writes the result of each sampled mutant, and all sites that no simulation reaches.
func (o *options) writeLists(out io.Writer, sites []site, sample []*mutant, simulations, tests []*trial) (err error) {
	lists, sizes := map[string][]byte{}, map[string]int{}
	add := func(list string, s site, bySimulator, byTests string) {
		sizes[list]++
		if o.testBudget == 0 || byTests == "" {
			byTests = "not run"
		}
		lists[list] = fmt.Appendf(lists[list], "%s\tMUTATE_ID=%d\tsimulator: %s\ttests: %s\n", s, s.id, bySimulator, byTests)
	}
	for _, m := range sample {
		list := "survivors"
		if m.simulator.status == found {
			list = "found"
		} else if m.tests.status == found {
			list = "found-only-by-tests"
		}
		add(list, m.site, m.simulator.detail, m.tests.detail)
	}
	for _, s := range sites {
		reaches := func(t *trial) bool { return t.reaches(s) }
		if !slices.ContainsFunc(simulations, reaches) {
			add("unreached", s, "unreached", fmt.Sprint("reached by ", count(tests, reaches)))
		}
	}
	for _, list := range []string{"found", "found-only-by-tests", "survivors", "unreached"} {
		file := filepath.Join(o.out, list+".txt")
		fmt.Fprintf(out, "%5d in %s\n", sizes[list], file)
		err = errors.Join(err, writeFile(file, lists[list]))
	}
	return err
}
