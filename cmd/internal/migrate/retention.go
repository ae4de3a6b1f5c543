package migrate

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

// retention has a topic's limits. The zero value deletes nothing.
type retention struct {
	hasAgeLimit, hasSizeLimit bool
	ms, bytes, segmentBytes   int64
}

// configLimit returns a config's number, and whether it sets a limit.
func configLimit(configs []configEntry, name string) (int64, bool) {
	n, err := strconv.ParseInt(configValue(configs, name), 10, 64)
	return n, err == nil && n >= 0
}

func retentionOf(configs []configEntry) (r retention) {
	if strings.Contains(configValue(configs, "cleanup.policy"), "delete") {
		r.ms, r.hasAgeLimit = configLimit(configs, "retention.ms")
		r.bytes, r.hasSizeLimit = configLimit(configs, "retention.bytes")
		r.segmentBytes, _ = configLimit(configs, "segment.bytes")
	}
	return r
}

// absence summarizes records of the source that the target lacks.
type absence struct {
	count  int
	end    int64 // the source offset after the last record
	newest int64 // the largest timestamp
	cause  kind  // see causeOf
}

func (a *absence) add(r entry) {
	if r.timestamp < 0 { // the age is unknown
		r.timestamp = math.MaxInt64
	}
	a.count, a.end, a.newest = a.count+1, max(a.end, r.offset+1), max(a.newest, r.timestamp)
}

func isOlder(timestamp, ms int64) bool { return timestamp < time.Now().UnixMilli()-ms }

// causeOf returns the target's limit that accounts for absent records, or "". They must precede all
// that the target has, and each of them needs an offset below the target's start. Retention by age
// deletes only old records, and retention by size never leaves less than its limit.
func (p *partition) causeOf(a absence) (kind, error) {
	switch limits := p.policy.targetRetention; {
	case int64(a.count) > p.target.Start:
	case limits.hasAgeLimit && isOlder(a.newest, limits.ms):
		return kindAge, nil
	case limits.hasSizeLimit:
		size, err := p.target.measure(0)
		if err != nil || size.bytes < limits.bytes {
			return "", err
		}
		return kindSize, nil
	}
	return "", nil
}

// checkRetention reports the copies that the target has deleted, and those that it is about to delete
// because they are larger than their originals.
func (p *partition) checkRetention(c *comparison) error {
	if c.expired.count > 0 {
		c.addf(levelError, c.expired.cause, "the target's retention has deleted %s that the source still has",
			cli.Pluralize(c.expired.count, "record"))
	}
	limits := p.policy.targetRetention
	if !limits.hasSizeLimit || c.expired.cause == kindSize {
		return nil
	}
	target, err := p.target.measure(c.firstCopy)
	if err != nil || target.bytes <= limits.bytes {
		return err
	}
	source, err := p.source.measure(0)
	const sizes = "the copy has %d bytes and the source %d, so retention.bytes=%d %s delete records earlier on the target"
	switch {
	case err != nil || target.bytes <= source.bytes:
	case target.bytes-limits.bytes >= limits.segmentBytes: // retention deletes whole segments
		c.addf(levelError, kindSize, sizes, target.bytes, source.bytes, limits.bytes, "will")
	default:
		c.addf(levelWarning, "", sizes, target.bytes, source.bytes, limits.bytes, "may")
	}
	return err
}

// checkTargetStarts reports the copies that the target has deleted since they were compared.
func (v *verifier) checkTargetStarts() error {
	start, err := v.target.listOffsets(v.target.session.Admin.ListStartOffsets, v.partitions...)
	if err != nil {
		return err
	}
	for _, p := range v.partitions {
		if start(p) <= p.firstCopy {
			continue
		}
		f := finding{levelInconclusive, "partition", "the target deleted records after their comparison; run the command again", ""}
		if limits := p.policy.targetRetention; limits.hasSizeLimit {
			f.Kind = kindSize
		} else if limits.hasAgeLimit {
			f.Kind = kindAge
		}
		v.add(f, p.String())
	}
	return nil
}

// logSize describes the batches of a log.
type logSize struct {
	bytes   int64
	hasGaps bool // some offsets have neither a record nor a marker, as after compaction
}

// measure fetches the batches from an offset on, because DescribeLogDirs omits tiered records,
// includes deleted ones, and needs another permission.
func (l *partitionLog) measure(offset int64) (size logSize, err error) {
	for offset = max(offset, l.Start); offset < l.End; {
		f, err := l.fetch(offset)
		if err != nil {
			return size, l.explain(err)
		}
		bytes, records, next := f.Measure()
		if next == offset {
			return size, l.explain(fmt.Errorf("the leader returned no complete batch at offset %d", offset))
		}
		size, offset = logSize{size.bytes + bytes, size.hasGaps || records != next-offset}, next
	}
	return size, nil
}

// retryAfterDeletion runs read again whenever a cluster has deleted records that it was about to
// fetch. It terminates because each retry has a shorter range.
func (p *partition) retryAfterDeletion(read func() error) error {
	for {
		failure := read()
		if !errors.Is(failure, client.ErrOffsetOutOfRange) {
			return failure
		}
		hasAdvanced := false
		for _, l := range []*partitionLog{&p.source, &p.target} {
			start, err := l.listStart()
			if err != nil {
				return err
			}
			if start = min(start, l.End); start > l.Start {
				l.Start, hasAdvanced = start, true
			}
		}
		if !hasAdvanced { // the log was truncated at its end
			return failure
		}
	}
}
