package api

import (
	"errors"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/tier"
)

// logReader reads a replica's records, from the object store below the local start offset and from
// the log otherwise. The boundary may move during any wait, so each call chooses again.
type logReader struct {
	handlers  *Handlers
	partition *replica.Partition
}

func (r logReader) isRemote(offset record.Offset) bool {
	return r.partition.Log.Start() <= offset && offset < r.partition.Log.LocalStart()
}

// logRead describes the result of one read. It is valid within the step of the read.
type logRead struct {
	log      *storage.Log
	from     record.Offset
	isRemote bool
	remote   tier.Read
}

// read is Log.Read for both tiers. It may also return tier.ErrPending.
func (r logReader) read(s *storage.Slice, from, limit record.Offset, bytesMax int, whole bool) (logRead, error) {
	read := logRead{log: r.partition.Log, from: from, isRemote: r.isRemote(from)}
	if !read.isRemote {
		return read, read.log.Read(s, from, limit, bytesMax, whole)
	}
	var err error
	read.remote, err = r.handlers.options.Tier.Read(r.partition, s, from, limit, bytesMax, whole)
	return read, err
}

// abortedBelow returns the aborted transactions of the batches that were read, up to end.
func (r *logRead) abortedBelow(end record.Offset) []storage.AbortedTransaction {
	isRemote := r.isRemote
	if mutant.On(mutant.AbortsOfLocalLog) {
		isRemote = false
	}
	if isRemote {
		return r.remote.Aborted
	}
	return r.log.AbortedIn(r.from, end)
}

// isStoreFailure reports whether the read's error comes from the object store. Such an error never
// completes a fetch early, or its client would retry in a tight loop.
func (r *logRead) isStoreFailure(err error) bool {
	return r.isRemote && errors.Is(err, protocol.ErrKafkaStorageError)
}

// readBatch reads the one batch that contains the offset, on the leader. If that needs a load, it
// returns the load instead, after which the caller must call it again.
func (r logReader) readBatch(s *storage.Slice, offset, limit record.Offset, wait tier.WaitLimit) (*task.Pending[task.Done], error) {
	read, err := r.read(s, offset, limit, 0, true)
	switch {
	case errors.Is(err, storage.ErrNotInMemory):
		return r.partition.Log.Load(offset), nil
	case errors.Is(err, tier.ErrPending):
		done := task.NewPending[task.Done](r.handlers.env.Loop)
		r.handlers.env.Loop.Go("load a remote batch", func(t *task.Task) {
			done.Complete(task.Done{}, r.handlers.options.Tier.Load(t, r.partition, offset, wait))
		})
		return done, nil
	}
	read.remote.Release()
	return nil, err
}

// searchDone receives the result of a search.
type searchDone func(storage.TimestampMatch, error)

// findTimestamp is Log.FindTimestamp for both tiers, on the leader.
func (r logReader) findTimestamp(timestamp int64, from, limit record.Offset, wait tier.WaitLimit, done searchDone) {
	log := r.partition.Log
	if end := r.remoteEnd(from, limit); end > from {
		r.searchRemote(tier.TimestampQuery{From: from, End: end, Timestamp: timestamp}, wait, func(at storage.TimestampMatch, err error) {
			if err != nil || at.Found {
				done(at, err)
			} else {
				r.findTimestamp(timestamp, end, limit, wait, done)
			}
		})
		return
	}
	log.FindTimestamp(timestamp, from, limit).Then(func(at storage.TimestampMatch, err error) {
		if r.remoteEnd(from, limit) > from { // the search may have missed what was evicted meanwhile
			r.findTimestamp(timestamp, from, limit, wait, done)
		} else {
			done(at, err)
		}
	})
}

// findMaxTimestamp is Log.FindMaxTimestamp for both tiers, on the leader. The log is searched first:
// it usually has the result, and then no object is downloaded.
func (r logReader) findMaxTimestamp(from, limit record.Offset, wait tier.WaitLimit, done searchDone) {
	r.partition.Log.FindMaxTimestamp(from, limit).Then(func(local storage.TimestampMatch, err error) {
		q := tier.TimestampQuery{From: from, End: r.remoteEnd(from, limit), Timestamp: local.MaxTimestamp, Highest: true}
		if err != nil || q.End <= from {
			done(local, err)
			return
		}
		r.searchRemote(q, wait, func(at storage.TimestampMatch, err error) {
			if !at.Found {
				at = local
			}
			done(at, err)
		})
	})
}

// remoteEnd returns the end of the remote offsets in [from, limit), or from if there are none.
func (r logReader) remoteEnd(from, limit record.Offset) record.Offset {
	log := r.partition.Log
	if mutant.On(mutant.SearchesLocalOnly) {
		return from
	}
	if end := min(log.LocalStart(), limit); end > max(from, log.Start()) {
		return end
	}
	return from
}

func (r logReader) searchRemote(q tier.TimestampQuery, wait tier.WaitLimit, done searchDone) {
	r.handlers.env.Loop.Go("find a remote timestamp", func(t *task.Task) {
		done(r.handlers.options.Tier.FindTimestamp(t, r.partition, q, wait))
	})
}
