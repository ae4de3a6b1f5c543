package topicrestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"barnabas/cmd/internal/cli"
	"barnabas/core/protocol"
)

// job is one run of the command.
type job struct {
	*options
	retrier
	program *cli.Program
	backup  *backup
	target  *target
	plan    plan
	owner   owner

	partitions         []*partition
	warnedGroups       []groupKey // see noteStale
	hasClaimed         bool       // the topic has the stamp of this restore
	hasSetCopyConfigs  bool
	hasSetFinalConfigs bool
	wasComplete        bool // an earlier run has finished
	suspendsRetention  bool // retention.ms stays at -1, because it would delete restored records
}

// run restores the topic. All checks precede the first change, and the quick ones precede the first
// pass over the records. The stamp is removed last, so that a repetition completes every step.
func (j *job) run(ctx context.Context) error {
	j.backup.Timeout, j.backup.Stop = j.timeout, ctx.Done()
	if err := j.prepare(ctx); err != nil {
		return err
	}
	if err := j.retry(ctx, j.claim); err != nil || j.wasComplete || j.isDryRun {
		return err
	}
	if err := j.retry(ctx, j.resetStale); err != nil {
		return err
	}
	if err := j.copyRecords(ctx); err != nil {
		return err
	}
	// A consumer that is no member of its group passes the checks, and may have committed meanwhile.
	if err := j.retry(ctx, j.resetStale); err != nil {
		return err
	}
	if err := j.commitPositions(ctx); err != nil {
		return err
	}
	return j.retry(ctx, j.finish)
}

// showProgress begins a progress line, which warnings then replace.
func (j *job) showProgress(verb string) *progress {
	shown := newProgress(j.program, verb)
	j.logf, j.backup.Progress = shown.Logf, shown
	return shown
}

// prepare completes j.plan, and changes nothing.
func (j *job) prepare(ctx context.Context) (err error) {
	shown := j.showProgress("checked")
	defer shown.Finish()
	var found *targetState
	err = j.retry(ctx, func(ctx context.Context) (err error) {
		found, err = j.target.describe(ctx)
		return err
	})
	if err != nil {
		return err
	}
	p := &j.plan
	p.source, err = findSource(ctx, j.backup, j.point, j.topic, found.stamp())
	if err != nil {
		return err
	}
	j.program.Logf("reading topic %s in restore point %s", j.topic, cli.SafeName(p.point))
	for _, point := range p.predecessorPoints {
		j.program.Logf("warning: the topic was deleted and created again before that restore point; "+
			"for an earlier topic, add --point %s", cli.SafeName(point))
	}
	p.positions = groupPositions{}
	if !j.skipsGroups {
		if err := p.readPositions(ctx, protocol.ConsumerOffsets, p.offsetLogs, j.skippedGroups, shown); err != nil {
			return err
		}
		if err := p.readPositions(ctx, protocol.ShareGroupState, p.shareLogs, j.skippedGroups, shown); err != nil {
			return err
		}
	}
	if err := j.retry(ctx, j.checkEarly); err != nil {
		return err
	}
	p.selections, err = p.selectAll(ctx, p.logs, j.until, shown)
	if err != nil {
		return err
	}
	if len(p.lost) > 0 && !j.acceptsDamage {
		return p.damageError()
	}
	p.stamp = newStamp(p.source, p.selections)
	return nil
}

func (j *job) replicas() int16 { return cmp.Or(j.replicationFactor, j.plan.replicas) }

func (j *job) finalConfigs() map[string]string { return finalConfigs(j.plan.source, j.configs) }

func (j *job) copyRecords(ctx context.Context) error {
	var bytes, stored int64
	for i, p := range j.partitions {
		bytes, stored = bytes+j.plan.selections[i].bytes(), stored+p.stored-p.restored.start
	}
	j.program.Logf("writing %s to topic %s, which has %d of them", cli.Pluralize(int(j.plan.total().records), "record"), j.target.name, stored)
	shown := j.showProgress("restored")
	defer shown.Finish()
	shown.Expect(bytes)
	return forEachIndex(ctx, len(j.partitions), func(ctx context.Context, w *worker, i int) error {
		p, from, positions := j.partitions[i], j.plan.selections[i], j.plan.positions.inPartition(int32(i))
		if p.isComplete() && len(positions) == 0 {
			shown.Add(from.bytes(), 0)
			return nil
		}
		c := &copier{worker: w, to: p, store: func(at offsetRange, data []byte) error {
			return j.retry(ctx, func(ctx context.Context) error { return p.store(ctx, at, data) })
		}}
		return c.copy(ctx, from, positions, func(bytes int64) { shown.Add(bytes, bytes) })
	})
}

// commitPositions tries all groups, so that one active group does not keep the others from resuming.
func (j *job) commitPositions(ctx context.Context) error {
	groups := slices.Collect(maps.Keys(j.plan.positions))
	rejections := make([]error, len(groups))
	err := forEachIndex(ctx, len(groups), func(ctx context.Context, _ *worker, i int) error {
		err := j.retry(ctx, func(ctx context.Context) error {
			return j.target.commitPositions(ctx, groups[i], j.plan.positions[groups[i]])
		})
		if err != nil && !isRetriable(err) {
			rejections[i], err = err, nil
		}
		return err
	})
	return cmp.Or(err, errors.Join(rejections...))
}

// finish checks that the topic still has all records, and then replaces the configs of the copy.
func (j *job) finish(ctx context.Context) error {
	found, err := j.target.describe(ctx)
	if err != nil {
		return err
	}
	switch {
	case found.id != j.partitions[0].topicID || len(found.offsets) < len(j.partitions):
		return errDeleted
	case found.stamp() == noStamp && j.hasSetFinalConfigs:
		return nil
	case found.stamp() != noStamp && found.stamp() != j.plan.stamp:
		return j.target.otherRestoreError()
	}
	for i, p := range j.partitions {
		// Without the stamp, a concurrent run has finished, and retention applies.
		got := found.offsets[i]
		wasTrimmed := got.start > p.restored.start && found.stamp() != noStamp
		if wasTrimmed || got.end < p.restored.end {
			return fmt.Errorf("partition %s-%d has lost restored records: start and end offset: got %d and %d, want %d and %d",
				p.name, i, got.start, got.end, p.restored.start, p.restored.end)
		}
	}
	configs := j.finalConfigs()
	_, isExplicit := j.configs[retentionConfig]
	j.suspendsRetention = !isExplicit && found.configs.wouldExpire(j.plan.total().oldest, configs)
	if j.suspendsRetention {
		configs[retentionConfig] = "-1"
	}
	if err := j.target.setConfigs(ctx, configs, false); err != nil {
		return err
	}
	// The next attempt confirms the change, so that a command that follows finds the final configs.
	j.hasSetFinalConfigs = true
	return errChanged
}
