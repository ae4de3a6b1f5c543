package backup

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"barnabas/cmd/internal/backup/archive"
	"barnabas/core/protocol"
)

const (
	// minAttempts applies even if the passes take longer than the timeout.
	minAttempts = 3
	// holdPauseFactor limits the share of time in which consecutive passes hold commits.
	holdPauseFactor = 3

	minBackoff = 100 * time.Millisecond
	maxBackoff = 4 * time.Second
)

// job creates one restore point. The cluster keeps nothing for it: if a failover, a deletion or
// compaction overtakes the copy, the job takes a new cut and copies only the difference.
type job struct {
	cluster      *cluster
	progress     *archive.Progress
	limiter      limiter
	chunkBytes   int
	maxHold      time.Duration
	timeout      time.Duration
	schemasTopic string
	isFull       bool
	allowsEmpty  bool

	writer *archive.Writer
	logs   []archive.Log
	held   time.Duration // by the cut of the restore point

	overtaken map[protocol.UUID]bool // the topics that have invalidated a cut
	stalledAt time.Time              // when a hold last expired during a commit
}

// schemaTopics returns the registry's topic, and the one in which it keeps its highest schema ID.
func (j *job) schemaTopics() []string {
	return []string{j.schemasTopic, j.schemasTopic + "_highest_id"}
}

func (j *job) run(ctx context.Context, a *archive.Archive) (*archive.Point, error) {
	_, err := j.cluster.discover()
	if j.cluster.id == "" || errors.As(err, new(permanentError)) {
		return nil, err
	}
	if err := j.begin(ctx, a); err != nil {
		return nil, err
	}
	j.overtaken = map[protocol.UUID]bool{}
	if j.isFull {
		j.logs = nil
	}
	c, err := j.copyUntilComplete(ctx)
	if err != nil {
		return nil, err
	}
	j.held = c.held
	point, err := j.writer.Commit(&archive.Manifest{
		ClusterID: j.cluster.id, Time: c.time.UTC(), SchemaTopics: c.schemaTopics,
		MetadataEnd: int64(c.image.End), Metadata: c.metadata, Logs: j.logs,
	})
	if err != nil {
		return nil, err
	}
	if err := j.cluster.recordBackup(a); err != nil {
		j.progress.Logf("warning: the cluster has not recorded this backup for its metrics: %v", err)
	}
	return point, nil
}

// begin starts a new archive only where the cluster has had none, unless the operator allows it.
func (j *job) begin(ctx context.Context, a *archive.Archive) (err error) {
	j.writer, j.logs, err = a.Begin(j.cluster.id, !j.allowsEmpty)
	if !errors.Is(err, archive.ErrEmpty) {
		return err
	}
	wasUsed, err := j.cluster.hasBackedUpTo(a)
	isTransient := func() bool { return err != nil && !errors.As(err, new(permanentError)) }
	for deadline := time.Now().Add(j.timeout); isTransient() && time.Now().Before(deadline) && sleep(ctx, time.Second) == nil; {
		wasUsed, err = j.cluster.hasBackedUpTo(a)
	}
	if err != nil {
		return err
	}
	if wasUsed {
		return fmt.Errorf("%s is empty, but this cluster has been backed up to it before; "+
			"check that it is mounted and that nothing deletes its objects, or add --allow-empty to start over", a.Name)
	}
	j.writer, j.logs, err = a.Begin(j.cluster.id, false)
	return err
}

// enterHistory discards the copies if they come from another history of the cluster, in which the same
// offsets may have had other records.
func (j *job) enterHistory(history string) {
	if history != j.writer.History && len(j.logs) > 0 {
		j.progress.Logf("the cluster was recovered since the last backup, so all records are copied again")
		j.logs = nil
	}
	j.writer.History = history
}

// copyUntilComplete repeats passes for as long as they get closer to the end of the logs.
func (j *job) copyUntilComplete(ctx context.Context) (*cut, error) {
	smallestBacklog, lastAdvance, attempts := int64(math.MaxInt64), time.Now(), 0
	for backoff := minBackoff; ; backoff = min(2*backoff, maxBackoff) {
		c, err := j.takeCut()
		if err == nil {
			backlog, isFirstPass := int64(0), smallestBacklog == math.MaxInt64
			for _, p := range c.partitions {
				p.reconcile(isFirstPass)
				backlog += p.atCut.HighWatermark - p.log.End
			}
			j.progress.Expect(backlog)
			err = j.copyCut(ctx, c)
			if isOvertaken(err) {
				// Waiting would only lengthen the next pass, and let the cluster overtake it again.
				backoff = max(minBackoff, holdPauseFactor*c.held)
			}
			if backlog < smallestBacklog {
				smallestBacklog, lastAdvance, attempts = backlog, time.Now(), 0
			}
		}
		attempts++
		switch {
		case err == nil || errors.As(err, new(permanentError)):
			return c, err
		case attempts >= minAttempts && time.Since(lastAdvance) > j.timeout:
			return nil, fmt.Errorf("no restore point was created within --timeout: %w", err)
		case ctx.Err() == nil:
			j.progress.Logf("continuing with a new cut: %v", err)
		}
		if sleep(ctx, backoff) != nil {
			return nil, errors.New("interrupted; the next backup continues from here")
		}
	}
}
