package journal

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"barnabas/core/env"
	"barnabas/core/record"
)

// SegmentInfo holds the fields of a segment's header block, as found and unvalidated.
type SegmentInfo struct {
	Format    uint16
	Features  uint32
	Number    uint64
	Bytes     uint64
	Journal   [16]byte
	Directory [16]byte
}

// CommitInfo holds the fields of a commit header.
type CommitInfo struct {
	Sequence, Generation                 uint64
	KnownDurable                         uint64 // the highest sequence known durable when it was written
	Hash, PreviousHash                   uint64
	Closing                              bool // the last commit of a clean shutdown
	Total, Payload, Table, PreviousTable uint32
	Entries                              []byte // the entry table, for EachEntry; valid only during the callback
}

// FindingKind classifies a range of a segment.
type FindingKind uint8

// Finding kinds.
const (
	Intact  FindingKind = iota // a commit whose checksums are all valid
	Corrupt                    // invalid data that had been durable
	Torn                       // a commit that was never completed or that recovery dropped, and what follows it
	Unused                     // no commits of this journal up to the end of the file
	// Superseded is invalid data that no replay reads, and that may never have been durable.
	Superseded
)

// Finding describes one range of a segment.
type Finding struct {
	Kind     FindingKind
	Position uint32
	Sequence uint64     // the commit's sequence, or 0 if unknown
	Commit   CommitInfo // set if the commit header is valid
	Problem  string     // what is wrong with the range
}

// InspectContext is what the checkpoints and the next segment reveal about the segment being
// inspected.
type InspectContext struct {
	Durable          uint64 // the highest sequence known durable
	Covered          uint64 // the highest sequence that a checkpoint covers, whether or not it was known durable
	CoveredByAll     uint64 // the highest sequence that every checkpoint covers
	Generation       uint64 // commits of older generations beyond Durable and Covered were dropped by recovery
	Next             uint64 // sequence of the next segment's first commit, or 0 if it has none
	NextGeneration   uint64 // the generation of that commit
	NextDurable      uint64 // the highest sequence that that commit declares durable
	NextUnrecognized bool   // the next segment starts with data that is not a commit
}

// ErrNotJournal means that a file is not a journal segment or checkpoint.
var ErrNotJournal = errors.New("not a journal file: unknown magic")

// InspectHeader reads the header block of a segment file and describes any inconsistency in it.
// number is the segment number from the file name, or negative if the name has none. It returns the
// reader's errors or ErrNotJournal.
func InspectHeader(r io.ReaderAt, number int64) (info SegmentInfo, problem string, err error) {
	p := make([]byte, 68)
	if n, err := readAt(r, p, 0); err != nil || n < len(p) || string(p[:8]) != segmentMagic {
		return info, "", errors.Join(ErrNotJournal, err)
	}
	be := binary.BigEndian
	info = SegmentInfo{
		Format: be.Uint16(p[8:]), Features: be.Uint32(p[12:]), Number: be.Uint64(p[16:]), Bytes: be.Uint64(p[56:]),
		Journal: [16]byte(p[24:40]), Directory: [16]byte(p[40:56]),
	}
	if number < 0 {
		number = int64(info.Number)
	}
	_, _, intact, err := parseSegmentHeader(p, uint32(number))
	switch {
	case err != nil:
		return info, err.Error(), nil
	case !intact:
		return info, "the header block fails its checksum", nil
	}
	return info, "", nil
}

// InspectSegment calls visit, in order, for each range of a segment file of the given size. It
// needs no other files. An invalid commit is corrupt if a later commit in the file, or the
// InspectContext, shows that it had been durable, and torn otherwise (rule J3). At most one commit
// is in memory at a time. It returns the errors of the reader and of visit.
func InspectSegment(r io.ReaderAt, size int64, info SegmentInfo, known InspectContext, visit func(Finding) error) error {
	in := &inspector{reader: r, size: size, segment: info, context: known}
	for at := int64(segmentHeaderBytes); at+env.BlockBytes <= size; {
		f, next, err := in.inspectAt(at)
		if err != nil {
			return err
		}
		if err := visit(f); err != nil || next == 0 {
			return err
		}
		at = next
	}
	return nil
}

// InspectNext adds what the following segment reveals to the context. number is the segment number
// from that file's name. It returns the reader's errors.
func (k *InspectContext) InspectNext(r io.ReaderAt, info SegmentInfo, number uint32) error {
	next, problem, err := InspectHeader(r, int64(number))
	if errors.Is(err, ErrNotJournal) || err == nil && (problem != "" || next.Journal != info.Journal) {
		return nil // the next segment belongs to another journal or is unused
	}
	p := make([]byte, env.BlockBytes)
	if _, err = readAt(r, p, segmentHeaderBytes); err != nil {
		return err
	}
	h, _, ok := parseHeader(p, info.Journal)
	switch {
	case !ok:
		k.NextUnrecognized = !isZero(p)
	case h.at == Location{number, segmentHeaderBytes}:
		k.Next, k.NextGeneration, k.NextDurable = h.sequence, h.generation, h.knownDurable
		k.Durable = max(k.Durable, h.knownDurable)
	}
	return nil
}

