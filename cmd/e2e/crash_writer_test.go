//go:build e2e

package e2e

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/fuzz/harness"
)

// writer is a producer that sends records continuously and records them in a history.
type writer struct {
	t         *testing.T
	id        int
	client    *kgo.Client
	history   *history
	topic     string
	sent      [killPartitions]int
	acked     atomic.Int64
	stop      chan struct{} // closed to stop sending
	done      chan struct{}
	stopOnce  sync.Once
	abandoned atomic.Bool // once set, produce errors are expected
}

func newWriter(t *testing.T, h *history, b *broker, number int, topic string, options ...kgo.Opt) *writer {
	w := &writer{t: t, id: number, history: h, topic: topic, stop: make(chan struct{}), done: make(chan struct{})}
	w.client = newClient(t, b, append(options,
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.StopProducerOnDataLossDetected(),
		kgo.ProducerBatchCompression(codecs[number%len(codecs)].codec), kgo.ProducerBatchMaxBytes(40_000),
		// Small batches, several in flight, and prompt retries after a restart.
		kgo.MaxBufferedRecords(16), kgo.ProducerLinger(0), kgo.RetryBackoffFn(backoff),
		kgo.AlwaysRetryEOF(), // otherwise EOF before the first response is treated as a TLS mismatch
	)...)
	h.mutex.Lock()
	h.addWriter(w)
	h.mutex.Unlock()
	t.Cleanup(w.abandon)
	go w.run()
	return w
}

func (w *writer) run() {
	defer close(w.done)
	for i := 0; !harness.IsClosed(w.stop); i++ {
		if w.history.throttled.Load() {
			time.Sleep(20 * time.Millisecond)
		}
		number := i % killPartitions
		of := recordID{w.id, w.sent[number]}
		w.sent[number]++
		at := w.history.send(topicPartition{w.topic, int32(number)}, of)
		w.client.Produce(context.Background(), &kgo.Record{Topic: w.topic, Partition: int32(number), Value: of.value()}, func(r *kgo.Record, err error) {
			switch {
			case err == nil:
				w.history.acknowledge(at, topicPartition{w.topic, r.Partition}, r.Offset, of)
				w.acked.Add(1)
			case !w.abandoned.Load():
				w.t.Errorf("record %+v of %s was rejected: %v", of, w.topic, err)
			}
		})
	}
}

// finish flushes the writer, and requires every record to be acknowledged.
func (w *writer) finish(ctx context.Context) {
	w.t.Helper()
	w.stopOnce.Do(func() { close(w.stop) })
	<-w.done
	if err := w.client.Flush(ctx); err != nil {
		w.t.Fatalf("writer %d: %v", w.id, err)
	}
}

// abandon stops the writer with records in flight.
func (w *writer) abandon() {
	w.abandoned.Store(true)
	w.stopOnce.Do(func() { close(w.stop) })
	w.client.Close()
	<-w.done
}

// backoff is the producers' retry delay.
func backoff(int) time.Duration { return 20 * time.Millisecond }
