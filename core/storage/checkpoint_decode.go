package storage

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage/internal/corrupt"
	"barnabas/core/storage/internal/epochs"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/storage/internal/offsets"
)

// stateReader decodes the state in a checkpoint. The first error is sticky, and later reads return
// zeros.
type stateReader struct{ in protocol.Reader }

const stateField = "checkpoint state"

func (r *stateReader) Int8() int8         { return r.in.Int8(stateField) }
func (r *stateReader) Int16() int16       { return r.in.Int16(stateField) }
func (r *stateReader) Int32() int32       { return r.in.Int32(stateField) }
func (r *stateReader) Int64() int64       { return r.in.Int64(stateField) }
func (r *stateReader) Bytes(n int) []byte { return r.in.Raw(n, stateField) }

// Count reads the length of a list whose elements take at least minBytes each.
func (r *stateReader) Count(minBytes int) int {
	n := int(uint32(r.Int32()))
	if n*minBytes > r.in.Remaining() {
		r.in.Fail(stateField, "list length exceeds the remaining bytes")
		return 0
	}
	return n
}

func readString(r *stateReader) string { return string(r.Bytes(int(uint16(r.Int16())))) }

func readOffset(r *stateReader) record.Offset { return record.Offset(r.Int64()) }

// decode loads the state of a checkpoint. It fails if the state has a newer version or is
// inconsistent.
func (d *Directory) decode(state []byte) error {
	if len(state) == 0 {
		return nil // written by a version that stored no state: the journal has everything
	}
	r := &stateReader{}
	r.in.Reset(state, len(state))
	var trash []*trashItem
	for more := true; more; {
		v := r.Int16()
		packed := v == stateVersionIncremental
		if packed {
			d.changes.hasProducerAges = true
			v = r.Int16()
		}
		if v < 1 || v > stateVersionTransactions {
			return fmt.Errorf("the checkpoint state has version %d, but this broker supports up to %d: use a newer version with this directory",
				v, stateVersionIncremental)
		}
		var err error
		if trash, err = d.decodeSection(r, v, packed); err != nil {
			return err
		}
		more = packed && r.in.Remaining() > 0
		d.recovery.appliedIncrement = d.recovery.appliedIncrement || more
	}
	for _, w := range trash {
		d.trash.add(w)
	}
	for _, l := range d.logs.All {
		l.rebuildProducers()
	}
	return r.in.Done()
}

// decodeSection loads a state of version v, or applies it to the previous sections. It returns the
// trash.
func (d *Directory) decodeSection(r *stateReader, v int16, packed bool) (trash []*trashItem, err error) {
	d.compactor.formatInUse = v > stateVersionBase
	d.txnFormat.inUse, d.txnFormat.durable = v > stateVersionCompaction, v > stateVersionCompaction
	d.lastLogNumber, d.node.brokerEpoch = LogNumber(r.Int64()), r.Int64()
	d.node.pastDurability = []Durability{Durability(r.Int8())}
	d.node.quorumState = append([]byte(nil), r.Bytes(int(r.Int32()))...)
	for range r.Count(60) {
		l, err := d.decodeLog(r, v > 1, packed)
		if err != nil {
			return nil, err
		}
		d.addLog(l)
	}
	for range r.Count(13) {
		w := &trashItem{log: LogNumber(r.Int64()), from: readString(r), to: readString(r)}
		f := byte(r.Int8())
		w.isDir, w.renamed, w.replaced = f&trashIsDir != 0, f&trashRenamed != 0, f&trashReplaced != 0
		trash = append(trash, w)
	}
	if v > 1 {
		for range r.Count(8) {
			number := LogNumber(r.Int64())
			if l := d.logs.At(number); l != nil {
				d.unregisterLog(l)
			}
			d.recovery.droppedLogs.Set(number, true)
		}
		d.recovery.droppedUntil = readMoment(r)
	}
	return trash, r.in.Err()
}

func readMoment(r *stateReader) journal.Moment {
	return journal.Moment{Sequence: uint64(r.Int64()), Entries: uint32(r.Int32())}
}

