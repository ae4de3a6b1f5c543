package main

import (
	"errors"
	"fmt"

	"barnabas/sim"
)

// showMutant prints the violations by which the plans detect a mutant.
func (s *suite) showMutant(name string) error {
	files, err := loadPlans(s.dir)
	if err != nil {
		return err
	}
	isPlanned, printed := false, make(map[string]bool) // by invariant
	for _, f := range files {
		for _, t := range f.targets {
			if t.mutant.Name != name {
				continue
			}
			isPlanned = true
			s.requireHits(f, "detect "+t.String(), func(seed uint64) bool {
				v, isDetected := s.detect(f, t, seed)
				if isDetected && !printed[v.Invariant] {
					printed[v.Invariant] = true
					fmt.Fprintf(s.out, "%s\n  %s: %s\n", f.path, sim.PreferredName(v.Invariant), v.Detail)
				}
				return isDetected
			})
		}
	}
	if !isPlanned {
		return fmt.Errorf("no plan detects a mutant named %q", name)
	}
	return errors.Join(s.failures...)
}
