package storage

import (
	"encoding/binary"
	"fmt"
	"slices"
	"testing"

	"barnabas/core/record"

	"pgregory.net/rapid"
)

func hashKey(secret [2]uint64, pieces ...[]byte) keyHash {
	h := newKeyHasher(secret)
	for _, p := range pieces {
		h.write(p)
	}
	return h.sum()
}

func TestKeyHashIgnoresPieceBoundaries(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		pieces := rapid.SliceOf(rapid.SliceOfN(rapid.Byte(), 0, 30)).Draw(t, "pieces")
		if got, want := hashKey([2]uint64{}, pieces...), hashKey([2]uint64{}, slices.Concat(pieces...)); got != want {
			t.Fatalf("got %x, want %x", got, want)
		}
	})
}

// The first of the published SipHash test vectors for 128-bit output.
func TestKeysAreHashedAsPublished(t *testing.T) {
	secret := [2]uint64{0x0706050403020100, 0x0f0e0d0c0b0a0908}
	for n, want := range []string{"a3817f04ba25a8e66df67214c7550293", "da87c1d86b99af44347659119b22fc45"} {
		hash := hashKey(secret, make([]byte, n))
		var p [16]byte
		binary.LittleEndian.PutUint64(p[:], hash[0])
		binary.LittleEndian.PutUint64(p[8:], hash[1])
		if got := fmt.Sprintf("%x", p); got != want {
			t.Errorf("%d bytes: %s, want %s", n, got, want)
		}
	}
}

// The offset map agrees with a Go map for all keys that it accepted.
func TestAKeyTableKnowsTheNewest(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		table := newOffsetMap([2]uint64{1, rapid.Uint64().Draw(t, "secret")}, rapid.IntRange(1, 40).Draw(t, "keys"), rapid.IntRange(1, 40).Draw(t, "slots")*offsetMapSlotBytes)
		known := map[string]record.Offset{}
		keys := rapid.SliceOfN(rapid.StringN(0, 20, 20), 1, 60).Draw(t, "records")
		end := len(keys)
		for at, key := range keys {
			if !table.put(hashKey(table.secret, []byte(key)), record.Offset(at)) {
				end = at
				break
			}
			known[key] = record.Offset(at)
		}
		if end == 0 {
			t.Fatal("the offset map has no room for a single key")
		}
		for at, key := range keys {
			last, ok := known[key]
			if got, want := table.isLatest(hashKey(table.secret, []byte(key)), record.Offset(at)), !ok || last <= record.Offset(at); got != want {
				t.Errorf("%q at %d: newest %t, the newest is at %d", key, at, got, last)
			}
		}
	})
}
