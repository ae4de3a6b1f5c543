package budget

import (
	"testing"

	"barnabas/core/record"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/view/viewtest"
)

func TestALossExemptsOnlyItsBrokerUntilItRegisters(t *testing.T) {
	for name, lose := range map[string]func(*Obligations, *view.Broker){
		"power loss": (*Obligations).LosePower, "rewind": (*Obligations).Rewind, "disk loss": (*Obligations).LoseRegisteredDisk,
	} {
		s, p := viewtest.New(t, "durability", "replicated")
		m, b := NewObligations(s), s.Broker(4)
		require := func(step string, want bool) {
			m.EndRewind()
			m.EndLosses()
			if got, other := m.MustHoldCommitted(b, p), m.MustHoldCommitted(s.Broker(5), p); got != want || !other {
				t.Errorf("%s, %s: got %t, and %t for another broker; want %t and true", name, step, got, other, want)
			}
		}
		require("at first", true)
		lose(m, b)
		require("after the loss", false)
		p.ISR = []int32{5, 6}
		require("outside the ISR", false)
		p.ISR = p.Replicas
		require("added by a fetch of its previous process", false)
		s.Image.Brokers.At(b.ID).Epoch++
		require("registered again", true)
	}
}

func TestAPowerLossReleasesNothingWithFsync(t *testing.T) {
	s, p := viewtest.New(t, "durability", "fsync")
	m, b := NewObligations(s), s.Broker(4)
	m.Promise(b, view.KeyOf(p), 10)
	m.LosePower(b)
	if got := m.Recover(b, view.KeyOf(p), 5); got != 10 || !m.MustHoldCommitted(b, p) {
		t.Errorf("required end: got %d, want 10 and the committed history", got)
	}
}

func TestAnISRMemberCannotTruncateItsObligation(t *testing.T) {
	s, p := viewtest.New(t)
	m, key := NewObligations(s), view.KeyOf(p)
	p.ISR = []int32{5, 6}
	m.Commit(key, CommitPoint{End: 7}, epochOfTens)
	for id, want := range map[int32]record.Offset{4: 3, 5: 7} {
		m.Promise(s.Broker(id), key, 10)
		m.Truncate(s.Broker(id), key, 3)
		if got := m.Promised(s.Broker(id), key); got != want {
			t.Errorf("promise of broker %d: got %d, want %d", id, got, want)
		}
	}
}

func TestEachDirectoryMeetsItsObligations(t *testing.T) {
	s, p := viewtest.New(t)
	m, b, key := NewObligations(s), s.Broker(4), view.KeyOf(p)
	m.Promise(b, key, 10)
	for i, want := range []record.Offset{0, 10, 2} {
		m.SwapDirectories(b)
		b.Unmounted = b.Disk
		if got := m.RequiredLogs(b)[key]; got != want {
			t.Errorf("after swap %d: got promise %d, want %d", i+1, got, want)
		}
		m.Promise(b, key, 2)
	}
}

func TestABlackoutKeepsWhatEveryElectableReplicaHasSynced(t *testing.T) {
	s, p := viewtest.New(t, "durability", "replicated")
	m, key := NewObligations(s), view.KeyOf(p)
	p.ISR = []int32{5, 6}
	m.Commit(key, CommitPoint{End: 10}, epochOfTens)
	m.LoseUnsynced([]map[view.LogKey]record.Offset{3: {key: 1}, {key: 6}, {key: 8}}, nil)
	if got := m.Committed(key); got != 6 {
		t.Errorf("committed: got %d, want 6", got)
	}
}

func epochOfTens(offset record.Offset) record.LeaderEpoch { return record.LeaderEpoch(offset / 10) }

func TestADivergentRecordIsNotCommitted(t *testing.T) {
	s, p := viewtest.New(t)
	m, key := NewObligations(s), view.KeyOf(p)
	m.Commit(key, CommitPoint{End: 5}, epochOfTens)
	m.Commit(key, CommitPoint{End: 35}, epochOfTens)
	m.Uncommit(key, 25)
	for offset := range record.Offset(40) {
		for epoch := range record.LeaderEpoch(4) {
			if got, want := m.IsCommitted(key, offset, epoch), offset < 25 && epoch == epochOfTens(offset); got != want {
				t.Errorf("offset %d in epoch %d: got committed %t, want %t", offset, epoch, got, want)
			}
		}
	}
}

func TestTruncationReleasesOnlyUncommittedDamage(t *testing.T) {
	s, p := viewtest.New(t)
	m, d := NewObligations(s), &Damage{Broker: s.Broker(4), Keeper: s.Broker(5), Key: view.KeyOf(p), From: 2, CommittedTo: 6, To: 9}
	m.AddDamage(d)
	if !m.IsKeeper(s.Broker(6)) {
		t.Error("a replica that may commit the batches is no keeper")
	}
	m.Truncate(d.Broker, d.Key, 3)
	if d.To != 6 || m.IsKeeper(s.Broker(6)) {
		t.Errorf("after the truncation: got %v, want offsets 2 to 5 with one keeper", d)
	}
}

func TestDamageIsForgottenOnlyWithItsDisk(t *testing.T) {
	s, _ := viewtest.New(t)
	m, b := NewObligations(s), s.Broker(4)
	before, elsewhere, after := &Damage{Broker: b}, &Damage{Broker: s.Broker(5)}, &Damage{Broker: b}
	m.AddDamage(before)
	m.AddDamage(elsewhere)
	m.LoseDisk(b)
	m.AddDamage(after)
	if !before.IsOnLostDisk || elsewhere.IsOnLostDisk || after.IsOnLostDisk {
		t.Errorf("on the old, another and the new disk: got %t, %t and %t, want only the first forgotten",
			before.IsOnLostDisk, elsewhere.IsOnLostDisk, after.IsOnLostDisk)
	}
}

func TestOnlyAnIntactMemberProvesThatABatchWasUncommitted(t *testing.T) {
	s, p := viewtest.New(t)
	m, d := NewObligations(s), &Damage{Broker: s.Broker(4), Key: view.KeyOf(p), IsDetected: true}
	other := &Damage{Broker: s.Broker(5), Key: d.Key}
	require := func(step string, want bool) {
		if got := m.lacksIntactMember(d, p); got != want {
			t.Errorf("%s: got %t, want %t", step, got, want)
		}
	}
	m.Damages, p.ISR, p.ELR = []*Damage{d, other}, []int32{4}, []int32{5}
	require("the other member has detected no damage", false)
	other.IsDetected = true
	require("it has detected its damage", true)
	p.ELR = []int32{5, 6}
	require("a third member is intact", false)
	p.ISR, p.ELR = []int32{4, 5}, nil
	require("the other member is in the ISR", false)
	p.Replicas, p.ISR, p.ELR = []int32{4, 5}, []int32{4}, []int32{5}
	require("no replica lags", false)
	p.ELR = nil
	require("no other member", true)
}
