package storage

import (
	"encoding/hex"
	"errors"
	"math"
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage/internal/producers"
)

// The producer fields of an append entry are an on-disk format and must not change.
func TestTheProducerOfAnEntryIsFrozen(t *testing.T) {
	h := batchInfo{producerID: 1<<40 + 7, producerEpoch: 3, sequence: math.MaxInt32, maxTimestamp: 1700000000123}
	p := encodeProducer(nil, &h)
	const want = "0000010000000007" + "0003" + "7fffffff" + "0000018bcfe5687b"
	if got := hex.EncodeToString(p); got != want || len(p) != producerEntryBytes {
		t.Errorf("got %s, want %s", got, want)
	}
	b := batchInfo{producerID: record.NoProducer, maxTimestamp: -1}
	if b.decodeProducer(p[:producerEntryBytes-1]); b.producerID != record.NoProducer {
		t.Errorf("a truncated entry body was decoded as producer %d", b.producerID)
	}
	b.decodeProducer(append(p, 1, 2)) // a later version may add fields
	if b.producerID != h.producerID || b.producerEpoch != 3 || b.sequence != math.MaxInt32 || b.maxTimestamp != h.maxTimestamp {
		t.Errorf("read back as %+v", b)
	}
	h.attributes = record.TransactionalBatch | record.ControlBatch | producers.AbortMarker
	if p = encodeProducer(nil, &h); hex.EncodeToString(p[producerEntryBytes:]) != "4030" {
		t.Errorf("attributes of an abort marker: %x", p[producerEntryBytes:])
	}
	if b.decodeProducer(p); b.attributes != h.attributes {
		t.Errorf("read back as %+v", b)
	}
}

func TestExpectedSequenceExpires(t *testing.T) {
	l := &Log{}
	l.ExpectSequence(7, 0, 3)
	for _, c := range []struct {
		now  int64
		want error
	}{{1000, protocol.ErrOutOfOrderSequenceNumber}, {1100, protocol.ErrOutOfOrderSequenceNumber}, {1101, nil}} {
		l.producers.Expire(c.now, c.now, 100)
		if _, err := l.CheckProducer(&record.Header{ProducerID: 7, BaseSequence: 4}); !errors.Is(err, c.want) {
			t.Errorf("at %d ms: got %v, want %v", c.now, err, c.want)
		}
	}
}
