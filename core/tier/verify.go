package tier

import (
	"errors"
	"fmt"
	"slices"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// A cluster that was restored from a backup uses leader epochs a second time, for other records,
// while the object store still has the first ones. Leader epochs cannot reveal that. So before a
// replica relies on a listed object, it compares the object's first batch with its own.

// deleteHorizon is the attribute that compaction sets on a batch with tombstones or markers.
const deleteHorizon record.Attributes = 1 << 6

// Fingerprint returns the batch's CRC field, or 0 if compaction may have rewritten the batch, so
// that it can differ between replicas.
func Fingerprint(h *record.Header) uint32 {
	if h.Count-1 != h.LastOffsetDelta || h.Attributes&deleteHorizon != 0 {
		return 0
	}
	return h.CRC
}

// isComparable reports whether the replica has the object's first offset on disk, in its epoch.
func isComparable(p *replica.Partition, o Object) bool {
	epoch, _ := historyOf(p).epochAt(o.Base)
	return o.FirstCRC != 0 && o.Base >= p.Log.LocalStart() && epoch == o.Epoch
}

// verifiedEnd returns the first offset at which an object begins that is still to be compared.
func (c *catalog) verifiedEnd(p *replica.Partition) record.Offset {
	end := noOffset
	for _, o := range c.unverified {
		if o.Base < end && isComparable(p, o) {
			end = o.Base
		}
	}
	return end
}

// pruneUnverified forgets the comparisons, the damage and the conflict that no longer matter.
func (c *catalog) pruneUnverified(l *storage.Log) {
	c.unverified = slices.DeleteFunc(c.unverified, func(o Object) bool { return o.Base < l.LocalStart() })
	c.damaged = slices.DeleteFunc(c.damaged, func(o Object) bool { return o.End <= l.LocalStart() })
	if c.conflict != nil && (c.conflict.End <= l.Start() || !c.contains(*c.conflict)) {
		c.conflict = nil
	}
}

// verifyObjects compares the objects that overlap [from, to), or as many as one job may. It returns
// an error if the catalog has a conflict.
func (m *Manager) verifyObjects(t *task.Task, s *replicaState, c *catalog, from, to record.Offset) error {
	for range m.env.Knobs.Of(simhook.KnobBackgroundPartitions) {
		i := slices.IndexFunc(c.unverified, func(o Object) bool {
			return o.End > from && o.Base < to && isComparable(s.Partition, o)
		})
		if i < 0 || c.conflict != nil {
			break
		}
		o := c.unverified[i]
		matches, err := m.matchesLocal(t, s.Partition, o)
		if err != nil {
			return err
		}
		if mutant.On(mutant.FirstBatchNotCompared) {
			matches = true
		}
		if matches {
			c.unverified = slices.DeleteFunc(c.unverified, func(other Object) bool { return other == o })
		} else {
			c.conflict = &o
		}
	}
	return c.conflictError()
}

// matchesLocal reports whether nothing in the local log contradicts the object's first batch.
func (m *Manager) matchesLocal(t *task.Task, p *replica.Partition, o Object) (bool, error) {
	slice, err := m.readBatches(t, p.Log, o.Base, 0, func() bool { return !m.isLive(p) || !isComparable(p, o) })
	if errors.Is(err, protocol.ErrKafkaStorageError) && len(p.Log.CorruptRanges()) > 0 {
		return true, nil // the object may be the only intact copy
	}
	if err != nil {
		return false, err
	}
	defer slice.Release()
	h, err := record.ParseHeader(slice.Parts[0])
	if err != nil {
		return false, err
	}
	return Fingerprint(&h) == 0 || h.BaseOffset > o.Base || h.BaseOffset == o.Base && h.CRC == o.FirstCRC, nil
}

func (c *catalog) conflictError() error {
	if c.conflict == nil {
		return nil
	}
	return fmt.Errorf("object %s%s has other records than the local log at offset %d in leader epoch %d, "+
		"as happens when a data directory is restored from a backup or copied; "+
		"nothing is uploaded, evicted or deleted until that object is removed",
		c.prefix, c.conflict.Name(), c.conflict.Base, c.conflict.Epoch)
}

// recheckConflict returns an error if the replica has a conflict whose object still exists.
func (m *Manager) recheckConflict(t *task.Task, s *replicaState) error {
	if s.catalog == nil || s.catalog.conflict == nil {
		return nil
	}
	c, err := m.loadInBackground(t, s, true)
	if err != nil {
		return err
	}
	c.pruneUnverified(s.Log)
	return c.conflictError()
}
