package topicrestore

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/cli"
	"barnabas/core/record"
)

// This file finds out, before the first change, whether the target would accept and retain the records.

// inheritedConfigs are those that a new target takes from the source, if they are set there.
var inheritedConfigs = []string{
	policyConfig, retentionConfig, sizeConfig, maxBatchConfig, "compression.type", "delete.retention.ms",
	"min.compaction.lag.ms", "max.compaction.lag.ms", "min.insync.replicas", "segment.bytes", "segment.ms",
}

// survey summarizes the records of a first pass.
type survey struct {
	records, keyless int64
	expired          int64   // the records that are older than the target's retention time
	oldest, newest   int64   // timestamps; noLimit and 0 without any
	bytes            []int64 // as stored, by partition of the target
}

func (r *replay) replicas() int16 {
	return cmp.Or(r.targetState.replicas, r.replicationFactor, r.sourceState.replicas)
}

func (r *replay) check(ctx context.Context) error {
	partitions := cmp.Or(len(r.targetState.leaders), int(r.partitionCount), len(r.sourceState.leaders))
	if err := r.retry(ctx, func(ctx context.Context) error { return r.checkTarget(ctx, partitions) }); err != nil {
		return err
	}
	if !r.isStored {
		r.state.bounds = make([]int64, partitions)
	}
	// A copy keeps its partition count, so that a key does not move if the target grows meanwhile.
	if err := r.choosePlacement(ctx, len(r.state.bounds)); err != nil {
		return err
	}
	r.state.partitioner = r.placement.name()
	if r.state.maxEncodedBytes() > partitions*pageBytes {
		return permanentf("a target with %s cannot keep the progress of %d; copy fewer at a time with --source-partitions",
			cli.Pluralize(partitions, "partition"), len(r.state.ranges))
	}
	if err := r.surveyRecords(ctx); err != nil {
		return err
	}
	if err := cmp.Or(r.checkAccepted(), r.checkRetained()); err != nil || r.ignoresSpace {
		return err
	}
	return r.retry(ctx, func(ctx context.Context) error {
		return r.target.checkSpace(ctx, r.targetState.layout, r.replicas(), r.checked.bytes, r.program.Logf)
	})
}

// checkTarget sets r.rules. An existing target must be what the flags for a new one describe, as it is
// when an earlier run has created it.
func (r *replay) checkTarget(ctx context.Context, partitions int) (err error) {
	found, name := r.targetState, r.target.name
	if err := found.checkAllowed(name, kmsg.ACLOperationWrite, kmsg.ACLOperationRead); err != nil {
		return err
	}
	if r.rules = found.configs; !found.exists() {
		r.newConfigs = r.sourceState.configs.overrides()
		maps.DeleteFunc(r.newConfigs, func(name, _ string) bool { return !slices.Contains(inheritedConfigs, name) })
		r.newConfigs, r.hasCreated = merged(r.newConfigs, r.configs), true
		if r.rules, err = r.target.create(ctx, partitions, r.replicas(), r.newConfigs, true); err != nil {
			return err
		}
	}
	overrides := r.overrides()
	for key, value := range r.configs {
		if found.exists() && overrides[key] != value {
			return permanentf("topic %q exists without %s=%s; change it with barnabas topic alter", name, key, value)
		}
	}
	_, timestampType := r.rules.effective("message.timestamp.type", overrides)
	switch {
	case r.partitionCount > 0 && int(r.partitionCount) != partitions:
		return permanentf("topic %q exists with %s instead of %d", name, cli.Pluralize(partitions, "partition"), r.partitionCount)
	case r.replicationFactor > 0 && r.replicationFactor != r.replicas():
		return permanentf("topic %q exists with a replication factor of %d instead of %d", name, r.replicas(), r.replicationFactor)
	case timestampType == "LogAppendTime" && !r.setsTimestamps:
		return permanentf("topic %q would replace the timestamps, because message.timestamp.type is LogAppendTime; "+
			"add --new-timestamps to accept that", name)
	}
	r.maxBatchBytes = int(min(r.rules.number(maxBatchConfig, overrides, math.MaxInt32), r.rules.number("segment.bytes", overrides, math.MaxInt32)))
	return nil
}

