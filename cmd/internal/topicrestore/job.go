package topicrestore

import (
	"cmp"
	"context"
	"fmt"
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

	described     describedConfigs // of the topic before the run, or as it would be created
	maxBatchBytes int              // the highest max.message.bytes that the cluster accepts

	partitions          []*partition
	warnedGroups        []groupKey // see noteStale
	hasChecked          bool       // the checks that need the selected records have passed
	hasClaimed          bool       // the topic has the stamp of this restore
	hasSetCopyConfigs   bool
	hasSetFinalConfigs  bool
	mayHaveSetPositions bool     // an earlier run has stored all records, so it may have set groups' offsets
	wasComplete         bool     // an earlier run has finished
	suspended           []string // the retention configs that stay at -1, because they would delete restored records
}

// run restores the topic. All checks precede the first change, and the quick ones precede the first
// pass over the records. The stamp is removed last, so that a repetition completes every step.
func (j *job) run(ctx context.Context) error {
	j.backup.Timeout, j.backup.Stop = j.timeout, ctx.Done()
	if err := j.prepare(ctx); err != nil {
		return err
	}
	if err := j.retry(ctx, j.claim); err != nil || j.wasComplete {
		return err
	}
	if j.mayHaveSetPositions {
		// All records are stored, so this pass only translates the positions.
		if err := j.copyRecords(ctx); err != nil {
			return err
		}
		if err := j.retry(ctx, j.checkPositions); err != nil {
			return err
		}
	}
	if j.isDryRun {
		return nil
	}
	if err := j.retry(ctx, j.resetStale); err != nil {
		return err
	}
	if !j.mayHaveSetPositions {
		if err := j.copyRecords(ctx); err != nil {
			return err
		}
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
	p.source, err = findSource(ctx, j.backup, j.point, j.topic, j.until, found.stamp())
	if err != nil {
		return err
	}
	j.program.Logf("reading topic %s in restore point %s", j.topic, cli.SafeName(p.point))
	for _, point := range p.predecessorPoints {
		j.program.Logf("warning: the topic was deleted and created again before that restore point; "+
			"for an earlier topic, add --point %s", cli.SafeName(point))
	}
	for _, gap := range p.gaps {
		j.logf("warning: %s", gap)
	}
	p.positions = groupPositions{}
	if !j.skipsGroups {
		if err := p.readPositions(ctx, protocol.ConsumerOffsets, p.offsetLogs, shown); err != nil {
			return err
		}
		if err := p.readPositions(ctx, protocol.ShareGroupState, p.shareLogs, shown); err != nil {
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
	// Half of the limit leaves room for a codec that expands the records.
	p.batchBytes = min(batchBytes, j.maxBatchBytes/2)
	p.stamp = newStamp(p.source, p.selections, p.batchBytes)
	return j.warnOfEarlyRecords(ctx)
}

// warnOfEarlyRecords counts the records that --until leaves out only because they follow a later one.
func (j *job) warnOfEarlyRecords(ctx context.Context) error {
	if j.until == noLimit {
		return nil
	}
	p := &j.plan
	counts := make([]int64, len(p.selections))
	err := forEachIndex(ctx, len(counts), func(ctx context.Context, w *worker, i int) (err error) {
		counts[i], err = p.selections[i].countEarlyAfterEnd(ctx, j.until, &w.decoder)
		return err
	})
	for _, count := range counts {
		p.earlyRecords += count
	}
	if err == nil && p.earlyRecords > 0 {
		worst := slices.Index(counts, slices.Max(counts))
		j.logf("warning: --until leaves out %s with an earlier timestamp, because they follow a later record, as after offset %d of %s; "+
			"to end at an offset, restore all records under another name, and use barnabas topic copy",
			cli.Pluralize(int(p.earlyRecords), "record"), p.selections[worst].end, p.selections[worst].name)
	}
	return err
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
		c := &copier{worker: w, to: p, maxBytes: j.plan.batchBytes, store: func(at offsetRange, data []byte) error {
			return j.retry(ctx, func(ctx context.Context) error { return p.store(ctx, at, data) })
		}}
		return c.copy(ctx, from, positions, func(bytes int64) { shown.Add(bytes, bytes) })
	})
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
	j.suspended = j.configsToSuspend(found.configs)
	for _, name := range j.suspended {
		configs[name] = "-1"
	}
	if err := j.target.setConfigs(ctx, configs, false); err != nil {
		return err
	}
	// The next attempt confirms the change, so that a command that follows finds the final configs.
	j.hasSetFinalConfigs = true
	return errChanged
}

// configsToSuspend returns the retention configs that would delete restored records at once, except
// those that --config sets.
func (j *job) configsToSuspend(d describedConfigs) (names []string) {
	configs := j.finalConfigs()
	if d.wouldExpire(j.plan.total().oldest, configs) {
		names = append(names, retentionConfig)
	}
	if slices.ContainsFunc(j.plan.selections, func(s *selection) bool { return s.records > 0 && d.wouldExceed(s.bytes(), configs) }) {
		names = append(names, sizeConfig)
	}
	return slices.DeleteFunc(names, func(name string) bool { return j.configs[name] != "" })
}
