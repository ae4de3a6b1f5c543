package restart

import "strings"

// row declares that a restart may change some fields. Prefer a row with a condition or a view, which
// still compares something. TestRestartCheckReachesEveryRow in package sim fails for a stale row.
type row struct {
	of     string // a struct type, such as "storage.Log"
	fields string // separated by spaces; if empty, every field that has the type or points to it
	why    string
	// when, if set, limits the row to the cases in which it returns true.
	when func(pair) bool
	// view, if set, returns what is compared in place of the field in all other cases. side is one
	// struct of the pair.
	view func(p pair, side value) any
}

func (r *row) isVolatile(p pair) bool {
	if r.when != nil {
		return r.when(p)
	}
	return r.view == nil
}

// Common reasons.
const (
	dependency   = "a config or a dependency, which the process provides"
	inProgress   = "work in progress, which ends with the process"
	cache        = "a cache, which is filled on demand"
	ofProcess    = "describes or counts what this process has done"
	notJournaled = "only checkpoints store it, and the work since the last one is repeated after a crash"
	upperBound   = "an upper bound, which may include state that has since been removed"
	expiry       = "the expiry of producers is not journaled, and is repeated after a crash"
	belowStart   = "all values up to the local start offset mean the same"
	unordered    = "the order of the elements has no meaning"
	awaitsSync   = "may wait for a sync of the journal, which recovery performs"
	deniedByACLs = "the records lack the principal, so the member's next heartbeat applies its ACLs"
	capacities   = "the estimate includes the capacities of slices"
	packing      = "which details the rows share depends on the order of the commits"
	notInRecords = "Kafka's records have no field for it"
)

