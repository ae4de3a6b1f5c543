package migrate

import (
	"cmp"
	"fmt"
)

// compareSequences compares a partition that is not compacted. Each record of the target must be
// either the source's next record or a duplicate of an earlier record of the target, because
// MirrorMaker resumes from its last committed offset after a failure.
func (p *partition) compareSequences(c *comparison) error {
	source, target, err := p.align(c)
	if err != nil {
		return err
	}
	positions := p.positions
	var repeated *cursor // in the target, at the record that a run of duplicates repeats next
	for {
		want, hasSource := source.peek()
		got, hasTarget := target.next()
		if err := cmp.Or(source.err, target.err); err != nil {
			return err
		}
		switch {
		case !hasTarget && hasSource:
			c.difference = fmt.Sprintf("the target lacks the source's last records, from offset %d on", want.offset)
			return nil
		case !hasTarget:
			return nil
		case hasSource && p.isCopy(want, got):
			for ; len(positions) > 0 && positions[0].source <= want.offset; positions = positions[1:] {
				positions[0].limit = got.offset
			}
			source.next()
			c.records++
			continue
		}
		if repeated, err = p.findOriginal(got, repeated); err != nil {
			return err
		}
		if repeated == nil {
			c.difference = p.describeMismatch(source, got)
			return source.err
		}
		c.duplicates++
	}
}

// align returns cursors at the first record that both logs have. Retention and DeleteRecords move
// the start of each log independently.
func (p *partition) align(c *comparison) (source, target *cursor, err error) {
	source, target = p.source.from(0), p.target.from(0)
	first, hasSource := source.peek()
	firstCopy, hasTarget := target.peek()
	if err := cmp.Or(source.err, target.err); err != nil || hasSource && hasTarget && p.isCopy(first, firstCopy) {
		return source, target, err
	}
	if hasSource && p.mayHaveExpired(first) {
		ahead := p.source.from(0)
		n, _ := ahead.skipTo(func(r entry) bool { return hasTarget && p.isCopy(r, firstCopy) || !p.mayHaveExpired(r) })
		if r, more := ahead.peek(); ahead.err != nil || more == hasTarget && (!more || p.isCopy(r, firstCopy)) {
			c.expired = n
			return ahead, target, ahead.err
		}
	}
	if p.source.Start > 0 {
		ahead := p.target.from(0)
		n, found := ahead.skipTo(func(r entry) bool { return hasSource && p.isCopy(first, r) })
		if found || !hasSource || ahead.err != nil {
			c.older = n
			return source, ahead, ahead.err
		}
	}
	return source, target, nil
}

// firstSearchOffsets is the size of the first range that findOriginal searches.
const firstSearchOffsets = 1 << 12

// findOriginal returns a cursor just after an earlier record of the target that equals r, or nil.
// It tries the record at hint first, and then reads growing ranges backward, so that no limit on
// memory limits the length of a run of duplicates.
func (p *partition) findOriginal(r entry, hint *cursor) (*cursor, error) {
	if hint != nil {
		if earlier, ok := hint.next(); ok && earlier.offset < r.offset && p.isCopy(earlier, r) {
			return hint, nil
		}
	}
	for end, size := r.offset, int64(firstSearchOffsets); end > p.target.Start; end, size = end-size, 2*size {
		c := p.target.from(end - size)
		c.skipTo(func(earlier entry) bool { return earlier.offset >= end || p.isCopy(earlier, r) })
		if earlier, ok := c.next(); c.err != nil || ok && earlier.offset < end {
			return c, c.err
		}
	}
	return nil, nil
}

// describeMismatch describes a record of the target that is neither the source's next record nor a
// duplicate. It consumes the source.
func (p *partition) describeMismatch(source *cursor, got entry) string {
	unexpected := fmt.Sprintf("the target's record at offset %d is not among the source's committed records", got.offset)
	want, hasSource := source.peek()
	if !hasSource {
		return unexpected
	}
	if n, found := source.skipTo(func(r entry) bool { return p.isCopy(r, got) }); found {
		return fmt.Sprintf("records are missing or out of order before target offset %d: %d, from source offset %d on",
			got.offset, n, want.offset)
	}
	return fmt.Sprintf("%s; want the one at source offset %d", unexpected, want.offset)
}

// isSubsequence reports whether the target has all remaining records of the source, in order.
func (p *partition) isSubsequence(source, target *cursor) (bool, error) {
	for want, ok := source.next(); ok; want, ok = source.next() {
		if _, found := target.skipTo(func(r entry) bool { return p.isCopy(want, r) }); !found {
			return false, target.err
		}
		target.next()
	}
	return true, source.err
}
