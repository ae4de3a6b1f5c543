//go:build unix

package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/fuzz/harness"
	"barnabas/linearizability"
)

const (
	// recordedTopic has the clients whose operations go to the history file. It outlives the rounds.
	// As in their topics, the last transactionalPartitions take the transactions.
	recordedTopic   = "history"
	plainPartitions = partitions - transactionalPartitions
	// Each recorded producer pauses for recordedInterval between writes and stops after
	// recordedWrites of them, which bounds the history to a few million lines.
	recordedInterval = 50 * time.Millisecond
	recordedWrites   = 50_000
)

// recorder runs low-rate clients on recordedTopic, and records what they observe.
type recorder struct {
	*runner
	began              time.Time
	stopping           atomic.Bool
	finished           chan struct{} // closed when the end records are acknowledged
	producers, readers sync.WaitGroup
	shareGroup         sync.WaitGroup
	stopShareGroup     context.CancelFunc
	sessions           atomic.Uint32 // share sessions in the history
	epochs             []epochSample // owned by sampleEpochs while it runs

	mu      sync.Mutex
	history linearizability.History
}

func newRecorder(r *runner) *recorder {
	rec := &recorder{runner: r, began: time.Now(), finished: make(chan struct{})}
	rec.history.Transactions = &linearizability.TransactionHistory{}
	rec.history.Shares = &linearizability.ShareHistory{
		LockDuration: shareLockDuration, DeliveryLimit: shareDeliveryLimit, ReadCommitted: true,
	}
	rec.history.AddClient(linearizability.Client{Class: linearizability.Idempotent}) // probeProducer
	for p := range int32(plainPartitions) {
		rec.history.AddPartition(linearizability.Partition{Name: recordedPartition(p)})
	}
	return rec
}

func recordedPartition(p int32) string { return fmt.Sprintf("%s-%d", recordedTopic, p) }

// now returns the time on the history's clock.
func (r *recorder) now() int64 { return int64(time.Since(r.began)) }

// update changes the history, and passes it the time of the change.
func (r *recorder) update(change func(h *linearizability.History, now int64)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change(&r.history, r.now())
}

func (r *recorder) spawn(group *sync.WaitGroup, f func() error) {
	group.Go(func() {
		if err := f(); err != nil {
			r.fail(fmt.Errorf("topic %s: %w", recordedTopic, err))
		}
	})
}

// start creates the topic and starts its clients. They run until finish, or until ctx ends.
func (r *recorder) start(ctx context.Context) error {
	// Every broker knows the topic when createTopic returns, and so also the earlier config.
	if err := r.configureShareGroup(ctx); err != nil {
		return err
	}
	if err := r.cluster.createTopic(ctx, recordedTopic); err != nil {
		return err
	}
	r.spawn(&r.producers, func() error { return r.send(ctx) })
	r.spawn(&r.producers, func() error { return r.runTransactions(ctx) })
	r.spawn(&r.readers, func() error { return r.read(ctx, readCommitted, false) })
	r.startShareGroup(ctx)
	return nil
}

// finish stops the producers, reads the topic again, and waits until the share group has drained
// it.
func (r *recorder) finish(ctx context.Context) error {
	r.stopping.Store(true)
	go func() {
		r.producers.Wait()
		if err := r.writeEndRecords(ctx); err != nil {
			r.fail(err)
		}
		close(r.finished)
	}()
	if err := harness.Await(ctx, r.finished, recoveryLimit, "stall: the recorded producers have not finished"); err != nil {
		return err
	}
	r.spawn(&r.readers, func() error { return r.read(ctx, readUncommitted, true) })
	r.spawn(&r.readers, func() error { return r.read(ctx, readCommitted, true) })
	r.readers.Wait()
	r.stopShareGroup()
	r.shareGroup.Wait()
	r.history.Transactions.IsRead = ctx.Err() == nil
	return context.Cause(ctx)
}

// wait waits until all clients have ended.
func (r *recorder) wait() {
	r.producers.Wait()
	r.readers.Wait()
	r.shareGroup.Wait()
}

func (r *recorder) newProducer(options ...kgo.Opt) (*kgo.Client, error) {
	return r.cluster.client(append(options, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0),
		kgo.UnknownTopicRetries(-1), kgo.StopProducerOnDataLossDetected())...)
}

func recordedRecord(partition int32, id recordID) *kgo.Record {
	return &kgo.Record{Topic: recordedTopic, Partition: partition, Value: encodeValue(recordedTopic, id, minValueBytes)}
}

