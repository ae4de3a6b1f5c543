package quorum

import (
	"errors"
	"fmt"

	"barnabas/core/env"
	"barnabas/core/internal/damage"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// Unreadable metadata may name other voters, so a node neither votes nor fetches until it is
// repaired. The repair needs no leader, because there may be none until this node votes.

// unreadableError reports that the metadata below end is incomplete.
type unreadableError struct {
	error
	end record.Offset
}

func (e *unreadableError) Unwrap() error { return e.error }

// loadAndRepair is load, repeated until the metadata is repaired. Errors: as for Open.
func (q *Quorum) loadAndRepair(t *task.Task) error {
	err := q.load(t)
	for unreadable := (*unreadableError)(nil); errors.As(err, &unreadable); {
		err = q.awaitRepair(t, unreadable)
	}
	q.snapshots.restored = nil
	return err
}

// awaitRepair returns the result of load once the unreadable metadata has been replaced or has become
// readable, or why that cannot happen.
func (q *Quorum) awaitRepair(t *task.Task, unreadable *unreadableError) error {
	// The unreadable metadata may be the only place that names the other voters.
	hopeless := fmt.Errorf("%w; this node knows no other voter to repair the metadata from. If the cluster has "+
		"others, list them in controller.quorum.voters. Otherwise restore the data directory from a backup, or %s",
		unreadable.error, recoveryAdvice)
	hopeless = damage.Mark(damage.Metadata, hopeless)
	if len(q.donorAddresses()) == 0 {
		if !q.log.IsCorrupt() {
			return hopeless
		}
		if err := q.repairRanges(t); err != nil { // read errors may have passed (rule S12)
			return hopeless
		}
		return q.load(t)
	}
	if notify := q.options.OnRepair; notify != nil {
		notify()
	}
	logAt := q.env.Loop.Now().Add(noLeaderFirstWarning)
	for backoff := fetchBackoff; q.directory.Failure() == nil; backoff = min(2*backoff, maxRepairBackoff) {
		err := q.repairOnce(t, unreadable.end)
		switch {
		case q.directory.IsStopping():
			t.Sleep(task.Never) // a start that is interrupted does not fail
		case err == nil:
			return q.load(t)
		case q.IsSoleVoter():
			return hopeless
		case q.env.Loop.Now() >= logAt:
			logAt = q.env.Loop.Now().Add(noLeaderWarningInterval)
			q.logAwaitingRepair(unreadable, err)
		}
		t.Sleep(q.env.Loop.Now().Add(backoff))
		// A read error may be transient, and there may be no leader until this node votes.
		if errors.Is(unreadable, env.ErrIO) && !q.directory.IsStopping() {
			if err := q.load(t); !errors.As(err, &unreadable) {
				return err
			}
		}
	}
	return q.directory.Failure()
}

// repairOnce tries to repair the ranges, and then to store a snapshot that replaces the log below end,
// or at least one corrupt record of it.
func (q *Quorum) repairOnce(t *task.Task, end record.Offset) error {
	reason := errNoDonorSnapshot
	if q.log.IsCorrupt() {
		// Ranges that remain below the restored snapshot do not prevent the start.
		wasCorrupt := q.corruptEnd() > q.applied
		if reason = q.repairRanges(t); reason == nil || wasCorrupt && q.corruptEnd() <= q.applied {
			return nil
		}
		// Without a leader, a donor may be unable to write a newer snapshot. Its log has the rest.
		end = min(end, max(q.nextCorruptOffset()+1, q.log.Start()))
	}
	s, err := q.fetchDonorSnapshot(t, reason, func(name storage.MetadataSnapshot) bool {
		return q.replacesLogBelow(name, end)
	})
	if err != nil {
		return err
	}
	if q.isLogBehindSnapshot(s.name) {
		if err := q.setAsideFrom(t, s.name.End); err != nil {
			return err
		}
	}
	if err := q.storeDonorSnapshot(t, s); err != nil {
		return err
	}
	if !q.isLogBehindSnapshot(s.name) { // otherwise load resets the log
		q.log.AdvanceStart(s.name.End)
	}
	q.logRepairedBy(s)
	return nil
}

// corruptEnd returns the end of the last corrupt range, or 0.
func (q *Quorum) corruptEnd() record.Offset {
	if ranges := q.log.CorruptRanges(); len(ranges) > 0 {
		return ranges[len(ranges)-1][1]
	}
	return 0
}

// nextCorruptOffset returns the first corrupt offset that is not applied, or the log end offset.
func (q *Quorum) nextCorruptOffset() record.Offset {
	for _, r := range q.log.CorruptRanges() {
		if r[1] > q.applied {
			return max(r[0], q.applied)
		}
	}
	return q.log.End()
}

// replacesLogBelow reports whether the snapshot makes the records below end unnecessary. It either
// covers them, or proves that they were never committed. A stale node's does neither.
func (q *Quorum) replacesLogBelow(name storage.MetadataSnapshot, end record.Offset) bool {
	if q.isLogBehindSnapshot(name) {
		return name.End >= q.log.KnownHighWatermark() && name.End > q.applied
	}
	return end <= name.End && name.End <= q.log.End() && (name.End == q.log.Start() || q.epochBefore(name.End) == name.Epoch)
}
