package journal

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// Kind identifies what an entry does to a log (rule J8).
type Kind uint8

// Entry kinds. The numbers are stored on disk and must never change.
const (
	Create         Kind = 1  // binds a log number to a topic ID, partition and directory name (rule J7)
	Append         Kind = 2  // appends the batches in the payload, with Epoch, Base and End
	Truncate       Kind = 3  // truncates the log to End
	Reset          Kind = 4  // empties the log and restarts it at End
	StartMoved     Kind = 5  // advances the log start offset to End
	EpochStart     Kind = 6  // leader epoch Epoch starts at End
	Drop           Kind = 7  // deletes the log; if Base is 1, its directory is kept as a stray
	CorruptRange   Kind = 8  // [Base, End) may be corrupt
	Vote           Kind = 9  // the complete quorum state, opaque in Body
	BrokerEpoch    Kind = 10 // the broker epoch of a confirmed registration, in Base (rule S10)
	DurabilityMode Kind = 11 // the durability setting in effect, in Base (rule J17)
	Relocated      Kind = 12 // a copy of appended batches that recovery rewrote; never required
	Replaced       Kind = 13 // compaction replaced segments with the one that Body describes; since format 2
	Filed          Kind = 14 // Body describes batches that are already durable in the segment file; since format 3
	// Body describes batches in the segment file that may be only in the page cache; since format 4
	Written Kind = 15
	Synced  Kind = 16 // the log's files are durable up to End; since format 4
	Evicted Kind = 17 // advances the local start offset to End; since format 5
	// empties the log and restarts it at End with the state in the payload; since format 5
	Bootstrapped Kind = 18
	// the high watermark is at least End, and the log caught up with Epoch at Base; never required.
	// Body, if present, is the int64 offset below which tombstones and markers may be missing
	Progress Kind = 19
)

// moments returns how far an entry of this kind advances a Moment. Releases that skip a kind do not
// count it, and must arrive at the same moments.
func (k Kind) moments() uint32 {
	if k == Progress {
		return 0
	}
	return 1
}

// Entry flags.
const (
	FlagRequired      uint8 = 1 // a reader that does not know the kind must fail
	FlagStartsSegment uint8 = 2 // the append starts a new segment of its log
)

// Entry is one entry of a commit's table. Its encoding is:
//
//	kind uint8, flags uint8, body bytes uint16, log uint64, body
//
// The body is base int64, end int64, epoch int32, payload position uint32 (from the start of the
// commit) and payload bytes uint32, followed by kind-specific fields: the topic ID, partition and
// name; the quorum state; or a batch's producer ID, producer epoch, base sequence and max
// timestamp. The payload of a Filed or Synced entry is the partial last block of the segment file.
type Entry struct {
	Kind     Kind
	Flags    uint8
	Log      uint64 // the log's number, unique in its directory and never reused; 0 for the directory itself
	Base     int64
	End      int64
	Epoch    int32
	Position uint32
	Bytes    uint32
	Body     []byte
}

const (
	entryHeaderBytes  = 12
	entryFixedBytes   = 28
	maxEntryBodyBytes = 1 << 15
)

// size returns the encoded size of the entry.
func (e *Entry) size() int { return entryHeaderBytes + entryFixedBytes + len(e.Body) }

func (e *Entry) append(p []byte) []byte {
	p = append(p, byte(e.Kind), e.Flags)
	p = binary.BigEndian.AppendUint16(p, uint16(entryFixedBytes+len(e.Body)))
	p = binary.BigEndian.AppendUint64(p, e.Log)
	p = binary.BigEndian.AppendUint64(p, uint64(e.Base))
	p = binary.BigEndian.AppendUint64(p, uint64(e.End))
	p = binary.BigEndian.AppendUint32(p, uint32(e.Epoch))
	p = binary.BigEndian.AppendUint32(p, e.Position)
	p = binary.BigEndian.AppendUint32(p, e.Bytes)
	return append(p, e.Body...)
}

var errMalformedTable = errors.New("journal table is malformed")

// parseTable calls visit for each entry of a table, in order. Bodies alias p. It fails on a
// malformed table, an unknown required kind, or an error from visit.
func parseTable(p []byte, visit func(Entry) error) error {
	for len(p) > 0 {
		if len(p) < entryHeaderBytes+entryFixedBytes {
			return fmt.Errorf("%w: %d bytes left", errMalformedTable, len(p))
		}
		body := int(binary.BigEndian.Uint16(p[2:]))
		if body < entryFixedBytes || body > len(p)-entryHeaderBytes {
			return fmt.Errorf("%w: entry of %d bytes with %d left", errMalformedTable, body, len(p)-entryHeaderBytes)
		}
		e := Entry{
			Kind: Kind(p[0]), Flags: p[1],
			Log:      binary.BigEndian.Uint64(p[4:]),
			Base:     int64(binary.BigEndian.Uint64(p[12:])),
			End:      int64(binary.BigEndian.Uint64(p[20:])),
			Epoch:    int32(binary.BigEndian.Uint32(p[28:])),
			Position: binary.BigEndian.Uint32(p[32:]),
			Bytes:    binary.BigEndian.Uint32(p[36:]),
			Body:     p[40 : entryHeaderBytes+body],
		}
		p = p[entryHeaderBytes+body:]
		if e.Kind < Create || e.Kind > Progress {
			if e.Flags&FlagRequired != 0 {
				return fmt.Errorf("the journal has a required entry of unknown kind %d, written by a newer version",
					e.Kind)
			}
			continue
		}
		if err := visit(e); err != nil {
			return err
		}
	}
	return nil
}
