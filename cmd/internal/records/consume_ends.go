package records

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/client"
)

const (
	// exitPollTimeout is how soon a command that ends by itself notices that it has.
	exitPollTimeout = 50 * time.Millisecond
	// Such a command looks for a gap when no record has arrived for a while. That delay doubles with
	// each check that finds none, because the checks count against a throttled consumer's quota.
	minGapCheckDelay, maxGapCheckDelay = 200 * time.Millisecond, 8 * time.Second
	// gapFetchTimeout bounds the search for the end of one gap. The next check continues it.
	gapFetchTimeout = 10 * time.Second
)

type partitionID struct {
	topic     string
	partition int32
}

// endTracker decides when a command with --exit has read its selection. The last offset of a range
// need not have a record, so the consumer alone cannot tell.
type endTracker struct {
	// unread has what is left of each selected range.
	unread     map[partitionID]*client.OffsetRange
	unfinished map[partitionID]bool // the ranges that are not empty
	overrun    map[partitionID]bool // fetched beyond the end, and not paused yet

	checkDelay time.Duration
	lastCheck  time.Time
}

func newEndTracker(ranges client.OffsetRanges) *endTracker {
	e := &endTracker{
		unread: map[partitionID]*client.OffsetRange{}, unfinished: map[partitionID]bool{}, overrun: map[partitionID]bool{},
		checkDelay: minGapCheckDelay,
	}
	for topic, partitions := range ranges {
		for n, r := range partitions {
			e.unread[partitionID{topic, n}] = &r
			e.seek(partitionID{topic, n}, r.Start)
		}
	}
	return e
}

// seek sets the next offset of a selected partition.
func (e *endTracker) seek(id partitionID, offset int64) {
	r := e.unread[id]
	r.Start = offset
	if r.Start < r.End {
		e.unfinished[id] = true
	} else {
		delete(e.unfinished, id)
	}
}

// admit moves past a polled record, and reports whether it is in the selection.
func (e *endTracker) admit(record *kgo.Record) bool {
	id := partitionID{record.Topic, record.Partition}
	r := e.unread[id]
	if r != nil {
		r.Start = max(r.Start, record.Offset+1)
	}
	if r != nil && r.Start >= r.End {
		delete(e.unfinished, id)
	}
	if r == nil || record.Offset >= r.End {
		e.overrun[id] = true
		return false
	}
	return true
}

// isFinishedBy reports whether nothing is left of a partition's range after the polled records.
func (e *endTracker) isFinishedBy(polled kgo.Fetches, id partitionID) bool {
	r := e.unread[id]
	if r == nil {
		return false
	}
	next := r.Start
	polled.EachPartition(func(p kgo.FetchTopicPartition) {
		if n := len(p.Records); n > 0 && id == (partitionID{p.Topic, p.Partition}) {
			next = p.Records[n-1].Offset + 1
		}
	})
	return next >= r.End
}

// unfinishedTopics returns the sorted names of the topics with unread offsets.
func (e *endTracker) unfinishedTopics() []string {
	topics := make(map[string]bool)
	for id := range e.unfinished {
		topics[id.topic] = true
	}
	return slices.Sorted(maps.Keys(topics))
}

// updateEnds follows each poll. It pauses the partitions that are past their ends. If no record has
// arrived for a while, it also finishes those that have only a gap left.
func (c *consumer) updateEnds() {
	e := c.ends
	if len(e.overrun) > 0 {
		paused := make(map[string][]int32)
		for id := range e.overrun {
			paused[id.topic] = append(paused[id.topic], id.partition)
		}
		c.session.PauseFetchPartitions(paused)
		clear(e.overrun)
	}
	if min(c.idle, time.Since(e.lastCheck)) < e.checkDelay || c.unreachableLeader() != nil {
		return
	}
	started, hasAdvanced, isBlocked := time.Now(), false, false
	for id := range e.unfinished {
		if !c.assignment.isReading(id) {
			continue
		}
		r := *e.unread[id]
		next := c.selection.SkipGap(c.session, id.topic, id.partition, r, gapFetchTimeout)
		e.seek(id, next)
		hasAdvanced = hasAdvanced || next > r.Start
		isBlocked = next < r.End // records are on their way, or the leader is unavailable
		if isBlocked {
			break
		}
	}
	c.idle += time.Since(started)
	e.lastCheck = time.Now()
	if hasAdvanced {
		c.idle = 0
	} else if isBlocked {
		e.checkDelay = min(2*e.checkDelay, maxGapCheckDelay)
	}
}

// reportOpenTransactions names the partitions in which an open transaction hides selected offsets.
// It reports each one once.
func (c *consumer) reportOpenTransactions() {
	const maxLines = 10
	var ids []partitionID
	for topic, partitions := range c.undecided {
		for n := range partitions {
			if id := (partitionID{topic, n}); c.assignment.isReading(id) {
				ids = append(ids, id)
			}
		}
	}
	slices.SortFunc(ids, func(a, b partitionID) int {
		return cmp.Or(cmp.Compare(a.topic, b.topic), cmp.Compare(a.partition, b.partition))
	})
	for i, id := range ids {
		r := c.undecided[id.topic][id.partition]
		delete(c.undecided[id.topic], id.partition)
		if i < maxLines {
			c.notify("%s[%d]: offsets %d to %d were not read, because a transaction is open; see barnabas transaction describe %[1]s:%[2]d",
				id.topic, id.partition, r.Start, r.End-1)
		}
	}
	if len(ids) > maxLines {
		c.notify("more partitions with open transactions: %d", len(ids)-maxLines)
	}
}
