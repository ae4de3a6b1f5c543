package console

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// groupLags is a sample of the progress of some groups.
type groupLags struct {
	groups   []*groupLag // the largest lag is first
	warnings warnings
	refresh  time.Duration
}

type groupLag struct {
	*group
	committed  offsets // nil if unknown; for a share group, the first unfinished records
	shareLags  offsets // as the coordinator of a share group reports them
	partitions []partitionLag
	total      lag
}

// lag is how far a group is behind. A value of -1 is unknown.
type lag struct {
	Records int64   `json:"lag"`
	Seconds float64 `json:"lag_seconds"`       // the age of the oldest unconsumed record
	Oldest  int64   `json:"oldest,omitempty"`  // the timestamp of that record
	Expired int64   `json:"expired,omitempty"` // offsets that were deleted before the group committed them
	// Uncommitted counts the offsets of partitions without a committed offset. They are not lag, since
	// a member may have begun at the end.
	Uncommitted int64    `json:"uncommitted,omitempty"`
	Blocker     *blocker `json:"blocker,omitempty"` // in a sum, that of the first partition with one
	// These mark a sum or maximum that lacks some partitions.
	IsRecordsPartial bool `json:"lag_partial,omitempty"`
	IsSecondsPartial bool `json:"lag_seconds_partial,omitempty"`
}

// sumLags adds up the partitions of a topic, or all if the topic is "".
func sumLags(partitions []partitionLag, topic string) (total lag) {
	for i := range partitions {
		p := &partitions[i]
		if topic != "" && p.Topic != topic {
			continue
		}
		total.Records, total.Expired = total.Records+max(p.Records, 0), total.Expired+p.Expired
		total.Uncommitted, total.Blocker = total.Uncommitted+p.Uncommitted, cmp.Or(total.Blocker, p.Blocker)
		if p.Seconds > total.Seconds {
			total.Seconds, total.Oldest = p.Seconds, p.Oldest
		}
		total.IsRecordsPartial = total.IsRecordsPartial || p.Records < 0
		total.IsSecondsPartial = total.IsSecondsPartial || p.Seconds < 0
	}
	if total.IsSecondsPartial && total.Seconds == 0 {
		total.Seconds = -1
	}
	return total
}

type partitionLag struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Committed int64  `json:"committed"` // -1 if there is none
	End       int64  `json:"end"`
	lag

	next int64 // the oldest unconsumed offset
}

func (p *partitionLag) id() partitionID { return partitionID{p.Topic, p.Partition} }

// lagPace is the number of committed, start and end offsets that are requested per interval.
const lagPace = 3000

func (c *console) loadAllLags(*groupLags) (*groupLags, time.Duration) {
	l := c.groups.get()
	s := c.loadLags(l.groups, false)
	s.warnings.add(l.warnings...)
	return s, s.refresh
}

// loadGroup samples one group, more often than the list of a large cluster is. The sample has no
// group if it is not listed.
func (c *console) loadGroup(name string, _ *groupLags) (*groupLags, time.Duration) {
	all := c.groups.get()
	listed := all.group(name)
	if listed == nil {
		return &groupLags{warnings: all.warnings}, c.interval
	}
	g := *listed
	g.isDescribed = false
	l := &groupList{groups: []*group{&g}}
	c.describeGroups(c.topology.get(), l)
	s := c.loadLags(l.groups, true)
	s.warnings.add(l.warnings...)
	return s, s.refresh
}

func (c *console) loadLags(groups []*group, isViewed bool) *groupLags {
	t := c.topology.get()
	s := &groupLags{}
	for _, g := range groups {
		s.groups = append(s.groups, &groupLag{group: g})
	}
	c.fetchCommitted(t, s)
	wanted, rows := make(map[partitionID]bool), len(groups)
	for _, g := range s.groups {
		ids := g.partitionIDs(t)
		g.partitions = slices.Grow(g.partitions, len(ids))
		for _, id := range ids {
			wanted[id] = true
			g.partitions = append(g.partitions, partitionLag{Topic: id.topic, Partition: id.index, Committed: g.committed.get(id)})
		}
		rows += len(g.partitions)
	}
	ids := slices.SortedFunc(maps.Keys(wanted), partitionID.compare)
	ends := c.listOffsets(t, ids, highWatermark, &s.warnings)
	starts := c.listOffsets(t, slices.DeleteFunc(ids, func(id partitionID) bool { return ends[id] == 0 }), logStart, &s.warnings)
	for _, g := range s.groups {
		g.countRecords(starts, ends)
		g.committed, g.shareLags = nil, nil // the sample keeps only the rows
	}
	slices.SortStableFunc(s.groups, func(a, b *groupLag) int { return cmp.Compare(b.total.Records, a.total.Records) })
	fetches := c.measureSeconds(t, s)
	c.markBlocked(t, s)
	now := time.Now()
	for _, g := range s.groups {
		if g.total.Records >= 0 {
			g.total = sumLags(g.partitions, "")
		}
		if g.total.Uncommitted > 0 && g.total.Records == 0 { // nothing is known of its lag
			continue
		}
		if g.total.Records >= 0 && !g.total.IsRecordsPartial {
			c.lagHistory.add(g.name, now, float64(g.total.Records), isViewed)
		}
		if g.total.Seconds >= 0 {
			c.delayHistory.add(g.name, now, g.total.Seconds, isViewed)
		}
	}
	s.refresh = c.pace(rows+3*len(wanted)+fetches*fetchWeight, lagPace)
	return s
}

