package api

import (
	"math"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
)

// A fetch may be woken thousands of times before it has MinBytes, and a read_committed fetch is
// woken by appends that it cannot see yet. Building the response each time would take quadratic
// time. Instead, a wakeup checks only the partitions that changed, and adds the sizes of their new
// batches to a tally. The tally only decides when to read again: every response comes from a read
// of all partitions.

// readsBeforeTally is how often a fetch parks before it keeps a tally. Most fetches complete at
// their first wakeup, and would not use it.
const readsBeforeTally = 2

// fetchTally holds what the last read of a parked fetch found, and what has arrived since.
type fetchTally struct {
	fetch       *fetchOp
	partitions  []talliedPartition
	bySession   map[*cachedPartition]int // indexes partitions, for an incremental fetch
	changed     []int                    // indexes of the partitions to count again
	current     int                      // index of the partition that is being read or counted
	watchers    replica.WatcherGroup     // for a full fetch; a session has its own
	metadataEnd record.Offset            // the end offset of the metadata image when the read began
	isUsable    bool                     // the read is complete, and only appends can add to it
}

// talliedPartition is one partition of a fetchTally.
type talliedPartition struct {
	topic     *protocol.FetchTopic
	requested *protocol.FetchPartition
	cached    *cachedPartition // nil for a full fetch
	watcher   *replica.Watcher // nil for an incremental fetch
	count     storage.ByteCount
	isFull    bool // its first batch exceeds a size limit, so appends add nothing
	isChanged bool
}

// resetTally discards the tally, and starts one for the next read if the fetch has parked often
// enough.
func (f *fetchOp) resetTally() {
	f.dropTally()
	if f.parkCount >= readsBeforeTally {
		f.tally = &fetchTally{fetch: f, metadataEnd: f.handlers.image().End}
		if f.context.incremental {
			f.tally.bySession = make(map[*cachedPartition]int)
		}
	}
}

// dropTally also clears the tally, because idle partitions keep its canceled watchers.
func (f *fetchOp) dropTally() {
	if f.tally != nil {
		*f.tally = fetchTally{}
		f.tally.watchers.Cancel()
		f.tally = nil
	}
}

// add returns the index of a partition, and adds the partition unless its session has done so.
func (y *fetchTally) add(topic *protocol.FetchTopic, requested *protocol.FetchPartition, cached *cachedPartition) int {
	if i, ok := y.bySession[cached]; ok {
		return i
	}
	if cached != nil {
		y.bySession[cached] = len(y.partitions)
	}
	offset := record.Offset(requested.FetchOffset)
	y.partitions = append(y.partitions, talliedPartition{
		topic: topic, requested: requested, cached: cached, count: storage.ByteCount{From: offset, End: offset},
	})
	return len(y.partitions) - 1
}

// recordRead records the result of reading the current partition. bytesMax was the size limit.
func (y *fetchTally) recordRead(slice *storage.Slice, bytesMax int) {
	if y == nil {
		return
	}
	one, f := &y.partitions[y.current], y.fetch
	if slice.Bytes > 0 {
		one.count.End, one.count.Bytes = slice.End, slice.Bytes
	} else {
		one.isFull = slice.More && bytesMax < f.quotaBytes-f.found.bytes // unlike the other limits, a quota grows
	}
}

// watch makes the next change of the current partition wake a full fetch.
func (y *fetchTally) watch(p *replica.Partition) {
	i := y.current
	one := &y.partitions[i]
	one.watcher.Cancel() // a follower's watcher is on two lists, and only one has notified it
	one.watcher = &replica.Watcher{Of: &y.watchers, Notify: func() {
		y.markChanged(i)
		y.fetch.wake()
	}}
	y.fetch.watch(p, one.watcher)
}

func (y *fetchTally) markChanged(i int) {
	if one := &y.partitions[i]; !one.isChanged {
		one.isChanged = true
		y.changed = append(y.changed, i)
	}
}

// markSessionChanged is markChanged for any partition of the session. The last read covered only
// the dirty ones.
func (y *fetchTally) markSessionChanged(p *cachedPartition) {
	if y == nil || p.isRemoved {
		return
	}
	i, ok := y.bySession[p]
	if !ok {
		i = y.add(&protocol.FetchTopic{Topic: p.key.topic, TopicId: p.key.topicID}, &p.request, p)
	}
	y.markChanged(i)
}

// staysParked counts the changed partitions, and reports whether a read would still find no reason
// to respond. A metadata change requires a read, because it may affect any partition.
func (f *fetchOp) staysParked() bool {
	h, y := f.handlers, f.tally
	if y == nil || !y.isUsable {
		return false
	}
	y.isUsable = false
	if f.request.Closed() || h.env.Loop.Now() >= f.deadline || h.image().End != y.metadataEnd || f.updateQuota() > 0 {
		return false
	}
	f.state = fetchCounting
	for n := 0; n < len(y.changed) && !f.found.mustRespond; n++ {
		y.current = y.changed[n]
		one := &y.partitions[y.current]
		one.isChanged, f.sessionPartition = false, one.cached
		var row protocol.FetchPartitionData
		if err := f.readPartition(one.topic, one.requested, &row, 0); err != nil {
			f.found.mustRespond = true
		}
	}
	f.state, y.changed = fetchParked, y.changed[:0]
	y.isUsable = !f.found.mustRespond && f.found.bytes < f.minBytes()
	return y.isUsable
}

// countRecords adds the current partition's new batches below limit to the tally. If they exceed a
// size limit or cannot be counted, it sets mustRespond, which leaves the decision to a read.
func (f *fetchOp) countRecords(p *replica.Partition, limit record.Offset) {
	one := &f.tally.partitions[f.tally.current]
	if one.isFull || one.count.From >= limit {
		return
	}
	allowance := math.MaxInt
	if f.isFollower() {
		allowance = f.replicationAllowance(p)
	}
	if allowance == 0 {
		return
	}
	f.found.bytes -= one.count.Bytes
	if !p.Log.CountBytes(&one.count, limit, min(f.maxBytes()-f.found.bytes, int(one.requested.PartitionMaxBytes), allowance)) {
		f.found.mustRespond = true
	}
	f.found.bytes += one.count.Bytes
}
