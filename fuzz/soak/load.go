//go:build unix

package main

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/fuzz/harness"
)

// workload describes a producer. All producers are idempotent and use acks=all.
type workload struct {
	name               string
	codec              kgo.CompressionCodec
	minBytes, maxBytes int // bounds of a record value's size, which is log-uniform
	linger             time.Duration
	transactional      bool
}

// The first two producers have special roles; the others produce as fast as they can.
const (
	// probeProducer keeps a record pending for every partition and gives up on an unresponsive
	// broker quickly, so that a stall measures the cluster and not a client's request timeout.
	probeProducer = iota
	// endProducer writes the last record of every partition, at which consumers stop.
	endProducer
	firstBulkProducer
)

var workloads = []workload{
	probeProducer: {"probe", kgo.NoCompression(), minValueBytes, 100, 0, false},
	endProducer:   {"end", kgo.NoCompression(), minValueBytes, minValueBytes, 0, false},

	{"large", kgo.NoCompression(), 200_000, maxValueBytes, 10 * time.Millisecond, false},
	{"snappy", kgo.SnappyCompression(), minValueBytes, 10_000, 0, false},
	{"lz4", kgo.Lz4Compression(), 100, maxValueBytes, 10 * time.Millisecond, false},
	{"zstd", kgo.ZstdCompression(), 1000, 100_000, 50 * time.Millisecond, false},
	{"txn-large", kgo.NoCompression(), 1000, maxValueBytes, 5 * time.Millisecond, true},
	{"txn-gzip", kgo.GzipCompression(), minValueBytes, 10_000, 0, true},
}

// load is the producers of one round.
type load struct {
	*runner
	topic     string
	history   history
	producers []*producer
	running   sync.WaitGroup
	stopping  atomic.Bool
	finished  chan struct{} // closed when the end records are acknowledged
}

func newLoad(r *runner, topic string) *load {
	l := &load{runner: r, topic: topic, finished: make(chan struct{})}
	for i, w := range workloads {
		p := &producer{workload: w, load: l, id: uint32(i), history: &producerHistory{}}
		l.producers, l.history = append(l.producers, p), append(l.history, p.history)
	}
	return l
}

func (l *load) start(ctx context.Context, spawn func(func() error)) {
	for _, p := range l.producers {
		if p.id != endProducer {
			l.running.Add(1)
			spawn(func() error {
				defer l.running.Done()
				return p.run(ctx)
			})
		}
	}
}

// progressedSince checks that every producer has had a record acknowledged after t or, if it is
// transactional, has ended a transaction.
func (l *load) progressedSince(t time.Time) error {
	for _, p := range l.producers {
		if last := p.lastProgress.Load(); p.id != endProducer && (last == nil || !last.After(t)) {
			return fmt.Errorf("producer %d (%s) has not resumed", p.id, p.name)
		}
	}
	return nil
}

// finish lets the producers flush their records and end their transactions, and then writes the end
// records. A read_committed consumer reaches those only if no transaction is left open.
func (l *load) finish(ctx context.Context) error {
	l.stopping.Store(true)
	go func() {
		l.running.Wait()
		if err := l.producers[endProducer].run(ctx); err != nil {
			l.fail(err)
		}
		close(l.finished)
	}()
	return harness.Await(ctx, l.finished, stallLimit, "stall: the producers have not flushed their last records")
}