// inspector iterates over a segment file.
type inspector struct {
	reader  io.ReaderAt
	size    int64
	segment SegmentInfo
	context InspectContext
	last    commitHeader // the last valid commit; its sequence is 0 if there is none
	hash    uint64       // hash of last, or 0 if unknown
	memory  []byte
}

// inspectAt classifies the range at the position and returns the next position, or 0 at the end.
func (in *inspector) inspectAt(at int64) (Finding, int64, error) {
	f := Finding{Position: uint32(at)}
	h, hash, ok, err := in.headerAt(at)
	if err != nil {
		return f, 0, err
	}
	if !ok || !in.follows(&h) {
		return in.classifyBadCommit(f, at+env.BlockBytes)
	}
	f.Sequence, f.Commit = h.sequence, h.info(hash)
	p, err := in.read(at, int(h.total))
	if err != nil {
		return f, 0, err
	}
	if f.Problem = h.checksumProblem(p); f.Problem != "" {
		f, next, err := in.classifyBadCommit(f, at+int64(h.total))
		if next > 0 {
			in.last, in.hash = h, hash // the header is valid, so the next commit must chain to it
		}
		return f, next, err
	}
	f.Commit.Entries = p[HeaderBytes+h.payload : HeaderBytes+h.payload+h.table]
	if f.Problem = h.tableProblem(p); f.Problem != "" {
		f.Kind = Corrupt // the checksums match, so recovery would accept these bytes
	}
	in.last, in.hash = h, hash
	return f, at + int64(h.total), nil
}

// follows reports whether the commit continues the chain, as far as this file shows.
func (in *inspector) follows(h *commitHeader) bool {
	if in.wasDropped(h) {
		return false
	}
	return in.last.sequence == 0 || h.sequence == in.last.sequence+1 && (in.hash == 0 || h.previousHash == in.hash)
}

// wasDropped reports whether an earlier recovery dropped the commit as torn.
func (in *inspector) wasDropped(h *commitHeader) bool {
	return h.generation < in.last.generation ||
		h.sequence > max(in.context.Durable, in.context.Covered) && h.generation < in.context.Generation
}

// classifyBadCommit classifies an invalid range by scanning for later commits.
//
// A start does not sync the commits that nothing declares durable. It copies their batches, moves both
// checkpoints beyond them, and only then declares later commits durable (rule S15). So for a commit
// that no replay reads, only the declarations of its own process and of its successor are proof.
func (in *inspector) classifyBadCommit(f Finding, from int64) (Finding, int64, error) {
	durable, later, resumeAt := in.context.Durable, false, int64(0)
	first := commitHeader{}
	// If the generation is unknown, the declarations of the first one apply: it inherits no commits.
	generation, proven := cmp.Or(f.Commit.Generation, in.last.generation, 1), uint64(0)
	if in.context.NextGeneration == generation {
		proven = in.context.NextDurable
	}
	for at := from; at+env.BlockBytes <= in.size; at += env.BlockBytes {
		h, _, ok, err := in.headerAt(at)
		if err != nil {
			return f, 0, err
		}
		if !ok || h.sequence <= in.last.sequence {
			continue
		}
		durable, later = max(durable, h.knownDurable), true
		if resumeAt == 0 && !in.wasDropped(&h) {
			resumeAt, first = at, h
		}
		if h.generation == generation || at == resumeAt {
			proven = max(proven, h.knownDurable)
		}
	}
	if f.Sequence == 0 && in.last.sequence > 0 {
		f.Sequence = in.last.sequence + 1
	} else if f.Sequence == 0 && resumeAt > 0 {
		f.Sequence = first.sequence - 1
	}
	isCovered := f.Sequence > 0 && f.Sequence < in.context.CoveredByAll // replay checks the last covered commit
	if isCovered {
		durable = proven
	}
	mayBeEnd := resumeAt == 0 && f.Commit.Total == 0
	switch {
	case f.Sequence > 0 && durable >= f.Sequence && !(mayBeEnd && in.rolled(f.Sequence)):
		problem := cmp.Or(f.Problem, "the commit header is missing or corrupt")
		f.Kind, f.Problem = Corrupt, fmt.Sprintf("%s, and commits up to %d were durable", problem, durable)
	case isCovered && !mayBeEnd:
		f.Kind = Superseded
	case later || f.Problem != "":
		f.Kind, resumeAt = Torn, 0
	default:
		f.Kind = Unused
	}
	if resumeAt > 0 {
		in.last = commitHeader{sequence: first.sequence - 1, generation: in.last.generation}
		in.hash = first.previousHash
	}
	return f, resumeAt, nil
}

// rolled reports whether the commit is, or may be, in the next segment because it did not fit in
// this one.
func (in *inspector) rolled(sequence uint64) bool {
	return in.context.NextUnrecognized || in.context.Next > 0 && sequence >= in.context.Next
}

