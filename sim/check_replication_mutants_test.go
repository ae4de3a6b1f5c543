//go:build mutants

package sim

import (
	"bytes"
	"testing"
	"time"

	"barnabas/core/mutant"
	"barnabas/linearizability"
)

// The replication events of a saved history reveal these mutants, without the client operations and
// without the simulator's other checks.
func TestReplicationEventsRevealMutants(t *testing.T) {
	defer mutant.Switch(mutant.None)
	for id, want := range map[mutant.ID]linearizability.Anomaly{
		mutant.UncleanElected:     linearizability.IllegalReplicationStep,
		mutant.ShrunkEarly:        linearizability.IllegalReplicationStep,
		mutant.CutToHighWatermark: linearizability.IllegalReplicationStep,
		mutant.EligibleForEver:    linearizability.IllegalReplicationStep,
		mutant.LeaderEpochKept:    linearizability.IllegalReplicationStep,
		mutant.WatermarkOfTooFew:  linearizability.ISRNotLinearizable,
	} {
		mutant.Switch(id)
		found := false
		for seed := uint64(7000001); seed <= 7000030 && !found; seed++ {
			r := Run(Options{Seed: seed, Virtual: time.Minute, Profile: "cluster", KeepHistory: true, UntilViolation: true})
			var file bytes.Buffer
			if _, err := (&linearizability.History{Replication: r.History.Replication}).WriteTo(&file); err != nil {
				t.Fatal(err)
			}
			h, err := linearizability.Read(&file)
			if err != nil {
				t.Fatal(err)
			}
			report, err := linearizability.CheckAll(h, linearizability.Windows{})
			if err != nil {
				t.Fatal(err)
			}
			found = report.Has(want)
		}
		if !found {
			t.Errorf("mutant %d: no %v in 30 seeds", id, want)
		}
	}
}
