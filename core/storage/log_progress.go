package storage

import (
	"encoding/binary"
	"time"

	"barnabas/core/internal/logmatch"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage/internal/journal"
)

// logProgress is what a log stores about its replication (rule J21). Progress entries and
// checkpoints hold it in a form that older releases ignore.
//
// Invariant: floor and caughtUpAt do not exceed the log end offset, and durableEpoch ≤ epoch.
type logProgress struct {
	log *Log

	floor    record.Offset // a lower bound of the high watermark
	isQueued bool          // the log is in Directory.changedFloors
	lastCRC  uint32        // of the last batch, or 0 if it is unknown (rule S34); only checkpoints store it

	epoch        record.LeaderEpoch // as passed to SetCaughtUpEpoch, or -1
	durableEpoch record.LeaderEpoch
	caughtUpAt   record.Offset // a truncation below this offset revokes the epoch

	purgedEnd      record.Offset     // see logCompaction.purgedEnd
	copiedCleanEnd logmatch.CleanEnd // see logmatch.Log.CopiedCleanEnd
}

// floorInterval is how long a changed high watermark may wait for its journal entry.
const floorInterval = time.Second

// HighWatermarkFloor returns the highest high watermark that the log has stored.
func (l *Log) HighWatermarkFloor() record.Offset { return l.progress.floor }

// SetCaughtUpEpoch records that the log matches that of the epoch's leader and has reached the
// epoch's start offset. It takes effect in journal order with the appends, and does nothing if this
// epoch or a later one is already set.
func (l *Log) SetCaughtUpEpoch(epoch record.LeaderEpoch) {
	if epoch <= l.progress.epoch {
		return
	}
	l.large.journalPending()
	l.progress.epoch, l.progress.caughtUpAt = epoch, l.End()
	if all := l.epochs.All(); l.epochs.Latest() == epoch { // the epoch's own records are not required
		l.progress.caughtUpAt = all[len(all)-1].Start
	}
	l.progress.appendEntry(l.alwaysSync)
	l.directory.trackAdvance(l)
}

// keepCaughtUpEpoch precedes the exact truncation of a divergent suffix, which keeps the committed
// records and so the epoch that ranks them (rule S27). Its entry comes first, because a crash may
// keep only one of the two.
func (p *logProgress) keepCaughtUpEpoch(end record.Offset) {
	l, epoch := p.log, p.log.CaughtUpEpoch()
	if epoch <= l.epochBefore(end) || epoch == p.epoch && p.caughtUpAt <= end {
		return
	}
	l.large.journalPending()
	p.epoch, p.caughtUpAt = epoch, end
	p.appendEntry(l.alwaysSync)
}

// CaughtUpEpoch returns the newest leader epoch whose start offset the log has reached, or -1. It is
// at least the last record's epoch, and falls back to that when the log is emptied or truncated
// below the offset at which it caught up.
func (l *Log) CaughtUpEpoch() record.LeaderEpoch {
	return max(l.progress.epoch, l.epochBefore(l.End()))
}

// DurableCaughtUpEpoch returns the caught-up epoch that would survive a crash.
func (l *Log) DurableCaughtUpEpoch() record.LeaderEpoch {
	return max(l.progress.durableEpoch, l.epochBefore(l.DurableEnd()))
}

// epochBefore returns the leader epoch of the record before the offset, or -1.
func (l *Log) epochBefore(offset record.Offset) record.LeaderEpoch {
	return max(l.epochs.At(offset-1), l.epochs.Before())
}

// truncate applies a truncation of the log.
func (p *logProgress) truncate(end record.Offset) {
	if p.floor = min(p.floor, end); end < p.caughtUpAt {
		p.revokeEpoch()
	}
}

func (p *logProgress) revokeEpoch() { p.epoch, p.durableEpoch, p.caughtUpAt = -1, -1, 0 }

// advanceFloor raises the floor to the high watermark, and schedules its journal entry.
func (p *logProgress) advanceFloor() {
	l := p.log
	d, floor := l.directory, min(l.offsets.HighWatermark(), l.large.journaledEnd())
	if floor <= p.floor {
		return
	}
	p.floor = floor
	l.markChanged()
	if p.isQueued {
		return
	}
	p.isQueued = true
	if d.changedFloors = append(d.changedFloors, l); len(d.changedFloors) == 1 {
		d.env.Loop.At(d.env.Loop.Now().Add(floorInterval), d.journalFloors)
	}
}

// journalFloors journals the floors that have changed.
func (d *Directory) journalFloors() {
	logs := d.changedFloors
	d.changedFloors = nil
	d.journalFloorsOf(logs)
}

// journalFloorsOf journals a few floors per step (rule T2). They do not use the journal's reserve.
func (d *Directory) journalFloorsOf(logs []*Log) {
	for i, l := range logs {
		if d.isDone() {
			return // the last checkpoint has the floors
		}
		if isFull := d.journal.CheckCapacity(0) != nil; isFull || i == d.knobs.logsPerStep {
			delay := time.Millisecond
			if isFull {
				delay = floorInterval
			}
			d.env.Loop.At(d.env.Loop.Now().Add(delay), func() { d.journalFloorsOf(logs[i:]) })
			return
		}
		if l.progress.isQueued = false; !l.isDropped() {
			l.progress.appendEntry(false)
		}
	}
}

