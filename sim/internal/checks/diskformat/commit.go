// Package diskformat parses the journal, its checkpoints and record batches for the checkers. It
// deliberately repeats the formats that packages journal and storage document, so that it does not
// share their mistakes (rule O1).
package diskformat

import (
	"encoding/binary"
	"fmt"
)

// The sizes in the journal.
const (
	BlockBytes        = 4096
	CommitHeaderBytes = 128

	entryHeaderBytes = 12
	entryFixedBytes  = 28
)

var be = binary.BigEndian

// SegmentName returns the file name of a journal segment.
func SegmentName(number uint32) string { return fmt.Sprintf("journal-%010d.segment", number) }

// CommitHeader is the header of a journal commit.
type CommitHeader struct {
	JournalID            [16]byte
	IsClosing            bool
	Generation, Sequence uint64
	Segment              uint32
	Position, Size       int

	PayloadBytes, TableBytes, PreviousTableBytes int
	PayloadCRC, TableCRC, PreviousTableCRC       uint32

	Hash, PreviousHash uint64
	DurableSequence    uint64 // the highest commit that it declares durable
}

// ParseCommitHeader parses the header at the beginning of p, and reports whether it is intact.
func ParseCommitHeader(p []byte) (CommitHeader, bool) {
	if len(p) < CommitHeaderBytes || string(p[:4]) != "JCMT" || checksum(p[:124]) != be.Uint32(p[124:]) {
		return CommitHeader{}, false
	}
	return CommitHeader{
		JournalID: [16]byte(p[8:24]), IsClosing: be.Uint16(p[6:])&1 != 0, Generation: be.Uint64(p[24:]), Sequence: be.Uint64(p[32:]),
		Segment: uint32(be.Uint64(p[40:])), Position: int(be.Uint64(p[48:])), Size: int(be.Uint32(p[56:])),
		PayloadBytes: int(be.Uint32(p[60:])), TableBytes: int(be.Uint32(p[64:])), PreviousTableBytes: int(be.Uint32(p[68:])),
		PayloadCRC: be.Uint32(p[88:]), TableCRC: be.Uint32(p[92:]), PreviousTableCRC: be.Uint32(p[96:]),
		Hash: uint64(be.Uint32(p[124:]))<<32 | uint64(be.Uint32(p[88:])), PreviousHash: be.Uint64(p[72:]), DurableSequence: be.Uint64(p[80:]),
	}, true
}

// HasPayload reports whether the commit p has an intact payload.
func (h *CommitHeader) HasPayload(p []byte) bool {
	_, ok := section(p, CommitHeaderBytes, h.PayloadBytes, h.PayloadCRC)
	return ok
}

// Table returns the table of the commit p, and reports whether it is intact.
func (h *CommitHeader) Table(p []byte) ([]byte, bool) {
	return section(p, CommitHeaderBytes+h.PayloadBytes, h.TableBytes, h.TableCRC)
}

// PreviousTable is Table for the copy of the previous commit's table.
func (h *CommitHeader) PreviousTable(p []byte) ([]byte, bool) {
	return section(p, CommitHeaderBytes+h.PayloadBytes+h.TableBytes, h.PreviousTableBytes, h.PreviousTableCRC)
}

func section(p []byte, from, size int, crc uint32) ([]byte, bool) {
	if from+size > len(p) {
		return nil, false
	}
	return p[from : from+size], checksum(p[from:from+size]) == crc
}

// Kind is the kind of a journal entry.
type Kind uint8

// The kinds that checkers understand.
const (
	Create       Kind = 1
	Append       Kind = 2
	Truncate     Kind = 3 // Base is the file position of the new end
	Reset        Kind = 4
	StartMoved   Kind = 5
	Drop         Kind = 7 // Base is 1 if the directory is kept as a stray
	CorruptRange Kind = 8
	Durability   Kind = 11 // Base is 0 for fsync
	Replaced     Kind = 13
	Filed        Kind = 14 // the batches are durable in the segment file
	Written      Kind = 15 // the batches are in the segment file, possibly unsynced
	Synced       Kind = 16 // the segment files are durable up to End; Base names the last of them
	Evicted      Kind = 17
	Bootstrapped Kind = 18

	progress Kind = 19 // changes no records, and does not count in a Moment
)

// Entry is an entry of a commit's table.
type Entry struct {
	Kind           Kind
	StartsSegment  bool
	Log            uint64 // 0 for the directory itself
	Base, End      int64
	Position, Size int    // of the payload in the commit
	Body           []byte // the fields of its kind; it aliases the table
	Moment         Moment // just after the entry
}

// Payload returns the entry's part of its commit.
func (e *Entry) Payload(commit []byte) []byte { return commit[e.Position : e.Position+e.Size] }

// ParseTable returns the entries of the commit with the sequence, except those of replication progress.
func ParseTable(p []byte, sequence uint64) (entries []Entry, err error) {
	for len(p) >= entryHeaderBytes+entryFixedBytes {
		body := int(be.Uint16(p[2:]))
		if body < entryFixedBytes || body > len(p)-entryHeaderBytes {
			return nil, fmt.Errorf("entry has length %d, with %d bytes available", body, len(p)-entryHeaderBytes)
		}
		if Kind(p[0]) != progress {
			entries = append(entries, Entry{
				Kind: Kind(p[0]), StartsSegment: p[1]&2 != 0, Log: be.Uint64(p[4:]), Base: int64(be.Uint64(p[12:])), End: int64(be.Uint64(p[20:])),
				Position: int(be.Uint32(p[32:])), Size: int(be.Uint32(p[36:])), Body: p[entryHeaderBytes+entryFixedBytes : entryHeaderBytes+body],
				Moment: Moment{sequence - 1, uint64(len(entries) + 1)},
			})
		}
		p = p[entryHeaderBytes+body:]
	}
	return entries, nil
}

// Moment is a point between journal entries: after the commit Sequence, plus a number of entries of
// the next commit.
type Moment struct{ Sequence, Entries uint64 }

// Covers reports whether o is at or before m.
func (m Moment) Covers(o Moment) bool {
	return o.Sequence < m.Sequence || o.Sequence == m.Sequence && o.Entries <= m.Entries
}

// LastCommit returns the sequence of the last commit with an entry before the moment.
func (m Moment) LastCommit() uint64 { return m.Sequence + min(m.Entries, 1) }
