package backup

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"barnabas/cmd/barnabas/internal/backup/archive"
	"barnabas/core/protocol"
)

const (
	// Memory is about one chunk for each fetch worker and each of archive.Parallelism uploads.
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

// pass copies what the archive lacks of one cut.
type pass struct {
	*job
	cut    *cut
	cancel context.CancelFunc

	// A worker acquires a slot to change a partition's log, and the slot is released once the new chunk
	// is stored. A checkpoint acquires all slots, so the logs that it sees name only stored chunks.
	slots *semaphore.Weighted

	mu       sync.Mutex
	err      error // why the cut cannot become a restore point
	storeErr error // after it, the logs may name missing chunks
}

// copyCut returns nil if j.logs then holds exactly the cut. Otherwise j.logs is still valid for a
// later cut, unless the error is permanent.
func (j *job) copyCut(ctx context.Context, c *cut) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	s := &pass{job: j, cut: c, cancel: cancel, slots: semaphore.NewWeighted(archive.Parallelism)}
	queue := make(chan *partition, len(c.partitions))
	for _, isCompacted := range []bool{true, false} { // compaction is the likeliest to overtake the copy
		for _, p := range c.partitions {
			if p.isCompacted() == isCompacted && !p.isCopied() {
				queue <- p
			}
		}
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

// collectLogs waits for the uploads in progress, sets j.logs, and reports whether all have succeeded.
func (s *pass) collectLogs() bool {
	_ = s.slots.Acquire(context.Background(), archive.Parallelism) // fails only with its context
	defer s.slots.Release(archive.Parallelism)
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
	if !errors.As(err, new(partitionError)) {
		s.cancel()
	}
}

func (s *pass) work(ctx context.Context, queue <-chan *partition) {
	brokers := connections{}
	defer brokers.close()
	for p := range queue {
		if ctx.Err() != nil {
			s.invalidate(ctx.Err())
			return
		}
		b, err := brokers.open(s.cluster, p.Leader)
		for err == nil && !p.isCopied() {
			err = s.copyChunk(ctx, b, p)
		}
		if err != nil {
			s.invalidate(err)
		}
	}
}

// copyChunk extends a partition's copy, or restarts it.
func (s *pass) copyChunk(ctx context.Context, b *broker, p *partition) error {
	f, err := s.fetchChunk(ctx, b, p)
	if errors.Is(err, errOtherHistory) {
		s.setLog(p, p.emptyLog(p.start), nil)
		return nil
	}
	isOutOfRange := errors.Is(err, protocol.ErrOffsetOutOfRange)
	if err != nil && !isOutOfRange {
		return err
	}
	// The state is read after the batches, so it shows any removal that has affected them.
	var now protocol.BackupLogState
	if err := b.describeLogs([]*partition{p}, func(_ *partition, state protocol.BackupLogState) { now = state }); err != nil {
		return err
	}
	switch {
	case isOutOfRange && now.Start <= p.log.Start:
		return err
	case isOutOfRange:
		s.invalidate(partitionError{p, errDeleted})
		s.setLog(p, p.emptyLog(now.Start), nil)
		return nil
	case p.hasMissedPurge(now):
		s.setLog(p, p.emptyLog(p.start), nil)
		return partitionError{p, errCompacted}
	case f.bytes > 0 && p.isCompactedBeyondCut(now), f.end > p.atCut.HighWatermark:
		s.invalidate(partitionError{p, errCompacted})
	}
	log, batches := p.log, f.batches()
	if len(batches) > 0 {
		log.Chunks, log.End = append(log.Chunks, s.writer.NewChunk(log.End, f.end, batches)), f.end
	}
	log.Source = archive.Source{
		Leader: p.leadership, Purges: now.Purges, CleanEnd: min(log.Source.CleanEnd, p.atCut.CleanEnd, now.CleanEnd),
		HighWatermark: now.HighWatermark, LastEpoch: now.LastEpoch, LastBatch: f.last,
	}
	s.setLog(p, log, batches)
	return nil
}

// setLog replaces a partition's log, and uploads the batches, if any, as its last chunk.
func (s *pass) setLog(p *partition, log archive.Log, batches []byte) {
	_ = s.slots.Acquire(context.Background(), 1) // fails only with its context
	s.progress.Add(log.End-p.log.End, int64(len(batches)))
	p.log = log
	go func() {
		defer s.slots.Release(1)
		if len(batches) > 0 {
			s.checkStored(s.writer.PutChunk(log.LogID, log.Chunks[len(log.Chunks)-1], batches))
		}
	}()
}
