package migrate

import (
	"cmp"

	"barnabas/cmd/internal/cli"
)

// compareSequences compares logs from which compaction has removed nothing. The target must consist
// of records that the source has deleted, and then all of the source's records with duplicates.
func (p *partition) compareSequences(c *comparison, maxKeys int) error {
	m, err := p.matchCopy(0)
	if err == nil && m.missing >= 0 && p.target.Start > 0 {
		c.expired, err = p.findExpired()
		if c.expired.count > 0 {
			m, err = p.matchCopy(c.expired.end)
		}
	}
	if err != nil {
		return err
	}
	p.adopt(c, m)
	switch {
	case m.missing >= 0:
		c.difference, err = p.describeMissing(m)
		return err
	case m.unexpected >= 0:
		c.addf(levelError, kindExtra, unexpectedRecord, m.unexpected)
		return nil
	}
	isAmbiguous, err := p.isAmbiguous(m)
	if isAmbiguous || err != nil {
		c.addf(levelInconclusive, kindExtra, "cannot align the logs: no timestamps tell duplicates from repeated values")
		return err
	}
	c.warnOfRecords("the target has duplicates of %s", m.surplus)
	return p.retryAfterDeletion(func() error { return p.checkLeading(c, maxKeys) })
}

// isAmbiguous reports whether a complete match may have taken records that the source has deleted for
// equal later ones, which would hide that the target lacks the last records.
func (p *partition) isAmbiguous(m match) (bool, error) {
	switch {
	case m.surplus == 0 || p.source.Start == 0:
		return false, nil
	case p.ignoresTimestamps:
		return true, nil
	case m.firstOriginal.timestamp != m.lastOriginal.timestamp:
		return false, nil
	}
	earlier, err := p.searchBackward(&p.source, p.source.Start, m.lastOriginal.offset, m.lastOriginal)
	return earlier != nil, err
}

const unexpectedRecord = "the target's record at offset %d is not among the source's committed records, or is out of order"

// matchCopy looks for a copy of the source from an offset on, which only duplicates interrupt. If
// there is none, the result has a missing record, or else an unexpected one.
func (p *partition) matchCopy(start int64) (match, error) {
	hasDeleted := p.source.Start > 0 || p.target.Start > 0
	if hasDeleted {
		if m, err := p.matchSuffix(start); err != nil || m.isComplete() {
			return m, err
		}
	}
	source, target := p.source.from(start), p.target.from(0)
	source.peek() // each attempt reuses this fetch
	m, err := p.match(source.clone(), target, p.onlyDuplicates(start))
	unexpected := m.unexpected
	// A leading record may equal the source's first one. The copy then starts after the unexpected record.
	for err == nil && m.unexpected >= 0 && hasDeleted {
		m, err = p.match(source.clone(), target, p.onlyDuplicates(start))
	}
	if err != nil || m.isComplete() || unexpected < 0 {
		return m, err
	}
	m, err = p.match(source, p.target.from(0), anySurplus)
	m.unexpected = unexpected
	return m, err
}

// matchSuffix aligns the logs at their ends, which finds an exact copy however its values repeat.
func (p *partition) matchSuffix(start int64) (match, error) {
	length := p.source.End - max(start, p.source.Start)
	if p.ignoresTimestamps { // no other alignment is conclusive then, so allow for transaction markers
		n, err := p.source.from(start).count(p.source.End)
		if err != nil {
			return match{}, err
		}
		length = int64(n)
	}
	source, target := p.source.from(start), p.target.from(p.target.End-length)
	want, _ := source.peek()
	got, _ := target.peek()
	if !p.isCopy(want, got) {
		return match{missing: want.offset}, cmp.Or(source.err, target.err)
	}
	return p.match(source, target, noSurplus)
}

// checkLeading checks the target's records before the copy. Apart from duplicates, each of them
// needs an offset that the source has deleted.
func (p *partition) checkLeading(c *comparison, maxKeys int) error {
	identity := func(r entry) entry {
		if p.ignoresTimestamps {
			r.timestamp = 0
		}
		return entry{content: r.content, timestamp: r.timestamp}
	}
	target, count, distinct := p.target.from(0), 0, make(map[entry]struct{})
	target.end = c.firstCopy
	first, _ := target.peek()
	for r, ok := target.next(); ok; r, ok = target.next() {
		count++
		if len(distinct) <= maxKeys {
			distinct[identity(r)] = struct{}{}
		}
	}
	isPartial, source := len(distinct) > maxKeys, p.source.from(0)
	if int64(count) > p.source.Start && max(p.source.Start, p.target.Start) > 0 {
		for r, ok := source.next(); ok; r, ok = source.next() {
			delete(distinct, identity(r))
		}
	}
	if err := cmp.Or(source.err, target.err); err != nil {
		return err
	}
	switch {
	case int64(count) <= p.source.Start:
		c.warnOfRecords("the target still has %s from before the source's start, which cannot be compared", count)
	case p.source.Start == 0 && p.target.Start == 0:
		c.addf(levelError, kindExtra, unexpectedRecord, first.offset)
	case int64(len(distinct)) > p.source.Start:
		c.addf(levelError, kindExtra, "the target has %s before its copy of the source, which has deleted only %d",
			cli.Pluralize(count, "record"), p.source.Start)
	case isPartial:
		c.addf(levelInconclusive, kindExtra, "the target has %d records before its copy of the source, "+
			"which has deleted only %d; they are too many to check for duplicates", count, p.source.Start)
	default:
		c.warnOfRecords("the target begins with duplicates, or with what the source has deleted: %s", count)
	}
	return nil
}

// findExpired returns the source's records before the target's first one, if the target's retention
// accounts for all of them.
func (p *partition) findExpired() (absence, error) {
	source, target := p.source.from(0), p.target.from(0)
	first, hasTarget := target.peek()
	originals, sourceErr := source.clone().count(p.source.End)
	copies, targetErr := target.count(p.target.End)
	var absent absence
	r, hasSource := source.next()
	// The counts give a minimum, because the target's first record may equal an expired one.
	for ; hasSource && (absent.count < originals-copies || !p.isCopy(r, first)); r, hasSource = source.next() {
		absent.add(r)
	}
	if err := cmp.Or(sourceErr, targetErr, source.err); err != nil || hasTarget && !hasSource {
		return absence{}, err
	}
	var err error
	absent.cause, err = p.causeOf(absent)
	if absent.cause == "" {
		return absence{}, err
	}
	return absent, err
}
