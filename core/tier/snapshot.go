package tier

import (
	"cmp"
	"fmt"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// Each trailer has the snapshot at its object's end. After an unclean election only a part of an
// object may belong to a history (rule R1). The snapshot at the end of that part is the one at the
// object's base, with the part's batches applied.

// snapshotAt returns the leader epochs and producers of the replica's log at a batch boundary
// between its local start offset and its tiered end. It starts from the last trailer that belongs to
// the replica's history, or from nothing at the log start offset, and applies the remaining batches.
//
// If that object is missing or corrupt, and some of its records are still local, the error stands
// until they are uploaded again. Otherwise the log's own state is used, because one lost object must
// not stop all uploads.
func (m *Manager) snapshotAt(t *task.Task, p *replica.Partition, c *catalog, offset record.Offset) (*storage.Snapshot, error) {
	b := snapshotBuilder{manager: m, catalog: c, start: p.Log.Start()}
	if offset <= b.start {
		return storage.NewSnapshot(offset), nil
	}
	s, err := b.build(t, offset, p.Log.Epochs().At(offset-1))
	if err == nil || isStoreFailure(err) || !m.isLive(p) || offset != p.Log.LocalStart() {
		return s, err
	}
	event.TierProducerStateApproximate.Logf(m.env.Log,
		"uploads of %s resume at offset %d with the producer state of the local log: %v",
		p.Log.Name, offset, err)
	return p.Log.ApproximateSnapshot(), nil
}

// snapshotBuilder builds snapshots from the objects of one partition. It does not use the replica's
// log: a record's offset and leader epoch determine all records before it.
type snapshotBuilder struct {
	manager *Manager
	catalog *catalog
	start   record.Offset // the log start offset; the objects below it may be gone
}

// build returns the snapshot at end, in the history whose last record has the leader epoch.
func (b *snapshotBuilder) build(t *task.Task, end record.Offset, epoch record.LeaderEpoch) (*storage.Snapshot, error) {
	var objects []Object
	c, lastRecord := b.catalog, replicaHistory{[]storage.EpochStart{{Epoch: epoch, Start: end - 1}}, end}
	c.eachExtent(lastRecord, end-1, c.firstAbove(end-1), func(e extent) { objects = append(objects, e.Object) })
	if len(objects) == 0 {
		return nil, fmt.Errorf("no object under %s has offset %d in leader epoch %d: %w",
			c.prefix, end-1, epoch, env.ErrNotExist)
	}
	var first error
	for _, o := range objects { // one that ends at the offset comes first
		s, err := b.buildFrom(t, o, end)
		if err == nil || isStoreFailure(err) {
			return s, err
		}
		first = cmp.Or(first, err)
	}
	return nil, first
}

// buildFrom returns the snapshot at an offset in (o.Base, o.End].
func (b *snapshotBuilder) buildFrom(t *task.Task, o Object, end record.Offset) (*storage.Snapshot, error) {
	var trailer *Trailer
	var s *storage.Snapshot
	err := b.read(t, o, o.BatchBytes, o.Size-o.BatchBytes, func(p []byte) (err error) {
		if trailer, err = DecodeTrailer(o, p); err == nil {
			s, err = storage.DecodeSnapshot(trailer.Snapshot)
		}
		return err
	})
	if err == nil && s.End() > end {
		s, err = b.replay(t, o, trailer, s, end)
	}
	if err != nil {
		return nil, err
	}
	if s.End() < end { // the offset lies within an empty batch, as compaction leaves them
		err = applyBatchesBelow(s, record.AppendEmpty(nil, s.End(), end, o.Epoch), end)
	}
	return s, err
}

// replay applies the object's batches below end to the snapshot at its base. last is the snapshot
// at its end.
func (b *snapshotBuilder) replay(
	t *task.Task, o Object, trailer *Trailer, last *storage.Snapshot, end record.Offset,
) (s *storage.Snapshot, err error) {
	if start := max(b.start, last.Start()); o.Base <= start {
		s = storage.NewSnapshot(min(start, end))
	} else if s, err = b.build(t, o.Base, last.Epochs().At(o.Base-1)); err != nil {
		return nil, err
	}
	for _, c := range trailer.Chunks {
		if c.End <= s.End() || c.Base >= end {
			continue
		}
		err := b.read(t, o, c.Position, c.Bytes, func(p []byte) error {
			if !c.Verify(p) {
				return fmt.Errorf("offsets %d to %d have a wrong checksum", c.Base, c.End-1)
			}
			return applyBatchesBelow(s, p, end)
		})
		if err != nil {
			return nil, err
		}
	}
	return s, nil
}

// applyBatchesBelow applies the batches that end after the snapshot, and at or before end.
func applyBatchesBelow(s *storage.Snapshot, p []byte, end record.Offset) error {
	for len(p) > 0 {
		h, err := record.Check(p)
		if err != nil || h.EndOffset() > end {
			return err
		}
		if h.EndOffset() > s.End() {
			s.Apply(p[:h.Length], &h)
		}
		p = p[h.Length:]
	}
	return nil
}

// read is readVerified for one of the partition's objects. Only the second request bypasses a cache.
func (b *snapshotBuilder) read(t *task.Task, o Object, position, size int64, use func([]byte) error) error {
	return b.manager.readVerified(t, b.catalog.prefix+o.Name(), position, size, []env.GetMode{env.GetCached, env.GetFresh}, use)
}
