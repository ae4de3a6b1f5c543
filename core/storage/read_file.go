package storage

import (
	"errors"
	"fmt"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage/journal"
	"barnabas/core/task"
)

// readState tracks the reads of a log's segment files.
type readState struct {
	nextOffset   record.Offset   // end of the last range; a read that starts here is sequential
	nextPosition filePosition    // file position of nextOffset
	readSize     int             // size of the last read
	inflight     []inflightLoad  // loads in progress
	boundaries   rangeBoundaries // range boundaries in the memory-mapped segment

	multipleReaders bool // several readers are following each other through the log
}

// filePosition is the position of a batch in a segment file. It is valid until the log is
// truncated.
type filePosition struct {
	segment  *logSegment
	position uint32
	version  uint64
}

// inflightLoad is a range that is being read.
type inflightLoad struct {
	offset record.Offset
	done   *task.Pending[task.Done]
	toSend bool
}

// Load reads the batch that contains the offset, and some that follow, into memory. It returns
// KAFKA_STORAGE_ERROR on an I/O error or a corrupt batch.
func (l *Log) Load(offset record.Offset) *task.Pending[task.Done] { return l.load(offset, false) }

// LoadToSend loads the batch that contains the offset, and some that follow, for a Slice with
// ToSend. See Load for the errors.
func (l *Log) LoadToSend(offset record.Offset) *task.Pending[task.Done] { return l.load(offset, true) }

