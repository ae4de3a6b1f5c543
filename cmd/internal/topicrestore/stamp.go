package topicrestore

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"strconv"
)

// A stamp identifies the records of a restore. It is stored as the value of stampConfig, where any
// number of this size means "no limit", because a topic has no other place for a client's data.
//
// The highest three bits are 010. The next 29 are a hash of the restore point's ID, and the lowest 32
// a hash of the selection.
type stamp int64

const (
	stampConfig = "message.timestamp.before.max.ms"

	noStamp     stamp = 0
	stampPrefix stamp = 1 << 62
)

func hashOf(parts ...any) uint64 {
	sum := sha256.Sum256(fmt.Appendln(nil, parts...))
	return binary.BigEndian.Uint64(sum[:])
}

func pointStamp(point string) stamp { return stampPrefix | stamp(hashOf(point)>>35<<32) }

// newStamp covers whatever determines the batches.
func newStamp(s *source, selections []*selection, batchBytes int) stamp {
	hash := hashOf(s.topicID, batchBytes, recordOverhead)
	for _, selected := range selections {
		hash = hashOf(hash, selected.end, selected.records)
		for _, d := range selected.damage {
			hash = hashOf(hash, d.start, d.end)
		}
	}
	return pointStamp(s.point) | stamp(uint32(hash))
}

// parseStamp returns noStamp for an ordinary value of stampConfig.
func parseStamp(text string) stamp {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || stamp(n)>>61 != stampPrefix>>61 {
		return noStamp
	}
	return stamp(n)
}

func (s stamp) String() string { return strconv.FormatInt(int64(s), 10) }

func (s stamp) isOfPoint(point string) bool { return s>>32 == pointStamp(point)>>32 }

// firstProducerID begins the 2^51 producer IDs that restores use. Controllers allocate IDs from 0
// upward, and JSON numbers are exact below 2^53.
const firstProducerID = 1 << 52

// producerID returns the ID for a partition whose first restored record has the offset base. After a
// trim, the partition has another base, so its records no longer pass as the start of this restore.
func (s stamp) producerID(base int64) int64 { return firstProducerID | int64(hashOf(s, base)>>13) }

func isRestoreProducer(id int64) bool { return id>>51 == firstProducerID>>51 }
