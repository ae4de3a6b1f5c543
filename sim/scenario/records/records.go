// Package records has the scenarios about what becomes of records: how they are written, found, fetched, deleted, compacted, and left for Apache Kafka.
//
// All scenarios share one model of topics and partitions (model.go), and the requests that are judged by it.
package records

import "barnabas/sim/scenario"

// All returns the scenarios.
func All() []scenario.Scenario {
	return []scenario.Scenario{
		{Name: "records-fields", Doc: "every field of a record comes back, through each codec and type of timestamp", Setup: usuallySingleBrokerSetup, Play: playFields},
		{Name: "records-refusals", Doc: "batches that are broken or out of bounds are refused, and their neighbours are not", Setup: rejectionsSetup, Play: playRejections},
		{Name: "records-times", Doc: "offsets are found by time and by leader epoch, while the start of the log moves", Setup: usuallySingleBrokerSetup, Play: playTimestamps},
		{Name: "records-retention", Doc: "segments roll and expire exactly when their sizes and times say so", Setup: retentionSetup, Play: playRetention},
		{Name: "records-compaction", Doc: "compaction removes what it must, when it may, and nothing else", Setup: compactionSetup, Play: playCompaction},
		{Name: "records-fetches", Doc: "fetches of many partitions keep their limits of bytes, and wait as long as they should", Setup: fetchesSetup, Play: playFetches},
		{Name: "records-sessions", Doc: "fetch sessions tell all news and no more, take turns, and give way to each other", Setup: sessionsSetup, Play: playSessions},
		{Name: "records-handover", Doc: "a clean stop leaves Apache Kafka's files, and a start takes over what Kafka left", Setup: singleBrokerSetup, Play: playHandover},
	}
}

// singleBrokerSetup is a single broker, which may hand its folder over. Two invariants compare a start with the journal, which does not count then.
func singleBrokerSetup(*scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: 1, Unjudged: []string{"CleanStop", "LogStructure"}}
}

func usuallySingleBrokerSetup(d *scenario.Draws) scenario.Setup {
	if d.OneIn(4) {
		return scenario.Setup{Brokers: 3}
	}
	return singleBrokerSetup(d)
}
