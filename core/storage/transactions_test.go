package storage

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/record"
	"barnabas/core/storage/internal/segment"
	_ "barnabas/fuzz/seeded"
	"barnabas/sim/simdisk"
)

// appendTransactional appends a transactional batch or a marker, first waiting for the format
// upgrade if needed.
func appendTransactional(t *testing.T, r *harness, l *Log, p []byte) {
	t.Helper()
	for range 100 {
		var err error
		r.step(func() { _, err = l.AppendAsLeader(p, mustParseHeader(p), 1) })
		if !errors.Is(err, ErrBusy) {
			if err != nil {
				t.Fatal(err)
			}
			r.advance(10 * time.Millisecond)
			return
		}
		r.advance(100 * time.Millisecond)
	}
	t.Fatal("the log does not accept transactions")
}

func newTransactionalBatch(producer int64, sequence int32) []byte {
	b := record.NewBuilder(nil, record.TransactionalBatch, 0)
	b.SetProducer(producer, 0, sequence)
	b.Append(1, nil, []byte("v"))
	return b.Finish(0)
}

func newMarker(producer int64, committed bool) []byte {
	return record.AppendMarker(nil, record.Marker{Committed: committed, CoordinatorEpoch: 5}, producer, 0, 2)
}

// describeTransactions describes the log's transaction state.
func describeTransactions(l *Log) string {
	text := fmt.Sprint("stable ", l.LastStableOffset(l.End()), " of ", l.End(), ", aborted ", l.AbortedIn(0, l.End()))
	for p := range l.ActiveProducers {
		text += fmt.Sprint(", ", p.ID, " open since ", p.OpenSince, " coordinator ", p.Coordinator)
	}
	return text
}

func TestTransactionsSurviveWhateverALogSurvives(t *testing.T) {
	r := newHarness(21, simdisk.PosixMin)
	defer r.kernel.End()
	r.mustOpen()
	var l *Log
	r.step(func() {
		l = r.directory.Create(topic, 0, "orders-0")
		m := r.directory.Create([16]byte{15: 1}, 0, "__cluster_metadata-0")
		mustAppendAsLeader(m, newBatch(0, 1, 0, "metadata"), 0)
		r.directory.Vote([]byte("a vote"), func() {})
	})
	for _, p := range [][]byte{
		newTransactionalBatch(1, 0), newTransactionalBatch(2, 0), newTransactionalBatch(3, 0), newMarker(1, false), newTransactionalBatch(1, 1), newMarker(1, true), newMarker(2, false), newTransactionalBatch(3, 1),
	} {
		appendTransactional(t, r, l, p)
	}
	const want = "stable 2 of 8, aborted [{1 0 3 1} {2 1 6 2}], 1 open since -1 coordinator 5, 2 open since -1 coordinator 5, 3 open since 2 coordinator -1"
	if got := describeTransactions(l); got != want {
		t.Fatalf("at first:\ngot  %s\nwant %s", got, want)
	}
	again := func(when string) {
		t.Helper()
		if l = r.directory.Find(topic, 0); l == nil || describeTransactions(l) != want {
			t.Fatalf("%s:\ngot  %s\nwant %s", when, describeTransactions(l), want)
		}
	}
	r.advance(time.Second)
	r.crash(simdisk.PowerLoss)
	r.mustOpen()
	again("after a power loss")
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	r.crash(simdisk.PowerLoss)
	r.mustOpen()
	again("after a clean stop")
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	r.crash(simdisk.PowerLoss)
	if index, ok := r.readFile("orders-0/00000000000000000000.txnindex"); !ok || len(index) != 68 {
		t.Errorf("Kafka would find a transaction index of %d bytes", len(index))
	}
	for _, clean := range []bool{true, false} {
		if !clean { // the state must then be rebuilt from the batches
			for _, name := range []string{"00000000000000000008.snapshot", "00000000000000000000.txnindex"} {
				r.replaceFile("data/orders-0/"+name, nil)
			}
		}
		r.markLeftByKafka(clean)
		if said, err := openWithLog(r); err != nil {
			t.Fatal(err, said)
		}
		again(fmt.Sprintf("taken over from Kafka, clean: %t", clean))
		if err := r.stop(); err != nil {
			t.Fatal(err)
		}
		r.crash(simdisk.PowerLoss)
	}
}

