package config

// tieredRows are the configs of tiered storage (KIP-405).
var tieredRows = []Row{
	{
		Name: tieredEnableConfig, Rule: Rule{Type: Bool}, Default: "false",
		Meaning: "whether topics may use tiered storage; also needs remote.log.storage.url",
	},
	{
		Name: tieredURLConfig, Rule: Rule{Type: String}, Default: "",
		Meaning: "the object store, the same on all nodes: s3://BUCKET/PREFIX or file:///DIRECTORY",
	},
	{
		Name: "remote.log.storage.s3.endpoint", Rule: Rule{Type: String}, Default: "",
		Meaning: "the S3 server, https://HOST[:PORT] or http://HOST[:PORT]; not set: Amazon S3",
	},
	{
		Name: "remote.log.storage.s3.region", Rule: Rule{Type: String}, Default: "us-east-1",
		Meaning: "the bucket's region",
	},
	{
		Name: "remote.log.storage.s3.credentials", Rule: oneOf("keys", "role"), Default: "keys",
		Meaning: "keys: the two key configs, or else AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; " +
			"role: the IAM role of the machine or pod",
	},
	{
		Name: "remote.log.storage.s3.access.key.id", Rule: Rule{Type: Password}, Default: "",
		Meaning: "the S3 access key ID",
	},
	{
		Name: "remote.log.storage.s3.secret.access.key", Rule: Rule{Type: Password}, Default: "",
		Meaning: "the S3 secret access key",
	},
	{
		Name: "remote.log.storage.cache.bytes", Rule: atLeast(Long, 0), Default: "33554432",
		Meaning: "memory for caching remote data that is read repeatedly; 0: no cache",
	},
	{
		Name: "remote.log.delete.delay.ms", Rule: atLeast(Duration, 0), Default: "3600000",
		Meaning: "delay between the expiry of remote records, or the deletion of their topic, and the deletion of their objects",
	},
	{
		Name: "remote.log.manager.task.interval.ms", Rule: atLeast(Duration, 1), Default: "30000",
		Meaning: "interval between checks for segments to upload, evict or delete",
	},
	{
		Name: "remote.log.manager.copy.max.bytes.per.second", Rule: atLeast(Long, 1), Default: longMaxText, Dynamic: true,
		Meaning: "maximum upload rate of this broker",
	},
	{
		Name: "remote.log.manager.fetch.max.bytes.per.second", Rule: atLeast(Long, 1), Default: longMaxText, Dynamic: true,
		Meaning: "maximum rate at which this broker reads from the object store for consumers",
	},
	{
		Name: "remote.list.offsets.request.timeout.ms", Rule: atLeast(Duration, 1), Default: "30000", Dynamic: true,
		Meaning: "how long a ListOffsets request without a timeout of its own waits for the object store",
	},
	{
		Name: "log.local.retention.ms", Rule: atLeast(Duration, -2), Default: "-2",
		Meaning: "how long a tiered topic keeps uploaded segments on local disk; -2: same as retention.ms",
	},
	{
		Name: "log.local.retention.bytes", Rule: atLeast(Long, -2), Default: "-2",
		Meaning: "bytes per partition that a tiered topic keeps on local disk once they are uploaded; -2: same as retention.bytes",
	},
}
