package storage

import (
	"errors"
	"fmt"
	"slices"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/internal/ioclass"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/task"
)

// logReader finds a log's batches in memory, and loads those that are not.
type logReader struct {
	log *Log

	loaded   []loadedRange   // the most recent loads, oldest first
	inflight []*inflightLoad // loads that are running or queued
	gaps     offsetGaps
}

// inflightLoad is a range that is being read, or that is queued for it.
type inflightLoad struct {
	rangeLoad
	guard              // taken when the load was admitted
	readSize, reserved int
	isQueued           bool
	done               *task.Pending[task.Done]
}

// Load reads the batch that contains the offset, and some that follow, into memory. It returns
// KAFKA_STORAGE_ERROR on an I/O error or a corrupt batch.
func (l *Log) Load(offset record.Offset) *task.Pending[task.Done] {
	return l.reads.load(rangeLoad{offset: offset, priority: LoadRequired})
}

// LoadToSend loads the batch that contains the offset, and some that follow, for a Slice with
// ToSend and the given size limit. It returns nil if a load of that priority is not admitted
// now. See Load for the errors.
func (l *Log) LoadToSend(offset record.Offset, bytesMax int, priority LoadPriority) *task.Pending[task.Done] {
	return l.reads.load(rangeLoad{offset: offset, toSend: true, bytesMax: bytesMax, priority: priority})
}

// rangeLoad is a request to load a range.
type rangeLoad struct {
	offset   record.Offset
	toSend   bool
	bytesMax int // what the reader takes at once; 0 if unknown
	priority LoadPriority
	class    ioclass.Class
}

func (rd *logReader) load(q rangeLoad) *task.Pending[task.Done] {
	l, loop := rd.log, rd.log.directory.env.Loop
	q.offset, q.class = rd.gaps.skip(q.offset), ioclass.Of(loop)
	offset := q.offset
	if i := l.tail.search(offset); i < len(l.tail) && l.tail[i].base <= offset && l.tail[i].end > l.offsets.FileEnd() {
		if l.tail[i].bypassesJournal() { // writeback will hit the same corruption and mark the range corrupt
			return task.Completed(loop, task.Done{}, fmt.Errorf("%w: offset %d of %s was in a file that was removed",
				protocol.ErrKafkaStorageError, offset, l.Name))
		}
		assert.That(l.tail[i].lost || l.tail[i].location.Segment >= l.directory.journal.FirstSegment(),
			"a batch that is in no segment file is in the journal")
		return rd.loadJournaled(l.tail[i], q.priority)
	}
	// A time-sliced fetch may request a range that has arrived since it read the partition.
	if offset >= l.End() || q.priority != LoadRequired && l.directory.readCache.contains(l.Number, offset) {
		return task.Completed(loop, task.Done{}, nil)
	}
	return rd.loadRange(q)
}

// loadError converts a load's error for the caller. It returns nil if the batch has moved and the
// caller should retry the read.
func loadError(err error) error {
	if errors.Is(err, journal.ErrRecycled) || errors.Is(err, errStale) {
		return nil
	}
	if err != nil && !errors.Is(err, protocol.ErrKafkaStorageError) {
		return fmt.Errorf("%w: %w", protocol.ErrKafkaStorageError, err)
	}
	return err
}

// loadRange reads a range that starts with the batch containing the offset, unless such a read is
// already in progress. It returns nil if the load is not admitted.
func (rd *logReader) loadRange(q rangeLoad) *task.Pending[task.Done] {
	d, c := rd.log.directory, &rd.log.directory.readCache
	for _, u := range rd.inflight {
		if u.offset != q.offset || !q.toSend && u.toSend {
			continue
		}
		if u.isQueued && q.priority > LoadPrefetch { // a waiting reader must not wait for the queue
			if !c.hasSlot(q.priority) {
				return nil
			}
			u.start()
		}
		return u.done
	}
	if !c.hasSlot(q.priority) && q.priority != LoadPrefetch {
		return nil
	}
	readSize, reserved := rd.sizeLoad(q.offset)
	if !c.hasRoom(reserved, q.priority) {
		if q.priority != LoadRequired {
			return nil
		}
		// What the reader does not take at once would be evicted before it comes back.
		readSize = min(readSize, max(q.bytesMax, d.knobs.readBytes/minReadDivisor))
	}
	c.reservedBytes += reserved
	u := &inflightLoad{
		rangeLoad: q, guard: rd.log.guard(), readSize: readSize, reserved: reserved,
		done: task.NewPending[task.Done](d.env.Loop),
	}
	rd.inflight = append(rd.inflight, u)
	if u.isQueued = !c.hasSlot(q.priority); u.isQueued {
		c.queued.Push(u)
	} else {
		u.start()
	}
	return u.done
}

