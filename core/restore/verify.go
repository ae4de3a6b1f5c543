package restore

import (
	"fmt"
	"slices"
	"sort"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/core/tier"
)

// offsetRange is the offsets in [base, end).
type offsetRange struct{ base, end record.Offset }

func (r offsetRange) isEmpty() bool { return r.end <= r.base }

func (r offsetRange) intersect(other offsetRange) offsetRange {
	return offsetRange{max(r.base, other.base), min(r.end, other.end)}
}

func (r offsetRange) String() string { return fmt.Sprintf("offsets %d to %d", r.base, r.end-1) }

// corruption spans the offsets that cannot be read from an object.
type corruption struct {
	offsetRange
	err error // names the object
}

// storedObject is an object and its partition.
type storedObject struct {
	tier.Object
	partition *Partition
}

// objectsToVerify returns the objects that may hold records to restore, and their size.
func objectsToVerify(partitions []*Partition) (objects []storedObject, bytes int64) {
	for _, p := range partitions {
		for _, o := range p.objects {
			if o.Size > o.BatchBytes && !p.isGivenUp(o) { // an object without a trailer leaves a gap
				objects, bytes = append(objects, storedObject{o, p}), bytes+o.Size
			}
		}
	}
	return objects, bytes
}

// verifyObject reads the whole object, and records any corruption in its partition (rule R8).
func (s storeReader) verifyObject(t *task.Task, o storedObject, onBatches func([]byte)) error {
	p := o.partition
	trailer, problem, err := s.readTrailer(t, p, o.Object)
	if trailer == nil {
		p.markCorrupt(o.Object, offsetRange{o.Base, o.End}, problem)
		return err
	}
	for _, c := range trailer.Chunks {
		batches, problem, err := s.readChunk(t, p, o.Object, c)
		if err != nil {
			return err
		}
		p.markCorrupt(o.Object, offsetRange{c.Base, c.End}, problem)
		if onBatches != nil {
			onBatches(batches)
		}
	}
	return nil
}

// readTrailer returns the verified trailer, or else a problem or an error as read does.
func (s storeReader) readTrailer(t *task.Task, p *Partition, o tier.Object) (trailer *tier.Trailer, problem, err error) {
	listed := env.ListedObject{Name: p.prefix + o.Name(), Bytes: o.Size}
	problem, err = s.read(t, listed, o.BatchBytes, func(data []byte) error {
		decoded, err := tier.DecodeTrailer(o, data)
		if err != nil {
			return err
		}
		if decoded.TopicID != p.topic.ID || decoded.Partition != p.Index {
			return fmt.Errorf("it belongs to partition %d of topic ID %s", decoded.Partition, decoded.TopicID)
		}
		trailer = decoded
		return nil
	})
	return trailer, problem, err
}

// readChunk returns the verified batches of a chunk, or else a problem or an error as read does.
func (s storeReader) readChunk(t *task.Task, p *Partition, o tier.Object, c tier.Chunk) (batches []byte, problem, err error) {
	listed := env.ListedObject{Name: p.prefix + o.Name(), Bytes: c.Position + c.Bytes}
	problem, err = s.read(t, listed, c.Position, func(data []byte) error {
		if !c.Verify(data) {
			return fmt.Errorf("the chunk at position %d has a wrong checksum", c.Position)
		}
		batches = data
		return nil
	})
	return batches, problem, err
}

// markCorrupt adds offsets to an object's corruption, unless the problem is nil.
func (p *Partition) markCorrupt(o tier.Object, r offsetRange, problem error) {
	if problem == nil {
		return
	}
	if known, ok := p.corrupt[o]; ok {
		r = offsetRange{min(r.base, known.base), max(r.end, known.end)}
	} else if p.corrupt == nil {
		p.corrupt = make(map[tier.Object]corruption)
	}
	p.corrupt[o] = corruption{r, problem}
}

func (p *Partition) isIntact(o tier.Object) bool {
	_, isCorrupt := p.corrupt[o]
	return !isCorrupt && o.Size > o.BatchBytes
}

// addCorruption reports the corrupt offsets of the history that no intact object has either.
func (p *Partition) addCorruption() {
	var intact []offsetRange // disjoint and sorted
	for _, o := range p.objects {
		switch r, last := p.extent(o), len(intact)-1; {
		case r.isEmpty() || !p.isIntact(o):
		case last >= 0 && r.base <= intact[last].end:
			intact[last].end = max(intact[last].end, r.end)
		default:
			intact = append(intact, r)
		}
	}
	for _, o := range slices.DeleteFunc(slices.Clone(p.objects), p.isIntact) {
		lost := p.corrupt[o].intersect(p.extent(o))
		i := sort.Search(len(intact), func(i int) bool { return intact[i].end >= lost.end })
		if !lost.isEmpty() && (i == len(intact) || intact[i].base > lost.base) {
			p.addProblem(fmt.Errorf("%s are corrupt: %w", lost, p.corrupt[o].err),
				"keeps the object, which consumers cannot read past until it is replaced or the topic is trimmed")
		}
	}
}
