package schemalog

import (
	"cmp"
	"context"
	cryptorand "crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/net/registry/internal/state"
)

const (
	// transactionTimeout is how long a crashed writer blocks all barriers.
	transactionTimeout = 5 * time.Second
	// batchOverhead is more than a batch adds to the key and value of its only record.
	batchOverhead = 512
	// maxWrites bounds the writes of one transaction, which must end before its timeout.
	maxWrites = 256
)

// TransactionalID returns the id that all writers of a topic share.
func TransactionalID(topic string) string { return "schema-registry-" + topic }

// write is a queued Update.
type write struct {
	ctx    context.Context
	decide Decision
	// turn holds a token, except while decide runs. A caller that gives up takes it, so that decide is
	// not called after Update has returned.
	turn chan struct{}
	err  error // of the latest decision
	done chan error
}

func newWrite(ctx context.Context, decide Decision) *write {
	w := &write{ctx: ctx, decide: decide, turn: make(chan struct{}, 1), done: make(chan error, 1)}
	w.turn <- struct{}{}
	return w
}

// writer runs the queued writes, several per transaction.
type writer struct {
	log     *Log
	queue   chan *write
	witness *witness
	random  *rand.Rand
}

func newWriter(l *Log) *writer {
	return &writer{
		log: l, queue: make(chan *write), witness: newWitness(l.client, l.options.Topic),
		random: rand.New(cmp.Or[rand.Source](l.options.Random, kernelSource{})),
	}
}

func (w *writer) submit(ctx context.Context, decide Decision) error {
	request := newWrite(ctx, decide)
	for queue := w.queue; ; {
		select {
		case queue <- request:
			queue = nil
		case err := <-request.done:
			return err
		case <-w.log.ctx.Done():
			<-request.turn
			return kgo.ErrClientClosed
		case <-ctx.Done():
			<-request.turn
			return fmt.Errorf("write to topic %s: %w", w.log.options.Topic, errors.Join(ctx.Err(), w.log.Problem()))
		}
	}
}

func (w *writer) run() {
	for {
		select {
		case first := <-w.queue:
			for writes := range slices.Chunk(append([]*write{first}, drain(w.queue)...), maxWrites) {
				w.process(writes)
			}
		case <-w.log.ctx.Done():
			return
		}
	}
}

// errUnknownOutcome means that a transaction may or may not have committed.
var errUnknownOutcome = fmt.Errorf("the outcome of the write is unknown: %w", context.DeadlineExceeded)

// process completes each of the writes.
func (w *writer) process(writes []*write) {
	for failures := 1; len(writes) > 0; failures++ {
		err := w.attempt(writes)
		w.log.report(err)
		isFinal := err == nil || errors.Is(err, errUnknownOutcome) || NeedsOperator(err)
		if !isFinal { // the jitter separates writers that keep fencing each other
			jitter := w.random.Int64N(int64(retryBackoff) * int64(min(failures, 20)))
			isFinal = !sleep(w.log.ctx, time.Duration(jitter))
		}
		writes = slices.DeleteFunc(writes, func(write *write) bool {
			switch {
			case err == nil:
				write.done <- write.err
			case isFinal:
				write.done <- err
			case write.ctx.Err() != nil:
				write.done <- errors.Join(write.ctx.Err(), err)
			default:
				return false
			}
			return true
		})
	}
}

// attempt runs the steps of the package comment. Unless it returns nil or errUnknownOutcome, nothing
// was committed.
func (w *writer) attempt(writes []*write) error {
	l := w.log
	ctx, cancel := context.WithTimeout(l.ctx, transactionTimeout+requestTimeout)
	defer cancel()
	if err := l.checkTopics(ctx); err != nil {
		return err
	}
	// The witness precedes the state that is compared with it. It is read before fencing, to shorten
	// the time in which other writers can fence this one.
	if err := w.witness.refresh(ctx); err != nil {
		return err
	}
	batchBytes := l.config.Load().batchBytes
	t, err := newTransaction(l.options.Client, l.options.Topic, batchBytes)
	if err != nil {
		return err
	}
	defer t.client.Close()
	s, err := w.fenceAndRead(ctx, t)
	if err != nil {
		return err
	}
	if err := w.witness.check(l.options.Topic, s); err != nil {
		return err
	}
	latest := l.reader.latest.Load() // that of s, or a later one
	if latest.start > 0 {
		return truncatedError(l.options.Topic, latest.start) // reads continue, so that the state can be saved
	}
	maxRecordBytes := int(batchBytes) - batchOverhead
	skip := w.skipAfterRecovery(s)
	records, assignsID := w.decide(s, skip, writes, maxRecordBytes)
	if assignsID && skip == nil && latest.mayHaveLostIDs() {
		// Only a new id is worth a skip, so restarts alone use up none.
		records, _ = w.decide(s, s.SkipByClock(time.Now(), w.random.Uint32()), writes, maxRecordBytes)
	}
	if len(records) == 0 {
		return nil
	}
	offset, err := t.produce(ctx, records)
	if err != nil {
		return err
	}
	return w.resolve(t, records[0].Topic, offset, t.client.EndTransaction(ctx, kgo.TryCommit))
}

