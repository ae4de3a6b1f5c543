package topicrestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/cli"
)

func activeGroupsError(names []string) error {
	return permanentf("cannot set the offsets of a group that has members: %s; stop the consumers, "+
		"or leave groups out with --skip-group or --no-groups", cli.SafeNames(names))
}

// checkInactive returns an error if a group has members. They would read the restored records from the
// start, and the coordinator would reject the translated offsets.
func (t *target) checkInactive(ctx context.Context, groups []groupKey) error {
	if len(groups) == 0 {
		return nil
	}
	listed, err := t.session.Admin.ListGroups(ctx)
	if err != nil {
		return err
	}
	var active []string
	for _, group := range groups {
		if err := t.checkMayCommit(ctx, group.name); err != nil {
			return groupError(group, err)
		}
		if g, isListed := listed[group.name]; isListed && g.State != "Empty" && g.State != "Dead" {
			active = append(active, group.name)
		}
	}
	if len(active) > 0 {
		slices.Sort(active)
		return activeGroupsError(slices.Compact(active))
	}
	return nil
}

// checkMayCommit returns an error if the client lacks Read on a group, or its coordinator is unavailable.
// The heartbeat of an unknown member needs that permission too, and changes nothing.
func (t *target) checkMayCommit(ctx context.Context, group string) error {
	request := kmsg.NewPtrHeartbeatRequest()
	request.Group, request.MemberID = group, "barnabas-permission-check"
	response, err := request.RequestWith(ctx, t.session)
	if err != nil {
		return err
	}
	if err := kerr.ErrorForCode(response.ErrorCode); isDenied(err) || kerr.IsRetriable(err) {
		return err
	}
	return nil
}

// resolveSkippedGroups splits the values of --skip-group at commas, unless a group has the whole value as
// its name, and removes those groups from the plan. Each must have offsets in the plan, or exist now.
func (j *job) resolveSkippedGroups(ctx context.Context) error {
	if j.skipsGroups || len(j.skipValues) == 0 || j.skippedGroups != nil {
		return nil
	}
	known := j.plan.positions.names()
	isUnknown := func(name string) bool { return !slices.Contains(known, name) }
	if slices.ContainsFunc(j.skipValues, isUnknown) {
		listed, err := j.target.session.Admin.ListGroups(ctx)
		if err != nil {
			return err
		}
		known = append(known, listed.Groups()...)
	}
	var skipped []string
	for _, value := range j.skipValues {
		if !isUnknown(value) {
			skipped = append(skipped, value)
			continue
		}
		for name := range strings.SplitSeq(value, ",") {
			if name = strings.TrimSpace(name); isUnknown(name) {
				return permanentf("--skip-group: group %q does not exist, and has no offsets of the topic in the restore point, "+
					"whose groups are: %s", name, cmp.Or(cli.SafeNames(j.plan.positions.names()), "none"))
			}
			skipped = append(skipped, name)
		}
	}
	j.skippedGroups = skipped
	maps.DeleteFunc(j.plan.positions, func(group groupKey, _ map[int32]*position) bool { return j.skips(group) })
	return nil
}

// checkPositions returns an error if a group is beyond an offset that an earlier run may have set. The
// group has either continued from there, or started at the end of the unfinished topic and skipped
// records, and nothing tells which.
func (j *job) checkPositions(ctx context.Context) error {
	if !j.mayHaveSetPositions || j.rewindsGroups || len(j.plan.positions) == 0 {
		return nil
	}
	var ahead []string
	for group, positions := range j.plan.positions {
		current, err := j.target.readPositions(ctx, group)
		if err != nil {
			return groupError(group, err)
		}
		ahead = append(ahead, j.describeAhead(group, current, positions)...)
	}
	if len(ahead) == 0 {
		return nil
	}
	slices.Sort(ahead)
	return permanentf("groups have committed offsets during the restore, and may have skipped records:\n  %s\n"+
		"add --rewind-groups to set the restored offsets, or --skip-group for a group that has continued from them",
		strings.Join(ahead, "\n  "))
}

