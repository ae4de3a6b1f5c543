package metadata

import (
	"slices"
	"strings"
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/record"
)

// batchOf returns a batch of the metadata log.
func batchOf(t *testing.T, base record.Offset, messages ...protocol.Message) []byte {
	t.Helper()
	b := record.NewBuilder(nil, 0, 1)
	for _, m := range messages {
		value, err := protocol.AppendRecord(nil, protocol.Record{Message: m})
		if err != nil {
			t.Fatal(err)
		}
		b.Append(0, nil, value)
	}
	return b.Finish(base)
}

func featureRecord(name string) *protocol.FeatureLevelRecord {
	return &protocol.FeatureLevelRecord{Name: name, FeatureLevel: 1}
}

// A transaction's records take effect together when it ends, and never if it is aborted.
func TestATransactionCountsWhenItEnds(t *testing.T) {
	i := &Image{}
	apply := func(messages ...protocol.Message) {
		t.Helper()
		if err := i.ApplyBatch(batchOf(t, i.End, messages...)); err != nil {
			t.Fatal(err)
		}
	}
	want := func(names ...string) {
		t.Helper()
		var got []string
		for name := range i.Features.All {
			got = append(got, name)
		}
		if !slices.Equal(got, names) {
			t.Fatalf("features: got %v, want %v", got, names)
		}
	}
	apply(featureRecord("a"), &protocol.BeginTransactionRecord{}, featureRecord("b"))
	apply(featureRecord("c"))
	want("a")
	if !i.InTransaction() {
		t.Fatal("a transaction is open")
	}
	apply(&protocol.EndTransactionRecord{}, featureRecord("d"))
	want("a", "b", "c", "d")
	apply(&protocol.BeginTransactionRecord{}, featureRecord("e"), &protocol.AbortTransactionRecord{}, featureRecord("f"))
	want("a", "b", "c", "d", "f")
	if i.InTransaction() {
		t.Fatal("no transaction is open")
	}
}

func TestTransactionsDoNotNest(t *testing.T) {
	begin := &protocol.BeginTransactionRecord{}
	for name, messages := range map[string][]protocol.Message{
		"nested begin":        {begin, begin},
		"end without begin":   {&protocol.EndTransactionRecord{}},
		"abort without begin": {&protocol.AbortTransactionRecord{}},
	} {
		i := &Image{}
		if err := i.ApplyBatch(batchOf(t, 0, messages...)); err == nil || i.End != 0 {
			t.Errorf("%s: got %v, end %d", name, err, i.End)
		}
	}
}

// Metadata that has no effect in Barnabas is preserved unchanged, and can be removed.
func TestWhatIsNotServedIsKept(t *testing.T) {
	acl := &protocol.AccessControlEntryRecord{Id: protocol.UUID{1}, Principal: "User:a"}
	scram := &protocol.UserScramCredentialRecord{Name: "a", Mechanism: 1, Iterations: 4096}
	quota := func(remove bool, names ...protocol.NullString) *protocol.ClientQuotaRecord {
		m := &protocol.ClientQuotaRecord{Key: "connection_creation_rate", Value: 0, Remove: remove}
		for _, name := range names {
			m.Entity = append(m.Entity, protocol.QuotaEntity{EntityType: "ip", EntityName: name})
		}
		return m
	}
	token := &protocol.DelegationTokenRecord{TokenId: "t"}
	i := imageOf(
		t, acl, scram, quota(false, protocol.String("a")), quota(false, protocol.NullString{}), quota(false, protocol.String("default")),
		token, &protocol.RegisterControllerRecord{ControllerId: 3}, &protocol.ZkMigrationStateRecord{},
	)
	if got, want := i.Auxiliary.String(), "ACLs: 1, invalid quotas: 3, delegation tokens: 1"; got != want {
		t.Errorf("unenforced metadata: got %q, want %q", got, want)
	}
	for _, m := range []protocol.Message{
		&protocol.RemoveAccessControlEntryRecord{Id: acl.Id}, &protocol.RemoveUserScramCredentialRecord{Name: "a", Mechanism: 1},
		quota(true, protocol.String("a")), quota(true, protocol.NullString{}), &protocol.RemoveDelegationTokenRecord{TokenId: "t"},
	} {
		if err := i.Apply(protocol.Record{Message: m}, 9); err != nil {
			t.Fatal(err)
		}
	}
	if got, want := i.Auxiliary.String(), "invalid quotas: 1"; got != want {
		t.Errorf("after the removals: got %q, want %q", got, want)
	}
	if err := i.Apply(protocol.Record{Message: &protocol.RemoveAccessControlEntryRecord{Id: acl.Id}}, 9); err == nil {
		t.Error("removing an ACL twice succeeded")
	}
}

