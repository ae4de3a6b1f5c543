package api_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
)

// appendTxnBatch appends a transactional batch or a transaction marker directly to the partition.
func (r *harness) appendTxnBatch(name string, p []byte) {
	r.t.Helper()
	h, err := record.Check(p)
	if err != nil {
		r.t.Fatal(err)
	}
	r.waitUntil("a transactional batch", func() bool {
		r.onLoop(func() { _, err = r.broker.Replicas().Find(idOf(name), 0).Append(p, h, replica.AcksAll) })
		return !errors.Is(err, storage.ErrBusy)
	})
	if err != nil {
		r.t.Fatal(err)
	}
	r.advance(10 * time.Millisecond)
}

// fetchSummary formats what a consumer receives from an offset: the values without markers, and the
// aborted transactions.
func (r *harness) fetchSummary(name string, offset int64, committed bool) string {
	r.t.Helper()
	m := fetch(name, offset, 12)
	if committed {
		m.IsolationLevel = 1
	}
	row := firstFetchResult(r.request(m, 12))
	var values []string
	for p := row.Records.Bytes; len(p) > 0; {
		h, err := record.Check(p)
		if err != nil {
			r.t.Fatal(err)
		}
		if !h.Attributes.IsControl() {
			values = append(values, valuesOf(p[:h.Length])...)
		}
		p = p[h.Length:]
	}
	return fmt.Sprint(values, row.AbortedTransactions, " stable ", row.LastStableOffset, " of ", row.HighWatermark)
}

// latest returns the ListOffsets result for a timestamp under the given isolation level.
func (r *harness) latest(name string, committed bool, timestamp int64) int64 {
	m := listOffsets(name, timestamp)
	if committed {
		m.IsolationLevel = 1
	}
	return r.request(m, 7).(*protocol.ListOffsetsResponse).Topics[0].Partitions[0].Offset
}

func TestConsumersOfCommittedRecordsSeeNoOpenTransaction(t *testing.T) {
	r := newScriptedHarness(t)
	write := func(producer int64, sequence int32, value string) {
		b := record.NewBuilder(nil, record.TransactionalBatch, 0)
		b.SetProducer(producer, 0, sequence)
		b.Append(1000, nil, []byte(value))
		r.appendTxnBatch("led", b.Finish(0))
	}
	end := func(producer int64, committed bool) {
		r.appendTxnBatch("led", record.AppendMarker(nil, record.Marker{Committed: committed}, producer, 0, 1000))
	}
	r.mustProduce("led", batch("plain"))
	write(7, 0, "aborted")
	write(8, 0, "committed")
	for _, c := range []struct {
		after func()
		want  string
		end   int64
	}{
		{func() {}, "[plain] [] stable 1 of 3", 1},
		{func() { end(8, true) }, "[plain] [] stable 1 of 4", 1},
		{func() { end(7, false) }, "[plain aborted committed] [{7 1}] stable 5 of 5", 5},
		{func() { write(7, 1, "open") }, "[plain aborted committed] [{7 1}] stable 5 of 6", 5},
	} {
		c.after()
		if got := r.fetchSummary("led", 0, true); got != c.want {
			t.Errorf("committed records:\ngot  %s\nwant %s", got, c.want)
		}
		if got := r.latest("led", true, -1); got != c.end {
			t.Errorf("read_committed end offset: got %d, want %d", got, c.end)
		}
	}
	if got, want := r.fetchSummary("led", 0, false), "[plain aborted committed open] [] stable 5 of 6"; got != want {
		t.Errorf("all records:\ngot  %s\nwant %s", got, want)
	}
	if got, want := r.fetchSummary("led", 5, true), "[] [] stable 5 of 6"; got != want {
		t.Errorf("from the last stable offset:\ngot  %s\nwant %s", got, want)
	}
	if got, all := r.latest("led", true, 1000), r.latest("led", false, 1000); got != 0 || all != 0 {
		t.Errorf("offset for the timestamp: got %d (read_committed) and %d, want 0", got, all)
	}
}
