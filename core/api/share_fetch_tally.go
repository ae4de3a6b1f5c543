package api

import (
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
)

// shareTally is the fetchTally of a share fetch. An append wakes all parked members of a group,
// and those that find nothing to acquire check only that partition.
type shareTally struct {
	partitions  map[*sharePartition]*talliedShare
	metadataEnd record.Offset // the end offset of the metadata image when the scan began
}

// talliedShare is one partition of a shareTally.
type talliedShare struct {
	count       storage.ByteCount
	bytesMax    int  // the partition's size limit in the last read
	windowBytes *int // the sum for the partition's window, to which MinBytes applies
	watcher     *replica.Watcher
}

// resetTally starts a tally for the next scan if enough scans have found too little.
func (f *shareFetchOp) resetTally() {
	if f.scanCount >= readsBeforeTally {
		f.tally = &shareTally{partitions: make(map[*sharePartition]*talliedShare), metadataEnd: f.handlers.image().End}
	}
}

// recordRead records the result of reading one partition.
func (y *shareTally) recordRead(read *shareRead, bytesMax int, windowBytes *int) {
	if y == nil || read.partition.shared == nil {
		return
	}
	one := &talliedShare{bytesMax: bytesMax, windowBytes: windowBytes}
	if read.slice != nil {
		one.count = storage.ByteCount{From: read.from, End: read.slice.End, Bytes: read.slice.Bytes}
	}
	y.at(read.partition.shared).stopWatching()
	y.partitions[read.partition.shared] = one
}

// at returns the tally of a partition, or nil.
func (y *shareTally) at(q *sharePartition) *talliedShare {
	if y == nil {
		return nil
	}
	return y.partitions[q]
}

// watch makes changes of the partition's log update the tally, until one of them retries the fetch.
func (one *talliedShare) watch(f *shareFetchOp, q *sharePartition) {
	one.watcher = &replica.Watcher{Notify: func() {
		if f.staysParked(q) {
			q.partition.Watch(one.watcher)
		} else {
			f.retry()
		}
	}}
	q.partition.Watch(one.watcher)
}

func (one *talliedShare) stopWatching() {
	if one != nil {
		one.watcher.Cancel()
	}
}

// staysParked counts a partition that has changed, and reports whether a scan would still find no
// reason to respond.
func (f *shareFetchOp) staysParked(q *sharePartition) bool {
	h, one := f.handlers, f.tally.at(q)
	if one == nil || q.isClosed || f.request.Closed() || f.session.isClosed || h.env.Loop.Now() >= f.deadline ||
		h.image().End != f.tally.metadataEnd {
		return false
	}
	quotaBytes, wait := h.fetchAllowance(f.request)
	if wait > 0 {
		return false
	}
	if !q.isReady() {
		return true // loading the state wakes the fetch
	}
	q.followLogStart()
	at, limit := f.nextRange(q)
	*one.windowBytes -= one.count.Bytes
	if at != one.count.From || at >= limit {
		one.count = storage.ByteCount{From: at, End: at}
	}
	isCounted := q.partition.Log.CountBytes(&one.count, limit, one.bytesMax)
	*one.windowBytes += one.count.Bytes
	q.onStateChanged()
	return isCounted && !f.hasMinBytes(*one.windowBytes, quotaBytes)
}
