package config

// doubleMax is Java's Double.MAX_VALUE, which Kafka uses for "unlimited".
const doubleMax = "1.7976931348623157E308"

// compactionRows are the configs of log compaction (cleanup.policy=compact).
var compactionRows = []Row{
	{
		Name: "log.cleaner.enable", Rule: Rule{Type: Bool}, Default: "true",
		Meaning: "logs with cleanup.policy=compact are compacted; false: they only grow",
	},
	{
		Name: "log.cleaner.backoff.ms", Rule: atLeast(Duration, 0), Default: "15000", Dynamic: true,
		Meaning:    "how long to wait when no log needs compaction",
		Simulation: []string{"50", "500", "15000"},
	},
	{
		Name: "log.cleaner.dedupe.buffer.size", Rule: atLeast(Long, mib), Default: "134217728", Dynamic: true,
		Meaning: "memory for the keys of the log that is compacted; a log with more keys takes several passes",
	},
	{
		Name: "log.cleaner.io.max.bytes.per.second", Rule: Rule{Type: Amount, Min: 1}, Default: doubleMax, Dynamic: true,
		Meaning:    "how fast compaction reads and writes, both together",
		Simulation: []string{"200000", doubleMax},
	},
	{
		Name: "log.cleaner.delete.retention.ms", Rule: atLeast(Duration, 0), Default: "86400000",
		Meaning:    "how long a record without value, which deletes its key, stays after its first compaction",
		Simulation: []string{"0", "1000", "86400000"},
	},
	{
		Name: "log.cleaner.min.cleanable.ratio", Rule: Rule{Type: Ratio}, Default: "0.5",
		Meaning:    "a log is compacted when more than this share of it is new",
		Simulation: []string{"0", "0.5"},
	},
	{
		Name: "log.cleaner.min.compaction.lag.ms", Rule: atLeast(Duration, 0), Default: "0",
		Meaning:    "a segment is left alone until its newest record is older",
		Simulation: []string{"0", "300"},
	},
	{
		Name: "log.cleaner.max.compaction.lag.ms", Rule: atLeast(Duration, 1), Default: longMaxText,
		Meaning:    "a log with a new record that is older is compacted, whatever share of it is new",
		Simulation: []string{"2000", longMaxText},
	},
}
