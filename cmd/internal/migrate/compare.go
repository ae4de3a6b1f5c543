package migrate

import (
	"fmt"

	"barnabas/cmd/internal/cli"
)

// comparison is the result of comparing the records of a partition.
type comparison struct {
	difference string    // the first one that --accept cannot cover; "" if there is none
	findings   []finding // apply only without a difference
	records    int64     // the source's records that were compared
	firstCopy  int64     // the target has no copy of those records before this offset
	expired    absence   // records that only the source still has

	lacksSuperseded bool // the target has the latest record of each key, but not all others
}

func (c *comparison) addf(level string, k kind, format string, args ...any) {
	c.findings = append(c.findings, finding{level, "partition", fmt.Sprintf(format, args...), k})
}

// warnOfRecords adds a warning about n records, if there are any.
func (c *comparison) warnOfRecords(format string, n int) {
	if n > 0 {
		c.addf(levelWarning, "", format, cli.Pluralize(n, "record"))
	}
}

func (v *verifier) comparePartition(p *partition) error {
	sourceStart := p.source.Start
	c, err := p.compare(v.maxKeys)
	v.records.Add(c.records)
	if err != nil {
		return err
	}
	if p.source.Start > sourceStart {
		v.warnf("partition", p.String(), "the source deleted offsets %d to %d before their comparison was complete",
			sourceStart, p.source.Start-1)
	}
	if c.difference != "" {
		p.firstCopy = p.target.End
		v.errorf("partition", p.String(), "%s", c.difference)
		return nil
	}
	p.firstCopy = c.firstCopy
	v.expired.Add(int64(c.expired.count))
	if err := p.retryAfterDeletion(func() error { return p.checkRetention(&c) }); err != nil {
		return err
	}
	for _, f := range c.findings {
		v.add(f, p.String())
	}
	for _, at := range p.positions {
		if err := p.retryAfterDeletion(func() error { return v.comparePosition(p, &c, at) }); err != nil {
			return err
		}
	}
	return nil
}

// compare tries the timestamps first even under LogAppendTime, which the target may have had only
// since the cutover, because they tell repeated values apart.
func (p *partition) compare(maxKeys int) (comparison, error) {
	c, err := p.compareRecords(maxKeys)
	if err != nil || c.difference == "" || !p.policy.replacesTimestamps {
		return c, err
	}
	p.ignoresTimestamps = true
	loose, err := p.compareRecords(maxKeys)
	if err != nil || loose.difference != "" {
		return c, err
	}
	loose.addf(levelError, kindTimestamps, "%s; the logs match only if timestamps are ignored", c.difference)
	return loose, nil
}

func (p *partition) compareRecords(maxKeys int) (c comparison, err error) {
	err = p.retryAfterDeletion(func() error {
		c = comparison{}
		if p.policy.isCompacted {
			return p.compareCompacted(&c, maxKeys)
		}
		return p.compareSequences(&c, maxKeys)
	})
	return c, err
}
