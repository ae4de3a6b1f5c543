package controller_test

import (
	"testing"

	"barnabas/core/metadata"
)

// reportCorrupt reports the broker's replica of t-0 as corrupt.
func (r *harness) reportCorrupt(id int32, awaitsRepair bool) {
	records, _ := r.c.ReportCorruption(id, []metadata.CorruptReplica{{TopicID: r.partition("t", 0).TopicID, AwaitsRepair: awaitsRepair}})
	r.append(records)
}

func TestCorruptReplicaLeadsOnlyWithoutABetterOne(t *testing.T) {
	r := newHarness(t, 3)
	r.create(assigned("t", []int32{1, 2, 3}))
	for i, step := range []struct {
		do     func()
		leader int32
	}{
		{func() { r.reportCorrupt(2, true) }, 1},
		{func() { r.reportCorrupt(1, true) }, 3},
		{func() { r.elect(0, 0) }, 3},
		{func() { r.reportCorrupt(3, true) }, 3},
		{func() { r.reportCorrupt(2, false); r.reportCorrupt(3, true) }, 2},
		{func() { r.c.ReportCorruption(1, nil); r.elect(0, 0) }, 1},
	} {
		step.do()
		if p := r.partition("t", 0); p.Leader != step.leader || len(p.ISR) != 3 {
			t.Fatalf("step %d: got leader %d and ISR %d, want %d and all replicas", i, p.Leader, p.ISR, step.leader)
		}
	}
}

func TestLeaderWithACorruptUncommittedTailYieldsToTheELR(t *testing.T) {
	r := newHarness(t, 2)
	r.create(assigned("t", []int32{1, 2}))
	r.alterMinISR(metadata.ResourceBroker, "", "2")
	r.alterISR(1)
	for i, want := range []string{"1[1][2][]", "2[2][1][]"} {
		if r.reportCorrupt(1, i == 0); r.describeLists() != want {
			t.Errorf("report %d: got %s, want %s", i, r.describeLists(), want)
		}
	}
}

func TestReassignmentKeepsTheDonorOfACorruptReplica(t *testing.T) {
	r := newHarness(t, 2)
	r.create(assigned("t", []int32{1, 2}))
	r.reportCorrupt(2, true)
	r.reassign(2)
	r.c.OnHeartbeat(2)
	for _, want := range []int{2, 1} {
		if r.append(r.c.CompleteReassignments()); len(r.partition("t", 0).Replicas) != want {
			t.Errorf("replicas: got %d, want %d of them", r.partition("t", 0).Replicas, want)
		}
		r.c.ReportCorruption(2, nil)
	}
}

func TestLeaderThatBlocksItsFollowersYieldsDuringItsRepair(t *testing.T) {
	r := newHarness(t, 2)
	r.create(assigned("t", []int32{1, 2}))
	r.alterMinISR(metadata.ResourceBroker, "", "2")
	r.alterISR(1)
	for i, want := range []string{"1[1][2][]", "2[2][1][]"} {
		encoded := metadata.EncodeCorruptReplicas([]metadata.CorruptReplica{
			{TopicID: r.partition("t", 0).TopicID, AwaitsRepair: true, BlocksFollowers: i == 1},
		})
		records, _ := r.c.ReportCorruption(1, metadata.DecodeCorruptReplicas(encoded))
		r.append(records)
		if got := r.describeLists(); got != want {
			t.Errorf("report %d: got %s, want %s", i, got, want)
		}
	}
}
