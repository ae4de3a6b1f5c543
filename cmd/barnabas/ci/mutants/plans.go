package main

import (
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
	plansDir = "plans"
	// targetComment starts each line of a plan file that names a target.
	targetComment = "# Detects "
)

// planFile is a recorded plan. Several targets of a mutant can share one.
type planFile struct {
	path     string
	plan     *plan.Plan
	targets  []string // those that the file names
	detected []string // those that it has detected in this run
}

// loadPlans returns the recorded plans by mutant.
func loadPlans(dir string) (map[string][]*planFile, error) {
	paths, err := filepath.Glob(filepath.Join(dir, plansDir, "*.plan"))
	if err != nil {
		return nil, err
	}
	files := make(map[string][]*planFile)
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		p, err := plan.Parse(string(text))
		if err == nil {
			err = sim.Check(p)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		if _, ok := mutant.Find(p.Mutant); !ok {
			return nil, fmt.Errorf("%s: unknown mutant %q", path, p.Mutant)
		}
		f := &planFile{path: path, plan: p}
		for line := range strings.Lines(string(text)) {
			if name, ok := strings.CutPrefix(line, targetComment); ok {
				f.targets = append(f.targets, strings.TrimSpace(name))
			}
		}
		files[p.Mutant] = append(files[p.Mutant], f)
	}
	return files, nil
}

// savePlans writes the plans of a mutant, and removes those that detected nothing.
func savePlans(files []*planFile) (err error) {
	for _, f := range files {
		if len(f.detected) == 0 {
			err = os.Remove(f.path)
		} else {
			comments := targetComment + strings.Join(f.detected, "\n"+targetComment) + "\n"
			err = os.WriteFile(f.path, []byte(comments+f.plan.String()), 0o644)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// unusedPath returns the path for another plan of a mutant. It has a number rather than the name of
// an invariant, since some of those differ only in case.
func unusedPath(dir, name string, files []*planFile) string {
	path := filepath.Join(dir, plansDir, name+".plan")
	for n := 2; slices.ContainsFunc(files, func(f *planFile) bool { return f.path == path }); n++ {
		path = filepath.Join(dir, plansDir, fmt.Sprintf("%s.%d.plan", name, n))
	}
	return path
}
