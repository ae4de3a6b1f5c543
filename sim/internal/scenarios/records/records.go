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
		{Name: "records-fields", Doc: "every record field round-trips with each codec and timestamp type", Setup: usuallySingleBrokerSetup, Play: playFields},
		{Name: "records-refusals", Doc: "invalid batches are rejected without affecting other partitions of the request", Setup: rejectionsSetup, Play: playRejections},
		{Name: "records-times", Doc: "offset lookups by timestamp and leader epoch, while the log start offset advances", Setup: usuallySingleBrokerSetup, Play: playTimestamps},
		{Name: "records-retention", Doc: "segments roll and expire exactly at their size and time limits", Setup: retentionSetup, Play: playRetention},
		{Name: "records-compaction", Doc: "compaction removes exactly the obsolete records, and only when it is due", Setup: compactionSetup, Play: playCompaction},
		{Name: "records-fetches", Doc: "multi-partition fetches respect their byte limits and wait times", Setup: fetchesSetup, Play: playFetches},
		{Name: "records-sessions", Doc: "fetch sessions return exactly the changes, starve no partition, and are evicted correctly", Setup: sessionsSetup, Play: playSessions},
		{Name: "records-handover", Doc: "a clean shutdown leaves valid Apache Kafka files, and startup takes over Kafka's", Setup: singleBrokerSetup, Play: playHandover},
		{Name: "records-crashes", Doc: "a broker crashes at chosen disk operations, and a journal commit is corrupted", Setup: crashesSetup, Play: playCrashes},
		{Name: "records-uncommitted", Doc: "retention and compaction ignore the records above a stalled high watermark", Setup: uncommittedSetup, Play: playUncommitted},
		{Name: "records-flush", Doc: "records survive a power loss once flush.messages or flush.ms is reached", Setup: flushSetup, Play: playFlush},
		{Name: "records-codecs", Doc: "huge, oversized and malformed compressed batches are stored exactly, or rejected", Setup: codecsSetup, Play: playCodecs},
	}
}

// singleBrokerSetup uses a single broker, whose data directory may be handed over. It disables the
// two invariants that compare the state after startup with the journal, because a handover
// invalidates the journal.
func singleBrokerSetup(*scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: 1, AllowedViolations: []string{"CleanStop", "LogStructure"}}
}

func usuallySingleBrokerSetup(d *scenario.Draws) scenario.Setup {
	if d.OneIn(4) {
		return scenario.Setup{Brokers: 3}
	}
	return singleBrokerSetup(d)
}
