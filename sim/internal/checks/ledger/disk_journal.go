package ledger

import (
	"encoding/binary"
	"errors"
	"fmt"

	"barnabas/sim/internal/checks/diskformat"
)

const (
	blockBytes        = diskformat.BlockBytes
	commitHeaderBytes = diskformat.CommitHeaderBytes
	segmentMagic      = "BARNJSEG"
)

// journalReader replays the journal's chain of commits.
type journalReader struct {
	image            Image
	segments         map[uint32][]byte // cache; nil if missing or not of this journal
	logs             map[uint64]*Log
	checkpointedUpTo map[uint64]diskformat.Moment // per log, the position that the checkpoint covers
	checkpoint       diskformat.Checkpoint
	sequence         uint64
	hash             uint64
	cleanShutdown    bool
	commits          []diskformat.CommitHeader // those that were replayed
}

func newJournalReader(image Image) *journalReader {
	return &journalReader{image: image, segments: make(map[uint32][]byte), logs: make(map[uint64]*Log)}
}

// read loads the newest checkpoint and replays the commits after it. Without a checkpoint, the
// journal does not exist yet.
func (r *journalReader) read() error {
	var found bool
	if r.checkpoint, found = newestCheckpoint(r.image); !found {
		return nil
	}
	r.sequence, r.hash = r.checkpoint.Sequence, r.checkpoint.Hash
	if err := r.readState(); err != nil {
		return fmt.Errorf("checkpoint %d: %w", r.checkpoint.Number, err)
	}
	at := r.checkpoint.Position
	for number := r.checkpoint.Segment; ; number, at = number+1, blockBytes {
		p, ok := r.segment(number)
		if !ok {
			return nil
		}
		before := r.sequence
		if err := r.replaySegment(p, number, int(at)); err != nil {
			return fmt.Errorf("segment %d, commit %d: %w", number, r.sequence+1, err)
		}
		if r.sequence == before && number > r.checkpoint.Segment {
			return nil
		}
	}
}

// segment returns the contents of a journal segment. A file whose header has a different number
// than its name is a spare, and is ignored.
func (r *journalReader) segment(number uint32) ([]byte, bool) {
	p, known := r.segments[number]
	if !known {
		p = r.loadSegment(number)
		r.segments[number] = p
	}
	return p, p != nil
}

func (r *journalReader) loadSegment(number uint32) []byte {
	p, ok := r.image.Read(diskformat.SegmentName(number))
	if !ok || len(p) < blockBytes || string(p[:8]) != segmentMagic || checksum(p[:64]) != binary.BigEndian.Uint32(p[64:]) ||
		binary.BigEndian.Uint64(p[16:]) != uint64(number) || [16]byte(p[24:40]) != r.checkpoint.JournalID {
		return nil
	}
	return p
}

// replaySegment applies the commits in one segment.
func (r *journalReader) replaySegment(p []byte, number uint32, at int) error {
	for at+blockBytes <= len(p) {
		c := p[at:]
		h, ok := r.headerAt(p, number, at)
		var table []byte
		if ok = ok && h.Sequence == r.sequence+1 && h.PreviousHash == r.hash; ok {
			if r.wasDropped(&h) || h.Size > len(c) || commitHeaderBytes+h.PayloadBytes+h.TableBytes > h.Size || !h.HasPayload(c) {
				return nil
			}
			table, ok = h.Table(c)
		}
		if !ok {
			next, err := r.repairCommit(p, number, at)
			if next == 0 || err != nil {
				return err
			}
			at = next
			continue
		}
		if err := r.applyTable(table, c[:h.Size]); err != nil {
			return err
		}
		r.sequence, r.hash, r.cleanShutdown = h.Sequence, h.Hash, h.IsClosing
		r.commits = append(r.commits, h)
		at += h.Size
	}
	return nil
}

// headerAt returns the header of a commit of this journal that was written at this place.
func (r *journalReader) headerAt(p []byte, number uint32, at int) (diskformat.CommitHeader, bool) {
	h, ok := diskformat.ParseCommitHeader(p[at:])
	return h, ok && h.JournalID == r.checkpoint.JournalID && h.Segment == number && h.Position == at
}

// wasDropped reports whether an earlier recovery has discarded the commit: it has an older generation
// than the checkpoint, and is beyond its durable sequence.
func (r *journalReader) wasDropped(h *diskformat.CommitHeader) bool {
	return h.Sequence > r.checkpoint.DurableSequence && h.Generation < r.checkpoint.Generation
}

// repairCommit applies a commit with a corrupt header or table, using the copy of its table in the
// next commit, provided that the next commit declares it durable. It returns the position of the
// next commit, or 0.
func (r *journalReader) repairCommit(p []byte, number uint32, at int) (next int, err error) {
	for next = at + blockBytes; next+blockBytes <= len(p); next += blockBytes {
		h, ok := r.headerAt(p, number, next)
		if !ok || h.Sequence != r.sequence+2 || h.DurableSequence < r.sequence+1 || r.wasDropped(&h) {
			continue
		}
		table, ok := h.PreviousTable(p[next:])
		if !ok {
			return 0, nil
		}
		if err := r.applyTable(table, p[at:next]); err != nil {
			return 0, err
		}
		r.sequence, r.hash, r.cleanShutdown = r.sequence+1, h.PreviousHash, false
		return next, nil
	}
	return 0, nil
}

