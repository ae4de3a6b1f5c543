package config

// shareStateRows are the configs of the share coordinator (KIP-932).
var shareStateRows = []Row{
	{
		Name: "group.share.max.share.sessions", Rule: atLeast(Int, 1), Default: "2000",
		Meaning: "the most members of share groups that may read from a broker at once",
	},
	{
		Name: "share.retry.backoff.ms", Rule: atLeast(Duration, 0), Default: "0", Dynamic: true,
		Meaning:    "how long a record waits that a consumer of a share group gave back, before others get it; it doubles with each try (0: it does not wait)",
		Simulation: []string{"0", "100"},
	},
	{
		Name: "share.retry.backoff.max.ms", Rule: atLeast(Duration, 0), Default: "60000", Dynamic: true,
		Meaning: "the longest that it waits",
	},
	{
		Name: "share.dead.letter.prefix", Rule: Rule{Type: String}, Default: "",
		Meaning: "records that a share group gives up are copied to the topic PREFIXGROUP, with the reason in their headers; not set: they are not",
	},
	{
		Name: "share.coordinator.write.timeout.ms", Rule: atLeast(Duration, 1), Default: "5000",
		Meaning: "how long an acknowledgement waits until its record in __share_group_state is committed, before it is written again",
	},
	{
		Name: "share.coordinator.snapshot.update.records.per.snapshot", Rule: between(Int, 0, 500), Default: "500",
		Meaning:    "changes of a share group's state in a partition, until all of it is written again",
		Simulation: []string{"3", "500"},
	},
	{
		Name: "share.coordinator.cold.partition.snapshot.interval.ms", Rule: atLeast(Duration, 1), Default: "300000",
		Meaning:    "a state that changes less often is written again after so long",
		Simulation: []string{"2000", "300000"},
	},
	{
		Name: "share.coordinator.state.topic.prune.interval.ms", Rule: atLeast(Duration, 1), Default: "300000",
		Meaning:    "how often records of __share_group_state are deleted that nobody needs",
		Simulation: []string{"3000", "300000"},
	},
	{
		Name: "share.coordinator.state.topic.num.partitions", Rule: atLeast(Int, 1), Default: "50",
		Meaning: "partitions of __share_group_state, when it is made",
	},
	{
		Name: "share.coordinator.state.topic.replication.factor", Rule: between(Int, 1, 1<<15-1), Default: "",
		Meaning: "replicas of __share_group_state, when it is made; not set: 3, or as many as there are brokers",
	},
	{
		Name: "share.coordinator.state.topic.min.isr", Rule: atLeast(Int, 1), Default: "2",
		Meaning: "min.insync.replicas of __share_group_state, when it is made; it gets no more than it has replicas",
	},
	{
		Name: "share.coordinator.state.topic.segment.bytes", Rule: atLeast(Int, mib), Default: "104857600",
		Meaning: "segment.bytes of __share_group_state, when it is made",
	},
}