// fetchCommitted fills in the committed offsets.
func (c *console) fetchCommitted(t *topology, s *groupLags) {
	byName := make(map[string]*groupLag, len(s.groups))
	consumers := make(map[int32][]kmsg.OffsetFetchRequestGroup)
	sharers := make(map[int32][]kmsg.DescribeShareGroupOffsetsRequestGroup)
	for _, g := range s.groups {
		if byName[g.name] = g; g.protocol == "share" {
			sharers[g.coordinator] = append(sharers[g.coordinator], kmsg.DescribeShareGroupOffsetsRequestGroup{GroupID: g.name})
		} else {
			consumers[g.coordinator] = append(consumers[g.coordinator], kmsg.OffsetFetchRequestGroup{Group: g.name, MemberEpoch: -1})
		}
	}
	gather(c, t, &s.warnings, func(b *broker) kmsg.Request {
		if consumers[b.ID] == nil {
			return nil
		}
		return &kmsg.OffsetFetchRequest{Groups: consumers[b.ID]}
	}, func(b *broker, response *kmsg.OffsetFetchResponse) {
		if response.Version < 8 {
			s.warnings.addf("broker %d is too old to report lag: it needs Kafka 3.0", b.ID)
		}
		for i := range response.Groups {
			if r := &response.Groups[i]; byName[r.Group] != nil && s.warnings.check("committed offsets", r.ErrorCode) {
				byName[r.Group].setCommitted(r)
			}
		}
	})
	gather(c, t, &s.warnings, func(b *broker) kmsg.Request {
		if sharers[b.ID] == nil {
			return nil
		}
		return &kmsg.DescribeShareGroupOffsetsRequest{Groups: sharers[b.ID]}
	}, func(_ *broker, response *kmsg.DescribeShareGroupOffsetsResponse) {
		for i := range response.Groups {
			if r := &response.Groups[i]; byName[r.GroupID] != nil && s.warnings.check("share group offsets", r.ErrorCode) {
				byName[r.GroupID].setShareOffsets(r)
			}
		}
	})
}

func (g *groupLag) setCommitted(r *kmsg.OffsetFetchResponseGroup) {
	g.committed = make(offsets)
	for _, x := range r.Topics {
		for i := range x.Partitions {
			if p := &x.Partitions[i]; p.ErrorCode == 0 {
				g.committed[partitionID{x.Topic, p.Partition}] = p.Offset
			}
		}
	}
}

func (g *groupLag) setShareOffsets(r *kmsg.DescribeShareGroupOffsetsResponseGroup) {
	g.committed, g.shareLags = make(offsets), make(offsets)
	for _, x := range r.Topics {
		for i := range x.Partitions {
			if p := &x.Partitions[i]; p.ErrorCode == 0 {
				id := partitionID{x.Topic, p.Partition}
				g.committed[id], g.shareLags[id] = p.StartOffset, p.Lag
			}
		}
	}
}

// partitionIDs returns the partitions that count toward the lag, as in "group describe": those that
// are committed or assigned, and all others of their topics if the group subscribes to topics.
func (g *groupLag) partitionIDs(t *topology) []partitionID {
	if g.committed == nil {
		return nil
	}
	byTopic := make(map[string][]int32)
	for id := range g.committed {
		byTopic[id.topic] = append(byTopic[id.topic], id.index)
	}
	for _, m := range g.members {
		for name, partitions := range m.Assignment {
			byTopic[name] = append(byTopic[name], partitions...)
		}
	}
	var ids []partitionID
	for _, name := range slices.Sorted(maps.Keys(byTopic)) {
		switch x := t.topic(name); {
		case x == nil: // deleted, or the console may not describe it
		case g.subscribes:
			ids = append(ids, x.partitionIDs()...)
		default:
			for _, index := range slices.Compact(slices.Sorted(slices.Values(byTopic[name]))) {
				ids = append(ids, partitionID{name, index})
			}
		}
	}
	return ids
}

// countRecords computes the lag in records. Deleted records are not lag.
func (g *groupLag) countRecords(starts, ends offsets) {
	if g.committed == nil {
		g.total = lag{Records: -1, Seconds: -1}
	}
	for i := range g.partitions {
		p := &g.partitions[i]
		p.End, p.next = ends.get(p.id()), max(p.Committed, starts[p.id()])
		switch reported := g.shareLags.get(p.id()); {
		case p.End < 0:
			p.lag = lag{Records: -1, Seconds: -1}
			continue
		case reported >= 0:
			p.Records = reported
		case g.protocol == "share" && p.Committed < 0: // not started; by default it begins at the end
		case p.Committed < 0:
			p.Uncommitted = max(p.End-p.next, 0)
		default:
			p.Records = max(p.End-p.next, 0)
		}
		if p.Committed >= 0 {
			p.Expired = p.next - p.Committed
		}
		g.total.Records += p.Records
	}
}
