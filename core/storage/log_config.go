package storage

import "time"

// LogConfig holds the configs of one log, with Kafka's semantics.
type LogConfig struct {
	SegmentBytes int           // segment.bytes: roll before a segment exceeds this size
	SegmentAge   time.Duration // segment.ms: roll when the first record is older than this, by record timestamps
	// segment.jitter.ms: a random amount up to this is subtracted from each segment's SegmentAge
	SegmentJitter      time.Duration
	IndexIntervalBytes int           // index.interval.bytes
	IndexBytesMax      int           // segment.index.bytes
	Delete             bool          // cleanup.policy contains delete
	RetentionAge       time.Duration // retention.ms; negative means unlimited
	IsDefaultRetention bool          // no config sets RetentionAge, so it also counts from a record's arrival (rule S66)
	RetentionBytes     int64         // retention.bytes; negative means unlimited
	FileDeleteDelay    time.Duration // file.delete.delay.ms: delay between removing a file from the log and deleting it

	FlushRecords int64         // flush.messages; 0 means none
	FlushDelay   time.Duration // flush.ms; 0 means none, and flush.ms=0 is a FlushRecords of 1

	Compact         bool          // cleanup.policy contains compact
	DirtyMillionths int64         // min.cleanable.dirty.ratio, in millionths
	CompactionLag   time.Duration // min.compaction.lag.ms: younger segments are not compacted
	// max.compaction.lag.ms: an older record triggers compaction regardless of the dirty ratio
	CompactionDue   time.Duration
	DeleteRetention time.Duration // delete.retention.ms: how long a tombstone is kept after its first compaction
	// StateRetention is how long the coordinator of an internal topic keeps idle state, or 0.
	StateRetention time.Duration

	// Tiered is remote.storage.enable, and false for compacted and internal topics.
	Tiered              bool
	TieringSuspended    bool          // remote.storage.enable is true, but the topic is compacted
	CopyDisabled        bool          // remote.log.copy.disable
	DeleteOnDisable     bool          // remote.log.delete.on.disable
	LocalRetentionAge   time.Duration // local.retention.ms, with -2 resolved; negative means unlimited
	LocalRetentionBytes int64         // local.retention.bytes, with -2 resolved; negative means unlimited
}

// rollAge returns the age at which a segment is rolled. As in Kafka, max.compaction.lag.ms caps it,
// because only closed segments are compacted.
func (c *LogConfig) rollAge() time.Duration {
	age := c.SegmentAge
	if c.Compact && c.CompactionDue > 0 {
		age = min(age, c.CompactionDue)
	}
	return age - c.SegmentJitter
}

// Config returns the log's configs. The caller must not modify them.
func (l *Log) Config() *LogConfig { return &l.config }

// Configure sets the log's configs. They apply from the next append.
func (l *Log) Configure(c LogConfig) {
	if c.IndexIntervalBytes != l.config.IndexIntervalBytes {
		for _, s := range l.segments {
			s.index = nil // the index depends on the interval, so rebuild it on demand
		}
	}
	if c.Tiered && !l.config.Tiered {
		l.boundWriteTimes()
	}
	l.config = c
}
