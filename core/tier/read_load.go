package tier

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// Loads belong to the cache and outlive the requests that started them, because a request that
// times out sooner than the store responds would otherwise never succeed.

const (
	// failureGrace is how long a load may fail or remain unfinished before readers get an error.
	failureGrace = 10 * time.Second
	// A failed load is repeated after as long as it has been failing, within these bounds.
	minReloadDelay, maxReloadDelay = 100 * time.Millisecond, 2 * time.Second
	// The minimum intervals between log lines about lost records, and about other failures.
	lossLogInterval, failureLogInterval = time.Second, time.Minute
)

// Failures that waiting is unlikely to fix, besides env.ErrNotExist.
var (
	errWrongBytes  = errors.New("wrong checksum")
	errNotCovered  = errors.New("no object in the object store has them")
	errSpansEpochs = errors.New("the batch extends beyond its leader epoch")
	errNoStore     = errors.New("this broker has no object store; " +
		"set remote.log.storage.system.enable=true and remote.log.storage.url")
)

func isMissing(err error) bool {
	return errors.Is(err, env.ErrNotExist) || errors.Is(err, errNotCovered)
}

func isLoss(err error) bool {
	return isMissing(err) || errors.Is(err, errWrongBytes) || errors.Is(err, errSpansEpochs) || errors.Is(err, errNoStore)
}

// loadFailure is the history of an entry's unsuccessful loads.
type loadFailure struct {
	err      error        // of the last attempt
	since    task.Instant // when a reader began to wait for the store, or Never
	retryAt  task.Instant
	isLogged bool
}

func (e *cacheEntry) isOverdue(now task.Instant) bool { return now.Sub(e.since) >= failureGrace }

// failure returns why the entry is not loaded yet.
func (e *cacheEntry) failure() error {
	switch {
	case e.err != nil:
		return e.err
	case e.object == nil:
		return fmt.Errorf("the listing of its objects has not finished within %s", failureGrace)
	}
	return fmt.Errorf("object %s: no response within %s", e.object.name, failureGrace)
}

// startLoad takes the entry's room and loads it. Requires: that much room is free or not held.
func (m *Manager) startLoad(e *cacheEntry) {
	m.takeRoom(e)
	if !e.isTrailer() && !e.isSearched {
		_, size := e.byteRange()
		m.chargeRead(size)
	}
	m.env.Loop.Go("read from the object store", func(t *task.Task) {
		started := m.env.Loop.Now()
		err := m.download(t, e)
		if mutant.On(mutant.LoadEndsWithFetch) && m.env.Loop.Now().Sub(started) > 500*time.Millisecond {
			m.dropEntry(e)
		}
		e.partition.WakeWatchers()
		m.admitSoon()
		if e.isExpress {
			m.env.Loop.At(m.env.Loop.Now().Add(expressHold), m.admitSoon)
		}
		if isLoss(err) && m.hasReplica(e.partition) {
			// Another object may hold the records, or a start marker may cover them.
			_, _ = m.loadCatalog(t, e.partition, true)
			e.partition.WakeWatchers()
		}
	})
}

func (m *Manager) hasReplica(p *replica.Partition) bool {
	return !m.stopped && m.replicas.Find(p.Log.TopicID, p.ID) == p
}

// download fills a loading entry, or fails it. Wrong bytes are requested once more, past any cache
// (rule R8).
func (m *Manager) download(t *task.Task, e *cacheEntry) error {
	position, size := e.byteRange()
	mode := env.GetCached
	if e.err != nil {
		mode = env.GetFresh
	}
	for {
		p := make([]byte, size)
		if err := m.store.get(t, e.object.name, position, p, mode); err != nil {
			m.failLoad(e, err)
			return err
		}
		var result verified
		o, first, chunks := e.object.Object, e.first, e.object.chunks[e.first:e.end]
		_, _ = m.env.Work.Do(func(int) { result = verifyDownload(o, first, chunks, p) }).Wait(t)
		var err error
		if result.err != nil || len(result.corrupt) > 0 {
			if m.stats.CorruptReads++; mode == env.GetCached {
				mode = env.GetFresh
				continue
			}
			err = errWrongBytes
		}
		m.install(e, p, &result)
		return err
	}
}

