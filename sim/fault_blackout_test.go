package sim

import (
	"testing"
	"time"

	"barnabas/fuzz/sample"
	"barnabas/sim/plan"
)

// producerPlan returns a plan without faults in which one idempotent producer writes a batch every
// 20 ms under durability=replicated, and one consumer reads them.
func producerPlan(brokers int, virtual time.Duration) *plan.Plan {
	p := Generate(Options{Seed: 1, Virtual: virtual, Profile: "speed", Brokers: brokers, Clients: 1})
	p.Set("durability", "replicated")
	producer := &p.Clients[0].Producers[0]
	producer.Sends = nil
	for at := time.Duration(0); at < virtual; at += 20 * time.Millisecond {
		producer.Sends = append(producer.Sends, plan.Send{ID: uint64(len(producer.Sends)), At: at, Records: 2, Bytes: 100})
	}
	return p
}

// requireClean runs the plan, which must hit the probes and have no violation or veto.
func requireClean(t *testing.T, p *plan.Plan, probes ...string) {
	t.Helper()
	r := RunPlan(p, Options{})
	for _, v := range r.Violations {
		t.Errorf("at %v: %s: %s", time.Duration(v.At), v.Invariant, v.Detail)
	}
	if len(r.Vetoes) > 0 {
		t.Errorf("vetoes: got %v, want none", r.Vetoes)
	}
	for _, probe := range probes {
		if !r.Hit(probe) {
			t.Errorf("probe %s was not hit", probe)
		}
	}
}

func TestBlackoutLosesOnlyUnsyncedRecords(t *testing.T) {
	for _, brokers := range []int{1, 3} {
		p := producerPlan(brokers, 12*time.Second)
		for id := range sample.Size(t, 1, uint64(3)) {
			at := 3500*time.Millisecond + time.Duration(id)*3700*time.Millisecond
			p.Faults = append(p.Faults, plan.Fault{ID: id + 1, At: at, Kind: plan.Blackout, Down: 200 * time.Millisecond})
		}
		requireClean(t, p, "fault-D2", "unsynced-records-at-blackout")
	}
}

// Under durability=replicated, DeleteRecords was once confirmed before the new log start was synced.
func TestDeletedRecordsStayDeletedAfterAPowerLoss(t *testing.T) {
	p := producerPlan(1, 2*time.Second)
	deletion := plan.Deletion{Topic: p.Clients[0].Producers[0].Topic, Requests: []plan.DeleteRequest{{At: 1500 * time.Millisecond}}}
	p.Clients = append(p.Clients, plan.Client{ID: 1, FetchVersion: 13, Deletions: []plan.Deletion{deletion}})
	p.Faults = []plan.Fault{{ID: 1, At: 1600 * time.Millisecond, Kind: plan.Power, Broker: 1}}
	requireClean(t, p, "fault-DeleteRecords", "fault-P2")
}
