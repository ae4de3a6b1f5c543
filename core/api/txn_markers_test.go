package api_test

import (
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/record"
)

// countEarlyResponses returns how many of two identical marker requests get a response before any
// follower has the marker.
func countEarlyResponses(t *testing.T) (responded int) {
	r := newScriptedHarness(t)
	b := record.NewBuilder(nil, record.TransactionalBatch, 0)
	b.SetProducer(7, 0, 0)
	b.Append(1000, nil, []byte("value"))
	r.appendTxnBatch("halted", b.Finish(0))
	m := &protocol.WriteTxnMarkersRequest{Markers: []protocol.WritableTxnMarker{{
		ProducerId: 7, TransactionResult: true, Topics: []protocol.WritableTxnMarkerTopic{{Name: "halted", PartitionIndexes: []int32{0}}},
	}}}
	requested := []*call{r.send(m, 1)}
	r.advance(100 * time.Millisecond)
	requested = append(requested, r.send(m, 1))
	r.advance(time.Second)
	for _, q := range requested {
		if q.done {
			responded++
		}
	}
	return responded
}

// A coordinator that got no response resends a marker. The retry must wait too, because the first
// copy can be lost with this leader until it is committed.
func TestRepeatedMarkerIsNotAcknowledgedEarly(t *testing.T) {
	if n := countEarlyResponses(t); n > 0 {
		t.Errorf("%d of 2 requests got a response before the marker was committed", n)
	}
}
