package storage

import (
	"encoding/binary"
	"math/bits"

	"barnabas/core/mutant"
	"barnabas/core/record"
)

// offsetMap remembers the newest offset of each key, in a bounded number of slots. It keeps 128 bits of a keyed hash in the place of a
// key: two keys that fall together would cost the older one's value, and without the secret nobody can make such two.
type offsetMap struct {
	secret [2]uint64
	slots  []offsetMapSlot
	free   int           // how many more keys it takes
	end    record.Offset // it knows the records below; see put
}

type offsetMapSlot struct {
	hash [2]uint64
	next record.Offset // the key's newest offset, plus one; 0: the slot is free
}

// offsetMapSlotBytes is the size of a slot.
const offsetMapSlotBytes = 24

// newOffsetMap returns a table for so many keys, or for as many as the bytes have room for: a quarter of the slots stays free.
func newOffsetMap(secret [2]uint64, keys, bytesMax int) *offsetMap {
	slots := max(min(keys+keys/3+2, bytesMax/offsetMapSlotBytes), 2)
	return &offsetMap{secret: secret, slots: make([]offsetMapSlot, slots), free: max(slots*3/4, 1)}
}

// slot returns where the key is, or would be.
func (k *offsetMap) slot(key []byte) (*offsetMapSlot, [2]uint64) {
	hash := hashKey(k.secret, key)
	if mutant.On(mutant.KeysShareHash) {
		hash = [2]uint64{hash[0] >> 60 << 60, 0}
	}
	high, _ := bits.Mul64(hash[0], uint64(len(k.slots)))
	for at := int(high); ; at++ {
		if at == len(k.slots) {
			at = 0
		}
		if s := &k.slots[at]; s.next == 0 || s.hash == hash {
			return s, hash
		}
	}
}

// put notes that the record at the offset has the key. It returns false when there is no room for another key: the table then ends
// below this offset.
func (k *offsetMap) put(key []byte, at record.Offset) bool {
	s, hash := k.slot(key)
	if s.next == 0 {
		if k.free == 0 {
			return false
		}
		k.free--
		s.hash = hash
	}
	s.next = max(s.next, at+1)
	return true
}

// isLatest says whether the table knows no newer record of the key than the one at the offset.
func (k *offsetMap) isLatest(key []byte, at record.Offset) bool {
	s, _ := k.slot(key)
	return s.next <= at+1
}

// hashKey is SipHash-2-4 with 128 bits of output (Aumasson, Bernstein).
func hashKey(secret [2]uint64, key []byte) [2]uint64 {
	v := sipState{
		secret[0] ^ 0x736f6d6570736575, secret[1] ^ 0x646f72616e646f6d ^ 0xee, secret[0] ^ 0x6c7967656e657261,
		secret[1] ^ 0x7465646279746573,
	}
	last := uint64(len(key)) << 56
	for ; len(key) >= 8; key = key[8:] {
		v.absorb(binary.LittleEndian.Uint64(key))
	}
	for i, b := range key {
		last |= uint64(b) << (8 * i)
	}
	v.absorb(last)
	v[2] ^= 0xee
	first := v.finish()
	v[1] ^= 0xdd
	return [2]uint64{first, v.finish()}
}

// sipState is the state of the hash.
type sipState [4]uint64

func (v *sipState) absorb(m uint64) {
	v[3] ^= m
	v.round()
	v.round()
	v[0] ^= m
}

func (v *sipState) finish() uint64 {
	for range 4 {
		v.round()
	}
	return v[0] ^ v[1] ^ v[2] ^ v[3]
}

func (v *sipState) round() {
	v[0] += v[1]
	v[1] = bits.RotateLeft64(v[1], 13) ^ v[0]
	v[0] = bits.RotateLeft64(v[0], 32)
	v[2] += v[3]
	v[3] = bits.RotateLeft64(v[3], 16) ^ v[2]
	v[0] += v[3]
	v[3] = bits.RotateLeft64(v[3], 21) ^ v[0]
	v[2] += v[1]
	v[1] = bits.RotateLeft64(v[1], 17) ^ v[2]
	v[2] = bits.RotateLeft64(v[2], 32)
}

// sipKeyOf makes a secret of an id.
func sipKeyOf(id [16]byte) [2]uint64 {
	return [2]uint64{binary.BigEndian.Uint64(id[:]), binary.BigEndian.Uint64(id[8:])}
}
