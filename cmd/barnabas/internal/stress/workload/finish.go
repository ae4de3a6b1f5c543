package workload

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/linearizability"
)

// Finish ends the load, reads every partition again, and stops all clients.
func (r *Recorder) Finish(ctx context.Context) Recording {
	// No delayed request or write may be in flight when the end records are written.
	injected := r.network.heal()
	close(r.stopping)
	if !r.await(ctx, &r.load) {
		r.addDoubt("the final reads were skipped: the clients have not completed their last requests")
	} else if err := r.readAll(ctx); err != nil {
		r.addDoubt("the final reads are incomplete: %v", err)
	}
	if r.runs(ShareGroups) {
		r.share.stop()
		r.await(ctx, &r.share.members)
	}
	r.cancel()
	r.load.Wait()
	r.share.members.Wait()
	r.background.Wait()

	if shares := r.recording.History.Shares; shares != nil {
		shares.Events = resolveEpochs(shares.Events, r.sharedPartitions())
	}
	r.recording.RequestFaults = injected
	r.checkCoverage()
	return r.recording
}

// await reports whether the goroutines have ended within Options.Timeout.
func (r *Recorder) await(ctx context.Context, group *sync.WaitGroup) bool {
	done := make(chan struct{})
	go func() {
		group.Wait()
		close(done)
	}()
	select {
	case <-done:
		return true
	case <-ctx.Done():
	case <-time.After(r.Timeout):
	}
	return false
}

func (r *Recorder) addDoubt(format string, arguments ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if doubt := fmt.Sprintf(format, arguments...); !slices.Contains(r.recording.Doubts, doubt) {
		r.recording.Doubts = append(r.recording.Doubts, doubt)
	}
}

// checkCoverage rules out a pass if a workload or a request fault has tested nothing.
func (r *Recorder) checkCoverage() {
	for _, workload := range r.Workloads {
		switch err := r.lastErrors[workload]; {
		case !r.progressed[workload] && err != nil:
			r.addDoubt("the workload %s has made no progress: %v", workload, err)
		case !r.progressed[workload]:
			r.addDoubt("the workload %s has made no progress; raise --duration", workload)
		case workload == Compaction && r.recording.Counts.Compacted == 0:
			r.addDoubt("the cluster has not compacted the topic; raise --duration, or omit compaction from --workloads")
		}
	}
	for _, kind := range r.RequestFaults {
		if r.recording.RequestFaults[kind] == 0 {
			r.addDoubt("the request fault %s was never injected; raise --duration", kind)
		}
	}
}

// writeEndRecords returns an offset of each partition that follows all acknowledged records. An
// end offset from ListOffsets could be stale.
func (r *Recorder) writeEndRecords(ctx context.Context) (map[*partition]int64, error) {
	ends := map[*partition]int64{}
	return ends, r.retry(ctx, func(ctx context.Context) error {
		return r.withClient(ctx, func(client *kgo.Client) error {
			for _, p := range r.partitions() {
				record := p.newRecord(endID)
				if err := client.ProduceSync(ctx, record).FirstErr(); err != nil {
					return fmt.Errorf("writing to %s: %w", p.name, err)
				}
				ends[p] = record.Offset
			}
			return nil
		}, kgo.DisableIdempotentWrite())
	})
}

func (r *Recorder) readAll(ctx context.Context) error {
	ends, err := r.writeEndRecords(ctx)
	if err != nil {
		return err
	}
	var shared []storedRecord
	for _, p := range r.partitions() {
		stored, err := r.readPartition(ctx, p, ends[p])
		if err != nil {
			return err
		}
		if p.workload != Compaction {
			shared = append(shared, stored...)
		}
	}
	r.update(func(h *linearizability.History, _ int64) { h.Transactions.IsRead = true })
	if !r.runs(ShareGroups) {
		return nil
	}
	if err := r.withClient(ctx, func(client *kgo.Client) error { return r.awaitDrained(ctx, client, ends) }); err != nil {
		return err
	}
	var unknown int
	r.update(func(h *linearizability.History, now int64) {
		unknown = addDrained(h.Shares, shared, r.share.lostResponses, now)
	})
	if unknown > 0 {
		r.addDoubt("the share group has skipped %d records, whose delivery attempts may have gone to lost responses", unknown)
	}
	return nil
}

// readPartition records the final reads of a partition, and returns its committed records.
func (r *Recorder) readPartition(ctx context.Context, p *partition, end int64) (stored []storedRecord, err error) {
	committed := r.newReader(cursor{partition: p}, true)
	err = r.readUntil(ctx, committed.cursor, end, func(records []*kgo.Record) {
		committed.record(records)
		for _, record := range records {
			stored = append(stored, storedRecord{position{p.name, record.Offset}, record.Timestamp})
		}
	})
	if err != nil {
		return nil, err
	}
	if p.workload != Producers {
		uncommitted := r.newReader(cursor{partition: p, isUncommitted: true}, true)
		return stored, r.readUntil(ctx, uncommitted.cursor, end, uncommitted.record)
	}
	r.update(func(h *linearizability.History, now int64) {
		last := newPoll(committed.id, p.index, committed.offset, now)
		last.Final = true
		h.Add(last)
	})
	return stored, nil
}
