package topicrestore

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"barnabas/core/protocol"
)

// parallelism is how many partitions or groups are processed at once.
const parallelism = 16

// forEachIndex calls do for 0 to n-1 in parallel, and stops at the first error.
func forEachIndex(ctx context.Context, n int, do func(ctx context.Context, w *worker, i int) error) error {
	workers, ctx := errgroup.WithContext(ctx)
	var next atomic.Int64
	for range min(parallelism, n) {
		workers.Go(func() error {
			w := &worker{}
			for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
				if err := do(ctx, w, i); err != nil {
					return err
				}
			}
			return nil
		})
	}
	return workers.Wait()
}

// plan is what a run restores. It depends only on the restore point, the flags and the cluster's limits.
type plan struct {
	*source
	positions  groupPositions
	selections []*selection // by partition
	stamp      stamp
	lost       []string // the damaged ranges

	batchBytes   int   // see copier.maxBytes
	earlyRecords int64 // see selection.countEarlyAfterEnd
}

// selectAll reads logs for the first time, and notes their damage.
func (p *plan) selectAll(ctx context.Context, logs []sourceLog, until int64, shown *progress) ([]*selection, error) {
	total := int64(0)
	for _, l := range logs {
		for _, c := range l.chunks {
			total += c.bytes
		}
	}
	shown.Expect(total)
	selections := make([]*selection, len(logs))
	err := forEachIndex(ctx, len(logs), func(ctx context.Context, w *worker, i int) (err error) {
		selections[i], err = selectRecords(ctx, logs[i], until, &w.decoder, func(bytes int64) { shown.Add(bytes, bytes) })
		return err
	})
	if err != nil {
		return nil, err
	}
	for _, s := range selections {
		for _, d := range s.damage {
			lost := fmt.Sprintf("%s, offsets %d to %d", s.name, d.start, d.end-1)
			if d.endsTransactions {
				lost += ", and the earlier records of the transactions that are open there"
			}
			p.lost = append(p.lost, fmt.Sprintf("%s: %v", lost, d.cause))
		}
	}
	return selections, nil
}

// readPositions adds the positions from an internal topic.
func (p *plan) readPositions(ctx context.Context, topic protocol.InternalTopic, logs []sourceLog, shown *progress) error {
	selections, err := p.selectAll(ctx, logs, noLimit, shown)
	if err != nil {
		return err
	}
	var mu sync.Mutex
	return forEachIndex(ctx, len(logs), func(ctx context.Context, w *worker, i int) error {
		// All records of a position are in one partition, so the order between partitions is irrelevant.
		err := selections[i].forEach(ctx, &w.decoder, func(int64) {}, func(r sourceRecord) error {
			mu.Lock()
			defer mu.Unlock()
			return p.positions.replay(p.source, topic, r)
		})
		if err != nil {
			return fmt.Errorf("partition %s: %w; --no-groups restores the topic without group offsets", logs[i].name, err)
		}
		return nil
	})
}

func (p *plan) damageError() error {
	return fmt.Errorf("restore point %s is damaged:\n  %s\nchoose another with --point, or add --partial to restore the rest",
		p.point, strings.Join(p.lost, "\n  "))
}

func (p *plan) total() tally {
	sum := tally{oldest: noLimit}
	for _, s := range p.selections {
		sum.add(s.tally)
	}
	return sum
}
