package blackbox

import (
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
)

// newLeaderWithDeletion returns a leader that has committed one record alone and begun to delete
// it. Its follower is fenced, outside the ISR and in the given ELR.
func newLeaderWithDeletion(t *testing.T, elr []int32) (l *leader, confirmed *bool) {
	t.Helper()
	l, confirmed = newLeader(t), new(bool)
	l.fenced = true
	change := protocol.NewPartitionChangeRecord()
	change.TopicId, change.PartitionId, change.EligibleLeaderReplicas = protocol.UUID{1}, 0, elr
	if err := l.image.Apply(protocol.Record{Message: change}, 1); err != nil {
		t.Fatal(err)
	}
	b := record.NewBuilder(nil, 0, 0)
	b.Append(0, nil, []byte("value"))
	batch := b.Finish(0)
	h, err := record.Check(batch)
	if err != nil {
		t.Fatal(err)
	}
	l.inStep(func() {
		l.replicas.Apply(&l.image, []protocol.UUID{{1}})
		l.respond(protocol.NewAlterPartitionResponse())
		if _, err := l.partition.Append(batch, h, replica.AcksAll); err != nil {
			t.Error(err)
		}
	})
	l.inStep(func() {
		if _, err := l.partition.DeleteRecords(1); err != nil {
			t.Error(err)
		}
		l.partition.AwaitDeleted(1, func(err error) { *confirmed = err == nil })
	})
	l.machine.Kernel.Run(l.machine.Kernel.Now().Add(time.Second))
	return l, confirmed
}

// An ELR member can be elected without fetching first, and would then serve the deleted records.
func TestDeletionWaitsForEligibleLeaderReplica(t *testing.T) {
	l, confirmed := newLeaderWithDeletion(t, []int32{2})
	if *confirmed {
		t.Fatal("the deletion was confirmed although a fenced ELR member has the record")
	}
	l.inStep(func() { l.partition.FollowerFetched(2, 1, 1) })
	if !*confirmed {
		t.Error("the deletion was not confirmed after the ELR member deleted the record")
	}
}

func TestFollowerJoinsISROnlyAfterMissedDeletion(t *testing.T) {
	l, confirmed := newLeaderWithDeletion(t, nil)
	if !*confirmed {
		t.Fatal("the deletion waits for a fenced replica that cannot be elected")
	}
	l.fenced = false
	for start := range record.Offset(2) {
		l.requestedISRSize = 0
		l.inStep(func() { l.partition.FollowerFetched(2, 1, start) })
		if got, want := l.requestedISRSize == 2, start == 1; got != want {
			t.Errorf("follower's log start offset %d: ISR expansion requested: got %t, want %t", start, got, want)
		}
	}
}