// start runs the load, and afterwards the queued loads that have a slot.
func (u *inflightLoad) start() {
	l, c := u.log, &u.log.directory.readCache
	u.isQueued = false
	c.running++
	ioclass.Go(c.loop, u.class, "read a partition log", func(t *task.Task) {
		r, err := l.reads.loadFile(t, u.offset, u.readSize, u.toSend)
		c.running--
		u.unregister()
		if r != nil {
			r.class = u.class
			c.add(r)
			if !l.segments.containing(r.base()).mayHaveGaps { // with gaps, the next range may already be cached
				l.reads.readAhead(r)
			}
		}
		c.startQueued()
		u.done.Complete(task.Done{}, loadError(err))
	})
}

// unregister removes the load from its log and returns its room in the read cache.
func (u *inflightLoad) unregister() {
	reads := &u.log.reads
	u.log.directory.readCache.reservedBytes -= u.reserved
	if reads.inflight = slices.DeleteFunc(reads.inflight, func(v *inflightLoad) bool { return v == u }); len(reads.inflight) == 0 {
		reads.inflight = nil
	}
}

// isObsolete reports whether the offset may have left the log's files since the load was admitted.
func (u *inflightLoad) isObsolete() bool {
	return u.isStale() || u.offset < u.log.LocalStart() || u.log.directory.isDone()
}

// minReadDivisor is the ratio of the first read size to the smallest, which a full cache allows.
const minReadDivisor = 4

// sizeLoad returns the read size for a load, which doubles for a sequential reader, and an estimate
// of the range's size. A range is larger than the read size if its batches are.
func (rd *logReader) sizeLoad(offset record.Offset) (readSize, estimate int) {
	l, k := rd.log, &rd.log.directory.knobs
	readSize, estimate = k.readBytes, max(k.readBytes, k.sequentialReadBytes)
	previous, isSequential := rd.rangeBefore(offset)
	if isSequential {
		readSize = min(2*previous.readSize, k.sequentialReadBytes)
		estimate = max(estimate, int(previous.to-previous.from))
	}
	if s := l.segments.containing(offset); s != nil {
		left := int(l.writeback.fileBytes(s))
		if offset > s.base {
			left -= int(previous.to)
		}
		estimate = min(estimate, roundUp(max(left, 0)))
	}
	return readSize, max(estimate, env.BlockBytes)
}

// readAheadRanges is the number of ranges to read ahead, so that the device reads the next range
// while one is sent to the client.
const readAheadRanges = 2

// readAhead starts loading the ranges after the given one if its reader is likely to need them
// soon.
func (rd *logReader) readAhead(r *cachedRange) {
	l := rd.log
	last, unread := l.directory.readCache.unread(r)
	next := last.end()
	if r.sequential && unread < readAheadRanges && next < l.offsets.FileEnd() && !rd.isInArena(next) &&
		rd.loadRange(rangeLoad{offset: next, toSend: r.toSend, priority: loadReadAhead, class: r.class}) != nil {
		l.directory.env.Probe.Hit(simhook.ProbeReadAhead)
	}
}

// isInArena reports whether the batch that contains the offset is in the journal's arena.
func (rd *logReader) isInArena(offset record.Offset) bool {
	l, i := rd.log, rd.log.tail.search(offset)
	return i < len(l.tail) && l.tail[i].base <= offset && l.directory.journal.IsInMemory(l.tail[i].location, l.tail[i].bytes)
}

