package page

// Guarantee says in a sentence what an invariant of the simulator, or an anomaly of package linearizability, stands for. It is
// "" for a name that is neither.
func Guarantee(invariant string) string { return guarantees[invariant] }

var guarantees = map[string]string{
	// What was acknowledged.
	"AckedOnDisk":             "A record that was acknowledged is on disk, and stays there.",
	"LostWrite":               "A record that was acknowledged is never lost.",
	"RecoveredCoversPromised": "A broker that starts again still has every record that it had vouched for.",
	"InconsistentOffset":      "An offset holds the same record for ever.",
	"Duplicate":               "A batch that a producer repeats is stored once.",
	"Order":                   "Records of one producer stand in the order in which it sent them.",
	"NeverWritten":            "A log holds only what somebody wrote there.",
	"ProducerIDReused":        "No two producers are ever given the same id.",
	"OffsetOfTimestamp":       "Who asks for a time is told the first record that is not older.",

	// What is there.
	"LogStructure":        "A broker that starts again finds exactly what its disk holds.",
	"CleanStop":           "A broker that was stopped cleanly knows that when it starts again.",
	"BrokerStarts":        "A broker starts on whatever a crash has left of its files.",
	"RefusalNamesPlace":   "A broker that refuses damaged data says where the damage is.",
	"RefusedRecoverable":  "A broker refuses only what can't be recovered.",
	"DeletedRecordsStay":  "Records that were deleted stay deleted, also after a crash.",
	"DeletedRecordsBack":  "Records that were deleted stay deleted.",
	"DeletedTopicServes":  "A topic that was deleted answers nobody.",
	"StartWithoutReason":  "Old records go only when a setting or a client says so.",
	"CorruptBatch":        "Consumers get records as they were written, with a good checksum.",
	"KeptForNobody":       "A broker keeps nothing for clients and partitions that are gone.",
	"StateFits":           "What a broker counts, indexes and waits for fits what it has.",
	"MetadataApplies":     "A broker understands everything that the controller writes down.",
	"CompactionLostKey":   "Compaction keeps the newest record of each key.",
	"CompactionUndone":    "Compaction gets rid of older records of a key.",
	"DeletedKeyBack":      "A key that was deleted stays deleted.",
	"DeletionGoneEarly":   "The record that deletes a key stays long enough for every consumer to see it.",
	"StableEndMonotone":   "The end of what transactions have committed never goes back.",
	"EndsInOrder":         "What a log has on the disk ends no later than what it has in memory.",
	"HighWatermarkStable": "Only records that are durable count as committed.",

	"CompactedRecordChanged": "Compaction changes no record that it keeps.",

	// Replicas and leaders.
	"EpochMonotone":         "A partition's leader epoch never goes back.",
	"HighWatermarkMonotone": "Records that were committed stay committed.",
	"HighWatermarkBacked":   "Records count as committed only when enough replicas are in sync.",
	"FollowersAsTold":       "A leader counts on its followers for what they have told it.",
	"LeaderAppendOnly":      "A leader never takes back what is in its log.",
	"LedInOldEpoch":         "A broker that was restarted leads only in a new epoch.",
	"OneLeader":             "A partition has one leader in each epoch.",
	"CloneRegistered":       "A copy of a running broker is not registered in its place.",
	"LeaderHasCommitted":    "Whoever becomes leader has every record that was committed.",
	"InSyncHasCommitted":    "Every replica that counts as in sync has every committed record on its disk.",
	"OneController":         "There is one controller in each epoch.",
	"CommittedByMajority":   "A change of the metadata counts only when a majority has it on disk.",
	"CommittedMetadata":     "Metadata that were committed are never lost.",
	"MetadataAgree":         "All brokers come to know the same metadata.",
	"GoesOnWithout":         "A cluster goes on without one of its brokers.",

	// Time.
	"Liveness":            "When all faults are over, everything that clients wait for gets done.",
	"Standstill":          "No client waits for more than ten seconds while nothing hinders its brokers.",
	"OverBudget":          "Nobody asks again and again without a pause.",
	"ClosedWithoutReason": "A broker closes no connection without a reason.",
	"TookTooLong":         "In a calm cluster, each kind of operation is done soon.",
	"LostWithoutReason":   "A replica falls out of sync, and a broker loses its leadership, only for a reason.",
	"BrokerFailed":        "A broker gives up only when its disk fails.",
	"Panic":               "The program notices no error of its own.",
	"DigestMismatch":      "A seed runs in the same way each time.",

	// Answers.
	"Skipped":                 "A consumer is given every record, without a gap.",
	"ReadAboveHighWatermark":  "Consumers see only records that are committed.",
	"ReadAboveStableEnd":      "Consumers of committed records see none of a transaction that is open.",
	"StartAboveHighWatermark": "A log begins no later than what is committed ends.",
	"UnexpectedError":         "A request fails only with an error that fits what happened.",
	"UnlikeModel":             "Each answer is the one that follows from all requests before it.",
	"NotInTime":               "What a cluster has to do, it does in time.",
	"ForwardedUnauthorized":   "The controller executes a request only if the current ACLs allow it to the client.",
	"IdentityConfused":        "A client is served only as the principal that it has proved to be.",
	"DurableWhenSaid":         "The journal calls nothing durable before it is synced.",
	"CostsTooMuch":            "Work takes no more time, messages, writes or memory than it needs.",
	"WrongAnswer":             "Who asks is told what is so.",
	"RecordsWithheld":         "Who asks for records that are there gets some.",
	"RefusedWithoutReason":    "A broker refuses a request only for a reason.",

	// Consumer groups.
	"GenerationMonotone": "The generation of a consumer group never goes back.",
	"OneOwner":           "A partition belongs to one member of a consumer group at a time.",
	"FencedCommit":       "A former member of a consumer group commits nothing more.",
	"GroupSkipped":       "A consumer group passes over no record.",
	"AssignmentLost":     "Every partition is given to some member of the consumer group.",
	"TwoActive":          "One thread of a Kafka Streams application works on a task at a time.",
	"TaskIdle":           "Some thread of a Kafka Streams application works on every task.",

	// Share groups.
	"QueueLost":        "A share group passes over no record that nobody has done.",
	"TwoHolders":       "A record of a share group goes to one member at a time.",
	"DoneAgain":        "A record that a share group has done never comes back.",
	"CountFell":        "A share group never forgets how often it has tried a record.",
	"TriedTooOften":    "A share group gives up a record that it has tried often enough.",
	"GivenUncommitted": "A share group that reads committed records gets no others.",
	"QueueStands":      "A share group comes to the end of its records.",

	// Users and ACLs.
	"StrangerServed":  "Only users of the cluster are served where brokers ask who clients are.",
	"UserRefused":     "A user with the right password is served.",
	"ForbiddenServed": "A user does only what ACLs allow.",
	"RightRefused":    "A user may do everything that ACLs allow.",

	// Quotas.
	"QuotaExceeded":         "A client gets no more than its quota allows.",
	"ThrottledWithoutQuota": "A client without a quota need not wait.",

	// What clients alone can see: package linearizability.
	"inconsistent-offsets":   "An offset holds the same record for ever.",
	"duplicate":              "A record that is sent once stands in the log once.",
	"lost-write":             "A record that was acknowledged is never lost.",
	"unseen":                 "A record that was acknowledged can be read.",
	"G1a":                    "Nobody reads a record whose sending has certainly failed.",
	"unwritten":              "Nobody reads a record that was never sent.",
	"nonmonotonic-poll":      "A consumer never goes back by itself.",
	"poll-skip":              "A consumer is given every record, without a gap.",
	"int-nonmonotonic-poll":  "A consumer is given records in the order of their offsets.",
	"int-poll-skip":          "A consumer is given every record, without a gap.",
	"nonmonotonic-send":      "Records of one producer stand in the order in which it sent them.",
	"int-nonmonotonic-send":  "The records of a batch stay in their order.",
	"int-send-skip":          "The records of a batch stand side by side.",
	"torn-batch":             "A batch is stored as a whole or not at all.",
	"real-time-order":        "A record that is sent later stands behind those that are there.",
	"read-before-write":      "Nobody reads a record before it is sent.",
	"stale-end":              "A leader that is asked for the end of its log counts everything that was acknowledged.",
	"register-order":         "Changes take effect in the order in which they were made.",
	"register-state":         "A change succeeds only where it is possible.",
	"register-read":          "Who asks is told what is so.",
	"register-stale":         "Who asks twice is not told something older the second time.",
	"register-lost":          "A change that was confirmed counts until the next one.",
	"torn-transaction":       "Of a transaction all records count, or none.",
	"zombie-commit":          "A process that was replaced commits nothing more.",
	"input-twice":            "A chain of transactions has one result of each record.",
	"input-skipped":          "A chain of transactions passes over no record.",
	"NotLinearizable":        "What clients are told fits some order in which it can have happened.",
	"LinearizabilityUnknown": "Every history can be judged in time.",
}
