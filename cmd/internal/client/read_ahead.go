package client

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/internal/batches"
	"barnabas/core/record"
)

// maxReadAheadPartitions bounds the rows that a request wastes if its first partition fills it.
const maxReadAheadPartitions = 100

// fetchStart is the place at which a fetch begins.
type fetchStart struct {
	partition int32
	offset    int64
}

// readAhead saves round trips when the partitions of a topic are scanned one after another: the first
// fetch of a scan also fetches for the next scans, in the bytes that it leaves unused. A scan for
// which that yields an error or no batch sends its own request. A nil *readAhead does nothing.
type readAhead struct {
	pending []fetchStart // of the scans that have not begun, in their order
	fetched map[fetchStart]batches.Fetched
}

// take returns and forgets what was fetched for a scan.
func (r *readAhead) take(start fetchStart) (f batches.Fetched, isFetched bool) {
	if r == nil {
		return f, false
	}
	if f, isFetched = r.fetched[start]; isFetched {
		delete(r.fetched, start)
		r.begin(start)
	}
	return f, isFetched
}

// begin reports whether start is the first fetch of the next scan, and if so moves past that scan.
func (r *readAhead) begin(start fetchStart) bool {
	isNext := len(r.pending) > 0 && r.pending[0] == start
	if isNext {
		r.pending = r.pending[1:]
	}
	return isNext
}

// after returns the fetches that can share a request with start.
func (r *readAhead) after(start fetchStart, topic kadm.TopicDetail) []fetchStart {
	if r == nil || !r.begin(start) {
		return nil
	}
	next := slices.Clone(r.pending[:min(len(r.pending), maxReadAheadPartitions)])
	return slices.DeleteFunc(next, func(other fetchStart) bool {
		_, isFetched := r.fetched[other]
		hasSameLeader := topic.Partitions[other.partition].Leader == topic.Partitions[start.partition].Leader
		return isFetched || !hasSameLeader || other.partition == start.partition
	})
}

// keep stores a response, unless the size limit has left it without a complete batch.
func (r *readAhead) keep(partition int32, f batches.Fetched) {
	if _, err := record.ParseHeader(f.Batches); r == nil || err != nil {
		return
	}
	if r.fetched == nil {
		r.fetched = make(map[fetchStart]batches.Fetched)
	}
	r.fetched[fetchStart{partition, f.Offset}] = f
}
