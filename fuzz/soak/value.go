//go:build unix

package main

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"sync"
)

// A record's value is a checksum, the producer and the sequence number, four bytes each, followed
// by filler. The checksum covers the topic's name and the rest of the value.
const (
	minValueBytes = 12
	maxValueBytes = 1_040_000 // fits in a batch under the default message.max.bytes
)

// recordID identifies a record within a topic.
type recordID struct{ producer, sequence uint32 }

func (id recordID) String() string {
	return fmt.Sprintf("record %d of producer %d", id.sequence, id.producer)
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// filler alternates between incompressible and compressible stretches.
var filler = sync.OnceValue(func() []byte {
	const stretch = 256 << 10
	var filler []byte
	random := rand.NewChaCha8([32]byte{})
	for len(filler) < 4*maxValueBytes {
		noise := make([]byte, stretch)
		random.Read(noise)
		filler = append(filler, noise...)
		for end := len(filler) + stretch; len(filler) < end; {
			filler = fmt.Appendf(filler, `{"order":%d,"state":"shipped"},`, random.Uint64()%1000)
		}
	}
	return filler
})

func encodeValue(topic string, id recordID, size int) []byte {
	value := append([]byte(nil), filler()[rand.N(3*maxValueBytes):][:size]...)
	binary.BigEndian.PutUint32(value[4:], id.producer)
	binary.BigEndian.PutUint32(value[8:], id.sequence)
	binary.BigEndian.PutUint32(value, checksum(topic, value[4:]))
	return value
}

func decodeValue(topic string, value []byte) (recordID, error) {
	if len(value) < minValueBytes || binary.BigEndian.Uint32(value) != checksum(topic, value[4:]) {
		return recordID{}, fmt.Errorf("corrupt value of %d bytes: checksum mismatch", len(value))
	}
	return recordID{binary.BigEndian.Uint32(value[4:]), binary.BigEndian.Uint32(value[8:])}, nil
}

func checksum(topic string, rest []byte) uint32 {
	return crc32.Update(crc32.Checksum([]byte(topic), castagnoli), castagnoli, rest)
}