func (w *writer) fenceAndRead(ctx context.Context, t *transaction) (*state.State, error) {
	if w.log.options.Mutant == FenceAfterBarrier {
		return w.readAndFence(ctx, t)
	}
	if err := t.fence(ctx); err != nil {
		return nil, err
	}
	return w.log.reader.barrier(ctx)
}

func (w *writer) skipAfterRecovery(s *state.State) []state.Record {
	if c := w.log.config.Load(); c.isRecovered {
		return s.SkipLostIDs(c.recoveryClock)
	}
	return nil
}

// decide applies skip, and then calls the decisions in order, each with the effects of the earlier
// ones. It returns all those records, followed by those of the witness.
func (w *writer) decide(
	s *state.State, skip []state.Record, writes []*write, maxRecordBytes int,
) (all []*kgo.Record, assignsID bool) {
	before := maps.Collect(s.HighestIDs)
	s = s.Clone()
	apply := func(records []state.Record) {
		for _, r := range records {
			_ = s.Apply(r, state.NoOffset) // the reader reports problems
			all = append(all, &kgo.Record{Topic: w.log.options.Topic, Key: r.Key, Value: r.Value})
		}
	}
	apply(skip)
	for _, write := range writes {
		var records []state.Record
		select {
		case <-write.turn:
			if write.err = write.ctx.Err(); write.err == nil {
				records, write.err = write.decide(s)
			}
			write.turn <- struct{}{}
		default:
			write.err = context.Canceled
		}
		for _, r := range records {
			if size := len(r.Key) + len(r.Value); size > maxRecordBytes {
				write.err = state.Errorf(state.SchemaTooLarge,
					"Register operation failed because schema is too large: its record has %d bytes, and the limit is %d", size, maxRecordBytes)
			}
		}
		if write.err != nil {
			continue
		}
		apply(records)
	}
	return append(all, w.witness.updates(s)...), !maps.Equal(before, maps.Collect(s.HighestIDs))
}

// resolve reads past a transaction whose first record is at the offset, and returns its outcome.
// An error of EndTxn proves nothing: it may be that of a retry whose first attempt committed.
func (w *writer) resolve(t *transaction, topic string, offset int64, commitErr error) error {
	ctx, cancel := context.WithTimeout(w.log.ctx, OperationTimeout)
	defer cancel()
	if commitErr == nil {
		ctx, cancel = context.WithTimeout(ctx, requestTimeout/4)
		defer cancel()
		if w.log.isOpen() {
			_, _ = w.log.reader.barrier(ctx) // only updates the cache; other reads pass their own barrier
		}
		return nil
	}
	s, err := w.log.reader.request(barrierRequest{ctx: ctx})
	if err != nil || topic != w.log.options.Topic {
		return fmt.Errorf("%w; commit: %v", errUnknownOutcome, commitErr)
	}
	// The first marker after the record ends its transaction.
	i := slices.IndexFunc(s.outcomes, func(o outcome) bool { return o.offset > offset })
	switch {
	case i < 0 || s.outcomesFrom > offset || s.outcomes[i].producerID != t.producerID:
		return fmt.Errorf("%w; commit: %v", errUnknownOutcome, commitErr)
	case s.outcomes[i].isCommitted:
		return nil
	}
	return fmt.Errorf("the transaction was aborted: %w", commitErr)
}

// kernelSource asks the kernel, whose generator does not return with a snapshot of the machine's memory.
type kernelSource struct{}

func (kernelSource) Uint64() uint64 {
	var p [8]byte
	_, _ = cryptorand.Read(p[:]) // it never fails
	return binary.BigEndian.Uint64(p[:])
}
