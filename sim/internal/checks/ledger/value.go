package ledger

import (
	"encoding/binary"
	"fmt"
)

// Value identifies one record of a run.
type Value struct {
	Producer uint32
	Number   uint32
}

func (v Value) String() string { return fmt.Sprintf("%d/%d", v.Producer, v.Number) }

// ValueBytes is the minimum size of an encoded value.
const ValueBytes = 16

// valueMagic distinguishes values from other payloads.
const valueMagic = 0xba12aba5ba12aba5

// Encode writes the value to p, which must have at least ValueBytes. The rest of p is padding.
func (v Value) Encode(p []byte) {
	binary.BigEndian.PutUint64(p, valueMagic)
	binary.BigEndian.PutUint32(p[8:], v.Producer)
	binary.BigEndian.PutUint32(p[12:], v.Number)
}

// Decode parses a value, and reports whether p holds one.
func Decode(p []byte) (Value, bool) {
	if len(p) < ValueBytes || binary.BigEndian.Uint64(p) != valueMagic {
		return Value{}, false
	}
	return Value{binary.BigEndian.Uint32(p[8:]), binary.BigEndian.Uint32(p[12:])}, true
}
