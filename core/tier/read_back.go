package tier

import (
	"errors"
	"fmt"
	"slices"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// A replica reads records back from the object store just before it evicts them (rule R3). An
// object that is lost or corrupt no longer counts toward the tiered end, so it is uploaded again.

// readBackParts is the ratio of the maximum object size to that of one request.
const readBackParts = 4

// readBackEnd returns the offset below which the local records were found intact in the store.
func (c *catalog) readBackEnd() record.Offset {
	if mutant.On(mutant.EvictedUnread) {
		return noOffset
	}
	if mutant.On(mutant.EvictedWhenSent) { // reading back would hide this mutant and the next
		return noOffset
	}
	if mutant.On(mutant.GreatestEndCounts) {
		return noOffset
	}
	return c.intactEnd
}

// readBack reads the records that are due for eviction, or as many objects as one job may.
func (m *Manager) readBack(t *task.Task, s *replicaState, c *catalog) error {
	epoch := s.epoch
	due := m.evictableEnd(s, min(c.tieredEnd(s.Partition), c.verifiedEnd(s.Partition)))
	for range m.env.Knobs.Of(simhook.KnobBackgroundPartitions) {
		from := max(c.readBackEnd(), s.Log.LocalStart())
		extents := slices.DeleteFunc(c.covering(s.Partition, from), func(e extent) bool { return c.isDamaged(e.Object) })
		if from >= due || len(extents) == 0 {
			break
		}
		if c.needsWriters {
			c.needsWriters = false
			if err := m.store.inBackground(t, opList, m.listWriters); err != nil {
				c.needsWriters = true
				return err
			}
		}
		e := extents[0]
		end := min(e.validEnd, due)
		switch err := m.readObject(t, c, e.Object, from, end); {
		case !m.isLive(s.Partition) || leaderEpochOf(s.Partition) != epoch:
			return errObsolete
		case isStoreFailure(err):
			return err
		case err != nil:
			c.damaged = append(c.damaged, e.Object)
			return fmt.Errorf("offsets %d to %d are kept on disk until they are uploaded again: %w", from, end-1, err)
		}
		c.intactEnd = end
	}
	return nil
}

// readTrailer returns the object's verified trailer, past any cache.
func (m *Manager) readTrailer(t *task.Task, c *catalog, o Object) (trailer *Trailer, err error) {
	modes := []env.GetMode{env.GetFresh, env.GetFresh}
	err = m.readVerified(t, c.prefix+o.Name(), o.BatchBytes, o.Size-o.BatchBytes, modes, func(p []byte) (err error) {
		trailer, err = DecodeTrailer(o, p)
		return err
	})
	return trailer, err
}

// readObject verifies the object's trailer, and its chunks that overlap [from, to).
func (m *Manager) readObject(t *task.Task, c *catalog, o Object, from, to record.Offset) error {
	name, modes := c.prefix+o.Name(), []env.GetMode{env.GetFresh, env.GetFresh}
	trailer, err := m.readTrailer(t, c, o)
	if err != nil {
		return err
	}
	chunks := slices.DeleteFunc(trailer.Chunks, func(k Chunk) bool { return k.End <= from || k.Base >= to })
	for err == nil && len(chunks) > 0 {
		n, size := 1, chunks[0].Bytes
		for ; n < len(chunks) && size+chunks[n].Bytes <= int64(m.env.Knobs.Of(simhook.KnobObjectBytes)/readBackParts); n++ {
			size += chunks[n].Bytes
		}
		part := chunks[:n]
		err = m.readVerified(t, name, part[0].Position, size, modes, func(p []byte) error {
			if len(verifyDownload(o, 0, part, p).corrupt) > 0 {
				return errWrongBytes
			}
			return nil
		})
		chunks = chunks[n:]
	}
	return err
}

// readVerified downloads a range of an object and calls use for it, off the event loop. If the
// bytes are short or use rejects them, they are requested again in the next mode (rule R8).
func (m *Manager) readVerified(
	t *task.Task, name string, position, size int64, modes []env.GetMode, use func([]byte) error,
) (err error) {
	for _, mode := range modes {
		p := make([]byte, size)
		if err = m.store.get(t, name, position, p, mode); isStoreFailure(err) || errors.Is(err, env.ErrNotExist) {
			return err
		} else if err != nil {
			continue
		}
		if _, _ = m.env.Work.Do(func(int) { err = use(p) }).Wait(t); err == nil {
			return nil
		}
		m.stats.CorruptReads++
		err = fmt.Errorf("object %s: %w", name, err)
	}
	return err
}

func (c *catalog) isDamaged(o Object) bool { return slices.Contains(c.damaged, o) }

// gapEnd returns where the objects of the history resume after the tiered end, or where a damaged
// one ends. It returns the tiered end if no later record was ever seen in the store.
func (c *catalog) gapEnd(h replicaHistory, tieredEnd record.Offset) record.Offset {
	end := noOffset
	for _, o := range c.objects[c.firstAbove(tieredEnd):] {
		switch epoch, _ := h.epochAt(max(o.Base, tieredEnd)); {
		case epoch != o.Epoch:
		case o.Base > tieredEnd:
			end = min(end, o.Base)
		default:
			end = min(end, o.End)
		}
	}
	if end == noOffset {
		return tieredEnd
	}
	return end
}
