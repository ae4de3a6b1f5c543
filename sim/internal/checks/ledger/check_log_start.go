package ledger

import "time"

// Retention is the time and size retention of a partition.
type Retention struct {
	Age   time.Duration // applies to a segment's newest record; negative means unlimited
	Bytes int64         // at least this much is retained; negative means unlimited
}

// Forever is the retention that deletes nothing.
var Forever = Retention{Age: -1, Bytes: -1}

// logStartState tracks a partition's log start offset, and how far it may advance.
type logStartState struct {
	retention        Retention
	start            int64 // the highest valid log start observed
	requestedStart   int64 // the highest offset in any DeleteRecords request
	pendingDeleteAll int   // requests to delete up to the high watermark whose result is unknown
	confirmedStart   int64 // confirmed by DeleteRecords; earlier records must not reappear
	startAtFinalRead int64 // confirmedStart at BeginFinalRead
	sentBytes        int64 // an upper bound on the bytes appended
}

// SetRetention sets the partition's retention. It must be called before anything is sent to the
// partition.
func (l *Ledger) SetRetention(p Partition, r Retention) { l.stateOf(p).retention = r }

// Sent records that a batch of the given size was sent, and may count toward size retention. A
// retry counts again, unless brokers deduplicate it.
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

// minDedupeMemory is the producer ID expiration at which brokers deduplicate every retry of a run.
const minDedupeMemory = 12 * time.Hour

// RequestDeleteRecords records a request to delete the records before the offset.
func (l *Ledger) RequestDeleteRecords(p Partition, before int64) {
	known := l.stateOf(p)
	known.requestedStart = max(known.requestedStart, before)
}

// ConfirmDeleteRecords records a response that no replica has records before the offset.
func (l *Ledger) ConfirmDeleteRecords(p Partition, before int64) {
	known := l.stateOf(p)
	known.confirmedStart = max(known.confirmedStart, before)
	l.CheckLogStart(p, before)
}

// BeginFinalRead marks the start of the final read, for CheckFinalRead. Records that are deleted by
// now must not appear in it.
func (l *Ledger) BeginFinalRead() {
	for _, p := range l.partitions {
		p.startAtFinalRead = p.confirmedStart
	}
}

// Start returns the highest log start offset observed for the partition.
func (l *Ledger) Start(p Partition) int64 { return l.stateOf(p).start }

// CheckLogStart checks that a log start offset from a response or a disk is justified. Records
// before it are no longer required after that.
//
// The log start advances by whole segments, oldest first. Some are deleted because the rest of the
// log exceeds the retention size, and the following ones because all their records exceed the
// retention age. Records covered by DeleteRecords precede both.
func (l *Ledger) CheckLogStart(name Partition, start int64) {
	if l.CheckLogStartAdvance(name, start) {
		l.stateOf(name).start = start
	}
}

// CheckLogStartAdvance is CheckLogStart without a change to the ledger, and reports whether the start
// is new and justified. It is for checks that some runs omit: clients choose offsets by Start.
func (l *Ledger) CheckLogStartAdvance(name Partition, start int64) bool {
	p := l.stateOf(name)
	if start <= p.start || p.deleteRequested {
		return false
	}
	if aged, ok := l.mayStartAt(p, start); !ok {
		l.reportf("StartWithoutReason", "%s: log start advanced to %d from %d; DeleteRecords covers offsets below %d, age retention (%v) those from %d, and size retention keeps %d bytes",
			name, start, p.start, p.requestedStart, p.retention.Age, aged, p.retention.Bytes)
		return false
	}
	return true
}

// mayStartAt reports whether deletions and retention justify the log start offset. All records in
// [aged, start) have expired.
func (l *Ledger) mayStartAt(p *partitionState, start int64) (aged int64, ok bool) {
	aged = start
	if p.retention.Age >= 0 {
		limit := l.RetentionWall() - p.retention.Age.Milliseconds()
		for aged > max(p.start, p.deletableEnd()) && l.olderThan(p, aged-1, limit) {
			aged--
		}
	}
	return aged, aged <= max(p.start, p.deletableEnd()) || l.sizeRetentionAllows(p, aged)
}

// olderThan reports whether the record at the offset is unknown or no newer than the limit.
func (l *Ledger) olderThan(p *partitionState, offset, limit int64) bool {
	if offset >= int64(len(p.slots)) || !p.slots[offset].known {
		return true
	}
	v := p.slots[offset].value
	return l.producers[v.Producer].timestamps[v.Number]-l.MaxClockLag <= limit
}

// sizeRetentionAllows reports whether size retention may have deleted the records before start,
// because the rest of the log may be at least as large as the retention size.
func (l *Ledger) sizeRetentionAllows(p *partitionState, start int64) bool {
	if p.retention.Bytes < 0 {
		return false
	}
	behind := p.sentBytes // minus the batches known to begin before start
	for offset := range min(start, int64(len(p.slots))) {
		if s := &p.slots[offset]; s.known {
			behind -= int64(l.producers[s.value.Producer].batchSizes[s.value.Number])
		}
	}
	return behind >= p.retention.Bytes
}
