package ledger

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// The journal's format, deliberately duplicated here. See the documentation of package journal.
const (
	blockBytes        = 4096
	commitHeaderBytes = 128
	commitMagic       = 0x4a434d54
	segmentMagic      = "BARNJSEG"
	flagClosing       = 1
	entryHeaderBytes  = 12
	entryFixedBytes   = 28
)

// journalReader replays the journal's chain of commits.
type journalReader struct {
	image            Image
	segments         map[uint32][]byte // cache; nil if missing or not of this journal
	logs             map[uint64]*Log
	checkpointedUpTo map[uint64]journalPosition // per log, the position that the checkpoint covers
	checkpoint       checkpoint
	sequence         uint64
	hash             uint64
	cleanShutdown    bool
	commits          []commitInfo
}

func newJournalReader(image Image) *journalReader {
	return &journalReader{
		image: image, segments: make(map[uint32][]byte), logs: make(map[uint64]*Log),
		checkpointedUpTo: make(map[uint64]journalPosition),
	}
}

// commitInfo describes a replayed commit.
type commitInfo struct {
	segment                  uint32
	position                 int
	payloadBytes, tableBytes int
	durableSequence          uint64 // the highest commit that it declares durable
	sequence                 uint64
}

// read loads the newest checkpoint and replays the commits after it. Without a checkpoint, the
// journal does not exist yet.
func (r *journalReader) read() error {
	var found bool
	if r.checkpoint, found = newestCheckpoint(r.image); !found {
		return nil
	}
	r.sequence, r.hash = r.checkpoint.sequence, r.checkpoint.hash
	if err := r.readState(); err != nil {
		return fmt.Errorf("checkpoint %d: %w", r.checkpoint.number, err)
	}
	at := r.checkpoint.position
	for number := r.checkpoint.segment; ; number, at = number+1, blockBytes {
		p, ok := r.segment(number)
		if !ok {
			return nil
		}
		before := r.sequence
		if err := r.replaySegment(p, number, int(at)); err != nil {
			return fmt.Errorf("segment %d, commit %d: %w", number, r.sequence+1, err)
		}
		if r.sequence == before && number > r.checkpoint.segment {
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
	p, ok := r.image.Read(fmt.Sprintf("journal-%010d.segment", number))
	if !ok || len(p) < blockBytes || string(p[:8]) != segmentMagic || checksum(p[:64]) != binary.BigEndian.Uint32(p[64:]) ||
		binary.BigEndian.Uint64(p[16:]) != uint64(number) || [16]byte(p[24:40]) != r.checkpoint.journalID {
		return nil
	}
	return p
}

// replaySegment applies the commits in one segment.
func (r *journalReader) replaySegment(p []byte, number uint32, at int) error {
	be := binary.BigEndian
	for at+blockBytes <= len(p) {
		c := p[at:]
		if be.Uint32(c) != commitMagic || checksum(c[:124]) != be.Uint32(c[124:]) ||
			[16]byte(c[8:24]) != r.checkpoint.journalID || be.Uint64(c[32:]) != r.sequence+1 || be.Uint64(c[72:]) != r.hash ||
			be.Uint64(c[40:]) != uint64(number) || be.Uint64(c[48:]) != uint64(at) {
			next, err := r.repairCommit(p, number, at)
			if next == 0 || err != nil {
				return err
			}
			at = next
			continue
		}
		// An earlier recovery discarded older-generation commits beyond the checkpoint's durable
		// sequence.
		if be.Uint64(c[32:]) > r.checkpoint.durableSequence && be.Uint64(c[24:]) < r.checkpoint.generation {
			return nil
		}
		total, payload, table := int(be.Uint32(c[56:])), int(be.Uint32(c[60:])), int(be.Uint32(c[64:]))
		if total > len(c) || commitHeaderBytes+payload+table > total {
			return nil
		}
		rows := c[commitHeaderBytes+payload : commitHeaderBytes+payload+table]
		if checksum(c[commitHeaderBytes:commitHeaderBytes+payload]) != be.Uint32(c[88:]) {
			return nil
		}
		if checksum(rows) != be.Uint32(c[92:]) {
			next, err := r.repairCommit(p, number, at)
			if next == 0 || err != nil {
				return err
			}
			at = next
			continue
		}
		if err := r.applyTable(rows, c[:total]); err != nil {
			return err
		}
		r.sequence, r.hash = be.Uint64(c[32:]), uint64(be.Uint32(c[124:]))<<32|uint64(be.Uint32(c[88:]))
		r.cleanShutdown = be.Uint16(c[6:])&flagClosing != 0
		r.commits = append(r.commits, commitInfo{number, at, payload, table, be.Uint64(c[80:]), r.sequence})
		at += total
	}
	return nil
}

// repairCommit applies a commit with a corrupt header or table, using the copy of its table in the
// next commit, provided that the next commit declares it durable. It returns the position of the
// next commit, or 0.
func (r *journalReader) repairCommit(p []byte, number uint32, at int) (next int, err error) {
	be := binary.BigEndian
	for next = at + blockBytes; next+blockBytes <= len(p); next += blockBytes {
		n := p[next:]
		if be.Uint32(n) != commitMagic || checksum(n[:124]) != be.Uint32(n[124:]) || [16]byte(n[8:24]) != r.checkpoint.journalID ||
			be.Uint64(n[32:]) != r.sequence+2 || be.Uint64(n[40:]) != uint64(number) || be.Uint64(n[48:]) != uint64(next) ||
			be.Uint64(n[80:]) < r.sequence+1 || be.Uint64(n[32:]) > r.checkpoint.durableSequence && be.Uint64(n[24:]) < r.checkpoint.generation {
			continue
		}
		from, size := commitHeaderBytes+int(be.Uint32(n[60:]))+int(be.Uint32(n[64:])), int(be.Uint32(n[68:]))
		if from+size > len(n) || checksum(n[from:from+size]) != be.Uint32(n[96:]) {
			return 0, nil
		}
		if err := r.applyTable(n[from:from+size], p[at:next]); err != nil {
			return 0, err
		}
		r.sequence, r.hash, r.cleanShutdown = r.sequence+1, be.Uint64(n[72:]), false
		return next, nil
	}
	return 0, nil
}

// The kinds of entries that the ledger understands.
const (
	entryCreate       = 1
	entryAppend       = 2
	entryTruncate     = 3
	entryReset        = 4
	entryStart        = 5
	entryDrop         = 7
	entryFiled        = 14 // the batches were already durable in the segment file
	entryWritten      = 15 // the batches are in the segment file, possibly unsynced
	entrySynced       = 16 // the segment files are durable up to an offset
	entryEvicted      = 17
	entryBootstrapped = 18
	entryProgress     = 19 // changes no records, and does not count in a journalPosition

	flagStartsSegment = 2
)

// applyTable applies a commit's entries.
func (r *journalReader) applyTable(p, commit []byte) error {
	now := journalPosition{sequence: r.sequence}
	for len(p) >= entryHeaderBytes+entryFixedBytes {
		body := int(binary.BigEndian.Uint16(p[2:]))
		if body < entryFixedBytes || body > len(p)-entryHeaderBytes {
			return fmt.Errorf("entry has length %d, with %d bytes available", body, len(p)-entryHeaderBytes)
		}
		if p[0] == entryProgress {
			p = p[entryHeaderBytes+body:]
			continue
		}
		now.entries++
		if number := binary.BigEndian.Uint64(p[4:]); !r.checkpointedUpTo[number].covers(now) {
			if err := r.applyEntry(p[:entryHeaderBytes+body], commit); err != nil {
				return fmt.Errorf("log %d: %w", number, err)
			}
		}
		p = p[entryHeaderBytes+body:]
	}
	return nil
}

var errUnknownLog = errors.New("entry for a log that was never created")

// applyEntry applies one entry.
func (r *journalReader) applyEntry(p, commit []byte) error {
	be := binary.BigEndian
	kind, number := p[0], be.Uint64(p[4:])
	base, end := int64(be.Uint64(p[12:])), int64(be.Uint64(p[20:]))
	if number == 0 {
		return nil
	}
	if kind == entryCreate {
		extra := p[entryHeaderBytes+entryFixedBytes:]
		r.logs[number] = &Log{Topic: [16]byte(extra), Partition: int32(be.Uint32(extra[16:])), Name: string(extra[20:])}
		return nil
	}
	log := r.logs[number]
	if log == nil {
		return errUnknownLog
	}
	if p[1]&flagStartsSegment != 0 || len(log.segmentBases) == 0 && (kind == entryAppend || kind == entryFiled || kind == entryWritten) {
		log.segmentBases = append(log.segmentBases, base)
	}
	if kind == entryTruncate || kind == entryReset || kind == entryBootstrapped {
		log.truncations = append(log.truncations, truncation{r.sequence + 1, end, len(log.Runs)})
	}
	switch kind {
	case entryAppend:
		position, size := int(be.Uint32(p[32:])), int(be.Uint32(p[36:]))
		return log.applyAppend(commit[position:position+size], base, end)
	case entryFiled:
		if base != log.End {
			return fmt.Errorf("log ends at %d, but a large append begins at %d", log.End, base)
		}
		log.End = end
		log.markSynced(end)
		position, size := int(be.Uint32(p[32:])), int(be.Uint32(p[36:]))
		return log.addPartialBlockFromFiled(p[entryHeaderBytes+entryFixedBytes:], commit[position:position+size])
	case entryWritten:
		if base != log.End {
			return fmt.Errorf("log ends at %d, but a large append begins at %d", log.End, base)
		}
		log.End = end
		return log.addUnsyncedFromEntry(p[entryHeaderBytes+entryFixedBytes:])
	case entrySynced:
		log.markSynced(end)
		position, size := int(be.Uint32(p[32:])), int(be.Uint32(p[36:]))
		log.addPartialBlockFromSynced(base, p[entryHeaderBytes+entryFixedBytes:], commit[position:position+size])
	case entryTruncate:
		log.End = end
		log.truncateTo(end)
	case entryReset:
		log.restart(end, end)
	case entryBootstrapped:
		log.restart(base, end)
	case entryStart:
		log.Start = end
		log.advanceLocalStart(end)
	case entryEvicted:
		log.advanceLocalStart(end)
	case entryDrop:
		delete(r.logs, number)
	}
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
