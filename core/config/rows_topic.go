package config

const longMaxText = "9223372036854775807"

var decompressedRecordRule = between(Int, 1, 2147483639)

var topicTable = []TopicRow{
	{
		Name: "cleanup.policy", Rule: listOf("compact", "delete"), Default: "delete", Broker: synonymOf("log.cleanup.policy"),
		Effect: true,
	},
	{
		Name: "compression.gzip.level", Rule: between(Int, -1, 9), Default: "-1", Broker: synonymOf("compression.gzip.level"),
		Effect: true,
	},
	{
		Name: "compression.lz4.level", Rule: between(Int, 1, 17), Default: "9", Broker: synonymOf("compression.lz4.level"),
		Effect: true,
	},
	{
		Name: "compression.type", Default: "producer", Rule: oneOf(compressionTypes...), Broker: synonymOf("compression.type"),
		Effect: true,
	},
	{
		Name: "compression.zstd.level", Rule: between(Int, -131072, 22), Default: "3", Broker: synonymOf("compression.zstd.level"),
		Effect: true,
	},
	{
		Name: "delete.retention.ms", Rule: atLeast(Duration, 0), Default: "86400000",
		Broker: synonymOf("log.cleaner.delete.retention.ms"), Effect: true,
	},
	{
		Name: "errors.deadletterqueue.group.enable", Rule: Rule{Type: Bool}, Default: "false", Effect: true,
		About: "whether share groups may name this topic in errors.deadletterqueue.topic.name",
	},
	{
		Name: "file.delete.delay.ms", Rule: atLeast(Duration, 0), Default: "60000", Broker: synonymOf("log.segment.delete.delay.ms"),
		Effect: true,
	},
	{
		Name: "flush.messages", Rule: atLeast(Long, 1), Default: longMaxText,
		Broker: synonymOf("log.flush.interval.messages"), Effect: true,
	},
	{
		Name: "flush.ms", Rule: atLeast(Duration, 0), Default: longMaxText,
		Broker: []Synonym{{"log.flush.interval.ms", 1}, {"log.flush.scheduler.interval.ms", 1}}, Effect: true,
		About: "with durability=replicated, the longest delay before a record is synced; 0: before it is acknowledged",
	},
	{
		Name: "follower.replication.throttled.replicas", Rule: Rule{Type: List, skipsEmpty: true}, Default: "",
		Effect: true,
		About:  "followers that are limited to follower.replication.throttled.rate until they are in sync: PARTITION:BROKER, or * for all",
	},
	{
		Name: "index.interval.bytes", Rule: atLeast(Int, 0), Default: "4096", Broker: synonymOf("log.index.interval.bytes"),
		Effect: true,
	},
	{
		Name: "internal.segment.bytes", Rule: atLeast(Int, 1), Default: "", Broker: synonymOf("internal.log.segment.bytes"),
		Effect: true,
		About:  "for tests: overrides segment.bytes, and may be below its minimum",
	},
	{
		Name: "leader.replication.throttled.replicas", Rule: Rule{Type: List, skipsEmpty: true}, Default: "",
		Effect: true,
		About:  "leaders that serve out-of-sync replicas at no more than leader.replication.throttled.rate: PARTITION:BROKER, or * for all",
	},
	{
		Name: "local.retention.bytes", Rule: atLeast(Long, -2), Default: "-2", Broker: synonymOf("log.local.retention.bytes"),
		Effect: true,
	},
	{
		Name: "local.retention.ms", Rule: atLeast(Duration, -2), Default: "-2", Broker: synonymOf("log.local.retention.ms"),
		Effect: true,
	},
	{
		Name: "max.compaction.lag.ms", Rule: atLeast(Duration, 1), Default: longMaxText,
		Broker: synonymOf("log.cleaner.max.compaction.lag.ms"), Effect: true,
	},
	{
		Name: "max.decompressed.message.bytes", Rule: decompressedRecordRule, Default: "2147483639",
		Broker: synonymOf("max.decompressed.message.bytes"), Effect: true,
	},
	{
		Name: "max.message.bytes", Rule: atLeast(Int, 0), Default: "1048588", Broker: synonymOf("message.max.bytes"), Effect: true,
	},
	{
		Name: "message.timestamp.after.max.ms", Rule: atLeast(Duration, 0), Default: "3600000",
		Broker: synonymOf("log.message.timestamp.after.max.ms"), Effect: true,
	},
	{
		Name: "message.timestamp.before.max.ms", Rule: atLeast(Duration, 0), Default: longMaxText,
		Broker: synonymOf("log.message.timestamp.before.max.ms"), Effect: true,
	},
	{
		Name: "message.timestamp.type", Rule: oneOf("CreateTime", "LogAppendTime"), Default: "CreateTime",
		Broker: synonymOf("log.message.timestamp.type"), Effect: true,
	},
	{
		Name: "min.cleanable.dirty.ratio", Rule: Rule{Type: Ratio}, Default: "0.5",
		Broker: synonymOf("log.cleaner.min.cleanable.ratio"), Effect: true,
	},
	{
		Name: "min.compaction.lag.ms", Rule: atLeast(Duration, 0), Default: "0",
		Broker: synonymOf("log.cleaner.min.compaction.lag.ms"), Effect: true,
	},
	{
		Name: "min.insync.replicas", Rule: atLeast(Int, 1), Default: "1", Broker: synonymOf("min.insync.replicas"), Effect: true,
	},
	{
		Name: "preallocate", Rule: Rule{Type: Bool}, Default: "false",
		About: "whether segment files are preallocated",
	},
	{
		Name: "remote.copy.lag.bytes", Rule: atLeast(Long, -1), Default: "-1",
		About: "bytes of newer records after which a segment is uploaded; segments are uploaded once they are closed",
	},
	{
		Name: "remote.copy.lag.ms", Rule: atLeast(Duration, -1), Default: "0",
		About: "age at which a segment is uploaded; segments are uploaded once they are closed",
	},
	{
		Name: "remote.log.copy.disable", Rule: Rule{Type: Bool}, Default: "false", Effect: true,
		About: "stops uploads; the remote records stay readable",
	},
	{
		Name: "remote.log.delete.on.disable", Rule: Rule{Type: Bool}, Default: "false", Effect: true,
		About: "must be true to set remote.storage.enable=false again, which deletes the remote records",
	},
	{
		Name: "remote.storage.enable", Rule: Rule{Type: Bool}, Default: "false", Effect: true,
		About: "whether closed segments are uploaded to the object store (tiered storage)",
	},
	{
		Name: "retention.bytes", Rule: between(Long, -1<<63, longMax), Default: "-1", Broker: synonymOf("log.retention.bytes"),
		Effect: true,
	},
	{
		Name: "retention.ms", Rule: atLeast(Duration, -1), Default: "604800000", Effect: true, Broker: []Synonym{
			{"log.retention.ms", 1}, {"log.retention.minutes", msPerMinute}, {"log.retention.hours", msPerHour},
		},
		About: "a segment is deleted once its newest record is older than this; -1: no limit",
	},
	{
		Name: "segment.bytes", Rule: atLeast(Int, mib), Default: "1073741824", Broker: synonymOf("log.segment.bytes"),
		Effect: true,
	},
	{
		Name: "segment.index.bytes", Rule: atLeast(Int, 4), Default: "10485760", Broker: synonymOf("log.index.size.max.bytes"),
		Effect: true,
	},
	{
		Name: "segment.jitter.ms", Rule: atLeast(Duration, 0), Default: "0", Effect: true,
		Broker: []Synonym{{"log.roll.jitter.ms", 1}, {"log.roll.jitter.hours", msPerHour}},
		About:  "maximum jitter subtracted from segment.ms, so that logs do not all roll at once",
	},
	{
		Name: "segment.ms", Rule: atLeast(Duration, 1), Default: "604800000", Effect: true,
		Broker: []Synonym{{"log.roll.ms", 1}, {"log.roll.hours", msPerHour}},
		About:  "maximum age of a segment, by record timestamps, before it is rolled",
	},
	{
		Name: "unclean.leader.election.enable", Rule: Rule{Type: Bool}, Default: "false", Broker: synonymOf("unclean.leader.election.enable"),
		Effect: true,
	},
}
