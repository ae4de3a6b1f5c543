package topicrestore

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/internal/cli"
)

// A group's position is stale if it is outside its partition's start and end offsets. It refers to
// records that are gone, as when a consumer of the deleted topic commits to its empty successor, and
// the group would skip the records that get those offsets next.
//
// The topic is empty when the copy begins, so the rule then covers every position but the start. No
// record is written until those are reset. groups.go decides on the positions that are found
// within the restored records.

// stalePositions are the offsets to which the stale positions are reset, by group.
type stalePositions map[groupKey]kadm.Offsets

// findStale examines every group that the client may describe, also if the restore point lacks it.
func (t *target) findStale(ctx context.Context) (stalePositions, error) {
	listed, err := t.session.Admin.ListGroups(ctx)
	if err != nil {
		return nil, err
	}
	groups := listed.Sorted()
	current := map[groupKey]map[int32]int64{}
	var mu sync.Mutex
	err = forEachIndex(ctx, len(groups), func(ctx context.Context, _ *worker, i int) error {
		group := groupKey{groups[i].Group, groups[i].ProtocolType == "share"}
		positions, err := t.readPositions(ctx, group)
		if isDenied(err) { // Describe on the cluster lists all groups
			return nil
		}
		mu.Lock()
		defer mu.Unlock()
		current[group] = positions
		if err != nil {
			return fmt.Errorf("group %s: %w", cli.SafeName(group.name), withMessage(err, ""))
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	// The end offsets are read last, so that they are not behind a group that is consuming.
	found, err := t.describe(ctx)
	if err != nil {
		return nil, err
	}
	stale := stalePositions{}
	for group, positions := range current {
		var resets kadm.Offsets
		for partition, at := range positions {
			var valid offsetRange // a partition that is yet to be created begins at 0
			if int(partition) < len(found.offsets) {
				valid = found.offsets[partition]
			}
			if at >= 0 && (at < valid.start || at > valid.end) {
				resets.Add(kadm.Offset{Topic: t.name, Partition: partition, At: valid.start, LeaderEpoch: -1})
				stale[group] = resets
			}
		}
	}
	return stale, nil
}

func (o *options) skips(group groupKey) bool {
	return o.skipsGroups || slices.Contains(o.skippedGroups, group.name)
}

// checkGroups returns an error unless the offsets of all groups that need it can be set.
func (j *job) checkGroups(ctx context.Context) error {
	stale, err := j.target.findStale(ctx)
	if err != nil && j.skipsGroups { // the records must be restorable without the coordinators
		j.logf("warning: cannot check whether groups have offsets of records that are gone: %v", err)
		return nil
	}
	if err != nil {
		return fmt.Errorf("%w; --no-groups restores the topic without group offsets", err)
	}
	j.noteStale(stale)
	groups := slices.AppendSeq(slices.Collect(maps.Keys(stale)), maps.Keys(j.plan.positions))
	return j.target.checkInactive(ctx, slices.DeleteFunc(groups, j.skips))
}

// resetStale moves the stale positions to the start of their partitions. To delete them instead would
// leave the choice to auto.offset.reset, which skips all records by default.
func (j *job) resetStale(ctx context.Context) error {
	if j.skipsGroups {
		return nil
	}
	stale, err := j.target.findStale(ctx)
	j.noteStale(stale)
	for group, offsets := range stale {
		if !j.skips(group) {
			err = cmp.Or(err, groupError(group, j.target.writePositions(ctx, group, offsets)))
		}
	}
	return err
}

// noteStale warns once of each group whose stale positions the restore point does not replace.
func (j *job) noteStale(stale stalePositions) {
	for group, offsets := range stale {
		isReplaced := true
		for partition := range offsets[j.target.name] {
			isReplaced = isReplaced && j.plan.positions[group][partition] != nil
		}
		if isReplaced || slices.Contains(j.warnedGroups, group) {
			continue
		}
		j.warnedGroups = append(j.warnedGroups, group)
		outcome := "the restore point has none in their place, so it starts at the first restored record"
		if j.skips(group) {
			outcome = "it is left out, so it may skip records until you reset its offsets"
		}
		j.logf("warning: group %s has offsets of records that are gone; %s", cli.SafeName(group.name), outcome)
	}
}
