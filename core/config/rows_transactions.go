package config

// transactionRows are the configs of transactions.
var transactionRows = []Row{
	{
		Name: "transaction.max.timeout.ms", Rule: atLeast(Duration, 1), Default: "900000",
		Meaning: "maximum transaction timeout that a producer may request",
	},
	{
		Name: "transactional.id.expiration.ms", Rule: atLeast(Duration, 1), Default: "604800000",
		Meaning: "how long an unused transactional ID is retained",
	},
	{
		Name: "transaction.remove.expired.transaction.cleanup.interval.ms", Rule: atLeast(Duration, 1), Default: "3600000",
		Meaning: "interval between deletions of expired transactional IDs",
	},
	{
		Name: "transaction.partition.verification.enable", Rule: Rule{Type: Bool}, Default: "true", Dynamic: true,
		Meaning: "whether a leader verifies with the coordinator that a partition is in an older client's transaction before it accepts the first batch",
	},
	{
		Name: "transaction.state.log.num.partitions", Rule: atLeast(Int, 1), Default: "50",
		Meaning: "partition count of __transaction_state at creation",
	},
	{
		Name: "transaction.state.log.replication.factor", Rule: between(Int, 1, 1<<15-1), Default: "3",
		Meaning: "replication factor of __transaction_state, which grows to it as brokers join",
	},
	{
		Name: "transaction.state.log.min.isr", Rule: atLeast(Int, 1), Default: "2",
		Meaning: "min.insync.replicas of __transaction_state at creation and as it grows, capped at its replication factor",
	},
	{
		Name: "transaction.state.log.segment.bytes", Rule: atLeast(Int, mib), Default: "104857600",
		Meaning: "segment.bytes of __transaction_state at creation",
	},
}
