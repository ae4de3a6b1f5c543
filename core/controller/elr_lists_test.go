package controller_test

import (
	"fmt"
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// describeLists describes the leader, ISR, ELR and last known ELR of t-0.
func (r *harness) describeLists() string {
	p := r.partition("t", 0)
	return fmt.Sprintf("%d%v%v%v", p.Leader, p.ISR, p.ELR, p.LastKnownELR)
}

// alterMinISR sets min.insync.replicas for topic t or for all brokers.
func (r *harness) alterMinISR(kind int8, name, value string) protocol.Error {
	m := protocoltest.IncrementalAlterConfigs(kind, name, "min.insync.replicas", value)
	records, response := r.c.IncrementalAlterConfigs(m)
	r.append(records)
	return response.Responses[0].ErrorCode
}

// A replica that leaves an ISR below min.insync.replicas joins the ELR, and leads if the ISR
// becomes empty (KIP-966).
func TestEligibleReplicas(t *testing.T) {
	fence := func(id int32) func(*harness) { return func(r *harness) { r.append(r.c.Fence(id)) } }
	restart := func(id int32, disk byte, whole bool) func(*harness) {
		return func(r *harness) { r.restart(id, disk, whole) }
	}
	inSync := func(ids ...int32) func(*harness) { return func(r *harness) { r.alterISR(ids...) } }
	type step struct {
		do   func(*harness)
		want string
	}
	for name, steps := range map[string][]step{
		"the last ISR member returns with a new disk": {
			{fence(1), "2[2 3][][]"},
			{fence(2), "3[3][2][]"},
			{fence(3), "-1[][2 3][3]"},
			{restart(3, 9, false), "-1[][2][3]"},
			{restart(1, 1, true), "-1[][2][3]"},
			{restart(2, 2, true), "2[2][][]"},
		},
		"both complete replicas return with new disks": {
			{fence(1), "2[2 3][][]"},
			{fence(2), "3[3][2][]"},
			{fence(3), "-1[][2 3][3]"},
			{restart(3, 9, false), "-1[][2][3]"},
			{restart(2, 8, false), "-1[][][3 2]"},
			{restart(1, 1, true), "-1[][][3 2]"},
			{restart(2, 2, false), "2[2][][]"},
		},
		"after a power loss the last ISR member leads": {
			{fence(1), "2[2 3][][]"},
			{fence(2), "3[3][2][]"},
			{fence(3), "-1[][2 3][3]"},
			{restart(1, 1, false), "-1[][2 3][3]"},
			{restart(2, 2, false), "-1[][3][3 2]"},
			{restart(3, 3, false), "3[3][][]"},
		},
		"after a power loss that destroys the last member's disk another replica leads": {
			{fence(1), "2[2 3][][]"},
			{fence(2), "3[3][2][]"},
			{fence(3), "-1[][2 3][3]"},
			{restart(2, 2, false), "-1[][3][3 2]"},
			{restart(1, 1, false), "-1[][3][3 2]"},
			{restart(3, 9, false), "2[2][][]"},
		},
		"an ELR member rejoins the ISR": {
			{fence(1), "2[2 3][][]"}, {fence(2), "3[3][2][]"}, {restart(2, 2, true), "3[3][2][]"}, {inSync(3, 2), "3[3 2][][]"},
		},
		"min.insync.replicas is lowered, and the leader commits alone": {
			{fence(1), "2[2 3][][]"},
			{fence(2), "3[3][2][]"},
			{func(r *harness) { r.alterMinISR(4, "", "1") }, "3[3][][]"},
			{fence(3), "-1[][3][3]"},
			{restart(2, 2, true), "-1[][3][3]"},
		},
		"the cluster's min.insync.replicas is lowered while there is no leader": {
			{fence(1), "2[2 3][][]"},
			{fence(2), "3[3][2][]"},
			{fence(3), "-1[][2 3][3]"},
			{func(r *harness) { r.alterMinISR(4, "", "1") }, "-1[][2 3][3]"},
			{restart(2, 2, true), "2[2][][]"},
		},
	} {
		r := newHarness(t, 3)
		if code := r.alterMinISR(4, "", "2"); code != protocol.ErrNone {
			t.Fatal(code)
		}
		r.create(assigned("t", []int32{1, 2, 3}))
		for i, s := range steps {
			if s.do(r); r.describeLists() != s.want {
				t.Errorf("%s: got %s after step %d, want %s", name, r.describeLists(), i+1, s.want)
			}
		}
	}
}

// Leaders and the controller must agree on min.insync.replicas.
func TestMinISRIsTheSameForAllBrokers(t *testing.T) {
	r := newHarness(t, 1)
	if code := r.alterMinISR(4, "1", "2"); code != protocol.ErrInvalidConfig {
		t.Errorf("per-broker value: got %v", code)
	}
	r.setFeatureLevel("eligible.leader.replicas.version", 0)
	if code := r.alterMinISR(4, "1", "2"); code != protocol.ErrNone {
		t.Errorf("per-broker value with ELR disabled: got %v", code)
	}
	if text, _ := r.updateFeatures(1, false, 0, protocol.FeatureUpdateKey{Feature: "eligible.leader.replicas.version", MaxVersionLevel: 1}); text != "" {
		t.Error(text)
	}
	if value, given := r.c.Image().BrokerSetting("1", "min.insync.replicas"); given {
		t.Errorf("per-broker value after enabling ELR again: got %q", value)
	}
}
