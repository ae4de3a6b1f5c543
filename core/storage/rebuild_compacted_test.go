package storage

import (
	"bytes"
	"math"
	"strings"
	"testing"
	"time"

	"barnabas/core/record"
	"barnabas/sim/simdisk"
)

// A clean stop has given the output of the compaction Kafka's name, and the journal still has its input.
func TestRebuildWithoutCheckpointsSetsNoCompactedRecordAside(t *testing.T) {
	w := newRebuildWorkload(0)
	defer w.kernel.End()
	l := w.logs[compactedPartition]
	for range 20 {
		w.step(func() { w.produce(l, 0, 1500) })
		w.advance(10 * time.Millisecond)
	}
	w.advance(time.Second)
	if l.compaction.offsetMapEnd == 0 {
		t.Fatal("the log is not compacted")
	}
	if err := w.stop(); err != nil {
		t.Fatal(err)
	}
	w.crash(simdisk.PowerLoss)
	for path := range w.contentsOf(".checkpoint") {
		w.machine.Remove(path)
	}
	w.requestRebuild()
	w.mustOpen()
	if len(w.contentsOf("quarantine-")) > 0 {
		t.Errorf("batches are set aside: %q", w.losses)
	}
}

// A transaction overwrites a key in a segment that is synced, and then commits.
func TestCompactionWaitsUntilTheCommitMarkerIsSynced(t *testing.T) {
	w := newRebuildWorkload(0)
	defer w.kernel.End()
	l := w.logs[transactionalPartition]
	write := func(producer int64, key, value string) []byte {
		b := record.NewBuilder(nil, record.TransactionalBatch, 0)
		b.SetProducer(producer, 0, 0)
		b.Append(1, []byte(key), []byte(value))
		p := b.Finish(0)
		l.append(p, key)
		return p
	}
	var old []byte
	w.step(func() {
		c := l.config
		c.Compact, c.CompactionDue = true, math.MaxInt64
		l.Configure(c)
		old = write(1, "key", strings.Repeat("o", 5000))
		w.endTransaction(l, 1, true)
		write(2, "key", strings.Repeat("n", 5000))
		write(2, "other", strings.Repeat("x", 5000)) // in the next segment
	})
	w.advance(20 * time.Millisecond)
	w.step(func() { l.AdvanceHighWatermark(l.End()) })
	w.checkpoint()
	w.step(func() { w.endTransaction(l, 2, true) })
	w.advance(20 * time.Millisecond)
	w.step(func() { l.AdvanceHighWatermark(l.End()) })
	w.advance(time.Second)
	if bytes.Contains(readLogBytes(w.harness, l.Log), old) {
		t.Fatal("the old value is not compacted")
	}
	w.crash(simdisk.PowerLoss)
	if marker := l.batches[len(l.batches)-1].content; !anyHas(w.contentsOf("data/t-1/"), marker) {
		t.Error("only the journal has the commit marker")
	}
}
