package api

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"barnabas/core/internal/recordstream"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// A transaction coordinator that has lost records issues producer epochs again. If the epoch's earlier
// transaction is still open in a partition, the new producer's batches have the sequence numbers of
// stored ones. So have those of a producer whose ID was issued twice, by a machine that was rolled back
// with its memory or its clock (rule S57). A batch therefore counts as a retry only if it has the keys
// and values of the stored batch. Timestamps, headers and compression may differ, because a client may
// build its retry again.

// retryComparison compares one batch of a suspended request with the stored batch that it repeats.
type retryComparison struct {
	produce   *produceOp
	partition *replica.Partition
	batch     []byte
	facts     *record.Facts
	original  *storage.Duplicate

	timeout *task.Timer // runs until the original is in memory
	isDone  bool        // the request has resumed, so batch and facts may be reused
}

// compareRetry suspends the request if the batch has the sequence numbers of a stored one, and must be
// compared with it. The resumed request rejects a batch that differs.
func (p *produceOp) compareRetry(part *replica.Partition, batch []byte, facts *record.Facts) {
	if facts.ProducerID < 0 || p.compared == facts {
		return
	}
	if mutant.On(mutant.IdempotentRetryNotCompared) && !facts.Attributes.IsTransactional() {
		return
	}
	original, _ := part.Log.CheckProducer(&facts.Header) // the append reports the error
	if original == nil {
		return
	}
	start := part.Log.TransactionStart(facts.ProducerID)
	if facts.Attributes.IsTransactional() && (start < 0 || original.End <= start) {
		return // the append rejects it
	}
	c := &retryComparison{produce: p, partition: part, batch: batch, facts: facts, original: original}
	if stored, err := c.readOriginal(); err == nil {
		isIdentical := bytes.Equal(stored.Parts[0][record.HeaderBytes:], batch[record.HeaderBytes:])
		stored.Release()
		if isIdentical {
			return
		}
	}
	p.suspend()
	loop := p.handlers.env.Loop
	c.timeout = loop.At(p.backpressureDeadline(), func() { c.finish(protocol.ErrRequestTimedOut) })
	loop.Later(func() { p.handlers.readGate.enter(&gateLine{}, c.loadAndCompare) })
}

// readOriginal returns the stored batch as the only part of a slice. Errors: those of Log.Read;
// OFFSET_OUT_OF_RANGE also if compaction has removed any of its records.
func (c *retryComparison) readOriginal() (*storage.Slice, error) {
	stored := &storage.Slice{}
	err := c.partition.Log.Read(stored, c.original.End-1, c.original.End, 0, true)
	if err == nil && (len(stored.Parts) == 0 || !c.isWholeOriginal(stored.Parts[0])) {
		stored.Release()
		err = protocol.ErrOffsetOutOfRange
	}
	return stored, err
}

func (c *retryComparison) isWholeOriginal(stored []byte) bool {
	h, err := record.ParseHeader(stored)
	return err == nil && h.EndOffset() == c.original.End && record.Offset(h.Count) == c.original.End-c.original.Base
}

// loadAndCompare loads the original if necessary, compares it off the event loop, and calls leave. If
// the original is deleted or corrupt, the sequence numbers decide, as in Kafka.
func (c *retryComparison) loadAndCompare(leave func()) {
	done := func(err error) {
		leave()
		c.finish(err)
	}
	if c.isDone || !c.partition.IsLeader() { // the log may have been truncated or dropped during a wait
		done(protocol.ErrNotLeaderOrFollower)
		return
	}
	switch stored, err := c.readOriginal(); {
	case errors.Is(err, storage.ErrNotInMemory):
		c.partition.Log.Load(c.original.End - 1).Then(func(_ task.Done, err error) {
			if err != nil {
				done(nil)
			} else {
				c.loadAndCompare(leave)
			}
		})
	case err != nil:
		done(nil)
	default:
		c.timeout.Stop() // the worker reads the request's memory
		h := c.produce.handlers
		var mismatch error
		compare := func(worker int) { mismatch = c.compare(&h.scratch[worker], stored.Parts[0]) }
		h.env.Work.Do(compare).Then(func(task.Done, error) {
			stored.Release()
			done(mismatch)
		})
	}
}

// compare returns an error if the stored batch has other keys or values. It runs off the event loop.
func (c *retryComparison) compare(w *workerScratch, stored []byte) error {
	want, storedErr := w.checksumKeysAndValues(stored)
	got, err := w.checksumKeysAndValues(c.batch)
	if storedErr != nil || err != nil || got == want {
		return nil
	}
	return fmt.Errorf("%w: producer %d has used sequence %d for other records, at offset %d",
		protocol.ErrOutOfOrderSequenceNumber, c.facts.ProducerID, c.facts.BaseSequence, c.original.Base)
}

// finish resumes the request, which rejects the batch unless err is nil. Only the first call has an effect.
func (c *retryComparison) finish(err error) {
	if c.isDone {
		return
	}
	c.isDone = true
	c.timeout.Stop()
	c.produce.compared, c.facts.Err = c.facts, err
	c.produce.resume()
}

// checksumKeysAndValues returns a checksum of a batch's keys and values, in constant memory.
func (w *workerScratch) checksumKeysAndValues(batch []byte) (crc uint32, err error) {
	h, err := record.ParseHeader(batch)
	if err != nil {
		return 0, err
	}
	defer w.decoder.Close()
	w.reader.Open(&w.decoder, batch, &h)
	var length int64
	var buffer [binary.MaxVarintLen64]byte
	add := func(p []byte) { crc, length = crc32.Update(crc, crc32.IEEETable, p), length+int64(len(p)) }
	for head := (recordstream.Head{}); w.reader.Next(&head); {
		for range 2 { // the key and the value
			length = 0
			if w.reader.Field(add) {
				length = -1 // null
			}
			add(binary.AppendVarint(buffer[:0], length))
		}
	}
	return crc, w.reader.Err()
}
