package event

// The events of the coordinators.
var (
	CoordinatorLoaded = declare(Debug, "coordinator.loaded", "partition leader_epoch",
		"A coordinator has replayed its log, and serves requests.")
	CoordinatorReloading = declare(Warn, "coordinator.reloading", "partition error",
		"A coordinator replays its log again, because an append failed.")
	CoordinatorReplayError = declare(Error, "coordinator.replay_error", "partition offset error",
		"A coordinator cannot read its log, and retries.")
	CoordinatorOffsetsSkipped = declare(Error, "coordinator.offsets_skipped", "partition first_offset last_offset",
		"A coordinator skips corrupt offsets that no replica has.")
	CoordinatorRecordSkipped = declare(Error, "coordinator.record_skipped", "partition error",
		"A coordinator skips a record that it cannot decode.")
	CoordinatorPruneError = declare(Warn, "coordinator.prune_error", "partition error",
		"A coordinator cannot delete old records.")

	GroupAssignmentTooLarge = declare(Warn, "group.assignment_too_large", "group bytes limit",
		"A group keeps its assignment, because the new one would be too large to store.")
	GroupRegexTooLarge = declare(Warn, "group.regex_too_large", "group regex bytes limit",
		"A subscription keeps its topics, because the new matches would be too large to store.")
	GroupOffsetSkipped = declare(Error, "group.offset_skipped", "error",
		"A record with a transactional offset cannot be decoded, and is skipped.")

	TransactionUnavailable = declare(Warn, "transaction.unavailable", "error",
		"Transactions cannot be served.")
	TransactionHanging = declare(Warn, "transaction.hanging", "partition producer_id offset _ state _ _",
		"A transaction exceeds the maximum timeout, and its coordinator still tracks it.")
	TransactionHangingAborted = declare(Warn, "transaction.hanging_aborted", "partition producer_id offset _",
		"A hanging transaction that no coordinator tracks is aborted.")
	TransactionOldStillOpen = declare(Warn, "transaction.old_still_open", "count",
		"A recovered broker reports readiness, although transactions from before the recovery are open.")

	ShareStartOffsetUnresolved = declare(Warn, "share.start_offset_unresolved", "group partition error",
		"A share partition starts at the beginning, because its configured start cannot be resolved.")
	ShareRecordsArchived = declare(Warn, "share.records_archived", "group count partition limit",
		"Records reached the delivery count limit, and are not delivered again.")
	ShareStateTruncated = declare(Warn, "share.state_truncated", "group offset partition leader_epoch end_offset",
		"The log lost records that a share group had reached, so delivery resumes earlier.")
	ShareDeadLettersExpired = declare(Warn, "share.dead_letters_expired", "group first_offset last_offset partition",
		"Records were deleted before their dead letters were written.")
	ShareDeadLetterRejected = declare(Error, "share.dead_letter_rejected", "group offset partition topic error",
		"A record has no dead letter, because the topic rejects it.")
	ShareDeadLetterDelayed = declare(Warn, "share.dead_letter_delayed", "group offset partition topic error",
		"A dead letter cannot be written yet.")
	ShareDeadLetterTruncated = declare(Warn, "share.dead_letter_truncated", "group offset partition topic",
		"A dead letter only refers to its record, which is too large.")
)
