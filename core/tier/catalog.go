package tier

import (
	"cmp"
	"slices"
	"sort"

	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// catalog is what this broker has seen of one partition's objects, in listings or as its own
// uploads. It changes while a task waits.
type catalog struct {
	prefix     string
	generation record.Offset // objects of earlier generations are ignored
	objects    []Object      // sorted by End; includes those of other histories
	// minBases[i] is the lowest Base in objects[i:], which ends a search. It is empty after a change.
	minBases []record.Offset
	markers  []seenMarker

	// unverified are the listed objects whose first batch is still to be compared with the local one.
	unverified []Object
	conflict   *Object // an object that failed that comparison, or nil
	// needsWriters is set if objects were listed since the writers were, which may show their history.
	needsWriters bool

	isListed    bool               // all objects were listed, and not just the newest
	listedEpoch record.LeaderEpoch // the partition's leader epoch when that listing began
	listing     *sharedListing     // the complete listing in progress, or nil
	usedAt      task.Instant

	plan      storePlan
	intactEnd record.Offset // see readBackEnd
	damaged   []Object      // those that could not be read back; readers may still try them
	repairEnd record.Offset // a follower uploads below this offset
	deleteAt  task.Instant  // when the next deletion was due while the replica last led, or Never
}

// replicaHistory identifies the records that a replica has or had, from its log start offset on.
type replicaHistory struct {
	epochs []storage.EpochStart
	end    record.Offset
}

// historyOf returns the replica's history, which is valid until its log changes.
func historyOf(p *replica.Partition) replicaHistory {
	return replicaHistory{p.Log.Epochs().All(), p.Log.End()}
}

// epochAt returns the leader epoch of the offset and where it ends, or -1 if there is none.
func (h replicaHistory) epochAt(offset record.Offset) (record.LeaderEpoch, record.Offset) {
	next := sort.Search(len(h.epochs), func(i int) bool { return h.epochs[i].Start > offset })
	switch {
	case next == 0 || offset >= h.end:
		return -1, offset
	case next == len(h.epochs):
		return h.epochs[next-1].Epoch, h.end
	}
	return h.epochs[next-1].Epoch, h.epochs[next].Start
}

// extent is an object and the end of the part that belongs to a replica's history.
type extent struct {
	Object
	validEnd record.Offset
}

// firstAbove returns the index of the first object that ends above the offset.
func (c *catalog) firstAbove(offset record.Offset) int {
	return sort.Search(len(c.objects), func(i int) bool { return c.objects[i].End > offset })
}

// minBaseFrom returns the lowest Base in objects[i:].
func (c *catalog) minBaseFrom(i int) record.Offset {
	if len(c.minBases) != len(c.objects) {
		c.minBases = slices.Grow(c.minBases[:0], len(c.objects))[:len(c.objects)]
		least := noOffset
		for k := len(c.objects) - 1; k >= 0; k-- {
			least = min(least, c.objects[k].Base)
			c.minBases[k] = least
		}
	}
	return c.minBases[i]
}

// eachExtent calls visit for the objects that hold the offset in the history's leader epoch there
// (rule R1). first is the index of the first object that ends above the offset.
func (c *catalog) eachExtent(h replicaHistory, offset record.Offset, first int, visit func(extent)) {
	epoch, epochEnd := h.epochAt(offset)
	for i := first; epoch >= 0 && i < len(c.objects) && c.minBaseFrom(i) <= offset; i++ {
		e := extent{c.objects[i], min(c.objects[i].End, epochEnd)}
		belongs := e.Epoch == epoch
		if mutant.On(mutant.EpochIgnored) {
			belongs, e.validEnd = true, min(e.End, h.end)
		}
		if mutant.On(mutant.OnlyWholeObjectsCount) && e.validEnd < e.End {
			belongs = false
		}
		if belongs && e.Base <= offset && (c.conflict == nil || *c.conflict != e.Object) {
			visit(e)
		}
	}
}

// covering returns the objects that hold the offset in the replica's own leader epoch there, those
// that reach farthest first.
func (c *catalog) covering(p *replica.Partition, offset record.Offset) (extents []extent) {
	c.eachExtent(historyOf(p), offset, c.firstAbove(offset), func(e extent) { extents = append(extents, e) })
	slices.SortStableFunc(extents, func(a, b extent) int { return cmp.Compare(b.validEnd, a.validEnd) })
	return extents
}

// walk calls visit for a sequence of extents that covers the history from the offset on, until
// there is a gap or visit returns false. It returns the end of the last extent that visit accepted.
func (c *catalog) walk(h replicaHistory, offset record.Offset, visit func(extent) bool) record.Offset {
	return c.walkExcept(nil, h, offset, visit)
}

// walkExcept is walk without some objects.
func (c *catalog) walkExcept(skipped []Object, h replicaHistory, offset record.Offset, visit func(extent) bool) record.Offset {
	for first := c.firstAbove(offset); ; {
		farthest := extent{validEnd: offset}
		c.eachExtent(h, offset, first, func(e extent) {
			if e.validEnd > farthest.validEnd && !slices.Contains(skipped, e.Object) {
				farthest = e
			}
		})
		if farthest.validEnd == offset || !visit(farthest) {
			return offset
		}
		for offset = farthest.validEnd; first < len(c.objects) && c.objects[first].End <= offset; {
			first++
		}
	}
}

// tieredEnd returns up to where objects cover the replica's history without a gap, from its local
// start offset on.
func (c *catalog) tieredEnd(p *replica.Partition) record.Offset {
	if mutant.On(mutant.GreatestEndCounts) && len(c.objects) > 0 {
		return max(p.Log.LocalStart(), min(c.objects[len(c.objects)-1].End, p.Log.End()))
	}
	return c.walkExcept(c.damaged, historyOf(p), p.Log.LocalStart(), func(extent) bool { return true })
}

func (c *catalog) contains(o Object) bool {
	_, found := slices.BinarySearchFunc(c.objects, o, compareObjects)
	return found
}

// insert adds an object that is known to exist, and reports whether it is new.
func (c *catalog) insert(o Object) bool {
	if o.Generation < c.generation {
		return false
	}
	if c.listing != nil {
		c.listing.inserted = append(c.listing.inserted, o)
	}
	i, found := slices.BinarySearchFunc(c.objects, o, compareObjects)
	if !found {
		c.objects, c.minBases = slices.Insert(c.objects, i, o), c.minBases[:0]
	}
	return !found
}

// remove forgets an object that was deleted.
func (c *catalog) remove(o Object) {
	if i, found := slices.BinarySearchFunc(c.objects, o, compareObjects); found {
		c.objects, c.minBases = slices.Delete(c.objects, i, i+1), c.minBases[:0]
	}
}

// forgetBelow forgets the objects that end below the offset.
func (c *catalog) forgetBelow(offset record.Offset) {
	if n := c.firstAbove(offset - 1); n > 0 {
		c.objects, c.minBases = slices.Delete(c.objects, 0, n), c.minBases[:0]
	}
}

// replace makes the result of a complete listing the catalog's content, so that missing objects are
// forgotten, and uploaded again if their records are still local.
func (c *catalog) replace(objects []Object, localStart record.Offset) {
	objects = slices.DeleteFunc(slices.Clone(objects), func(o Object) bool { return o.Generation < c.generation })
	slices.SortFunc(objects, compareObjects)
	objects = slices.CompactFunc(objects, func(a, b Object) bool { return compareObjects(a, b) == 0 })
	for _, o := range objects {
		if o.End <= localStart || c.contains(o) {
			continue
		}
		if c.needsWriters = true; o.Base >= localStart {
			c.unverified = append(c.unverified, o)
		}
	}
	c.objects, c.minBases = objects, c.minBases[:0]
	c.unverified = slices.DeleteFunc(c.unverified, func(o Object) bool { return !c.contains(o) })
}

// newest returns the object with the highest leader epoch and then the highest end, among those that
// no start marker has given up.
func (c *catalog) newest() (newest Object, exists bool) {
	for _, o := range c.objects {
		if (!exists || o.Epoch >= newest.Epoch) && o.End > c.markedEnd(o.Epoch) {
			newest, exists = o, true
		}
	}
	return newest, exists
}

// endBeforeInterruption returns the first gap in the history, from the offset on, after which so few
// objects follow that they may have overtaken an interrupted upload. Without one it returns the
// history's end. Any other gap is a lost object, which must not cost the records after it.
func (c *catalog) endBeforeInterruption(h replicaHistory, offset record.Offset) record.Offset {
	for {
		gap := c.walk(h, offset, func(extent) bool { return true })
		if gap >= h.end {
			return h.end
		}
		later, next := 0, h.end
		for _, o := range c.objects[c.firstAbove(gap):] {
			if epoch, _ := h.epochAt(o.Base); o.Base > gap && epoch == o.Epoch {
				later, next = later+1, min(next, o.Base)
			}
		}
		if later <= MaxOvertaking {
			return gap
		}
		offset = next
	}
}
