package migrate

import (
	"cmp"
	"fmt"
)

// compareCompacted compares a compacted partition. The target needs every record that the source
// still has, and its additional records must not change the latest record of any key.
func (p *partition) compareCompacted(c *comparison, maxKeys int) error {
	extra := &extraKeys{limit: maxKeys, last: make(map[digest]extraRecord)}
	m, err := p.match(p.source.from(0), p.target.from(0), extra.add)
	if err != nil || m.isComplete() && m.leading+m.surplus == 0 {
		p.adopt(c, m)
		return err
	}
	if m.isComplete() {
		isUnchanged, err := p.keepsLatest(m, extra)
		if err != nil {
			return err
		} else if isUnchanged {
			return p.checkSurplus(c, m, maxKeys)
		}
	}
	targetStart := p.target.Start
	var keys keyComparison
	err = p.compareKeys(&keys, maxKeys)
	*c = keys.comparison
	if err != nil || c.difference != "" {
		return err
	}
	if !m.isComplete() { // compareKeys may have found expired records, or a later start of the source
		m, err = p.match(p.source.from(c.expired.end), p.target.from(0), anySurplus)
	}
	switch {
	case err != nil:
		return err
	case m.isComplete():
		return p.checkSurplus(c, m, maxKeys)
	case p.target.Start > targetStart: // the earlier passes have not seen all expired records
		*c = comparison{}
		return p.compareCompacted(c, maxKeys)
	case keys.isReordered:
		c.difference = "the keys have the same latest records, but in another order"
		return nil
	}
	c.lacksSuperseded, c.firstCopy = true, p.target.Start
	c.addf(levelError, kindCompaction, "the target lacks superseded records or tombstones, from source offset %d on", m.missing)
	return p.checkCompactionLag(c)
}

// checkSurplus checks the target's additional records. Once compaction has run, their originals may
// be gone.
func (p *partition) checkSurplus(c *comparison, m match, maxKeys int) error {
	source, sourceErr := p.source.measure(0)
	target, targetErr := p.target.measure(0)
	if err := cmp.Or(sourceErr, targetErr); err != nil {
		return err
	}
	if !source.hasGaps && !target.hasGaps && c.expired.count == 0 {
		return p.compareSequences(c, maxKeys)
	}
	p.adopt(c, m)
	unexpected, err := p.findUnexplained(m, c.expired)
	if err != nil {
		return err
	}
	if unexpected >= 0 {
		c.addf(levelError, kindExtra, unexpectedRecord, unexpected)
		return nil
	}
	c.warnOfRecords("the target also has duplicates, or what the source has removed: %s", m.leading+m.surplus)
	return nil
}

// checkCompactionLag requires the records that are too recent to be compacted, and lowers the limits
// of the groups that have yet to read them.
func (p *partition) checkCompactionLag(c *comparison) error {
	if p.policy.compactionLagMs == 0 {
		return nil
	}
	recent := p.source.from(c.expired.end)
	recent.omits = func(r entry) bool { return isOlder(r.timestamp, p.policy.compactionLagMs) }
	m, err := p.match(recent, p.target.from(0), anySurplus)
	if !m.isComplete() {
		c.difference = fmt.Sprintf("the target lacks the record at source offset %d, which is within min.compaction.lag.ms", m.missing)
	}
	for i, at := range p.positions {
		at.limit = min(at.limit, m.limits[i])
	}
	return err
}
