package config

// shareStateRows are the configs of the share coordinator (KIP-932).
var shareStateRows = []Row{
	{
		Name: "group.share.max.share.sessions", Rule: atLeast(Int, 1), Default: "2000",
		Meaning: "maximum number of share sessions per broker",
	},
	{
		Name: "share.retry.backoff.ms", Rule: atLeast(Duration, 0), Default: "0", Dynamic: true,
		Meaning:    "delay before a released record is redelivered, doubled on each attempt; 0: no delay",
		Simulation: []string{"0", "100"},
	},
	{
		Name: "share.retry.backoff.max.ms", Rule: atLeast(Duration, 0), Default: "60000", Dynamic: true,
		Meaning: "upper bound for the redelivery delay",
	},
	{
		Name: "share.dead.letter.prefix", Rule: Rule{Type: String}, Default: "",
		Meaning: "records that a share group gives up on are copied to the dead-letter topic PREFIXGROUP, with the reason in their headers, unless the group names a topic; not set: disabled",
	},
	{
		Name: "errors.deadletterqueue.topic.name.prefix", Rule: Rule{Type: String}, Default: "dlq.", Dynamic: true,
		Meaning: "prefix that a dead-letter topic must have if a share group names it; empty: any name",
	},
	{
		Name: "errors.deadletterqueue.auto.create.topics.enable", Rule: Rule{Type: Bool}, Default: "false", Dynamic: true,
		Meaning: "whether the dead-letter topic that a share group names is created if it is missing",
	},
	{
		Name: "share.coordinator.write.timeout.ms", Rule: atLeast(Duration, 1), Default: "5000",
		Meaning: "how long a write to __share_group_state waits to be committed before it is retried",
	},
	{
		Name: "share.coordinator.snapshot.update.records.per.snapshot", Rule: between(Int, 0, 500), Default: "500",
		Meaning:    "number of updates to a share partition's state between snapshots",
		Simulation: []string{"3", "500"},
	},
	{
		Name: "share.coordinator.cold.partition.snapshot.interval.ms", Rule: atLeast(Duration, 1), Default: "300000",
		Meaning:    "interval between snapshots of a share partition that rarely changes",
		Simulation: []string{"2000", "300000"},
	},
	{
		Name: "share.coordinator.state.topic.prune.interval.ms", Rule: atLeast(Duration, 1), Default: "300000",
		Meaning:    "interval between deletions of obsolete records in __share_group_state",
		Simulation: []string{"3000", "300000"},
	},
	{
		Name: "share.coordinator.state.topic.num.partitions", Rule: atLeast(Int, 1), Default: "50",
		Meaning: "partition count of __share_group_state at creation",
	},
	{
		Name: "share.coordinator.state.topic.replication.factor", Rule: between(Int, 1, 1<<15-1), Default: "3",
		Meaning: "replication factor of __share_group_state, which grows to it as brokers join",
	},
	{
		Name: "share.coordinator.state.topic.min.isr", Rule: atLeast(Int, 1), Default: "2",
		Meaning: "min.insync.replicas of __share_group_state at creation and as it grows, capped at its replication factor",
	},
	{
		Name: "share.coordinator.state.topic.segment.bytes", Rule: atLeast(Int, mib), Default: "104857600",
		Meaning: "segment.bytes of __share_group_state at creation",
	},
}
