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

// timestampCache remembers the timestamp of the first record at or after an offset.
type timestampCache struct {
	mu     sync.Mutex
	values map[recordID]int64
}

type recordID struct {
	topic     [16]byte
	partition partitionID
	offset    int64
}

func (c *timestampCache) get(id recordID) (timestamp int64, found bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	timestamp, found = c.values[id]
	return timestamp, found
}

func (c *timestampCache) put(id recordID, timestamp int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.values == nil || len(c.values) >= maxCachedTimestamps {
		c.values = make(map[recordID]int64)
	}
	c.values[id] = timestamp
}

// measureSeconds fills in the lag in seconds, and returns the number of fetches that it took.
func (c *console) measureSeconds(t *topology, s *groupLags) (fetches int) {
	began, bytes := time.Now(), 0
	for _, p := range s.laggingPartitions() {
		id := recordID{t.topic(p.Topic).id, p.id(), p.next}
		timestamp, found := c.timestamps.get(id)
		if !found && fetches < maxTimestampFetches && bytes < maxTimestampFetchBytes && time.Since(began) < maxTimestampFetchTime {
			fetches++
			first, err := c.findUnconsumed(t, p)
			switch bytes += first.fetchedBytes; {
			case err != nil:
				s.warnings.addf("lag in seconds: %v", err)
			case first.exists:
				timestamp, found = first.timestamp, true
				c.timestamps.put(id, timestamp)
			case first.offset >= p.End: // only transaction markers and aborted records remain
				timestamp, found = began.UnixMilli(), true
			}
		}
		if p.Seconds = -1; found && timestamp >= 0 {
			p.Seconds = float64(max(began.UnixMilli()-timestamp, 0)) / 1000
		}
	}
	for _, g := range s.groups {
		for i := range g.partitions {
			g.total.Seconds = max(g.total.Seconds, g.partitions[i].Seconds)
			g.total.IsSecondsPartial = g.total.IsSecondsPartial || g.partitions[i].Seconds < 0
		}
		if g.total.IsSecondsPartial && g.total.Seconds == 0 {
			g.total.Seconds = -1
		}
	}
	return fetches
}

// unconsumed is the result of a search for a partition's oldest unconsumed record.
type unconsumed struct {
	exists            bool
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
