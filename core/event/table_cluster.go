package event

// The events of the controller, the metadata quorum, replication and tiered storage.
var (
	ControllerTopicCreated = declare(Info, "controller.topic_created", "topic partitions replicas",
		"A topic was created.")
	ControllerTopicDeleted = declare(Info, "controller.topic_deleted", "topic _",
		"A topic was deleted.")
	ControllerPartitionsAdded = declare(Info, "controller.partitions_added", "topic partitions",
		"The partition count of a topic was raised.")
	ControllerConfigSet = declare(Info, "controller.config_set", "resource config value _",
		"A dynamic config was set.")
	ControllerConfigUnset = declare(Info, "controller.config_unset", "resource config",
		"A dynamic config was deleted.")
	ControllerQuotaChanged = declare(Info, "controller.quota_changed", "entity quota value",
		"A client quota was set or removed.")
	ControllerACLAdded = declare(Info, "controller.acl_added", "acl",
		"An ACL was added.")
	ControllerACLRemoved = declare(Info, "controller.acl_removed", "acl",
		"An ACL was removed.")
	ControllerCredentialSet = declare(Info, "controller.credential_set", "user mechanism",
		"A SCRAM credential was set.")
	ControllerCredentialDeleted = declare(Info, "controller.credential_deleted", "user mechanism",
		"A SCRAM credential was deleted.")
	ControllerTokenChanged = declare(Info, "controller.token_changed", "token_id owner expires",
		"A delegation token was created or renewed.")
	ControllerTokenRemoved = declare(Info, "controller.token_removed", "token_id",
		"A delegation token has expired or was removed.")
	ControllerFeatureSet = declare(Info, "controller.feature_set", "feature feature_level",
		"A feature level was set.")
	ControllerReassignmentStarted = declare(Info, "controller.reassignment_started", "partition replicas",
		"A partition is being reassigned.")
	ControllerReassignmentCanceled = declare(Info, "controller.reassignment_canceled", "partition",
		"A reassignment was canceled.")
	ControllerBrokerUnregistered = declare(Info, "controller.broker_unregistered", "broker",
		"A broker was removed from the cluster.")
	ControllerUnregistered = declare(Info, "controller.controller_unregistered", "controller",
		"The registration of a controller was removed.")
	ControllerChangesOmitted = declare(Info, "controller.changes_omitted", "count",
		"A request made more changes than are logged.")
	ControllerSessionExpired = declare(Warn, "controller.session_expired", "broker timeout",
		"A broker is fenced because it sent no heartbeat.")
	ControllerBrokerUnreachable = declare(Warn, "controller.broker_unreachable", "broker",
		"A broker is fenced early because it refuses connections.")
	ControllerBrokerSlow = declare(Warn, "controller.broker_slow", "broker",
		"Leadership moves off a broker whose disk is far slower than the others.")
	ControllerBrokerStuck = declare(Warn, "controller.broker_stuck", "broker",
		"Leadership moves off a broker with a hung disk or stale metadata.")
	ControllerDiskFull = declare(Warn, "controller.disk_full", "broker moved",
		"Leadership moves off a broker with a full disk.")
	ControllerDiskFullEverywhere = declare(Error, "controller.disk_full_everywhere", "broker moved kept",
		"Partitions stay on a full disk, because no in-sync replica has space.")
	ControllerDiskAvailable = declare(Info, "controller.disk_available", "broker",
		"A broker has free disk space again.")
	ControllerCorruptReplicas = declare(Warn, "controller.corrupt_replicas", "broker moved",
		"Leadership moves off corrupt replicas.")
	ControllerLeaderUnreachable = declare(Warn, "controller.leader_unreachable", "broker moved",
		"Leadership moves off a broker that its followers cannot reach.")
	ControllerLogsCompared = declare(Info, "controller.logs_compared", "partitions",
		"Leaders were elected by comparing replica logs after an unclean shutdown.")
	ControllerAwaitingLogs = declare(Error, "controller.awaiting_logs", "partitions broker",
		"Partitions have no leader until more replicas return after an unclean shutdown.")
	ControllerAwaitingDisk = declare(Error, "controller.awaiting_disk", "partition broker",
		"A partition has no leader, because its last complete replica lost its disk.")
	ControllerTopicGrowing = declare(Info, "controller.topic_growing", "topic partitions replicas",
		"A topic that was created on fewer brokers gets more replicas.")
	ControllerSafeMinISR = declare(Info, "controller.safe_min_isr", "",
		"An unset min.insync.replicas means 2 for three or more replicas from now on.")
	ControllerPartitionEmptied = declare(Error, "controller.partition_emptied", "partition",
		"All replicas of a partition lost their disks, so its records are lost.")
	ControllerUncleanElection = declare(Error, "controller.unclean_election", "partition broker",
		"A replica that may lack committed records became the leader.")

	QuorumRoleChanged = declare(Debug, "quorum.role_changed", "role epoch leader",
		"This node's role in the metadata quorum has changed.")
	QuorumNoLeader = declare(Warn, "quorum.no_leader", "_",
		"This node finds no leader of the metadata quorum.")
	QuorumVotersChanged = declare(Info, "quorum.voters_changed", "before voters",
		"A voter was added or removed.")
	QuorumSoleVoter = declare(Warn, "quorum.sole_voter", "voter",
		"The stored voter set has only this node, although the config names others.")
	QuorumVotersDiffer = declare(Info, "quorum.voters_differ", "voters",
		"The stored voter set differs from the config.")
	QuorumDirectoryDiffers = declare(Warn, "quorum.directory_differs", "voter",
		"This node is an observer, because the voter with its ID has another data directory.")
	QuorumJoinDelayed = declare(Warn, "quorum.join_delayed", "error",
		"This node has a new data directory, and cannot take its place as a voter yet.")
	QuorumBatchesRejected = declare(Warn, "quorum.batches_rejected", "partition error",
		"Fetched metadata batches are invalid, and will be fetched again.")
	QuorumSnapshotFetching = declare(Info, "quorum.snapshot_fetching", "offset leader",
		"This node is behind the leader's log, and fetches a snapshot.")
	QuorumSnapshotRejected = declare(Warn, "quorum.snapshot_rejected", "snapshot leader error",
		"A fetched snapshot is invalid.")
	QuorumSnapshotNotWritten = declare(Warn, "quorum.snapshot_not_written", "error",
		"A metadata snapshot could not be written, so the log is kept.")
	QuorumSnapshotCorrupt = declare(Error, "quorum.snapshot_corrupt", "error",
		"A metadata snapshot is corrupt, so older files are used.")
	QuorumSnapshotUnreadable = declare(Error, "quorum.snapshot_unreadable", "partition snapshot error",
		"A metadata snapshot cannot be served, and will be rewritten.")
	QuorumAwaitingRepair = declare(Error, "quorum.awaiting_repair", "cause error _",
		"The metadata is corrupt, and this node waits for a copy from a voter.")
	QuorumRepaired = declare(Info, "quorum.repaired", "partition",
		"The corrupt ranges of the metadata log were repaired.")
	QuorumRepairedBySnapshot = declare(Info, "quorum.repaired_by_snapshot", "partition offset",
		"A voter's snapshot replaced corrupt metadata.")

	ReplicaLeading = declare(Info, "replica.leading", "",
		"This broker now leads these partitions. The attributes are `count` and the first `partitions`.")
	ReplicaFollowing = declare(Info, "replica.following", "",
		"This broker now follows these partitions. The attributes are `count` and the first `partitions`.")
	ReplicaLeaderless = declare(Warn, "replica.leaderless", "",
		"These partitions have no leader. The attributes are `count` and the first `partitions`.")
	ReplicaISRChanged = declare(Info, "replica.isr_changed", "",
		"The ISR of these partitions, which this broker leads, has changed. The attributes are `count` and the first `partitions`.")
	ReplicaRemoved = declare(Info, "replica.removed", "",
		"These partitions were reassigned, and deleted from this broker. The attributes are `count` and the first `partitions`.")
	ReplicaRemovalDelayed = declare(Warn, "replica.removal_delayed", "count error",
		"Partitions were reassigned while this broker was away, and stay on it until their replicas confirm the records.")
	ReplicaLastCopy = declare(Error, "replica.last_copy", "partition replicas offset",
		"The replicas of a reassigned partition lack committed records, so this broker sets its log aside instead of deleting it.")
	ReplicaBootstrapped = declare(Info, "replica.bootstrapped", "",
		"These followers restarted their logs from the object store. The attributes are `count` and the first `partitions`.")
	ReplicaRoleChanged = declare(Debug, "replica.role_changed", "partition leader leader_epoch end_offset high_watermark",
		"The leader or leader epoch of one partition has changed.")
	ReplicaTruncating = declare(Debug, "replica.truncating", "partition end_offset offset",
		"A follower truncates records that the leader lacks.")
	ReplicaDataLoss = declare(Error, "replica.data_loss", "partition offset high_watermark leader leader_epoch",
		"A follower truncates committed records, which the leader lacks.")
	ReplicaOtherHistory = declare(Error, "replica.other_history", "first_offset last_offset partition finding leader",
		"A follower sets records aside, because a leader epoch was given to two leaders.")
	ReplicaMissedPurge = declare(Warn, "replica.missed_purge", "partition end_offset leader offset",
		"A follower has missed tombstones or transaction markers, and copies the log again.")
	ReplicaBatchesRejected = declare(Warn, "replica.batches_rejected", "partition error",
		"Fetched batches are invalid, and will be fetched again.")
	ReplicaAppendError = declare(Warn, "replica.append_error", "partition error",
		"A follower cannot append, usually because the disk is full.")
	ReplicaCorrupt = declare(Error, "replica.corrupt", "partition",
		"A corrupt replica leaves the ISR and is replicated again.")
	ReplicaRepaired = declare(Info, "replica.repaired", "partition bytes",
		"The corrupt ranges of a replica were repaired.")
	ReplicaRepairDelayed = declare(Warn, "replica.repair_delayed", "partition error",
		"A repair will be retried.")
	ReplicaNoCopy = declare(Error, "replica.no_copy", "first_offset last_offset partition error",
		"No replica has a copy of corrupt offsets, which stay offline.")
	ReplicaCleanupDisagreement = declare(Warn, "replica.cleanup_disagreement", "count _",
		"Replicas disagree on retention or compaction, and keep what any of them would keep.")

	TierStoreOpened = declare(Info, "tier.store_opened", "store",
		"Tiered storage uses this object store.")
	TierStoreUnavailable = declare(Warn, "tier.store_unavailable", "error _",
		"Requests to the object store fail, so local segments are kept.")
	TierStoreAvailable = declare(Info, "tier.store_available", "",
		"The object store responds again.")
	TierWriterConflict = declare(Error, "tier.writer_conflict", "error",
		"Uploads and deletions have stopped, because another cluster may write to the same objects.")
	TierPartitionStalled = declare(Warn, "tier.partition_stalled", "partition error",
		"The uploads or deletions of a partition fail, and will be retried.")
	TierUploadingAgain = declare(Warn, "tier.uploading_again", "partition offset error",
		"Remote segments are unusable, and are uploaded again from the local log.")
	TierProducerStateApproximate = declare(Warn, "tier.producer_state_approximate", "partition offset error",
		"Uploads resume without the exact producer state.")
	TierBootstrapDelayed = declare(Warn, "tier.bootstrap_delayed", "partition error",
		"A follower cannot start from the object store yet.")
	TierLeaderRecovered = declare(Warn, "tier.leader_recovered", "partition offset local_end",
		"An elected leader lacked uploaded records, and continues after them.")
	TierRecoveryDelayed = declare(Error, "tier.recovery_delayed", "partition error",
		"An elected leader may lack uploaded records, and cannot recover them yet.")
	TierRecoveryWaived = declare(Error, "tier.recovery_waived", "partition offset",
		"An operator has let a leader continue without the uploaded records that it may lack.")
	TierReadError = declare(Error, "tier.read_error", "partition error",
		"Remote records are missing or corrupt.")
	TierTopicDeleted = declare(Info, "tier.topic_deleted", "topic prefix delay",
		"The objects of a deleted topic will be deleted.")
	TierUnknownTopic = declare(Warn, "tier.unknown_topic", "topic topic_id prefix object",
		"The object store has a topic that this cluster does not know, which is kept.")
	TierObjectUnreadable = declare(Warn, "tier.object_unreadable", "object prefix error",
		"A topic's objects are kept, because an object that describes it cannot be read.")
)
