package load

import (
	"cmp"
	"slices"

	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// sending is a row that a producer has not finished.
type sending struct {
	row        int // index of Run.Rows
	unfinished int // records
	hasExpired bool
}

// part is some records of a row.
type part struct {
	*sending
	records int
	isLast  bool
}

// batch is a record batch that a producer has not finished.
type batch struct {
	parts     []part
	records   int
	bytes     int
	createdAt task.Instant
	isClosed  bool // it is full or was sent, so it takes no more records

	isInFlight  bool
	hasSequence bool
	sequence    int32
}

// queue has the unfinished batches of a partition, in order.
type queue struct {
	batches []*batch
	records int

	inFlight, inFlightRecords int
	sentTo                    leader
	epoch                     int16
	nextSequence              int32

	isHealthy     bool // the last response was a success; otherwise one batch is sent at a time
	needsRetry    bool
	needsNewEpoch bool
	retries       int
	retryAt       task.Instant
}

// next returns the first batch that is not in flight, or nil.
func (q *queue) next() *batch {
	if i := slices.IndexFunc(q.batches, func(b *batch) bool { return !b.isInFlight }); i >= 0 {
		return q.batches[i]
	}
	return nil
}

func (q *queue) unsent() int { return len(q.batches) - q.inFlight }

// open returns the batch that takes more records, or nil.
func (q *queue) open() *batch {
	if last := len(q.batches) - 1; last >= 0 && !q.batches[last].isClosed {
		return q.batches[last]
	}
	return nil
}

// resetSequences lets the queue begin again, in a new producer epoch.
func (q *queue) resetSequences(epoch int16) {
	q.epoch, q.nextSequence, q.needsNewEpoch = epoch, 0, false
	for _, b := range q.batches {
		b.hasSequence = false
	}
}

// recordOverhead is the usual size of a record's length, attributes, deltas and counts.
const recordOverhead = 9

func recordBytes(l *plan.Load) int { return l.RecordBytes + recordOverhead }

// reserved returns how much of the buffer a batch of the given size takes.
func (p *producer) reserved(bytes int) int {
	if p.run.library.reservesBatch {
		return max(bytes, p.run.clients.BatchBytes)
	}
	return bytes
}

// capacity returns the number of records in a full batch.
func (p *producer) capacity() int {
	records := max(1, (p.run.clients.BatchBytes-record.HeaderBytes)/recordBytes(p.run.spec))
	return min(records, cmp.Or(p.run.library.maxBatchRecords, records))
}

// room returns how many of the records the queue's open batch, or else a new one, can take now. It is 0 if
// the buffer is too full for them.
func (p *producer) room(q *queue, records int) int {
	b, reserved := q.open(), 0
	if b == nil {
		b = &batch{bytes: record.HeaderBytes}
	} else {
		reserved = p.reserved(b.bytes)
	}
	records = min(records, p.capacity()-b.records)
	needed := p.reserved(b.bytes+records*recordBytes(p.run.spec)) - reserved
	isFull := !isWithin(p.bufferedBytes+needed, p.run.clients.BufferBytes) || !isWithin(p.bufferedRecords+records, p.run.library.maxBufferRecords)
	if isFull && p.bufferedRecords > 0 {
		return 0
	}
	return records
}

// isWithin takes a limit of 0 for none.
func isWithin(amount, limit int) bool { return limit == 0 || amount <= limit }

// append adds a row to the accumulator. While the buffer is full, it blocks the application.
func (p *producer) append(t *task.Task, index int) {
	row := p.run.Rows[index]
	if p.run.spec.HasNoKeys {
		row.Partition.Index = p.stickyPartition()
	}
	q, sending := &p.queues[row.Partition.Index], &sending{row: index, unfinished: row.Records}
	for left := row.Records; left > 0; {
		p.flushUntil(t, func() bool { return p.room(q, left) > 0 })
		records := p.room(q, left)
		left -= records
		p.appendPart(q, part{sending, records, left == 0})
	}
}

func (p *producer) appendPart(q *queue, added part) {
	b, size := q.open(), added.records*recordBytes(p.run.spec)
	if b == nil {
		b = &batch{bytes: record.HeaderBytes, createdAt: p.now()}
		q.batches = append(q.batches, b)
		p.bufferedBytes += p.reserved(b.bytes)
	}
	p.bufferedBytes += p.reserved(b.bytes+size) - p.reserved(b.bytes)
	p.bufferedRecords, q.records, p.sticky.bytes = p.bufferedRecords+added.records, q.records+added.records, p.sticky.bytes+size
	b.parts, b.records, b.bytes = append(b.parts, added), b.records+added.records, b.bytes+size
	b.isClosed = b.records == p.capacity()
	if len(b.parts) == 1 || b.isClosed {
		p.flush()
	}
}

// flushUntil sends batches without lingering, until the condition holds.
func (p *producer) flushUntil(t *task.Task, isMet func() bool) {
	for !isMet() {
		p.isFlushing = true
		p.flush()
		if !isMet() { // flush may have expired batches
			p.batchFinished.Wait(t, task.Never)
		}
	}
	p.isFlushing = false
}

// remove frees the buffer of a batch that was acknowledged or given up.
func (p *producer) remove(q *queue, b *batch) {
	if i := slices.Index(q.batches, b); i == 0 {
		q.batches = q.batches[1:]
	} else {
		q.batches = slices.Delete(q.batches, i, i+1)
	}
	q.records, p.bufferedRecords, p.bufferedBytes = q.records-b.records, p.bufferedRecords-b.records, p.bufferedBytes-p.reserved(b.bytes)
	p.batchFinished.Raise()
}

// sticky is the partition to which a producer sends rows without a key (KIP-794).
type sticky struct {
	partition int32
	bytes     int
	since     task.Instant // 0 before the first choice
	choices   uint64
}

func (p *producer) stickyPartition() int32 {
	s, library := &p.sticky, &p.run.library
	var isOver bool
	if library.stickyTime > 0 {
		isOver = p.now().Sub(s.since) >= library.stickyTime || p.leaders[s.partition].broker < 0
	} else {
		limit := cmp.Or(library.stickyBytes, p.run.clients.BatchBytes)
		// Java does not leave a partly filled batch behind, unless that takes twice as long.
		isFilling := library.stickyBytes == 0 && p.queues[s.partition].open() != nil && s.bytes < 2*limit
		isOver = s.bytes >= limit && !isFilling
	}
	if isOver || s.choices == 0 {
		*s = sticky{partition: p.choosePartition(), since: p.now(), choices: s.choices + 1}
	}
	return s.partition
}

// choosePartition makes a weighted choice among the partitions that have a leader, if any has.
func (p *producer) choosePartition() int32 {
	longest, total := 0, 0
	for i := range p.queues {
		longest = max(longest, p.queues[i].unsent())
	}
	cumulative := make([]int, len(p.queues))
	for i := range p.queues {
		if p.leaders[i].broker >= 0 {
			total += p.run.library.weigh(&p.queues[i], longest)
		}
		cumulative[i] = total
	}
	choice := int(p.run.cluster.Kernel.Random.Below(uint64(cmp.Or(total, len(p.queues))), rng.StreamLoad, keySticky, p.id, p.sticky.choices))
	if total > 0 {
		choice, _ = slices.BinarySearch(cumulative, choice+1)
	}
	return int32(choice)
}
