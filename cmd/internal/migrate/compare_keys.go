package migrate

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
)

// defaultMaxKeys bounds the keys in memory for one partition.
const defaultMaxKeys = 500_000

// latest is the latest record of a key in each cluster. An offset of -1 means that there is none.
type latest struct{ source, target entry }

// latestOf returns the entry of a key, and adds it if there is none.
func latestOf(all map[digest]*latest, key digest) *latest {
	l := all[key]
	if l == nil {
		l = &latest{entry{offset: -1}, entry{offset: -1}}
		all[key] = l
	}
	return l
}

// keyComparison is the result of compareKeys.
type keyComparison struct {
	comparison
	older       int  // keys that only the target still has
	isReordered bool // the latest records of two keys are in different orders

	// Deletions explain keys that only the source has, or keys that only the target has, but not both.
	sourceStartsFirst, targetStartsFirst bool
}

// compareKeys compares the latest record of each key. It reads each log once. More than maxKeys keys go
// to a temporary file, and are compared in passes over ranges of their hashes.
func (p *partition) compareKeys(c *keyComparison, maxKeys int) error {
	return p.retryAfterDeletion(func() error {
		*c = keyComparison{}
		for _, at := range p.positions {
			at.limit = p.target.End
		}
		var spilled spill
		defer spilled.close()
		all, err := p.readLatest(&spilled, maxKeys)
		if err != nil {
			return err
		}
		// The hashes are uniform, so each range has about the same number of keys.
		passes := uint64(spilled.keys)/uint64(maxKeys) + 1
		for pass := uint64(1); pass <= passes && c.difference == ""; pass++ {
			last := math.MaxUint64 - (passes-pass)*(math.MaxUint64/passes)
			if err := spilled.readUpTo(last, all); err != nil {
				return err
			}
			if err := p.compareLatest(c, slices.SortedFunc(maps.Values(all), (*latest).compare)); err != nil {
				return err
			}
			clear(all)
		}
		return nil
	})
}

// readLatest reads both logs. It returns all keys, or else none and leaves them in the spill.
func (p *partition) readLatest(spilled *spill, maxKeys int) (map[digest]*latest, error) {
	all := make(map[digest]*latest)
	for _, log := range []*partitionLog{&p.source, &p.target} {
		c := log.from(0)
		for r, ok := c.next(); ok; r, ok = c.next() {
			if len(all) == maxKeys && all[r.key] == nil {
				if err := spilled.write(all); err != nil {
					return nil, err
				}
				clear(all)
			}
			if l := latestOf(all, r.key); log == &p.source {
				l.source = r
			} else {
				l.target = r
			}
		}
		if c.err != nil {
			return nil, c.err
		}
	}
	if spilled.keys == 0 {
		return all, nil
	}
	return make(map[digest]*latest), spilled.write(all)
}

// compareLatest compares the keys of one pass, which are sorted by offset, and lowers the limits of
// the groups that have yet to read them.
func (p *partition) compareLatest(c *keyComparison, all []*latest) error {
	var onlySource, onlyTarget *latest                                          // the last key that only this cluster has
	firstSource, firstTarget, previous := p.source.End, p.target.End, int64(-1) // of keys that both have
	for _, l := range all {
		switch {
		case l.source.offset >= 0 && l.target.offset >= 0:
			c.records++
			if !p.isCopy(l.source, l.target) {
				c.difference = l.describe()
				return nil
			}
			for _, at := range p.positions {
				if at.source <= l.source.offset {
					at.limit = min(at.limit, l.target.offset)
				}
			}
			firstSource, firstTarget = min(firstSource, l.source.offset), min(firstTarget, l.target.offset)
			c.isReordered, previous = c.isReordered || l.target.offset < previous, l.target.offset
		case l.source.isTombstone && isOlder(l.source.timestamp, p.policy.tombstoneRetentionMs):
			c.records++
		case l.target.isTombstone:
		case l.source.offset >= 0:
			onlySource = l
			c.expired.add(l.source)
		default:
			onlyTarget = l
			c.older++
		}
	}
	c.sourceStartsFirst = c.sourceStartsFirst || onlySource != nil
	c.targetStartsFirst = c.targetStartsFirst || onlyTarget != nil
	if c.sourceStartsFirst && c.targetStartsFirst {
		c.difference = cmp.Or(onlySource, onlyTarget).describe()
		return nil
	}
	// A cluster deletes only from the start of its log, and at least one offset for each key.
	if onlyTarget != nil {
		isDeleted := p.policy.sourceDeletes && int64(c.older) <= p.source.Start && onlyTarget.target.offset < firstTarget
		if !isDeleted {
			c.difference = onlyTarget.describe()
			return nil
		}
	}
	if onlySource == nil {
		return nil
	}
	var err error
	c.expired.cause, err = p.causeOf(c.expired)
	hasExpired := c.expired.cause != ""
	if hasExpired {
		hasExpired, err = p.precedesTarget(onlySource.source.offset, firstSource)
	}
	if !hasExpired {
		c.difference = onlySource.describe()
	}
	return err
}

// precedesTarget reports whether a source offset is before all records of the target, which has the
// one at the source offset shared. Its first record may be an earlier one that was superseded.
func (p *partition) precedesTarget(offset, shared int64) (bool, error) {
	source, target := p.source.from(0), p.target.from(0)
	start := shared
	if first, hasTarget := target.peek(); hasTarget {
		for r, ok := source.next(); ok && r.offset <= shared; r, ok = source.next() {
			if p.isCopy(r, first) {
				start = r.offset
			}
		}
	}
	return offset < start, cmp.Or(source.err, target.err)
}

func (l *latest) compare(other *latest) int {
	return cmp.Or(cmp.Compare(l.source.offset, other.source.offset), cmp.Compare(l.target.offset, other.target.offset))
}

func (l *latest) describe() string {
	switch {
	case l.target.offset < 0:
		return fmt.Sprintf("the target lacks the key at source offset %d", l.source.offset)
	case l.source.offset < 0:
		return fmt.Sprintf("the source lacks the key at target offset %d", l.target.offset)
	}
	return fmt.Sprintf("the latest record of a key differs: source offset %d, target offset %d", l.source.offset, l.target.offset)
}