// mayWrite paces a producer that has written n times, and reports whether it should continue.
func (r *recorder) mayWrite(ctx context.Context, n int) bool {
	return n < recordedWrites && harness.Sleep(ctx, recordedInterval) == nil && !r.stopping.Load()
}

// send produces one record at a time, so that each is a batch of its own.
func (r *recorder) send(ctx context.Context) error {
	client, err := r.newProducer()
	if err != nil {
		return err
	}
	defer client.Close()
	defer context.AfterFunc(ctx, client.Close)() // a batch in flight ignores ctx
	for n := uint32(0); err == nil && r.mayWrite(ctx, int(n)); n++ {
		o := linearizability.Operation{
			Kind: linearizability.Send, Outcome: linearizability.Unknown, Client: probeProducer, Partition: n % plainPartitions,
			First: linearizability.MakeValue(probeProducer, n), Count: 1, Epoch: linearizability.NoEpoch,
			Call: r.now(), Return: linearizability.Never,
		}
		record := recordedRecord(int32(o.Partition), recordID{probeProducer, n})
		if err = client.ProduceSync(ctx, record).FirstErr(); err == nil {
			o.Outcome, o.Offset, o.Return = linearizability.OK, record.Offset, r.now()
		}
		r.update(func(h *linearizability.History, _ int64) { h.Add(o) })
	}
	return err
}

func (r *recorder) writeEndRecords(ctx context.Context) error {
	client, err := r.newProducer()
	if err != nil {
		return err
	}
	defer client.Close()
	for p := range int32(partitions) {
		err = errors.Join(err, client.ProduceSync(ctx, recordedRecord(p, recordID{endProducer, 0})).FirstErr())
	}
	return err
}

// read reads the topic up to its end records, which the history omits. A final reader starts after
// all writes. The final read_committed reader also tells what the share group must have processed.
func (r *recorder) read(ctx context.Context, isolation kgo.IsolationLevel, final bool) error {
	c, err := newConsumer(r.cluster, recordedTopic, isolation)
	if err != nil {
		return err
	}
	defer c.client.Close()
	reader := r.newRecordedReader(isolation, final)
	var recorded [partitions]int
	call := r.now()
	err = c.run(ctx, r.finished, func() {
		r.update(func(h *linearizability.History, now int64) {
			for p, all := range c.view {
				reader.record(h, p, all[recorded[p]:], call, now)
				recorded[p] = len(all)
			}
			call = now
		})
	})
	if err != nil || !final || isolation != readCommitted {
		return err
	}
	return r.awaitDrained(ctx, c.view)
}

// recordedReader is a consumer of all partitions in the history.
type recordedReader struct {
	client      uint32 // for the plain partitions
	firstReader uint32 // the transaction history has one reader for each transactional partition
	final       bool
	hasPolled   [plainPartitions]bool
}

func (r *recorder) newRecordedReader(isolation kgo.IsolationLevel, final bool) (reader *recordedReader) {
	r.update(func(h *linearizability.History, _ int64) {
		t := h.Transactions
		reader = &recordedReader{client: h.AddClient(linearizability.Client{}), firstReader: uint32(len(t.Readers)), final: final}
		for p := int32(plainPartitions); p < partitions; p++ {
			t.Readers = append(t.Readers, linearizability.CommittedReader{
				Partition: recordedPartition(p), Uncommitted: isolation == readUncommitted,
			})
		}
	})
	return reader
}

// record adds what one poll received from a partition to the history.
func (r *recordedReader) record(h *linearizability.History, partition int, received []observation, call, now int64) {
	if partition >= plainPartitions {
		r.recordTransactional(h.Transactions, r.firstReader+uint32(partition-plainPartitions), received, now)
		return
	}
	if len(received) == 0 {
		return
	}
	poll := linearizability.Operation{
		Kind: linearizability.Poll, Client: r.client, Partition: uint32(partition), Epoch: linearizability.NoEpoch,
		Call: call, Return: now,
	}
	if r.hasPolled[partition] {
		poll.Offset = -1
	}
	r.hasPolled[partition] = true
	for _, o := range received {
		if o.id.producer == endProducer {
			poll.Final = r.final
			continue
		}
		value := linearizability.MakeValue(o.id.producer, o.id.sequence)
		poll.Runs = append(poll.Runs, linearizability.Run{Offset: o.offset, First: value, Count: 1, Epoch: linearizability.NoEpoch})
	}
	h.Add(poll)
}
