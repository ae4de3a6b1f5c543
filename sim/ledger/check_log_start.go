package ledger

import (
	"fmt"
	"time"
)

// Retention is what a partition's settings allow to be deleted without being asked.
type Retention struct {
	Age   time.Duration // of the newest record of a segment; negative: for ever
	Bytes int64         // that are kept in any case; negative: without bound
}

// Forever is the retention that deletes nothing.
var Forever = Retention{Age: -1, Bytes: -1}

// logStartState is what is known of where a partition's log starts, and may.
type logStartState struct {
	retention        Retention
	start            int64 // the highest that was seen, and was legal
	requestedStart   int64 // DeleteRecords asked for it, at most
	pendingDeleteAll int   // requests to delete all that is committed, of which the end is not known
	confirmedStart   int64 // DeleteRecords said so: nothing below may come back
	startAtFinalRead int64 // deleted when reading everything again began (BeginFinalRead)
	sentBytes        int64 // bytes of batches that it may hold
}

// SetRetention gives the partition its retention. Requires: before anything is sent to it.
func (l *Ledger) SetRetention(p Partition, r Retention) { l.stateOf(p).retention = r }

// Sent notes that a batch of so many bytes is on its way to the partition: it may count for its retention by size. A repeat may
// be stored too, unless brokers know it as one.
func (l *Ledger) Sent(p Partition, values []Value, bytes int) {
	from := l.producers[values[0].Producer]
	size := &from.batchSizes[values[0].Number]
	if *size == 0 || !from.Idempotent || l.ProducerIDExpiration < minDedupeMemory {
		l.stateOf(p).sentBytes += int64(bytes)
		if l.Recompresses {
			l.stateOf(p).sentBytes += int64(bytes)/50 + 100
		}
	}
	*size = int32(bytes)
}

// minDedupeMemory is how long brokers must remember producers to know every repeat of a run.
const minDedupeMemory = 12 * time.Hour

// RequestDeleteRecords notes that the deletion of records below the offset was asked for.
func (l *Ledger) RequestDeleteRecords(p Partition, before int64) {
	known := l.stateOf(p)
	known.requestedStart = max(known.requestedStart, before)
}

// ConfirmDeleteRecords notes that a broker said that no replica has a record below the offset any more.
func (l *Ledger) ConfirmDeleteRecords(p Partition, before int64) {
	known := l.stateOf(p)
	known.confirmedStart = max(known.confirmedStart, before)
	l.CheckLogStart(p, before)
}

// BeginFinalRead notes that everything is read once more from now on, for Finish: what was deleted by now must not be there.
func (l *Ledger) BeginFinalRead() {
	for _, p := range l.partitions {
		p.startAtFinalRead = p.confirmedStart
	}
}

// Start returns the highest start of the partition's log that was seen.
func (l *Ledger) Start(p Partition) int64 { return l.stateOf(p).start }

// CheckLogStart judges a log start that a broker told or that stands on a disk: something must entitle it. From then on what
// lies below is not owed.
//
// The start moves by whole segments, of which the broker deletes the oldest first: some because more bytes than are kept
// lie behind them, the rest because all their records are older than the age. What was asked for is below both.
func (l *Ledger) CheckLogStart(name Partition, start int64) {
	p := l.stateOf(name)
	if start <= p.start || p.deleteRequested {
		return
	}
	aged := start // from here on all records below start are old enough
	if p.retention.Age >= 0 {
		limit := l.Wall() - p.retention.Age.Milliseconds()
		for aged > max(p.start, p.deletableEnd()) && l.olderThan(p, aged-1, limit) {
			aged--
		}
	}
	if aged > max(p.start, p.deletableEnd()) && !l.sizeRetentionAllows(p, aged) {
		l.Violate("StartWithoutReason", fmt.Sprintf("%s starts at %d, after %d; records may be deleted by request below %d, by age (%v) from %d on, and %d bytes are kept",
			name, start, p.start, p.requestedStart, p.retention.Age, aged, p.retention.Bytes))
		return
	}
	p.start = start
}

// olderThan says whether the record at the offset is older than the limit, or unknown.
func (l *Ledger) olderThan(p *partitionState, offset, limit int64) bool {
	if offset >= int64(len(p.slots)) || !p.slots[offset].known {
		return true
	}
	v := p.slots[offset].value
	return l.producers[v.Producer].timestamps[v.Number]-l.MaxClockLag <= limit
}

// sizeRetentionAllows says whether retention by size may have deleted what lies below start: at least as many bytes as are kept may
// lie behind it.
func (l *Ledger) sizeRetentionAllows(p *partitionState, start int64) bool {
	if p.retention.Bytes < 0 {
		return false
	}
	behind := p.sentBytes // but for batches that are known to begin below the start
	for offset := range min(start, int64(len(p.slots))) {
		if s := &p.slots[offset]; s.known {
			behind -= int64(l.producers[s.value.Producer].batchSizes[s.value.Number])
		}
	}
	return behind >= p.retention.Bytes
}
