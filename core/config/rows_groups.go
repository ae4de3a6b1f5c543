package config

// groupRows are the configs of consumer groups and committed offsets.
var groupRows = []Row{
	{
		Name: "group.min.session.timeout.ms", Rule: atLeast(Duration, 1), Default: "6000",
		Meaning: "minimum session timeout that a member of a classic group may request",
	},
	{
		Name: "group.max.session.timeout.ms", Rule: atLeast(Duration, 1), Default: "1800000",
		Meaning: "maximum session timeout that a member of a classic group may request",
	},
	{
		Name: "group.initial.rebalance.delay.ms", Rule: atLeast(Duration, 0), Default: "3000",
		Meaning:    "how long an empty classic group waits for more members before its first rebalance",
		Simulation: []string{"0", "500", "3000"},
	},
	{
		Name: "group.max.size", Rule: atLeast(Int, 1), Default: "2147483647",
		Meaning: "maximum number of members in a classic group",
	},
	{
		Name: "group.consumer.session.timeout.ms", Rule: atLeast(Duration, 1), Default: "45000",
		Meaning: "how long a consumer group member (KIP-848) may miss heartbeats before it is removed",
	},
	{
		Name: "group.consumer.min.session.timeout.ms", Rule: atLeast(Duration, 1), Default: "45000",
		Meaning: "lower bound for group.consumer.session.timeout.ms",
	},
	{
		Name: "group.consumer.max.session.timeout.ms", Rule: atLeast(Duration, 1), Default: "60000",
		Meaning: "upper bound for group.consumer.session.timeout.ms",
	},
	{
		Name: "group.consumer.heartbeat.interval.ms", Rule: atLeast(Duration, 1), Default: "5000",
		Meaning: "interval between heartbeats of consumer group members",
	},
	{
		Name: "group.consumer.min.heartbeat.interval.ms", Rule: atLeast(Duration, 1), Default: "5000",
		Meaning: "lower bound for group.consumer.heartbeat.interval.ms",
	},
	{
		Name: "group.consumer.max.heartbeat.interval.ms", Rule: atLeast(Duration, 1), Default: "15000",
		Meaning: "upper bound for group.consumer.heartbeat.interval.ms",
	},
	{
		Name: "group.consumer.max.size", Rule: atLeast(Int, 1), Default: "2147483647",
		Meaning: "maximum number of members in a consumer group",
	},
	{
		Name: "group.consumer.assignors", Rule: listOf("uniform", "range"), Default: "uniform,range",
		Meaning: "the available server-side assignors; the first is the default",
	},
	{
		Name: "group.consumer.assignment.interval.ms", Rule: atLeast(Duration, 0), Default: "1000", Dynamic: true,
		Meaning:    "minimum interval between assignments of a consumer group with more than 1000 members and partitions combined, or with a burst of changes",
		Simulation: []string{"0", "1000"},
	},
	{
		Name: "group.consumer.min.assignment.interval.ms", Rule: atLeast(Duration, 0), Default: "0",
		Meaning: "lower bound for group.consumer.assignment.interval.ms",
	},
	{
		Name: "group.consumer.max.assignment.interval.ms", Rule: atLeast(Duration, 0), Default: "15000",
		Meaning: "upper bound for group.consumer.assignment.interval.ms",
	},
	{
		Name: "group.consumer.migration.policy", Default: "bidirectional",
		Rule:    Rule{Type: Enum, Values: []string{"bidirectional", "upgrade", "downgrade", "disabled"}, ignoresCase: true},
		Meaning: "whether non-empty groups may convert to the consumer protocol (upgrade), back to classic (downgrade), both or neither; empty groups always may",
	},
	{
		Name: "offset.metadata.max.bytes", Rule: atLeast(Int, 0), Default: "4096",
		Meaning: "maximum size of the metadata stored with a committed offset",
	},
	{
		Name: "offsets.commit.timeout.ms", Rule: atLeast(Duration, 1), Default: "5000",
		Meaning: "how long a group coordinator's response waits for its records to be committed",
	},
	{
		Name: "offsets.retention.minutes", Rule: atLeast(Int, 1), Default: "10080",
		Meaning: "how long the offsets of an empty group are retained",
	},
	{
		Name: "offsets.retention.check.interval.ms", Rule: atLeast(Duration, 1), Default: "600000",
		Meaning:    "interval between checks for expired offsets",
		Simulation: []string{"2000", "600000"},
	},
	{
		Name: "offsets.topic.num.partitions", Rule: atLeast(Int, 1), Default: "50",
		Meaning:    "partition count of __consumer_offsets at creation",
		Simulation: []string{"1", "3"},
	},
	{
		Name: "offsets.topic.replication.factor", Rule: between(Int, 1, 1<<15-1), Default: "3",
		Meaning: "replication factor of __consumer_offsets, which grows to it as brokers join",
	},
	{
		Name: "offsets.topic.segment.bytes", Rule: atLeast(Int, mib), Default: "104857600",
		Meaning: "segment.bytes of __consumer_offsets at creation",
	},
}
