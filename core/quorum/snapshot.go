package quorum

import (
	"errors"
	"fmt"
	"slices"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// Every node writes a snapshot of its metadata now and then, in Apache Kafka's form (KIP-630), and drops the log below the snapshot
// before it. A start goes on from the newest one that is whole, and who lacks what a leader has dropped takes the leader's snapshot.
//
// All metadata would be lost in these ways:
//
//   - The snapshot is not durable. After a failed sync no later one proves anything (rule S15), so only a snapshot that the present
//     process has made without an error allows a cut.
//   - The log's folder is not vouched for. A start whose checkpoint does not call the folder durable makes it anew, and removes what is
//     in it. So both checkpoints must say so first (storage.Log.AwaitDirCheckpointed).
//   - The snapshot rots. The one before it is kept, and the log from there on.
//   - The cut is inside a metadata transaction, or above what is committed.

// Snapshot is the metadata that the records below End add up to, as batches of records of the same types.
type Snapshot struct {
	End     record.Offset
	Batches [][]byte // control batches too: they name the voters
}

// errCorruptSnapshot is a snapshot that is not whole.
var errCorruptSnapshot = errors.New("the snapshot is damaged")

// The types of a snapshot's first and last control record.
const (
	controlSnapshotHeader = 3
	controlSnapshotFooter = 4
)

// restoreSnapshot has the state machine begin with the newest usable snapshot, and returns where the replay goes on: at the log's
// start if there is none. Errors: the log's start needs one; the disk's.
func (q *Quorum) restoreSnapshot(t *task.Task) (record.Offset, error) {
	names, err := q.log.Snapshots(t)
	if err != nil {
		return 0, err
	}
	var corruption error
	for i, name := range names {
		if name.End < q.log.Start() {
			break // what lies between it and the log is gone
		}
		p, err := q.log.ReadSnapshot(t, name)
		if err != nil && !errors.Is(err, env.ErrIO) {
			return 0, err
		}
		s := Snapshot{}
		if err == nil {
			s, err = parseSnapshot(name, p)
		}
		if err != nil {
			corruption = fmt.Errorf("%s/%s: %w", LogName, name, err)
			q.logLine(corruption.Error() + "; what it had is taken from older files")
			continue
		}
		if err := q.loadSnapshot(s); err != nil {
			return 0, fmt.Errorf("%s/%s: %w", LogName, name, err)
		}
		q.snapshots.retained = slices.DeleteFunc(slices.Clone(names[i:]), func(s storage.MetadataSnapshot) bool { return s.End < q.log.Start() })
		slices.Reverse(q.snapshots.retained)
		return s.End, nil
	}
	if q.log.Start() > 0 && corruption == nil {
		corruption = errors.New("no snapshot reaches there")
	}
	if q.log.Start() > 0 {
		return 0, fmt.Errorf("the metadata log begins at offset %d: %w", q.log.Start(), corruption)
	}
	return 0, nil
}

// loadSnapshot gives the state machine a snapshot. Before kraft.version=1 it does not say who votes. Then voters don't change, and what the log or
// the journal said before goes on.
func (q *Quorum) loadSnapshot(s Snapshot) error {
	var history voterHistory
	for _, batch := range s.Batches {
		h, err := record.ParseHeader(batch)
		if err == nil {
			_, err = history.applyBatch(batch, &h, s.End)
		}
		if err != nil {
			return err
		}
	}
	e := history.current()
	if before := q.voterHistory.current(); e.record == nil && !before.fromConfig {
		e.ids = before.ids
	}
	e.end = s.End
	q.voterHistory = voterHistory{e}
	return q.machine.Restored(s)
}

// logLine tells the operator. Who only examines a folder has nobody to tell.
func (q *Quorum) logLine(line string) {
	if q.env.Talk != nil {
		q.env.Talk.Say(line)
	}
}

// parseSnapshot takes a snapshot's file apart and checks that it is whole: every batch by its checksum, one after the other
// without a gap, from a header to a footer. Errors: errCorruptSnapshot.
func parseSnapshot(name storage.MetadataSnapshot, p []byte) (s Snapshot, err error) {
	s.End = name.End
	var kinds []int16
	for next := record.Offset(0); len(p) > 0; {
		h, err := record.Check(p)
		if err != nil {
			return s, fmt.Errorf("%w: %w", errCorruptSnapshot, err)
		}
		if h.BaseOffset != next {
			return s, fmt.Errorf("%w: a batch has offset %d, not %d", errCorruptSnapshot, h.BaseOffset, next)
		}
		batch := p[:h.Length:h.Length]
		s.Batches = append(s.Batches, batch)
		kind := []int16{-1}
		if h.Attributes.IsControl() {
			if kind, err = controlTypes(batch, &h); err != nil {
				return s, fmt.Errorf("%w: %w", errCorruptSnapshot, err)
			}
		}
		kinds = append(kinds, kind...)
		p, next = p[h.Length:], h.EndOffset()
	}
	if n := len(kinds); n < 2 || kinds[0] != controlSnapshotHeader || kinds[n-1] != controlSnapshotFooter {
		return s, fmt.Errorf("%w: it does not go from a header to a footer", errCorruptSnapshot)
	}
	return s, nil
}

// controlTypes returns the types of the batch's control records.
func controlTypes(batch []byte, h *record.Header) (kinds []int16, err error) {
	err = record.Walk(batch[record.HeaderBytes:h.Length], h.Count, func(r *record.Record) error {
		kind, err := protocol.ControlType(r.Key)
		kinds = append(kinds, kind)
		return err
	})
	return kinds, err
}
