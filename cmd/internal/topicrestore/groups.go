package topicrestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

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
		switch g, isListed := listed[group.name]; {
		case !isListed: // it no longer exists, or the client may not describe it
			if _, err := t.readPositions(ctx, group); err != nil {
				return groupError(group, err)
			}
		case g.State != "Empty" && g.State != "Dead":
			active = append(active, group.name)
		}
	}
	if len(active) > 0 {
		slices.Sort(active)
		return activeGroupsError(slices.Compact(active))
	}
	return nil
}

// commitPositions moves a group forward to its translated positions. It never moves a group back,
// because the group may have resumed after a concurrent or an interrupted run had set them. Stale
// positions have been reset by now (stale.go).
func (t *target) commitPositions(ctx context.Context, group groupKey, positions map[int32]*position) error {
	current, err := t.readPositions(ctx, group)
	offsets := kadm.Offsets{}
	for partition, p := range positions {
		if at, exists := current[partition]; !exists || at <= p.translated {
			offsets.Add(kadm.Offset{Topic: t.name, Partition: partition, At: p.translated, LeaderEpoch: -1, Metadata: p.metadata})
		}
	}
	if err == nil && len(offsets) > 0 {
		err = t.writePositions(ctx, group, offsets)
	}
	return groupError(group, err)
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
