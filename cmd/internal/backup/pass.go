package backup

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"barnabas/cmd/internal/backup/archive"
	"barnabas/core/protocol"
)

const (
	// A chunk exceeds maxChunkBytes if a batch does. So memory is bounded in bytes: by a fetchBudget for
	// the workers, and by the archive for the uploads.
	fetchWorkers  = 4
	maxChunkBytes = 4 << 20
	minChunkBytes = 4 << 10

	// Checkpoints are checkpointInterval apart, or checkpointCostFactor times their own duration.
	checkpointInterval   = time.Second
	checkpointCostFactor = 20
)

var (
	errCompacted = errors.New("compaction has removed records before they were copied")
	errDeleted   = errors.New("records were deleted before they were copied")
)

func isOvertaken(err error) bool { return errors.Is(err, errCompacted) || errors.Is(err, errDeleted) }

// pass copies what the archive lacks of one cut.
type pass struct {
	*job
	cut    *cut
	cancel context.CancelFunc
	budget *fetchBudget

	// A worker holds the token to change a partition's log. A checkpoint holds it while it flushes, so the
	// logs that it sees name only stored chunks. It is a channel because the holder waits for the store.
	token chan struct{}

	mu       sync.Mutex
	err      error // why the cut cannot become a restore point
	storeErr error // after it, the logs may name missing chunks
}

// copyCut returns nil if j.logs then holds exactly the cut. Otherwise j.logs is still valid for a
// later cut, unless the error is permanent.
func (j *job) copyCut(ctx context.Context, c *cut) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	s := &pass{job: j, cut: c, cancel: cancel, budget: newFetchBudget(), token: make(chan struct{}, 1)}
	groups := j.schedule(c)
	queue := make(chan []*partition, len(groups))
	for _, group := range groups {
		queue <- group
	}
	close(queue)
	var workers, checkpointer sync.WaitGroup
	for range fetchWorkers {
		workers.Go(func() { s.work(ctx, queue) })
	}
	checkpointer.Go(func() {
		for delay := checkpointInterval; sleep(ctx, delay) == nil; {
			began := time.Now()
			s.checkpoint()
			delay = max(checkpointInterval, checkpointCostFactor*time.Since(began))
		}
	})
	workers.Wait()
	cancel()
	checkpointer.Wait()
	if s.collectLogs() && s.err != nil {
		s.checkpoint()
	}
	if s.storeErr != nil {
		return permanentError{s.storeErr}
	}
	return s.err
}

// collectLogs stores the pending chunks, sets j.logs, and reports whether all writes have succeeded.
func (s *pass) collectLogs() bool {
	s.token <- struct{}{}
	defer func() { <-s.token }()
	s.checkStored(s.writer.Flush())
	s.logs = make([]archive.Log, len(s.cut.partitions))
	for i, p := range s.cut.partitions {
		s.logs[i] = p.log
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.storeErr == nil
}

func (s *pass) checkpoint() {
	if s.collectLogs() {
		isEmpty := func(l archive.Log) bool { return len(l.Chunks) == 0 }
		s.checkStored(s.writer.Checkpoint(slices.DeleteFunc(slices.Clone(s.logs), isEmpty)))
	}
}

func (s *pass) checkStored(err error) {
	if err != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.storeErr = cmp.Or(s.storeErr, err)
		s.cancel()
	}
}

// invalidate gives up the cut. After an error of one partition the pass continues, because the next
// one then has less to copy.
func (s *pass) invalidate(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err == nil || errors.As(err, new(permanentError)) {
		s.err = err
	}
	var failed partitionError
	switch {
	case !errors.As(err, &failed):
		s.cancel()
	case isOvertaken(err):
		s.overtaken[failed.partition.TopicID] = true
	}
}

func (s *pass) work(ctx context.Context, queue <-chan []*partition) {
	brokers := connections{}
	defer brokers.close()
	for group := range queue {
		if ctx.Err() != nil {
			s.invalidate(ctx.Err())
			return
		}
		b, err := brokers.open(s.cluster, group[0].Leader)
		for err == nil && len(group) > 0 {
			group, err = s.copyChunks(ctx, b, group)
		}
		if err != nil {
			s.invalidate(err)
		}
	}
}

// copyChunks advances the copies of some partitions, and returns those that are neither complete nor
// have failed.
func (s *pass) copyChunks(ctx context.Context, b *broker, group []*partition) ([]*partition, error) {
	s.budget.reserve()
	defer s.budget.release()
	if err := ctx.Err(); err != nil { // the pass may have ended during the wait
		return nil, err
	}
	results, nextFetch, err := s.fetchChunks(ctx, b, group)
	if err != nil {
		return nil, err
	}
	read, bytes := make([]*partition, len(results)), 0
	for i, f := range results {
		read[i], bytes = f.partition, bytes+f.bytes
	}
	s.budget.observe(bytes)
	// The states are read after the batches, so they show any removal that has affected them.
	states, err := b.logStates(read)
	if err != nil {
		return nil, err
	}
	hasFailed := map[*partition]bool{}
	for i, f := range results {
		if err := s.apply(f, states[i]); err != nil {
			s.invalidate(partitionError{f.partition, err})
			hasFailed[f.partition] = true
		}
	}
	// The rate limit's pause comes last. A removal during it has not affected these batches, but would
	// invalidate the cut if the states were read after it.
	remaining := slices.DeleteFunc(group, func(p *partition) bool { return hasFailed[p] || p.isCopied() })
	return remaining, sleep(ctx, time.Until(nextFetch))
}

// apply extends a partition's copy, or restarts it. After an error the pass skips the partition.
func (s *pass) apply(f *fetched, now protocol.BackupLogState) error {
	p := f.partition
	isOutOfRange := errors.Is(f.err, protocol.ErrOffsetOutOfRange)
	switch {
	case now.ErrorCode != protocol.ErrNone:
		return now.ErrorCode
	case errors.Is(f.err, errOtherHistory):
		s.setLog(p, p.emptyLog(p.start), nil)
		return nil
	case isOutOfRange && now.Start > p.log.Start:
		s.invalidate(partitionError{p, errDeleted})
		s.setLog(p, p.emptyLog(now.Start), nil)
		return nil
	case f.err != nil:
		return f.err
	case p.hasMissedPurge(now):
		s.setLog(p, p.emptyLog(p.start), nil)
		return errCompacted
	case f.bytes > 0 && p.isCompactedBeyondCut(now), f.end > p.atCut.HighWatermark:
		s.invalidate(partitionError{p, errCompacted})
	}
	log := p.log
	log.Source = archive.Source{
		Leader: p.leadership, Purges: now.Purges, CleanEnd: min(log.Source.CleanEnd, p.atCut.CleanEnd, now.CleanEnd),
		HighWatermark: now.HighWatermark, LastEpoch: now.LastEpoch, LastBatch: f.last,
	}
	s.setLog(p, log, f)
	return nil
}

// setLog replaces a partition's log, and appends the batches of f unless that is nil.
func (s *pass) setLog(p *partition, log archive.Log, f *fetched) {
	var batches []byte
	if f != nil {
		batches = f.batches()
	}
	s.token <- struct{}{}
	defer func() { <-s.token }()
	if len(batches) > 0 {
		s.checkStored(s.writer.Append(&log, f.end, batches))
	}
	s.progress.Add(log.End-p.log.End, int64(len(batches)))
	p.log = log
}
