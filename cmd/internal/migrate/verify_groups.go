package migrate

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/internal/cli"
)

// position is a group's committed offsets in one partition.
type position struct {
	group          string
	source, target int64 // -1 if the group has none
	// limit is the target offset of the first record that the group has yet to read. The comparison
	// of the records sets it.
	limit int64
}

// committedOffsets returns a group's offsets, or a share group's start offsets.
func (c cluster) committedOffsets(g kadm.ListedGroup) (kadm.Offsets, error) {
	if g.ProtocolType != shareProtocol {
		all, err := c.session.FetchOffsets(g.Group)
		return all.Offsets(), c.explain("read the offsets of group "+cli.SafeName(g.Group), cmp.Or(err, all.Error()))
	}
	all, err := c.session.Admin.DescribeShareGroupOffsets(c.session.Ctx, g.Group)
	err = cmp.Or(err, all[g.Group].Err)
	offsets := make(kadm.Offsets)
	for topic, partitions := range all[g.Group].Offsets {
		for id, o := range partitions {
			err = cmp.Or(err, o.Err)
			offsets.Add(kadm.Offset{Topic: topic, Partition: id, At: o.StartOffset})
		}
	}
	return offsets, c.explain("read the offsets of share group "+cli.SafeName(g.Group), err)
}

// loadGroups adds the groups' positions to the partitions. It asks only for groups that a cluster
// lists, because the search for a coordinator would create __consumer_offsets.
func (v *verifier) loadGroups(isSelected func(string) bool) error {
	source, err := v.source.session.Admin.ListGroups(v.source.session.Ctx)
	if err != nil {
		return v.source.explain("list the groups", err)
	}
	target, err := v.target.session.Admin.ListGroups(v.target.session.Ctx)
	if err != nil {
		return v.target.explain("list the groups", err)
	}
	byName := make(map[string]*partition)
	for _, p := range v.partitions {
		byName[p.String()] = p
	}
	all := maps.Clone(target)
	maps.Copy(all, source)
	v.reportUnmatched("group", v.groups, all.Groups())
	for _, g := range all.Sorted() {
		if !isSelected(g.Group) {
			v.warnf("group", g.Group, "excluded, and not compared")
			continue
		}
		var from, to kadm.Offsets
		original, exists := source[g.Group]
		if exists {
			from, err = v.source.committedOffsets(g)
		}
		copied, exists := target[g.Group]
		if err == nil && exists && (copied.ProtocolType == shareProtocol) == (g.ProtocolType == shareProtocol) {
			to, err = v.target.committedOffsets(copied)
		}
		if err != nil {
			return err
		}
		positions := pairOffsets(g.Group, from, to, byName)
		for p, at := range positions {
			p.positions = append(p.positions, at)
		}
		if len(positions) > 0 {
			v.groupCount++
			if original.State != "Empty" && original.State != "" {
				v.warnf("group", g.Group, "still has members on the source")
			}
		}
	}
	for _, p := range v.partitions {
		slices.SortFunc(p.positions, func(a, b *position) int { return cmp.Compare(a.source, b.source) })
	}
	return nil
}

// pairOffsets returns a group's position in each partition for which either cluster has an offset.
func pairOffsets(group string, source, target kadm.Offsets, byName map[string]*partition) map[*partition]*position {
	positions := make(map[*partition]*position)
	for _, o := range slices.Concat(source.Sorted(), target.Sorted()) {
		offsetIn := func(all kadm.Offsets) int64 {
			if committed, found := all.Lookup(o.Topic, o.Partition); found {
				return committed.At
			}
			return -1
		}
		if p := byName[partitionName(o.Topic, o.Partition)]; p != nil && o.At >= 0 {
			positions[p] = &position{group: group, source: offsetIn(source), target: offsetIn(target)}
		}
	}
	return positions
}

// comparePosition checks a group in a partition whose records match.
func (v *verifier) comparePosition(p *partition, c *comparison, at *position) error {
	dependsOnReset := func(format string, args ...any) {
		message := fmt.Sprintf("%v: %s, so auto.offset.reset decides what it has yet to read", p, fmt.Sprintf(format, args...))
		v.add(finding{levelInconclusive, "group", message, ""}, at.group)
	}
	switch {
	case at.source > p.source.End:
		dependsOnReset("offset %d on the source is beyond its log", at.source)
	case at.source < 0 && at.target > at.limit:
		dependsOnReset("offset %d on the target, but none on the source", at.target)
	case at.source < 0:
	case at.source < c.expired.end:
		v.errorf("group", at.group, "%v: has yet to read records before source offset %d, which the target has deleted",
			p, c.expired.end)
	case at.target < 0:
		v.errorf("group", at.group, "%v: offset %d on the source, none on the target, where its next record has offset %d",
			p, at.source, at.limit)
	case at.target > p.target.End, at.target < p.target.Start && at.source >= p.source.Start:
		v.errorf("group", at.group, "%v: offset %d on the target is outside its log, which has offsets %d to %d",
			p, at.target, p.target.Start, p.target.End)
	case at.target < at.limit:
		again, err := p.target.from(at.target).count(at.limit)
		if again > 0 {
			v.warnf("group", at.group, "%v: will read %s again; its next record has offset %d on the target",
				p, cli.Pluralize(again, "record"), at.limit)
		}
		return err
	case at.target > at.limit:
		// The offset may point into a run of duplicates, which then has the unread records again.
		if !c.lacksSuperseded {
			m, err := p.match(p.source.from(at.source), p.target.from(at.target), anySurplus)
			if m.isComplete() || err != nil {
				return err
			}
		}
		v.errorf("group", at.group, "%v: would skip records: offset %d on the target is after its next record, at offset %d",
			p, at.target, at.limit)
	}
	return nil
}