// describeAhead describes a group's offsets that are among the restored records, after the translated ones.
func (j *job) describeAhead(group groupKey, current map[int32]int64, positions map[int32]*position) (lines []string) {
	for partition, p := range positions {
		if at := current[partition]; at > p.translated && at <= j.partitions[partition].restored.end {
			lines = append(lines, fmt.Sprintf("group %s is at offset %d of %s-%d instead of %d",
				cli.SafeName(group.name), at, j.target.name, partition, p.translated))
		}
	}
	slices.Sort(lines)
	return lines
}

// commitPositions sets all groups to their translated offsets, whatever they have committed during the
// copy. It tries all groups, so that one active group does not keep the others from resuming.
func (j *job) commitPositions(ctx context.Context) error {
	groups := slices.Collect(maps.Keys(j.plan.positions))
	if len(groups) == 0 {
		return nil
	}
	var found *targetState
	err := j.retry(ctx, func(ctx context.Context) (err error) {
		found, err = j.target.describe(ctx)
		return err
	})
	if err != nil || found.exists() && found.stamp() == noStamp { // a concurrent run has finished, so groups may have resumed
		return err
	}
	rejections := make([]error, len(groups))
	err = forEachIndex(ctx, len(groups), func(ctx context.Context, _ *worker, i int) error {
		err := j.retry(ctx, func(ctx context.Context) error { return j.commitGroup(ctx, groups[i]) })
		if err != nil && !isRetriable(err) {
			rejections[i], err = err, nil
		}
		return err
	})
	return cmp.Or(err, errors.Join(rejections...))
}

func (j *job) commitGroup(ctx context.Context, group groupKey) error {
	positions := j.plan.positions[group]
	current, err := j.target.readPositions(ctx, group)
	if err != nil {
		return groupError(group, err)
	}
	offsets := kadm.Offsets{}
	for partition, p := range positions {
		offsets.Add(kadm.Offset{Topic: j.target.name, Partition: partition, At: p.translated, LeaderEpoch: -1, Metadata: p.metadata})
	}
	err = groupError(group, j.target.writePositions(ctx, group, offsets))
	switch ahead := strings.Join(j.describeAhead(group, current, positions), "\n  "); {
	case ahead == "":
	case err != nil:
		return fmt.Errorf("%w\nit may have skipped records, so stop it and add --rewind-groups:\n  %s", err, ahead)
	default:
		j.program.Logf("warning: moved a group back that has committed offsets during the restore:\n  %s", ahead)
	}
	return err
}

func isDenied(err error) bool { return errors.Is(err, kerr.GroupAuthorizationFailed) }

func groupError(group groupKey, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, kerr.UnknownMemberID), errors.Is(err, kerr.NonEmptyGroup), errors.Is(err, kerr.RebalanceInProgress):
		return activeGroupsError([]string{group.name})
	case isRetriable(err):
		return fmt.Errorf("group %s: %w", cli.SafeName(group.name), withMessage(err, ""))
	}
	return fmt.Errorf("group %s: %w; leave it out with --skip-group", cli.SafeName(group.name), withMessage(err, ""))
}

func (t *target) readPositions(ctx context.Context, group groupKey) (map[int32]int64, error) {
	current := map[int32]int64{}
	var err error
	if group.isShare {
		var all kadm.DescribedShareGroupsOffsets
		all, err = t.session.Admin.DescribeShareGroupOffsets(ctx, group.name)
		err = cmp.Or(err, all[group.name].Err)
		for partition, o := range all[group.name].Offsets[t.name] {
			current[partition], err = o.StartOffset, cmp.Or(err, o.Err)
		}
	} else {
		var all kadm.OffsetResponses
		all, err = t.session.Admin.FetchOffsets(ctx, group.name)
		for partition, o := range all[t.name] {
			current[partition], err = o.At, cmp.Or(err, o.Err)
		}
	}
	if errors.Is(err, kerr.GroupIDNotFound) {
		return nil, nil
	}
	return current, err
}

func (t *target) writePositions(ctx context.Context, group groupKey, offsets kadm.Offsets) error {
	if !group.isShare {
		return t.session.CommitOffsets(ctx, group.name, offsets)
	}
	response, err := t.session.Admin.AlterShareGroupOffsets(ctx, group.name, offsets)
	return cmp.Or(err, response.Error())
}
