package workload

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/linearizability"
)

// finalRead is a partition that was read up to its end record.
type finalRead struct {
	*partition
	end       int64
	committed []storedRecord
}

// readAll reads the partitions independently, so that one that stalls hides no finding in another.
// It returns those that it has read completely. No client of the load may be running.
func (r *Recorder) readAll(ctx context.Context) (complete []finalRead) {
	partitions := slices.Concat(r.plain, r.transacted, r.compacted, r.outputs)
	reads, errs := make([]finalRead, len(partitions)), make([]error, len(partitions))
	var readers sync.WaitGroup
	for i, p := range partitions {
		readers.Go(func() { reads[i], errs[i] = r.readPartition(ctx, p) })
	}
	readers.Wait()
	for i, read := range reads {
		if errs[i] != nil {
			r.addStall(ctx, read.workload, errs[i])
		} else {
			complete = append(complete, read)
		}
	}
	r.update(func(h *linearizability.History, _ int64) { h.Transactions.IsComplete = true })
	return complete
}

// writeEndRecord returns an offset that follows all acknowledged records. An end offset from
// ListOffsets could be stale.
func (r *Recorder) writeEndRecord(ctx context.Context, p *partition) (offset int64, err error) {
	err = r.retry(ctx, func(ctx context.Context) error {
		return r.withClient(ctx, func(client *kgo.Client) error {
			record, err := client.ProduceSync(ctx, p.newRecord(endID)).First()
			offset = record.Offset
			return err
		}, kgo.DisableIdempotentWrite())
	})
	if err != nil {
		return 0, fmt.Errorf("writing the end record of %s: %w", p.name, err)
	}
	return offset, nil
}

// readPartition records the final reads of a partition, as far as they get.
func (r *Recorder) readPartition(ctx context.Context, p *partition) (finalRead, error) {
	end, writeErr := r.writeEndRecord(ctx, p)
	read := func(from *reader, visit func([]*kgo.Record)) error {
		c, err := from.cursor, writeErr
		if writeErr == nil {
			err = r.readUntil(ctx, &c, end, visit)
		} else {
			for r.readOnce(ctx, &c, math.MaxInt64, visit) == nil { // a partition that rejects writes may still serve reads
			}
		}
		from.recordEnd(c.offset, err == nil)
		return err
	}
	result := finalRead{partition: p, end: end}
	committed := r.newReader(cursor{partition: p}, true)
	err := read(committed, func(records []*kgo.Record) {
		committed.record(records)
		for _, record := range records {
			result.committed = append(result.committed, storedRecord{position{p.name, record.Offset}, record.Timestamp})
		}
	})
	if p.workload != Producers {
		uncommitted := r.newReader(cursor{partition: p, isUncommitted: true}, true)
		err = cmp.Or(err, read(uncommitted, uncommitted.record))
	}
	return result, err
}

// recordEnd tells the checkers how far a final read has come.
func (r *reader) recordEnd(offset int64, isComplete bool) {
	r.recorder.update(func(h *linearizability.History, now int64) {
		switch {
		case r.workload == Producers && isComplete:
			last := newPoll(r.id, r.index, r.offset, now)
			last.Final = true
			h.Add(last)
		case r.workload != Producers && !isComplete:
			unread := linearizability.CommittedReader{Partition: r.name, From: offset, Uncommitted: r.isUncommitted}
			h.Transactions.Unread = append(h.Transactions.Unread, unread)
		}
	})
}
