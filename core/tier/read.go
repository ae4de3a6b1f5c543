package tier

import (
	"errors"
	"fmt"
	"math"
	"sort"

	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/simhook"
	"barnabas/core/storage"
)

// ErrPending means that a read needs a load, which has been started or queued. The partition's
// watchers are woken when the read should be repeated.
var ErrPending = errors.New("the read from the object store is pending")

// Read describes the batches that Manager.Read has added to a slice. Its methods do nothing for the
// zero value, and must be called in the step of the read.
type Read struct {
	// Aborted lists the aborted transactions that have records in the batches.
	Aborted []storage.AbortedTransaction

	manager *Manager
	at      location
}

// location is the place of an offset in the object store.
type location struct {
	extent
	object *cachedObject
	chunk  int
}

// Read is Log.Read for an offset between the log start offset and the local start offset. It never
// waits, and adds batches of one object only. Objects have no offset gaps. The caller must call
// Consume or Release for what it will not read again.
//
// Errors: ErrPending; KAFKA_STORAGE_ERROR if the load has been failing for failureGrace or there is
// no object store. That error also wraps ErrPending unless the records are missing or corrupt. A load
// is retried after any error, as long as the read is repeated.
//
// client is the ID of the connection, whose load may overtake those of slow clients, or NoClient.
func (m *Manager) Read(
	client uint64, p *replica.Partition, s *storage.Slice, from, limit record.Offset, bytesMax int, whole bool,
) (Read, error) {
	at, err := m.locate(p, from, needsChunk, client)
	if err != nil {
		return Read{}, err
	}
	r, o := Read{manager: m, at: at}, at.object
	end := min(limit, at.validEnd) // the rest of the object may be from a diverged history (rule R1)
	s.End = from
	for i := at.chunk; i < len(o.chunks) && o.chunks[i].Base < end; i++ {
		e := o.ranges[i]
		if e == nil || e.state != entryCached {
			break
		}
		e.usedAt = m.env.Loop.Now()
		if data := e.chunkData(i); s.AddExternal(data, from, end, bytesMax, whole) < len(data) {
			break
		}
	}
	s.Flush()
	if s.Bytes == 0 {
		if !s.More && end < limit {
			return Read{}, remoteReadError(p, fmt.Errorf("object %s, offset %d: %w", o.name, from, errSpansEpochs))
		}
		return r, nil
	}
	m.env.Probe.Hit(simhook.ProbeRemoteRead)
	s.More = s.More || s.End < limit
	for _, a := range o.aborted {
		if a.First < s.End && a.Marker >= from {
			r.Aborted = append(r.Aborted, a)
		}
	}
	return r, nil
}

// Release tells the cache that the reader will not return for these chunks.
func (r *Read) Release() { r.release(math.MaxInt64) }

// Consume tells the cache that the reader will continue at the offset, and reads ahead of it.
func (r *Read) Consume(next record.Offset) {
	if last := r.release(next); last != nil {
		r.manager.readAhead(r.at, last, next)
	}
}

// release frees the ranges that have nothing to serve from the offset on. It returns the last range
// that was read, or nil.
func (r *Read) release(next record.Offset) (last *cacheEntry) {
	o := r.at.object
	if o == nil || o.trailer.state != entryCached {
		return nil
	}
	end := min(r.at.validEnd, o.trailer.partition.Log.LocalStart())
	for i := r.at.chunk; i < len(o.chunks) && (last == nil || o.chunks[i].Base < next && next != math.MaxInt64); i++ {
		e := o.ranges[i]
		if e == nil || e.state != entryCached {
			break
		}
		e.isAwaited, last = next < min(o.chunks[e.end-1].End, end), e
		r.manager.settleExpress(e)
	}
	o.trailer.isAwaited, o.trailer.window = false, 1
	r.manager.admitSoon()
	return last
}

// readNeed is what a reader needs to have in the cache.
type readNeed uint8

const (
	needsChunk readNeed = iota
	needsChunkForSearch
	needsTrailerForSearch
)

// extentsAt returns the objects that hold a remote offset, or the errors of Read.
func (m *Manager) extentsAt(p *replica.Partition, offset record.Offset) (*catalog, []extent, error) {
	if m.env.Store != nil {
		if c := m.cachedCatalog(p); c != nil {
			if extents := c.covering(p, offset); len(extents) > 0 {
				return c, extents, nil
			}
		}
	}
	return nil, nil, m.requestListing(p, offset)
}

// locate returns where a remote offset is cached, or the errors of Read. While one object fails, it
// also tries the next that holds the offset.
func (m *Manager) locate(p *replica.Partition, offset record.Offset, need readNeed, client uint64) (location, error) {
	c, extents, err := m.extentsAt(p, offset)
	for _, x := range extents {
		at := location{extent: x, object: m.reads.objects[keyOf(p, x.Object)]}
		if at.object == nil {
			at.object = m.newObject(p, c, x.Object)
			m.enqueue(at.object.trailer)
		}
		o := at.object
		e := m.request(o.trailer, need)
		if e.state == entryCached {
			if at.chunk = o.chunkAt(offset); need == needsTrailerForSearch {
				return at, nil
			}
			if o.ranges[at.chunk] == nil {
				m.enqueue(m.newEntry(p, &m.reads.chunks, o, at.chunk, at.chunk+1))
				o.ranges[at.chunk].window = o.trailer.window
			}
			m.offerExpress(o.ranges[at.chunk], client)
			if e = m.request(o.ranges[at.chunk], need); e.state == entryCached {
				return at, nil
			}
		}
		if e.err == nil {
			return location{}, m.waitError(e)
		}
		if err == nil {
			err = m.waitError(e)
		}
	}
	return location{}, err
}

// request records that a reader wants the entry now, and queues it again if a retry is due.
func (m *Manager) request(e *cacheEntry, need readNeed) *cacheEntry {
	now := m.env.Loop.Now()
	e.usedAt, e.isAwaited, e.isRequested = now, true, true
	if e.state == entryLoading || e.state == entryFailed {
		e.since = min(e.since, now)
	}
	if e.state == entryFailed && now >= e.retryAt {
		m.enqueue(e)
	}
	if e.state == entryQueued && need != needsChunk && !e.isSearched {
		e.isSearched, e.pool.searches = true, append(e.pool.searches, e)
		m.admitSoon()
	}
	return e
}

// chunkAt returns the first chunk that ends above the offset, or else the last.
func (o *cachedObject) chunkAt(offset record.Offset) int {
	return sort.Search(len(o.chunks)-1, func(i int) bool { return o.chunks[i].End > offset })
}
