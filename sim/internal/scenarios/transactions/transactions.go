// Package transactions has the scenarios for transactions and idempotent producers.
//
// All scenarios share three models: of a partition (partition.go), of a transactional ID
// (txn_model.go), and of a group's offsets (offsets.go). A harness holds the models of one run. Its
// methods send a request, compare the response with the models, and update them.
package transactions

import "barnabas/sim/scenario"

// All returns the scenarios.
func All() []scenario.Scenario {
	return []scenario.Scenario{
		{
			Name: "transactions-coordinator", Doc: "producers of both transaction versions and their zombies send valid, invalid and retried requests",
			Setup: baseSetup, Play: coordinator,
		},
		{Name: "transactions-offsets", Doc: "offsets are committed inside and outside transactions, with and without group members", Setup: offsetsSetup, Play: offsets},
		{
			Name: "transactions-markers", Doc: "transactions overlap in one partition, an admin client writes their markers, and some hang",
			Setup: markersSetup, Play: markers,
		},
		{Name: "transactions-compaction", Doc: "a topic with committed, aborted and open transactions is compacted", Setup: compactionSetup, Play: compaction},
		{Name: "transactions-sequences", Doc: "idempotent producers resend batches, skip sequences, change epochs and expire", Setup: sequencesSetup, Play: sequences},
		{
			Name: "transactions-first-batches", Doc: "new producers pipeline batches, and none overtakes a rejected first one",
			Setup: firstBatchesSetup, Play: firstBatches,
		},
		{Name: "transactions-faults", Doc: "brokers fail while a transaction completes", Setup: faultsSetup, Play: faults},
		{Name: "transactions-clocks", Doc: "transactions time out, and transactional IDs expire", Setup: clocksSetup, Play: clocks},
		{Name: "transactions-power-loss", Doc: "all brokers lose power under durability=replicated", Setup: powerLossSetup, Play: powerLoss},
		{Name: "transactions-expiry", Doc: "hundreds of transactional IDs expire at once, and stay expired", Setup: expirySetup, Play: expiry},
		{Name: "transactions-exhaustion", Doc: "a producer's last epoch ends in every way, and the producer retries", Setup: singleBroker, Play: exhaustion},
		{Name: "transactions-late-end", Doc: "an EndTxn without KIP-890 arrives during the next transaction", Setup: baseSetup, Play: lateEnd},
		{
			Name: "transactions-late-writes", Doc: "batches, offsets and partitions of a producer without KIP-890 arrive after their transaction",
			Setup: baseSetup, Play: lateWrites,
		},
	}
}

// baseSetup chooses a single broker, or sometimes three.
func baseSetup(d *scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: scenario.Pick(d, 1, 1, 3)}
}