// Kafka writes level 0 for a feature that was disabled or never enabled.
func TestAFeatureAtLevelZeroIsNoFeature(t *testing.T) {
	i := imageOf(t, featureRecord("a"), featureRecord("b"), &protocol.FeatureLevelRecord{Name: "a"}, &protocol.FeatureLevelRecord{Name: "c"})
	if i.Features.Len() != 1 || i.Features.At("b") != 1 {
		t.Errorf("features: %+v", i.Features)
	}
}

func TestEligibleReplicasAreCleared(t *testing.T) {
	with := partitionRecord(0)
	with.EligibleLeaderReplicas = []int32{3}
	i := imageOf(t, topicRecord(), with, partitionRecord(1), &protocol.ClearElrRecord{TopicName: "other"})
	if p := i.Partition(orders, 0); len(p.ELR) != 1 || p.PartitionEpoch != 9 {
		t.Errorf("the ELR of another topic was cleared: %+v", p)
	}
	if err := i.Apply(protocol.Record{Message: &protocol.ClearElrRecord{}}, 9); err != nil {
		t.Fatal(err)
	}
	if p := i.Partition(orders, 0); len(p.ELR) != 0 || p.PartitionEpoch != 10 {
		t.Errorf("after clearing the ELR: got %+v", p)
	}
	if p := i.Partition(orders, 1); p.PartitionEpoch != 9 {
		t.Errorf("a partition without an ELR was changed: %+v", p)
	}
}

// An image restored from a snapshot continues with the log at the snapshot's end offset.
func TestAnImageBeginsWithASnapshot(t *testing.T) {
	i := &Image{}
	if err := i.Restore([][]byte{batchOf(t, 0, topicRecord(), partitionRecord(0)), batchOf(t, 2, featureRecord("a"))}, 100); err != nil {
		t.Fatal(err)
	}
	if i.End != 100 || i.Partition(orders, 0) == nil || i.Features.At("a") != 1 {
		t.Errorf("restored %+v", i)
	}
	if err := i.ApplyBatch(batchOf(t, 99, featureRecord("b"))); err == nil {
		t.Error("a batch below the snapshot's end was applied")
	}
	if err := i.ApplyBatch(batchOf(t, 100, featureRecord("b"))); err != nil {
		t.Error(err)
	}
	if err := i.Restore(nil, 100); err == nil {
		t.Error("an older snapshot was restored")
	}
	// A broker that fell behind restores a newer snapshot. Topics that it no longer contains are
	// reported as changed too.
	other := &protocol.TopicRecord{Name: "other", TopicId: protocol.UUID{9}}
	i.TakeChanged()
	if err := i.Restore([][]byte{batchOf(t, 0, other)}, 200); err != nil || i.End != 200 || i.Topics.Len() != 1 || i.Features.Len() != 0 {
		t.Errorf("%v: restored %+v", err, i)
	}
	if changed := i.TakeChanged(); !slices.Equal(changed, []protocol.UUID{{9}, orders}) || !i.TakeBrokersChanged() {
		t.Errorf("changed: %v", changed)
	}
	if err := (&Image{}).Restore([][]byte{batchOf(t, 0, &protocol.BeginTransactionRecord{})}, 5); err == nil || !strings.Contains(err.Error(), "transaction") {
		t.Errorf("got %v", err)
	}
}
