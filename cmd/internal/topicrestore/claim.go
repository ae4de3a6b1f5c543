package topicrestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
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
	if err := j.resolveSkippedGroups(ctx); err != nil {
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
		j.maxBatchBytes = math.MaxInt32
		return err
	}
	err = found.checkAllowed(j.target.name, kmsg.ACLOperationWrite, kmsg.ACLOperationRead, kmsg.ACLOperationAlterConfigs)
	if err == nil && found.exists() {
		err = j.checkLayout(found.layout)
	}
	if err == nil && found.exists() && len(found.leaders) < len(j.plan.logs) {
		err = j.target.growTo(ctx, len(j.plan.logs), true)
	}
	if err != nil {
		return err
	}
	if j.described, err = j.validateConfigs(ctx, found, j.finalConfigs()); err != nil {
		return err
	}
	if _, isSet := j.finalConfigs()[policyConfig]; !isSet && j.described.compacts(nil) {
		// A restore point lacks the brokers' static configs, so it cannot show that the topic was compacted.
		return permanentf("the brokers' default %[1]s would compact the restored records; "+
			"add --config %[1]s=delete to keep all of them, or --config %[1]s=compact", policyConfig)
	}
	if err := j.findMaxBatchBytes(ctx, found); err != nil {
		return err
	}
	return j.checkGroups(ctx)
}

// validateConfigs changes nothing, and returns what tells the effective values of the topic's configs.
func (j *job) validateConfigs(ctx context.Context, found *targetState, configs map[string]string) (describedConfigs, error) {
	if found.exists() {
		return found.configs, j.target.setConfigs(ctx, configs, true)
	}
	return j.target.create(ctx, len(j.plan.logs), j.replicas(), configs, true)
}

// findMaxBatchBytes validates the configs of the copy, with the highest max.message.bytes that the cluster
// accepts. That limit follows from the brokers' journals, and no request returns it.
func (j *job) findMaxBatchBytes(ctx context.Context, found *targetState) error {
	validate := func(bytes int) error {
		_, err := j.validateConfigs(ctx, found, merged(j.finalConfigs(), copyConfigs(owner{stampPrefix, int64(stampPrefix)}, bytes)))
		return err
	}
	j.maxBatchBytes = math.MaxInt32
	err := validate(j.maxBatchBytes)
	if !errors.Is(err, kerr.InvalidConfig) {
		return err
	}
	valid, invalid := 0, j.maxBatchBytes
	for invalid-valid > 1 {
		middle := valid + (invalid-valid)/2
		switch err = validate(middle); {
		case err == nil:
			valid = middle
		case errors.Is(err, kerr.InvalidConfig):
			invalid = middle
		default:
			return err
		}
	}
	j.maxBatchBytes = valid
	if valid == 0 { // another config is invalid
		return err
	}
	return nil
}

// checkFits returns an error if the cluster cannot store the records that the topic still lacks.
func (j *job) checkFits(ctx context.Context, found *targetState) error {
	missing := make([]int64, len(j.plan.selections))
	for i, s := range j.plan.selections {
		if s.largest > j.maxBatchBytes {
			return permanentf("partition %s has a record of %d bytes, but this cluster accepts at most %d; "+
				"raise journal.max.bytes on its brokers", s.name, s.largest, j.maxBatchBytes)
		}
		records := s.records
		if found.exists() && i < len(j.partitions) {
			records = j.partitions[i].restored.end - j.partitions[i].stored
		}
		missing[i] = int64(float64(s.bytes()) * float64(records) / float64(max(s.records, 1)))
	}
	if j.ignoresSpace {
		return nil
	}
	return j.target.checkSpace(ctx, found.layout, max(found.replicas, j.replicas()), missing, j.logf)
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
	if err != nil || j.wasComplete {
		return err
	}
	if !j.hasChecked {
		if err := j.checkFits(ctx, found); err != nil {
			return err
		}
		j.mayHaveSetPositions = found.stamp() != noStamp && j.hasAllRecords()
		j.hasChecked = true
	}
	if j.isDryRun {
		j.suspended = j.configsToSuspend(j.described)
		return nil
	}
	configs := merged(j.finalConfigs(), copyConfigs(j.owner, j.maxBatchBytes))
	switch {
	case !found.exists():
		_, err = j.target.create(ctx, len(j.plan.logs), j.replicas(), configs, false)
	case found.stamp() == noStamp || !j.hasSetCopyConfigs:
		if !j.hasClaimed {
			j.warnOfReplacedConfigs(found.configs.overrides())
		}
		err = j.target.setConfigs(ctx, configs, false)
	case len(found.leaders) < len(j.plan.logs):
		err = j.target.growTo(ctx, len(j.plan.logs), false)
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
	isComplete, hasOtherRecords := j.hasAllRecords(), false
	for i, p := range j.partitions {
		hasOtherRecords = hasOtherRecords || found.offsets[i].end > p.stored
	}
	switch {
	case found.firstWithRecords() < 0: // an empty topic
	case isUnfinished && hasOtherRecords && !isComplete:
		return nil, fmt.Errorf("topic %q: %w", j.target.name, errOtherRecords)
	case isUnfinished:
	case isComplete && j.plan.total().records > 0:
		j.wasComplete = true
		j.suspended = slices.DeleteFunc(j.configsToSuspend(found.configs), func(name string) bool {
			return found.configs.overrides()[name] != "-1"
		})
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

func (j *job) hasAllRecords() bool {
	isIncomplete := func(p *partition) bool { return !p.isComplete() }
	return len(j.partitions) == len(j.plan.logs) && !slices.ContainsFunc(j.partitions, isIncomplete)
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
