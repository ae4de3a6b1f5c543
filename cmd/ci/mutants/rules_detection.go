package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"barnabas/core/mutant"
	"barnabas/sim"
	"barnabas/sim/plan"
)

const (
	detectionFile      = "rule-detection.txt"
	detectionFirstSeed = 9_000_001
)

// detectionLimits bound a measurement.
type detectionLimits struct {
	seeds      int // per mutant, including those of earlier measurements
	executions int // after which a mutant needs no more seeds
	duration   time.Duration
	isFresh    bool // discard the earlier results of the selected mutants
}

// detectionCount is what the first seeds from detectionFirstSeed have shown of a mutant.
type detectionCount struct{ seeds, executed, found int }

// updateRules measures the mutants of the named rules, the named mutants, or all, and writes the page.
func (s *suite) updateRules(names []string) error {
	if !slices.Equal(names, []string{"none"}) {
		if err := s.measureDetection(names); err != nil {
			return err
		}
	}
	return writePage(s.dir)
}

// measureDetection runs the random phase of default seeds with each mutant.
//
// A run executes a mutant if the mutant changes it: its digest differs from that of the run without
// mutants, or it has a violation. All mutants share that run, so the outer loop is over seeds. That
// also spreads a limited duration evenly. Each result is saved at once, so the next call continues.
func (s *suite) measureDetection(names []string) error {
	rows, err := loadRules(s.dir)
	if err != nil {
		return err
	}
	selected, err := safetyMutants(rows, names)
	if err != nil {
		return err
	}
	counts, err := loadDetection(s.dir)
	if err != nil {
		return err
	}
	if s.limits.isFresh {
		maps.DeleteFunc(counts, func(name string, _ detectionCount) bool { return slices.Contains(selected, name) })
	}
	unmutated, began := make(map[int]*sim.Result), time.Now()
	for end := s.jobs; end < s.limits.seeds+s.jobs; end += s.jobs {
		for _, name := range selected {
			count, until := counts[name], min(end, s.limits.seeds)
			if count.seeds >= until || count.executed >= s.limits.executions {
				continue
			}
			if time.Since(began) >= s.limits.duration {
				fmt.Fprintln(s.out, "stopped at -for; the same command without -fresh continues")
				return nil
			}
			count = s.extendCount(name, count, until, unmutated)
			counts[name] = count
			fmt.Fprintf(s.out, "%s: found in %d of %d executions, in %d seeds\n", name, count.found, count.executed, count.seeds)
			if err := saveDetection(s.dir, counts); err != nil {
				return err
			}
		}
	}
	return nil
}

// extendCount adds the seeds with the indexes [count.seeds, until). unmutated caches their runs without
// mutants, by index.
func (s *suite) extendCount(name string, count detectionCount, until int, unmutated map[int]*sim.Result) detectionCount {
	first := count.seeds
	run := func(i int) sim.Result { return s.runPlan(s.randomPhase(first+i), sim.Options{}) }
	without := s.runAll(until-first, func(i int) sim.Result {
		if known := unmutated[first+i]; known != nil {
			return *known
		}
		return run(i)
	})
	e, _ := mutant.Find(name)
	s.enable(e.ID)
	defer s.enable(mutant.None)
	for i, with := range s.runAll(until-first, run) {
		unmutated[first+i] = &without[i]
		if len(without[i].Violations) > 0 {
			fmt.Fprintf(s.out, "%s: seed %d does not count, because it fails without the mutant: %s\n",
				name, detectionFirstSeed+first+i, describe(&without[i]))
			continue
		}
		_, isFound := (&target{mutant: e}).detection(&with)
		if isFound {
			count.found++
		}
		if len(with.Violations) > 0 || with.Digest != without[i].Digest {
			count.executed++
		}
	}
	count.seeds = until
	return count
}

// randomPhase returns the plan of a default seed, without its scenarios.
func (s *suite) randomPhase(index int) *plan.Plan {
	return withScenarios(s.draw(sim.Options{Seed: uint64(detectionFirstSeed + index), Virtual: time.Minute}))
}

// loadDetection returns the recorded counts by mutant.
func loadDetection(dir string) (map[string]detectionCount, error) {
	counts := make(map[string]detectionCount)
	return counts, forEachRow(filepath.Join(dir, detectionFile), func(row []string) error {
		if len(row) != 4 {
			return fmt.Errorf("got %d columns, want 4", len(row))
		}
		var c detectionCount
		_, err := fmt.Sscan(row[1]+" "+row[2]+" "+row[3], &c.seeds, &c.executed, &c.found)
		counts[row[0]] = c
		return err
	})
}

func saveDetection(dir string, counts map[string]detectionCount) error {
	text := "# For the mutant of each rule: the seeds that ran, those that executed it, and those that found it (just rule-checks).\n"
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		text += fmt.Sprintln(name, counts[name].seeds, counts[name].executed, counts[name].found)
	}
	return os.WriteFile(filepath.Join(dir, detectionFile), []byte(text), 0o644)
}
