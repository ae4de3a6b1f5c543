package core

import (
	"cmp"

	"barnabas/core/env"
	"barnabas/core/internal/backlog"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// GroupTopicMetrics sums a group's backlog over the partitions of a topic. For a share group, it
// covers the share partitions that this broker coordinates.
type GroupTopicMetrics struct {
	Group, Topic string
	Lag          int64
	Expired      int64 // offsets that were deleted unread, except those known to be no records
	Unknown      int   // partitions that the sums lack, because no leader has supplied their offsets
	End          int64 // the sum of the end offsets
	BeyondEnd    int   // partitions whose committed offset exceeds the end offset
	// WaitingSince is the start of the longest wait of records in a partition whose position has not
	// moved since, or 0.
	WaitingSince env.Timestamp
}

// addGroupLags adds the backlogs of the groups that this broker coordinates.
//
// It scans the positions twice instead of copying them. The second scan follows the lookup of the
// log offsets, so a record that is consumed and deleted in between does not count as expired.
func (m *Metrics) addGroupLags(t *task.Task, b *Broker) {
	sample, logs := b.backlogs.Begin(), newLogRanges(b)
	b.scanPositions(t, func(p backlog.Position) { logs.want(p, sample) })
	logs.query(t)

	worst := worstRows[GroupMetrics]{compare: func(a, b GroupMetrics) int { return cmp.Compare(a.Lag, b.Lag) }}
	indexes := make(map[[2]string]int) // in ByGroupTopic
	b.scanPositions(t, func(p backlog.Position) {
		i, exists := indexes[[2]string{p.Group, p.Topic}]
		if !exists {
			i = len(m.ByGroupTopic)
			indexes[[2]string{p.Group, p.Topic}] = i
			m.ByGroupTopic = append(m.ByGroupTopic, GroupTopicMetrics{Group: p.Group, Topic: p.Topic})
		}
		log := logs.of(p)
		unread := sample.Observe(p, log, int64(b.env.Clock.Wall()))
		m.ByGroupTopic[i].add(unread, log)
		switch {
		case p.Offset == backlog.NoOffset:
		case !log.IsKnown:
			m.ByGroupTopic[i].Unknown++
		case !p.IsShare:
			worst.add(GroupMetrics{p.Group, p.Topic, p.Partition, unread.Lag})
		}
	})
	sample.Finish()
	m.ByGroup = worst.finish(m)
}

func (sum *GroupTopicMetrics) add(unread backlog.Backlog, log backlog.Log) {
	sum.Lag += unread.Lag
	sum.Expired += unread.Expired
	sum.End += log.End
	if unread.IsBeyondEnd {
		sum.BeyondEnd++
	}
	if since := env.Timestamp(unread.WaitingSince); since != 0 {
		sum.WaitingSince = min(since, cmp.Or(sum.WaitingSince, since))
	}
}

// scanPositions visits the groups' positions in existing topics. It may span several steps (rule T2).
func (b *Broker) scanPositions(t *task.Task, visit func(backlog.Position)) {
	visited := 0
	//core:task ScanPositions calls it before it returns
	pause := func() {
		if visited >= b.env.Knobs.Of(simhook.KnobMetricsChunk) {
			visited = 0
			t.Yield()
		}
		visited++
	}
	b.handlers.ScanPositions(pause, func(p backlog.Position) {
		visited++
		if b.image.Topics.At(p.Topic) != nil {
			visit(p)
		}
	})
}
