package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/corrupt"
	"barnabas/core/storage/internal/journal"
)

// recoveryState is used only while Open replays the journal.
type recoveryState struct {
	appliedIncrement bool // the checkpoint had an increment (rule J20)

	active bool

	// droppedLogs were deleted while the checkpoint was being encoded, before it reached them.
	// Their entries up to droppedUntil are skipped.
	droppedLogs  ordered.Map[LogNumber, bool]
	droppedUntil journal.Moment
}

// replayer applies the journal's entries to the checkpointed state (rule J11). It opens no segment
// file: the state records how far the files can be trusted, and the journal has everything after
// that. Every entry was applied successfully once before, so an entry that does not apply means
// corruption, and the replayer never guesses (rule J8).
type replayer struct{ d *Directory }

// State loads the checkpointed state.
func (r replayer) State(p []byte) error {
	err := r.d.decode(p)
	if r.d.recovery.appliedIncrement {
		r.d.env.Probe.Hit(simhook.ProbeIncrementRecovered)
	}
	return err
}

// Snapshot encodes the current state.
func (r replayer) Snapshot(now journal.Moment, position journal.Location) ([][]byte, uint32) {
	for _, l := range r.d.logs.All {
		l.changes.setStateSize(l.encoder().estimateStateSize())
	}
	s := r.d.beginSnapshot(func() journal.Moment { return now }, position, r.d.nextEncoding())
	s.encodeAll(nil)
	return s.chunks, s.oldestSegment
}

// Unsynced returns the batches at or after a journal location that are not yet durable in a segment
// file.
func (r replayer) Unsynced(from journal.Location) (pieces []journal.BatchRef) {
	for _, l := range r.d.logs.All {
		for i := l.syncer.firstUnsynced(); i < len(l.tail); i++ {
			b := &l.tail[i]
			if b.lost || b.location.Before(from) {
				continue
			}
			pieces = append(pieces, journal.BatchRef{
				Log: uint64(l.Number), Base: int64(b.base), End: int64(b.end), Epoch: int32(b.epoch),
				At: b.location, Bytes: b.bytes,
			})
		}
	}
	slices.SortFunc(pieces, func(a, b journal.BatchRef) int {
		if a.At.Before(b.At) {
			return -1
		}
		return 1 // locations are unique
	})
	return pieces
}

// Relocated updates the journal location of a batch that was copied.
func (r replayer) Relocated(p journal.BatchRef, at journal.Location) {
	l, ok := r.d.logs.Get(LogNumber(p.Log))
	if !ok {
		return
	}
	base, end := record.Offset(p.Base), record.Offset(p.End)
	i := l.tail.search(base)
	if i == len(l.tail) || l.tail[i].base != base || l.tail[i].end != end ||
		l.tail[i].epoch != record.LeaderEpoch(p.Epoch) {
		return // the batch has since been truncated or written back
	}
	l.tail[i].location = at
}

var errInconsistentJournal = errors.New("inconsistent journal")

func (r replayer) Entry(e journal.Entry, after journal.Moment, at journal.Location, payload []byte) error {
	d := r.d
	switch e.Kind {
	case journal.Vote:
		d.node.quorumState = append([]byte(nil), e.Body...)
		return nil
	case journal.BrokerEpoch:
		d.node.brokerEpoch = e.Base
		return nil
	case journal.DurabilityMode:
		d.node.pastDurability = append(d.node.pastDurability, Durability(e.Base))
		return nil
	case journal.Progress:
		d.replayProgress(&e, after)
		return nil
	case journal.Create:
		return r.create(e)
	case journal.Relocated:
		r.Relocated(journal.BatchRef{Log: e.Log, Base: e.Base, End: e.End, Epoch: e.Epoch}, at)
		return nil
	case journal.Append, journal.Truncate, journal.Reset, journal.StartMoved, journal.EpochStart, journal.Drop,
		journal.CorruptRange, journal.Replaced, journal.Filed, journal.Written, journal.Synced, journal.Evicted,
		journal.Bootstrapped:
	}
	l, ok := d.logs.Get(LogNumber(e.Log))
	if !ok && d.recovery.droppedLogs.At(LogNumber(e.Log)) && !d.recovery.droppedUntil.Before(after) {
		return nil
	}
	if !ok {
		return fmt.Errorf("%w: an entry of kind %d for log %d, which does not exist", errInconsistentJournal, e.Kind, e.Log)
	}
	if !l.checkpointedAt.Before(after) {
		return nil // already reflected in the checkpointed state
	}
	switch e.Kind {
	case journal.Append:
		return l.replayer().replayAppend(e, at, payload)
	case journal.Filed:
		return l.replayer().replayFiled(&e, payload)
	case journal.Written:
		return l.replayer().replayWritten(&e)
	case journal.Synced:
		return l.replayer().replaySynced(&e, payload)
	case journal.Truncate:
		l.truncate(record.Offset(e.End), uint32(e.Base))
	case journal.Reset:
		l.reset(record.Offset(e.End))
		l.epochs.RestoreBefore(record.LeaderEpoch(e.Epoch) - 1)
	case journal.StartMoved:
		l.advanceStart(record.Offset(e.End))
	case journal.Evicted:
		l.evict(record.Offset(e.End))
	case journal.Bootstrapped:
		return l.replayer().replayBootstrap(&e, payload)
	case journal.EpochStart:
		l.epochs.Begin(record.LeaderEpoch(e.Epoch), record.Offset(e.End))
	case journal.CorruptRange:
		l.addCorruptRange(corrupt.Range{Base: record.Offset(e.Base), End: record.Offset(e.End)})
	case journal.Replaced:
		return l.replayer().replayReplaced(&e)
	case journal.Drop:
		if mutant.On(mutant.DroppedLogRedone) {
			return nil
		}
		d.removeLog(l, 0, e.Base == dropKeepsDir)
	}
	return nil
}

