package env

import (
	"barnabas/core/internal/catalog"
	"barnabas/core/internal/coverage"
)

// CoverageProbeNames returns the names of all coverage probes of core. The first NumCoverageProbes
// are indexed by CoverageProbe. A Probe learns of the others if it has a method HitNamed(string).
func CoverageProbeNames() (names []string) {
	for probe := range numMarks {
		names = append(names, probe.String())
	}
	for _, probe := range catalog.All[coverage.Probe]() {
		names = append(names, string(probe))
	}
	return names
}

// BuggifyPointNames returns the names of all buggify points. The first NumBuggifyPoints are indexed
// by BuggifyPoint. A Probe decides the others if it has a method ChanceNamed(string) bool.
func BuggifyPointNames() (names []string) {
	for point := range numSites {
		names = append(names, point.String())
	}
	for _, point := range catalog.All[coverage.BuggifyPoint]() {
		names = append(names, string(point))
	}
	return names
}