var volatile = []row{
	{of: "task.Signal", why: inProgress},
	{of: "task.Timer", why: "deadlines start again; the audits check that the required timers are set"},
	{of: "task.Instant", why: "the monotonic clock belongs to the process"},
	{of: "env.RetentionClock", why: "tracks the clocks of this process"},

	// Storage.
	{of: "storage.taskMutex", why: inProgress},
	{of: "storage.Directory", fields: "env options scheduler uptime", why: dependency},
	{of: "storage.Directory", fields: "journal", why: "recovery starts a new generation; the logs show its contents"},
	{of: "storage.Directory", fields: "Recovered IsRebuilt HasUnevenLogs recovery returnedFromKafka stopping closing", why: ofProcess},
	{of: "storage.Directory", fields: "journalRechecks changedFloors commits backpressure writeback pacers deferred", why: inProgress},
	{of: "storage.Directory", fields: "large checkpointer changes tasks entryBody backlogTimer commitMark rebuild", why: inProgress},
	{of: "storage.Directory", fields: "cachePolicy repairTimeout failingSegments", why: "observations of the device"},
	{of: "storage.Directory", fields: "files readCache checksums", why: cache},
	{of: "storage.Directory", fields: "trash", why: "replay lists files again that are already deleted"},
	{of: "storage.Directory", fields: "quarantine", why: "lists files, whose copies and removals are not journaled"},
	{of: "storage.Directory", fields: "logs", why: "shown by name", view: logsByName},
	{of: "storage.Directory", fields: "producerEntries", why: expiry, view: remainder("producerEntries", "logs", "countedProducers")},
	{of: "storage.nodeState", fields: "registered pastDurability bootFile sameBoot isCopy isAdopted", why: ofProcess},
	{of: "storage.compactorState", fields: "formatRequested awaitsCheckpoint scratch closedBytes reserve", why: inProgress},
	{of: "storage.compactorState", fields: "formatInUse", why: notJournaled, when: afterCrash},
	{of: "storage.txnFormatState", fields: "requested", why: inProgress},
	{of: "storage.txnFormatState", fields: "inUse durable", why: inProgress, when: isSwitchingFormat},
	{of: "storage.Log", fields: "config", why: dependency},
	{of: "storage.Log", fields: "cleanup", why: "hooks, and arrival times for which replay substitutes the current time (rule S66)"},
	{of: "storage.Log", fields: "isLeading hasMultipleReaders version checkpointedAt", why: ofProcess},
	{of: "storage.Log", fields: "commitIndex writeback syncer large txnSync flush changes setAside repair", why: inProgress},
	{of: "storage.Log", fields: "reads", why: cache},
	{of: "storage.Log", fields: "lastBlock", why: "only the synced copy is stored", when: hasOtherSyncedBlock, view: syncedBlock},
	{of: "storage.Log", fields: "tail", why: "its start depends on the last checkpoint", view: commonTail},
	{of: "storage.Log", fields: "corrupt", why: "reasons are not stored; the copy may find more", when: hasFoundMoreDamage, view: corruptOffsets},
	{of: "storage.Log", fields: "countedProducers", why: expiry, view: uncountedProducers},
	{of: "storage.partitionDir", fields: "syncAll syncsInFlight hasNewFiles", why: inProgress},
	{of: "storage.partitionDir", fields: "checkpoints isNew isStray hasTopicID isOwnerChecked isSwept exported exportedEpochs", why: ofProcess},
	{of: "storage.partitionDir", fields: "lastPath", why: cache},
	{of: "storage.partitionDir", fields: "durable", why: "a crash repeats the creation, and a clean stop completes it"},
	{of: "offsets.Offsets", fields: "fileEnd syncedEnd", why: notJournaled, when: afterCrash},
	{of: "offsets.Offsets", fields: "anchor", why: notJournaled + "; " + belowStart, when: afterCrash, view: effectiveAnchor},
	{of: "offsets.Offsets", fields: "durableStart", why: awaitsSync, when: isUnsynced},
	{of: "offsets.Offsets", fields: "highWatermark", why: "only its floor is stored (rule J21)"},
	{of: "storage.logProgress", fields: "isQueued", why: inProgress},
	{of: "storage.logProgress", fields: "floor", why: "journaled once a second (rule J21)", when: isFloorQueued},
	{of: "storage.logProgress", fields: "durableEpoch", why: awaitsSync, when: isUnsynced},
	{of: "storage.logProgress", fields: "lastCRC", why: "may be unknown (rule S34)", when: eitherIsZero("lastCRC")},
	{of: "storage.batchInfo", fields: "location crc", why: "recovery moves and verifies the unsynced batches"},
	{of: "storage.batchInfo", fields: "quarantined unreadable", why: ofProcess},
	{of: "storage.batchInfo", fields: "appendedCRC", why: "may be unknown", when: eitherIsZero("appendedCRC")},
	{of: "storage.logSegment", fields: "syncedMaxTimestamp syncedMaxTimestampOffset", why: notJournaled, when: afterCrash},
	{of: "storage.logSegment", fields: "maxTimestamp maxTimestampOffset", why: upperBound, when: hasTruncatedMaxTimestamp},
	{of: "storage.logSegment", fields: "sealed", why: notJournaled, when: afterCrash},
	{of: "storage.logSegment", fields: "indexSums", why: notJournaled + "; a prefix is verified on use (rule J19)", when: mayHaveOlderIndex},
	{of: "storage.logSegment", fields: "fileExists", why: "stored once the file has synced records", when: isEmptyOrAfterCrash},
	{of: "storage.logSegment", fields: "writeTimes", why: "replay substitutes the current time, which is an upper bound"},
	{of: "storage.logSegment", fields: "hasGenerationName", why: "a clean stop gives the files Kafka's names"},
	{of: "storage.logSegment", fields: "mayHaveGaps", why: notJournaled, when: hasLostScrubResult},
	{of: "storage.logSegment", fields: "index", why: cache},
	{of: "storage.logSegment", fields: "checksums", why: "reads derive them, and each read compares them with the batches (rule J44)"},
	{of: "storage.logSegment", fields: "mustRoll unsynced dirtyInPageCache viewsInFlight loadingIndex indexWaiters", why: inProgress},
	{of: "storage.logCompaction", fields: "inPass pauses mayHaveKafkaNames", why: inProgress},
	{of: "storage.logCompaction", fields: "orphansRemoved lastPassEnd swaps purges lastErrorSum", why: ofProcess},
	{of: "storage.logCompaction", fields: "cleanEnd", why: belowStart, view: atLeastLogStart("cleanEnd")},
	{of: "storage.logCompaction", fields: "offsetMapEnd", why: belowStart, view: atLeastLogStart("offsetMapEnd")},
	{of: "storage.logCompaction", fields: "generation", why: "also counts unfinished segments, whose files are removed", when: lagsAfterCrash("generation")},

	// Producer state.
	{of: "producers.State", fields: "anchor AnchorTxns", why: "the anchor moves with checkpoints; the state at the log end follows from it"},
	{of: "producers.State", fields: "ahead", why: expiry, view: unexpiredProducers},
	{of: "producers.State", fields: "count", why: expiry, view: miscountedProducers},
	{of: "producers.State", fields: "expected changes", why: inProgress},
	{of: "producers.Producer", fields: "firstSeen completed", why: ofProcess},
	{of: "producers.Transactions", fields: "changedFrom", why: inProgress},
	{of: "producers.Transactions", fields: "unreplicated", why: "depends on the high watermark"},
	{of: "producers.Transactions", fields: "firstOpen", why: "undefined without an open transaction", when: hasNoOpenTransaction},

	// Metadata.
	{of: "metadata.Image", fields: "changed removed brokersChanged", why: inProgress},
	{of: "metadata.Image", fields: "TopicsEnd", why: "a version for caches, which a snapshot advances"},
	{of: "metadata.Auxiliary", fields: "rulesChanged usersChanged quotasChanged ipQuotasChanged", why: inProgress},
	{of: "metadata.Auxiliary", fields: "RulesVersion userGenerations lastUserGeneration", why: ofProcess},
	{of: "security.Rules", fields: "byPrincipal", why: unordered, view: aclSets("byPrincipal")},
	{of: "security.Rules", fields: "byResourceAndPrincipal", why: unordered, view: aclSets("byResourceAndPrincipal")},
	{of: "security.Rules", fields: "prefixLengths", why: "keeps an empty map for each resource type", view: usedPrefixLengths},
	{of: "metadata.Auxiliary", fields: "tokenIndex", why: cache},

	// The group coordinator.
	{of: "group.Groups", fields: "host options", why: dependency},
	{of: "group.Groups", fields: "groups", why: "a classic group has no record before its first rebalance ends", view: storedGroups},
	{of: "group.Groups", fields: "maxDecisionBytes", why: upperBound},
	{of: "group.Groups", fields: "regexCache", why: cache},
	{of: "group.Groups", fields: "remoteRequests lastRemoteID oldMembers", why: inProgress},
	{of: "group.Groups", fields: "memory", why: capacities, view: remainder("memory.bytes", "groups", "measuredBytes")},
	{of: "group.group", fields: "measuredBytes isResized", why: "measured on demand; the audit checks it"},
	{of: "group.group", fields: "classic", why: "the record is written when a rebalance ends, as in Kafka", when: isRebalancing},
	{of: "group.topicOffsets", fields: "rows", why: packing, view: unpackedOffsets},
	{of: "group.topicOffsets", fields: "common extraBytes", why: packing},
	{of: "group.classicGroup", fields: "pendingMembers pendingSync hasNewMember", why: inProgress},
	{of: "group.classicGroup", fields: "generation", why: "a converted group has no record until a member has joined", when: neverHadMember},
	{of: "group.classicGroup", fields: "subscribedTopics", why: "they are those of the last rebalance or load, as in Kafka", when: hasStaticMember},
	{of: "group.classicGroup", fields: "cachedTotals", why: cache},
	{of: "group.classicMember", fields: "heartbeats", why: inProgress},
	{of: "group.heldResponses", fields: "count", why: inProgress},
	{of: "group.classicGroup", fields: "members", why: "the record has only the selected protocol", view: membersWithSelectedProtocol},
	{of: "group.Client", fields: "ACLVersion", why: ofProcess},
	{of: "group.assignmentScheduler", why: inProgress},
	{of: "group.consumerGroup", fields: "topicsVersion", why: cache},
	{of: "group.consumerGroup", fields: "estimatedBytes downgradeBytes", why: upperBound},
	{of: "group.consumerMember", fields: "visibility", why: cache},
	{of: "group.consumerMember", fields: "mayLackAssignment", why: inProgress},
	{of: "group.consumerGroup", fields: "subscriptions subscribedTopics", why: deniedByACLs, when: hasDeniedTopics},
	{of: "group.consumerMember", fields: "deniedTopics", why: deniedByACLs},
	{of: "group.consumerMember", fields: "subscription", why: "an element of the group's subscriptions", view: subscribedNames},
	{of: "group.shareGroup", fields: "topicsVersion", why: cache},
	{of: "group.shareGroup", fields: "estimatedBytes", why: upperBound},
	{of: "group.shareGroup", fields: "hasRequestInFlight pendingAlterations waiters", why: inProgress},
	{of: "group.streamsGroup", fields: "configured", why: cache},
	{of: "group.streamsGroup", fields: "estimatedBytes", why: upperBound},
	{of: "group.streamsGroup", fields: "endpointChanges", why: ofProcess},
	{of: "group.streamsGroup", fields: "shutdownRequester", why: notInRecords},
	{of: "group.streamsMember", fields: "taskOffsets taskEndOffsets", why: notInRecords},

	// The transaction coordinator.
	{of: "txn.Transactions", fields: "host options", why: dependency},
	{of: "txn.transaction", fields: "lastEpoch", why: notInRecords, when: hasNoEpochBumpInRecord},
	{of: "txn.transaction", fields: "transitions fence", why: ofProcess},

	// The share coordinator.
	{of: "share.Coordinator", fields: "host options", why: dependency},
	{of: "share.Coordinator", fields: "maxSnapshotBytes", why: upperBound},
	{of: "share.Coordinator", fields: "changes isLogCommitted", why: ofProcess},
	{of: "share.Coordinator", fields: "memoryBytes", why: capacities, view: remainder("memoryBytes", "byKey", "measuredBytes")},
	{of: "share.stateEntry", fields: "measuredBytes", why: capacities},
	{of: "share.stateEntry", fields: "changesAtSnapshot", why: ofProcess},
	{of: "share.stateEntry", fields: "snapshotOffset", why: "advances when the snapshot is committed", when: isSnapshotUncommitted},

	// The budget of client state.
	{of: "clientstate.account", fields: "meters", why: "functions, which measure sessions and storage"},
	{of: "clientstate.account", fields: "ceilings ceilingsLimit exchange", why: ofProcess},
	{of: "clientstate.account", fields: "coordinators", why: "also has what other brokers have reported", view: countedPartitions},
	{of: "clientstate.coordinatorPartition", fields: "isKnown lastBytes lastEpoch", why: "the leader reports it again"},
	{of: "clientstate.leadership", fields: "publishedBytes version", why: ofProcess},
}

// rowsByName has the rows by "package.Type.field", or by "package.Type" for those without fields.
var rowsByName = func() map[string]*row {
	all := make(map[string]*row)
	for i, r := range volatile {
		if r.fields == "" {
			all[r.of] = &volatile[i]
		}
		for field := range strings.FieldsSeq(r.fields) {
			all[r.of+"."+field] = &volatile[i]
		}
	}
	return all
}()
