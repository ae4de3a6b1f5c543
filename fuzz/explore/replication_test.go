package explore_test

import (
	"flag"
	"fmt"
	"runtime/debug"
	"strings"
	"testing"

	"barnabas/fuzz/explore"
	"barnabas/fuzz/sample"
	"barnabas/linearizability/replication"
)

var large = flag.Bool("explore.large", false, "explore the replication model within its larger bounds")

// maxStates is above the size of every model here.
const maxStates = 10_000_000

// checkInvariants returns the first invariant of docs/internals/DESIGN.md that does not hold.
func (w *cluster) checkInvariants() error {
	v, copies := w.Current(), 0
	for i := range w.Replicas {
		r, log := &w.Replicas[i], w.logs[i]
		for k := range i {
			if shared, _ := w.Shared(r.Log, w.Replicas[k].Log); log[:shared] != w.logs[k][:shared] {
				return fmt.Errorf("log matching: %q and %q have the same epochs up to offset %d", log, w.logs[k], shared)
			}
		}
		isComplete := strings.HasPrefix(log[:r.DurableEnd], w.committed)
		if isComplete {
			copies++
		}
		known := w.Version(r.Epoch)
		switch {
		case v.Leader == r.Broker && !isComplete:
			return fmt.Errorf("leader completeness: broker %d has %q, and %q is committed", i, log[:r.DurableEnd], w.committed)
		case (v.Complete() | v.Members()&^w.lossy).Has(r.Broker) && !isComplete:
			return fmt.Errorf("candidate completeness: broker %d has %q, and %q is committed", i, log[:r.DurableEnd], w.committed)
		case w.uncleanEpoch == 0 && !strings.HasPrefix(w.committed, log[:r.Committed]):
			return fmt.Errorf("consistent reads: broker %d serves %q, and %q is committed", i, log[:r.Committed], w.committed)
		case known != nil && known.Leader == r.Broker && known.LeaderEpoch == v.LeaderEpoch && !(known.ISR | r.Pending).Has(v.ISR):
			return fmt.Errorf("quorum superset: the leader waits for %03b, and the ISR is %03b", known.ISR|r.Pending, v.ISR)
		}
	}
	if copies == 0 && !w.anyLoss {
		return fmt.Errorf("durability: no replica has %q", w.committed)
	}
	return nil
}

func partition(replicas, isr replication.Set, minISR int) replication.Metadata {
	return replication.Metadata{Replicas: replicas, ISR: isr, MinISR: minISR}
}

// The invariants hold in every state that the rules allow within the bounds.
func TestReplicationInvariants(t *testing.T) {
	const all = a | b | c
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(1 << 30)) // Walk collects garbage rarely
	for _, test := range sample.Every(t, 6, []struct {
		name         string
		first        replication.Metadata
		small, large bounds
	}{
		{"elections", partition(all, a|b, 2), bounds{records: 1, changes: 2}, bounds{records: 1, changes: 3}},
		{"divergence", partition(all, all, 1), bounds{records: 2, changes: 1}, bounds{records: 2, changes: 2}},
		{"expansions", partition(all, a|b, 1), bounds{records: 1, changes: 2, proposals: 1}, bounds{records: 1, changes: 3, proposals: 1}},
		{
			"lost records", partition(all, a|b, 2),
			bounds{records: 1, changes: 1, restarts: 1, losses: 1},
			bounds{records: 1, changes: 1, proposals: 1, restarts: 1, losses: 1},
		},
		{"unclean elections", partition(all, a, 1), bounds{records: 1, changes: 2, unclean: 1}, bounds{records: 2, changes: 2, proposals: 1, unclean: 1}},
		{
			"reassignments", partition(a|b, a|b, 2),
			bounds{records: 1, changes: 2, proposals: 1, reassigns: 2},
			bounds{records: 1, changes: 3, proposals: 1, reassigns: 2},
		},
	}) {
		t.Run(test.name, func(t *testing.T) {
			if *large {
				test.small = test.large
			}
			r := explore.Walk(newCluster(test.first, test.small, replication.Legal), maxStates)
			t.Logf("%+v: %v", test.small, r)
			if !r.Complete {
				t.Fail()
			}
		})
	}
}

// Without any one of these rules an invariant fails. NewLeaderEpoch is not among them,
// because LeadNewEpoch keeps a second leader of an epoch from acting.
func TestReplicationNeedsItsRules(t *testing.T) {
	one, two := partition(a|b, a, 1), partition(a|b, a|b, 1)
	for _, test := range []struct {
		without   replication.Rule
		first     replication.Metadata
		left      bounds
		invariant string
	}{
		{replication.LeaderInISR, one, bounds{records: 1, changes: 1}, "leader completeness"},
		{replication.JoinByProposal, one, bounds{changes: 1}, "quorum superset"},
		{replication.CompareAndSet, one, bounds{changes: 3, proposals: 1}, "quorum superset"},
		{replication.CurrentProcesses, one, bounds{records: 1, changes: 1, proposals: 1, restarts: 1, losses: 1}, "candidate completeness"},
		{replication.ELRFromMembers, one, bounds{records: 1, changes: 1}, "candidate completeness"},
		{replication.ELROnlyBelowMin, two, bounds{records: 1, changes: 1}, "candidate completeness"},
		{replication.KeepComplete, one, bounds{records: 1, changes: 1, reassigns: 1}, "durability"},
		{replication.DistrustAfterLoss, two, bounds{records: 1, restarts: 1, losses: 1}, "candidate completeness"},
		{replication.LeadNewEpoch, two, bounds{records: 2, restarts: 1}, "log matching"},
		{replication.OffsetsInOrder, one, bounds{records: 1}, "leader completeness"},
		{replication.LeaderAppends, one, bounds{records: 1}, "leader completeness"},
		{replication.CopyLeader, two, bounds{records: 3, changes: 1}, "log matching"},
		{replication.KeepShared, two, bounds{records: 1}, "candidate completeness"},
		{replication.CommitOnMinISR, partition(a|b, a|b, 2), bounds{records: 1, changes: 1}, "candidate completeness"},
		{replication.CommitOnISR, two, bounds{records: 1}, "candidate completeness"},
		{replication.FollowCommitted, two, bounds{records: 1}, "consistent reads"},
		{replication.JoinCaughtUp, one, bounds{records: 1, changes: 1, proposals: 1}, "candidate completeness"},
		{replication.KeepPending, one, bounds{changes: 1, proposals: 1}, "quorum superset"},
	} {
		r := explore.Walk(newCluster(test.first, test.left, test.without), maxStates)
		t.Logf("without the rule that %s: %v", test.without, r)
		if r.Err == nil || !strings.HasPrefix(r.Err.Error(), test.invariant) {
			t.Errorf("without the rule that %s: got %v, want a violation of %s", test.without, r.Err, test.invariant)
		}
		if r = explore.Walk(newCluster(test.first, test.left, replication.Legal), maxStates); !r.Complete {
			t.Errorf("with the rule that %s: %v", test.without, r)
		}
	}
}
