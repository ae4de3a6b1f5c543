package restore

import (
	"fmt"
	"slices"

	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/core/tier"
)

// Only committed records are uploaded. So objects that contradict each other come from an unclean
// election, or from two histories of the cluster (rule R9), and the store does not say which.

// addOtherEpochs reports the candidates whose records the restored leader epochs exclude.
func (p *Partition) addOtherEpochs(candidates []tier.Object) {
	others := slices.DeleteFunc(slices.Clone(candidates), func(o tier.Object) bool {
		return p.isGivenUp(o) || p.snapshot != nil && (o.End <= p.Start || p.extent(o).end == o.End)
	})
	if len(others) == 0 || p.wereLeftOut(others) {
		return
	}
	fork := others[0].End
	for _, o := range others {
		fork = min(fork, max(o.Base, p.extent(o).end))
	}
	kept := "a start marker that has deleted all records"
	if i := slices.IndexFunc(p.history, func(o tier.Object) bool { return p.extent(o).end > fork }); i >= 0 {
		kept = p.describe(p.history[i:])
	} else if p.snapshot != nil {
		kept = fmt.Sprintf("a log that ends at offset %d", p.End)
	}
	slices.Reverse(others)
	p.addConflict(fmt.Errorf("two histories from offset %d on, as after an unclean election or a restart from a backup: "+
		"one has %s; the other has %s", fork, kept, p.describe(others)), "restores the first, which has the highest leader epoch")
}

// epochGap is the fewest leader epochs that the restore of any release has skipped.
const epochGap = 1000

// wereLeftOut reports whether an earlier restore ended the partition before the objects, because
// the one that would have continued it was missing or corrupt.
func (p *Partition) wereLeftOut(objects []tier.Object) bool {
	return p.snapshot != nil && !slices.ContainsFunc(objects, func(o tier.Object) bool {
		end := p.epochEnd(o.Epoch)
		return p.snapshot.Epochs().At(end)-o.Epoch < epochGap || o.Base <= end && p.isIntact(o)
	})
}

// describe summarizes objects that are sorted by leader epoch and offset.
func (p *Partition) describe(objects []tier.Object) string {
	first, last := objects[0], objects[len(objects)-1]
	return fmt.Sprintf("%s in leader epochs %d to %d, with timestamps up to %d, from object %s on",
		offsetRange{first.Base, last.End}, first.Epoch, last.Epoch, last.MaxTimestamp, p.prefix+first.Name())
}

// compareOverlaps reports objects of the history that have different records in one leader epoch.
// Histories do not converge again, so the last offset that two objects share decides.
func (s storeReader) compareOverlaps(t *task.Task, p *Partition) error {
	var farthest tier.Object
	for _, o := range p.objects {
		if p.extent(o).isEmpty() || !p.isIntact(o) {
			continue
		}
		if shared := p.extent(o).intersect(p.extent(farthest)); !shared.isEmpty() {
			a, err := s.fingerprintAt(t, p, farthest, shared.end-1)
			if err != nil {
				return err
			}
			b, err := s.fingerprintAt(t, p, o, shared.end-1)
			if err != nil {
				return err
			}
			if a != b && a != 0 && b != 0 {
				p.addConflict(fmt.Errorf("two histories, as after a restart from a backup: objects %s and %s have different "+
					"records at offset %d in leader epoch %d", p.prefix+farthest.Name(), p.prefix+o.Name(), shared.end-1, o.Epoch), "")
			}
		}
		if p.extent(farthest).isEmpty() || p.extent(o).end > p.extent(farthest).end {
			farthest = o
		}
	}
	return nil
}

// fingerprintAt returns the tier.Fingerprint of the object's batch with the offset, or 0 if the
// object is corrupt.
func (s storeReader) fingerprintAt(t *task.Task, p *Partition, o tier.Object, offset record.Offset) (uint32, error) {
	trailer, problem, err := s.readTrailer(t, p, o)
	if trailer == nil {
		p.markCorrupt(o, offsetRange{o.Base, o.End}, problem)
		return 0, err
	}
	c := trailer.Chunks[slices.IndexFunc(trailer.Chunks, func(c tier.Chunk) bool { return c.End > offset })]
	batches, problem, err := s.readChunk(t, p, o, c)
	p.markCorrupt(o, offsetRange{c.Base, c.End}, problem)
	for len(batches) > 0 {
		h, malformed := record.Check(batches)
		if malformed != nil {
			p.markCorrupt(o, offsetRange{c.Base, c.End}, fmt.Errorf("object %s: %w", p.prefix+o.Name(), malformed))
			break
		}
		if h.EndOffset() > offset {
			return tier.Fingerprint(&h), nil
		}
		batches = batches[h.Length:]
	}
	return 0, err
}

func (p *Partition) addConflict(err error, workaround string) {
	p.addProblem(err, workaround)
	p.problems[len(p.problems)-1].IsConflict = true
}
