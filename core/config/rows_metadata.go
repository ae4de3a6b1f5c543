package config

// metadataRows are the configs of the metadata log and of authorization.
var metadataRows = append(authorizerRows, []Row{
	{
		Name: "metadata.log.max.record.bytes.between.snapshots", Rule: atLeast(Long, 1), Default: "20971520",
		Meaning:    "a snapshot of the metadata is written when so much came since the last one; the log below the one before goes",
		Simulation: []string{"3000", "20000", "20971520"},
	},
	{
		Name: "metadata.log.max.snapshot.interval.ms", Rule: atLeast(Duration, 0), Default: "3600000",
		Meaning: "… and when the last one is so old, and something came since; 0: not for that reason",
	},
	{
		Name: "metadata.log.segment.bytes", Rule: atLeast(Int, mib), Default: "1073741824",
		Meaning: "the size of the metadata log's files, of which only whole ones go",
	},
	{
		Name: "metadata.log.segment.ms", Rule: atLeast(Duration, 1), Default: "604800000",
		Meaning: "… and how old one may grow",
	},
	{
		Name: "takeover.ignore.acls", Rule: Rule{Type: Bool}, Default: "false",
		Meaning: "the first start on a folder of Apache Kafka's takes it over though it has ACLs, which have no effect without authorizer.class.name",
	},
}...)