// verified is the result of verifyDownload.
type verified struct {
	trailer *Trailer
	err     error // the trailer is corrupt
	corrupt []int // the corrupt chunks
}

// verifyDownload checks the bytes of the chunks, or of the trailer if there are no chunks. It
// touches no shared state.
func verifyDownload(o Object, first int, chunks []Chunk, p []byte) (v verified) {
	if len(chunks) == 0 {
		v.trailer, v.err = DecodeTrailer(o, p)
	}
	for i, c := range chunks {
		isIntact := c.Verify(p[:c.Bytes])
		if mutant.On(mutant.ChunkNotChecked) {
			isIntact = true
		}
		if p = p[c.Bytes:]; !isIntact {
			v.corrupt = append(v.corrupt, first+i)
		}
	}
	return v
}

// install caches what is intact of a download, and fails the rest.
func (m *Manager) install(e *cacheEntry, p []byte, v *verified) {
	o := e.object
	corruptChunk := func(i int) error {
		return fmt.Errorf("object %s, offsets %d to %d: %w", o.name, o.chunks[i].Base, o.chunks[i].End-1, errWrongBytes)
	}
	switch {
	case v.err != nil:
		m.failLoad(e, fmt.Errorf("object %s, trailer: %w (%w)", o.name, errWrongBytes, v.err))
		return
	case v.trailer != nil:
		// The snapshot, which is most of a large trailer, is not kept.
		const chunkSize, abortedSize = 56, 32
		o.chunks, o.aborted, o.ranges = v.trailer.Chunks, v.trailer.Aborted, make([]*cacheEntry, len(v.trailer.Chunks))
		kept := min(e.bytes, e.pool.charge(len(o.chunks)*chunkSize+len(o.aborted)*abortedSize))
		e.pool.bytes, e.bytes = e.pool.bytes-e.bytes+kept, kept
	case len(v.corrupt) > 0 && e.end-e.first == 1:
		m.failLoad(e, corruptChunk(e.first))
		return
	default:
		e.data = p
		for _, i := range v.corrupt {
			m.failLoad(m.splitChunk(e, i), corruptChunk(i))
		}
		if len(v.corrupt) == e.end-e.first {
			m.dropEntry(e)
			return
		}
	}
	now := m.env.Loop.Now()
	e.state, e.usedAt, e.loadedAt, e.loadFailure = entryCached, now, now, loadFailure{since: task.Never}
}

// splitChunk gives one chunk of a range an entry of its own, which must then be failed.
func (m *Manager) splitChunk(e *cacheEntry, i int) *cacheEntry {
	single := m.newEntry(e.partition, e.pool, e.object, i, i+1)
	single.since = e.since
	return single
}

// failLoad records a failed attempt, and wakes the readers when the next may begin. The chunks of a
// range are retried one by one.
func (m *Manager) failLoad(e *cacheEntry, err error) {
	if e.end-e.first > 1 {
		for i := e.first; i < e.end; i++ {
			m.failLoad(m.splitChunk(e, i), err)
		}
		m.dropEntry(e)
		return
	}
	now := m.env.Loop.Now()
	e.releaseRoom(entryFailed)
	e.err, e.retryAt = err, now.Add(min(max(now.Sub(e.since), minReloadDelay), maxReloadDelay))
	m.env.Loop.At(e.retryAt, e.partition.WakeWatchers)
	if !e.isLogged && (isLoss(err) || e.isOverdue(now)) {
		e.isLogged = m.logReadFailure(e.partition, err)
	}
}

