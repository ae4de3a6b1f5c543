package api

import (
	"errors"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/tier"
)

func asksForScan(m *protocol.ListOffsetsRequest) bool {
	return slices.ContainsFunc(m.Topics, func(t protocol.ListOffsetsTopic) bool {
		return slices.ContainsFunc(t.Partitions, func(p protocol.ListOffsetsPartition) bool { return p.Scan != nil })
	})
}

// ScanForRecord skips the transaction markers and aborted records from an offset on, in a partition
// that this broker leads. It serves the metrics of the groups' backlogs.
//
// The result is the offset at which the scan has stopped. It equals scan.From only if that is a
// record. It is nil if the scan could tell nothing, as at the last stable offset or the deadline.
func (h *Handlers) ScanForRecord(
	t *task.Task, topic string, partition int32, scan *protocol.ListOffsetsScan, deadline task.Instant,
) *protocol.ListOffsetsScanned {
	known := h.image().Topics.At(topic)
	if known == nil {
		return nil
	}
	from, topicID := record.Offset(scan.From), known.ID
	at, isRecord := from, false
	for !isRecord && h.env.Loop.Now() < deadline {
		// Each round may wait, during which the broker may stop or lose the partition.
		if h.sharePartitions.stopped || h.replicas.Directory().Failure() != nil {
			break
		}
		p := h.replicas.Find(topicID, partition)
		if p == nil || !p.IsLeader() || at < p.Log.Start() || at >= p.LastStableOffset() {
			break
		}
		next, found, err := logReader{h, p}.skipBatch(t, at, deadline)
		if err != nil {
			break
		}
		at, isRecord = next, found
		h.slicer.charge(t, 1)
	}
	if at == from && !isRecord {
		return nil
	}
	return &protocol.ListOffsetsScanned{To: int64(at)}
}

// skipBatch returns the offset after the batch that contains the offset, unless a read_committed
// consumer would get records from it. If the batch is not in memory, it only loads it.
func (r logReader) skipBatch(t *task.Task, at record.Offset, deadline task.Instant) (next record.Offset, isRecord bool, _ error) {
	var s storage.Slice
	defer s.Release()
	read, err := r.read(&s, at, r.partition.LastStableOffset(), 0, true)
	switch {
	case errors.Is(err, storage.ErrNotInMemory):
		loaded := task.NewSignal(r.handlers.env.Loop)
		err = protocol.ErrRequestTimedOut // a hung disk must not hold up the metrics
		r.load(at).Then(func(_ task.Done, result error) {
			err = result
			loaded.Raise()
		})
		loaded.Wait(t, deadline)
		return at, false, err
	case errors.Is(err, tier.ErrPending):
		limit := tier.WaitLimit{Deadline: deadline, IsCanceled: func() bool { return false }}
		return at, false, r.handlers.options.Tier.Load(t, r.partition, at, limit)
	}
	defer read.remote.Release()
	if err != nil {
		return at, false, err
	}
	for batch := range s.Batches {
		header, err := record.ParseHeader(batch)
		if err != nil {
			return at, false, err
		}
		isAborted := header.Attributes.IsTransactional() && slices.ContainsFunc(read.abortedBelow(s.End), func(a storage.AbortedTransaction) bool {
			return a.Producer == header.ProducerID && a.First <= header.BaseOffset && header.BaseOffset < a.Marker
		})
		if !header.Attributes.IsControl() && !isAborted && header.Count > 0 {
			return at, true, nil
		}
	}
	if s.End <= at {
		return at, false, protocol.ErrOffsetNotAvailable
	}
	return s.End, false, nil
}
