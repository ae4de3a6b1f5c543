package api_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/record"
)

// A coordinator that has lost records gives the epoch of an open transaction to a second producer,
// whose first batch then has the sequence numbers of a stored one.
func TestTransactionalRetryMustHaveTheOriginalsRecords(t *testing.T) {
	for _, version := range []int16{11, 12} {
		for _, isOnDisk := range []bool{false, true} {
			r := newTxnHarness(t, "journal.max.bytes", "1048576", "journal.checkpoint.bytes", "65536")
			send := func(what string, timestamp int64, key, value []byte, want protocol.Error) {
				b := record.NewBuilder(nil, record.TransactionalBatch, 0)
				b.SetProducer(r.producer, 0, 0)
				b.Append(1000, nil, []byte("first"))
				b.Append(timestamp, key, value)
				m := r.produceRequest(0)
				m.TopicData[0].PartitionData[0].Records.Bytes = b.Finish(0)
				r.expect(fmt.Sprintf("version %d, on disk: %t: %s", version, isOnDisk, what), m, version, want)
			}
			r.expect("AddPartitionsToTxn", r.addRequest(), 3, protocol.ErrNone)
			send("original", 1000, nil, []byte("ab"), protocol.ErrNone)
			if isOnDisk {
				r.evictOrders()
			}
			send("other value", 1000, nil, []byte("ac"), protocol.ErrOutOfOrderSequenceNumber)
			send("empty key", 1000, []byte{}, []byte("ab"), protocol.ErrOutOfOrderSequenceNumber)
			send("same bytes in key and value", 1000, []byte("a"), []byte("b"), protocol.ErrOutOfOrderSequenceNumber)
			send("identical retry", 1000, nil, []byte("ab"), protocol.ErrNone)
			send("retry with a new timestamp", 9000, nil, []byte("ab"), protocol.ErrNone)
			r.expect("next batch", r.produceRequest(2), version, protocol.ErrNone)
		}
	}
}

// evictOrders restarts the broker after a checkpoint, so that only the files have the batches.
func (r txnHarness) evictOrders() {
	r.createTopic("filler", 1)
	for range 300 {
		r.mustProduce("filler", batch(strings.Repeat("f", 10_000)))
	}
	r.advance(10 * time.Second)
	r.crash(true)
	r.start()
	r.advance(5 * time.Second)
}
