package schemalog

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/net/registry/internal/state"
)

const (
	// cacheLifetime is the age at which a cached state is refreshed.
	cacheLifetime = time.Second
	// maxWarnings bounds the warnings about the records of one replay.
	maxWarnings = 20
)

// reader passes barriers, one at a time. Requests that arrive meanwhile share the next one.
type reader struct {
	log      *Log
	requests chan barrierRequest
	refresh  chan struct{} // requests a barrier for which no caller waits
	latest   atomic.Pointer[snapshot]

	// The remaining fields belong to the goroutine of run.
	cursor   cursor
	lost     error // permanent, because offsets that went backward catch up again
	warnings int
}

// snapshot is the result of a barrier.
type snapshot struct {
	state *state.State
	began time.Time
	start int64 // the topic's start offset
	// outcomes has all transaction markers from the offset outcomesFrom on.
	outcomes     []outcome
	outcomesFrom int64
	// epoch is the leader epoch of the last record, and runEpoch that of the record with which the
	// current run of consecutive ids began.
	epoch, runEpoch int32
}

// mayHaveLostIDs reports whether the topic may have been rolled back since the ids last skipped. A
// rollback restarts the brokers, and so begins a leader epoch.
func (s *snapshot) mayHaveLostIDs() bool { return s.state.LastSkip() >= 0 && s.runEpoch != s.epoch }

// outcome is a transaction marker.
type outcome struct {
	offset      int64
	producerID  int64
	isCommitted bool
}

type barrierRequest struct {
	ctx context.Context
	// target, if positive, is the offset to read to instead of that of a new NOOP.
	target int64
	result chan barrierResult
}

type barrierResult struct {
	*snapshot
	err error
}

func newReader(l *Log) *reader {
	return &reader{
		log: l, requests: make(chan barrierRequest), refresh: make(chan struct{}, 1),
		cursor: cursor{client: l.client, topic: l.options.Topic},
	}
}

func (r *reader) cached() *state.State {
	latest := r.latest.Load()
	if time.Since(latest.began) > cacheLifetime {
		select {
		case r.refresh <- struct{}{}:
		default:
		}
	}
	return latest.state
}

func (r *reader) barrier(ctx context.Context) (*state.State, error) {
	s, err := r.request(barrierRequest{ctx: ctx})
	if err != nil {
		return nil, err
	}
	return s.state, nil
}

// request repeats a barrier until it succeeds, needs an operator, or the request's context ends.
func (r *reader) request(request barrierRequest) (*snapshot, error) {
	var last error
	for {
		request.result = make(chan barrierResult, 1)
		for requests := r.requests; request.result != nil; {
			select {
			case requests <- request:
				requests = nil
			case result := <-request.result:
				if last = result.err; last == nil || NeedsOperator(last) {
					return result.snapshot, last
				}
				request.result = nil
			case <-r.log.ctx.Done():
				return nil, kgo.ErrClientClosed
			case <-request.ctx.Done():
				if last != nil {
					return nil, fmt.Errorf("%w; last error: %v", request.ctx.Err(), last)
				}
				return nil, fmt.Errorf("read topic %s: %w", r.cursor.topic, request.ctx.Err())
			}
		}
		if !r.log.isOpen() { // opening reports each failure, and checks the topics again
			return nil, last
		}
	}
}

func (r *reader) run() {
	for {
		var waiting []barrierRequest
		select {
		case request := <-r.requests:
			waiting = append([]barrierRequest{request}, drain(r.requests)...)
		case <-r.refresh:
			if time.Since(r.latest.Load().began) <= cacheLifetime {
				continue
			}
		case <-r.log.ctx.Done():
			return
		}
		err := r.pass(sharedTarget(waiting))
		if errors.As(err, new(lostError)) && r.log.isOpen() {
			r.lost = err
			r.log.report(err)
		}
		for _, request := range waiting {
			request.result <- barrierResult{r.latest.Load(), err}
		}
		if err != nil {
			sleep(r.log.ctx, retryBackoff)
		}
	}
}

// drain returns the values that are available without waiting.
func drain[T any](c <-chan T) (all []T) {
	for {
		select {
		case value := <-c:
			all = append(all, value)
		default:
			return all
		}
	}
}

// sharedTarget returns the highest target, or 0 if a request needs a NOOP.
func sharedTarget(requests []barrierRequest) (target int64) {
	for _, request := range requests {
		if request.target == 0 {
			return 0
		}
		target = max(target, request.target)
	}
	return target
}

