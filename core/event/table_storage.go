package event

// Corruption and loss in core/storage.
var (
	StorageDamaged = declare(Error, "storage.damaged", "first_offset last_offset partition error",
		"Offsets of a partition are corrupt, and offline until they are repaired.")
	StorageJournalDamaged = declare(Error, "storage.journal_damaged", "path error",
		"Recovery found a corrupt journal commit that had been durable.")
	StorageCheckpointFallback = declare(Warn, "storage.checkpoint_fallback", "path error",
		"A checkpoint is invalid, and recovery used the other one.")
	StorageLastRunNotSaved = declare(Warn, "storage.last_run_not_saved", "error",
		"The configs and the uptime could not be saved for the next start.")
	StorageFilesMissing = declare(Error, "storage.files_missing", "partition path error",
		"Segment files were removed by another program, and their records are offline until they are repaired.")
	StorageUnsyncedLost = declare(Error, "storage.unsynced_lost", "partition end_offset previous_end_offset error",
		"Under durability=replicated, a power loss or a file system failure took the newest records of a replica.")
	StorageBatchQuarantined = declare(Warn, "storage.batch_quarantined", "partition bytes position path copy",
		"The bytes of a corrupt batch were copied to a quarantine file before they are overwritten.")
	StorageBatchNotQuarantined = declare(Error, "storage.batch_not_quarantined", "partition bytes position path error",
		"The disk is full, so the bytes of a corrupt batch are overwritten without a copy.")
)

// Records that core/storage sets aside.
var (
	StorageStrayLog = declare(Error, "storage.stray_log", "partition first_offset last_offset path",
		"The metadata neither assigns nor deletes a local replica, so its records are set aside.")
	StorageStrayDirectory = declare(Error, "storage.stray_directory", "partition path copy",
		"A directory with a partition's name held another topic's records, and was renamed.")
	StorageLeftoverSetAside = declare(Warn, "storage.leftover_set_aside", "partition path copy",
		"A leftover segment file has records that the log lacks, and was moved to the quarantine.")
	StorageTornTailSetAside = declare(Warn, "storage.torn_tail_set_aside", "partition copy",
		"Recovery ended a log at what looks like a torn write, and copied the intact records after it to the quarantine.")
	StorageCommittedSetAside = declare(Error, "storage.committed_set_aside", "first_offset last_offset partition copy",
		"Committed records differ from the leader's log, and were copied to the quarantine before a truncation.")
	StorageTailNotSetAside = declare(Warn, "storage.tail_not_set_aside", "first_offset last_offset partition error",
		"The disk is full, so uncommitted records are truncated without a copy.")
	StorageSetAsideBlocked = declare(Error, "storage.set_aside_blocked", "first_offset last_offset partition error",
		"A replica cannot truncate its log until the disk has space for a copy of committed records.")
	StorageLossAccepted = declare(Error, "storage.loss_accepted", "first_offset last_offset partition",
		"Records were discarded after `barnabas cluster accept-loss`.")
	StorageQuarantineFull = declare(Error, "storage.quarantine_full", "partition limit",
		"A replica cannot truncate its log until the quarantine is below quarantine.max.bytes.")
)

// Resources and background work of core/storage.
var (
	StorageShortage = declare(Error, "storage.shortage", "path _ error",
		"Disk space or file descriptors have run out, and appends will fail once the journal is full.")
	StorageDescriptorsAvailable = declare(Info, "storage.descriptors_available", "path",
		"A shortage of file descriptors has ended.")
	StorageSpaceAvailable  = declare(Info, "storage.space_available", "path", "A shortage of disk space has ended.")
	StorageJournalEnlarged = declare(Warn, "storage.journal_enlarged", "limit bytes",
		"The journal exceeds journal.max.bytes, because a metadata batch needs more.")
	StorageCompactionFailed = declare(Warn, "storage.compaction_failed", "partition error",
		"A compaction pass failed without changing the log, and will be retried.")
	StorageRemovalFailed = declare(Warn, "storage.removal_failed", "path error",
		"A deleted file or directory cannot be removed, or holds files that the broker did not create.")
)

// Exchanging a log directory with Apache Kafka.
var (
	StorageImport       = declare(Info, "storage.import", "path logs records", "A log directory of Apache Kafka is imported.")
	StorageImportUnused = declare(Info, "storage.import_unused", "path",
		"A log directory was formatted for Apache Kafka but never used, so a new cluster starts.")
	StorageRebuildLoss = declare(Error, "storage.rebuild_loss", "path loss",
		"A rebuild of the journal gives up or sets aside what the line names.")
	StorageJournalRebuilt = declare(Error, "storage.journal_rebuilt", "path",
		"A single broker has replaced its damaged journal, as an operator has requested.")
	StorageImportUnclean = declare(Warn, "storage.import_unclean", "path",
		"Apache Kafka did not shut down cleanly, so the import recovers its logs.")
	StorageImportTruncated = declare(Error, "storage.import_truncated", "partition end_offset path position error bytes",
		"The import truncated a log at its first invalid batch, as Apache Kafka does after a crash.")
	StorageImportSnapshotInvalid = declare(Warn, "storage.import_snapshot_invalid", "partition path error",
		"A producer snapshot of Apache Kafka is invalid, and the import uses an older one.")
	StorageImportSkipped = declare(Info, "storage.import_skipped", "path",
		"The import left a directory unchanged, because it is not a partition of this broker.")
	StorageExportFailed = declare(Warn, "storage.export_failed", "path error",
		"The broker stopped without exporting its log directory, so Apache Kafka cannot open it.")
)
