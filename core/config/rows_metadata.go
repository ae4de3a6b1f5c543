package config

// metadataRows are the configs of the metadata log and of authorization.
var metadataRows = append(authorizerRows, []Row{
	{
		Name: "metadata.log.max.record.bytes.between.snapshots", Rule: atLeast(Long, 1), Default: "20971520",
		Meaning:    "metadata log bytes after which a new snapshot is written; the log before the previous snapshot is then deleted",
		Simulation: []string{"3000", "20000", "20971520"},
	},
	{
		Name: "metadata.log.max.snapshot.interval.ms", Rule: atLeast(Duration, 0), Default: "3600000",
		Meaning: "maximum time between metadata snapshots if there are new records; 0: no time limit",
	},
	{
		Name: "metadata.log.segment.bytes", Rule: atLeast(Int, mib), Default: "1073741824",
		Meaning: "segment size of the metadata log; only whole segments are deleted",
	},
	{
		Name: "metadata.log.segment.ms", Rule: atLeast(Duration, 1), Default: "604800000",
		Meaning: "maximum age of a metadata log segment before it is rolled",
	},
	{
		Name: "takeover.ignore.acls", Rule: Rule{Type: Bool}, Default: "false",
		Meaning: "allows the first start on an Apache Kafka data directory that has ACLs, although they are not enforced without authorizer.class.name",
	},
}...)
