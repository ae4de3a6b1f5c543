package api

import (
	"errors"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// timestampSearch finds, within one batch, the first record at or after a timestamp. It also tracks
// the first record with the highest timestamp.
type timestampSearch struct {
	logStart  record.Offset // records below it are deleted
	timestamp int64
	onMiss    func() // called if no record matches
	// The result.
	found          bool
	offset         record.Offset
	foundTimestamp int64
	err            error
	// The first undeleted record with the highest timestamp. maxTimestamp is -1 if no record has
	// one.
	maxOffset    record.Offset
	maxTimestamp int64
	maxEpoch     int32
}

func (l *listOffsetsOp) searcher(p *replica.Partition) logSearcher {
	return logSearcher{logReader{l.handlers, p}, l.wait, &l.line}
}

// findByTimestamp finds the first record at or after the timestamp, among the batches with offsets
// in [from, limit).
func (l *listOffsetsOp) findByTimestamp(p *replica.Partition, timestamp int64, from, limit record.Offset,
	row *protocol.ListOffsetsPartitionResponse,
) {
	l.pending++
	l.searcher(p).findTimestamp(timestamp, from, limit, func(at storage.TimestampMatch, err error) {
		if mutant.On(mutant.UnreadHasNoTime) && err != nil {
			at.Found, err = false, nil
		}
		readable := l.readableEnd(p)
		if mutant.On(mutant.TimestampAboveLSO) {
			readable = p.VisibleEnd()
		}
		switch {
		case err != nil:
			setSearchError(p, row, err)
		case at.Found && at.End > p.VisibleEnd():
			l.setNotAvailable(row) // consumers may have seen it under the previous leader
		case at.Found && firstUndeleted(p, at) >= readable: // the match is not visible to this client
		case at.Found:
			// The matching record may be below the log start offset. The search then continues with
			// the later batches.
			missed := func() { l.findByTimestamp(p, timestamp, at.End, limit, row) }
			l.loadAndSearch(p, at, row, &timestampSearch{timestamp: timestamp, onMiss: missed})
		}
		l.finish()
	})
}

// findMaxTimestamp finds the first record with the highest timestamp, among the batches that end in
// (from, limit]. That record may be below the log start offset. In that case the best remaining
// record of its batch is passed on as before, and compared with the result for the later batches.
func (l *listOffsetsOp) findMaxTimestamp(p *replica.Partition, from, limit record.Offset, before *timestampSearch, row *protocol.ListOffsetsPartitionResponse) {
	l.pending++
	l.searcher(p).findMaxTimestamp(from, limit, func(at storage.TimestampMatch, err error) {
		found := at.Found && (before == nil || at.MaxTimestamp > before.maxTimestamp)
		switch {
		case err != nil:
			setSearchError(p, row, err)
		case found && at.End > p.VisibleEnd():
			l.setNotAvailable(row) // consumers may have seen the record under the previous leader
		case found && firstUndeleted(p, at) >= l.readableEnd(p):
		case found:
			s := &timestampSearch{timestamp: at.MaxTimestamp, maxTimestamp: -1}
			s.onMiss = func() {
				s.maxEpoch = int32(at.Epoch)
				l.findMaxTimestamp(p, at.End, limit, s, row)
			}
			l.loadAndSearch(p, at, row, s)
		case before != nil && before.maxTimestamp >= 0:
			row.Offset, row.Timestamp, row.LeaderEpoch = int64(before.maxOffset), before.maxTimestamp, before.maxEpoch
		}
		l.finish()
	})
}

// firstUndeleted returns the first offset of the matching batch that is still in the log. After
// DeleteRecords, the log start offset and the last stable offset can lie inside a batch.
func firstUndeleted(p *replica.Partition, at storage.TimestampMatch) record.Offset {
	return max(at.Base, p.Log.Start())
}

// setSearchError reports a search that has failed. A reassignment drops the log under the search,
// which is no failure of the disk.
func setSearchError(p *replica.Partition, row *protocol.ListOffsetsPartitionResponse, err error) {
	switch {
	case !p.IsLeader() || errors.Is(err, protocol.ErrNotLeaderOrFollower):
		row.ErrorCode = protocol.ErrNotLeaderOrFollower
	case errors.Is(err, protocol.ErrRequestTimedOut):
		row.ErrorCode = protocol.ErrRequestTimedOut
	default:
		row.ErrorCode = protocol.ErrKafkaStorageError
	}
}

// loadAndSearch searches a batch once the gate admits it.
func (l *listOffsetsOp) loadAndSearch(p *replica.Partition, at storage.TimestampMatch, row *protocol.ListOffsetsPartitionResponse, s *timestampSearch) {
	l.pending++
	l.handlers.readGate.enter(&l.line, func(leave func()) { l.searchAdmitted(p, at, row, s, leave) })
}

// searchAdmitted loads the batch if necessary, searches it, and then calls leave and finish.
func (l *listOffsetsOp) searchAdmitted(
	p *replica.Partition, at storage.TimestampMatch, row *protocol.ListOffsetsPartitionResponse, s *timestampSearch, leave func(),
) {
	done := func() {
		leave()
		l.finish()
	}
	if !p.IsLeader() { // the log may have been truncated or dropped in the meantime
		row.ErrorCode = protocol.ErrNotLeaderOrFollower
		done()
		return
	}
	s.logStart = p.Log.Start()
	if s.logStart >= at.End { // the batch was deleted in the meantime
		s.onMiss()
		done()
		return
	}
	slice, reader, offset := &storage.Slice{}, logReader{l.handlers, p}, max(at.Base, s.logStart)
	switch load, err := reader.readBatch(slice, offset, at.End, l.wait); {
	case load != nil:
		if reader.isRemote(offset) { // the remote cache admits its own loads
			leave()
		}
		load.Then(func(_ task.Done, err error) {
			if mutant.On(mutant.UnreadHasNoTime) && err != nil {
				done()
				return
			}
			if err != nil {
				setSearchError(p, row, err)
				done()
			} else {
				l.searchAdmitted(p, at, row, s, leave)
			}
		})
	case err != nil:
		row.ErrorCode, _ = errorCode(err)
		done()
	case len(slice.Parts) == 0: // the log was truncated in the meantime
		l.setNotAvailable(row)
		done()
	default:
		l.searchSlice(slice, s, int32(at.Epoch), row, done)
	}
}

// searchSlice searches the slice's batch, releases the slice and calls done. A batch that must be
// decompressed is searched off the event loop.
func (l *listOffsetsOp) searchSlice(
	slice *storage.Slice, s *timestampSearch, epoch int32, row *protocol.ListOffsetsPartitionResponse, done func(),
) {
	batch := slice.Parts[0]
	finish := func() {
		slice.Release()
		switch {
		case s.err != nil:
			row.ErrorCode = protocol.ErrKafkaStorageError
		case s.found:
			row.Offset, row.Timestamp, row.LeaderEpoch = int64(s.offset), s.foundTimestamp, epoch
		default:
			s.onMiss()
		}
		done()
	}
	h, err := record.ParseHeader(batch)
	if err != nil {
		s.err = err
		finish()
		return
	}
	if h.Attributes.Codec() == 0 || hasUniformTimestamp(&h) {
		var w workerScratch
		s.scanBatch(&w, batch, &h)
		finish()
		return
	}
	handlers := l.handlers
	handlers.env.Work.Do(func(worker int) {
		s.scanBatch(&handlers.scratch[worker], batch, &h)
	}).Then(func(task.Done, error) { finish() })
}

// errFound stops the scan at the first match.
var errFound = errors.New("found")

// hasUniformTimestamp reports whether every offset of the batch has a record with the same
// timestamp: it uses LogAppendTime, and compaction has removed no record.
func hasUniformTimestamp(h *record.Header) bool {
	if mutant.On(mutant.TimeOfProducerFound) {
		return false
	}
	return h.Attributes.IsLogAppendTime() && record.Offset(h.Count) == h.EndOffset()-h.BaseOffset
}

// scanBatch searches one batch. It touches no shared state, so it may run off the event loop.
func (s *timestampSearch) scanBatch(w *workerScratch, batch []byte, h *record.Header) {
	if hasUniformTimestamp(h) {
		s.found, s.offset, s.foundTimestamp = true, max(h.BaseOffset, s.logStart), h.MaxTimestamp
		return
	}
	visit := func(_ int32, r record.Summary) error {
		offset, at := h.BaseOffset+record.Offset(r.OffsetDelta), h.BaseTimestamp+r.TimestampDelta
		if h.Attributes.IsLogAppendTime() {
			at = h.MaxTimestamp
		}
		if mutant.On(mutant.TimeOfProducerFound) {
			at = h.BaseTimestamp + r.TimestampDelta
		}
		if offset >= s.logStart && at > s.maxTimestamp {
			s.maxOffset, s.maxTimestamp = offset, at
		}
		isDeleted := offset < s.logStart
		if mutant.On(mutant.DeletedRecordFound) {
			isDeleted = offset < s.logStart-1
		}
		if at < s.timestamp || isDeleted {
			return nil
		}
		s.found, s.offset, s.foundTimestamp = true, offset, at
		return errFound
	}
	err := w.scan(batch, h, visit)
	if !errors.Is(err, errFound) {
		s.err = err
	}
}
