package tiered

import (
	"bytes"
	"fmt"
	"slices"
	"sort"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// partition is the model of one history of a partition. It does not know which tier has a record,
// because that must not matter to clients.
type partition struct {
	topic      string
	topicID    protocol.UUID
	index      int32
	batches    []*batch // from offset 0, including the deleted ones
	start, end int64
	producers  []*producer
}

// batch is a batch as the leader has stored it.
type batch struct {
	scenario.Batch
	transaction *transaction // nil unless it has a transaction's records
}

type transaction struct {
	first             int64
	isOpen, isAborted bool
}

func (p *partition) String() string { return fmt.Sprintf("%s-%d", p.topic, p.index) }

// clone returns a history that may diverge from this one. Requires: no transaction is open.
func (p *partition) clone() *partition {
	other := *p
	other.batches, other.producers = slices.Clone(p.batches), nil
	for _, x := range p.producers {
		copied := *x
		other.producers = append(other.producers, &copied)
	}
	return &other
}

func (p *partition) append(b scenario.Batch, t *transaction) *batch {
	b.First, b.Last = p.end, p.end+int64(len(b.Records))-1
	for i := range b.Records {
		b.Records[i].Offset = b.First + int64(i)
		b.MaxTime = max(b.MaxTime, b.Records[i].Time)
	}
	p.batches, p.end = append(p.batches, &batch{b, t}), b.Last+1
	return p.batches[len(p.batches)-1]
}

// skipGap appends the empty batch that precedes the first write of a new history (rule S53).
func (p *partition) skipGap(epoch int32) {
	const epochGap, headerBytes = 1_000_000, 61
	last := int32(0)
	if len(p.batches) > 0 {
		last = p.batches[len(p.batches)-1].LeaderEpoch
	}
	if epoch-last > epochGap/2 {
		end := p.end + 1_000_000_000 + 1000*int64(epoch%epochGap)
		gap := scenario.Batch{First: p.end, Last: end - 1, LeaderEpoch: epoch, MaxTime: -1, Size: headerBytes}
		p.batches, p.end = append(p.batches, &batch{Batch: gap}), end
	}
}

// batchesFrom returns the batch that has the offset, and all later ones.
func (p *partition) batchesFrom(offset int64) []*batch {
	return p.batches[sort.Search(len(p.batches), func(i int) bool { return p.batches[i].Last >= offset }):]
}

// bytesIn returns the size of the batches that overlap [from, end).
func (p *partition) bytesIn(from, end int64) (size int) {
	for _, b := range p.batchesFrom(from) {
		if from < end && b.First < end {
			size += b.Size
		}
	}
	return size
}

// epochAt returns the leader epoch of the offset, or -1 at the log end.
func (p *partition) epochAt(offset int64) int32 {
	if offset >= p.end {
		return -1
	}
	return p.batchesFrom(offset)[0].LeaderEpoch
}

// epochEnd returns the first offset of a later leader epoch, or the log end offset.
func (p *partition) epochEnd(epoch int32) int64 {
	for _, b := range p.batches {
		if b.LeaderEpoch > epoch {
			return b.First
		}
	}
	return p.end
}

// readLimit returns the high watermark, or the last stable offset for a read_committed consumer.
func (p *partition) readLimit(isReadCommitted bool) int64 {
	limit := p.end
	for _, x := range p.producers {
		if t := x.transaction; isReadCommitted && t != nil && t.isOpen {
			limit = min(limit, max(t.first, p.start))
		}
	}
	return limit
}

func (b *batch) isAborted() bool { return b.transaction != nil && b.transaction.isAborted }

// equals accepts the rest of a gap for the whole, because an object may begin within one.
func (b *batch) equals(other *scenario.Batch) bool {
	isRestOfGap := len(b.Records) == 0 && b.First < other.First
	return (b.First == other.First || isRestOfGap) && b.Last == other.Last && b.LeaderEpoch == other.LeaderEpoch &&
		b.Control == other.Control && slices.EqualFunc(b.Records, other.Records, isSameRecord)
}

func isSameRecord(a, b scenario.Record) bool {
	return a.Offset == b.Offset && a.Time == b.Time && bytes.Equal(a.Key, b.Key) && bytes.Equal(a.Value, b.Value)
}

func describe(b *scenario.Batch) string {
	text := fmt.Sprintf("offsets %d to %d in epoch %d", b.First, b.Last, b.LeaderEpoch)
	for _, one := range b.Records {
		text += fmt.Sprintf(", %q at %d", bytes.TrimRight(one.Value, padding), one.Time)
	}
	return text
}
