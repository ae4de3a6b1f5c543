package topicrestore

import (
	"context"
	"fmt"
	"time"

	"barnabas/cmd/internal/cli"
)

// replay is one run of "topic copy". The package comment says why it stores each record once.
type replay struct {
	*replayOptions
	retrier
	program        *cli.Program
	source, target *target

	sourceState, targetState *targetState // as the run has found them
	lease                    *lease
	state                    *replayState
	placement                placement
	newConfigs               map[string]string // of a target that is yet to be created
	rules                    describedConfigs  // the target's configs, also if it is yet to be created
	maxBatchBytes            int

	checked      survey // the records that the target lacked when the run began
	lost         lostRanges
	newerOffsets int64 // that the flags select now, beyond those of a finished copy
	hasCreated   bool  // the target, or would have in a dry run
	isStored     bool  // the cluster has a state of this copy
	wasComplete  bool  // an earlier run has finished
}

// run copies the range. All checks precede the first change.
func (r *replay) run(ctx context.Context) error {
	r.logf = r.program.Logf
	if err := r.retry(ctx, r.inspect); err != nil {
		return err
	}
	if err := r.retry(ctx, r.resolveRanges); err != nil || r.wasComplete {
		return err
	}
	if err := r.retry(ctx, r.checkOverlap); err != nil {
		return err
	}
	if err := r.check(ctx); err != nil || r.isDryRun {
		return err
	}
	if err := r.retry(ctx, r.createTarget); err != nil || r.state.isComplete() {
		return err
	}
	// The lease fences all earlier runs, so only a state that is read after it is the last one.
	defer r.lease.release(ctx)
	if err := r.retry(ctx, r.takeOver); err != nil {
		return err
	}
	return r.copyRecords(ctx)
}

// inspect reads both topics, and the state of an earlier run.
func (r *replay) inspect(ctx context.Context) (err error) {
	if r.sourceState, err = r.source.describe(ctx); err != nil {
		return fmt.Errorf("source topic %q: %w", r.source.name, err)
	}
	if r.targetState, err = r.target.describe(ctx); err != nil {
		return fmt.Errorf("target topic %q: %w", r.target.name, err)
	}
	switch {
	case !r.sourceState.exists():
		return permanentf("topic %q does not exist", r.source.name)
	case r.sourceState.cluster == r.targetState.cluster && r.source.name == r.target.name:
		return permanentf("the source is also the target; name another topic, or another cluster with --target")
	case r.sourceState.stamp() != noStamp || r.targetState.stamp() != noStamp:
		return permanentf("one of the topics has an unfinished restore; repeat that command first")
	}
	group := fmt.Sprintf("%s%016x", r.groupPrefix(), hashOf(r.fromText, r.untilText, r.sourcePartitions))
	r.lease = &lease{topic: r.target, layout: r.targetState.layout, group: group}
	if err := r.target.checkMayCommit(ctx, r.lease.group); err != nil {
		return fmt.Errorf("group %s, which keeps the progress: %w", r.lease.group, withMessage(err, ""))
	}
	if r.targetState.exists() {
		r.state, err = r.lease.load(ctx)
	}
	r.isStored = r.state != nil
	r.wasComplete = r.isStored && r.state.isComplete()
	return err
}

// groupPrefix is common to the groups of all copies with these topics and this --id.
func (r *replay) groupPrefix() string {
	return fmt.Sprintf("barnabas-copy-%016x-", hashOf(r.sourceState.cluster, r.sourceState.id, r.source.name, r.target.name, r.id))
}

// createTarget returns nil once the brokers have the target.
func (r *replay) createTarget(ctx context.Context) error {
	found, err := r.target.describe(ctx)
	switch {
	case err != nil:
		return err
	case found.exists() && len(found.leaders) < len(r.state.bounds):
		return permanentf("topic %q was created with %d partitions meanwhile; repeat the command", r.target.name, len(found.leaders))
	case found.exists():
		r.targetState, r.lease.layout = found, found.layout
		return nil
	case r.newConfigs == nil:
		return permanentf("topic %q was deleted meanwhile", r.target.name)
	}
	if _, err := r.target.create(ctx, len(r.state.bounds), r.replicas(), r.newConfigs, false); err != nil {
		return err
	}
	return errChanged
}

// takeOver acquires the lease, and adopts what another run has stored since the inspection.
func (r *replay) takeOver(ctx context.Context) error {
	if err := r.lease.acquire(ctx); err != nil {
		return err
	}
	stored, err := r.lease.load(ctx)
	if stored != nil {
		r.state, r.isStored = stored, true
		r.placement = newPlacement(len(stored.bounds), stored.partitioner)
	}
	return err
}