// pass runs one barrier and publishes its state.
func (r *reader) pass(target int64) (err error) {
	if r.lost != nil {
		return r.lost
	}
	began := time.Now()
	if !r.log.isOpen() { // the operator may have replaced the topic since the last attempt
		r.cursor = cursor{client: r.cursor.client, topic: r.cursor.topic}
		r.latest.Store(nil)
	}
	if target == 0 {
		if target, err = r.produceNoop(); err != nil {
			return err
		}
	}
	next, err := r.readTo(target)
	if err != nil {
		return err
	}
	next.began, next.start = began, r.cursor.start
	r.latest.Store(next)
	return nil
}

// produceNoop returns the offset after a new NOOP record.
func (r *reader) produceNoop() (int64, error) {
	ctx, cancel := context.WithTimeout(r.log.ctx, requestTimeout)
	defer cancel()
	offset, err := produce(ctx, r.log.client, &kgo.Record{Topic: r.cursor.topic, Key: []byte(state.NoopKey)})
	if err != nil {
		r.log.client.ForceMetadataRefresh()
		if cause := r.diagnose(); cause != nil {
			return 0, cause
		}
		if !r.log.isOpen() { // the client rejects records for a re-created topic
			r.log.client.PurgeTopicsFromProducing(r.cursor.topic)
		}
		return 0, err
	}
	if offset < r.cursor.position {
		return 0, lostErrorf("topic %s was truncated or replaced: it ends at offset %d, but had reached %d",
			r.cursor.topic, offset, r.cursor.position)
	}
	return offset + 1, nil
}

// diagnose returns an error if the topic was deleted or replaced.
func (r *reader) diagnose() error {
	ctx, cancel := context.WithTimeout(r.log.ctx, requestTimeout/4)
	defer cancel()
	switch err := r.cursor.locate(ctx); {
	case NeedsOperator(err):
		return err
	case errors.Is(err, kerr.UnknownTopicOrPartition):
		if replicas, _ := missingTopic(ctx, r.log.client, r.cursor.topic); replicas != 0 {
			return lostErrorf("topic %s was deleted", r.cursor.topic)
		}
	}
	return nil
}

// maxOutcomes is how many transaction markers a snapshot keeps. A writer that has missed more does
// not learn the outcome of a failed commit.
const maxOutcomes = 256

// readTo returns the snapshot at or after an offset. After an error, the position is unchanged.
func (r *reader) readTo(target int64) (*snapshot, error) {
	previous, start := r.latest.Load(), r.cursor.position
	next, isShared := &snapshot{}, false
	// Compaction may have removed tombstones that were not read in time.
	replays := previous == nil || time.Since(previous.began) > r.log.config.Load().deleteRetention/2
	if replays {
		next.state, r.cursor.position = state.New(r.log.options.Budget), 0
	} else {
		*next, isShared = *previous, true
	}
	err := r.cursor.read(r.log.ctx, target, func(record *kgo.Record) {
		next.epoch = record.LeaderEpoch
		switch {
		case record.Attrs.IsControl():
			isCommit := len(record.Key) >= 4 && record.Key[3] == 1 // the key is a version and a type
			if len(next.outcomes) == maxOutcomes {
				next.outcomes, next.outcomesFrom = next.outcomes[1:], next.outcomes[0].offset+1
			}
			next.outcomes = append(next.outcomes, outcome{record.Offset, record.ProducerID, isCommit})
		case string(record.Key) != state.NoopKey:
			if isShared {
				next.state, isShared = next.state.Clone(), false
			}
			lastSkip := next.state.LastSkip()
			r.warn(record, start, next.state.Apply(state.Record{Key: record.Key, Value: record.Value}, record.Offset))
			if next.state.LastSkip() != lastSkip {
				next.runEpoch = record.LeaderEpoch
			}
		}
	})
	if err == nil && previous != nil && replays {
		err = r.checkReplay(previous.state, next.state)
	}
	if err != nil {
		r.cursor.position = start
		return nil, err
	}
	if replays { // compaction may also have removed markers
		next.outcomes, next.outcomesFrom = nil, r.cursor.position
	}
	return next, nil
}

// checkReplay rejects a replayed state that lacks ids of the previous one.
func (r *reader) checkReplay(previous, replayed *state.State) error {
	for c, id := range previous.HighestIDs {
		if replayed.HighestID(c) < id {
			return lostErrorf("topic %s has lost records: its highest schema id%s is %d, but was %d",
				r.cursor.topic, inContext(c), replayed.HighestID(c), id)
		}
	}
	return nil
}

// warn reports a problem with a record, unless the record is before start and so was read earlier.
func (r *reader) warn(record *kgo.Record, start int64, problem error) {
	if problem == nil || record.Offset < start {
		return
	}
	switch r.warnings++; {
	case r.warnings <= maxWarnings:
		r.log.options.Warn(fmt.Sprintf("topic %s, offset %d: %v", record.Topic, record.Offset, problem))
	case r.warnings == maxWarnings+1:
		r.log.options.Warn(fmt.Sprintf("topic %s: further problems with records are not logged", record.Topic))
	}
}