func (d *Directory) decodeLog(r *stateReader, hasMoments, packed bool) (*Log, error) {
	number := LogNumber(r.Int64())
	var asOf journal.Moment
	if hasMoments {
		asOf = readMoment(r)
	}
	var id [16]byte
	copy(id[:], r.Bytes(16))
	l := newLog(d, number, id, r.Int32(), readString(r))
	l.checkpointedAt = asOf
	if previous := d.logs.At(number); previous != nil { // from an earlier section
		l.producers, l.changes = previous.producers, previous.changes
		l.changes.log = l
	}
	f := byte(r.Int8())
	if l.dir.durable, l.compaction.mayHaveKafkaNames = f&logDirDurable != 0, f&logEitherName != 0; l.dir.durable {
		l.dir.checkpoints = checkpointFiles // recovery rewrites the checkpoint that it found, then writes a second one
	}
	start := readOffset(r)
	stored := offsets.Stored{LogStart: start, LocalStart: start}
	if f&logHasRemote != 0 {
		stored.LocalStart = readOffset(r)
	}
	stored.End, stored.SyncedEnd = readOffset(r), readOffset(r)
	if d.compactor.formatInUse {
		l.compaction.cleanEnd, l.compaction.offsetMapEnd = readOffset(r), readOffset(r)
		l.compaction.generation = uint32(r.Int32())
	}
	l.lastBlock.Restore(append([]byte(nil), r.Bytes(int(uint16(r.Int16())))...))
	var checksums []byte
	l.epochs, checksums = decodeEpochs(r, start, &l.progress)
	for range r.Count(16) {
		l.corrupt = append(l.corrupt, corrupt.Range{Base: readOffset(r), End: readOffset(r)})
	}
	if !packed {
		l.producers.Decode(r, d.txnFormat.inUse)
	} else if !l.producers.DecodePacked(r, d.txnFormat.inUse) {
		r.in.Fail(stateField, "malformed producer entry")
	}
	for range r.Count(69) {
		s := decodeSegment(r)
		if d.compactor.formatInUse {
			s.generation, s.replacedTimestamp = uint32(r.Int32()), r.Int64()
		}
		l.segments = append(l.segments, s)
		l.bytes += int64(s.size)
	}
	l.checksummer().restore(checksums)
	if f&logHasGaps != 0 && !l.segments.mayHaveGaps() { // written by a version without the per-segment flag
		for _, s := range l.segments {
			s.mayHaveGaps = true
		}
	}
	for range r.Count(batchInfoBytes) {
		l.tail = append(l.tail, decodeBatchInfo(r))
	}
	stored.HighWatermark, stored.Anchor = stored.LocalStart, stored.SyncedEnd
	if len(l.tail) > 0 {
		stored.Anchor = min(stored.Anchor, l.tail[0].base)
	}
	l.offsets.Load(stored)
	l.dir.durable = l.dir.durable || l.dir.hasSyncedFiles()
	if err := r.in.Err(); err != nil {
		return nil, err
	}
	return l, l.validateDecoded(stored.End)
}

func decodeEpochs(r *stateReader, logStart record.Offset, progress *logProgress) (c epochs.Cache, checksums []byte) {
	for range r.Count(12) {
		if e := (EpochStart{Epoch: record.LeaderEpoch(r.Int32()), Start: readOffset(r)}); e.Epoch == checksumsEntry {
			checksums = appendChecksumBytes(checksums, e)
		} else if e.Start <= progressBase {
			progress.restore(e)
		} else if e.Start < logStart {
			c.RestoreBefore(e.Epoch)
		} else {
			c.Restore(e)
		}
	}
	return c, checksums
}

// validateDecoded checks that the offsets of a decoded log are consistent.
func (l *Log) validateDecoded(end record.Offset) error {
	at := l.offsets.SyncedEnd()
	if len(l.tail) > 0 {
		at = min(at, l.tail[0].base)
	}
	for i := range l.tail {
		if l.tail[i].base != at || l.tail[i].end <= at {
			return fmt.Errorf("inconsistent checkpoint: log %d (%s) has batches up to offset %d, followed by one at %d",
				l.Number, l.Name, at, l.tail[i].base)
		}
		at = l.tail[i].end
	}
	if at != end || l.Start() > l.LocalStart() || l.LocalStart() > end || l.offsets.SyncedEnd() > end {
		return fmt.Errorf("inconsistent checkpoint: log %d (%s) has batches up to offset %d but ends at %d",
			l.Number, l.Name, at, end)
	}
	return nil
}

func decodeSegment(r *stateReader) *logSegment {
	s := &logSegment{base: readOffset(r), end: readOffset(r), size: uint32(r.Int32())}
	f := byte(r.Int8())
	s.sealed, s.fileExists = f&segmentSealed != 0, f&segmentFileExists != 0
	s.mayHaveGaps, s.hasGenerationName = f&segmentHasGaps != 0, f&segmentGenerationName != 0
	s.firstTimestamp, s.writeTimes.first = decodeTimestamp(r.Int64())
	s.syncedMaxTimestamp, s.syncedMaxTimestampOffset = r.Int64(), readOffset(r)
	s.maxTimestamp, s.writeTimes.last = decodeTimestamp(r.Int64())
	s.maxTimestampOffset = readOffset(r)
	s.indexSums = indexSums{uint32(r.Int32()), uint32(r.Int32()), uint32(r.Int32()), uint32(r.Int32())}
	return s
}

func decodeBatchInfo(r *stateReader) batchInfo {
	b := batchInfo{base: readOffset(r), end: readOffset(r), maxTimestamp: r.Int64(), producerID: r.Int64()}
	if b.location = (journal.Location{Segment: uint32(r.Int32()), Position: uint32(r.Int32())}); b.location.Segment == 0 {
		b.location.Position, b.crc = 0, b.location.Position
	}
	b.position, b.bytes = uint32(r.Int32()), uint32(r.Int32())
	b.epoch, b.sequence = record.LeaderEpoch(r.Int32()), r.Int32()
	b.producerEpoch, b.attributes = r.Int16(), record.Attributes(r.Int16())
	b.lost = byte(r.Int8())&batchLost != 0
	return b
}
