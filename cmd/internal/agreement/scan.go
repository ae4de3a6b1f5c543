package agreement

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/batches"
	"barnabas/core/record"
)

// decodeTimeout bounds the decompression of one read.
const decodeTimeout = 5 * time.Minute

// abortedTxn is an entry of a replica's index of aborted transactions.
type abortedTxn struct{ producer, first, marker int64 }

// chunk is the result of one read of a replica.
type chunk struct {
	end      int64
	batches  []byte // nil if the replica has deleted or evicted the offsets below end
	aborted  []abortedTxn
	cleanEnd int64 // the replica is compacted up to here
}

// cursor is a scan's position in one replica.
type cursor struct {
	chunk
	broker  int32
	window  batches.Fetched // the batches of the offsets that are being compared
	records []summary       // those of the window, once it is decoded
	merged  int             // the records that were visited
}

// cell is what one replica has at an offset.
type cell struct {
	broker int32
	record *summary // nil if the replica has none
}

// visitor receives each offset at which some replica has a record. The row omits the replicas that
// have deleted or evicted the offset, and is valid during the call.
type visitor func(offset int64, row []cell) error

// scan merges the replicas' records in [from, end). While there are no suspects, it skips batches
// that are identical on all replicas. It returns the number of offsets that were not on every disk.
func (c *comparison) scan(from, end int64, visit visitor) (skipped int64, err error) {
	cursors := make([]cursor, len(c.brokers))
	for from < end {
		var present []*cursor
		to := end
		for i, broker := range c.brokers {
			r := &cursors[i]
			if r.end <= from {
				r.broker = broker
				if r.chunk, err = c.source.read(broker, from); err != nil {
					return 0, err
				}
				c.cleanEnd = max(c.cleanEnd, r.cleanEnd)
			}
			to = min(to, r.end)
			if r.batches != nil {
				present = append(present, r)
			}
		}
		if to, err = c.scanWindow(present, from, to, visit); err != nil {
			return 0, err
		}
		if len(present) < len(cursors) {
			skipped += to - from
		}
		from = to
	}
	return skipped, nil
}

// scanWindow merges offsets that all the cursors have in memory, and returns where it stopped.
func (c *comparison) scanWindow(cursors []*cursor, from, to int64, visit visitor) (next int64, err error) {
	areIdentical := true
	for _, r := range cursors {
		hasTransactions := r.selectWindow(from, to)
		c.hasTransactions = c.hasTransactions || hasTransactions
		areIdentical = areIdentical && r.hasWindowOf(cursors[0])
	}
	if areIdentical && len(c.suspects) == 0 {
		return to, nil
	}
	for i, r := range cursors {
		if i > 0 && r.hasWindowOf(cursors[0]) {
			r.records = append(r.records[:0], cursors[0].records...)
		} else if to, err = r.decode(to, c.maxRecords); err != nil {
			return 0, fmt.Errorf("broker %d: %w", r.broker, err)
		}
	}
	return to, merge(cursors, to, visit)
}

// selectWindow drops the batches below from, and makes those that begin below to the window.
func (r *cursor) selectWindow(from, to int64) (hasTransactions bool) {
	size := 0
	for size < len(r.batches) {
		h, _ := record.ParseHeader(r.batches[size:]) // the source has checked the batches
		if int64(h.BaseOffset) >= to {
			break
		}
		if int64(h.EndOffset()) <= from {
			r.batches = r.batches[h.Length:]
			continue
		}
		size += h.Length
		hasTransactions = hasTransactions || h.Attributes.IsTransactional()
	}
	r.window, r.merged = batches.Fetched{Offset: from, Batches: r.batches[:size], KeepsAborted: true}, 0
	for _, a := range r.aborted {
		if a.marker >= from && a.first < to {
			r.window.Aborted = append(r.window.Aborted, fetchedAbort{ProducerID: a.producer, FirstOffset: a.first})
		}
	}
	return hasTransactions
}

type fetchedAbort = kmsg.FetchResponseTopicPartitionAbortedTransaction

func (r *cursor) hasWindowOf(other *cursor) bool {
	isSame := func(a, b fetchedAbort) bool { return a.ProducerID == b.ProducerID && a.FirstOffset == b.FirstOffset }
	return bytes.Equal(r.window.Batches, other.window.Batches) && slices.EqualFunc(r.window.Aborted, other.window.Aborted, isSame)
}

// decode summarizes at most limit records of the window below to, and returns where it stopped.
func (r *cursor) decode(to int64, limit int) (int64, error) {
	var s summarizer
	r.records = r.records[:0]
	_, err := r.window.Scan(time.Now().Add(decodeTimeout), func(next *batches.Record) bool {
		if len(r.records) == limit {
			to = min(to, max(next.Offset, r.window.Offset+1))
		}
		if next.Offset < to {
			r.records = append(r.records, s.summarize(next))
		}
		return next.Offset < to
	})
	return to, err
}

// merge visits the decoded records below to in offset order.
func merge(cursors []*cursor, to int64, visit visitor) error {
	row := make([]cell, len(cursors))
	for {
		offset := to
		for _, r := range cursors {
			if r.merged < len(r.records) {
				offset = min(offset, r.records[r.merged].offset)
			}
		}
		if offset == to {
			return nil
		}
		for i, r := range cursors {
			row[i] = cell{broker: r.broker}
			if r.merged < len(r.records) && r.records[r.merged].offset == offset {
				row[i].record = &r.records[r.merged]
				r.merged++
			}
		}
		if err := visit(offset, row); err != nil {
			return err
		}
	}
}
