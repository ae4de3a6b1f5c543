package storage

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/internal/retention"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/simhook"
)

// ApplyRetention advances the log start offset past the expired segments, oldest first, and returns
// their number. It keeps any segment that extends beyond limit (the high watermark, in Kafka). Age
// is the wall clock minus the record timestamps, or minus the write time if the records have none.
// ApplyRetention never blocks; the files are deleted later, incrementally. It does nothing while
// older records are remote, because only the leader gives those up (rule R4).
func (l *Log) ApplyRetention(wall env.Timestamp, limit record.Offset) int {
	c, _ := l.AgreedCleanup(wall)
	r, before := logRetention{l}, len(l.segments)
	r.Apply(wall, r.StartBySize(l.bytes-c.RetentionBytes), limit)
	return before - len(l.segments)
}

// RetentionOf returns the operations with which replicas agree on retention. It is for packages
// replica and tier only, as its internal result type says.
func RetentionOf(l *Log) retention.Log { return logRetention{l} }

// logRetention implements retention.Log.
type logRetention struct{ log *Log }

func (r logRetention) Delegate(enforce func()) { r.log.cleanup.enforceRetention = enforce }

// enforce applies retention through the log's replica, if it has one.
func (r logRetention) enforce() {
	if l := r.log; l.cleanup.enforceRetention != nil {
		l.cleanup.enforceRetention()
	} else {
		l.ApplyRetention(l.directory.env.Clock.Wall(), l.offsets.HighWatermark())
	}
}

func (r logRetention) StartBySize(excess int64) record.Offset {
	start := r.log.LocalStart()
	for _, s := range r.log.segments {
		fits := int64(s.size) <= excess
		if mutant.On(mutant.RetentionTooEager) {
			fits = excess >= 0
		}
		if s.size == 0 || !fits {
			break
		}
		start, excess = s.end, excess-int64(s.size)
	}
	return start
}

func (r logRetention) CommonBytes(wall env.Timestamp) (bytes int64) {
	l, c := r.log, &r.log.config
	// Segments must not wait for a compaction that never starts, or nothing would bound the log.
	isCompacted := c.Compact && l.directory.options.Compaction.Enabled
	compactedEnd := max(l.compaction.cleanEnd, l.compaction.lastPassEnd)
	lagMs, heldBytes := c.CompactionLag.Milliseconds(), int64(0)
	for _, s := range l.segments {
		isCommitted := s.end <= l.offsets.HighWatermark()
		if mutant.On(mutant.UncommittedBytesCounted) {
			isCommitted = true
		}
		if !isCommitted {
			break
		}
		switch {
		case !isCompacted || s.end <= compactedEnd:
			bytes += int64(s.size)
		case heldBytes > 0 || lagMs > 0 && int64(wall)-l.retentionTimestamp(s) <= lagMs:
			heldBytes += int64(s.size)
		}
	}
	// The lag may be long, so the segments that it keeps from compaction need a limit of their own.
	return bytes + max(0, heldBytes-max(0, c.RetentionBytes))
}

func (r logRetention) Apply(wall env.Timestamp, startBySize, limit record.Offset) bool {
	l := r.log
	if !l.config.Delete || l.HasRemote() || l.directory.journal.Failure() != nil {
		return false
	}
	c, now := l.AgreedCleanup(wall)
	start, limit := l.Start(), min(limit, l.DurableEnd())
	for _, s := range l.segments {
		isExpired := c.RetentionMs != KeepForever && now-r.AgeBasis(s.end, l.retentionTimestamp(s)) > c.RetentionMs
		if s.size == 0 || s.end > limit || s.end > startBySize && !isExpired {
			break
		}
		start = s.end
	}
	if startBySize <= limit { // another replica's segment may end within one of this log's
		start = max(start, startBySize)
	}
	if start <= l.Start() {
		return false
	}
	l.directory.env.Probe.Hit(simhook.ProbeSegmentExpired)
	l.AdvanceStart(start)
	return true
}

// ExpireProducers removes the producers that have been idle for age (producer.id.expiration.ms) at the
// time wall, and returns their number. Those that have written since the last call are idle from seen on.
func (l *Log) ExpireProducers(seen, wall env.Timestamp, age time.Duration) int {
	if mutant.On(mutant.ProducersExpireEarly) {
		age /= 2
	}
	n, anchorChanged := l.producers.Expire(int64(seen), int64(wall), age.Milliseconds())
	if anchorChanged {
		l.markChanged()
		l.directory.changes.hasProducerAges = true
	}
	l.countProducers()
	if n > 0 {
		l.directory.env.Probe.Hit(simhook.ProbeProducerExpired)
	}
	return n
}