// loadFile reads the batch that contains the offset, and some that follow, from the segment file
// and verifies them (rule A4). The range is nil if the reader should retry instead. It returns an
// I/O error, KAFKA_STORAGE_ERROR for corruption, or errStale.
func (rd *logReader) loadFile(t *task.Task, offset record.Offset, readSize int, toSend bool) (*cachedRange, error) {
	l, d := rd.log, rd.log.directory
	d.env.Probe.Hit(simhook.ProbeFileRead)
	s := l.segments.containing(offset)
	if s == nil && (offset < l.LocalStart() || offset >= l.End()) { // deleted or truncated since the load was requested
		return nil, errStale
	}
	if s == nil {
		return nil, fmt.Errorf("no segment of %s has offset %d", l.Name, offset)
	}
	previous, isSequential := rd.rangeBefore(offset)
	if offset == s.base {
		previous = loadedRange{} // its positions are in another file
	}
	sc := &scanner{guard: l.guard(), segment: s, readSize: readSize, position: previous.to, nextOffset: offset}
	isPositioned := isSequential || offset == s.base
	r := &cachedRange{log: l.Number, reader: rd, sequential: isSequential || offset == l.LocalStart(), toSend: toSend}
	if toSend {
		if ok, err := sc.mapRange(t, r, offset, isPositioned, previous); err != nil {
			return nil, err
		} else if ok {
			return r, nil
		}
	}
	if !isPositioned || offset == s.base && s.sealed { // also replaces a closed segment's corrupt index
		if err := sc.seekBatch(t, offset); err != nil {
			return nil, err
		}
	}
	if ok, err := sc.readRange(t, r, offset); !ok {
		return nil, err
	}
	from := sc.memoryStart + r.batches[0].from
	to := sc.memoryStart + r.batches[len(r.batches)-1].to
	rd.remember(loadedRange{base: r.base(), end: r.end(), from: from, to: to, readSize: readSize})
	return r, nil
}

// readRange fills r with the batch that contains the offset and those that follow in the same read.
// If it cannot, ok is false, and it returns the same errors as loadFile.
func (sc *scanner) readRange(t *task.Task, r *cachedRange, offset record.Offset) (ok bool, err error) {
	l, s, d := sc.log, sc.segment, sc.log.directory
	if r.toSend {
		_, estimate := l.reads.sizeLoad(offset)
		d.readCache.buffers.enter(t, estimate)
		defer d.readCache.buffers.leave(estimate)
	}
	if err = sc.checkStale(); err == nil {
		err = sc.bufferRange(t)
	}
	if err != nil {
		sc.free()
		return false, err
	}
	err = sc.scan(t, func(h *record.Header, p []byte) bool {
		if h.EndOffset() > offset {
			from := sc.position - sc.memoryStart
			r.batches = append(r.batches,
				cachedBatch{h.BaseOffset, h.EndOffset(), from, from + uint32(len(p)), h.LeaderEpoch})
			r.memory = sc.detach()
		}
		return true
	}, func() bool { return r.memory != nil })
	switch {
	case r.memory == nil && err == nil && l.corrupt.At(offset) == nil && s.mayHaveGaps && l.writeback.fileEndOffset(s) > offset:
		l.reads.addGap(offset, l.writeback.fileEndOffset(s))
		return false, nil
	case r.memory == nil && err == nil && l.corrupt.At(offset) == nil:
		return false, l.reads.loadFromJournal(t, s, offset)
	case r.memory == nil:
		return false, err
	case err != nil:
		d.env.Disk.FreeBuffer(r.memory)
		return false, err
	}
	if first := r.batches[0].base; first > offset && l.corrupt.At(offset) == nil {
		if !s.mayHaveGaps { // otherwise the caller would miss the cache and reload forever
			d.env.Disk.FreeBuffer(r.memory)
			return false, l.reads.loadFromJournal(t, s, offset)
		}
		l.reads.addGap(offset, first)
	}
	return true, nil
}

// loadFromJournal reads a batch from the journal because the segment file should have it but does
// not. It returns the same errors as loadFile.
func (rd *logReader) loadFromJournal(t *task.Task, s *logSegment, offset record.Offset) error {
	l, i := rd.log, rd.log.tail.search(offset)
	if offset < l.offsets.SyncedEnd() || i == len(l.tail) || l.tail[i].lost || l.tail[i].bypassesJournal() {
		return fmt.Errorf("%s has no batch for offset %d", l.dir.segmentPath(s), offset)
	}
	b, j, g := l.tail[i], l.directory.journal, l.guard()
	if _, err := j.Load(b.location, b.bytes).Wait(t); err != nil {
		return err
	}
	if g.isStale() {
		return errStale
	}
	p, _, pinned, err := j.Bytes(b.location, b.bytes)
	if pinned != nil {
		defer pinned.Release()
		if !b.matchesHeader(p) {
			err = b.mismatchError()
		}
	}
	if err != nil {
		l.writeback.markBatchLost(&b, err)
	}
	return nil
}
