package migrate

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"barnabas/cmd/barnabas/internal/client"
)

// retention has a topic's limits. The zero value deletes nothing.
type retention struct {
	hasAgeLimit, hasSizeLimit bool
	ms, bytes                 int64
}

func retentionOf(configs []configEntry) (r retention) {
	limit := func(name string) (int64, bool) {
		n, err := strconv.ParseInt(configValue(configs, name), 10, 64)
		return n, err == nil && n >= 0
	}
	if strings.Contains(configValue(configs, "cleanup.policy"), "delete") {
		r.ms, r.hasAgeLimit = limit("retention.ms")
		r.bytes, r.hasSizeLimit = limit("retention.bytes")
	}
	return r
}

// absence summarizes records of the source that the target lacks.
type absence struct {
	count  int
	end    int64 // the source offset after the last record
	newest int64 // the largest timestamp
}

func (a *absence) add(r entry) {
	if r.timestamp < 0 { // the age is unknown
		r.timestamp = math.MaxInt64
	}
	*a = absence{a.count + 1, max(a.end, r.offset+1), max(a.newest, r.timestamp)}
}

// hasExpired reports whether the target's retention accounts for absent records, which must precede
// all that the target has. Each of them needs an offset below the target's start. Retention by age
// deletes only old records, and retention by size never leaves less than its limit.
func (p *partition) hasExpired(a absence) (bool, error) {
	switch limits := p.policy.targetRetention; {
	case int64(a.count) > p.target.Start:
		return false, nil
	case limits.hasAgeLimit && a.newest < p.target.startListed.UnixMilli()-limits.ms:
		return true, nil
	case limits.hasSizeLimit:
		return p.target.hasBytes(limits.bytes)
	}
	return false, nil
}

// hasBytes reports whether the log's batches have at least n bytes. It fetches them, because
// DescribeLogDirs omits tiered records, includes deleted ones, and needs another permission.
func (l *partitionLog) hasBytes(n int64) (bool, error) {
	for offset := l.Start; offset < l.End && n > 0; {
		f, err := l.fetch(offset)
		if err != nil {
			return false, l.explain(err)
		}
		bytes, next := f.Measure()
		if next == offset {
			return false, l.explain(fmt.Errorf("the leader returned no complete batch at offset %d", offset))
		}
		n, offset = n-bytes, next
	}
	return n <= 0, nil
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
				l.Start, l.startListed, hasAdvanced = start, time.Now(), true
			}
		}
		if !hasAdvanced { // the log was truncated at its end
			return failure
		}
	}
}
