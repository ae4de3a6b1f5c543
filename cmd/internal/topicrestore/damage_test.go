package topicrestore_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// transact writes one batch for each value in one transaction.
func (s *site) transact(writer *kgo.Client, outcome kgo.TransactionEndTry, values ...string) {
	s.t.Helper()
	s.check(writer.BeginTransaction())
	for _, value := range values {
		s.write(writer, value)
	}
	s.check(writer.EndTransaction(s.t.Context(), outcome))
}

func TestIntactBatchesOfADamagedChunkReturn(t *testing.T) {
	s := newSite(t, 1)
	writer := s.connect(kgo.TransactionalID("writer"))
	s.write(s.client, "a")
	s.transact(writer, kgo.TryAbort, "aborted before")
	s.transact(writer, kgo.TryCommit, "b", "the damaged record, in a long batch", "c") // offsets 3 to 5
	s.transact(writer, kgo.TryAbort, "aborted after")
	s.write(s.client, "d")
	s.commit("billing", 0, 5)
	s.lose()
	s.damage("the damaged record")
	s.restore().expect(1, "orders-0, offsets 4 to 4", "--partial")
	s.restore("--partial").expect(0, "lost: orders-0, offsets 4 to 4")
	s.expectValues("orders", "a", "b", "c", "d")
	s.expectOffsets("billing", "orders", map[int32]int64{0: 2})
}

func TestBatchesBetweenTwoDamagedPlacesReturn(t *testing.T) {
	s := newSite(t, 1)
	for _, value := range []string{"a", "the first damage", "b", "c", "the second damage", "d"} {
		s.write(s.client, value)
	}
	s.lose()
	s.damage("the first damage")
	s.damage("the second damage")
	s.restore("--partial").expect(0, "offsets 1 to 1", "offsets 4 to 4")
	s.expectValues("orders", "a", "b", "c", "d")
}

func TestLostAbortMarkerCommitsNothing(t *testing.T) {
	s := newSite(t, 1)
	writer := s.connect(kgo.TransactionalID("writer"))
	s.write(s.client, "a")
	s.transact(writer, kgo.TryAbort, "aborted")
	s.transact(writer, kgo.TryCommit, "b")
	s.lose()
	s.damage("\x08\x00\x00\x00\x00\x0c") // the key of an abort marker, and the length of its value
	s.restore("--partial", "--no-groups").expect(0, "lost: orders-0, offsets 2 to 2, and the earlier records")
	s.expectValues("orders", "a", "b")
}

func TestDamageBetweenThePassesStopsTheCopy(t *testing.T) {
	s := newSite(t, 1)
	for _, value := range []string{"a", "the damaged record", "b"} {
		s.write(s.client, value)
	}
	s.lose()
	flip := func() { s.damage("the damaged record") }
	s.before(kmsg.CreateTopics, 3, flip, "--partial").expect(1, "orders-0, offsets 1 to 1", "unfinished")
	s.expectValues("orders")
}
