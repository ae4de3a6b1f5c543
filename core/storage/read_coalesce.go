package storage

import (
	"slices"
	"sort"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/internal/journal"
)

// In the arena, a log's batches are separated by those of other logs and by commit boundaries, so
// most are a part of their own. For a small batch, building that part and passing it to the
// socket costs several times as much as copying the bytes. A fetch therefore copies a long sequence
// of small batches into one buffer, and later fetches share that copy. Copies never change which
// batches a read returns.

const (
	// minCoalescedParts is the fewest parts that a copy replaces.
	minCoalescedParts = 16
	// maxCoalescedBatchBytes is the size of the largest batch that is copied.
	maxCoalescedBatchBytes = 1 << 10
	// maxCoalescedBytes is the size of the largest copy.
	maxCoalescedBytes = 128 << 10
)

// coalescedRun is a copy of consecutive batches of one segment, all from one arena chunk.
type coalescedRun struct {
	log       LogNumber
	base, end record.Offset
	position  uint32 // of the first batch, in the segment file
	memory    []byte
	refs      int // the pins, plus one while it is cached
	disk      env.Disk
}

// Release drops one reference.
func (r *coalescedRun) Release() {
	if r.refs--; r.refs == 0 {
		r.disk.FreeBuffer(r.memory)
	}
}

// runCache holds the most recent coalescedRuns.
type runCache struct {
	bytes int
	runs  []*coalescedRun               // oldest first
	byLog map[LogNumber][]*coalescedRun // the same runs in offset order; they do not overlap
}

// search returns the log's runs, and the index of the first that ends after the offset.
func (c *runCache) search(log LogNumber, at record.Offset) ([]*coalescedRun, int) {
	runs := c.byLog[log]
	return runs, sort.Search(len(runs), func(i int) bool { return runs[i].end > at })
}

func (c *runCache) add(r *coalescedRun) {
	runs, i := c.search(r.log, r.base)
	c.byLog[r.log], c.runs = slices.Insert(runs, i, r), append(c.runs, r)
	c.bytes += len(r.memory)
	r.refs++
}

// trim drops the oldest runs until the rest fit into the given size.
func (c *runCache) trim(bytes int) {
	for len(c.runs) > 0 && c.bytes > bytes {
		r := c.runs[0]
		c.runs[0], c.runs = nil, c.runs[1:]
		runs, i := c.search(r.log, r.base)
		if c.byLog[r.log] = slices.Delete(runs, i, i+1); len(runs) == 1 {
			delete(c.byLog, r.log)
		}
		c.bytes -= len(r.memory)
		r.Release()
	}
}

// invalidate drops all of a log's runs.
func (c *runCache) invalidate(log LogNumber) {
	if len(c.byLog[log]) == 0 {
		return
	}
	c.runs = slices.DeleteFunc(c.runs, func(r *coalescedRun) bool { return r.log == log })
	for _, r := range c.byLog[log] {
		c.bytes -= len(r.memory)
		r.Release()
	}
	delete(c.byLog, log)
}

// trimRuns limits the runs to half of the read cache's capacity, and to what its ranges leave free.
func (c *readCache) trimRuns() { c.coalesced.trim(min(c.hardLimit/2, c.hardLimit-c.bytes)) }

// addCoalesced adds the cursor's next batches to s as one part, within the limits of extend, and
// reports whether it did. Otherwise it returns how many batches to add one by one before the next
// attempt. Requires: extend may add the first batch.
func (c *batchCursor) addCoalesced(s *Slice, limit record.Offset, bytesMax int) (uncopied int, ok bool) {
	cache, first := &c.log.directory.readCache, &c.tail[0]
	var r *coalescedRun
	if runs, i := cache.coalesced.search(c.log.Number, first.base); i < len(runs) && runs[i].base <= first.base {
		r = runs[i]
	} else {
		if i < len(runs) {
			limit = min(limit, runs[i].base)
		}
		batches := c.smallBatches(limit, min(bytesMax-s.Bytes, maxCoalescedBytes))
		if r = c.coalesce(batches); r == nil {
			return max(len(batches), 1), false
		}
		cache.coalesced.add(r)
	}
	r.refs++
	cache.trimRuns()
	limit = min(limit, r.end)
	n := sort.Search(len(c.tail), func(i int) bool {
		b := &c.tail[i]
		return b.end > limit || s.Bytes+int(b.position+b.bytes-first.position) > bytesMax
	})
	last := &c.tail[n-1]
	part := r.memory[first.position-r.position : last.position+last.bytes-r.position]
	s.Parts, s.pins = append(s.Parts, part), append(s.pins, r)
	s.Bytes += len(part)
	s.End, s.lastPartEnd, c.tail = last.end, noPartEnd, c.tail[n:]
	return 0, true
}

// smallBatches returns the longest sequence of the cursor's next batches that may form a run.
func (c *batchCursor) smallBatches(limit record.Offset, bytesMax int) logTail {
	at, position := c.tail[0].base, c.tail[0].position
	for i := range c.tail {
		b := &c.tail[i]
		_, _, inChunk := c.chunk.Appended(b.location, b.bytes)
		if bytesMax -= int(b.bytes); !inChunk || bytesMax < 0 || b.base != at || b.end > limit || b.position != position ||
			b.bytes <= record.HeaderBytes || b.bytes > maxCoalescedBatchBytes {
			return c.tail[:i]
		}
		at, position = b.end, position+b.bytes
	}
	return c.tail
}

// coalesce copies batches into a new run. It returns nil if they are in few parts, or if one has
// an unexpected header.
func (c *batchCursor) coalesce(batches logTail) *coalescedRun {
	if countParts(batches) < minCoalescedParts {
		return nil
	}
	first, last, disk := &batches[0], &batches[len(batches)-1], c.log.directory.env.Disk
	memory := disk.Buffer(int(last.position + last.bytes - first.position))
	if !copyBatches(memory, c.chunk, batches) {
		disk.FreeBuffer(memory)
		return nil
	}
	return &coalescedRun{log: c.log.Number, base: first.base, end: last.end, position: first.position, memory: memory, disk: disk}
}

// countParts returns the number of contiguous pieces of the journal that the batches occupy.
func countParts(batches logTail) (parts int) {
	for i := range batches {
		if i == 0 || batches[i].location.Position != batches[i-1].location.Position+batches[i-1].bytes {
			parts++
		}
	}
	return parts
}

// copyBatches concatenates batches of a chunk, and reports whether they have the expected headers.
// It checks them in a second pass, so that the cache misses of the first can overlap.
func copyBatches(to []byte, chunk journal.Pin, batches logTail) bool {
	start := batches[0].position
	for i := range batches {
		p, _, _ := chunk.Appended(batches[i].location, batches[i].bytes)
		copy(to[batches[i].position-start:], p)
	}
	for i := range batches {
		if !batches[i].matchesHeader(to[batches[i].position-start:]) {
			return false
		}
	}
	return true
}