// The coordinator epoch fences the markers of a deposed coordinator. After a commit, it is the only
// transaction state in Kafka's producer snapshot.
func TestImportedCoordinatorEpochSurvivesARestart(t *testing.T) {
	r := newHarness(23, simdisk.PosixMin)
	defer r.kernel.End()
	r.mustOpen()
	var l *Log
	r.step(func() {
		l = r.directory.Create(topic, 0, "orders-0")
		mustAppendAsLeader(r.directory.Create([16]byte{15: 1}, 0, "__cluster_metadata-0"), newBatch(0, 1, 0, "metadata"), 0)
		r.directory.Vote([]byte("a vote"), func() {})
	})
	appendTransactional(t, r, l, newTransactionalBatch(1, 0))
	appendTransactional(t, r, l, newMarker(1, true))
	want := describeTransactions(l)
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	r.crash(simdisk.PowerLoss)
	r.markLeftByKafka(true)
	r.mustOpen()
	r.crash(simdisk.PowerLoss)
	if got := describeTransactions(r.mustOpen().Find(topic, 0)); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// A version without transaction support would serve aborted records, so it must reject the
// directory before any exist.
func TestOlderVersionsRejectADirectoryWithTransactions(t *testing.T) {
	r := newHarness(22, simdisk.PosixMin)
	defer r.kernel.End()
	r.mustOpen()
	var l *Log
	r.step(func() { l = r.directory.Create(topic, 0, "orders-0") })
	if v := r.directory.stateVersion(); v != stateVersionBase {
		t.Errorf("a new directory has state version %d", v)
	}
	var err error
	r.step(func() {
		_, err = l.AppendAsLeader(newTransactionalBatch(1, 0), mustParseHeader(newTransactionalBatch(1, 0)), 1)
	})
	if !errors.Is(err, ErrBusy) {
		t.Errorf("the first transactional batch came before a checkpoint: %v", err)
	}
	appendTransactional(t, r, l, newTransactionalBatch(1, 0))
	if v := r.directory.stateVersion(); v != stateVersionTransactions {
		t.Errorf("there is a transaction, and the state has version %d", v)
	}
}

func TestTheIndexOfAbortedTransactionsIsKafkas(t *testing.T) {
	all := []segment.Aborted{{Producer: 1, First: 2, Marker: 3, Stable: 4}, {Producer: 5, First: 0, Marker: 7, Stable: 8}}
	p := segment.EncodeAborted(all)
	if got, err := segment.DecodeAborted(append(p, 0, 0)); err != nil || !slices.Equal(got, all) || len(p) != 68 {
		t.Errorf("%v, %v", got, err)
	}
	p[35] = 1
	if _, err := segment.DecodeAborted(p); err == nil || !strings.Contains(err.Error(), "version") && !errors.Is(err, segment.ErrVersion) {
		t.Errorf("a later version: %v", err)
	}
}

// The state at the anchor must forget replicated transactions too, or each one costs memory forever.
func TestAnchorForgetsReplicatedTransactions(t *testing.T) {
	r, l := newTieredLog(t) // a transaction spans the offsets 1 to 3
	r.checkpoint()
	r.step(func() { l.AdvanceHighWatermark(l.End()) })
	if got := l.producers.AnchorTxns.LastStableOffset(3); l.offsets.Anchor() != l.End() || got != 3 {
		t.Errorf("at anchor %d of %d, the transaction from offset %d is still listed", l.offsets.Anchor(), l.End(), got)
	}
}
