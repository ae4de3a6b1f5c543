//go:build unix

package main

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/fuzz/harness"
)

// producer runs a workload and records its writes and their outcomes for verification.
type producer struct {
	workload
	load         *load
	id           uint32
	history      *producerHistory
	lastProgress atomic.Pointer[time.Time]
	due          time.Time // with --rate, when the next record may be produced
}

func (p *producer) run(ctx context.Context) error {
	if p.transactional {
		return p.runTransactions(ctx)
	}
	client, err := p.newClient()
	if err != nil {
		return err
	}
	defer client.Close()
	// The client retries without limit, so no process fault justifies an error.
	done := func(err error) {
		if err != nil {
			p.load.fail(fmt.Errorf("producer %d (%s): %w", p.id, p.name, err))
		} else {
			p.lastProgress.Store(new(time.Now()))
		}
	}
	for ctx.Err() == nil {
		if p.id >= firstBulkProducer {
			p.produce(ctx, client, randomPartition(), noTransaction, done)
		} else {
			for partition := range partitions {
				p.produce(ctx, client, partition, noTransaction, done)
			}
			harness.Sleep(ctx, 50*time.Millisecond)
		}
		if p.load.stopping.Load() {
			break
		}
	}
	return client.Flush(ctx)
}

// runTransactions replaces the client after an error, as an application would. Initializing the new
// client's producer ID ends the transaction that the old client left open.
func (p *producer) runTransactions(ctx context.Context) error {
	for ctx.Err() == nil {
		client, err := p.newClient()
		if err != nil {
			return err
		}
		_, _, err = client.ProducerID(ctx)
		initialized := err == nil
		for err == nil && !p.load.stopping.Load() {
			err = p.transact(ctx, client)
		}
		client.Close()
		if err == nil {
			return nil
		}
		if initialized && ctx.Err() == nil {
			p.load.log.Printf("  producer %d (%s) restarts: %v", p.id, p.name, err)
		}
		harness.Sleep(ctx, 100*time.Millisecond)
	}
	return context.Cause(ctx)
}

// transact runs one transaction, and aborts every fourth, beginning with the first.
func (p *producer) transact(ctx context.Context, client *kgo.Client) error {
	if err := client.BeginTransaction(); err != nil {
		return err
	}
	transaction, records := p.history.begin(), 1+rand.N(40)
	results := make(chan error, records)
	for range records {
		p.produce(ctx, client, partitions-1-rand.N(transactionalPartitions), transaction, func(err error) { results <- err })
	}
	if err := client.Flush(ctx); err != nil {
		return err
	}
	for range records {
		if err := <-results; err != nil {
			return err
		}
	}
	commit := transaction%4 != 0
	if commit {
		p.history.setOutcome(transaction, inDoubt)
	}
	if err := client.EndTransaction(ctx, kgo.TransactionEndTry(commit)); err != nil {
		return err
	}
	if commit {
		p.history.setOutcome(transaction, committed)
	}
	p.lastProgress.Store(new(time.Now()))
	return nil
}

func (p *producer) newClient() (*kgo.Client, error) {
	options := []kgo.Opt{
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(p.codec),
		kgo.ProducerBatchMaxBytes(1 << 20),
		kgo.ProducerLinger(p.linger),
		kgo.MaxBufferedBytes(16 << 20),
		kgo.UnknownTopicRetries(-1),
		kgo.StopProducerOnDataLossDetected(),
	}
	if p.id == probeProducer {
		options = append(options, kgo.ProduceRequestTimeout(500*time.Millisecond),
			kgo.RequestTimeoutOverhead(500*time.Millisecond), kgo.Dialer(p.load.cluster.dialUnlessPaused))
	}
	if p.transactional {
		options = append(options, kgo.TransactionalID(p.name))
	}
	return p.load.cluster.client(options...)
}

// produce sends one record asynchronously. It blocks while the client's buffer is full.
func (p *producer) produce(ctx context.Context, client *kgo.Client, partition int, transaction int32, done func(error)) {
	size := int(float64(p.minBytes) * math.Pow(float64(p.maxBytes)/float64(p.minBytes), rand.Float64()))
	p.throttle(ctx, size)
	id := recordID{p.id, p.history.send(partition, transaction)}
	record := &kgo.Record{Topic: p.load.topic, Partition: int32(partition), Value: encodeValue(p.load.topic, id, size)}
	produced := time.Now()
	client.Produce(ctx, record, func(record *kgo.Record, err error) {
		if err == nil {
			p.history.acknowledge(id.sequence, record.Offset, size)
			p.load.stalls.acknowledged(time.Now(), partition, produced)
		}
		done(err)
	})
}

// throttle gives each bulk producer an equal share of --rate.
func (p *producer) throttle(ctx context.Context, size int) {
	if p.load.rate == 0 || p.id < firstBulkProducer {
		return
	}
	if ahead := time.Until(p.due); ahead > 5*time.Millisecond {
		harness.Sleep(ctx, ahead)
	} else if ahead < -100*time.Millisecond {
		p.due = time.Now()
	}
	p.due = p.due.Add(time.Duration(size*(len(workloads)-firstBulkProducer)) * time.Second / time.Duration(p.load.rate))
}

// randomPartition prefers partition 0, so that one log grows large while the others see small
// batches.
func randomPartition() int { return rand.N(2) * rand.N(partitions) }
