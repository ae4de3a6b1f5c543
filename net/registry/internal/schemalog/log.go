package schemalog

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/net/registry/internal/state"
)

const (
	// OperationTimeout bounds a read or a write. It covers the timeout of a crashed writer's
	// transaction, or a leader election.
	OperationTimeout = 14 * time.Second

	retryBackoff = 50 * time.Millisecond
	// setupBackoff is the wait before opening again after a problem that needs an operator.
	setupBackoff = 2 * time.Second
)

// Options configure a Log.
type Options struct {
	Client []kgo.Opt // how to reach the cluster
	Topic  string
	Budget state.Budget
	// Check, if not nil, must succeed before the topic is touched.
	Check func(context.Context) error
	// Warn reports skipped records and problems that need an operator.
	Warn func(message string)
	// Random, if not nil, replaces the kernel's generator for the jitter of retries and the skips of ids.
	// Only one goroutine uses it.
	Random rand.Source
	Mutant Mutant
}

// Log is one registry's view of the topic. It is safe for concurrent use. Goroutines wait only on
// channels, because waiting for a mutex would stop simulated time.
type Log struct {
	options Options
	client  *kgo.Client // for everything but transactions

	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup

	opened    chan struct{} // closed after the first replay
	reporting chan struct{} // holds a token while report runs
	problem   atomic.Pointer[error]
	config    atomic.Pointer[topicConfig]

	reader *reader
	writer *writer
}

// Open returns immediately. In the background it creates the topics if necessary and replays the
// state, and retries that until it succeeds.
func Open(o Options) (*Log, error) {
	o.Client = append(slices.Clone(o.Client),
		kgo.DisableClientMetrics(), kgo.MetadataMinAge(100*time.Millisecond), kgo.ProducerLinger(0),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.ProduceRequestTimeout(requestTimeout/2), kgo.RequestTimeoutOverhead(requestTimeout/2),
		kgo.RetryBackoffFn(func(failures int) time.Duration { return retryBackoff * time.Duration(min(failures, 10)) }))
	// A duplicate NOOP is harmless, and an idempotent producer could not abandon one.
	client, err := kgo.NewClient(append(slices.Clone(o.Client), kgo.DisableIdempotentWrite())...)
	if err != nil {
		return nil, err
	}
	l := &Log{options: o, client: client, opened: make(chan struct{}), reporting: make(chan struct{}, 1)}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	l.reader, l.writer = newReader(l), newWriter(l)
	l.running.Go(l.reader.run)
	l.running.Go(func() {
		for err := l.open(); err != nil; err = l.open() {
			backoff := 4 * retryBackoff
			if l.report(err); NeedsOperator(err) {
				backoff = setupBackoff
			}
			if !sleep(l.ctx, backoff) {
				return
			}
		}
		l.report(nil)
		close(l.opened)
		l.writer.run()
	})
	return l, nil
}

// Close abandons all operations.
func (l *Log) Close() {
	l.cancel()
	l.client.Close()
	l.running.Wait()
}

// open prepares the topics and replays the state.
func (l *Log) open() error {
	if err := l.prepareTopics(); err != nil {
		return err
	}
	s, err := l.reader.barrier(l.ctx) // a replay may take longer than an operation
	if err != nil {
		return err
	}
	if err := l.writer.witness.check(l.options.Topic, s); err != nil {
		return err
	}
	if len(s.Unretired()) > 0 || len(l.writer.witness.updates(s)) > 0 {
		// Another kind of registry wrote the topic. Its ids are protected from now on.
		ctx, cancel := context.WithTimeout(l.ctx, OperationTimeout)
		defer cancel()
		isFirstUse := l.writer.witness.highestID() == 0
		takeOver := newWrite(ctx, func(s *state.State) ([]state.Record, error) { return s.Unretired(), nil })
		l.writer.process([]*write{takeOver})
		if err := <-takeOver.done; err != nil {
			return err
		}
		if isFirstUse && s.LacksDefaultLevel() {
			l.options.Warn(fmt.Sprintf("topic %s has no default compatibility level, so BACKWARD applies; "+
				"if the previous registry had another one in its config file, set it with PUT /config", l.options.Topic))
		}
	}
	return nil
}

func (l *Log) prepareTopics() error {
	ctx, cancel := context.WithTimeout(l.ctx, OperationTimeout)
	defer cancel()
	if l.options.Check != nil {
		if err := l.options.Check(ctx); err != nil {
			return err
		}
	}
	topic, witness := l.options.Topic, l.writer.witness
	if err := ensureTopic(ctx, l.client, witness.topic); err != nil {
		return err
	}
	if err := witness.refresh(ctx); err != nil {
		return err
	}
	switch replicas, err := missingTopic(ctx, l.client, topic); {
	case err != nil:
		return err
	case replicas != 0 && witness.highestID() > 0:
		return lostErrorf("topic %s was deleted: schema ids up to %d were assigned according to topic %s",
			topic, witness.highestID(), witness.topic)
	case replicas != 0:
		if err := createTopic(ctx, l.client, topic, replicas); err != nil {
			return err
		}
	}
	return retry(ctx, func() error { return l.checkTopics(ctx) })
}