func (r *replay) copyRecords(ctx context.Context) error {
	shown := newProgress(r.program, "copied")
	defer shown.Finish()
	r.logf = shown.Logf
	shown.Expect(r.state.remainingOffsets())
	partitions := make([]*partition, len(r.state.bounds))
	for i := range partitions {
		partitions[i] = &partition{target: r.target, topicID: r.targetState.id, index: int32(i)}
	}
	// An earlier run has announced its last round, of which any batches may be stored.
	announced := r.newMerger(func(s sourceRange) offsetRange { return offsetRange{s.next, s.announced} })
	interrupted, err := r.nextRound(ctx, announced, false)
	if err != nil {
		return err
	}
	if err := r.writeRound(ctx, interrupted, partitions, true); err != nil {
		return err
	}
	shown.Add(r.state.completeRound(), interrupted.bytes)
	for i := range r.state.bounds {
		r.state.bounds[i] = max(r.state.bounds[i], r.targetState.offsets[i].end)
	}
	rest := r.newMerger(sourceRange.remaining)
	for !r.state.isComplete() {
		next, err := r.nextRound(ctx, rest, true)
		if err != nil {
			return err
		}
		r.state.announceRound(rest.positions(), next.records)
		r.isStored = true // also if only the response is lost
		if err := r.retry(ctx, r.saveState); err != nil {
			return err
		}
		if err := r.writeRound(ctx, next, partitions, false); err != nil {
			return err
		}
		shown.Add(r.state.completeRound(), next.bytes)
	}
	return r.retry(ctx, r.saveState)
}

func (r *replay) saveState(ctx context.Context) error { return r.lease.save(ctx, r.state) }

// writeRound returns once each batch of the announced round is stored.
func (r *replay) writeRound(ctx context.Context, announced *round, partitions []*partition, mayBeStored bool) error {
	id, epoch := r.state.producer()
	return forEachIndex(ctx, len(announced.batches), func(ctx context.Context, w *worker, i int) error {
		b := announced.batches[i]
		b.builder.SetProducer(id, epoch, 0)
		data, err := w.compress(b.builder.Finish(0), b.codec)
		if err != nil {
			return err
		}
		a := &appendOnce{partition: partitions[b.partition], data: data, bound: r.state.bounds[b.partition], mayBeStored: mayBeStored}
		if err := r.retry(ctx, a.attempt); err != nil {
			return err
		}
		if a.mayRepeat {
			r.logf("warning: partition %s-%d has deleted the offsets where an interrupted attempt may have stored %s, "+
				"so consumers may see those twice", r.target.name, b.partition, cli.Pluralize(b.builder.Count(), "record"))
		}
		r.state.bounds[b.partition] = a.bound
		return nil
	})
}

// nextRound takes the merger's next records. With isLimited, the round ends before a batch or the memory
// would overflow, and otherwise at the merger's end.
func (r *replay) nextRound(ctx context.Context, m *merger, isLimited bool) (*round, error) {
	next, now := &round{}, time.Now().UnixMilli()
	for {
		record, err := m.peek(ctx)
		if record == nil || err != nil {
			return next, err
		}
		partition, err := r.placement.partitionOf(record)
		if err != nil {
			return nil, err
		}
		// Half of the limit leaves room for a codec that expands the records.
		if isLimited && !next.fits(partition, record.size(), min(batchBytes, r.maxBatchBytes/2)) {
			return next, nil
		}
		timestamp := record.timestamp
		if r.setsTimestamps {
			timestamp = now
		}
		next.add(partition, record, timestamp)
		m.pop()
	}
}

// newMerger returns a merger of these offsets of each range of the state.
func (r *replay) newMerger(offsets func(sourceRange) offsetRange) *merger {
	m := &merger{}
	for _, s := range r.state.ranges {
		reader := r.newReader(r.source, r.sourceState.layout, s.partition, offsets(s))
		reader.maxBytes = min(max(mergeBytes/len(r.state.ranges), minReaderBytes), maxReaderBytes)
		m.readers = append(m.readers, reader)
	}
	return m
}

func (r *replay) newReader(t *target, l layout, index int32, in offsetRange) *reader {
	return &reader{
		partition: &partition{target: t, topicID: l.id, index: index}, retrier: &r.retrier, unread: in,
		maxBytes: maxReaderBytes, onDeleted: r.noteLoss,
	}
}
