package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"barnabas/core/mutant"
	"barnabas/sim"
)

const (
	defaultDir = "sim/testdata/campaign"
	seedsFile  = "mutant-seeds.txt"
	pairsFile  = "invariant-mutants.txt"

	defaultSeed = 7_000_001 // where the search for a new mutant starts
)

// target is a mutant that the simulator must detect.
type target struct {
	mutant    mutant.Entry
	invariant string // the only invariant that reports; "" for any outside the mutated package
	profile   string
	virtual   time.Duration
	seed      uint64 // where a search starts
}

func (t *target) String() string {
	if t.invariant == "" {
		return t.mutant.Name
	}
	return t.mutant.Name + " by " + t.invariant
}

// detection returns the first violation that counts as a detection of the mutant.
func (t *target) detection(r *sim.Result) (sim.Violation, bool) {
	for _, v := range r.Violations {
		if v.Invariant == t.invariant && v.Class != sim.Harness || sim.IsCheckedOutside(v.Invariant, t.mutant.Package) {
			return v, true
		}
	}
	return sim.Violation{}, false
}

// loadTargets returns the targets of the named mutants, or of all.
func loadTargets(dir string, names []string) ([]*target, error) {
	byMutant, seeds := make(map[string][]*target), make(map[string]uint64)
	err := forEachRow(filepath.Join(dir, pairsFile), func(row []string) error {
		if len(row) == 4 && row[1] == "test" {
			return nil
		}
		if len(row) != 5 {
			return fmt.Errorf("got %d columns, want 5", len(row))
		}
		e, ok := mutant.Find(row[1])
		if !ok || sim.CheckerPackage(row[0]) == "" {
			return fmt.Errorf("unknown invariant or mutant")
		}
		t := &target{mutant: e, invariant: row[0], profile: row[2]}
		byMutant[e.Name] = append(byMutant[e.Name], t)
		var err error
		if t.virtual, err = time.ParseDuration(row[3] + "m"); err == nil {
			t.seed, err = strconv.ParseUint(row[4], 10, 64)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	err = forEachRow(filepath.Join(dir, seedsFile), func(row []string) (err error) {
		if len(row) != 2 {
			return fmt.Errorf("got %d columns, want 2", len(row))
		}
		seeds[row[0]], err = strconv.ParseUint(row[1], 10, 64)
		return err
	})
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if _, ok := mutant.Find(name); !ok {
			return nil, fmt.Errorf("unknown mutant %q", name)
		}
	}
	var all []*target
	for _, e := range mutant.All() {
		targets := byMutant[e.Name]
		if e.Test == "" {
			t := &target{mutant: e, profile: e.Profile, virtual: time.Minute, seed: defaultSeed}
			if seed, ok := seeds[e.Name]; ok {
				t.seed = seed
			}
			targets = append(targets, t)
		}
		if len(names) == 0 || slices.Contains(names, e.Name) {
			all = append(all, targets...)
		}
	}
	return all, nil
}

// forEachRow visits the columns of each line that is not a comment.
func forEachRow(path string, visit func(row []string) error) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	for line := range strings.Lines(string(text)) {
		if row := strings.Fields(line); len(row) > 0 && row[0][0] != '#' {
			if err := visit(row); err != nil {
				return fmt.Errorf("%s: %q: %w", path, strings.TrimSpace(line), err)
			}
		}
	}
	return nil
}

// saveSeed writes the target's seed to the last column of its row, which a new mutant lacks.
func (t *target) saveSeed(dir string) error {
	path, key := filepath.Join(dir, seedsFile), t.mutant.Name+" "
	if t.invariant != "" {
		path, key = filepath.Join(dir, pairsFile), t.invariant+" "+key
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	lines := slices.Collect(strings.Lines(string(text)))
	i := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, key) })
	if i < 0 {
		i, lines = len(lines), append(lines, key)
	}
	lines[i] = fmt.Sprintln(lines[i][:strings.LastIndexByte(lines[i], ' ')], t.seed)
	return os.WriteFile(path, []byte(strings.Join(lines, "")), 0o644)
}
