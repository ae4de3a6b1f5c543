package records

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/client"
)

func (m *assignment) addFetchedOffsets(_ context.Context, _ *kgo.Client, response *kmsg.OffsetFetchResponse) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			m.fetchedOffsets[partitionID{t.Topic, p.Partition}] = p.Offset
		}
	}
	return nil
}

func (m *assignment) takeFetchedOffsets() map[partitionID]int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	fetched := m.fetchedOffsets
	m.fetchedOffsets = map[partitionID]int64{}
	for id := range fetched {
		m.positioned[id] = true
	}
	return fetched
}

// seekToFetchedOffsets tells c.ends where the member starts in its new partitions: at the committed
// offset, or at the start of the range if that offset is absent or out of range.
func (c *consumer) seekToFetchedOffsets(ranges client.OffsetRanges) error {
	fetched := c.assignment.takeFetchedOffsets()
	resumed, outside := map[string][]int32{}, map[string][]int32{}
	for id, committed := range fetched {
		r, isSelected := ranges[id.topic][id.partition]
		if !isSelected {
			continue
		}
		resumed[id.topic] = append(resumed[id.topic], id.partition)
		switch {
		case committed < 0:
			committed = r.Start
		case committed < r.Start || committed > r.End:
			outside[id.topic] = append(outside[id.topic], id.partition)
		}
		c.ends.seek(id, committed)
	}
	if len(resumed) > 0 {
		c.session.ResumeFetchPartitions(resumed)
	}
	if len(outside) == 0 {
		return nil
	}
	logs, err := (&client.Selection{}).ListRanges(c.session, outside, c.p.Logf)
	for topic, partitions := range logs {
		for n, log := range partitions {
			if id := (partitionID{topic, n}); fetched[id] < log.Start || fetched[id] > log.End {
				c.ends.seek(id, ranges[topic][n].Start)
			}
		}
	}
	return err
}

// isAtEnd reports whether the member has read its partitions to their ends. A member without any
// waits a moment, because a cooperative rebalance assigns moved partitions in a second round.
func (m *assignment) isAtEnd(ends *endTracker) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	hasPartitions := false
	for topic, partitions := range m.assigned {
		for n, isAssigned := range partitions {
			id := partitionID{topic, n}
			if isAssigned && (!m.positioned[id] || ends.unfinished[id]) {
				return false
			}
			hasPartitions = hasPartitions || isAssigned
		}
	}
	return m.joined && (hasPartitions || time.Since(m.changed) >= pollTimeout)
}
