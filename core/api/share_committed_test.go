package api_test

import (
	"testing"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/record"
)

// A read_committed share group gets no records of a transaction until it ends, and never those of
// an aborted one.
func TestAShareGroupReadsCommittedRecords(t *testing.T) {
	r := newShareHarness(t, 0)
	r.publish(configRecord(metadata.ResourceGroup, "workers", "share.isolation.level", "read_committed"))
	write := func(producer int64, sequence int32, values ...string) {
		b := record.NewBuilder(nil, record.TransactionalBatch, 0)
		b.SetProducer(producer, 0, sequence)
		for _, value := range values {
			b.Append(1000, nil, []byte(value))
		}
		r.appendTxnBatch("led", b.Finish(0))
	}
	end := func(producer int64, committed bool) {
		r.appendTxnBatch("led", record.AppendMarker(nil, record.Marker{Committed: committed}, producer, 0, 1000))
	}
	a, b := r.newShareConsumer("a"), r.newShareConsumer("b")
	r.mustProduce("led", batch("0"))
	write(7, 0, "1", "2") // aborted later
	write(8, 0, "3")
	r.mustProduce("led", batch("4"))
	a.wantPoll("0-0×1")
	a.wantPoll("", "accept 0")
	end(8, true)
	a.wantPoll("") // the first open transaction blocks all later records
	waiting := b.send(time.Minute)
	r.advance(time.Second)
	if got := shareFetchSummary(waiting); got != "waits" {
		t.Fatalf("b gets %q", got)
	}
	end(7, false)
	r.advance(time.Second)
	if got := shareFetchSummary(waiting); got != "3-4×1" {
		t.Errorf("when the last transaction has ended, b gets %q", got)
	}
	write(7, 2, "7")
	b.wantPoll("", "accept 3-4")
	end(7, true)
	b.wantPoll("7-7×1")

	// The next leader also knows which records were aborted.
	r.crash(true)
	r.start()
	r.advance(time.Second) // a poll does not outlast the backoff for a loading coordinator
	r.newShareConsumer("c").wantPoll("7-7×1")
}
