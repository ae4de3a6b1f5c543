package storage

import (
	"encoding/binary"
	"math/bits"

	"barnabas/core/mutant"
	"barnabas/core/record"
)

// offsetMap maps each key to its newest offset, in a fixed number of slots. It stores a 128-bit
// keyed hash instead of the key. A collision would lose the value of the older key, and a client
// cannot construct one without the secret.
type offsetMap struct {
	secret [2]uint64
	slots  []offsetMapSlot
	free   int           // how many more keys fit
	end    record.Offset // the map covers the records below it, see put
}

type offsetMapSlot struct {
	hash keyHash
	next record.Offset // the key's newest offset plus one, or 0 if the slot is free
}

// offsetMapSlotBytes is the size of an offsetMapSlot.
const offsetMapSlotBytes = 24

// newOffsetMap returns a map for the given number of keys, limited to bytesMax. A quarter of the
// slots stays free.
func newOffsetMap(secret [2]uint64, keys, bytesMax int) *offsetMap {
	slots := max(min(keys+keys/3+2, bytesMax/offsetMapSlotBytes), 2)
	return &offsetMap{secret: secret, slots: make([]offsetMapSlot, slots), free: max(slots*3/4, 1)}
}

// slot returns the slot that holds the key or would receive it, and the key's hash.
func (k *offsetMap) slot(hash keyHash) (*offsetMapSlot, keyHash) {
	if mutant.On(mutant.KeysShareHash) {
		hash = keyHash{hash[0] >> 60 << 60, 0}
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

// put records that the key occurs at the offset. It returns false if the key is new and the map is
// full, in which case the map ends before this offset.
func (k *offsetMap) put(key keyHash, at record.Offset) bool {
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

// isLatest reports whether the map has no newer offset for the key.
func (k *offsetMap) isLatest(key keyHash, at record.Offset) bool {
	s, _ := k.slot(key)
	return s.next <= at+1
}

// keyHash stands for a key.
type keyHash [2]uint64

// keyHasher computes SipHash-2-4 with 128 bits of output (Aumasson, Bernstein) incrementally.
type keyHasher struct {
	state  sipState
	length uint64
	word   uint64 // the bytes since the last multiple of 8
}

func newKeyHasher(secret [2]uint64) keyHasher {
	return keyHasher{state: sipState{
		secret[0] ^ 0x736f6d6570736575, secret[1] ^ 0x646f72616e646f6d ^ 0xee, secret[0] ^ 0x6c7967656e657261,
		secret[1] ^ 0x7465646279746573,
	}}
}

func (h *keyHasher) write(p []byte) {
	for len(p) > 0 {
		if h.length%8 == 0 && len(p) >= 8 {
			h.word, h.length, p = binary.LittleEndian.Uint64(p), h.length+8, p[8:]
		} else {
			h.word, h.length, p = h.word|uint64(p[0])<<(h.length%8*8), h.length+1, p[1:]
		}
		if h.length%8 == 0 {
			h.state.absorb(h.word)
			h.word = 0
		}
	}
}

func (h *keyHasher) sum() keyHash {
	v := h.state
	v.absorb(h.word | h.length<<56)
	v[2] ^= 0xee
	first := v.finish()
	v[1] ^= 0xdd
	return keyHash{first, v.finish()}
}

// sipState is the internal state of SipHash.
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

// sipKeyOf turns a random ID into a SipHash key.
func sipKeyOf(id [16]byte) [2]uint64 {
	return [2]uint64{binary.BigEndian.Uint64(id[:]), binary.BigEndian.Uint64(id[8:])}
}
