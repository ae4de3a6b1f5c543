package migrate

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"math"
)

// defaultMaxKeys bounds the keys in memory for one partition.
const defaultMaxKeys = 500_000

// latest is the latest record of a key in each cluster. An offset of -1 means that there is none.
type latest struct{ source, target entry }

// keyRange is a range of key hashes, including both ends.
type keyRange struct{ first, last uint64 }

func (r keyRange) has(key digest) bool {
	hash := binary.BigEndian.Uint64(key[:])
	return r.first <= hash && hash <= r.last
}

// compareKeys compares a compacted partition. The two clusters compact at different times, so only
// the latest record of each key must match. Each pass over the logs covers a range of key hashes
// that has at most maxKeys keys.
func (p *partition) compareKeys(c *comparison, maxKeys int) error {
	for keys := (keyRange{0, math.MaxUint64}); ; {
		all, err := p.readLatest(&keys, maxKeys)
		if err != nil {
			return err
		}
		var differing *latest
		for _, l := range all {
			if !p.compareKey(c, l) && (differing == nil || l.isBefore(differing)) {
				differing = l
			}
		}
		if differing != nil {
			c.difference = differing.describe()
		}
		if differing != nil || keys.last == math.MaxUint64 {
			return nil
		}
		first := keys.last + 1
		keys = keyRange{first, first + min(keys.last-keys.first, math.MaxUint64-first)}
	}
}

// readLatest reads both logs. It narrows the range whenever that has too many keys.
func (p *partition) readLatest(keys *keyRange, maxKeys int) (map[digest]*latest, error) {
	all := make(map[digest]*latest)
	for _, log := range []*partitionLog{&p.source, &p.target} {
		c := log.from(0)
		for r, ok := c.next(); ok; r, ok = c.next() {
			if !keys.has(r.key) {
				continue
			}
			l := all[r.key]
			if l == nil {
				l = &latest{entry{offset: -1}, entry{offset: -1}}
				all[r.key] = l
			}
			if log == &p.source {
				l.source = r
			} else {
				l.target = r
			}
			for len(all) > maxKeys && keys.first < keys.last {
				keys.last = keys.first + (keys.last-keys.first)/2
				maps.DeleteFunc(all, func(key digest, _ *latest) bool { return !keys.has(key) })
			}
		}
		if c.err != nil {
			return nil, c.err
		}
	}
	return all, nil
}

// compareKey reports whether a key's records match, and lowers the limits of the groups that have
// yet to read it.
func (p *partition) compareKey(c *comparison, l *latest) bool {
	if l.source.offset >= 0 {
		c.records++
	}
	switch {
	case l.source.offset >= 0 && l.target.offset >= 0:
		for _, at := range p.positions {
			if at.source <= l.source.offset {
				at.limit = min(at.limit, l.target.offset)
			}
		}
		return p.isCopy(l.source, l.target)
	case l.source.isTombstone || l.target.isTombstone: // the other cluster has removed the tombstone
	case l.source.offset >= 0 && p.mayHaveExpired(l.source):
		c.expired++
	case l.target.offset >= 0 && p.policy.sourceDeletes && p.source.Start > 0:
		c.older++
	default:
		return false
	}
	return true
}

func (l *latest) isBefore(other *latest) bool {
	return cmp.Or(cmp.Compare(l.source.offset, other.source.offset), cmp.Compare(l.target.offset, other.target.offset)) < 0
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
