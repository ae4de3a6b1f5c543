package codes

import "barnabas/core/protocol"

// advice is the usual cause of an error code and its remedy.
type advice struct{ cause, remedy string }

var adviceByCode = map[protocol.Error]advice{
	protocol.ErrUnknownServerError: {
		"the broker hit an unexpected condition, often a bug",
		"check the broker's log at that time, and include it in a bug report",
	},
	protocol.ErrNone: {
		"the request succeeded",
		"nothing",
	},
	protocol.ErrOffsetOutOfRange: {
		"the consumer's offset was deleted by retention, or is past the end because records were lost or the topic was recreated",
		"set the consumer's auto.offset.reset, or start elsewhere with barnabas consume -o start; barnabas topic describe shows the offset range",
	},
	protocol.ErrCorruptMessage: {
		"the data was corrupted between producer and broker, or a client builds invalid batches",
		"if one client is affected, upgrade it; if all are, check memory and network cards",
	},
	protocol.ErrUnknownTopicOrPartition: {
		"the name is misspelled, the topic was deleted, or it was just created and this broker's metadata is stale",
		"check barnabas topic list, or create it with barnabas topic create; stale metadata resolves itself on retry",
	},
	protocol.ErrInvalidFetchSize: {
		"a consumer requested a negative or absurd fetch size",
		"correct fetch.max.bytes and max.partition.fetch.bytes of the consumer",
	},
	protocol.ErrLeaderNotAvailable: {
		"the topic was just created, or its leader is down and an election is in progress",
		"wait a moment; if it persists, check barnabas cluster status and start the brokers that hold its replicas",
	},
	protocol.ErrNotLeaderOrFollower: {
		"leadership moved, and the client's metadata is stale",
		"clients refresh their metadata and retry; if it persists, their metadata comes from a different cluster than the one they send to",
	},
	protocol.ErrRequestTimedOut: {
		"in-sync replicas were too slow to acknowledge, the disk stalls, or the broker is overloaded",
		"check the disk and barnabas cluster status; raise the client's request or delivery timeout; the record may have been stored anyway",
	},
	protocol.ErrBrokerNotAvailable: {
		"the requested broker is down, or is not the one that the caller expects",
		"check barnabas cluster status",
	},
	protocol.ErrReplicaNotAvailable: {
		"the replica is being created or reassigned, or its broker is down",
		"wait; if it persists, check the broker that should host it",
	},
	protocol.ErrMessageTooLarge: {
		"a record or batch is larger than the topic's max.message.bytes",
		"raise it (barnabas topic alter TOPIC --set max.message.bytes=N), or use smaller batches or compression",
	},
	protocol.ErrStaleControllerEpoch: {
		"a former controller is still sending requests",
		"nothing: the old controller resigns; if it persists, two controllers are partitioned from each other",
	},
	protocol.ErrOffsetMetadataTooLarge: {
		"the metadata of an offset commit is longer than offset.metadata.max.bytes",
		"shorten it, or raise the config",
	},
	protocol.ErrNetworkException: {
		"the connection closed before the response arrived: a broker restart, a network failure, or an idle timeout",
		"clients retry; the request may have been applied",
	},
	protocol.ErrCoordinatorLoadInProgress: {
		"the coordinator has just started or moved, and is loading its log",
		"wait: clients retry",
	},
	protocol.ErrCoordinatorNotAvailable: {
		"the internal topic for the group or transaction is being created, or its partition has no leader",
		"wait: clients retry; if it persists, barnabas cluster status shows the partitions without a leader",
	},
	protocol.ErrNotCoordinator: {
		"the group's or transaction's coordinator moved to another broker",
		"clients look up the new one and retry",
	},
	protocol.ErrInvalidTopicException: {
		"the name is empty, longer than 249 characters, has characters other than a-z A-Z 0-9 . _ -, or belongs to an internal topic",
		"choose another name",
	},
	protocol.ErrRecordListTooLarge: {
		"a batch is larger than a whole segment",
		"use smaller batches, or raise segment.bytes",
	},
	protocol.ErrNotEnoughReplicas: {
		"the ISR is smaller than min.insync.replicas, which acks=all requires; or, as the response's message " +
			"then says, the batch must wait for an earlier one's retry or for its transaction coordinator",
		"clients retry; if it persists, start the brokers that are down; " +
			"as a last resort lower min.insync.replicas, which reduces durability",
	},
	protocol.ErrNotEnoughReplicasAfterAppend: {
		"the ISR shrank while the record was being replicated; the leader has stored it",
		"as for NOT_ENOUGH_REPLICAS; a retry by an idempotent producer creates no duplicate",
	},
	protocol.ErrInvalidRequiredAcks: {
		"acks is not -1 (all), 0 or 1",
		"correct acks in the client",
	},
	protocol.ErrIllegalGeneration: {
		"the member missed a rebalance: it was paused, or took longer than max.poll.interval.ms between polls",
		"the client rejoins automatically; poll more often or raise max.poll.interval.ms",
	},
	protocol.ErrInconsistentGroupProtocol: {
		"the group's members have no assignor in common, or use different protocol types",
		"give them the same partition.assignment.strategy; change it in two rolling steps",
	},
	protocol.ErrInvalidGroupId: {
		"the group ID is empty or invalid",
		"set group.id",
	},
	protocol.ErrUnknownMemberId: {
		"the member's session expired, and the group removed it",
		"the client rejoins automatically; poll more often, or raise session.timeout.ms",
	},
	protocol.ErrInvalidSessionTimeout: {
		"the session timeout is outside the broker's bounds",
		"use a value between group.min.session.timeout.ms and group.max.session.timeout.ms",
	},
	protocol.ErrRebalanceInProgress: {
		"members joined or left, so all members must rejoin",
		"the client rejoins automatically; constant rebalances mean that members are too slow between polls",
	},
	protocol.ErrInvalidCommitOffsetSize: {
		"too many offsets in one commit",
		"commit fewer partitions at once",
	},
	protocol.ErrTopicAuthorizationFailed: {
		"no ACL allows this user that operation on the topic",
		"add an ACL for the user; check that the client authenticates as the expected principal",
	},
	protocol.ErrGroupAuthorizationFailed: {
		"no ACL allows this user to use the group",
		"grant the user READ on the group",
	},
	protocol.ErrClusterAuthorizationFailed: {
		"the request needs a permission on the cluster resource that this user lacks; an idempotent producer also gets it if it may not write to any topic",
		"add an ACL on the cluster, or for a producer, grant WRITE on its topic",
	},
	protocol.ErrInvalidTimestamp: {
		"a record's timestamp is outside message.timestamp.before.max.ms or message.timestamp.after.max.ms, often because of a wrong unit or clock",
		"correct the producer's clock or unit, or change the topic's configs",
	},
	protocol.ErrUnsupportedSaslMechanism: {
		"the listener does not support the client's SASL mechanism",
		"set sasl.mechanism to an enabled mechanism",
	},
	protocol.ErrIllegalSaslState: {
		"the client uses SASL on a listener without it, or sent other requests before authenticating",
		"set security.protocol to match the listener",
	},
	protocol.ErrUnsupportedVersion: {
		"client and broker have no version of the request in common, or the broker does not support the request",
		"upgrade the older of the two; docs/PROTOCOL.md lists the supported versions",
	},
	protocol.ErrTopicAlreadyExists: {
		"the topic existed already, or another client created it first",
		"use the existing topic or another name; see barnabas topic create --if-not-exists",
	},
	protocol.ErrInvalidPartitions: {
		"the partition count is below 1, or below the current count",
		"partitions can only be added",
	},
	protocol.ErrInvalidReplicationFactor: {
		"the replication factor exceeds the number of live brokers",
		"lower the replication factor, or start more brokers",
	},
	protocol.ErrInvalidReplicaAssignment: {
		"the assignment repeats a broker, names an unknown one, or omits a partition",
		"correct it",
	},
	protocol.ErrInvalidConfig: {
		"a config name is unknown or its value is out of range; the message says which",
		"see barnabas help configs",
	},
	protocol.ErrNotController: {
		"the request went to a broker that is not, or no longer, the controller",
		"clients look up the new one and retry",
	},
	protocol.ErrInvalidRequest: {
		"the request is malformed: a bug in the client, or a tool of another version",
		"read the message; upgrade the client",
	},
	protocol.ErrUnsupportedForMessageFormat: {
		"the log's record format is too old for the request",
		"use a topic in the current format",
	},
	protocol.ErrPolicyViolation: {
		"a policy forbids the request, or the broker is at client.state.max.bytes or producer.state.max.entries",
		"the message names the policy; contact the operators",
	},
	protocol.ErrOutOfOrderSequenceNumber: {
		"an idempotent producer's batches arrived out of order, or one was lost: acknowledged records may be missing",
		"close the producer and check for lost records; if it recurs, suspect a retention shorter than the producer's retries, or a bug",
	},
	protocol.ErrDuplicateSequenceNumber: {
		"the batch was sent twice and is stored once",
		"nothing: treat it as success",
	},
	protocol.ErrInvalidProducerEpoch: {
		"another producer started with the same transactional ID, or the transaction timed out",
		"abort and continue; if another instance uses that ID, stop one of them",
	},
	protocol.ErrInvalidTxnState: {
		"begin, commit and abort were called in an invalid order",
		"correct the order of calls",
	},
	protocol.ErrInvalidProducerIdMapping: {
		"the transactional ID expired (transactional.id.expiration.ms), or belongs to another producer",
		"create a new producer",
	},
	protocol.ErrInvalidTransactionTimeout: {
		"transaction.timeout.ms is above the broker's transaction.max.timeout.ms",
		"lower the former or raise the latter",
	},
	protocol.ErrConcurrentTransactions: {
		"the previous transaction is still completing",
		"clients back off and retry; if it persists, a coordinator is stuck",
	},
	protocol.ErrTransactionCoordinatorFenced: {
		"the coordinator that wrote the markers has been replaced",
		"nothing: the new coordinator takes over",
	},
	protocol.ErrTransactionalIdAuthorizationFailed: {
		"no ACL allows this user to use the transactional ID",
		"grant the user WRITE on it",
	},
	protocol.ErrSecurityDisabled: {
		"the request is about ACLs, but the cluster has no authorizer",
		"set authorizer.class.name, or do not use ACLs",
	},
	protocol.ErrOperationNotAttempted: {
		"another part of the same request failed, so this part was skipped",
		"fix the other part and retry",
	},
	protocol.ErrKafkaStorageError: {
		"the log directory is offline: a write or sync failed, the disk is full, or stored data is corrupt",
		"check the broker's log and disk; barnabas doctor inspects the data directory",
	},
	protocol.ErrLogDirNotFound: {
		"the directory is not in the broker's log.dirs",
		"see log.dirs",
	},
	protocol.ErrSaslAuthenticationFailed: {
		"the user name or password is wrong, the user does not exist, or a token has expired",
		"check the credentials; the broker logs the reason, which it withholds from clients",
	},
	protocol.ErrUnknownProducerId: {
		"the partition has no state for the producer, because its records were deleted or producer.id.expiration.ms passed",
		"recent clients recover automatically; otherwise create a new producer",
	},
	protocol.ErrReassignmentInProgress: {
		"the partition is being reassigned",
		"wait for the reassignment to complete",
	},
	protocol.ErrDelegationTokenAuthDisabled: {
		"the broker has no secret for delegation tokens",
		"set delegation.token.secret.key on the brokers",
	},
	protocol.ErrDelegationTokenNotFound: {
		"the token was removed or never existed",
		"create a new token",
	},
	protocol.ErrDelegationTokenOwnerMismatch: {
		"the principal that renews or expires the token is not its owner or a renewer",
		"authenticate as the owner",
	},
	protocol.ErrDelegationTokenRequestNotAllowed: {
		"the connection is plaintext, or was itself authenticated by a token",
		"use a connection with another kind of authentication",
	},
	protocol.ErrDelegationTokenAuthorizationFailed: {
		"no ACL allows this user to describe or create the token",
		"add the ACL for the user",
	},
	protocol.ErrDelegationTokenExpired: {
		"the token has expired",
		"create a new token, or renew tokens before they expire",
	},
	protocol.ErrInvalidPrincipalType: {
		"the request does not accept this principal type",
		"use User:NAME",
	},
	protocol.ErrNonEmptyGroup: {
		"the operation needs an empty group, and this one has members",
		"stop its consumers first",
	},
	protocol.ErrGroupIdNotFound: {
		"the group does not exist, or was removed once it had no members or offsets",
		"check the name",
	},
	protocol.ErrFetchSessionIdNotFound: {
		"the broker restarted, or evicted the session from its cache",
		"clients start a new session automatically",
	},
	protocol.ErrInvalidFetchSessionEpoch: {
		"a fetch request or its response was lost",
		"clients start a new session automatically",
	},
	protocol.ErrListenerNotFound: {
		"leader and bootstrap broker have different listeners",
		"configure the same listener names on every broker",
	},
	protocol.ErrTopicDeletionDisabled: {
		"delete.topic.enable is false",
		"set it to true, if topics may be deleted",
	},
	protocol.ErrFencedLeaderEpoch: {
		"the client's leader epoch is stale",
		"clients refresh their metadata and retry",
	},
	protocol.ErrUnknownLeaderEpoch: {
		"the broker has not learned the latest leader epoch yet",
		"clients retry",
	},
	protocol.ErrUnsupportedCompressionType: {
		"the records use zstd, which the client's Fetch version does not support",
		"upgrade the client, or change the topic's compression.type",
	},
	protocol.ErrStaleBrokerEpoch: {
		"the request is from before the broker's latest registration",
		"nothing: the broker continues with its new epoch",
	},
	protocol.ErrOffsetNotAvailable: {
		"the leader is new, and its high watermark has not caught up yet",
		"clients retry",
	},
	protocol.ErrMemberIdRequired: {
		"the first step of joining a group",
		"clients rejoin with the member ID that they were given",
	},
	protocol.ErrPreferredLeaderNotAvailable: {
		"the preferred replica's broker is down or not in sync",
		"start it and wait until it is in sync",
	},
	protocol.ErrGroupMaxSizeReached: {
		"the group has group.max.size members",
		"raise it, or run fewer consumers",
	},
	protocol.ErrFencedInstanceId: {
		"two consumers have the same group.instance.id, and the newer one fenced the older",
		"give each consumer a unique group.instance.id",
	},
	protocol.ErrEligibleLeadersNotAvailable: {
		"no replica in the ISR or ELR is alive",
		"start the brokers that hold them; an unclean election would lose records",
	},
	protocol.ErrElectionNotNeeded: {
		"the requested replica is already the leader",
		"nothing",
	},
	protocol.ErrNoReassignmentInProgress: {
		"the partition has no ongoing reassignment",
		"nothing",
	},
	protocol.ErrGroupSubscribedToTopic: {
		"the group is still subscribed to the topic whose offsets are to be deleted",
		"stop those consumers first",
	},
	protocol.ErrInvalidRecord: {
		"a record is invalid for the topic, such as one without a key on a compacted topic, or has inconsistent fields; the message says which",
		"correct the producer; barnabas topic describe shows the topic's configs",
	},
	protocol.ErrUnstableOffsetCommit: {
		"an open transaction has pending offset commits",
		"clients retry; if it persists, a transaction is hanging",
	},
	protocol.ErrThrottlingQuotaExceeded: {
		"the user exceeded its controller mutation quota",
		"wait for the throttle time in the response, or raise the quota",
	},
	protocol.ErrProducerFenced: {
		"a newer producer uses the same transactional ID",
		"close this producer; it must not continue",
	},
	protocol.ErrResourceNotFound: {
		"the resource does not exist",
		"check the name",
	},
	protocol.ErrDuplicateResource: {
		"the request names a resource twice",
		"remove the duplicate",
	},
	protocol.ErrUnacceptableCredential: {
		"a SCRAM credential has too few iterations, or an empty name or password",
		"follow the message",
	},
	protocol.ErrInconsistentVoterSet: {
		"the voters disagree about the voter set",
		"correct controller.quorum.voters, or finish the change of voters",
	},
	protocol.ErrInvalidUpdateVersion: {
		"the feature cannot be upgraded or downgraded to that level",
		"see which levels the brokers support",
	},
	protocol.ErrFeatureUpdateFailed: {
		"a broker does not support the level, or a feature it depends on is missing",
		"upgrade that broker first",
	},
	protocol.ErrPrincipalDeserializationFailure: {
		"brokers use different principal.builder classes",
		"configure the same class on all brokers",
	},
	protocol.ErrSnapshotNotFound: {
		"the leader has deleted the snapshot",
		"the replica fetches the latest snapshot",
	},
	protocol.ErrPositionOutOfRange: {
		"a snapshot is being fetched beyond its end",
		"the replica restarts the fetch",
	},
	protocol.ErrUnknownTopicId: {
		"the topic was deleted or recreated, or this broker's metadata is stale",
		"clients refresh their metadata and retry; restart one that does not",
	},
	protocol.ErrDuplicateBrokerRegistration: {
		"two brokers have the same node.id, or the previous process's session has not expired yet",
		"give each broker a unique node.id; otherwise wait",
	},
	protocol.ErrBrokerIdNotRegistered: {
		"the broker never registered, or was unregistered",
		"start it, or check the ID",
	},
	protocol.ErrInconsistentTopicId: {
		"the partition directory belongs to an older topic with the same name",
		"the broker moves it aside; clients refresh their metadata",
	},
	protocol.ErrInconsistentClusterId: {
		"the broker and its data directory, or two brokers, belong to different clusters",
		"check the bootstrap addresses, and meta.properties in the data directory",
	},
	protocol.ErrTransactionalIdNotFound: {
		"the transactional ID does not exist or has expired",
		"check the ID",
	},
	protocol.ErrFetchSessionTopicIdError: {
		"the client switched between topic names and IDs within a fetch session",
		"clients start a new session automatically",
	},
	protocol.ErrIneligibleReplica: {
		"the replica is fenced, is shutting down, or has restarted",
		"the leader retries without it",
	},
	protocol.ErrNewLeaderElected: {
		"the ISR change caused a leader change",
		"nothing: the old leader steps down",
	},
	protocol.ErrOffsetMovedToTieredStorage: {
		"a follower fetches offsets that the leader no longer stores locally",
		"nothing: the follower gets its state from the object store, and copies only the newer records",
	},
	protocol.ErrFencedMemberEpoch: {
		"the member's epoch is stale, because the group has moved on without it",
		"the client gives up its partitions and rejoins",
	},
	protocol.ErrUnreleasedInstanceId: {
		"the previous consumer with this instance ID has not left yet",
		"wait for its session to expire, or stop it",
	},
	protocol.ErrUnsupportedAssignor: {
		"the broker does not support the requested assignor",
		"choose one of group.consumer.assignors",
	},
	protocol.ErrStaleMemberEpoch: {
		"the client committed with a member epoch from before its last heartbeat",
		"clients heartbeat and retry",
	},
	protocol.ErrMismatchedEndpointType: {
		"an admin client for brokers was pointed at a controller, or the reverse",
		"use bootstrap.servers for brokers and bootstrap.controllers for controllers",
	},
	protocol.ErrUnsupportedEndpointType: {
		"the broker does not support that endpoint type",
		"upgrade the older side",
	},
	protocol.ErrUnknownControllerId: {
		"no controller with that ID is registered",
		"check the ID",
	},
	protocol.ErrUnknownSubscriptionId: {
		"the client's telemetry subscription changed",
		"the client fetches the new subscription",
	},
	protocol.ErrTelemetryTooLarge: {
		"the client pushes more than telemetry.max.bytes",
		"push fewer metrics",
	},
	protocol.ErrInvalidRegistration: {
		"the controller rejects the broker's features or directories, or is in migration",
		"the controller's log has the reason",
	},
	protocol.ErrTransactionAbortable: {
		"the transaction hit an error that aborting resolves",
		"abort the transaction and retry it",
	},
	protocol.ErrInvalidRecordState: {
		"the record was already acknowledged or released, or its lock expired",
		"nothing: it is either redelivered or complete",
	},
	protocol.ErrShareSessionNotFound: {
		"the broker restarted, or evicted the session from its cache",
		"clients start a new session automatically",
	},
	protocol.ErrInvalidShareSessionEpoch: {
		"a request of the share session was lost",
		"clients start a new session automatically",
	},
	protocol.ErrFencedStateEpoch: {
		"another broker leads the share partition",
		"nothing: the new leader takes over",
	},
	protocol.ErrInvalidVoterKey: {
		"the voter's directory ID does not match",
		"check meta.properties of that controller",
	},
	protocol.ErrDuplicateVoter: {
		"the node is already a voter",
		"nothing",
	},
	protocol.ErrVoterNotFound: {
		"the node to remove or update is not a voter",
		"check the node ID and directory ID",
	},
	protocol.ErrInvalidRegularExpression: {
		"the subscription pattern is not a valid RE2 expression",
		"correct it",
	},
	protocol.ErrRebootstrapRequired: {
		"the client's metadata belongs to another cluster",
		"the client starts over from its bootstrap servers",
	},
	protocol.ErrStreamsInvalidTopology: {
		"the application's topology is inconsistent",
		"update the application",
	},
	protocol.ErrStreamsInvalidTopologyEpoch: {
		"the topology epoch is not the next one",
		"update all instances of the application",
	},
	protocol.ErrStreamsTopologyFenced: {
		"an instance with a newer topology is in the group",
		"update this instance",
	},
	protocol.ErrShareSessionLimitReached: {
		"the limit of group.share.max.share.sessions is reached",
		"close some sessions, or raise the limit",
	},
	protocol.ErrGroupDeletionFailed: {
		"Kafka could not delete what a plugin stores for the group",
		"read the error message, and delete the group again",
	},
	protocol.ErrStreamsTopologyDescriptionUpdateFailed: {
		"Kafka's plugin could not store the description of a streams topology",
		"read the broker's log; the application runs without it",
	},
	protocol.ErrControllerIdNotRegistered: {
		"no controller with this ID is registered",
		"check the ID; only Kafka's controllers register",
	},
}