// logReadFailure logs the error unless the last line was too recent, and reports whether it did.
func (m *Manager) logReadFailure(p *replica.Partition, err error) bool {
	next, interval := &m.reads.nextFailureLog, failureLogInterval
	if isLoss(err) && !errors.Is(err, errNoStore) {
		next, interval = &m.reads.nextLossLog, lossLogInterval
	}
	if now := m.env.Loop.Now(); now >= *next {
		*next = now.Add(interval)
		event.TierReadError.Logf(m.env.Log, "cannot read remote records of %s: %v", p.Log.Name, err)
		return true
	}
	return false
}

func remoteReadError(p *replica.Partition, err error) error {
	if mutant.On(mutant.MissingIsOutOfRange) && isMissing(err) {
		return fmt.Errorf("%w: %w", protocol.ErrOffsetOutOfRange, err)
	}
	if !isLoss(err) {
		err = fmt.Errorf("%w: %w", ErrPending, err)
	}
	return fmt.Errorf("%w: cannot read remote records of %s: %w", protocol.ErrKafkaStorageError, p.Log.Name, err)
}

// requestListing lists the partition's objects, because its catalog is not loaded or lacks the
// offset. It returns the error for the reader.
func (m *Manager) requestListing(p *replica.Partition, offset record.Offset) error {
	if m.env.Store == nil {
		m.logReadFailure(p, errNoStore)
		return remoteReadError(p, errNoStore)
	}
	c, now := &m.reads, m.env.Loop.Now()
	e := c.listings[p.Log.Number]
	if e == nil {
		if e = m.newEntry(p, nil, nil, 0, 0); c.listings == nil {
			c.listings = make(map[storage.LogNumber]*cacheEntry)
		}
		c.listings[p.Log.Number], e.since = e, now
	}
	if e.usedAt = now; e.state != entryLoading && now >= e.retryAt {
		e.state = entryLoading
		m.env.Loop.Go("list objects for a reader", func(t *task.Task) {
			if err := m.listForReader(t, p, offset); err != nil {
				m.failLoad(e, err)
			} else {
				m.dropEntry(e)
			}
			p.WakeWatchers()
		})
	}
	return m.waitError(e)
}

// listForReader lists the objects, and returns an error if the offset is remote and in none of them.
func (m *Manager) listForReader(t *task.Task, p *replica.Partition, offset record.Offset) error {
	if !m.hasReplica(p) {
		return protocol.ErrNotLeaderOrFollower
	}
	c, err := m.loadCatalog(t, p, m.cachedCatalog(p) != nil)
	end := p.Log.LocalStart()
	if err != nil || offset < p.Log.Start() || offset >= end || len(c.covering(p, offset)) > 0 {
		return err
	}
	isNext := func(o Object) bool { return o.Base > offset && o.Epoch == p.Log.Epochs().At(o.Base) }
	if i := slices.IndexFunc(c.objects, isNext); i >= 0 {
		end = min(end, c.objects[i].Base)
	}
	return fmt.Errorf("offsets %d to %d, prefix %s: %w", offset, end-1, c.prefix, errNotCovered)
}

// waitError returns the error for a reader of an entry that is not cached.
func (m *Manager) waitError(e *cacheEntry) error {
	// A retry that only waits for room has no failure to report once other requests succeed again.
	// Wrong bytes may have come from the network or a cache, so only the retry can confirm them.
	mayBeTransient := isStoreFailure(e.err) || errors.Is(e.err, errWrongBytes)
	hasRecovered := e.state == entryQueued && mayBeTransient && m.store.health.backoffs[opGet].failures == 0
	switch {
	case e.isOverdue(m.env.Loop.Now()) && !hasRecovered:
		return remoteReadError(e.partition, e.failure())
	case e.state == entryQueued && m.reads.stall != nil:
		return remoteReadError(e.partition, fmt.Errorf("waiting for another read: %v", m.reads.stall))
	}
	return ErrPending
}