// applyTable applies a commit's entries.
func (r *journalReader) applyTable(table, commit []byte) error {
	entries, err := diskformat.ParseTable(table, r.sequence+1)
	for i := range entries {
		if e := &entries[i]; e.Log != 0 && !r.checkpointedUpTo[e.Log].Covers(e.Moment) {
			if err := r.applyEntry(e, commit); err != nil {
				return fmt.Errorf("log %d: %w", e.Log, err)
			}
		}
	}
	return err
}

var errUnknownLog = errors.New("entry for a log that was never created")

// applyEntry applies one entry.
func (r *journalReader) applyEntry(e *diskformat.Entry, commit []byte) error {
	if e.Kind == diskformat.Create {
		log := &Log{}
		log.Topic, log.Partition, log.Name = e.Created()
		r.logs[e.Log] = log
		return nil
	}
	log := r.logs[e.Log]
	if log == nil {
		return errUnknownLog
	}
	appends := e.Kind == diskformat.Append || e.Kind == diskformat.Filed || e.Kind == diskformat.Written
	if e.StartsSegment || len(log.segmentBases) == 0 && appends {
		log.segmentBases = append(log.segmentBases, e.Base)
	}
	if e.Kind == diskformat.Truncate || e.Kind == diskformat.Reset || e.Kind == diskformat.Bootstrapped {
		log.truncations = append(log.truncations, truncation{r.sequence + 1, e.End, len(log.Runs)})
		log.lastAppend, log.filedEnd, log.namedEnd = epochEnd{}, min(log.filedEnd, e.End), 0
	}
	switch e.Kind {
	case diskformat.Append:
		return log.applyAppend(e.Payload(commit), e.Base, e.End)
	case diskformat.Filed, diskformat.Written:
		return log.applyLargeAppend(e, commit)
	case diskformat.Synced:
		log.markSynced(e.End)
		log.addPartialBlock(e.Base, e.SyncedSize(), e.Payload(commit))
	case diskformat.Truncate:
		log.End = e.End
		log.truncateTo(e.End)
	case diskformat.Reset:
		log.restart(e.End, e.End)
	case diskformat.Bootstrapped:
		log.restart(e.Base, e.End)
	case diskformat.StartMoved:
		log.Start = e.End
		log.advanceLocalStart(e.End)
	case diskformat.Evicted:
		log.advanceLocalStart(e.End)
	case diskformat.Drop:
		delete(r.logs, e.Log)
	}
	return nil
}

// applyLargeAppend applies a Filed or a Written entry.
func (l *Log) applyLargeAppend(e *diskformat.Entry, commit []byte) error {
	if e.Base != l.End {
		return fmt.Errorf("log ends at %d, but a large append begins at %d", l.End, e.Base)
	}
	a, err := e.LargeAppend()
	if err != nil {
		return err
	}
	for _, row := range a.Rows {
		l.lastAppend = epochEnd{int32(row.Epoch), row.End}
	}
	if l.End = e.End; e.Kind == diskformat.Written {
		for _, row := range a.Rows {
			l.addUnsynced(row, a.SegmentBase)
		}
		return nil
	}
	last, block := a.Rows[len(a.Rows)-1], e.Payload(commit)
	size := last.Position + last.Size
	if checksum(block) != a.PayloadCRC || int(size%blockBytes) != len(block) {
		return fmt.Errorf("partial block of %d bytes does not match a file that ends at %d", len(block), size)
	}
	l.markSynced(e.End)
	l.addPartialBlock(a.SegmentBase, size, block)
	return nil
}

// restart empties the log.
func (l *Log) restart(start, localStart int64) {
	l.Start, l.LocalStart, l.End = start, localStart, localStart
	l.unsyncedBatches, l.segmentBases = nil, nil
}

// applyAppend applies an append entry. Its batches must begin at the log end. The exception is the
// first batch of an empty log, which may straddle the log start if records were deleted up to its
// middle.
func (l *Log) applyAppend(p []byte, base, end int64) error {
	if holds := l.Start == l.End && base < l.End && l.End < end; base != l.End && !holds {
		return fmt.Errorf("log ends at %d, but an append begins at %d", l.End, base)
	}
	if got, err := checkBatches(p, base); err != nil || got != end {
		return fmt.Errorf("batches end at %d, want %d: %w", got, end, err)
	}
	l.End = end
	for len(p) > 0 {
		length := int(binary.BigEndian.Uint32(p[8:])) + 12
		l.lastAppend = epochEnd{int32(binary.BigEndian.Uint32(p[12:])), end}
		if err := l.addRuns(p[:length]); err != nil {
			return err
		}
		p = p[length:]
	}
	return nil
}

// addRuns adds a batch's records. It does not extend a run from before a truncation, because that
// truncation would then seem to remove them.
func (l *Log) addRuns(batch []byte) error {
	sealed := 0
	if n := len(l.truncations); n > 0 {
		sealed = l.truncations[n-1].runs
	}
	runs, err := appendRuns(l.Runs[sealed:], batch)
	l.Runs = append(l.Runs[:sealed], runs...)
	return err
}
