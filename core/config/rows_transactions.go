package config

// transactionRows are the configs of transactions.
var transactionRows = []Row{
	{
		Name: "transaction.max.timeout.ms", Rule: atLeast(Duration, 1), Default: "900000",
		Meaning: "the longest time that a producer may ask for to end a transaction in",
	},
	{
		Name: "transactional.id.expiration.ms", Rule: atLeast(Duration, 1), Default: "604800000",
		Meaning: "a transactional id that nobody uses is forgotten after so long",
	},
	{
		Name: "transaction.remove.expired.transaction.cleanup.interval.ms", Rule: atLeast(Duration, 1), Default: "3600000",
		Meaning: "how often coordinators delete expired transactional ids",
	},
	{
		Name: "transaction.partition.verification.enable", Rule: Rule{Type: Bool}, Default: "true", Dynamic: true,
		Meaning: "whether a partition asks the coordinator before it takes the first batch of an older client's transaction",
	},
	{
		Name: "transaction.state.log.num.partitions", Rule: atLeast(Int, 1), Default: "50",
		Meaning: "partitions of __transaction_state, when it is made",
	},
	{
		Name: "transaction.state.log.replication.factor", Rule: between(Int, 1, 1<<15-1), Default: "",
		Meaning: "replicas of __transaction_state, when it is made; not set: 3, or as many as there are brokers",
	},
	{
		Name: "transaction.state.log.min.isr", Rule: atLeast(Int, 1), Default: "2",
		Meaning: "min.insync.replicas of __transaction_state, when it is made; it gets no more than it has replicas",
	},
	{
		Name: "transaction.state.log.segment.bytes", Rule: atLeast(Int, mib), Default: "104857600",
		Meaning: "segment.bytes of __transaction_state, when it is made",
	},
}
