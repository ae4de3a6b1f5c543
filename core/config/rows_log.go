package config

// logRows are the configs of partition logs. Those with a topic equivalent supply its default; see
// TopicRow.
//
// The simulated sizes and times are small enough that logs roll, delete segments and expire
// producers within a minute (rule O4). Only cleanup.policy and the configs in hours and minutes are
// not randomized.
var logRows = []Row{
	{
		Name: "log.segment.bytes", Rule: atLeast(Int, mib), Default: "1073741824",
		Meaning: "maximum segment size; a segment is rolled before it would exceed this",
	},
	{
		Name: "internal.log.segment.bytes", Rule: atLeast(Int, 1), Default: "",
		Meaning:    "for tests: overrides log.segment.bytes, and may be below its minimum",
		Simulation: []string{"4096", "16384", "65536", "1073741824"},
	},
	{
		Name: "log.roll.ms", Rule: atLeast(Duration, 1), Default: "",
		Meaning:    "maximum age of a segment, by record timestamps, before it is rolled; not set: log.roll.hours",
		Simulation: []string{"1000", "10000", "604800000"},
	},
	{
		Name: "log.roll.hours", Rule: atLeast(Int, 1), Default: "168",
		Meaning: "log.roll.ms in hours",
	},
	{
		Name: "log.roll.jitter.ms", Rule: atLeast(Duration, 0), Default: "",
		Meaning:    "maximum jitter subtracted from log.roll.ms, so that logs do not all roll at once; not set: log.roll.jitter.hours",
		Simulation: []string{"0", "500"},
	},
	{
		Name: "log.roll.jitter.hours", Rule: atLeast(Int, 0), Default: "0",
		Meaning: "log.roll.jitter.ms in hours",
	},
	{
		Name: "log.flush.interval.messages", Rule: atLeast(Long, 1), Default: longMaxText,
		Meaning: "with durability=replicated, a partition is synced after this many records, before the last of them is acknowledged",
	},
	{
		Name: "log.flush.interval.ms", Rule: atLeast(Duration, 0), Default: "",
		Meaning: "with durability=replicated, the longest delay before a record is synced; 0: before it is acknowledged; " +
			"not set: log.flush.scheduler.interval.ms",
	},
	{
		Name: "log.flush.scheduler.interval.ms", Rule: atLeast(Duration, 0), Default: longMaxText,
		Meaning: "the default of log.flush.interval.ms; records are synced after about a second in any case",
	},
	{
		Name: "log.index.interval.bytes", Rule: atLeast(Int, 0), Default: "4096",
		Meaning:    "log bytes between index entries",
		Simulation: []string{"0", "1000", "4096"},
	},
	{
		Name: "log.index.size.max.bytes", Rule: atLeast(Int, 4), Default: "10485760",
		Meaning:    "maximum index size; a segment is rolled before its index would exceed this",
		Simulation: []string{"96", "10485760"},
	},
	{
		Name: "log.cleanup.policy", Rule: listOf("compact", "delete"), Default: "delete",
		Meaning: "delete: remove old segments; compact: keep the newest record of each key, and require keys; the two can be combined",
	},
	{
		Name: "log.retention.ms", Rule: between(Duration, -1<<63, longMax), Default: "",
		Meaning:    "a segment is deleted once its newest record is older than this; -1: no limit; not set: log.retention.minutes",
		Simulation: []string{"3000", "15000", "604800000", "604800000"},
	},
	{
		Name: "log.retention.minutes", Rule: between(Int, -1<<31, intMax), Default: "",
		Meaning: "log.retention.ms in minutes; not set: log.retention.hours",
	},
	{
		Name: "log.retention.hours", Rule: between(Int, -1<<31, intMax), Default: "168",
		Meaning: "log.retention.ms in hours",
	},
	{
		Name: "log.retention.bytes", Rule: between(Long, -1<<63, longMax), Default: "-1",
		Meaning:    "a log's oldest segments are deleted when it exceeds this size; -1: no limit",
		Simulation: []string{"-1", "-1", "32768", "262144"},
	},
	{
		Name: "log.retention.check.interval.ms", Rule: atLeast(Duration, 1), Default: "300000",
		Meaning:    "interval between retention checks",
		Simulation: []string{"200", "2000", "300000"},
	},
	{
		Name: "log.initial.task.delay.ms", Rule: atLeast(Duration, 0), Default: "30000",
		Meaning: "delay of the first retention check after startup, unless the check interval is shorter",
	},
	{
		Name: "log.message.timestamp.type", Rule: oneOf("CreateTime", "LogAppendTime"), Default: "CreateTime",
		Meaning: "which timestamp records carry: the producer's (CreateTime), or the broker's at append (LogAppendTime)",
	},
	{
		Name: "log.message.timestamp.before.max.ms", Rule: atLeast(Duration, 0), Default: longMaxText,
		Meaning: "a record whose CreateTime is further in the past than this is rejected",
	},
	{
		Name: "log.message.timestamp.after.max.ms", Rule: atLeast(Duration, 0), Default: "3600000",
		Meaning: "a record whose CreateTime is further in the future than this is rejected",
	},
	{
		Name: "log.segment.delete.delay.ms", Rule: atLeast(Duration, 0), Default: "60000",
		Meaning:    "delay before a deleted segment's files are removed, unless the disk is full",
		Simulation: []string{"0", "1000", "60000"},
	},
	{
		Name: "producer.id.expiration.ms", Rule: between(Duration, 1, intMax), Default: "86400000", Dynamic: true,
		Meaning:    "how long an idempotent producer's state is retained after its last batch has arrived",
		Simulation: []string{"20000", "86400000"},
	},
	{
		Name: "producer.id.expiration.check.interval.ms", Rule: between(Duration, 1, intMax), Default: "600000",
		Meaning:    "interval between checks for expired producer IDs",
		Simulation: []string{"1000", "600000"},
	},
	{
		Name: "producer.state.max.entries", Rule: atLeast(Long, 1), Default: "10000000", Dynamic: true,
		Meaning: "maximum number of producer IDs that a broker tracks, counted once per partition; beyond it, a partition rejects producers that are new to it with POLICY_VIOLATION",
	},
	{
		Name: "scrub.bytes.per.second", Rule: atLeast(Long, 0), Default: "10485760",
		Meaning:    "the rate of the background scrub that detects corruption; 0 disables it, and also the search for missing or truncated segment files",
		Simulation: []string{"0", "1048576"},
	},
	{
		Name: "quarantine.max.bytes", Rule: atLeast(Long, 0), Default: "10737418240",
		Meaning: "once this many bytes of committed records are set aside, a replica that must set aside more waits instead; 0: no limit",
	},
	{
		Name: "open.files.max", Rule: atLeast(Int, 16), Default: "1024",
		Meaning:    "maximum number of open log files; lowered if the process's file descriptor limit requires it",
		Simulation: []string{"16", "1024"},
	},
}
