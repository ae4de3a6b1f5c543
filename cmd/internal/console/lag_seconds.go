package console

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"barnabas/cmd/internal/batches"
)

// The lag in seconds is the age of the oldest unconsumed record, which takes a fetch to find. One
// sample fetches only so much, and later samples continue where it stopped.
const (
	maxTimestampFetches    = 100
	maxTimestampFetchBytes = 4 << 20
	maxTimestampFetchTime  = 300 * time.Millisecond
	timestampFetchBytes    = 1 << 10   // a fetch returns the first batch even if it is larger
	gapFetchBytes          = 256 << 10 // the size of the fetches after one that returned no record
	maxGapFetches          = 3
	fetchWeight            = 100 // the cost of a fetch, in offsets
	maxCachedTimestamps    = 50_000
)

// timestampCache remembers the offset and the timestamp of the first record at or after an offset.
type timestampCache struct {
	mu     sync.Mutex
	values map[recordID]unconsumed
}

type recordID struct {
	topic     [16]byte
	partition partitionID
	offset    int64
}

func (c *timestampCache) get(id recordID) (first unconsumed, found bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	first, found = c.values[id]
	return first, found
}

func (c *timestampCache) put(id recordID, first unconsumed) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.values == nil || len(c.values) >= maxCachedTimestamps {
		c.values = make(map[recordID]unconsumed)
	}
	c.values[id] = first
}

// measureSeconds fills in the lag in seconds, and returns the number of fetches that it took.
func (c *console) measureSeconds(t *topology, s *groupLags) (fetches int) {
	began, bytes := time.Now(), 0
	for _, p := range s.laggingPartitions() {
		id := recordID{t.topic(p.Topic).id, p.id(), p.next}
		first, found := c.timestamps.get(id)
		if !found && fetches < maxTimestampFetches && bytes < maxTimestampFetchBytes && time.Since(began) < maxTimestampFetchTime {
			fetches++
			var err error
			first, err = c.findUnconsumed(t, p)
			switch bytes += first.fetchedBytes; {
			case err != nil:
				s.warnings.addf("lag in seconds: %v", err)
			case first.exists:
				found = true
				if !first.isUnstable { // it may yet be aborted
					c.timestamps.put(id, first)
				}
			case first.offset >= p.End: // only transaction markers and aborted records remain
				first.timestamp, found = began.UnixMilli(), true
			}
		}
		p.Seconds = -1
		if found && first.exists {
			p.next, p.Oldest = first.offset, max(first.timestamp, 0)
		}
		if found && first.timestamp >= 0 {
			p.Seconds = float64(max(began.UnixMilli()-first.timestamp, 0)) / 1000
		}
	}
	return fetches
}

// unconsumed is the result of a search for a partition's oldest unconsumed record.
type unconsumed struct {
	exists            bool
	isUnstable        bool  // the record is at the last stable offset
	offset, timestamp int64 // offset is where the search ended
	fetchedBytes      int
}

// findUnconsumed skips aborted records, before which a read_committed consumer's offset can remain
// although it has caught up. At an open transaction, or after maxGapFetches, any record counts.
func (c *console) findUnconsumed(t *topology, p *partitionLag) (u unconsumed, err error) {
	u.offset = p.next
	size, isReadCommitted := int32(timestampFetchBytes), true
	for n := 1; !u.exists && u.offset < p.End; n++ {
		f, err := c.fetch(t.leader(p.id()), p.id(), u.offset, size, isReadCommitted)
		if err != nil {
			return u, err
		}
		u.fetchedBytes += len(f.Batches)
		u.offset, err = f.scan(time.Now().Add(requestTimeout), func(r *batches.Record) bool {
			u.exists, u.timestamp = true, r.Timestamp
			return false
		})
		if err != nil || !isReadCommitted {
			return u, err
		}
		u.isUnstable = !u.exists && u.offset == f.Offset
		if isReadCommitted = u.offset > f.Offset && n < maxGapFetches; isReadCommitted {
			size = gapFetchBytes
		}
	}
	return u, nil
}

// laggingPartitions returns each group's partition with the most lag, then each group's second one,
// and so on, so that the fetches of one sample cover as many groups as possible.
func (s *groupLags) laggingPartitions() []*partitionLag {
	var byRank [][]*partitionLag
	for _, g := range s.groups {
		var lagging []*partitionLag
		for i := range g.partitions {
			if g.partitions[i].Records > 0 {
				lagging = append(lagging, &g.partitions[i])
			}
		}
		slices.SortStableFunc(lagging, func(a, b *partitionLag) int { return cmp.Compare(b.Records, a.Records) })
		for rank, p := range lagging {
			if rank == len(byRank) {
				byRank = append(byRank, nil)
			}
			byRank[rank] = append(byRank[rank], p)
		}
	}
	return slices.Concat(byRank...)
}
