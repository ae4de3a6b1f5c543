package chaos

import (
	"context"
	"fmt"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/client"
)

const (
	feedInterval  = 20 * time.Millisecond
	abortInterval = time.Second
	clientBackoff = 100 * time.Millisecond

	redeliveryInterval = 10                    // in inputs
	redeliveryHeader   = "barnabas-redelivery" // marks a copy, which does not count as an input
)

// feeder writes the input topics. Only what they hold is checked, so the result does not
// depend on how the feeder's requests end.
type feeder struct {
	*experiment
	command  commandInput
	encoders encoders
	cluster  *client.ClusterFlags
	producer *kgo.Client
	sent     atomic.Int64
	failure  atomic.Pointer[error]
	aborted  map[string]bool // the IDs of the aborted records

	redelivers  bool
	redelivered map[string]bool // the IDs that were sent twice
}

func newFeeder(r *seedRun, cluster *client.ClusterFlags) (f *feeder, err error) {
	f = &feeder{experiment: r.experiment, command: commandInput{run: r}, cluster: cluster, aborted: make(map[string]bool)}
	f.redelivered = make(map[string]bool)
	if f.encoders, err = r.loadEncoders(); err != nil {
		return nil, err
	}
	f.producer, err = f.newProducer(kgo.MaxBufferedRecords(maxInputRecords))
	return f, err
}

func (f *feeder) newProducer(options ...kgo.Opt) (*kgo.Client, error) {
	if f.command.run.rehashesInputs() {
		options = append(options, kgo.RecordPartitioner(rehashingPartitioner()))
	}
	return f.cluster.NewClient(append(options,
		kgo.ClientID("input"), kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.AlwaysRetryEOF(), // a broker that is down resets connections
		kgo.UnknownTopicRetries(-1), kgo.RetryBackoffFn(func(int) time.Duration { return clientBackoff }))...)
}

// sendUpTo produces the next records, until that many have been sent or none is left.
func (f *feeder) sendUpTo(ctx context.Context, count int) (err error) {
	for err == nil && int(f.sent.Load()) < min(count, f.source.total(f.duration)) {
		index := int(f.sent.Add(1) - 1)
		r := f.source.record(index)
		if f.inputCommand != "" {
			err = f.command.send(r)
		} else {
			err = f.produce(ctx, r)
		}
		isDue := len(f.redelivered) == 0 || (uint64(index)+f.command.run.seed)%redeliveryInterval == 0
		if err == nil && f.redelivers && isDue {
			err = f.redeliver(ctx, index/2) // early copies follow closely, and late ones outlast a process
		}
	}
	return err
}

// redeliver sends an input again, as a producer upstream does after a lost acknowledgement.
func (f *feeder) redeliver(ctx context.Context, index int) error {
	r := f.source.record(index)
	id, _ := f.inputID.id(r)
	f.redelivered[shorten(id)] = true
	if f.inputCommand != "" {
		_, err := f.command.call(r)
		return err
	}
	r.Headers = append(slices.Clone(r.Headers), kgo.RecordHeader{Key: redeliveryHeader, Value: []byte("true")})
	return f.produce(ctx, r)
}

func (f *feeder) produce(ctx context.Context, r *kgo.Record) error {
	if err := f.encoders.encode(r); err != nil {
		return err
	}
	f.producer.Produce(ctx, r, func(_ *kgo.Record, err error) {
		if err != nil {
			f.failure.CompareAndSwap(nil, &err)
		}
	})
	return nil
}

// run spreads records over a period until count have been sent, and waits for their acknowledgements.
// isOver ends the period early, and may be nil.
func (f *feeder) run(ctx context.Context, count int, period time.Duration, isOver *atomic.Bool) error {
	first, start := int(f.sent.Load()), time.Now()
	for int(f.sent.Load()) < count && (isOver == nil || !isOver.Load()) && sleep(ctx, feedInterval) {
		due := first + int(math.Ceil(float64(count-first)*min(1, time.Since(start).Seconds()/period.Seconds())))
		if err := f.sendUpTo(ctx, due); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, max(f.timeout, client.RetryTimeout))
	defer cancel()
	err := f.producer.Flush(ctx)
	if failure := f.failure.Load(); failure != nil {
		err = *failure
	}
	if err != nil {
		return fmt.Errorf("cannot write topic %s: %w", quoteTopics(f.inputs), err)
	}
	return nil
}

// sleep reports whether the duration has passed before ctx was canceled.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
