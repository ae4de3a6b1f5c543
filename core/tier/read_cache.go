package tier

import (
	"slices"
	"time"

	"barnabas/core/mutant"
	"barnabas/core/replica"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// Readers can request far more than the cache holds, and whatever is evicted before it is read must
// be downloaded again. So a load takes its room before the request, and queues while the room is
// held by other loads or by entries whose readers are expected back.

const (
	// readerGrace is how long an entry is kept for a reader after that reader's last request.
	readerGrace = 5 * time.Second
	// maxHold bounds how long slow readers can keep an entry from the loads that are queued.
	maxHold = 30 * time.Second
	// cacheSweepInterval is the period of sweep, which runs only while the cache has entries.
	cacheSweepInterval = time.Second
	// maxPoolEntries bounds the scans of a pool. Each entry takes at least that fraction of it.
	maxPoolEntries = 1024
	// trailerPoolDivisor is the ratio of the capacity for chunks to that for trailers.
	trailerPoolDivisor = 4
)

// readCache holds the trailers and chunks that readers have requested.
type readCache struct {
	trailers, chunks cachePool
	objects          map[objectKey]*cachedObject
	listings         map[storage.LogNumber]*cacheEntry
	entries          []*cacheEntry // in any state; sweep removes the dropped ones
	express          expressLane
	throttle         readThrottle
	timer            task.Timer
	admitsSoon       bool  // a call of admit is scheduled
	stall            error // set while a load that holds room is overdue
	nextLossLog      task.Instant
	nextFailureLog   task.Instant
}

func newReadCache(limits simhook.Knobs) readCache {
	capacity := limits.Of(simhook.KnobRemoteCache)
	return readCache{chunks: cachePool{capacity: capacity}, trailers: cachePool{capacity: capacity / trailerPoolDivisor}}
}

// cachePool is the room for one kind of entry. A trailer stays while chunks of its object are in
// use, and chunks never wait for the room of trailers, so the two pools cannot deadlock.
type cachePool struct {
	capacity int
	bytes    int           // exceeds the capacity only if there is a single resident
	resident []*cacheEntry // loading or cached
	// The queues may also hold entries that are no longer queued. Searches have their own, because
	// they are not throttled and release their room at once.
	searches, fetches []*cacheEntry
}

// objectKey identifies an object of one replica. Log numbers are never reused, so a recreated topic
// shares nothing with its predecessor.
type objectKey struct {
	log   storage.LogNumber
	topic string // only for the mutant CacheByTopicName
	Object
}

func keyOf(p *replica.Partition, o Object) objectKey {
	if mutant.On(mutant.CacheByTopicName) {
		return objectKey{log: storage.LogNumber(p.ID), topic: p.Topic, Object: Object{Base: o.Base}}
	}
	return objectKey{log: p.Log.Number, Object: o}
}

// cachedObject is what the cache has of one object.
type cachedObject struct {
	Object
	key     objectKey
	name    string
	trailer *cacheEntry
	// These are set once the trailer is cached.
	chunks  []Chunk
	aborted []storage.AbortedTransaction
	ranges  []*cacheEntry // by chunk; nil if the chunk has no entry
}

type entryState uint8

const (
	entryQueued entryState = iota
	entryLoading
	entryCached
	entryFailed // holds no room, and is queued again when a reader returns
	entryDropped
)

// cacheEntry is a trailer, a range of chunks, or a listing that readers wait for.
type cacheEntry struct {
	partition   *replica.Partition // its watchers are woken when a load ends
	pool        *cachePool         // nil for a listing
	object      *cachedObject      // nil for a listing
	first, end  int                // the chunks of a range; end is 0 for a trailer
	data        []byte             // the bytes of a cached range; responses may outlive the entry
	bytes       int                // the room that it takes while resident
	state       entryState
	isAwaited   bool   // a reader has yet to read it to the end
	isRequested bool   // a reader has reached it; otherwise it was only read ahead
	isSearched  bool   // is in the queue of searches
	isExpress   bool   // was admitted through the expressLane
	client      uint64 // the connection that may use that lane for it
	window      int    // how many chunks to read ahead of its reader

	usedAt, loadedAt task.Instant
	loadFailure
}

func (m *Manager) newEntry(p *replica.Partition, pool *cachePool, o *cachedObject, first, end int) *cacheEntry {
	c, now := &m.reads, m.env.Loop.Now()
	e := &cacheEntry{
		partition: p, pool: pool, object: o, first: first, end: end, isAwaited: true, window: 1, usedAt: now,
		client: NoClient, loadFailure: loadFailure{since: task.Never},
	}
	if pool != nil {
		_, size := e.byteRange()
		e.bytes = pool.charge(size)
	}
	for i := first; i < end; i++ {
		o.ranges[i] = e
	}
	c.entries = append(c.entries, e)
	if !c.timer.IsSet() {
		m.env.Loop.Arm(&c.timer, now.Add(cacheSweepInterval), m.sweepCache)
	}
	return e
}

// newObject adds an object whose trailer is yet to be loaded.
func (m *Manager) newObject(p *replica.Partition, c *catalog, object Object) *cachedObject {
	o := &cachedObject{Object: object, key: keyOf(p, object), name: c.prefix + object.Name()}
	o.trailer = m.newEntry(p, &m.reads.trailers, o, 0, 0)
	if m.reads.objects == nil {
		m.reads.objects = make(map[objectKey]*cachedObject)
	}
	m.reads.objects[o.key] = o
	return o
}

func (e *cacheEntry) isTrailer() bool { return e.object != nil && e.end == 0 }

// byteRange returns the part of the object that the entry loads.
func (e *cacheEntry) byteRange() (position int64, size int) {
	if e.isTrailer() {
		return e.object.BatchBytes, int(e.object.Size - e.object.BatchBytes)
	}
	return e.object.chunks[e.first].Position, e.object.bytesOf(e.first, e.end)
}

func (o *cachedObject) bytesOf(first, end int) int {
	return int(o.chunks[end-1].Position + o.chunks[end-1].Bytes - o.chunks[first].Position)
}

// chunkData returns the bytes of one chunk of a cached range.
func (e *cacheEntry) chunkData(i int) []byte {
	chunks := e.object.chunks
	return e.data[chunks[i].Position-chunks[e.first].Position:][:chunks[i].Bytes]
}

// isHeld reports whether the entry must not be evicted.
func (e *cacheEntry) isHeld(now task.Instant) bool {
	if e.state != entryCached {
		return e.state == entryQueued || e.state == entryLoading
	}
	hold := maxHold
	if e.isExpress {
		hold = expressHold
	}
	isAwaited := e.isAwaited && now < min(e.usedAt.Add(readerGrace), e.loadedAt.Add(hold))
	if mutant.On(mutant.UnreadChunksEvicted) {
		isAwaited = false
	}
	return isAwaited ||
		e.isTrailer() && slices.ContainsFunc(e.object.ranges, func(r *cacheEntry) bool { return r != nil && r.isHeld(now) })
}

// charge returns the room that an entry of that size takes.
func (p *cachePool) charge(size int) int { return max(size, p.capacity/maxPoolEntries) }

func (p *cachePool) hasQueue() bool { return len(p.searches)+len(p.fetches) > 0 }

// HasQueuedReads reports whether a remote read waits for room in the cache, or for the fetch quota.
func (m *Manager) HasQueuedReads() bool {
	return m.reads.chunks.hasQueue() || m.reads.trailers.hasQueue()
}

// heldBytes returns the room that cannot be freed.
func (p *cachePool) heldBytes(now task.Instant) (held int) {
	for _, e := range p.resident {
		if e.isHeld(now) {
			held += e.bytes
		}
	}
	return held
}

// enqueue makes an entry wait for room.
func (m *Manager) enqueue(e *cacheEntry) {
	e.state, e.isSearched, e.isExpress = entryQueued, false, false
	e.pool.fetches = append(e.pool.fetches, e)
	m.admitSoon()
}

// admitSoon schedules admit, if any load is queued.
func (m *Manager) admitSoon() {
	c := &m.reads
	if c.admitsSoon || !c.chunks.hasQueue() && !c.trailers.hasQueue() {
		return
	}
	c.admitsSoon = true
	m.env.Loop.Later(func() {
		c.admitsSoon = false
		m.admit(&c.trailers)
		m.admit(&c.chunks)
		m.admitExpress()
	})
}

// admit starts queued loads in order, while they have room. An entry that is larger than the pool
// has room once nothing else is held.
func (m *Manager) admit(p *cachePool) {
	if !p.hasQueue() {
		return
	}
	// A trailer that was read ahead may have displaced the one that its reader needs first.
	for _, e := range p.resident {
		if e.isTrailer() && !e.isRequested {
			e.isAwaited = false
		}
	}
	held, reserved := p.heldBytes(m.env.Loop.Now()), p.expressRoom(m.env.Loop.Now())
	for _, queue := range []*[]*cacheEntry{&p.searches, &p.fetches} {
		for ; len(*queue) > 0; *queue = (*queue)[1:] {
			e := (*queue)[0]
			if e.state != entryQueued {
				continue
			}
			isFetch, room := !e.isSearched && !e.isTrailer(), p.capacity-held
			if isFetch && e.fitsExpress() {
				room -= reserved
			}
			if held > 0 && e.bytes > room || isFetch && m.isReadThrottled() {
				return
			}
			if held += e.bytes; e.err == nil {
				e.since = m.env.Loop.Now()
			}
			m.startLoad(e)
		}
		*queue = nil
	}
}

// takeRoom makes the entry resident. It evicts first what was read to its end, and then what was
// used least recently.
func (m *Manager) takeRoom(e *cacheEntry) {
	p, now := e.pool, m.env.Loop.Now()
	for p.bytes+e.bytes > p.capacity && len(p.resident) > 0 {
		var victim *cacheEntry
		for _, other := range p.resident {
			if (victim == nil || other.evictsBefore(victim)) && !other.isHeld(now) {
				victim = other
			}
		}
		m.dropEntry(victim)
	}
	e.state, p.bytes, p.resident = entryLoading, p.bytes+e.bytes, append(p.resident, e)
}

func (e *cacheEntry) evictsBefore(other *cacheEntry) bool {
	if e.isAwaited != other.isAwaited {
		return other.isAwaited
	}
	return e.usedAt < other.usedAt
}

// releaseRoom moves the entry to a state that holds no room.
func (e *cacheEntry) releaseRoom(to entryState) {
	if p := e.pool; p != nil && (e.state == entryLoading || e.state == entryCached) {
		i := slices.Index(p.resident, e)
		p.bytes, p.resident = p.bytes-e.bytes, slices.Delete(p.resident, i, i+1)
	}
	e.state, e.data = to, nil
}

// dropEntry removes an entry, and with a trailer all ranges of its object.
func (m *Manager) dropEntry(e *cacheEntry) {
	e.releaseRoom(entryDropped)
	switch o := e.object; {
	case o == nil:
		delete(m.reads.listings, e.partition.Log.Number)
	case e.isTrailer():
		delete(m.reads.objects, o.key)
		for _, r := range o.ranges {
			if r != nil {
				m.dropEntry(r)
			}
		}
	default:
		for i := e.first; i < e.end; i++ {
			if o.ranges[i] == e {
				o.ranges[i] = nil
			}
		}
	}
}

// sweepCache drops the entries that no reader wants any more. A parked reader shows that it still
// wants an entry by reading again, so it is woken for that.
func (m *Manager) sweepCache() {
	c, now := &m.reads, m.env.Loop.Now()
	c.stall = nil
	c.express.sweep(now)
	for _, e := range c.entries {
		switch idle := now.Sub(e.usedAt); {
		case e.state == entryQueued && idle >= readerGrace, e.state == entryFailed && idle >= failureGrace:
			m.dropEntry(e)
			m.env.Loop.Later(e.partition.WakeWatchers) // the reader may be parked, if the process was paused
		case e.state == entryCached && idle >= m.env.Knobs.Duration(simhook.KnobRemoteCacheIdleTime) && !e.isHeld(now):
			m.dropEntry(e)
		case e.state == entryLoading && e.pool != nil && e.isOverdue(now):
			c.stall = e.failure()
		}
	}
	c.entries = slices.DeleteFunc(c.entries, func(e *cacheEntry) bool { return e.state == entryDropped })
	for _, queue := range []*[]*cacheEntry{&c.trailers.searches, &c.trailers.fetches, &c.chunks.searches, &c.chunks.fetches} {
		*queue = slices.DeleteFunc(*queue, func(e *cacheEntry) bool { return e.state != entryQueued })
	}
	if len(c.entries) == 0 {
		c.entries, c.objects, c.listings, c.express = nil, nil, nil, expressLane{}
		return
	}
	m.env.Loop.Arm(&c.timer, now.Add(cacheSweepInterval), m.sweepCache)
	m.admitSoon()
	for _, e := range c.entries { // a woken reader refreshes all its entries, and may append more
		if e.state != entryCached && e.usedAt < now {
			e.partition.WakeWatchers()
		}
	}
}
