package sim

import (
	"strings"
	"testing"
	"time"

	"barnabas/fuzz/sample"
	"barnabas/sim/plan"
)

// compoundPlan returns a compound producerPlan with the faults. A cluster has a dedicated controller,
// node 1, besides its brokers.
func compoundPlan(brokers int, durability, minISR string, faults ...plan.Fault) *plan.Plan {
	p := producerPlan(1, 10*time.Second)
	if brokers > 1 {
		p = producerPlan(brokers+1, 10*time.Second)
		p.Voters, p.Apart = 1, true
		p.Set("broker.session.timeout.ms", "1000")
		p.Set("broker.heartbeat.interval.ms", "100")
		p.Set("default.replication.factor", "3")
	}
	p.Compound, p.Faults = true, faults
	p.Set("durability", durability)
	p.Set("min.insync.replicas", minISR)
	for i := range p.Faults {
		p.Faults[i].ID = uint64(i) + 1
	}
	return p
}

func TestISRThatShrinksToALostDiskLosesNothing(t *testing.T) {
	for _, minISR := range sample.Every(t, 2, []string{"1", "2"}) {
		p := compoundPlan(3, "fsync", minISR,
			plan.Fault{At: 3 * time.Second, Kind: plan.Replace, Broker: 2, Flag: true, Down: time.Second},
			plan.Fault{At: 3100 * time.Millisecond, Kind: plan.Stop, Broker: 3, Down: 4 * time.Second},
			plan.Fault{At: 3200 * time.Millisecond, Kind: plan.Stop, Broker: 4, Down: 4 * time.Second})
		requireClean(t, p, "last-intact-member-disrupted", "isr-only-on-lost-disk")
		if p.Compound = false; len(RunPlan(p, Options{}).Vetoes) == 0 {
			t.Errorf("min.insync.replicas=%s: a plan that is not compound has no vetoes", minISR)
		}
	}
}

func TestFailedSyncLosesAtMostUnsyncedRecords(t *testing.T) {
	for _, brokers := range sample.Every(t, 2, []int{1, 3}) {
		p := compoundPlan(brokers, "replicated", "1", plan.Fault{At: 4 * time.Second, Kind: plan.FailSync, Broker: int32(brokers), Files: "journal-*.segment"})
		requireClean(t, p, "replicated-sync-failed", "broker-gave-up")
	}
}

func TestUncleanElectionSetsLostRecordsAside(t *testing.T) {
	p := compoundPlan(3, "fsync", "2", plan.Fault{At: 2 * time.Second, Kind: plan.Unclean, For: time.Second, Down: time.Second})
	requireClean(t, p, "unclean-election-lost-records", "set-aside-records-found")
}

func TestFailoverBetweenReleases(t *testing.T) {
	p := compoundPlan(3, "fsync", "2",
		plan.Fault{At: time.Second, Kind: plan.Downgrade, Broker: 2, For: time.Minute},
		plan.Fault{At: 4 * time.Second, Kind: plan.Crash, Broker: 3, Down: 2 * time.Second},
		plan.Fault{At: 7 * time.Second, Kind: plan.Crash, Broker: 4, Down: 2 * time.Second})
	requireClean(t, p, "previous-release-fields-dropped")
}

func TestPlanWithAnObsoleteReleaseIsInconclusive(t *testing.T) {
	saved := compoundPlan(3, "fsync", "2",
		plan.Fault{At: time.Second, Kind: plan.Downgrade, Broker: 2, For: time.Minute, Subkind: "0.6"})
	p, err := plan.Parse(saved.String())
	if err != nil {
		t.Fatal(err)
	}
	r := RunPlan(p, Options{})
	if r.Verdict() != VerdictUnknown || len(r.Obsolete) != 1 || !strings.Contains(r.Obsolete[0], "release 0.6") {
		t.Errorf("got the verdict %s with %q and %v, want it unknown because of release 0.6", r.Verdict(), r.Obsolete, r.Violations)
	}
}

func TestStretchThatMatchesNoWaitIsInconclusive(t *testing.T) {
	stretch := func(id uint64, files string) plan.Fault {
		return plan.Fault{ID: id, At: time.Second, Kind: plan.Stretch, Subkind: plan.StretchNothing, Files: files, For: time.Second, Number: 1000}
	}
	r := RunPlan(compoundPlan(3, "fsync", "2", stretch(1, "journal/*.go"), stretch(2, "journal/typo.go")), Options{})
	if r.Verdict() != VerdictUnknown || len(r.Unmatched) != 1 || !strings.Contains(r.Unmatched[0], "journal/typo.go") {
		t.Errorf("got the verdict %s with %q and %v, want it unknown because of journal/typo.go", r.Verdict(), r.Unmatched, r.Violations)
	}
}
