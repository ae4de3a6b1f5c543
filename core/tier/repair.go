package tier

import (
	"cmp"
	"fmt"
	"slices"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/task"
)

// The segments of replicas end at different offsets, so a corrupt replica may keep offsets on disk
// that all others have evicted. Its repair then takes them from the object store (rule S12).

// readForRepair returns the batches from the one that contains the offset to the end of its chunk.
func (m *Manager) readForRepair(t *task.Task, p *replica.Partition, from record.Offset) ([]byte, error) {
	if !m.isLive(p) {
		return nil, errObsolete
	}
	known := m.cachedCatalog(p)
	c, err := m.loadCatalog(t, p, known == nil || len(known.covering(p, from)) == 0)
	if err == nil && c.needsWriters { // they show whether the listed objects are of this history
		err = m.listWriters(t)
	}
	if err = cmp.Or(err, m.writerError()); err != nil {
		return nil, err
	}
	err = fmt.Errorf("no object under %s has offset %d", c.prefix, from)
	for _, e := range c.covering(p, from) {
		var batches []byte
		if batches, err = m.readFrom(t, c.prefix+e.Name(), e.Object, from); err == nil {
			return batches, nil
		}
	}
	return nil, err
}

// readFrom is readForRepair for one object that has the offset.
func (m *Manager) readFrom(t *task.Task, name string, o Object, from record.Offset) (batches []byte, err error) {
	var trailer *Trailer
	modes := []env.GetMode{env.GetCached, env.GetFresh}
	err = m.readVerified(t, name, o.BatchBytes, o.Size-o.BatchBytes, modes, func(p []byte) (err error) {
		trailer, err = DecodeTrailer(o, p)
		return err
	})
	if err != nil {
		return nil, err
	}
	chunk := trailer.Chunks[slices.IndexFunc(trailer.Chunks, func(k Chunk) bool { return k.End > from })]
	err = m.readVerified(t, name, chunk.Position, chunk.Bytes, modes, func(p []byte) error {
		if !chunk.Verify(p) {
			return errWrongBytes
		}
		for batches = p; ; {
			h, err := record.Check(batches)
			if err != nil || h.EndOffset() > from {
				return err
			}
			batches = batches[h.Length:]
		}
	})
	return batches, err
}