// headerAt reads the commit header at the position. ok is false unless the header is valid and
// records this location.
func (in *inspector) headerAt(at int64) (h commitHeader, hash uint64, ok bool, err error) {
	var p [HeaderBytes]byte
	if n, err := readAt(in.reader, p[:], at); err != nil || n < len(p) {
		return h, 0, false, err
	}
	h, hash, ok = parseHeader(p[:], in.segment.Journal)
	ok = ok && h.at == Location{uint32(in.segment.Number), uint32(at)} && at+int64(h.total) <= in.size
	return h, hash, ok, nil
}

func (in *inspector) read(at int64, size int) ([]byte, error) {
	if len(in.memory) < size {
		in.memory = make([]byte, size)
	}
	_, err := readAt(in.reader, in.memory[:size], at)
	return in.memory[:size], err
}

// InspectCommit decodes a quarantined commit and describes what is wrong with it.
func InspectCommit(p []byte) Finding {
	f := Finding{Kind: Corrupt, Problem: "the commit header is missing or corrupt"}
	if len(p) < HeaderBytes {
		return f
	}
	h, hash, ok := parseHeader(p, [16]byte(p[8:24]))
	if !ok {
		return f
	}
	f.Position, f.Sequence, f.Commit = h.at.Position, h.sequence, h.info(hash)
	if f.Problem = fmt.Sprintf("only %d bytes are present", len(p)); int(h.total) > len(p) {
		return f
	}
	if f.Problem = h.checksumProblem(p); f.Problem == "" {
		f.Kind, f.Commit.Entries = Intact, p[HeaderBytes+h.payload:HeaderBytes+h.payload+h.table]
	}
	return f
}

func (h *commitHeader) info(hash uint64) CommitInfo {
	return CommitInfo{
		Sequence: h.sequence, Generation: h.generation, KnownDurable: h.knownDurable, Hash: hash,
		PreviousHash: h.previousHash,
		Closing:      h.flags&flagClosing != 0,
		Total:        h.total, Payload: h.payload, Table: h.table, PreviousTable: h.previousTable,
	}
}

// checksumProblem names the checksum of commit p that fails, or returns "".
func (h *commitHeader) checksumProblem(p []byte) string {
	if _, _, err := h.verifyBody(p); err != nil {
		return err.Error()
	}
	return ""
}

// tableProblem describes any other defect of commit p, or returns "". The checksums must be valid.
func (h *commitHeader) tableProblem(p []byte) string {
	from := HeaderBytes + h.payload
	if err := parseTable(p[from:from+h.table], func(Entry) error { return nil }); err != nil {
		return fmt.Sprintf("commit %d: %v", h.sequence, err)
	}
	from += h.table
	if record.Checksum(p[from:from+h.previousTable]) != h.previousSum {
		return fmt.Sprintf("the copy of the previous table in commit %d fails its checksum", h.sequence)
	}
	return ""
}

// EachEntry calls visit for each entry of a known kind in a commit's table. It fails on a malformed
// table or an error from visit.
func EachEntry(table []byte, visit func(Entry) error) error { return parseTable(table, visit) }

// readAt fills p, stopping at the end of the file.
func readAt(r io.ReaderAt, p []byte, at int64) (int, error) {
	n, err := r.ReadAt(p, at)
	clear(p[n:])
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return n, err
}

// CheckpointInfo holds the fields of a checkpoint.
type CheckpointInfo struct {
	Number, Generation uint64
	Durable            uint64 // the highest sequence known durable when it was written
	Sequence, Hash     uint64 // sequence number and hash of the last covered commit
	Next               Location
	Oldest             uint32
	Journal, Directory [16]byte
	State              []byte
}

// InspectCheckpoint decodes a checkpoint file. empty means that the file is preallocated but was
// never written. An error describes what is wrong with the file.
func InspectCheckpoint(p []byte) (info CheckpointInfo, empty bool, err error) {
	c, ok, err := parseCheckpoint(p)
	switch {
	case err != nil:
		return info, false, err
	case !ok && isZero(p):
		return info, true, nil
	case !ok && !bytes.HasPrefix(p, []byte(checkpointMagic)):
		return info, false, ErrNotJournal
	case !ok:
		return info, false, errors.New("the checkpoint fails its checksum or is truncated")
	}
	return CheckpointInfo{
		Number: c.number, Generation: c.generation, Durable: c.durable, Sequence: c.sequence, Hash: c.hash, Next: c.next,
		Oldest: c.oldest, Journal: c.id.journal, Directory: c.id.directory, State: c.joinedState(),
	}, false, nil
}

// CheckpointName returns the name of one of the two checkpoint files.
func CheckpointName(which uint64) string { return checkpointName(which) }

// SegmentName returns the file name of a segment.
func SegmentName(number uint32) string { return segmentName(number) }

// SegmentNumber parses the segment number from a file name.
func SegmentNumber(name string) (uint32, bool) { return segmentNumber(name) }

// IsSegment reports whether the bytes start with the magic of a journal segment.
func IsSegment(p []byte) bool { return bytes.HasPrefix(p, []byte(segmentMagic)) }

// IsCheckpoint reports whether the bytes start with the magic of a checkpoint.
func IsCheckpoint(p []byte) bool { return bytes.HasPrefix(p, []byte(checkpointMagic)) }
