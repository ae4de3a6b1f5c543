// Package replicas contains the scenarios about partition leaders, the ISR, the controller and the
// metadata quorum.
//
// Many of them kill some nodes and send requests in their name (fake_broker.go), which gives the
// scenario full control over what a broker or voter sends and when.
//
// [All] lists the scenarios. controller*.go tests the controller against fake brokers, leader*.go
// tests one real leader against fake followers, and quorum*.go tests the metadata quorum. The
// remaining scenarios use only real brokers.
package replicas

import "barnabas/sim/scenario"

// All returns the scenarios of this package.
func All() []scenario.Scenario {
	return []scenario.Scenario{
		{Name: "replicas-controller", Doc: "leaders and ISRs match the model while brokers join and leave and partitions are reassigned", Setup: controllerSetup, Play: playController},
		{Name: "replicas-sessions", Doc: "the controller fences brokers and elects leaders neither late nor early", Setup: sessionsSetup, Play: playSessions},
		{Name: "replicas-leader", Doc: "followers fetch at random offsets, and the leader commits exactly what they have", Setup: leaderSetup, Play: playLeader},
		{Name: "replicas-pace", Doc: "slow and unresponsive followers leave the ISR in time, and others stay", Setup: lagSetup, Play: playLag},
		{Name: "replicas-histories", Doc: "logs diverge over several epochs, and followers converge on the leader's log", Setup: divergenceSetup, Play: playDivergence},
		{Name: "replicas-throttles", Doc: "reassignments copy at the throttled rate, and survive cancellation and restarts", Setup: throttlesSetup, Play: playThrottles},
		{Name: "replicas-quorum", Doc: "voters are partitioned, deposed, replaced, removed and added", Setup: quorumSetup, Play: playQuorum},
		{Name: "replicas-returns", Doc: "a replica or controller returns after topic growth or other controllers' terms", Setup: returnsSetup, Play: playReturns},
		{Name: "replicas-restores", Doc: "a replica is restored, remounted or cloned, and no committed record is lost", Setup: restoresSetup, Play: playRestores},
		{Name: "replicas-rebuilt-quorum", Doc: "a broker returns with records of a history that recover-quorum has replaced", Setup: rebuiltQuorumSetup, Play: playRebuiltQuorum},
		{Name: "replicas-forked-metadata", Doc: "a restored controller gives one leader epoch to two leaders, whose logs must converge", Setup: forkedMetadataSetup, Play: playForkedMetadata},
		{Name: "replicas-rollbacks", Doc: "producers outlive a disk that is rolled back or emptied, and none gets the ID of another", Setup: rollbackSetup, Play: playRollbacks},
		{Name: "replicas-lost-positions", Doc: "a consumer outlives a recovery or a copy, and its group skips no record, with or without an epoch", Setup: rollbackSetup, Play: playLostPositions},
		{Name: "replicas-copied-voters", Doc: "voters return from backups and start in any order, and lose no metadata and reuse no offsets", Setup: copiedVotersSetup, Play: playCopiedVoters},
		{Name: "replicas-spared-records", Doc: "overdue records get another retention period in a directory without a record of its last run", Setup: sparedSetup, Play: playSparedRecords},
		{Name: "replicas-uptime", Doc: "records and state expire by uptime, despite outages, clock steps and old timestamps", Setup: uptimeSetup, Play: playUptime},
		{Name: "replicas-conditions", Doc: "brokers report stalled groups and reassignments, and too few racks, exactly while those last", Setup: conditionsSetup, Play: playConditions},
		{Name: "replicas-purges", Doc: "a replica returns after the others have removed a tombstone and an abort marker that it lacks", Setup: purgesSetup, Play: playPurges},
		{Name: "replicas-interrupted-copy", Doc: "the copy of a compacted log is interrupted at random, while keys are deleted and purged", Setup: copiesSetup, Play: playCopies},
		{Name: "replicas-empty-follower", Doc: "an empty follower copies the offsets that an unclean election has reused", Setup: emptyFollowerSetup, Play: playEmptyFollower},
		{Name: "replicas-wrong-disks", Doc: "all brokers start on empty disks, and lose nothing once their own disks return", Setup: electionsSetup, Play: playWrongDisks},
		{Name: "replicas-only-replica", Doc: "an only replica waits for its disk, or for an unclean election", Setup: emptyFollowerSetup, Play: playOnlyReplica},
		{Name: "replicas-growth", Doc: "topics grow to their replication factor as brokers join, unless an operator chose another", Setup: growthSetup, Play: playGrowth},
		{Name: "replicas-default-min-isr", Doc: "leaders, the ELR and DescribeConfigs agree on an unset min.insync.replicas", Setup: defaultMinISRSetup, Play: playDefaultMinISR},
		{Name: "replicas-stale", Doc: "a stale replica neither wins a log comparison nor confirms a restored log", Setup: electionsSetup, Play: playStaleReplica},
		{Name: "replicas-missed-deletion", Doc: "the winner of a log comparison applies the deletion that it missed", Setup: missedDeletionSetup, Play: playMissedDeletion},
		{Name: "replicas-handover", Doc: "a leader that its followers cannot reach hands over to a complete replica", Setup: handoverSetup, Play: playHandover},
		{Name: "replicas-impaired", Doc: "a broker with a hung disk or without a controller gives way, but only where another can serve", Setup: impairedSetup, Play: playImpaired},
		{Name: "replicas-slow-disks", Doc: "one slow broker gives way, and a controller is elected although all disks are slow", Setup: slowDisksSetup, Play: playSlowDisks},
		{Name: "replicas-succession", Doc: "a controller that stops, crashes, hangs or is removed is replaced in time, and no other", Setup: successionSetup, Play: playSuccession},
		{Name: "replicas-votes", Doc: "one voter handles random fetches and votes, and remembers its vote after a crash", Setup: votesSetup, Play: playVotes},
		{Name: "replicas-limits", Doc: "fetches, ISR changes and markers exceed the size of one request", Setup: limitsSetup, Play: playLimits},
		{Name: "replicas-producer-limit", Doc: "only new producers are rejected at the limit on producer state, which survives restarts", Setup: producerLimitSetup, Play: playProducerLimit},
		{Name: "replicas-backpressure", Doc: "followers stay in the ISR, and rejoin it, under full acks=all load", Setup: backpressureSetup, Play: playBackpressure},
		{Name: "replicas-peer-errors", Doc: "requests between nodes fail with every retriable error", Setup: peerErrorsSetup, Play: playPeerErrors},
		{Name: "replicas-failed-links", Doc: "requests between brokers complete while a link between two of them stays down", Setup: failedLinksSetup, Play: playFailedLinks},
		{Name: "replicas-absent-follower", Doc: "retention and compaction continue while the only follower is down", Setup: smallDiskSetup, Play: playAbsentFollower},
		{Name: "replicas-retention", Doc: "the size of a replica that has not compacted deletes nothing, and the limit still applies", Setup: retentionSetup, Play: playRetention},
		{Name: "replicas-full-compaction", Doc: "compaction frees a full disk, also while the follower is down", Setup: smallDiskSetup, Play: playFullCompaction},
		{Name: "replicas-full-follower", Doc: "a trim frees a follower's full disk", Setup: smallDiskSetup, Play: playFullFollower},
		{Name: "replicas-scrub", Doc: "a follower finds and repairs a corrupt batch that no client reads", Setup: scrubSetup, Play: playScrub},
		{Name: "replicas-misplaced", Doc: "a leader serves no batch with a flipped offset or epoch, nor another topic's block", Setup: lostBatchSetup, Play: playMisplaced},
		{Name: "replicas-quarantine", Doc: "committed records that were set aside survive a full disk and quarantine.max.bytes", Setup: quarantineSetup, Play: playQuarantine},
		{Name: "replicas-read-errors", Doc: "an only replica's records return when read errors pass", Setup: readErrorsSetup, Play: playReadErrors},
		{Name: "replicas-lost-batch", Doc: "consumers and a new replica pass a corrupt batch once its loss is accepted", Setup: lostBatchSetup, Play: playLostBatch},
		{Name: "replicas-shared-loss", Doc: "replicas with different corrupt ranges give up only what none of them has", Setup: sharedLossSetup, Play: playSharedLoss},
	}
}

// neverMillis is a config value in milliseconds that is longer than any scenario runs.
const neverMillis = "3600000"