// overrides returns the configs that are set on the target, or will be.
func (r *replay) overrides() map[string]string {
	if r.newConfigs != nil {
		return r.newConfigs
	}
	return r.targetState.configs.overrides()
}

// surveyRecords builds the batches that the copy would write, and sets r.checked.
func (r *replay) surveyRecords(ctx context.Context) error {
	shown := newProgress(r.program, "checked")
	defer shown.Finish()
	r.logf = shown.Logf
	shown.Expect(r.state.remainingOffsets())
	s := &r.checked
	s.oldest, s.bytes = noLimit, make([]int64, len(r.state.bounds))
	m, expiredBefore, reached := r.newMerger(sourceRange.remaining), r.rules.expiredBefore(r.overrides()), int64(0)
	for {
		next, err := r.nextRound(ctx, m, true)
		if err != nil || next.records == 0 {
			return err
		}
		s.records, s.keyless = s.records+next.records, s.keyless+next.keyless
		for _, timestamp := range next.timestamps {
			if timestamp == record.NoTimestamp {
				continue
			}
			s.oldest, s.newest = min(s.oldest, timestamp), max(s.newest, timestamp)
			if timestamp < expiredBefore {
				s.expired++
			}
		}
		err = forEachIndex(ctx, len(next.batches), func(_ context.Context, w *worker, i int) error {
			b := next.batches[i]
			data, err := w.compress(b.builder.Finish(0), b.codec)
			s.bytes[b.partition] += int64(len(data))
			if len(data) > r.maxBatchBytes {
				return permanentf("the record at offset %d of %s-%d needs %d bytes, but topic %q accepts %d; raise its %s",
					b.first.offset, r.source.name, b.first.partition, len(data), r.target.name, r.maxBatchBytes, maxBatchConfig)
			}
			return err
		})
		if err != nil {
			return err
		}
		before := reached
		reached = 0
		for i, position := range m.positions() {
			reached += position - r.state.ranges[i].next
		}
		shown.Add(reached-before, next.bytes)
	}
}

// checkAccepted returns an error if the target's brokers would reject a record.
func (r *replay) checkAccepted() error {
	s, overrides, now := &r.checked, r.overrides(), time.Now().UnixMilli()
	if s.keyless > 0 && r.rules.compacts(overrides) {
		return permanentf("the range has %s without a key, which the compacted topic %q rejects",
			cli.Pluralize(int(s.keyless), "record"), r.target.name)
	}
	const before, after = "message.timestamp.before.max.ms", "message.timestamp.after.max.ms"
	name, timestamp := "", int64(0)
	switch {
	case s.oldest != noLimit && now-s.oldest > r.rules.number(before, overrides, noLimit):
		name, timestamp = before, s.oldest
	case s.newest-now > r.rules.number(after, overrides, noLimit):
		name, timestamp = after, s.newest
	default:
		return nil
	}
	return permanentf("topic %q would reject a record from %s; raise its %s, or add --new-timestamps",
		r.target.name, formatMillis(timestamp), name)
}

// checkRetained returns an error if the target's retention would delete copied records at once. A new
// target gets no such limit instead, unless --config sets it.
func (r *replay) checkRetained() error {
	s := &r.checked
	var names []string
	if s.expired > 0 {
		names = append(names, retentionConfig)
	}
	if r.rules.wouldExceed(slices.Max(s.bytes), r.overrides()) {
		names = append(names, sizeConfig)
	}
	for _, name := range names {
		switch {
		case r.allowsExpiry:
		case r.newConfigs != nil && r.configs[name] == "":
			r.newConfigs[name] = "-1"
			r.program.Logf("warning: the new topic gets %s=-1, because retention would delete copied records at once", name)
		case name == retentionConfig:
			return permanentf("topic %q would delete %s at once, the oldest from %s; raise its %s, or add --new-timestamps or --allow-expiry",
				r.target.name, cli.Pluralize(int(s.expired), "record"), formatMillis(s.oldest), name)
		default:
			return permanentf("topic %q would delete records at once, because one partition gets %s; raise its %s, or add --allow-expiry",
				r.target.name, cli.FormatBytes(slices.Max(s.bytes)), name)
		}
	}
	return nil
}
