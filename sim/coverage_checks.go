package sim

import (
	"maps"
	"slices"
	"strings"
)

// checkCounts returns the counts of the run's checks.
func (s *simulation) checkCounts() (all []CheckCount) {
	for name, c := range s.causes.Counts {
		if invariant, _, _ := strings.Cut(name, "/"); s.variant.givesUp(invariant) {
			continue
		}
		count := CheckCount{Check: name, Evaluated: c.Evaluated, Enforced: c.Enforced, Applicable: true}
		for _, cause := range slices.Sorted(maps.Keys(c.Excused)) {
			count.Excused, count.ByCause = count.Excused+c.Excused[cause], append(count.ByCause, CauseCount{cause, c.Excused[cause]})
		}
		if count.Excused > 0 && count.Class() != Progress && count.Class() != Suspicion {
			panic("an excuse was granted to " + name + ", which is not a progress or suspicion check")
		}
		all = append(all, count)
	}
	return all
}

// Class returns the class of the check's invariant.
func (c *CheckCount) Class() Class {
	invariant, _, _ := strings.Cut(c.Check, "/")
	return ClassOf(invariant)
}
