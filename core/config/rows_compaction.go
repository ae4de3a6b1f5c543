package config

// doubleMax is Java's Double.MAX_VALUE, which Kafka uses for "unlimited".
const doubleMax = "1.7976931348623157E308"

// compactionRows are the configs of log compaction (cleanup.policy=compact).
var compactionRows = []Row{
	{
		Name: "log.cleaner.enable", Rule: Rule{Type: Bool}, Default: "true",
		Meaning: "whether logs with cleanup.policy=compact are compacted; if false, they only grow",
	},
	{
		Name: "log.cleaner.backoff.ms", Rule: atLeast(Duration, 0), Default: "15000", Dynamic: true,
		Meaning:    "how long to wait when no log needs compaction",
		Simulation: []string{"50", "500", "15000"},
	},
	{
		Name: "log.cleaner.dedupe.buffer.size", Rule: atLeast(Long, mib), Default: "134217728", Dynamic: true,
		Meaning: "memory for the offset map of the log being compacted; a log with more keys takes several passes",
	},
	{
		Name: "log.cleaner.io.max.bytes.per.second", Rule: Rule{Type: Amount, Min: 1}, Default: doubleMax, Dynamic: true,
		Meaning:    "limit on compaction's combined read and write rate",
		Simulation: []string{"200000", doubleMax},
	},
	{
		Name: "log.cleaner.delete.retention.ms", Rule: atLeast(Duration, 0), Default: "86400000",
		Meaning:    "how long a tombstone is retained after its first compaction",
		Simulation: []string{"0", "1000", "86400000"},
	},
	{
		Name: "log.cleaner.min.cleanable.ratio", Rule: Rule{Type: Ratio}, Default: "0.5",
		Meaning:    "a log is compacted when its uncompacted fraction exceeds this ratio",
		Simulation: []string{"0", "0.5"},
	},
	{
		Name: "log.cleaner.min.compaction.lag.ms", Rule: atLeast(Duration, 0), Default: "0",
		Meaning:    "minimum age of a segment's newest record before the segment is compacted",
		Simulation: []string{"0", "300"},
	},
	{
		Name: "log.cleaner.max.compaction.lag.ms", Rule: atLeast(Duration, 1), Default: longMaxText,
		Meaning:    "a log is compacted, regardless of the ratio, once an uncompacted record is older than this",
		Simulation: []string{"2000", longMaxText},
	},
}
