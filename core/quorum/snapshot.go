package quorum

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// Every node periodically writes a metadata snapshot in Apache Kafka's format (KIP-630), and trims
// the log up to the previous snapshot. Startup restores the newest intact snapshot. A node that
// lacks records that the leader has trimmed installs the leader's snapshot.
//
// Each of these hazards would lose all metadata:
//
//   - The snapshot is not durable. After a failed sync, later syncs prove nothing (rule S15), so
//     only a snapshot that this process wrote without an error allows trimming.
//   - The log's directory is not checkpointed. Startup recreates, and so empties, a directory that
//     the checkpoint does not list as durable. Both checkpoints must list it first
//     (storage.Log.AwaitDirCheckpointed).
//   - The snapshot becomes corrupt. The previous snapshot and the log since then are retained.
//   - The log is trimmed inside a metadata transaction, or above the high watermark.

// Snapshot is the metadata state that results from the records below End, as batches of metadata
// records.
type Snapshot struct {
	End     record.Offset
	Batches [][]byte // includes the control batches, which name the voters
}

// errCorruptSnapshot is returned for a truncated or corrupt snapshot.
var errCorruptSnapshot = errors.New("the snapshot is corrupt")

// The types of a snapshot's first and last control record.
const (
	controlSnapshotHeader = 3
	controlSnapshotFooter = 4
)

// restoredSnapshot is the snapshot that Open has passed to the state machine, which cannot go back
// to an earlier offset. It stays in memory until Open has loaded the metadata, so that loading again
// after a repair does not depend on its file.
type restoredSnapshot struct {
	name  storage.MetadataSnapshot
	bytes []byte
}

// listSnapshots returns the snapshots on disk and the restored one, newest first.
func (q *Quorum) listSnapshots(t *task.Task) ([]storage.MetadataSnapshot, error) {
	names, err := q.log.Snapshots(t)
	if r := q.snapshots.restored; r != nil && !slices.Contains(names, r.name) {
		names = append(names, r.name)
		slices.SortStableFunc(names, func(a, b storage.MetadataSnapshot) int { return cmp.Compare(b.End, a.End) })
	}
	return names, err
}

// readSnapshot returns the contents of a snapshot that listSnapshots has returned.
func (q *Quorum) readSnapshot(t *task.Task, name storage.MetadataSnapshot) ([]byte, error) {
	if r := q.snapshots.restored; r != nil && r.name == name {
		return r.bytes, nil
	}
	return q.log.ReadSnapshot(t, name)
}

// restoreSnapshot loads the newest usable snapshot and returns the offset at which replay
// continues, which is 0 if there is none. Errors: the log is trimmed and no snapshot reaches its
// start; disk errors.
func (q *Quorum) restoreSnapshot(t *task.Task) (record.Offset, error) {
	names, err := q.listSnapshots(t)
	if err != nil {
		return 0, err
	}
	var corruption error
	for i, name := range names {
		if name.End < q.log.Start() {
			break // there is a gap between this snapshot and the log
		}
		p, err := q.readSnapshot(t, name)
		if err != nil && !errors.Is(err, env.ErrIO) {
			return 0, err
		}
		s := Snapshot{}
		if err == nil {
			s, err = parseSnapshot(name, p)
		}
		if err != nil {
			corruption = fmt.Errorf("%s/%s: %w", LogName, name, err)
			event.QuorumSnapshotCorrupt.Logf(q.env.Log, "%v; recovering from older files", corruption)
			continue
		}
		if err := q.loadSnapshot(s); err != nil {
			return 0, fmt.Errorf("%s/%s: %w", LogName, name, err)
		}
		q.snapshots.restored = &restoredSnapshot{name, p}
		q.snapshots.retained = slices.DeleteFunc(slices.Clone(names[i:]), func(s storage.MetadataSnapshot) bool { return s.End < q.log.Start() })
		slices.Reverse(q.snapshots.retained)
		return s.End, nil
	}
	if q.log.Start() > 0 && corruption == nil {
		corruption = errors.New("no snapshot covers the earlier records")
	}
	if q.log.Start() > 0 {
		return 0, &unreadableError{fmt.Errorf("the metadata log starts at offset %d: %w", q.log.Start(), corruption), q.log.Start()}
	}
	return 0, nil
}

// loadSnapshot passes a snapshot to the state machine. Before kraft.version=1 a snapshot has no
// voter set; the voters are static then, so those from the log or the journal stay in effect.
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

// parseSnapshot splits a snapshot file into batches and validates it: correct checksums, contiguous
// offsets, a header first and a footer last. Errors: errCorruptSnapshot.
func parseSnapshot(name storage.MetadataSnapshot, p []byte) (s Snapshot, err error) {
	s.End = name.End
	var kinds []int16
	for next := record.Offset(0); len(p) > 0; {
		h, err := record.Check(p)
		if err != nil {
			return s, fmt.Errorf("%w: %w", errCorruptSnapshot, err)
		}
		if h.BaseOffset != next {
			return s, fmt.Errorf("%w: batch base offset: got %d, want %d", errCorruptSnapshot, h.BaseOffset, next)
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
		return s, fmt.Errorf("%w: missing header or footer", errCorruptSnapshot)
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
