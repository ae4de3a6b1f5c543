//go:build mutants

package sim

import (
	"slices"
	"testing"
	"time"

	"barnabas/core/mutant"
)

// tieredScenarioOf returns the scenario that detects a mutant of tiered storage, or "".
func tieredScenarioOf(id mutant.ID) string {
	for name, detected := range map[string][]mutant.ID{
		"tiered-reads": {
			mutant.EvictionMovesStart, mutant.ObjectOfTwoEpochs, mutant.UploadsToEnd,
			mutant.AbortsOfLocalLog, mutant.SearchesLocalOnly, mutant.UploadsFromOldEnd,
		},
		"tiered-truncation": {mutant.ResetAtLocalStart, mutant.OnlyWholeObjectsCount, mutant.UploadOutlivesEpoch},
		"tiered-outages": {
			mutant.EvictedWhenSent, mutant.FetchWaitsForStore, mutant.LoadEndsWithFetch,
			mutant.UploadBufferReused,
		},
		"tiered-histories": {
			mutant.GreatestEndCounts, mutant.EpochIgnored, mutant.NamedByBaseAlone,
			mutant.DeletesAnyEpoch, mutant.DeletedWithoutMarker, mutant.MarkerOfAnyEpoch,
		},
		"tiered-retention": {mutant.OverlapCountsTwice},
		"tiered-losses":    {mutant.MissingIsOutOfRange, mutant.ChunkNotChecked},
		"tiered-bootstrap": {mutant.BootstrapWithoutProducers, mutant.BootstrapInTwoEntries},
		"tiered-costs":     {mutant.UnreadChunksEvicted, mutant.ListsAtElection},
		"tiered-topics":    {mutant.FutureHoldsSegment, mutant.CacheByTopicName, mutant.GapEndsUpload},
		"tiered-deletion":  {mutant.SweptOnce, mutant.SweptByStaleImage, mutant.DropDeletesObjects},
		"tiered-configs":   {mutant.DisableDeletesAll},
		"tiered-backups":   {mutant.FirstBatchNotCompared},
		"tiered-wrong-url": {mutant.AnyStoreWillDo},
		"tiered-disabling": {mutant.GenerationIgnored, mutant.DisablingRepeated},
		"tiered-repairs":   {mutant.EvictedUnread},
	} {
		if slices.Contains(detected, id) {
			return name
		}
	}
	return ""
}

// Each mutant of tiered storage violates its invariant in one scenario. If it loses data, clients
// also notice it without the checks of brokers and of the object store (rule O5).
func TestTieredScenariosFindMutants(t *testing.T) {
	for _, m := range mutant.All() {
		name := tieredScenarioOf(m.ID)
		if isListed := m.Test == "sim "+t.Name(); isListed != (name != "") {
			t.Errorf("%s has the test %q and the scenario %q", m.Name, m.Test, name)
		}
		if name == "" {
			continue
		}
		t.Run(m.Name, func(t *testing.T) {
			if !IsCheckedOutside(m.Invariant, m.Package) {
				t.Errorf("%s is not checked outside %s", m.Invariant, m.Package)
			}
			o := Options{Virtual: time.Minute, Scenario: name}
			want := m.Invariant
			switch m.ID {
			case mutant.EvictedWhenSent, mutant.GreatestEndCounts, mutant.EvictedUnread:
				want = "EvictedWithoutReadBack" // it ends the scenario before the harm, which the black box run shows
			}
			findMutantInScenario(t, m.ID, o, func(v Violation) bool { return v.Invariant == want })
			if o.BlackBox = true; m.Loss {
				findMutantInScenario(t, m.ID, o, func(v Violation) bool { return SeenByClients(v.Invariant) })
			}
		})
	}
}

// findMutantInScenario requires a seed that has a matching violation with the mutant, and none
// without it.
func findMutantInScenario(t *testing.T, id mutant.ID, o Options, matches func(Violation) bool) {
	defer mutant.Switch(mutant.None)
	mutant.Switch(id)
	for o.Seed = 1; o.Seed <= maxAttempts; o.Seed++ {
		violations := Run(o).Violations
		i := slices.IndexFunc(violations, matches)
		if i < 0 {
			continue
		}
		t.Logf("seed %d (black box: %t): %s: %s", o.Seed, o.BlackBox, violations[i].Invariant, violations[i].Detail)
		mutant.Switch(mutant.None)
		for _, v := range Run(o).Violations {
			t.Errorf("seed %d also fails without the mutant: %s: %s", o.Seed, v.Invariant, v.Detail)
		}
		return
	}
	t.Errorf("not found in %d seeds of %s (black box: %t)", maxAttempts, o.Scenario, o.BlackBox)
}
