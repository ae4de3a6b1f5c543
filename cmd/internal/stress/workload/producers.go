package workload

import (
	"cmp"
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/errgroup"

	"barnabas/linearizability"
)

const (
	producersPerPartition = 2
	// maxPendingRecords allows pipelined requests, but no burst after an outage.
	maxPendingRecords = 8
	// recordsPerLostResponse makes every run test the broker's deduplication.
	recordsPerLostResponse = 500
)

// producer is one client of the workload Producers.
type producer struct {
	*Recorder
	id        uint32
	partition *partition
	activity  *activity
	attempts  attemptCounter

	testsRetries  bool
	losesResponse atomic.Bool
	hasFailed     bool // the lock guards it
}

// startProducers gives each partition its own clients, so that its outage delays no other.
func (r *Recorder) startProducers(ctx context.Context) {
	for _, p := range r.plain {
		a := r.addWriters(p, r.producerInterval())
		for n := range producersPerPartition {
			r.supervise(a, func() error {
				// Only one client loses responses, so that its retries do not look like an outage.
				w := &producer{Recorder: r, partition: p, activity: a, attempts: attemptCounter{key: kmsg.Produce}, testsRetries: n == 0}
				return w.run(ctx)
			})
		}
	}
}

func (w *producer) run(ctx context.Context) error {
	class, options := linearizability.Idempotent, []kgo.Opt{kgo.WithHooks(&w.attempts), w.network.dialer(&w.losesResponse)}
	if w.LeaderAcks { // the client is not declared lossy: the run shows what acks=1 loses
		options = append(options, kgo.RequiredAcks(kgo.LeaderAck()))
	}
	if w.LeaderAcks || w.OmittedChecks[idempotence] != "" {
		class, options, w.testsRetries = linearizability.Retrying, append(options, kgo.DisableIdempotentWrite()), false
	}
	w.id = w.addClient(class)
	return w.withClient(ctx, func(client *kgo.Client) error { return w.produce(ctx, client) }, options...)
}

func (r *Recorder) producerInterval() time.Duration {
	return r.interval(producersPercent, producersPerPartition*len(r.plain))
}

// addWriters returns the activity of a partition's writers, whose goal is an acknowledged write.
func (r *Recorder) addWriters(p *partition, interval time.Duration) *activity {
	a := r.addActivity(p.workload, interval)
	r.addGoal(a, func() (int64, string) {
		// The writes that were pending during the fault come first, and count as an advance.
		if p.finalEnd > 0 {
			return p.earlyWrites, ""
		}
		return p.earlyWrites, fmt.Sprintf("%s has acknowledged no new write; it last had %v", p.name, p.state)
	})
	return a
}

// noteWrite counts an acknowledged write outside a transaction. It requires the lock.
func (r *Recorder) noteWrite(a *activity, p *partition, offset, call, now int64) {
	r.recording.Counts.Acknowledged++
	r.noteSuccess(a, now)
	if r.isFinal(call) {
		p.finalEnd = cmp.Or(p.finalEnd, offset+1)
	} else {
		p.earlyWrites++
	}
}

// produce writes records until the load ends or one fails. Each is a send of its own in the history.
func (w *producer) produce(ctx context.Context, client *kgo.Client) error {
	pending, healthy := errgroup.WithContext(ctx)
	pending.SetLimit(maxPendingRecords)
	for n := uint32(0); w.pause(w.producerInterval()) && healthy.Err() == nil; n++ {
		var index int
		w.update(func(h *linearizability.History, now int64) {
			index = h.Add(linearizability.Operation{
				Kind: linearizability.Send, Outcome: linearizability.Unknown, Client: w.id, Partition: uint32(w.partition.index),
				First: linearizability.MakeValue(w.id, n), Count: 1, Epoch: linearizability.NoEpoch,
				Call: now, Return: linearizability.Never,
			})
		})
		result, attemptsBefore := make(chan error, 1), w.attempts.Load()
		client.Produce(ctx, w.partition.newRecord(recordID{w.id, n}), func(record *kgo.Record, err error) {
			w.recordOutcome(index, record.Offset, w.attempts.Load()-attemptsBefore, err)
			if w.testsRetries && n%recordsPerLostResponse == 0 {
				w.losesResponse.Store(true)
			}
			result <- err
		})
		pending.Go(func() error { return <-result })
	}
	err := pending.Wait()
	if err != nil {
		w.update(func(*linearizability.History, int64) { w.recording.Counts.ProducerErrors++ })
	}
	return err
}

// recordOutcome completes a send that at most the given number of requests have carried.
func (w *producer) recordOutcome(index int, offset, attempts int64, err error) {
	w.update(func(h *linearizability.History, now int64) {
		switch o := &h.Operations[index]; {
		case err == nil && offset >= 0: // the response to a duplicate may lack the offset
			o.Outcome, o.Offset, o.Return = linearizability.OK, offset, now
			w.noteWrite(w.activity, w.partition, offset, o.Call, now)
			w.progressed[Producers] = true
		case w.hasFailed: // the client library passes the first error on to the batches in flight
		case attempts == 1 && isAnyOf(err, sendRejections):
			o.Outcome, o.Return = linearizability.Failed, now
		}
		w.hasFailed = w.hasFailed || err != nil
	})
}
