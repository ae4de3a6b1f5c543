//go:build unix

package main

import "testing"

func TestDecodeValueDetectsCorruption(t *testing.T) {
	id := recordID{3, 70_000}
	for _, size := range []int{minValueBytes, 100, maxValueBytes} {
		value := encodeValue("soak-1", id, size)
		if got, err := decodeValue("soak-1", value); got != id || err != nil || len(value) != size {
			t.Fatalf("got %v, %v in %d bytes, want %v in %d", got, err, len(value), id, size)
		}
		_, err := decodeValue("soak-2", value)
		checkError(t, err, "corrupt")
		_, err = decodeValue("soak-1", value[:size-1])
		checkError(t, err, "corrupt")
		_, err = decodeValue("soak-1", make([]byte, size))
		checkError(t, err, "corrupt")
		for _, i := range []int{0, 4, 8, size - 1} {
			value[i] ^= 1
			_, err = decodeValue("soak-1", value)
			checkError(t, err, "corrupt")
			value[i] ^= 1
		}
	}
}
