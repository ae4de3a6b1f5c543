package migrate

import (
	"cmp"
	"fmt"
)

// compareSequences compares a partition that is not compacted. Each record of the target must be
// either the source's next record or a duplicate of an earlier record of the target, because
// MirrorMaker resumes from its last committed offset after a failure.
func (p *partition) compareSequences(c *comparison) error {
	*c = comparison{}
	for _, at := range p.positions {
		at.limit = p.target.End
	}
	source, target, err := p.align(c)
	if err != nil {
		return err
	}
	positions := p.positions
	var repeated *cursor // at the record that a run of duplicates repeats next
	for {
		want, hasSource := source.peek()
		got, hasTarget := target.next()
		if err := cmp.Or(source.err, target.err); err != nil {
			return err
		}
		isNext := hasSource && hasTarget && p.isCopy(want, got)
		switch {
		case repeated != nil && repeated.log == &p.source && (isNext || !hasTarget):
			// A run of duplicates that starts among the expired records would continue beyond them.
			c.difference = fmt.Sprintf("records before source offset %d are out of order on the target", c.expired.end)
			return nil
		case !hasTarget && hasSource:
			c.difference = fmt.Sprintf("the target lacks the source's last records, from offset %d on", want.offset)
			return nil
		case !hasTarget:
			return nil
		case isNext:
			for ; len(positions) > 0 && positions[0].source <= want.offset; positions = positions[1:] {
				positions[0].limit = got.offset
			}
			source.next()
			c.records++
			continue
		}
		if repeated, err = p.findOriginal(got, repeated, c.expired.end); err != nil {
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
	if err := cmp.Or(source.err, target.err); err != nil {
		return nil, nil, err
	}
	if hasSource && p.target.Start > 0 {
		c.expired, err = p.findExpired()
		if err != nil || c.expired.count > 0 {
			return p.source.from(c.expired.end), target, err
		}
	}
	isAligned := hasSource && hasTarget && p.isCopy(first, firstCopy)
	if !isAligned && p.source.Start > 0 {
		ahead := p.target.from(0)
		n, found := ahead.skipTo(func(r entry) bool { return hasSource && p.isCopy(first, r) })
		if found || !hasSource || ahead.err != nil {
			c.older = n
			return source, ahead, ahead.err
		}
	}
	return source, target, nil
}

// findExpired returns the source's records before the target's first one, if the target's retention
// accounts for all of them.
func (p *partition) findExpired() (absence, error) {
	source, target := p.source.from(0), p.target.from(0)
	first, hasTarget := target.peek()
	isFirst := func(r entry) bool { return hasTarget && p.isCopy(r, first) }
	var absent absence
	r, hasSource := source.peek()
	for ; hasSource && !isFirst(r) && int64(absent.count) <= p.target.Start; r, hasSource = source.peek() {
		absent.add(r)
		source.next()
	}
	// The target may start in the middle of a run of equal records.
	originals, _ := source.skipTo(func(r entry) bool { return !isFirst(r) })
	copies, _ := target.skipTo(func(r entry) bool { return !isFirst(r) })
	run := p.source.from(absent.end)
	for range originals - copies {
		r, _ = run.next()
		absent.add(r)
	}
	if err := cmp.Or(source.err, target.err, run.err); err != nil || absent.count == 0 || hasTarget && originals == 0 {
		return absence{}, err
	}
	if hasExpired, err := p.hasExpired(absent); !hasExpired {
		return absence{}, err
	}
	return absent, nil
}

// findOriginal returns a cursor just after an earlier record of the target that equals r, or nil.
// It tries the record at hint first. The source's records before expiredEnd stand in for those that
// the target has deleted.
func (p *partition) findOriginal(r entry, hint *cursor, expiredEnd int64) (*cursor, error) {
	if hint != nil {
		end := r.offset
		if hint.log == &p.source {
			end = expiredEnd
		}
		if earlier, ok := hint.next(); ok && earlier.offset < end && p.isCopy(earlier, r) {
			return hint, nil
		}
	}
	if c, err := p.searchBackward(&p.target, r.offset, r); c != nil || err != nil {
		return c, err
	}
	return p.searchBackward(&p.source, expiredEnd, r)
}

// firstSearchOffsets is the size of the first range that searchBackward reads.
const firstSearchOffsets = 1 << 12

// searchBackward returns a cursor just after a record before end that equals r, or nil. It reads
// growing ranges, so that no limit on memory limits the length of a run of duplicates.
func (p *partition) searchBackward(log *partitionLog, end int64, r entry) (*cursor, error) {
	for size := int64(firstSearchOffsets); end > log.Start; end, size = end-size, 2*size {
		c := log.from(end - size)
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
