package storage

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/record"
)

// ApplyRetention moves the log start past the segments that retention gives up, oldest first, and returns how many those are. A
// segment that reaches beyond limit stays (Kafka: the high watermark), and the wall clock is compared with record
// timestamps, or with the time of writing where records have none. The files go later, in small steps. It never waits.
func (l *Log) ApplyRetention(wall env.Timestamp, limit record.Offset) int {
	c := &l.config
	if !c.Delete || l.directory.journal.Failure() != nil {
		return 0
	}
	start, gone, bytes := l.start, 0, l.bytes
	for _, s := range l.segments {
		byTime := c.RetentionAge >= 0 && isOlderThan(int64(wall), s.retentionTimestamp(int64(wall)), c.RetentionAge)
		excess := bytes - c.RetentionBytes
		bySize := c.RetentionBytes >= 0 && excess >= int64(s.size)
		if mutant.On(mutant.RetentionTooEager) {
			bySize = c.RetentionBytes >= 0 && excess >= 0
		}
		if s.size == 0 || s.end > min(limit, l.durableEnd) || !byTime && !bySize {
			break
		}
		start, bytes = s.end, bytes-int64(s.size)
		gone++
	}
	if gone > 0 {
		l.directory.env.Probe.Sometimes(env.ProbeSegmentExpired)
		l.AdvanceStart(start)
	}
	return gone
}

// ExpireProducers forgets producers whose newest batch is older than age, and returns how many those are
// (producer.id.expiration.ms).
func (l *Log) ExpireProducers(wall env.Timestamp, age time.Duration) int {
	l.anchor.producers.Expire(int64(wall), age.Milliseconds())
	n := l.producers.Expire(int64(wall), age.Milliseconds())
	if n > 0 {
		l.directory.env.Probe.Sometimes(env.ProbeProducerExpired)
	}
	return n
}
