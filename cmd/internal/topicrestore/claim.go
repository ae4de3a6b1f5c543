package topicrestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
)

// This file decides whether a run may write to the topic, and prepares the topic for that.

func (j *job) hasRecordsError() error {
	return permanentf("topic %q already has records; restore under another name with --as, or delete the topic", j.target.name)
}

// checkEarly finds the obstacles that do not depend on the selected records.
func (j *job) checkEarly(ctx context.Context) error {
	found, err := j.target.describe(ctx)
	if err != nil {
		return err
	}
	if index := found.firstWithRecords(); index >= 0 && found.stamp() == noStamp {
		// Only a finished restore is acceptable here, and its groups may be active again.
		p := &partition{target: j.target, topicID: found.id, index: int32(index), isStale: true}
		var producer int64
		err := p.onLeader(ctx, func(leader int32) error {
			h, err := p.fetchHeader(ctx, leader, found.offsets[index].start)
			producer = h.ProducerID
			return err
		})
		if err == nil && !isRestoreProducer(producer) {
			return j.hasRecordsError()
		}
		return err
	}
	if !found.exists() {
		err = j.target.create(ctx, len(j.plan.logs), j.replicas(), j.finalConfigs(), true)
	} else if err = j.checkLayout(found.layout); err == nil {
		err = j.target.setConfigs(ctx, j.finalConfigs(), true)
	}
	if err != nil {
		return err
	}
	return j.checkGroups(ctx)
}

// checkLayout accepts an existing topic that can get the source's partitions, and has its durability.
func (j *job) checkLayout(l layout) error {
	switch name := j.target.name; {
	case len(l.leaders) > len(j.plan.logs):
		return permanentf("topic %q has %d partitions instead of %d, so keys would move; delete it first", name, len(l.leaders), len(j.plan.logs))
	case l.replicas < j.replicas():
		return permanentf("topic %q has a replication factor of %d instead of %d; delete it first, or add --replication-factor %d",
			name, l.replicas, j.replicas(), l.replicas)
	}
	return nil
}

// errChanged makes retry inspect the topic again after a change.
var errChanged = errors.New("the brokers have not yet applied the change of the topic")

// claim brings the topic one step closer to having the stamp and all partitions, and returns nil once
// it has. Each step follows a new inspection, since another run or client may have acted meanwhile.
func (j *job) claim(ctx context.Context) error {
	found, err := j.inspect(ctx)
	if err != nil || j.wasComplete || j.isDryRun {
		return err
	}
	configs := merged(j.finalConfigs(), copyConfigs(j.owner))
	switch {
	case !found.exists():
		err = j.target.create(ctx, len(j.plan.logs), j.replicas(), configs, false)
	case found.stamp() == noStamp || !j.hasSetCopyConfigs:
		if !j.hasClaimed {
			j.warnOfReplacedConfigs(found.configs.overrides())
		}
		err = j.target.setConfigs(ctx, configs, false)
	case len(found.leaders) < len(j.plan.logs):
		err = j.target.growTo(ctx, len(j.plan.logs))
	default:
		return nil
	}
	if err == nil {
		j.hasClaimed, j.hasSetCopyConfigs = true, true
	}
	return cmp.Or(err, errChanged)
}

// warnOfReplacedConfigs names the configs of an existing topic that will not survive the restore.
func (j *job) warnOfReplacedConfigs(current map[string]string) {
	for _, change := range alterations(j.finalConfigs()) {
		if old, isSet := current[change.Name]; isSet && (change.Value == nil || *change.Value != old) {
			j.program.Logf("warning: the restore point's configs replace %s=%s; --config overrides them", change.Name, old)
		}
	}
}

// inspect sets j.partitions from the topic, and fails unless this restore may continue in it.
func (j *job) inspect(ctx context.Context) (*targetState, error) {
	found, err := j.target.describe(ctx)
	if err != nil {
		return nil, err
	}
	if !j.hasSetCopyConfigs {
		j.owner = owner{j.plan.stamp, nextRun(found.configs.overrides()[runConfig])}
	}
	if !found.exists() {
		return found, nil
	}
	isUnfinished := found.stamp() != noStamp
	if isUnfinished && found.stamp() != j.plan.stamp {
		return nil, j.target.otherRestoreError()
	}
	j.hasClaimed = j.hasClaimed || isUnfinished
	err = j.findStored(ctx, found)
	if errors.Is(err, errOtherRecords) && !isUnfinished {
		return nil, j.hasRecordsError()
	}
	if err != nil {
		return nil, err
	}
	isComplete := len(j.partitions) == len(j.plan.logs)
	hasOtherRecords := false
	for i, p := range j.partitions {
		isComplete = isComplete && p.isComplete()
		hasOtherRecords = hasOtherRecords || found.offsets[i].end > p.stored
	}
	switch {
	case found.firstWithRecords() < 0: // an empty topic
	case isUnfinished && hasOtherRecords && !isComplete:
		return nil, fmt.Errorf("topic %q: %w", j.target.name, errOtherRecords)
	case isUnfinished:
	case isComplete && j.plan.total().records > 0:
		j.wasComplete = true
		j.suspendsRetention = found.configs.overrides()[retentionConfig] == "-1" &&
			found.configs.wouldExpire(j.plan.total().oldest, j.finalConfigs())
		return found, nil
	default:
		// The records may be those of a concurrent run that has finished since the offsets were read.
		// Otherwise retention or a trim has removed the rest, which must not return.
		again, err := j.target.describe(ctx)
		if err != nil || !slices.Equal(again.offsets, found.offsets) && !hasOtherRecords {
			return nil, cmp.Or(err, errChanged)
		}
		return nil, j.hasRecordsError()
	}
	return found, j.checkLayout(found.layout)
}

// findStored sets j.partitions. The restored records begin at the log start offset, which is above 0 if
// the topic was emptied by a trim. Nothing moves that offset while the topic has the stamp.
func (j *job) findStored(ctx context.Context, found *targetState) error {
	j.partitions = make([]*partition, min(len(found.offsets), len(j.plan.logs)))
	return forEachIndex(ctx, len(j.partitions), func(ctx context.Context, _ *worker, i int) error {
		start := found.offsets[i].start
		p := &partition{
			target: j.target, topicID: found.id, index: int32(i), owner: j.owner, isStale: true,
			restored: offsetRange{start, start + j.plan.selections[i].records}, stored: start,
		}
		j.partitions[i] = p
		if found.offsets[i].end == start {
			return nil
		}
		return p.onLeader(ctx, func(leader int32) error { return p.advance(ctx, leader, found.offsets[i].end) })
	})
}
