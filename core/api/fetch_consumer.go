package api

import (
	"errors"

	"barnabas/core/assert"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/tier"
)

const isolationReadCommitted = 1

// serveConsumer returns the committed records from the consumer's offset on, or names a closer
// replica (rule S4).
func (f *fetchOp) serveConsumer(p partitionRead, row *protocol.FetchPartitionData) error {
	position := p.checkPosition(row, false)
	if position == positionDiverged {
		f.found.mustRespond = true
		return nil
	}
	f.setOffsets(p.partition, row)
	if position == positionOutOfRange && !p.partition.IsInPendingGap(p.offset) {
		return protocol.ErrOffsetOutOfRange
	}
	if preferred, has := f.preferredReadReplica(p.partition, p.offset); has {
		row.PreferredReadReplica = preferred
		f.found.mustRespond = true
		return nil
	}
	limit := f.consumerLimit(p.partition)
	if f.isReadCommitted() {
		assert.AtMost(int64(limit), row.LastStableOffset, p.partition.Log.Name, "read_committed ends at the last stable offset")
	} else {
		assert.AtMost(int64(limit), row.HighWatermark, p.partition.Log.Name, "a consumer reads only below the high watermark")
	}
	if f.sessionPartition != nil {
		f.sessionPartition.isCaughtUp = p.offset >= limit
	}
	return f.readForConsumer(p, row, limit)
}

func (f *fetchOp) isReadCommitted() bool { return f.message.IsolationLevel == isolationReadCommitted }

// consumerLimit returns the offset below which the consumer may read.
func (f *fetchOp) consumerLimit(p *replica.Partition) record.Offset {
	if mutant.On(mutant.ReadPastHighWatermark) {
		return p.Log.DurableEnd()
	}
	if !f.isReadCommitted() {
		return p.VisibleEnd()
	}
	if mutant.On(mutant.LSOInclusive) {
		return min(p.LastStableOffset()+1, p.VisibleEnd())
	}
	if mutant.On(mutant.WokenReadsAll) && f.timer != nil {
		return p.VisibleEnd()
	}
	return p.LastStableOffset()
}

// readForConsumer reads batches from the log or the object store.
func (f *fetchOp) readForConsumer(p partitionRead, row *protocol.FetchPartitionData, limit record.Offset) error {
	if f.skipsRecords(p, limit) {
		return nil
	}
	if mutant.On(mutant.BatchSentAgain) && p.offset > p.partition.Log.Start() {
		p.offset--
	}
	slice := &storage.Slice{ToSend: true, MergesEmpty: true}
	read, readErr := logReader{f.handlers, p.partition}.readFor(f.request, slice, p.offset, limit, p.bytesMax, f.found.bytes == 0)
	if read.isStoreFailure(readErr) {
		row.ErrorCode, readErr = protocol.ErrKafkaStorageError, tier.ErrPending
	}
	if errors.Is(readErr, tier.ErrPending) {
		f.found.awaitsStore = true
		return nil
	}
	err := f.addRecords(p, row, slice, readErr)
	if readErr != nil {
		return err // nil if the records only have to be loaded
	}
	if slice.Bytes == 0 {
		f.coverGap(p, row, limit)
		return nil
	}
	if mutant.AnyOn() {
		corruptFetched(&row.Records)
	}
	if f.isReadCommitted() {
		addAbortedTransactions(row, &read, slice.End)
	}
	// As in Kafka, remote records do not wait for MinBytes: they might leave the cache meanwhile.
	f.found.mustRespond = f.found.mustRespond || read.isRemote
	read.remote.Consume(slice.End)
	return nil
}

// addAbortedTransactions lists the transactions that the consumer must skip below end.
func addAbortedTransactions(row *protocol.FetchPartitionData, read *logRead, end record.Offset) {
	if mutant.On(mutant.AbortedListShort) {
		end = read.from + 1
	}
	for _, a := range read.abortedBelow(end) {
		row.AbortedTransactions = append(row.AbortedTransactions, protocol.FetchAbortedTransaction{
			ProducerId: a.Producer, FirstOffset: int64(a.First),
		})
	}
}

// coverGap sends an empty batch for offsets at which no records remain. The consumer would otherwise
// never advance.
func (f *fetchOp) coverGap(p partitionRead, row *protocol.FetchPartitionData, limit record.Offset) {
	if end := min(p.partition.Log.GapEnd(p.offset), limit); end > p.offset {
		row.Records.Bytes = record.Empty(p.offset, end, p.partition.Log.Epochs().At(p.offset))
		f.found.bytes += len(row.Records.Bytes)
		f.found.mustRespond = true
	}
}
