package agreement

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"time"
)

// bounds are a leader's log start offset, last stable offset and high watermark.
type bounds struct{ start, stable, end int64 }

// source reads the replicas of one partition.
type source interface {
	// bounds returns the current bounds.
	bounds() (bounds, error)
	// read returns a chunk that ends above from. The replica must have reached the last bounds.
	read(broker int32, from int64) (chunk, error)
	// openTransactions returns the producer of each open transaction, by its first offset.
	openTransactions(broker int32) (map[int64]int64, error)
	// isCompacted reports whether cleanup.policy includes compact.
	isCompacted() (bool, error)
	// start returns a replica's log start offset.
	start(broker int32) (int64, error)
	// retention returns the topic's retention, with the broker's defaults.
	retention(broker int32) (retention, error)
	// pause gives the replicas time to catch up.
	pause(time.Duration)
}

// limits bound the memory of a comparison.
type limits struct {
	maxRecords  int // decoded at a time, per replica
	maxSuspects int
}

var defaultLimits = limits{maxRecords: 1 << 15, maxSuspects: 800_000}

// suspect is the newest known record of a key, which some replicas lack.
type suspect struct {
	offset      int64
	lacking     uint64 // see comparison.bit
	isTombstone bool
}

// maxReplicas is the number of bits in suspect.lacking.
const maxReplicas = 64

// comparison compares the replicas of one partition.
type comparison struct {
	limits
	source  source
	brokers []int32 // the leader is first

	cleanEnd        int64 // the highest of any replica
	hasTransactions bool
	suspects        map[keyHash]suspect
	// The current pass tracks the keys whose hash has these bits outside hashMask.
	hashPrefix, hashMask uint64
}

// run returns the number of offsets that it compared on all replicas, and the number of the others.
// The error is a *Difference if the replicas disagree.
func (c *comparison) run() (compared, skipped int64, err error) {
	b, err := c.source.bounds()
	if err != nil {
		return 0, 0, err
	}
	if skipped, err = c.compareStable(b); err != nil {
		return 0, 0, err
	}
	skippedUnstable, err := c.scan(b.stable, b.end, c.visitUnstable)
	if err == nil && c.hasTransactions {
		err = c.compareOpenTransactions(b)
	}
	if err == nil {
		err = c.compareStarts(b.start)
	}
	skipped += skippedUnstable
	return b.end - b.start - skipped, skipped, err
}

// compareStable compares the offsets whose transactions have ended, in one pass per range of hashes.
func (c *comparison) compareStable(b bounds) (skipped int64, err error) {
	c.suspects, c.hashMask = make(map[keyHash]suspect), math.MaxUint64
	for {
		skipped, err = c.scan(b.start, b.stable, c.visitStable)
		if err == nil && len(c.suspects) > 0 {
			err = c.confirmSuspects(b)
		}
		clear(c.suspects)
		if err != nil || c.hashPrefix|c.hashMask == math.MaxUint64 {
			return skipped, err
		}
		c.hashPrefix += c.hashMask + 1
	}
}

func (c *comparison) bit(broker int32) uint64 { return 1 << slices.Index(c.brokers, broker) }

// compareRecords returns the record at an offset, and the replicas that may have compacted it away.
func (c *comparison) compareRecords(offset int64, row []cell) (r *summary, lacking uint64, err error) {
	for _, x := range row {
		switch {
		case x.record == nil:
			lacking |= c.bit(x.broker)
		case r == nil:
			r = x.record
		case *r != *x.record:
			return nil, 0, differenceAt(offset, row)
		}
	}
	// Below cleanEnd, the topic may have had another cleanup.policy.
	if lacking == 0 || r.isAborted || offset < c.cleanEnd {
		return r, lacking, nil
	}
	isCompacted, err := c.source.isCompacted()
	if err == nil && !isCompacted {
		err = differenceAt(offset, row)
	}
	return r, lacking, err
}

func (c *comparison) visitStable(offset int64, row []cell) error {
	r, lacking, err := c.compareRecords(offset, row)
	switch {
	case err != nil:
		return err
	case r.isAborted, r.keyBytes < 0: // compaction removes these regardless of later records
	case lacking == 0:
		delete(c.suspects, r.key)
	case c.isTracked(r.key):
		c.suspects[r.key] = suspect{offset, lacking, r.isTombstone}
	}
	for len(c.suspects) > c.maxSuspects {
		c.hashMask >>= 1
		maps.DeleteFunc(c.suspects, func(key keyHash, _ suspect) bool { return !c.isTracked(key) })
	}
	return nil
}

func (c *comparison) isTracked(key keyHash) bool { return key[0]&^c.hashMask == c.hashPrefix }

// visitUnstable ignores outcomes, because a marker may arrive between the reads of two replicas.
func (c *comparison) visitUnstable(offset int64, row []cell) error {
	for _, x := range row {
		if x.record != nil {
			x.record.isAborted = false
		}
	}
	_, _, err := c.compareRecords(offset, row)
	return err
}

// confirmSuspects takes the two steps that the package comment describes.
func (c *comparison) confirmSuspects(b bounds) error {
	current, err := c.source.bounds()
	if err != nil {
		return err
	}
	if _, err = c.scan(b.stable, current.stable, c.clearSuspect); err != nil {
		return err
	}
	from, end := b.stable, b.start
	for _, s := range c.suspects {
		from, end = min(from, s.offset), max(end, s.offset+1)
		if s.isTombstone {
			from = b.start
		}
	}
	_, err = c.scan(max(from, current.start), end, c.confirmSuspect)
	return err
}

func (c *comparison) clearSuspect(_ int64, row []cell) error {
	for _, x := range row {
		if x.record.isServed() && x.record.keyBytes >= 0 {
			delete(c.suspects, x.record.key)
		}
	}
	return nil
}

func (c *comparison) confirmSuspect(offset int64, row []cell) error {
	for _, x := range row {
		if !x.record.isServed() || x.record.keyBytes < 0 || x.record.isTombstone {
			continue
		}
		s, isSuspect := c.suspects[x.record.key]
		switch {
		case !isSuspect:
		case offset == s.offset && slices.ContainsFunc(row, func(x cell) bool { return x.record == nil }):
			return differenceAt(offset, row)
		case offset < s.offset && s.isTombstone && s.lacking&c.bit(x.broker) != 0:
			lacks := fmt.Sprintf("no tombstone for offset %d (%s)", offset, x.record.describe())
			return c.split(s.offset, s.lacking, lacks, "tombstone")
		}
	}
	return nil
}

// split returns a difference between a set of replicas and the others.
func (c *comparison) split(offset int64, set uint64, inside, outside string) *Difference {
	d := &Difference{Offset: offset}
	for _, broker := range c.brokers {
		if set&c.bit(broker) != 0 {
			d.add(broker, inside)
		} else {
			d.add(broker, outside)
		}
	}
	return d
}
