package workload

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"barnabas/linearizability"
)

const (
	producersPerPartition = 2
	// maxPendingRecords allows pipelined requests, but no burst after an outage.
	maxPendingRecords = 8
)

// startProducers gives each partition its own clients, so that its outage delays no other.
func (r *Recorder) startProducers(ctx context.Context) {
	class, options := linearizability.Idempotent, []kgo.Opt{}
	if r.LeaderAcks {
		// The client is not declared lossy: the run shows what acks=1 loses.
		class, options = linearizability.Retrying, []kgo.Opt{kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite()}
	}
	for _, p := range r.plain {
		a := r.addWriters(p, r.producerInterval())
		for range producersPerPartition {
			r.supervise(a, func() error {
				return r.withClient(ctx, func(c *kgo.Client) error { return r.produce(ctx, c, r.addClient(class), p, a) }, options...)
			})
		}
	}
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
func (r *Recorder) produce(ctx context.Context, client *kgo.Client, id uint32, p *partition, a *activity) error {
	pending, healthy := errgroup.WithContext(ctx)
	pending.SetLimit(maxPendingRecords)
	for n := uint32(0); r.pause(r.producerInterval()) && healthy.Err() == nil; n++ {
		var index int
		r.update(func(h *linearizability.History, now int64) {
			index = h.Add(linearizability.Operation{
				Kind: linearizability.Send, Outcome: linearizability.Unknown, Client: id, Partition: uint32(p.index),
				First: linearizability.MakeValue(id, n), Count: 1, Epoch: linearizability.NoEpoch,
				Call: now, Return: linearizability.Never,
			})
		})
		result := make(chan error, 1)
		client.Produce(ctx, p.newRecord(recordID{id, n}), func(record *kgo.Record, err error) {
			if err == nil && record.Offset >= 0 { // the response to a duplicate may lack the offset
				r.update(func(h *linearizability.History, now int64) {
					o := &h.Operations[index]
					o.Outcome, o.Offset, o.Return = linearizability.OK, record.Offset, now
					r.noteWrite(a, p, record.Offset, o.Call, now)
					r.progressed[Producers] = true
				})
			}
			result <- err
		})
		pending.Go(func() error { return <-result })
	}
	err := pending.Wait()
	if err != nil {
		r.update(func(*linearizability.History, int64) { r.recording.Counts.ProducerErrors++ })
	}
	return err
}
