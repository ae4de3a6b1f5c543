package api

import (
	"errors"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// fetchResult is what one read of a fetch's partitions has found.
type fetchResult struct {
	slices       []*storage.Slice
	bytes        int
	cold         []coldRead
	maxColdReads int
	mustRespond  bool // there is a reason to respond regardless of MinBytes
	fromFile     bool // some of the records were loaded from disk
	awaitsStore  bool // a partition's records could not be read from the object store yet
}

// read builds the response from what is in memory.
func (f *fetchOp) read(t *task.Task) {
	f.response.Responses, f.response.NodeEndpoints = make([]protocol.FetchableTopicResponse, len(f.message.Topics)), nil
	f.found = fetchResult{mustRespond: f.loads.areOverdue, cold: f.found.cold[:0], maxColdReads: f.coldReadLimit()}
	left, n := f.maxBytes(), 0
	for i := range f.message.Topics {
		topic := &f.message.Topics[i]
		response := &f.response.Responses[i]
		response.Topic, response.TopicId = topic.Topic, topic.TopicId
		response.Partitions = make([]protocol.FetchPartitionData, len(topic.Partitions))
		for k := range topic.Partitions {
			requested, row := &topic.Partitions[k], &response.Partitions[k]
			row.Default()
			row.PartitionIndex, row.Records.Bytes = requested.Partition, []byte{}
			row.HighWatermark, row.LastStableOffset, row.LogStartOffset = -1, -1, -1
			if f.context.incremental {
				f.sessionPartition = f.context.reading[n]
				n++
			}
			if f.tally != nil {
				f.tally.current = f.tally.add(topic, requested, f.sessionPartition)
			}
			if err := f.readPartition(topic, requested, row, left-f.found.bytes); err != nil {
				f.handlers.env.Probe.Hit(simhook.ProbeFetchFailed)
				row.ErrorCode, _ = errorCode(err)
				f.found.mustRespond = true
			}
			f.handlers.slicer.charge(t, 1)
		}
	}
}

// partitionRead is the part of a read that concerns one partition.
type partitionRead struct {
	partition *replica.Partition
	requested *protocol.FetchPartition
	offset    record.Offset
	bytesMax  int
}

// readPartition fills in the result of one partition.
func (f *fetchOp) readPartition(
	topic *protocol.FetchTopic, requested *protocol.FetchPartition, row *protocol.FetchPartitionData, bytesMax int,
) error {
	p, err := f.handlers.findReplica(f.authRequest(), f.operation(), topic.Topic, topic.TopicId, requested.Partition)
	if err != nil {
		f.setLeaderHint(topic, row)
		return err
	}
	switch {
	case f.sessionPartition != nil:
		f.sessionPartition.watch(p)
	case f.tally != nil:
		f.tally.watch(p)
	case f.isSliced:
		f.watch(p, f.watcher)
	}
	if err := f.checkReplica(p, requested.CurrentLeaderEpoch); err != nil {
		f.setLeaderHint(topic, row)
		return err
	}
	read := partitionRead{p, requested, record.Offset(requested.FetchOffset), min(bytesMax, int(requested.PartitionMaxBytes))}
	if f.isFollower() {
		return f.serveFollower(read, row)
	}
	return f.serveConsumer(read, row)
}

// fetchPosition says how a fetch offset and the epoch before it relate to this log.
type fetchPosition uint8

const (
	positionValid      fetchPosition = iota
	positionDiverged                 // the fetcher's last epoch ended earlier in this log
	positionOutOfRange               // the offset is outside this log, or the epoch is newer than any in it
)

// checkPosition classifies the fetcher's position, and sets a diverging epoch in row (KIP-595).
// Divergence takes precedence, because a fetcher with a longer log must learn where to truncate.
// hasDeletedRecords is set for a follower that still has records below this log's start.
func (p partitionRead) checkPosition(row *protocol.FetchPartitionData, hasDeletedRecords bool) fetchPosition {
	if p.offset < p.partition.Log.Start() {
		return positionOutOfRange
	}
	if last := record.LeaderEpoch(p.requested.LastFetchedEpoch); last >= 0 {
		epoch, end := p.partition.Log.Epochs().EndOf(last, p.partition.Log.End())
		if hasDeletedRecords {
			epoch, end = p.partition.Log.Epochs().EndForFollower(last, p.partition.Log.Start(), p.partition.Log.End())
		}
		if epoch < 0 {
			return positionOutOfRange
		}
		if epoch != last || end < p.offset {
			row.DivergingEpoch = protocol.FetchEpochEndOffset{Epoch: int32(epoch), EndOffset: int64(end)}
			return positionDiverged
		}
	}
	if p.offset > p.partition.Log.End() {
		return positionOutOfRange
	}
	return positionValid
}

// skipsRecords reports whether the partition adds no records to the response: it has none below
// limit, the response is full, or the fetch only counts them. The last two update the tally.
func (f *fetchOp) skipsRecords(p partitionRead, limit record.Offset) bool {
	switch {
	case f.state == fetchCounting:
		f.countRecords(p.partition, limit)
	case p.offset >= limit:
	case p.bytesMax <= 0 && f.found.bytes > 0:
		f.tally.recordRead(&storage.Slice{More: true}, p.bytesMax)
	default:
		return false
	}
	return true
}

// addRecords takes the result of reading a log into slice, and puts the records into row.
func (f *fetchOp) addRecords(p partitionRead, row *protocol.FetchPartitionData, slice *storage.Slice, err error) error {
	if errors.Is(err, storage.ErrNotInMemory) {
		return f.addColdRead(coldRead{p.partition, p.offset, p.bytesMax})
	}
	f.found.slices, f.found.fromFile = append(f.found.slices, slice), f.found.fromFile || slice.FromFile
	if err != nil {
		return err
	}
	f.tally.recordRead(slice, p.bytesMax)
	if slice.Bytes > 0 {
		row.Records = protocol.Records{Parts: slice.Parts}
		f.found.bytes += slice.Bytes
		// If a size limit cut the read short, waiting for MinBytes could not enlarge the response.
		f.found.mustRespond = f.found.mustRespond || slice.More
	}
	return nil
}

func (f *fetchOp) setOffsets(p *replica.Partition, row *protocol.FetchPartitionData) {
	row.HighWatermark, row.LastStableOffset, row.LogStartOffset = int64(p.VisibleEnd()), int64(p.LastStableOffset()), int64(p.Log.Start())
	if mutant.On(mutant.EndReportedAsStart) && !f.isFollower() {
		row.LogStartOffset = int64(p.Log.End())
	}
	if f.message.IsolationLevel == isolationReadCommitted {
		row.AbortedTransactions = []protocol.FetchAbortedTransaction{}
	}
}

// setLeaderHint adds the current leader and its endpoint to the response (KIP-951).
func (f *fetchOp) setLeaderHint(topic *protocol.FetchTopic, row *protocol.FetchPartitionData) {
	known, err := f.handlers.lookupPartition(f.request, f.operation(), topic.Topic, topic.TopicId, row.PartitionIndex)
	if err != nil || f.request.Header.RequestApiVersion < 12 {
		return
	}
	row.CurrentLeader = protocol.FetchLeaderIdAndEpoch{LeaderId: known.Leader, LeaderEpoch: known.LeaderEpoch}
	if node, reached := f.handlers.nodeEndpoint(f.request, known.Leader); reached && f.request.Header.RequestApiVersion >= 16 {
		f.response.NodeEndpoints = appendUnique(f.response.NodeEndpoints, node)
	}
}

// discardRead releases a read that is not sent.
func (f *fetchOp) discardRead() {
	f.context.finishUnsent(&f.response)
	f.handlers.releaseIncrementally(f.found.slices)
	f.found.slices = nil
}

func releaseAll(slices []*storage.Slice) {
	for _, s := range slices {
		s.Release()
	}
}

// releaseIncrementally releases slices over several steps, at twice the rate at which a sliced
// fetch reads them.
func (h *Handlers) releaseIncrementally(slices []*storage.Slice) {
	n := min(len(slices), 2*h.slicer.budget)
	releaseAll(slices[:n])
	if n < len(slices) {
		h.slicer.enqueue(func() { h.releaseIncrementally(slices[n:]) })
	}
}
