//go:build unix

package main

import (
	"slices"
	"testing"
)

func TestSchedule(t *testing.T) {
	for _, c := range configurations {
		kinds := int(faultKinds)
		if c.brokers == 1 {
			kinds = int(killOne)
		}
		take := func(seed uint64) (faults []fault) {
			for s := newSchedule(seed, c); len(faults) < 3*kinds; {
				faults = append(faults, s.next())
			}
			return faults
		}
		for seed := range uint64(20) {
			faults := take(seed)
			if !slices.Equal(faults, take(seed)) || slices.Equal(faults, take(seed+1)) {
				t.Errorf("%v, seed %d: the seed does not determine the schedule", c, seed)
			}
			if first := faults[:requiredFaults]; first[0].kind != killAll || first[1].kind != killAllInRecovery {
				t.Errorf("%v, seed %d: starts with %v", c, seed, first)
			}
			for cycle := range slices.Chunk(faults, kinds) {
				seen := map[faultKind]bool{}
				for _, f := range cycle {
					seen[f.kind] = true
					if (f.kind == pauseLong) != (f.pause > brokerSession) {
						t.Errorf("%v, seed %d: wrong pause: %v", c, seed, f)
					}
				}
				if len(seen) != kinds {
					t.Errorf("%v, seed %d: a cycle has %d kinds, want %d", c, seed, len(seen), kinds)
				}
			}
		}
	}
}
