package api

import (
	"errors"

	"barnabas/core/internal/ioclass"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/tier"
	"barnabas/core/wire"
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
	read.remote, err = r.handlers.options.Tier.Read(tier.NoClient, r.partition, s, from, limit, bytesMax, whole)
	return read, err
}

// readFor is read for a client's fetch.
func (r logReader) readFor(
	request *wire.Request, s *storage.Slice, from, limit record.Offset, bytesMax int, whole bool,
) (logRead, error) {
	if !r.isRemote(from) {
		return r.read(s, from, limit, bytesMax, whole)
	}
	remote, err := r.handlers.options.Tier.Read(request.Connection().ID(), r.partition, s, from, limit, bytesMax, whole)
	return logRead{log: r.partition.Log, from: from, isRemote: true, remote: remote}, err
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

// load reads the local batch that contains the offset into memory, for a client.
func (r logReader) load(offset record.Offset) *task.Pending[task.Done] {
	defer ioclass.Enter(r.handlers.env.Loop, ioclass.Consumer).Leave()
	return r.partition.Log.Load(offset)
}

// readBatch reads the one batch that contains the offset, on the leader. If that needs a load, it
// returns the load instead, after which the caller must call it again.
func (r logReader) readBatch(s *storage.Slice, offset, limit record.Offset, wait tier.WaitLimit) (*task.Pending[task.Done], error) {
	read, err := r.read(s, offset, limit, 0, true)
	switch {
	case errors.Is(err, storage.ErrNotInMemory):
		return r.load(offset), nil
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

// logSearcher is a logReader for the lookups of one request.
type logSearcher struct {
	logReader
	wait tier.WaitLimit
	line *gateLine
}

// findTimestamp is Log.FindTimestamp for both tiers, on the leader.
func (r logSearcher) findTimestamp(timestamp int64, from, limit record.Offset, done searchDone) {
	log := r.partition.Log
	if end := r.remoteEnd(from, limit); end > from {
		r.searchRemote(tier.TimestampQuery{From: from, End: end, Timestamp: timestamp}, func(at storage.TimestampMatch, err error) {
			if err != nil || at.Found {
				done(at, err)
			} else {
				r.findTimestamp(timestamp, end, limit, done)
			}
		})
		return
	}
	search := func() *task.Pending[storage.TimestampMatch] { return log.FindTimestamp(timestamp, from, limit) }
	readAdmitted(r.logReader, r.line, search, func(at storage.TimestampMatch, err error) {
		if r.remoteEnd(from, limit) > from { // the search may have missed what was evicted meanwhile
			r.findTimestamp(timestamp, from, limit, done)
		} else {
			done(at, err)
		}
	})
}

// findMaxTimestamp is Log.FindMaxTimestamp for both tiers, on the leader. The log is searched first:
// it usually has the result, and then no object is downloaded.
func (r logSearcher) findMaxTimestamp(from, limit record.Offset, done searchDone) {
	search := func() *task.Pending[storage.TimestampMatch] { return r.partition.Log.FindMaxTimestamp(from, limit) }
	readAdmitted(r.logReader, r.line, search, func(local storage.TimestampMatch, err error) {
		q := tier.TimestampQuery{From: from, End: r.remoteEnd(from, limit), Timestamp: local.MaxTimestamp, Highest: true}
		if err != nil || q.End <= from {
			done(local, err)
			return
		}
		r.searchRemote(q, func(at storage.TimestampMatch, err error) {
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

func (r logSearcher) searchRemote(q tier.TimestampQuery, done searchDone) {
	r.handlers.env.Loop.Go("find a remote timestamp", func(t *task.Task) {
		done(r.handlers.options.Tier.FindTimestamp(t, r.partition, q, r.wait))
	})
}

// readAdmitted starts a read of the leader's local log once the gate admits it.
func readAdmitted[T any](r logReader, line *gateLine, read func() *task.Pending[T], done func(T, error)) {
	r.handlers.readGate.enter(line, func(leave func()) {
		finish := func(result T, err error) {
			leave()
			done(result, err)
		}
		if r.partition.IsLeader() {
			read().Then(finish)
		} else { // the log may have been dropped during the wait
			finish(*new(T), protocol.ErrNotLeaderOrFollower)
		}
	})
}
