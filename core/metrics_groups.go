package core

import (
	"cmp"

	"barnabas/core/internal/knob"
	"barnabas/core/task"
)

// GroupTopicMetrics sums a group's lag over all partitions of a topic for which it has offsets.
type GroupTopicMetrics struct {
	Group, Topic string
	Lag          int64
	Expired      int64 // offsets between the committed offsets and the log start offsets
	Unknown      int   // partitions that the sums lack, because no leader has supplied their offsets
}

// addGroupLags adds the lag of the groups that this broker coordinates.
//
// It scans the committed offsets twice instead of copying them. The second scan follows the lookup
// of the log offsets, so a record that is consumed and deleted in between does not count as expired.
func (m *Metrics) addGroupLags(t *task.Task, b *Broker) {
	logs := logRanges{broker: b, ranges: make(map[topicPartition]logRange)}
	b.scanGroupOffsets(t, func(_ string, at topicPartition, _ int64) { logs.want(at) })
	logs.queryLeaders(t)

	worst := worstRows[GroupMetrics]{compare: func(a, b GroupMetrics) int { return cmp.Compare(a.Lag, b.Lag) }}
	var sum *GroupTopicMetrics
	b.scanGroupOffsets(t, func(group string, at topicPartition, committed int64) {
		if sum == nil || sum.Group != group || sum.Topic != at.topic {
			m.ByGroupTopic = append(m.ByGroupTopic, GroupTopicMetrics{Group: group, Topic: at.topic})
			sum = &m.ByGroupTopic[len(m.ByGroupTopic)-1]
		}
		log := logs.ranges[at]
		if !log.hasStart || !log.hasEnd {
			sum.Unknown++
			return
		}
		lag := max(0, log.end-max(committed, log.start))
		sum.Lag += lag
		if committed >= 0 {
			sum.Expired += max(0, log.start-committed)
		}
		worst.add(GroupMetrics{group, at.topic, at.index, lag})
	})
	m.ByGroup = worst.finish(m)
}

// scanGroupOffsets visits the committed offsets of existing topics, by group and topic. It may span
// several steps (rule T2).
func (b *Broker) scanGroupOffsets(t *task.Task, visit func(group string, at topicPartition, committed int64)) {
	visited := 0
	//core:task ScanGroupOffsets calls it before it returns
	pause := func() {
		if visited >= knob.MetricsChunk.Of(b.env.Limits) {
			visited = 0
			t.Yield()
		}
		visited++
	}
	b.handlers.ScanGroupOffsets(pause, func(group, topic string, partition int32, offset int64) bool {
		visited++
		if b.image.Topics.At(topic) != nil {
			visit(group, topicPartition{topic, partition}, offset)
		}
		return true
	})
}
