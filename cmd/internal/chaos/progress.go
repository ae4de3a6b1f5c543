package chaos

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/internal/batches"
	"barnabas/cmd/internal/client"
)

// progress is how far the groups have got. It must be observed before the snapshot is taken, so that
// the snapshot has everything that was written before a commit.
type progress struct {
	committed map[topicPartition]int64 // of the slowest group, for the input topics that a group reads
	total     int64                    // the sum of all committed offsets

	// Each of these describes one piece of unfinished work, or is "".
	inputLag string
	backlog  string // lag on another topic, or a rebalance
	unknown  string // may be unrelated to the service, so it rules out a loss but not a pass
}

// groupWatcher observes the groups of a cluster. It remembers their topics, because a group that
// has neither members nor offsets does not show them.
type groupWatcher struct {
	inputs []string
	only   []string // the service's groups; nil if those are unknown or all of the cluster

	// ownsCluster means that the service is the only client, and that it is observed from its start.
	ownsCluster bool
	downstream  []string // the topics whose lag says nothing about the service

	commits map[subscription]bool // whether the group has ever had an offset for the topic

	hasSharedInput bool // a group that reads an input has had members on different hosts
}

type subscription struct{ group, topic string }

// observe finds the lag of every group on every topic.
func (w *groupWatcher) observe(s *client.Session) (*progress, error) {
	groups, err := w.listGroups(s)
	if err != nil {
		return nil, err
	}
	p := &progress{committed: make(map[topicPartition]int64)}
	offsets := make(map[string]map[topicPartition]int64) // by group
	for _, g := range groups {
		if offsets[g.Group], err = w.describe(s, g); err != nil {
			return nil, fmt.Errorf("group %q: %w", g.Group, err)
		}
		if !slices.Contains([]string{"Stable", "Empty", "Dead", ""}, g.State) {
			p.backlog = fmt.Sprintf("group %q is rebalancing", g.Group)
		}
	}
	ranges, err := w.listRanges(s)
	if err != nil {
		return nil, err
	}
	for _, g := range groups {
		for _, stable := range ranges {
			if err := w.addLag(s, p, g.Group, stable, offsets[g.Group][stable.topicPartition]); err != nil {
				return nil, err
			}
		}
	}
	p.unknown = cmp.Or(p.unknown, w.findAbsentGroup(groups))
	if !w.ownsCluster && w.only == nil {
		p.backlog, p.unknown = "", cmp.Or(p.backlog, p.unknown)
	}
	return p, nil
}

// findAbsentGroup describes a topic that a group consumed in an earlier run, and that none reads yet.
func (w *groupWatcher) findAbsentGroup(groups []kadm.ListedGroup) string {
	for key, commits := range w.commits {
		isRead := slices.ContainsFunc(groups, func(g kadm.ListedGroup) bool {
			_, isSubscribed := w.commits[subscription{g.Group, key.topic}]
			return isSubscribed
		})
		if commits && !isRead {
			return fmt.Sprintf("group %q has not started to read topic %s", key.group, key.topic)
		}
	}
	return ""
}

func (w *groupWatcher) listGroups(s *client.Session) ([]kadm.ListedGroup, error) {
	groups, err := s.Admin.ListGroups(s.Ctx)
	if err != nil {
		return nil, err
	}
	for _, name := range w.only {
		if _, exists := groups[name]; !exists {
			return nil, fmt.Errorf("group %q does not exist", name)
		}
	}
	return slices.DeleteFunc(groups.Sorted(), func(g kadm.ListedGroup) bool {
		return w.only != nil && !slices.Contains(w.only, g.Group)
	}), nil
}

// describe returns a group's committed offsets, and records its topics.
func (w *groupWatcher) describe(s *client.Session, g kadm.ListedGroup) (map[topicPartition]int64, error) {
	if w.commits == nil {
		w.commits = make(map[subscription]bool)
	}
	offsets := make(map[topicPartition]int64)
	add := func(topic string, partition int32, offset int64) {
		key := subscription{g.Group, topic}
		w.commits[key] = w.commits[key] || offset >= 0
		offsets[topicPartition{topic, partition}] = max(offset, 0)
	}
	if g.ProtocolType == "share" {
		described, err := s.Admin.DescribeShareGroupOffsets(s.Ctx, g.Group)
		for _, partitions := range described[g.Group].Offsets {
			for _, o := range partitions {
				add(o.Topic, o.Partition, o.StartOffset)
				err = cmp.Or(err, o.Err)
			}
		}
		return offsets, cmp.Or(err, described[g.Group].Err)
	}
	if g.ProtocolType == "consumer" && g.State != "Empty" {
		// Each request fails for a group of the other protocol.
		classic, _ := s.Admin.DescribeGroups(s.Ctx, g.Group)
		assigned, hosts := classic.AssignedPartitions(), make(map[string]bool)
		for _, member := range classic[g.Group].Members {
			hosts[member.ClientHost] = true
		}
		if len(assigned) == 0 {
			described, _ := s.Admin.DescribeConsumerGroups(s.Ctx, g.Group)
			assigned = described.AssignedPartitions()
			for _, member := range described[g.Group].Members {
				hosts[member.ClientHost] = true
			}
		}
		assigned.Each(func(topic string, partition int32) {
			add(topic, partition, -1)
			w.hasSharedInput = w.hasSharedInput || len(hosts) > 1 && slices.Contains(w.inputs, topic)
		})
	}
	fetched, err := s.Admin.FetchOffsets(s.Ctx, g.Group)
	fetched.Each(func(o kadm.OffsetResponse) { add(o.Topic, o.Partition, o.At) })
	return offsets, cmp.Or(err, fetched.Error())
}

// listRanges returns the partitions that any group reads.
func (w *groupWatcher) listRanges(s *client.Session) ([]stableRange, error) {
	existing, err := s.Admin.ListTopics(s.Ctx)
	if err != nil {
		return nil, err
	}
	topics := make(map[string]bool)
	for key := range w.commits {
		if existing.Has(key.topic) && !slices.Contains(w.downstream, key.topic) {
			topics[key.topic] = true
		}
	}
	return listStableRanges(s, slices.Sorted(maps.Keys(topics)))
}

// addLag adds a group's state in one partition. Markers and aborted records are no lag.
func (w *groupWatcher) addLag(s *client.Session, p *progress, group string, stable stableRange, offset int64) error {
	commits, isSubscribed := w.commits[subscription{group, stable.topic}]
	isInput, reason := slices.Contains(w.inputs, stable.topic), &p.backlog
	switch {
	case !isSubscribed, isInput && !commits && w.ownsCluster: // the service keeps its offsets elsewhere
		return nil
	case isInput:
		reason = &p.inputLag
		if slowest, exists := p.committed[stable.topicPartition]; !exists || offset < slowest {
			p.committed[stable.topicPartition] = offset
		}
	case !commits:
		reason = &p.unknown
	}
	p.total += offset
	if *reason != "" {
		return nil
	}
	if stable.hasOpenTransaction {
		*reason = fmt.Sprintf("topic %s has an open transaction", stable.topic)
	}
	stable.Start = max(stable.Start, offset)
	_, err := stable.scan(s, func(r *batches.Record) bool {
		*reason = fmt.Sprintf("group %q has not committed %v", group, position{stable.topicPartition, r.Offset})
		return false
	})
	return err
}

func (w *groupWatcher) isConsumed(topic string) bool {
	for key := range w.commits {
		if key.topic == topic {
			return true
		}
	}
	return false
}