// checkTopics runs at the start and before each write, because an operator can change either topic. It
// replaces a deleted witness, which the next transaction fills.
func (l *Log) checkTopics(ctx context.Context) error {
	topic, witness := l.options.Topic, l.writer.witness.topic
	if err := checkPartitions(ctx, l.client, topic); err != nil {
		return err
	}
	if err := ensureTopic(ctx, l.client, witness); err != nil {
		return err
	}
	c, err := checkConfig(ctx, l.client, topic)
	if err == nil {
		l.config.Store(c)
	}
	_, witnessErr := checkConfig(ctx, l.client, witness)
	return errors.Join(err, witnessErr)
}

// report records the latest problem, or nil, and warns once if it needs an operator.
func (l *Log) report(err error) {
	l.reporting <- struct{}{}
	defer func() { <-l.reporting }()
	// The warning comes first, because a caller may exit as soon as Ready returns the problem.
	previous := l.Problem()
	if NeedsOperator(err) && (previous == nil || previous.Error() != err.Error()) {
		l.options.Warn(err.Error())
	}
	l.problem.Store(&err)
}

// Problem returns the last error of opening or writing, unless that has succeeded since.
func (l *Log) Problem() error {
	if problem := l.problem.Load(); problem != nil {
		return *problem
	}
	return nil
}

// Ready waits for the first replay. It returns early if there is a problem that needs an operator.
func (l *Log) Ready(ctx context.Context) error {
	for !l.isOpen() {
		if err := l.Problem(); NeedsOperator(err) {
			return err
		}
		select {
		case <-l.opened:
		case <-time.After(retryBackoff):
		case <-l.ctx.Done():
			return kgo.ErrClientClosed
		case <-ctx.Done():
			if err := l.Problem(); err != nil {
				return err
			}
			return fmt.Errorf("topic %s has not been read yet: %w", l.options.Topic, ctx.Err())
		}
	}
	return nil
}

func (l *Log) isOpen() bool {
	select {
	case <-l.opened:
		return true
	default:
		return false
	}
}

// Cached returns the last state that was read, without waiting, or nil before the first replay. If
// that state is older than a second, it is refreshed for later calls.
func (l *Log) Cached() *state.State {
	if !l.isOpen() {
		return nil
	}
	return l.reader.cached()
}

// Read returns a state that includes all writes that were acknowledged before the call.
func (l *Log) Read(ctx context.Context) (*state.State, error) {
	ctx, cancel := context.WithTimeout(ctx, OperationTimeout)
	defer cancel()
	if err := l.Ready(ctx); err != nil {
		return nil, err
	}
	if l.options.Mutant == ListOffsetsBarrier {
		return l.readToLatestOffset(ctx)
	}
	return l.reader.barrier(ctx)
}

// Decision returns the records that an operation adds to a state. It may be called several times, one
// call at a time, and the last call applies. It must not retain the state.
type Decision func(*state.State) ([]state.Record, error)

// Update applies a decision atomically to the latest state, at most once. It returns the decision's
// error, or another error after which the outcome is unknown.
func (l *Log) Update(ctx context.Context, decide Decision) error {
	ctx, cancel := context.WithTimeout(ctx, OperationTimeout)
	defer cancel()
	s, err := l.Read(ctx)
	if err != nil {
		return err
	}
	if records, err := decide(s); err != nil || len(records) == 0 {
		return err // most registrations find their schema, and need not fence other writers
	}
	return l.writer.submit(ctx, decide)
}

// sleep reports whether ctx is still live afterward.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}

// retry calls try until it succeeds, needs an operator, or ctx ends.
func retry(ctx context.Context, try func() error) error {
	for {
		if err := try(); err == nil || NeedsOperator(err) || !sleep(ctx, retryBackoff) {
			return err
		}
	}
}

// produce returns the offset of the first record. Unlike ProduceSync, it returns when ctx ends, even
// if a request is in flight.
func produce(ctx context.Context, client *kgo.Client, records ...*kgo.Record) (int64, error) {
	results := make(chan error, len(records))
	for _, r := range records {
		client.Produce(ctx, r, func(r *kgo.Record, err error) {
			if err != nil {
				err = fmt.Errorf("produce to topic %s: %w", r.Topic, err)
			}
			results <- err
		})
	}
	for range records {
		select {
		case err := <-results:
			if err != nil {
				return 0, err
			}
		case <-ctx.Done():
			return 0, fmt.Errorf("produce: %w", ctx.Err())
		}
	}
	return records[0].Offset, nil
}
