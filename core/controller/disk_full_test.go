package controller_test

import (
	"testing"

	"barnabas/core/protocol/protocoltest"
)

// A broker with a full disk leads only if no other ISR member can, and gets a replica only if no
// other broker can take it.
func TestFullBrokerLeadsOnlyWithoutAnAlternative(t *testing.T) {
	r := newHarness(t, 3)
	r.create(assigned("t", []int32{1, 2, 3}))
	r.create(assigned("alone", []int32{1}))
	leaders := func(when string, first, alone int32) {
		t.Helper()
		if a, b := r.partition("t", 0).Leader, r.partition("alone", 0).Leader; a != first || b != alone {
			t.Errorf("%s: got leaders %d and %d, want %d and %d", when, a, b, first, alone)
		}
	}
	full := func(id int32, is bool) {
		t.Helper()
		if !r.c.SetImpaired(id, is) || r.c.SetImpaired(id, is) {
			t.Errorf("broker %d, full %t: SetImpaired must report a change exactly once", id, is)
		}
		r.append(r.c.MoveLeadersOffImpaired())
	}
	full(1, true)
	leaders("1 is full", 2, 1)
	full(2, true)
	leaders("1 and 2 are full", 3, 1)
	r.append(r.c.Fence(3))
	leaders("3 is gone, and the others are full", 1, 1)
	r.append(r.c.Unfence(3))
	full(2, false)
	leaders("2 has space", 2, 1)
	m := protocoltest.ElectAllLeaders(protocoltest.Preferred)
	records, _ := r.c.ElectLeaders(m)
	r.append(records)
	leaders("preferred election", 2, 1)
	r.create(topic("u", 4, 2))
	for id := range int32(4) {
		if p := r.partition("u", id); p.Leader == 1 || p.IsInISR(1) {
			t.Errorf("a new partition is on a full disk: %+v", *p)
		}
	}
	full(1, false)
	records, _ = r.c.ElectLeaders(m)
	r.append(records)
	leaders("all have space", 1, 1)
}
