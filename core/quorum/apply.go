package quorum

import (
	"errors"
	"fmt"
	"math"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// replay applies the whole log to the state machine. It is for a sole voter, whose whole log is
// committed.
func (q *Quorum) replay(t *task.Task) error { return q.replayBelow(t, math.MaxInt64) }

// replayBelow applies the part of the log that is below limit.
func (q *Quorum) replayBelow(t *task.Task, limit record.Offset) error {
	for q.applied < min(limit, q.log.End()) {
		err := q.applyNextBatches(min(limit, q.log.End()))
		if errors.Is(err, storage.ErrNotInMemory) {
			_, err = q.log.Load(q.applied).Wait(t)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// applyNextBatches applies the next batches below limit to the state machine, at most
// KnobCommitted bytes of them. Errors: storage.ErrNotInMemory, disk errors, and batches that fail
// to apply.
func (q *Quorum) applyNextBatches(limit record.Offset) error {
	slice := &storage.Slice{}
	if err := q.log.Read(slice, max(q.applied, q.log.Start()), limit, q.env.Knobs.Of(simhook.KnobCommitted), true); err != nil {
		return err
	}
	defer slice.Release()
	if slice.End <= q.applied {
		return fmt.Errorf("%s: %w at offset %d", LogName, errLogGap, q.applied)
	}
	for batch := range slice.Batches {
		h, err := record.Check(batch)
		if err == nil {
			err = q.machine.Committed(batch)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", LogName, err)
		}
		q.snapshots.bytesSinceLast += int64(h.Length)
		q.snapshots.maxTimestamp = max(q.snapshots.maxTimestamp, env.Timestamp(h.MaxTimestamp))
	}
	q.applied = slice.End
	return nil
}

// applyCommitted applies newly committed records and completes the appends that wait for them.
func (q *Quorum) applyCommitted() {
	if q.applying || q.failed != nil {
		return
	}
	q.applying = true
	committed := q.node.Committed()
	q.log.AdvanceHighWatermark(committed)
	for q.applied < committed && !q.isApplyBlocked() { // runRepair resumes it
		err := q.applyNextBatches(committed)
		if errors.Is(err, storage.ErrNotInMemory) {
			q.log.Load(q.applied).Then(func(_ task.Done, err error) { q.resumeApply(err) })
			return
		}
		if err != nil {
			q.resumeApply(err)
			return
		}
	}
	q.applying = false
	q.voterHistory.discardBefore(q.applied)
	q.completePendingCommits()
	q.snapshotIfDue()
}

// resumeApply continues applyCommitted after a disk read.
func (q *Quorum) resumeApply(err error) {
	q.applying = false
	if err != nil && !q.isApplyBlocked() {
		q.Fail(err)
		q.env.Fail(err)
		return
	}
	q.applyCommitted()
}

// completePendingCommits completes the appends whose records have been applied.
func (q *Quorum) completePendingCommits() {
	if !q.isActiveLeader && q.node.IsEstablished() && q.applied > q.node.EpochStart() {
		q.isActiveLeader, q.registration.wasVoter = true, true
		q.machine.BecameLeader()
		q.joined.Raise()
	}
	for len(q.pendingCommits) > 0 && q.pendingCommits[0].end <= q.applied {
		w := q.pendingCommits[0]
		q.pendingCommits = q.pendingCommits[1:]
		w.done(nil)
	}
}
