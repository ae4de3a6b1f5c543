package segment

import (
	"encoding/binary"
	"fmt"

	"barnabas/core/record"
)

// Aborted is an aborted transaction, as stored in the .txnindex of the segment that holds its
// marker.
type Aborted struct {
	Producer int64
	First    record.Offset // offset of its first record
	Marker   record.Offset // offset of its abort marker
	Stable   record.Offset // the last stable offset after the abort; transactions that ended later start at or after it
}

const abortedEntryBytes = 34

// EncodeAborted returns the content of a .txnindex file.
func EncodeAborted(all []Aborted) []byte {
	p := make([]byte, 0, len(all)*abortedEntryBytes)
	for _, a := range all {
		p = binary.BigEndian.AppendUint16(p, 0) // the version
		for _, v := range []int64{a.Producer, int64(a.First), int64(a.Marker), int64(a.Stable)} {
			p = binary.BigEndian.AppendUint64(p, uint64(v))
		}
	}
	return p
}

// DecodeAborted decodes a .txnindex file. It tolerates a last entry truncated by a crash, which can
// be recovered from the log. Errors: ErrInvalid, ErrVersion.
func DecodeAborted(p []byte) ([]Aborted, error) {
	var all []Aborted
	for ; len(p) >= abortedEntryBytes; p = p[abortedEntryBytes:] {
		if v := binary.BigEndian.Uint16(p); v != 0 {
			return nil, fmt.Errorf("transaction index: %w: %d", ErrVersion, v)
		}
		at := func(i int) record.Offset { return record.Offset(binary.BigEndian.Uint64(p[i:])) }
		a := Aborted{Producer: int64(at(2)), First: at(10), Marker: at(18), Stable: at(26)}
		if a.First < 0 || a.Marker < a.First || len(all) > 0 && a.Marker <= all[len(all)-1].Marker {
			return nil, fmt.Errorf("transaction index: %w: aborted transaction from offset %d to %d", ErrInvalid, a.First, a.Marker)
		}
		all = append(all, a)
	}
	return all, nil
}
