package storage

import (
	"errors"

	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage/internal/placement"
)

// rangeVerifier checks the CRCs of consecutive batches of a segment file, off the event loop (rule A4).
type rangeVerifier struct {
	checksum func([]byte) uint32 // env.Disk.Checksum
	position uint32              // of the first batch
	seed     placement.Seed
}

func (sc *scanner) verifierAt(position uint32) rangeVerifier {
	return rangeVerifier{sc.log.directory.env.Disk.Checksum, position, sc.log.checksummer().seed(sc.segment)}
}

// verify calls visit, which may be nil, for each batch up to the first that is partial or corrupt. It
// returns their size.
func (v rangeVerifier) verify(p []byte, visit func(h record.Header, at int)) (at int) {
	for at < len(p) {
		h, err := record.ParseHeader(p[at:])
		if err != nil || !v.hasValidCRC(p[at:at+h.Length]) {
			break
		}
		if visit != nil {
			visit(h, at)
		}
		at += h.Length
	}
	return at
}

func (v rangeVerifier) hasValidCRC(batch []byte) bool {
	if mutant.On(mutant.WorkerSkipsChecksums) {
		return true
	}
	want, from := record.StoredChecksum(batch)
	return v.checksum(batch[from:]) == want
}

// verifiedRange is what the event loop needs to know about a mapped range, whose bytes it must not read.
type verifiedRange struct {
	batches []cachedBatch     // without the last one, if that is partial
	entries []placement.Entry // of all headers
}

// inspect is the env.ViewInspector that finds a *verifiedRange.
func (v rangeVerifier) inspect(p []byte) (any, error) {
	r, first := &verifiedRange{}, placement.BlockOf(v.position)
	end := v.verify(p, func(h record.Header, at int) {
		r.batches = append(r.batches,
			cachedBatch{h.BaseOffset, h.EndOffset(), uint32(at), uint32(at + h.Length), h.LeaderEpoch})
		r.entries = placement.Append(r.entries, first, v.seed, placedAt(v.position+uint32(at), &h))
	})
	// A failure also keeps the disk from caching a range that a transient fault has corrupted.
	if _, err := record.ParseHeader(p[end:]); !errors.Is(err, record.ErrTruncated) {
		return nil, errCorruptSegment
	}
	if next, ok := placement.BatchAt(v.position+uint32(end), p[end:]); ok {
		r.entries = placement.Append(r.entries, first, v.seed, next)
	}
	return r, nil
}
