// Package records has the scenarios about what becomes of records: how they are written, found, fetched, deleted, compacted, and left for Apache Kafka.
//
// All scenarios share one model of topics and partitions (model.go), and the requests that are judged by it.
package records

import "barnabas/sim/scenario"

// All returns the scenarios.
func All() []scenario.Scenario {
	return []scenario.Scenario{
		{Name: "records-fields", Doc: "every field of a record comes back, through each codec and type of timestamp", Setup: mostlyOne, Play: fields},
		{Name: "records-refusals", Doc: "batches that are broken or out of bounds are refused, and their neighbours are not", Setup: refusalsSetup, Play: refusals},
		{Name: "records-times", Doc: "offsets are found by time and by leader epoch, while the start of the log moves", Setup: mostlyOne, Play: times},
		{Name: "records-retention", Doc: "segments roll and expire exactly when their sizes and times say so", Setup: retentionSetup, Play: retention},
		{Name: "records-compaction", Doc: "compaction removes what it must, when it may, and nothing else", Setup: compactionSetup, Play: compaction},
		{Name: "records-fetches", Doc: "fetches of many partitions keep their limits of bytes, and wait as long as they should", Setup: fetchesSetup, Play: fetches},
		{Name: "records-sessions", Doc: "fetch sessions tell all news and no more, take turns, and give way to each other", Setup: sessionsSetup, Play: sessions},
		{Name: "records-handover", Doc: "a clean stop leaves Apache Kafka's files, and a start takes over what Kafka left", Setup: alone, Play: handover},
	}
}

// alone is a single broker, which may hand its folder over. Two invariants compare a start with the journal, which does not count then.
func alone(*scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: 1, Unjudged: []string{"CleanStop", "LogStructure"}}
}

func mostlyOne(d *scenario.Draws) scenario.Setup {
	if d.OneIn(4) {
		return scenario.Setup{Brokers: 3}
	}
	return alone(d)
}
