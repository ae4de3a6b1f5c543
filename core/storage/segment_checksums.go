package storage

import (
	"cmp"

	"barnabas/core/record"
	"barnabas/core/storage/internal/placement"
)

// logChecksummer keeps the placement checksums of a log's segments in step with their batches (rule J44).
type logChecksummer struct{ log *Log }

func (l *Log) checksummer() logChecksummer { return logChecksummer{l} }

func (cs logChecksummer) seed(s *logSegment) placement.Seed {
	return placement.SeedOf(cs.log.TopicID, cs.log.Partition, s.base)
}

// placed returns the batch's place. Its CRC is 0 if the batch is lost, or known only from a checkpoint.
func (b *batchInfo) placed() placement.Batch {
	return placement.Batch{Base: b.base, Position: b.position, Epoch: b.epoch, CRC: cmp.Or(b.appendedCRC, b.crc)}
}

func placedAt(position uint32, h *record.Header) placement.Batch {
	return placement.Batch{Base: h.BaseOffset, Position: position, Epoch: h.LeaderEpoch, CRC: h.CRC}
}

// add includes an appended batch, unless an earlier one is not covered yet.
func (cs logChecksummer) add(s *logSegment, b *batchInfo) {
	s.checksums.Add(cs.seed(s), b.placed(), b.bytes)
}

// addTail includes the segment's tail batches from an offset on, so that the next appends are covered
// too. It stops at a batch whose CRC only a read can provide.
func (cs logChecksummer) addTail(s *logSegment, from record.Offset) {
	l := cs.log
	for i := l.tail.search(from); i < len(l.tail) && l.tail[i].end <= s.end; i++ {
		b := &l.tail[i]
		if b.position != s.checksums.Covered() || b.placed().CRC == 0 && !b.lost && b.end <= l.offsets.SyncedEnd() {
			return
		}
		cs.add(s, b)
	}
}

// derive includes a verified batch of the file that is the first without a checksum.
func (cs logChecksummer) derive(s *logSegment, position uint32, h *record.Header) {
	l, d := cs.log, cs.log.directory
	if d.checksums.isSaveFailing || d.stopping { // the entries would pile up in memory and in checkpoints
		return
	}
	s.checksums.Add(cs.seed(s), placedAt(position, h), uint32(h.Length))
	cs.addTail(s, h.EndOffset())
	l.markChanged()
	d.countDerived(h.Length)
}

// truncate follows a truncation of the segment and of the tail.
func (cs logChecksummer) truncate(s *logSegment) {
	l, c := cs.log, &s.checksums
	if c.Covered() <= s.size || !c.Rewind(s.size) {
		return
	}
	// The remaining batches of the last block are added again. Those that the tail lacks count as one
	// batch with an unknown CRC.
	i := len(l.tail)
	for i > 0 && l.tail[i-1].base >= s.base && l.tail[i-1].position >= c.Covered() {
		i--
	}
	known := s.size
	if i < len(l.tail) {
		known = l.tail[i].position
	}
	if known > c.Covered() {
		c.Add(cs.seed(s), placement.Batch{Position: c.Covered()}, known-c.Covered())
	}
	for ; i < len(l.tail); i++ {
		cs.add(s, &l.tail[i])
	}
}

// void suspends the checksums of the batches between two positions, whose bytes are being replaced.
func (cs logChecksummer) void(s *logSegment, from, to uint32) {
	if to = min(to, s.checksums.Covered()); from < to {
		s.checksums.Void(placement.BlockOf(from), placement.BlockOf(to-record.HeaderBytes)+1)
		cs.log.markChanged()
	}
}

// A checkpoint has the checksums of a log's segments, one after the other, in entries of the leader
// epochs (see progressBase). Older releases skip those, and omit them from their own checkpoints. So
// nothing that such a release writes is ever compared with a stale checksum.
const (
	checksumBytesPerEntry = 7
	epochEntryBytes       = 12
)

// entries returns the checksums in that form, padded with zeros.
func (cs logChecksummer) entries() []EpochStart {
	var p []byte
	for _, s := range cs.log.segments {
		p = s.checksums.AppendTo(p)
	}
	entries := make([]EpochStart, (len(p)+checksumBytesPerEntry-1)/checksumBytesPerEntry)
	for i := range entries {
		entries[i] = EpochStart{Epoch: checksumsEntry, Start: progressBase}
	}
	for i, b := range p {
		entries[i/checksumBytesPerEntry].Start -= record.Offset(b) << (i % checksumBytesPerEntry * 8)
	}
	return entries
}

// appendChecksumBytes appends the bytes in one of those entries.
func appendChecksumBytes(p []byte, e EpochStart) []byte {
	for i := range checksumBytesPerEntry {
		p = append(p, byte((progressBase-e.Start)>>(i*8)))
	}
	return p
}

// restore loads the checksums from the bytes of all entries.
func (cs logChecksummer) restore(p []byte) {
	for _, s := range cs.log.segments {
		p = s.checksums.Decode(p, s.size)
	}
}

// stateBytes estimates the size of the entries in a checkpoint.
func (cs logChecksummer) stateBytes() (bytes int) {
	for _, s := range cs.log.segments {
		bytes += s.checksums.EncodedBytes()
	}
	return bytes * epochEntryBytes / checksumBytesPerEntry
}