// appendEntry journals the progress. The body may end before either of its parts: the purged end int64,
// and the copied clean end's offset int64 and epoch int32.
func (p *logProgress) appendEntry(mustSync bool) {
	var body []byte
	if p.purgedEnd != unknownPurgedEnd || p.copiedCleanEnd.Offset > 0 {
		body = binary.BigEndian.AppendUint64(nil, uint64(p.purgedEnd))
	}
	if c := p.copiedCleanEnd; c.Offset > 0 {
		body = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(body, uint64(c.Offset)), uint32(c.Epoch))
	}
	e := journal.Entry{
		Kind: journal.Progress, Log: uint64(p.log.Number), Body: body,
		Base: int64(p.caughtUpAt), End: int64(p.floor), Epoch: int32(p.epoch),
	}
	if mutant.On(mutant.FloorAboveWatermark) {
		e.End = int64(p.log.large.journaledEnd())
	}
	if mutant.On(mutant.CaughtUpEpochUnjournaled) {
		e.Base, e.Epoch = 0, -1
	}
	p.log.directory.journal.Append(e, nil, mustSync)
}

// replayProgress replays a Progress entry. It shares its moment with the preceding entry, so a
// checkpoint of that moment may already include it. Applying it again is harmless.
func (d *Directory) replayProgress(e *journal.Entry, at journal.Moment) {
	l := d.logs.At(LogNumber(e.Log))
	if l == nil || at.Before(l.checkpointedAt) {
		return
	}
	p := &l.progress
	p.floor = max(p.floor, record.Offset(e.End))
	p.epoch, p.caughtUpAt = record.LeaderEpoch(e.Epoch), record.Offset(e.Base)
	p.truncate(l.End())
	if len(e.Body) >= 8 {
		p.purgedEnd = max(p.purgedEnd, record.Offset(binary.BigEndian.Uint64(e.Body)))
	}
	p.copiedCleanEnd = logmatch.CleanEnd{} // release 0.7 appends records without lowering it
	if len(e.Body) >= 20 {
		p.copiedCleanEnd.Offset = record.Offset(binary.BigEndian.Uint64(e.Body[8:]))
		p.copiedCleanEnd.Epoch = record.LeaderEpoch(binary.BigEndian.Uint32(e.Body[16:]))
	}
}

// A checkpoint stores the progress at the head of the log's leader epochs, in entries whose start is
// progressBase minus a value.
const progressBase record.Offset = -2

// The epochs of those entries, apart from that of the caught-up epoch.
const (
	floorEntry record.LeaderEpoch = -1 - iota
	purgedEndEntry
	lastCRCEntry
	cleanOffsetEntry
	cleanEpochEntry
	checksumsEntry // see logChecksummer.entries
	arrivalOffsetEntry
	arrivalTimeEntry // follows its arrivalOffsetEntry
)

// appendEntries appends the progress in that form.
func (p *logProgress) appendEntries(entries []EpochStart) []EpochStart {
	if p.epoch >= 0 {
		entries = append(entries, EpochStart{Epoch: p.epoch, Start: progressBase - p.caughtUpAt})
	}
	if p.purgedEnd != unknownPurgedEnd {
		entries = append(entries, EpochStart{Epoch: purgedEndEntry, Start: progressBase - p.purgedEnd})
	}
	if p.lastCRC != 0 {
		entries = append(entries, EpochStart{Epoch: lastCRCEntry, Start: progressBase - record.Offset(p.lastCRC)})
	}
	if c := p.copiedCleanEnd; c.Offset > 0 {
		entries = append(entries, EpochStart{Epoch: cleanOffsetEntry, Start: progressBase - c.Offset},
			EpochStart{Epoch: cleanEpochEntry, Start: progressBase - record.Offset(c.Epoch)})
	}
	for _, a := range p.log.cleanup.arrivals {
		entries = append(entries, EpochStart{Epoch: arrivalOffsetEntry, Start: progressBase - record.Offset(a.Offset)},
			EpochStart{Epoch: arrivalTimeEntry, Start: progressBase - record.Offset(a.TimeMs)})
	}
	// The floor comes last. Releases 0.5 and 0.6 take the last entry with a negative epoch for the floor.
	// Older ones take the last entry below the log start for the epoch before it, and -1 means none.
	if len(entries) > 0 || p.floor > 0 {
		entries = append(entries, EpochStart{Epoch: floorEntry, Start: progressBase - p.floor})
	}
	return entries
}

// restore loads one of the entries.
func (p *logProgress) restore(e EpochStart) {
	switch value := progressBase - e.Start; {
	case e.Epoch >= 0:
		p.epoch, p.caughtUpAt = e.Epoch, value
	case e.Epoch == floorEntry:
		p.floor = value
	case e.Epoch == purgedEndEntry:
		p.purgedEnd = value
	case e.Epoch == lastCRCEntry:
		p.lastCRC = uint32(value)
	case e.Epoch == cleanOffsetEntry:
		p.copiedCleanEnd.Offset = value
	case e.Epoch == cleanEpochEntry:
		p.copiedCleanEnd.Epoch = record.LeaderEpoch(value)
	case e.Epoch == arrivalOffsetEntry:
		c := p.log.cleanup
		c.arrivals = append(c.arrivals, Arrival{Offset: int64(value)})
	case e.Epoch == arrivalTimeEntry && len(p.log.cleanup.arrivals) > 0:
		c := p.log.cleanup
		c.arrivals[len(c.arrivals)-1].TimeMs = int64(value)
	}
}