// CorruptEntry replays an entry with a payload from a corrupt commit. A batch that passes its own
// CRC is kept. Any other becomes a lost batch in a corrupt range.
func (r replayer) CorruptEntry(e journal.Entry, after journal.Moment, at journal.Location, payload []byte, reason string) error {
	if e.Kind == journal.Relocated {
		return nil // the batch is already known at its original location and is read from there
	}
	if e.Kind == journal.Filed || e.Kind == journal.Synced {
		return r.Entry(e, after, at, payload) // the batches, including the payload, are in the segment files
	}
	if e.Kind == journal.Bootstrapped {
		return r.Entry(e, after, at, payload) // the entry has its payload's CRC
	}
	h, err := record.Check(payload)
	if err == nil && int(h.Length) == int(e.Bytes) && h.BaseOffset == record.Offset(e.Base) &&
		h.LeaderEpoch == record.LeaderEpoch(e.Epoch) && h.EndOffset() == record.Offset(e.End) {
		return r.Entry(e, after, at, payload)
	}
	l, ok := r.d.logs.Get(LogNumber(e.Log))
	if ok && !l.checkpointedAt.Before(after) {
		l.replayer().markCorruptInTail(e, at, reason)
		return nil
	}
	if !ok && r.d.recovery.droppedLogs.At(LogNumber(e.Log)) && !r.d.recovery.droppedUntil.Before(after) {
		return nil
	}
	if !ok || !l.canFollow(record.Offset(e.Base), record.Offset(e.End)) {
		return fmt.Errorf("%w: %s: log %d does not end at %d", errInconsistentJournal, reason, e.Log, e.Base)
	}
	if e.Flags&journal.FlagStartsSegment != 0 || len(l.segments) == 0 {
		l.roll(record.Offset(e.Base))
	}
	lost := batchInfo{
		base: record.Offset(e.Base), end: record.Offset(e.End), location: at, bytes: e.Bytes,
		epoch:        record.LeaderEpoch(e.Epoch),
		maxTimestamp: -1, producerID: record.NoProducer, lost: true,
	}
	lost.decodeProducer(e.Body)
	l.addJournaled(lost)
	l.addCorruptRange(corrupt.Range{Base: record.Offset(e.Base), End: record.Offset(e.End), Reason: reason})
	return nil
}

// logReplayer applies journal entries to one log during recovery.
type logReplayer struct{ log *Log }

func (l *Log) replayer() logReplayer { return logReplayer{l} }

// markCorruptInTail marks a checkpointed tail batch as lost if its journal copy is corrupt and no
// segment file has it durably.
func (rp logReplayer) markCorruptInTail(e journal.Entry, at journal.Location, reason string) {
	l, i := rp.log, rp.log.tail.search(record.Offset(e.Base))
	if i == len(l.tail) || l.tail[i].base != record.Offset(e.Base) || l.tail[i].location != at ||
		l.tail[i].end <= l.offsets.SyncedEnd() {
		return
	}
	l.tail[i].lost = true
	l.addCorruptRange(corrupt.Range{Base: l.tail[i].base, End: l.tail[i].end, Reason: reason})
}

// createEntryBytes is the size of the topic ID and the partition, which precede the name in the body
// of a Create entry.
const createEntryBytes = 20

func (r replayer) decodeCreate(e journal.Entry) *Log {
	return newLog(r.d, LogNumber(e.Log), [16]byte(e.Body[:16]),
		int32(binary.BigEndian.Uint32(e.Body[16:])), string(e.Body[createEntryBytes:]))
}

func (r replayer) create(e journal.Entry) error {
	if len(e.Body) < createEntryBytes || LogNumber(e.Log) <= r.d.lastLogNumber {
		return fmt.Errorf("%w: log %d is created after log %d", errInconsistentJournal, e.Log, r.d.lastLogNumber)
	}
	l := r.decodeCreate(e)
	r.d.lastLogNumber = l.Number
	if mutant.On(mutant.DroppedLogRedone) {
		l = r.d.reuseLogByName(l)
	}
	r.d.addLog(l)
	return nil
}

// replayAppend adds the batch of an append entry to its log. Replay compares offsets, never bytes
// (rule J11).
func (rp logReplayer) replayAppend(e journal.Entry, at journal.Location, payload []byte) error {
	l := rp.log
	if !l.canFollow(record.Offset(e.Base), record.Offset(e.End)) {
		return fmt.Errorf("%w: log %d (%s) ends at %d, but an append starts at %d", errInconsistentJournal,
			l.Number, l.Name, l.End(), e.Base)
	}
	if e.Flags&journal.FlagStartsSegment != 0 || len(l.segments) == 0 {
		l.roll(record.Offset(e.Base))
	}
	for len(payload) > 0 {
		h, err := record.ParseHeader(payload)
		if err != nil {
			return fmt.Errorf("%w: log %d (%s) at offset %d: %w", errInconsistentJournal, l.Number, l.Name, l.End(), err)
		}
		if !l.canFollow(h.BaseOffset, h.EndOffset()) {
			return fmt.Errorf("%w: log %d (%s) ends at %d, but a batch starts at %d", errInconsistentJournal, l.Number,
				l.Name, l.End(), h.BaseOffset)
		}
		l.addJournaled(newBatchInfo(payload, &h, at))
		at.Position += uint32(h.Length)
		payload = payload[h.Length:]
	}
	if l.End() != record.Offset(e.End) {
		return fmt.Errorf("%w: log %d (%s) ends at %d after an append to %d", errInconsistentJournal,
			l.Number, l.Name, l.End(), e.End)
	}
	return nil
}
