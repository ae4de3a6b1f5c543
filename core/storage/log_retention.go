package storage

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/record"
)

// ApplyRetention advances the log start offset past the expired segments, oldest first, and returns
// their number. It keeps any segment that extends beyond limit (the high watermark, in Kafka). Age
// is the wall clock minus the record timestamps, or minus the write time if the records have none.
// ApplyRetention never blocks; the files are deleted later, incrementally. It does nothing while
// older records are remote, because only the leader gives those up (rule R4).
func (l *Log) ApplyRetention(wall env.Timestamp, limit record.Offset) int {
	if !l.config.Delete || l.HasRemote() || l.directory.journal.Failure() != nil {
		return 0
	}
	c, now := l.AgreedCleanup(wall)
	start, gone, bytes := l.LocalStart(), 0, l.bytes
	for _, s := range l.segments {
		byTime := c.RetentionMs != KeepForever && now-l.retentionTimestamp(s) > c.RetentionMs
		excess := bytes - c.RetentionBytes
		bySize := excess >= int64(s.size)
		if mutant.On(mutant.RetentionTooEager) {
			bySize = excess >= 0
		}
		if s.size == 0 || s.end > min(limit, l.DurableEnd()) || !byTime && !bySize {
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

// ExpireProducers removes the producers whose newest batch is older than age
// (producer.id.expiration.ms) and returns their number.
func (l *Log) ExpireProducers(wall env.Timestamp, age time.Duration) int {
	if mutant.On(mutant.ProducersExpireEarly) {
		age /= 2
	}
	n, anchorChanged := l.producers.Expire(int64(wall), age.Milliseconds())
	if anchorChanged {
		l.markChanged()
	}
	l.countProducers()
	if n > 0 {
		l.directory.env.Probe.Sometimes(env.ProbeProducerExpired)
	}
	return n
}
