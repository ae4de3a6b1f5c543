package config

// groupRows are the configs of consumer groups and committed offsets.
var groupRows = []Row{
	{
		Name: "group.min.session.timeout.ms", Rule: atLeast(Duration, 1), Default: "6000",
		Meaning: "the shortest session timeout that a member of a group may ask for",
	},
	{
		Name: "group.max.session.timeout.ms", Rule: atLeast(Duration, 1), Default: "1800000",
		Meaning: "the longest one",
	},
	{
		Name: "group.initial.rebalance.delay.ms", Rule: atLeast(Duration, 0), Default: "3000",
		Meaning:    "how long an empty group waits for more members before its first generation begins",
		Simulation: []string{"0", "500", "3000"},
	},
	{
		Name: "group.max.size", Rule: atLeast(Int, 1), Default: "2147483647",
		Meaning: "the most members a group may have",
	},
	{
		Name: "group.consumer.session.timeout.ms", Rule: atLeast(Duration, 1), Default: "45000",
		Meaning: "how long a member of a group of the new protocol (KIP-848) may be silent before its partitions go to others",
	},
	{
		Name: "group.consumer.min.session.timeout.ms", Rule: atLeast(Duration, 1), Default: "45000",
		Meaning: "the least it may be set to",
	},
	{
		Name: "group.consumer.max.session.timeout.ms", Rule: atLeast(Duration, 1), Default: "60000",
		Meaning: "the most",
	},
	{
		Name: "group.consumer.heartbeat.interval.ms", Rule: atLeast(Duration, 1), Default: "5000",
		Meaning: "how often members of such a group show themselves, and learn of changes",
	},
	{
		Name: "group.consumer.min.heartbeat.interval.ms", Rule: atLeast(Duration, 1), Default: "5000",
		Meaning: "the least it may be set to",
	},
	{
		Name: "group.consumer.max.heartbeat.interval.ms", Rule: atLeast(Duration, 1), Default: "15000",
		Meaning: "the most",
	},
	{
		Name: "group.consumer.max.size", Rule: atLeast(Int, 1), Default: "2147483647",
		Meaning: "the most members such a group may have",
	},
	{
		Name: "group.consumer.assignors", Rule: listOf("uniform", "range"), Default: "uniform,range",
		Meaning: "how its partitions may be assigned; the first is for members that name none",
	},
	{
		Name: "group.consumer.assignment.interval.ms", Rule: atLeast(Duration, 0), Default: "1000", Dynamic: true,
		Meaning:    "a group with more than 1000 members and partitions together is assigned no more often",
		Simulation: []string{"0", "1000"},
	},
	{
		Name: "group.consumer.min.assignment.interval.ms", Rule: atLeast(Duration, 0), Default: "0",
		Meaning: "the least it may be set to",
	},
	{
		Name: "group.consumer.max.assignment.interval.ms", Rule: atLeast(Duration, 0), Default: "15000",
		Meaning: "the most",
	},
	{
		Name: "group.consumer.migration.policy", Rule: oneOf("bidirectional", "upgrade", "downgrade", "disabled"), Default: "bidirectional",
		Meaning: "whether groups with members may change to the new protocol (upgrade), back (downgrade), both or neither; empty ones always may",
	},
	{
		Name: "offset.metadata.max.bytes", Rule: atLeast(Int, 0), Default: "4096",
		Meaning: "the longest text that a client may store with an offset",
	},
	{
		Name: "offsets.commit.timeout.ms", Rule: atLeast(Duration, 1), Default: "5000",
		Meaning: "how long a group's answer waits for its records to be committed",
	},
	{
		Name: "offsets.retention.minutes", Rule: atLeast(Int, 1), Default: "10080",
		Meaning: "offsets of a group without members go after so long",
	},
	{
		Name: "offsets.retention.check.interval.ms", Rule: atLeast(Duration, 1), Default: "600000",
		Meaning:    "how often that is looked at",
		Simulation: []string{"2000", "600000"},
	},
	{
		Name: "offsets.topic.num.partitions", Rule: atLeast(Int, 1), Default: "50",
		Meaning:    "partitions of __consumer_offsets, when it is made",
		Simulation: []string{"1", "3"},
	},
	{
		Name: "offsets.topic.replication.factor", Rule: between(Int, 1, 1<<15-1), Default: "",
		Meaning: "replicas of __consumer_offsets, when it is made: as many as there are brokers, if these are fewer; not set: 3",
	},
	{
		Name: "offsets.topic.segment.bytes", Rule: atLeast(Int, mib), Default: "104857600",
		Meaning: "segment.bytes of __consumer_offsets, when it is made",
	},
}
