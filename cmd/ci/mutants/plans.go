package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"barnabas/core/mutant"
	"barnabas/sim"
	"barnabas/sim/plan"
)

const (
	// targetComment starts each line of a plan file that names a target.
	targetComment = "# Detects "
	// maxPlanLines keeps a plan readable: it fits on two screens.
	maxPlanLines = 80
	// scenarioSeedStride separates the seeds of a repeated scenario in consecutive runs of its plan.
	scenarioSeedStride = 1000

	unplannedFile = "unplanned-mutants.txt"
)

// planDirs are the directories of the plans, relative to suite.dir.
var planDirs = []string{"../cases", "../regressions"}

// planFile is a plan with the targets that it must detect.
type planFile struct {
	path    string
	plan    *plan.Plan
	targets []*target
}

// hasName reports whether the name is that of the file or of one of its mutants.
func (f *planFile) hasName(name string) bool {
	return filepath.Base(f.path) == name+".plan" ||
		slices.ContainsFunc(f.targets, func(t *target) bool { return t.mutant.Name == name })
}

// withSeed returns the plan with its seeds advanced by n.
func (f *planFile) withSeed(n uint64) *plan.Plan {
	p := f.plan.Clone()
	p.Seed += n
	for i := range p.Scenarios {
		p.Scenarios[i].Seed += n * scenarioSeedStride
	}
	return p
}

// loadPlans returns all plans. It fails unless each target has a plan or is listed as unplanned.
func loadPlans(dir string) (files []*planFile, err error) {
	for _, name := range planDirs {
		paths, err := filepath.Glob(filepath.Join(dir, name, "*.plan"))
		if err != nil {
			return nil, err
		}
		for _, path := range paths {
			f, err := loadPlan(path)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", path, err)
			}
			files = append(files, f)
		}
	}
	return files, checkUnplanned(dir, plannedTargets(files))
}

func loadPlan(path string) (*planFile, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	lines := slices.Collect(strings.Lines(string(text)))
	if len(lines) > maxPlanLines {
		return nil, fmt.Errorf("got %d lines, want at most %d; shrink the plan, or use repeat lines", len(lines), maxPlanLines)
	}
	p, err := plan.Parse(string(text))
	if err != nil {
		return nil, err
	}
	f := &planFile{path: path, plan: p}
	for _, line := range lines {
		rest, isTarget := strings.CutPrefix(strings.TrimSpace(line), targetComment)
		if !isTarget {
			continue
		}
		name, invariant, _ := strings.Cut(rest, " by ")
		e, exists := mutant.Find(name)
		if !exists || invariant != "" && sim.CheckerPackage(invariant) == "" {
			return nil, fmt.Errorf("unknown mutant or invariant in %q", rest)
		}
		f.targets = append(f.targets, &target{mutant: e, invariant: invariant})
	}
	return f, sim.Check(p)
}

// plannedTargets returns the names of the targets of the plans.
func plannedTargets(files []*planFile) map[string]bool {
	names := make(map[string]bool)
	for _, f := range files {
		for _, t := range f.targets {
			names[t.String()] = true
		}
	}
	return names
}

// checkUnplanned requires unplannedFile to list exactly the targets without a plan, so that no
// target leaves the gate unnoticed.
func checkUnplanned(dir string, planned map[string]bool) error {
	targets, err := loadTargets(dir, nil)
	if err != nil {
		return err
	}
	unlisted := slices.DeleteFunc(targets, func(t *target) bool { return planned[t.String()] })
	err = forEachRow(filepath.Join(dir, unplannedFile), func(row []string) error {
		i := slices.IndexFunc(unlisted, func(t *target) bool { return t.String() == strings.Join(row, " ") })
		if i < 0 {
			return errors.New("this target has a plan, or does not exist; remove the line")
		}
		unlisted = slices.Delete(unlisted, i, i+1)
		return nil
	})
	if err == nil && len(unlisted) > 0 {
		return fmt.Errorf("no plan detects %q, and %s does not list them", unlisted, unplannedFile)
	}
	return err
}
