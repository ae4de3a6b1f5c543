package agreement

import (
	"encoding/binary"
	"hash/maphash"

	"barnabas/cmd/internal/batches"
	"barnabas/core/record"
)

// keyHash identifies a key. It has 128 bits, because a collision could accuse a healthy replica.
type keyHash [2]uint64

var keySeeds = [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}

// summary describes a record of any size in constant space. Compaction changes none of its fields.
type summary struct {
	offset, timestamp int64
	key               keyHash
	keyPrefix         [40]byte
	keyBytes          int    // -1 for a null key
	checksum          uint32 // of the timestamp, key, value and headers

	isTombstone, isTransactional, isAborted bool
}

// isServed reports whether there is a record, and a read_committed consumer would get it.
func (r *summary) isServed() bool { return r != nil && !r.isAborted }

// summarizer is the io.Writer that receives the fields of a record.
type summarizer struct {
	summary
	inKey   bool
	hashes  [2]maphash.Hash
	scratch [8]byte
}

func (s *summarizer) summarize(r *batches.Record) summary {
	s.summary = summary{offset: r.Offset, timestamp: r.Timestamp, isTransactional: r.IsTransactional, isAborted: r.IsAborted}
	for i, seed := range keySeeds {
		s.hashes[i].SetSeed(seed)
	}
	s.addNumber(r.Timestamp)
	s.inKey = true
	s.keyBytes = s.addField(r)
	s.inKey = false
	s.key = keyHash{s.hashes[0].Sum64(), s.hashes[1].Sum64()}
	s.isTombstone = s.addField(r) < 0
	for n := r.HeaderCount(); n > 0 && r.IsValid(); n-- {
		s.addField(r)
		s.addField(r)
	}
	return s.summary
}

func (s *summarizer) addField(r *batches.Record) (size int) {
	size = r.CopyField(s)
	s.addNumber(int64(size))
	return size
}

func (s *summarizer) addNumber(n int64) {
	s.checksum = record.UpdateChecksum(s.checksum, binary.BigEndian.AppendUint64(s.scratch[:0], uint64(n)))
}

func (s *summarizer) Write(p []byte) (int, error) {
	s.checksum = record.UpdateChecksum(s.checksum, p)
	if s.inKey {
		s.keyBytes += copy(s.keyPrefix[s.keyBytes:], p)
		_, _ = s.hashes[0].Write(p)
		_, _ = s.hashes[1].Write(p)
	}
	return len(p), nil
}
