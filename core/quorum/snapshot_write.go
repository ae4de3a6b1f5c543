package quorum

import (
	"errors"
	"fmt"
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// snapshotState tracks a node's snapshots and when the next one is due.
type snapshotState struct {
	retained       []storage.MetadataSnapshot // oldest first; the last one was validated or written by this process
	bytesSinceLast int64                      // applied since the last snapshot
	lastWritten    task.Instant
	maxTimestamp   env.Timestamp // the highest timestamp of the applied records
	writing        bool
	isRequested    bool   // the next snapshot is due regardless of the thresholds
	lastFailure    string // the last logged write error, to avoid repeating it
	cached         cachedSnapshot
	restored       *restoredSnapshot
	stall          metadataStall

	// discardedAtStart is the last snapshot that proved unreadable while the log started at its end.
	// If it was installed, nothing else has the epoch before the log.
	discardedAtStart storage.MetadataSnapshot

	// mayKeepOnlyNewest lets the requested snapshot replace all of the log before it. The log is
	// corrupt, so the fallback for that snapshot is the leader's, as after installSnapshot.
	mayKeepOnlyNewest bool
}

// snapshotRetryInterval returns the backoff after a failed snapshot write. It is short if the
// snapshot was requested, or must replace records that are corrupt or trimmed, because neither the
// next start nor a lagging or damaged node can do without it.
func (q *Quorum) snapshotRetryInterval() time.Duration {
	if q.snapshots.isRequested || q.log.IsCorrupt() || len(q.snapshots.retained) == 0 && q.log.Start() > 0 {
		return time.Second
	}
	return time.Minute
}

// snapshotIfDue starts writing a snapshot if the size or time threshold has been reached.
func (q *Quorum) snapshotIfDue() {
	s, o := &q.snapshots, &q.options
	now := q.env.Loop.Now()
	large := o.SnapshotBytes > 0 && s.bytesSinceLast >= o.SnapshotBytes
	old := o.SnapshotInterval > 0 && s.bytesSinceLast > 0 && now.Sub(s.lastWritten) >= o.SnapshotInterval
	if s.writing || !large && !old && !s.isRequested || q.isShutDown() ||
		s.lastFailure != "" && now.Sub(s.lastWritten) < q.snapshotRetryInterval() {
		return
	}
	s.writing, s.isRequested = true, false
	q.env.Loop.Go("write a metadata snapshot", func(t *task.Task) {
		err := q.writeSnapshot(t)
		s.writing = false
		if err == nil || errors.Is(err, storage.ErrStopping) || q.isShutDown() {
			s.lastFailure = ""
			return
		}
		if s.lastFailure != err.Error() {
			s.lastFailure = err.Error()
			event.QuorumSnapshotNotWritten.Logf(q.env.Log,
				"cannot write a metadata snapshot; keeping the log and retrying later: %s", s.lastFailure)
		}
	})
}

// requestSnapshot writes a snapshot unless one covers the applied records below end.
func (q *Quorum) requestSnapshot(end record.Offset) {
	if s := &q.snapshots; !s.writing && q.newestSnapshotEnd() < end {
		s.isRequested = true
		q.snapshotIfDue()
	}
}

// newestSnapshotEnd returns the end offset of the newest snapshot, or 0.
func (q *Quorum) newestSnapshotEnd() record.Offset {
	if n := len(q.snapshots.retained); n > 0 {
		return q.snapshots.retained[n-1].End
	}
	return 0
}

// writeSnapshot writes the committed state to a snapshot and trims the log.
func (q *Quorum) writeSnapshot(t *task.Task) error {
	s := &q.snapshots
	mayKeepOnlyNewest := s.mayKeepOnlyNewest
	s.mayKeepOnlyNewest = false
	records, ok := q.machine.Records()
	if !ok {
		return nil // a metadata transaction is open, and will end soon
	}
	name := storage.MetadataSnapshot{End: q.applied, Epoch: q.epochBefore(q.applied)}
	bytes := s.bytesSinceLast
	s.bytesSinceLast, s.lastWritten = 0, q.env.Loop.Now()
	p, err := q.encodeSnapshot(t, name, records)
	if err == nil {
		err = q.log.WriteSnapshot(t, name, p)
	}
	if err != nil {
		s.bytesSinceLast += bytes
		return err
	}
	if mayKeepOnlyNewest && q.newestSnapshotEnd() == name.End {
		return q.trimLog(t, 1)
	}
	if n := len(s.retained); n > 0 && s.retained[n-1].End >= name.End {
		return nil // a leader's snapshot was installed in the meantime
	}
	s.retained = append(s.retained, name)
	if mutant.On(mutant.OnlyNewestSnapshotKept) {
		return q.trimLog(t, 1)
	}
	return q.trimLog(t, 2) // so that corruption of the newest loses nothing
}

// trimLog advances the log start to the end of the oldest of the count newest snapshots.
func (q *Quorum) trimLog(t *task.Task, count int) error {
	if len(q.snapshots.retained) < count {
		return nil
	}
	if err := q.log.AwaitDirCheckpointed(t); err != nil {
		return err
	}
	kept := q.snapshots.retained
	if len(kept) < count {
		return nil // changed during the wait
	}
	kept = kept[len(kept)-count:]
	assert.AtMost(kept[0].End, q.applied, LogName, "only applied records may be deleted")
	q.snapshots.retained = kept
	if kept[0].End > q.log.Start() {
		q.persistVoters()
		q.log.AdvanceStart(kept[0].End)
	}
	return q.log.DeleteSnapshots(t, kept[0].End)
}

// epochBefore returns the leader epoch of the record before an offset. Requires: the log contains
// that record or starts at the offset.
func (q *Quorum) epochBefore(offset record.Offset) record.LeaderEpoch {
	if offset == q.log.Start() {
		return raftLog{q}.EpochBeforeStart()
	}
	return q.log.Epochs().At(offset - 1)
}

// encodeSnapshot returns the contents of a snapshot file: a header with the quorum's control
// records, the metadata records, and a footer. It encodes one batch per step (rule T2).
func (q *Quorum) encodeSnapshot(t *task.Task, name storage.MetadataSnapshot, records []protocol.Record) ([]byte, error) {
	now := int64(q.env.Clock.Wall())
	header := &protocol.SnapshotHeaderRecord{LastContainedLogTimestamp: int64(q.snapshots.maxTimestamp)}
	p, next, err := appendControls(nil, 0, name.Epoch, now, append([]protocol.Message{header}, q.voterHistory.at(name.End).controlRecords()...))
	if err != nil {
		return nil, err
	}
	for batchBytes := q.env.Knobs.Of(simhook.KnobSnapshotBatch); len(records) > 0; {
		b, count, size := record.NewBuilder(p, 0, name.Epoch), 0, 0
		for ; count < len(records) && size < batchBytes; count++ {
			value, err := protocol.AppendRecord(nil, records[count])
			if err != nil {
				return nil, fmt.Errorf("metadata record %d: %w", records[count].Message.APIKey(), err)
			}
			b.Append(now, nil, value)
			size += len(value)
		}
		p = b.Finish(next)
		next += record.Offset(count)
		records = records[count:]
		t.Yield()
	}
	p, _, err = appendControls(p, next, name.Epoch, now, []protocol.Message{&protocol.SnapshotFooterRecord{}})
	return p, err
}

// appendControls appends a batch of control records to p, and also returns the next offset.
func appendControls(
	p []byte, base record.Offset, epoch record.LeaderEpoch, now int64, messages []protocol.Message,
) ([]byte, record.Offset, error) {
	b := record.NewBuilder(p, record.ControlBatch, epoch)
	for _, m := range messages {
		value, err := protocol.AppendControl(nil, m, 0)
		if err != nil {
			return nil, 0, err
		}
		b.Append(now, protocol.AppendControlKey(nil, m.APIKey()), value)
	}
	return b.Finish(base), base + record.Offset(len(messages)), nil
}
