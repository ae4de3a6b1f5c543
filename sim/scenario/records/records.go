// Package records contains the scenarios about the life of a record: produce, offset lookup, fetch,
// retention, compaction, and handover to Apache Kafka.
//
// [All] lists the scenarios. They share one model of topics and partitions (model.go) and a harness
// (harness.go) that sends requests and compares each response with the model. The other files each
// add the model and the checks for one API or feature.
package records

import "barnabas/sim/scenario"

// All returns the scenarios of this package.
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

// singleBrokerSetup uses a single broker, whose data directory may be handed over. It disables the
// two invariants that compare the state after startup with the journal, because a handover
// invalidates the journal.
func singleBrokerSetup(*scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: 1, Unjudged: []string{"CleanStop", "LogStructure"}}
}

func usuallySingleBrokerSetup(d *scenario.Draws) scenario.Setup {
	if d.OneIn(4) {
		return scenario.Setup{Brokers: 3}
	}
	return singleBrokerSetup(d)
}
