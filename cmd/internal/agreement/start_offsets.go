package agreement

import (
	"fmt"
	"slices"
	"time"
)

const (
	// A follower has startPolls pauses of startPollInterval to take over its leader's log start offset.
	startPolls        = 30
	startPollInterval = 100 * time.Millisecond
	// maxClockSkew is how far the brokers' clocks may be ahead of this machine's.
	maxClockSkew = time.Minute
)

// retention is what a topic's configs allow its replicas to delete now.
type retention struct {
	expiredBefore int64 // a timestamp
	bytes         int64 // negative if the size is unlimited
}

// compareStarts compares the log start offsets, as the package comment describes. leaderStart is the
// leader's from before the scan, so that a later deletion does not prolong the wait.
func (c *comparison) compareStarts(leaderStart int64) error {
	starts := make([]int64, len(c.brokers))
	for i := 1; i < len(c.brokers); i++ {
		var err error
		if starts[i], err = c.awaitStart(c.brokers[i], leaderStart); err != nil {
			return err
		}
	}
	highest := slices.Max(starts)
	if highest <= leaderStart {
		return nil
	}
	kept, err := c.findRetained(highest)
	if kept != nil {
		// A follower of release 0.7 or earlier also counts records that are about to be committed.
		c.source.pause(startPolls * startPollInterval)
		kept, err = c.findRetained(highest)
	}
	if kept == nil {
		return err
	}
	d := &Difference{Offset: kept.offset}
	for i, broker := range c.brokers {
		if starts[i] > kept.offset {
			d.add(broker, fmt.Sprintf("no record, its log starts at offset %d", starts[i]))
		} else {
			d.add(broker, kept.describe())
		}
	}
	return d
}

// awaitStart returns a follower's log start offset, once that is at least the leader's.
func (c *comparison) awaitStart(broker int32, leaderStart int64) (int64, error) {
	for polls := 0; ; polls++ {
		start, err := c.source.start(broker)
		if err != nil || start >= leaderStart {
			return start, err
		}
		if polls == startPolls {
			return 0, fmt.Errorf("broker %d has not yet applied a deletion: its log starts at offset %d, and the leader's at %d",
				broker, start, leaderStart)
		}
		c.source.pause(startPollInterval)
	}
}

// findRetained returns the leader's first unexpired record below the offset, or nil if retention may
// delete all of its records there.
func (c *comparison) findRetained(below int64) (first *summary, err error) {
	b, err := c.source.bounds()
	if err != nil || b.start >= below {
		return nil, err
	}
	limits, err := c.source.retention(c.brokers[0])
	if err != nil {
		return nil, err
	}
	var r cursor
	var last int64
	for from, end := b.start, min(below, b.end); from < end; {
		if r.end <= from {
			if r.chunk, err = c.source.read(c.brokers[0], from); err != nil {
				return nil, err
			}
		}
		to := min(end, r.end)
		r.selectWindow(from, to)
		if from, err = r.decode(to, c.maxRecords); err != nil {
			return nil, fmt.Errorf("broker %d: %w", c.brokers[0], err)
		}
		for _, one := range r.records {
			if one.isAborted || one.timestamp < limits.expiredBefore {
				continue
			}
			if first == nil {
				first = &one
			}
			last = one.offset
		}
	}
	if first == nil || limits.bytes < 0 {
		return first, nil
	}
	isSpare, err := c.leaderHasBytes(last+1, b.end, limits.bytes)
	if isSpare || err != nil {
		return nil, err
	}
	return first, nil
}

// leaderHasBytes reports whether the leader's batches in [from, end) have at least the given size, or
// may have had it before the leader deleted or evicted some.
func (c *comparison) leaderHasBytes(from, end, bytes int64) (bool, error) {
	for from < end && bytes > 0 {
		next, err := c.source.read(c.brokers[0], from)
		if err != nil || next.batches == nil {
			return err == nil, err
		}
		from, bytes = next.end, bytes-int64(len(next.batches))
	}
	return bytes <= 0, nil
}
