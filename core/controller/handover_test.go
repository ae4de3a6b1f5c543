package controller_test

import (
	"slices"
	"testing"
	"time"

	"barnabas/core/controller"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
)

// alterAsLeader sends the leader's AlterPartition for t-0. Without an ISR it asks for a handover.
func (r *harness) alterAsLeader(isr ...int32) (code protocol.Error, handovers int) {
	p, brokers := r.partition("t", 0), &r.c.Image().Brokers
	row := protocol.AlterPartitionRequestPartitionData{LeaderEpoch: p.LeaderEpoch, PartitionEpoch: p.PartitionEpoch, NewIsr: isr}
	if len(isr) == 0 {
		row.LeaderRecoveryState = metadata.HandoverRequested
	}
	m := &protocol.AlterPartitionRequest{BrokerId: p.Leader, BrokerEpoch: brokers.At(p.Leader).Epoch}
	m.Topics = []protocol.AlterPartitionRequestTopicData{{TopicId: p.TopicID, Partitions: []protocol.AlterPartitionRequestPartitionData{row}}}
	records, response := r.c.AlterPartition(m)
	r.append(records)
	return response.Topics[0].Partitions[0].ErrorCode, controller.CountHandovers(m, response)
}

// restartWithLoss registers and unfences a broker that may have lost records.
func (r *harness) restartWithLoss(id int32) {
	records, _ := r.c.Register(controller.Registration{ID: id, LogDirs: r.c.Image().Brokers.At(id).LogDirs}, r.end())
	r.append(records)
	r.append(r.c.Unfence(id))
}

func newHandoverHarness(t *testing.T) *harness {
	r := newHarness(t, 3)
	records, _ := r.c.IncrementalAlterConfigs(protocoltest.IncrementalAlterConfigs(metadata.ResourceBroker, "", "min.insync.replicas", "2"))
	r.append(records)
	r.create(assigned("t", []int32{1, 2, 3}))
	return r
}

func TestHandoverElectsOnlyEligibleReplicas(t *testing.T) {
	for name, c := range map[string]struct {
		prepare func(*harness)
		want    int32
	}{
		"both are in the ELR":    {func(r *harness) { r.alterAsLeader(1) }, 2},
		"2 missed commits":       {func(r *harness) { r.alterAsLeader(1, 3); r.alterAsLeader(1) }, 3},
		"2 has a full disk":      {func(r *harness) { r.alterAsLeader(1); r.c.SetImpaired(2, true) }, 3},
		"2 has lost records":     {func(r *harness) { r.alterAsLeader(1); r.restartWithLoss(2) }, 3},
		"the only one is fenced": {func(r *harness) { r.alterAsLeader(1, 3); r.append(r.c.Fence(3)) }, 1},
	} {
		r := newHandoverHarness(t)
		c.prepare(r)
		wantCode, wantCount := protocol.ErrNewLeaderElected, 1
		if c.want == 1 {
			wantCode, wantCount = protocol.ErrEligibleLeadersNotAvailable, 0
		}
		code, count := r.alterAsLeader()
		if p := r.partition("t", 0); code != wantCode || count != wantCount || p.Leader != c.want || p.Recovering ||
			c.want != 1 && !slices.Contains(p.ELR, 1) {
			t.Errorf("%s: got %v, %d handovers and %+v, want leader %d", name, code, count, *p, c.want)
		}
	}
}

func TestRepeatedHandoversTryEachReplica(t *testing.T) {
	r := newHandoverHarness(t)
	r.alterAsLeader(1)
	for _, want := range []int32{2, 3, 1} {
		if r.alterAsLeader(); r.partition("t", 0).Leader != want {
			t.Fatalf("got %+v, want leader %d", *r.partition("t", 0), want)
		}
	}
}

func TestHandoverDelaysOnlyAutomaticPreferredElections(t *testing.T) {
	r := newHandoverHarness(t)
	r.alterAsLeader(1)
	r.alterAsLeader()
	r.alterAsLeader(1, 2, 3)
	if records, _ := r.c.ElectLeaders(protocoltest.ElectAllLeaders(protocoltest.Preferred)); len(records) != 1 {
		t.Errorf("records of a manual election: got %d, want 1", len(records))
	}
	for round := range 13 {
		if got := len(r.c.RebalanceLeaders()); got != round/12 {
			t.Errorf("records of round %d: got %d, want %d", round, got, round/12)
		}
	}
}

func TestHandoverDelaysTheReturnOfLeaderships(t *testing.T) {
	const handoverHoldTime = time.Duration(3600e9)
	r := newHandoverHarness(t)
	r.alterAsLeader(1)
	r.alterAsLeader()
	r.alterAsLeader(1, 2, 3)
	for want, after := range [][]time.Duration{{0, handoverHoldTime - 1}, {handoverHoldTime}} {
		for _, d := range after {
			if got := len(r.c.ReturnLeaderships(1, 10, task.Instant(1).Add(d))); got != want {
				t.Errorf("elections after %v: got %d, want %d", d, got, want)
			}
		}
	}
}
