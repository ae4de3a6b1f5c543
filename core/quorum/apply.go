package quorum

import (
	"errors"
	"fmt"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// replay gives everything in the log to the state machine: where this node is the only voter, all of it is committed.
func (q *Quorum) replay(t *task.Task) error {
	for q.applied < q.log.End() {
		err := q.give(q.log.End())
		if errors.Is(err, storage.ErrNotInMemory) {
			_, err = q.log.Load(q.applied).Wait(t)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// give gives the state machine what is next in the log, up to the limit, and not much at once: others work in between.
// Errors: storage.ErrNotInMemory; the disk's; a batch that does not fit.
func (q *Quorum) give(limit record.Offset) error {
	slice := &storage.Slice{}
	if err := q.log.Read(slice, max(q.applied, q.log.Start()), limit, q.env.Limits.Of(env.LimitCommitted), true); err != nil {
		return err
	}
	defer slice.Release()
	if slice.End <= q.applied {
		return fmt.Errorf("%s: %w at offset %d", LogName, errHole, q.applied)
	}
	for batch := range slice.Batches {
		h, err := record.Check(batch)
		if err == nil {
			err = q.machine.Committed(batch)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", LogName, err)
		}
		q.snapshots.bytes += int64(h.Length)
		q.snapshots.newest = max(q.snapshots.newest, env.Timestamp(h.MaxTimestamp))
	}
	q.applied = slice.End
	return nil
}

// apply gives the state machine what was committed, and ends what waited for that.
func (q *Quorum) apply() {
	if q.applying || q.failed != nil {
		return
	}
	q.applying = true
	committed := q.node.Committed()
	q.log.Settle(committed)
	for q.applied < committed {
		err := q.give(committed)
		if errors.Is(err, storage.ErrNotInMemory) {
			q.log.Load(q.applied).Then(func(_ task.Done, err error) { q.applyOn(err) })
			return
		}
		if err != nil {
			q.applyOn(err)
			return
		}
	}
	q.applying = false
	q.constitution.settle(q.applied)
	q.endWaits()
	q.snapshotIfDue()
}

// applyOn goes on with apply after something was loaded.
func (q *Quorum) applyOn(err error) {
	q.applying = false
	if err != nil {
		q.Fail(err)
		q.env.Talk.Fail(err)
		return
	}
	q.apply()
}

// endWaits tells those who waited for what the state machine now has.
func (q *Quorum) endWaits() {
	if !q.leads && q.node.IsEstablished() && q.applied > q.node.EpochStart() {
		q.leads = true
		q.machine.Leads()
		q.joined.Raise()
	}
	for len(q.waiting) > 0 && q.waiting[0].end <= q.applied {
		w := q.waiting[0]
		q.waiting = q.waiting[1:]
		w.done(nil)
	}
}