func (l *Log) load(offset record.Offset, toSend bool) *task.Pending[task.Done] {
	loop := l.directory.env.Loop
	offset = l.gaps.skip(offset)
	if i := l.tail.search(offset); i < len(l.tail) && l.tail[i].base <= offset && l.tail[i].end > l.writeback.fileEnd {
		done := task.NewPending[task.Done](loop)
		if l.tail[i].bypassesJournal() { // writeback will hit the same corruption and mark the range corrupt
			done.Complete(task.Done{}, fmt.Errorf("%w: offset %d of %s was in a file that was removed",
				protocol.ErrKafkaStorageError, offset, l.Name))
			return done
		}
		assert.That(l.tail[i].lost || l.tail[i].location.Segment >= l.directory.journal.FirstSegment(),
			"a batch that is in no segment file is in the journal")
		l.directory.journal.Load(l.tail[i].location, l.tail[i].bytes).Then(func(_ task.Done, err error) {
			done.Complete(task.Done{}, loadError(err))
		})
		return done
	}
	if offset >= l.end {
		return task.Completed(loop, task.Done{}, nil)
	}
	return l.loadRange(offset, toSend)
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
// already in progress.
func (l *Log) loadRange(offset record.Offset, toSend bool) *task.Pending[task.Done] {
	for _, u := range l.reads.inflight {
		if u.offset == offset && (toSend || !u.toSend) {
			return u.done
		}
	}
	loop := l.directory.env.Loop
	done := task.NewPending[task.Done](loop)
	l.reads.inflight = append(l.reads.inflight, inflightLoad{offset, done, toSend})
	loop.Go("read a partition log", func(t *task.Task) {
		err := l.loadFile(t, offset, toSend)
		for i, u := range l.reads.inflight {
			if u.done == done {
				l.reads.inflight = append(l.reads.inflight[:i:i], l.reads.inflight[i+1:]...)
				break
			}
		}
		done.Complete(task.Done{}, loadError(err))
	})
	return done
}

// readAheadRanges is the number of ranges to read ahead, so that the device reads the next range
// while one is sent to the client.
const readAheadRanges = 2

// readAhead starts loading the ranges after the given one if its reader is likely to need them
// soon.
func (l *Log) readAhead(r *cachedRange) {
	last, unread := l.directory.readCache.unread(r)
	next := last.end()
	if r.sequential && unread < readAheadRanges && next < l.writeback.fileEnd && !l.isInArena(next) &&
		l.directory.readCache.canReadAhead() {
		l.directory.env.Probe.Sometimes(env.ProbeReadAhead)
		l.loadRange(next, r.toSend)
	}
}

// isInArena reports whether the batch that contains the offset is in the journal's arena.
func (l *Log) isInArena(offset record.Offset) bool {
	i := l.tail.search(offset)
	return i < len(l.tail) && l.tail[i].base <= offset && l.directory.journal.IsInMemory(l.tail[i].location, l.tail[i].bytes)
}

// loadFile reads the batch that contains the offset, and some that follow, from the segment file
// and verifies them (rule A4). It returns an I/O error, KAFKA_STORAGE_ERROR for corruption, or
// errStale.
func (l *Log) loadFile(t *task.Task, offset record.Offset, toSend bool) error {
	d := l.directory
	d.env.Probe.Sometimes(env.ProbeFileRead)
	s := l.segments.containing(offset)
	if s == nil {
		return fmt.Errorf("no segment of %s has offset %d", l.Name, offset)
	}
	version := l.version
	ahead := offset == l.reads.nextOffset
	if ahead && l.reads.readSize > 0 {
		l.reads.readSize = min(2*l.reads.readSize, d.knobs.sequentialReadBytes)
	} else {
		l.reads.readSize = d.knobs.readBytes
	}
	sc := &scanner{log: l, segment: s, version: version, readSize: l.reads.readSize}
	p := l.reads.nextPosition
	// the index would point to the previous batch, which would be read twice
	known := ahead && p.segment == s && p.version == version
	r := &cachedRange{log: l.Number, reader: &l.reads, sequential: ahead, toSend: toSend}
	if toSend {
		if ok, err := sc.mapRange(t, r, offset, known); ok || err != nil {
			return err
		}
	}
	// After a crash the active segment has no index, and a rebuild reads up to 1 GiB. Followers
	// fetch near the log end, where the tail has the positions.
	if b := l.activeTailBatch(s, offset); known {
		sc.position, sc.nextOffset = p.position, offset
	} else if b != nil && s.index == nil {
		sc.position, sc.nextOffset = b.position, b.base
	} else if err := l.ensureIndex(t, s); err != nil {
		return err
	} else {
		sc.seek(offset)
	}
	sc.alignReadToBatch()
	err := sc.scan(t, func(h *record.Header, p []byte) bool {
		if h.EndOffset() > offset {
			from := sc.position - sc.memoryStart
			r.batches = append(r.batches,
				cachedBatch{h.BaseOffset, h.EndOffset(), from, from + uint32(len(p)), h.LeaderEpoch})
			r.memory = sc.detach()
		}
		return true
	}, func() bool { return r.memory != nil })
	switch {
	case r.memory == nil && err == nil && l.corrupt.at(offset) == nil && s.mayHaveGaps && l.fileEndOffset(s) > offset:
		l.addGap(offset, l.fileEndOffset(s))
		return nil
	case r.memory == nil && err == nil && l.corrupt.at(offset) == nil:
		return l.loadFromJournal(t, s, offset)
	case r.memory == nil:
		return err
	case err != nil:
		d.env.Disk.FreeBuffer(r.memory)
		return err
	}
	if first := r.batches[0].base; first > offset && l.corrupt.at(offset) == nil {
		if !s.mayHaveGaps { // otherwise the caller would miss the cache and reload forever
			d.env.Disk.FreeBuffer(r.memory)
			return l.loadFromJournal(t, s, offset)
		}
		l.addGap(offset, first)
	}
	l.reads.nextOffset, l.reads.nextPosition = r.end(), filePosition{s, sc.position, version}
	d.readCache.add(r)
	if !s.mayHaveGaps { // with gaps, the next range may already be cached
		l.readAhead(r)
	}
	return nil
}

// loadFromJournal reads a batch from the journal because the segment file should have it but does
// not. It returns the same errors as loadFile.
func (l *Log) loadFromJournal(t *task.Task, s *logSegment, offset record.Offset) error {
	i := l.tail.search(offset)
	if offset < l.writeback.syncedEnd || i == len(l.tail) || l.tail[i].lost || l.tail[i].bypassesJournal() {
		return fmt.Errorf("%s has no batch for offset %d", l.path(s), offset)
	}
	b, j, version := l.tail[i], l.directory.journal, l.version
	if _, err := j.Load(b.location, b.bytes).Wait(t); err != nil {
		return err
	}
	if l.version != version || l.directory.logs.At(l.Number) != l {
		return errStale
	}
	p, _, pinned, err := j.Bytes(b.location, b.bytes)
	if pinned != nil {
		defer pinned.Release()
		if !l.matchesHeader(p, &b) {
			err = b.mismatchError()
		}
	}
	if err != nil {
		l.markBatchLost(&b, err)
	}
	return nil
}
