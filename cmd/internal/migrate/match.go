package migrate

import (
	"cmp"
	"fmt"
	"slices"
)

// match is the result of a search for the source's records, in order, in the target.
type match struct {
	records          int64 // that were found
	leading, surplus int   // the target's other records, before and after the first copy
	first, end       int64 // the target offsets of the first copy, and after the last copy
	missing          int64 // the source offset of the first record that was not found, or -1
	unexpected       int64 // the target offset at which a surplusRule ended the search, or -1

	firstOriginal, lastOriginal entry   // of the records that were found
	limits                      []int64 // the limit of each of the partition's positions
}

func (m match) isComplete() bool { return m.missing < 0 && m.unexpected < 0 }

// surplusRule reports whether a record may lie between the copies. The source's records before the
// offset next have been found.
type surplusRule func(r entry, next int64) (bool, error)

func anySurplus(entry, int64) (bool, error) { return true, nil }
func noSurplus(entry, int64) (bool, error)  { return false, nil }

// match takes the earliest copy of each record, so under anySurplus it is complete if and only if
// the source's records are a subsequence of the target's.
func (p *partition) match(source, target *cursor, isAllowed surplusRule) (match, error) {
	m := match{first: p.target.End, missing: -1, unexpected: -1}
	m.limits = slices.Repeat([]int64{p.target.End}, len(p.positions))
	for reached := 0; ; {
		want, hasSource := source.peek()
		got, hasTarget := target.next()
		if err := cmp.Or(source.err, target.err); err != nil {
			return m, err
		}
		if !hasSource {
			want.offset = p.source.End
		}
		switch {
		case !hasTarget && hasSource:
			m.missing = want.offset
			return m, nil
		case !hasTarget:
			return m, nil
		case hasSource && p.isCopy(want, got):
			for ; reached < len(p.positions) && p.positions[reached].source <= want.offset; reached++ {
				m.limits[reached] = got.offset
			}
			if m.records == 0 {
				m.firstOriginal = want
			}
			m.lastOriginal = want
			m.records, m.first, m.end = m.records+1, min(m.first, got.offset), got.offset+1
			source.next()
		case m.records == 0:
			m.leading++
		default:
			if ok, err := isAllowed(got, want.offset); !ok {
				m.unexpected = got.offset
				return m, err
			}
			m.surplus++
		}
	}
}

// adopt makes a match the result of the comparison, and the basis for checking the groups.
func (p *partition) adopt(c *comparison, m match) {
	c.records, c.firstCopy = m.records, m.first
	for i, at := range p.positions {
		at.limit = m.limits[i]
	}
}

// onlyDuplicates returns a rule that allows repetitions of the records found from start on.
// MirrorMaker writes them when it resumes from its last committed offset after a failure.
func (p *partition) onlyDuplicates(start int64) surplusRule {
	var repeated *cursor // at the record that a run of duplicates repeats next
	return func(r entry, next int64) (_ bool, err error) {
		if repeated != nil {
			earlier, ok := repeated.next()
			if ok && earlier.offset < next && p.isCopy(earlier, r) {
				return true, nil
			}
		}
		repeated, err = p.searchBackward(&p.source, max(start, p.source.Start), next, r)
		return repeated != nil && err == nil, err
	}
}

// firstSearchOffsets is the size of the first range that searchBackward reads.
const firstSearchOffsets = 1 << 12

// searchBackward returns a cursor just after a record in a log's range that equals r, or nil. It
// reads growing ranges, so that no limit on memory limits the length of a run of duplicates.
func (p *partition) searchBackward(log *partitionLog, start, end int64, r entry) (*cursor, error) {
	for size := int64(firstSearchOffsets); end > start; end, size = end-size, 2*size {
		c := log.from(max(start, end-size))
		c.skipTo(func(earlier entry) bool { return earlier.offset >= end || p.isCopy(earlier, r) })
		if earlier, ok := c.next(); c.err != nil || ok && earlier.offset < end {
			return c, c.err
		}
	}
	return nil, nil
}

// describeMissing describes the first record that a match has not found.
func (p *partition) describeMissing(m match) (string, error) {
	source, target := p.source.from(m.missing), p.target.from(m.end)
	got, hasTarget := target.peek()
	if !hasTarget && m.surplus == 0 {
		return fmt.Sprintf("the target lacks the source's last records, from offset %d on", m.missing), target.err
	}
	if hasTarget {
		n, found := source.skipTo(func(r entry) bool { return p.isCopy(r, got) })
		if found {
			return fmt.Sprintf("records are missing or out of order before target offset %d: %d, from source offset %d on",
				got.offset, n, m.missing), nil
		}
	}
	return fmt.Sprintf("records are missing, changed or out of order, from source offset %d on", m.missing),
		cmp.Or(source.err, target.err)
}
