package api

import "barnabas/core/protocol"

// Table returns the Specs of the APIs that brokers serve and advertise in ApiVersions, in key
// order.
func Table() []Spec { return (*Handlers)(nil).table() }

func (h *Handlers) table() []Spec {
	return []Spec{
		{
			Key: protocol.KeyProduce, DecidedBy: ByLeader, serve: serves(h.produce),
			resources: listsResources(produceResources), reject: rejects(rejectProduce),
			Notes: "advertised from version 0, because librdkafka disables compression otherwise; versions 0 to 2 " +
				"are rejected, as in Kafka",
		},
		{
			Key: protocol.KeyFetch, DecidedBy: ByLeader, serve: servesSliced(h.fetch),
			resources: listsResources(fetchResources), reject: rejects(rejectFetch), adapt: adapts(adaptFetch),
			Notes: "fetch sessions (KIP-227); fetch from follower (KIP-392); tiered storage (KIP-405)",
		},
		{
			Key: protocol.KeyListOffsets, DecidedBy: ByLeader, serve: servesSliced(h.listOffsets),
			resources: listsResources(listOffsetsResources), reject: rejects(rejectListOffsets),
			Notes: "all special timestamps; -5 and -6 return no offset for a topic that is not tiered; " +
				"followers respond to replica ID -2 only for the earliest and latest offset",
		},
		{
			Key: protocol.KeyMetadata, DecidedBy: ByBroker, serve: servesSliced(h.metadata),
			resources: listsResources(metadataResources), reject: rejects(rejectMetadata),
		},
		{
			Key: protocol.KeyOffsetCommit, DecidedBy: ByCoordinator, serve: serves(h.offsetCommit),
			resources: listsResources(offsetCommitResources), reject: rejects(rejectOffsetCommit),
		},
		{
			Key: protocol.KeyOffsetFetch, DecidedBy: ByCoordinator, serve: serves(h.offsetFetch),
			resources: listsResources(offsetFetchResources), reject: rejects(rejectOffsetFetch), adapt: adapts(adaptOffsetFetch),
		},
		{
			Key: protocol.KeyFindCoordinator, DecidedBy: ByBroker, serve: serves(h.findCoordinator),
			resources: listsResources(findCoordinatorResources), reject: rejects(rejectFindCoordinator), adapt: adapts(adaptFindCoordinator),
		},
		{
			Key: protocol.KeyJoinGroup, DecidedBy: ByCoordinator, OnPartialFailure: RestSkipped, serve: serves(h.joinGroup),
			resources: listsGroups(func(m *protocol.JoinGroupRequest) []string { return []string{m.GroupId} }),
			reject:    rejects(rejectJoinGroup),
			Notes:     "a member's rebalance timeout starts when it is notified of the rebalance",
		},
		{
			Key: protocol.KeyHeartbeat, DecidedBy: ByCoordinator, OnPartialFailure: RestSkipped, serve: serves(h.heartbeat),
			resources: listsGroups(func(m *protocol.HeartbeatRequest) []string { return []string{m.GroupId} }),
			reject:    rejectsWithCode(func(a *protocol.HeartbeatResponse) *protocol.Error { return &a.ErrorCode }),
		},
		{
			Key: protocol.KeyLeaveGroup, DecidedBy: ByCoordinator, OnPartialFailure: RestSkipped, serve: serves(h.leaveGroup),
			resources: listsGroups(func(m *protocol.LeaveGroupRequest) []string { return []string{m.GroupId} }),
			reject:    rejectsWithCode(func(a *protocol.LeaveGroupResponse) *protocol.Error { return &a.ErrorCode }),
		},
		{
			Key: protocol.KeySyncGroup, DecidedBy: ByCoordinator, OnPartialFailure: RestSkipped, serve: serves(h.syncGroup),
			resources: listsGroups(func(m *protocol.SyncGroupRequest) []string { return []string{m.GroupId} }),
			reject:    rejectsWithCode(func(a *protocol.SyncGroupResponse) *protocol.Error { return &a.ErrorCode }),
		},
		{
			Key: protocol.KeyDescribeGroups, DecidedBy: ByCoordinator, serve: serves(h.describeGroups),
			resources: listsGroups(func(m *protocol.DescribeGroupsRequest) []string { return m.Groups }),
			reject:    rejects(rejectDescribeGroups), adapt: adapts(adaptDescribeGroups),
		},
		{
			Key: protocol.KeyListGroups, DecidedBy: ByBroker, serve: serves(h.listGroups),
			reject: rejectsWithCode(func(a *protocol.ListGroupsResponse) *protocol.Error { return &a.ErrorCode }),
		},
		{
			Key: protocol.KeySaslHandshake, DecidedBy: ByBroker, serve: serves(h.saslHandshake),
			reject: rejectsWithCode(func(a *protocol.SaslHandshakeResponse) *protocol.Error { return &a.ErrorCode }),
			Notes:  "SCRAM-SHA-256, SCRAM-SHA-512, PLAIN and OAUTHBEARER",
		},
		{
			Key: protocol.KeyApiVersions, DecidedBy: ByBroker, serve: serves(h.apiVersions),
			reject: rejectsWithCode(func(a *protocol.ApiVersionsResponse) *protocol.Error { return &a.ErrorCode }),
		},
		{
			Key: protocol.KeyCreateTopics, DecidedBy: ByController, serve: serves(h.createTopics), items: createTopicsItems(),
			resources: listsResources(createTopicsResources),
			errorCode: firstResultCode(
				func(a *protocol.CreateTopicsResponse) []protocol.CreatableTopicResult { return a.Topics },
				func(row *protocol.CreatableTopicResult) protocol.Error { return row.ErrorCode },
			),
			decide: decides(decideCreateTopics), reject: rejects(rejectCreateTopics), applied: appliedWhen(createTopicsApplied),
			Notes: "at most 10,000 partitions and 512 KiB of list-valued configs per request",
		},
		{
			Key: protocol.KeyDeleteTopics, DecidedBy: ByController, serve: serves(h.deleteTopics), items: deleteTopicsItems(),
			resources: listsResources(deleteTopicsResources),
			errorCode: firstResultCode(
				func(a *protocol.DeleteTopicsResponse) []protocol.DeletableTopicResult { return a.Responses },
				func(row *protocol.DeletableTopicResult) protocol.Error { return row.ErrorCode },
			),
			decide: decides(decideDeleteTopics), reject: rejects(rejectDeleteTopics), applied: appliedWhen(deleteTopicsApplied),
		},
		{
			Key: protocol.KeyDeleteRecords, DecidedBy: ByLeader, serve: servesSliced(h.deleteRecords),
			resources: listsResources(deleteRecordsResources), reject: rejects(rejectDeleteRecords),
			Notes: "responds once the deletion is durable",
		},
		{
			Key: protocol.KeyInitProducerId, DecidedBy: ByCoordinator, OnPartialFailure: RestSkipped, serve: serves(h.initProducerID),
			resources: listsTransactions(func(m *protocol.InitProducerIdRequest) []string {
				if !m.TransactionalId.Valid {
					return nil
				}
				return []string{m.TransactionalId.Value}
			}),
			reject: rejects(rejectInitProducerID),
		},
		{
			Key: protocol.KeyOffsetForLeaderEpoch, DecidedBy: ByLeader, serve: servesSliced(h.offsetForLeaderEpoch),
			resources: listsResources(offsetForLeaderEpochResources), reject: rejects(rejectOffsetForLeaderEpoch),
		},
		{
			Key: protocol.KeyAddPartitionsToTxn, DecidedBy: ByCoordinator, OnPartialFailure: RestNotAttempted, serve: serves(h.addPartitionsToTxn),
			resources: listsResources(addPartitionsToTxnResources), reject: rejects(rejectAddPartitionsToTxn),
		},
		{
			Key: protocol.KeyAddOffsetsToTxn, DecidedBy: ByCoordinator, OnPartialFailure: RestSkipped, serve: serves(h.addOffsetsToTxn),
			resources: listsResources(addOffsetsToTxnResources),
			reject:    rejectsWithCode(func(a *protocol.AddOffsetsToTxnResponse) *protocol.Error { return &a.ErrorCode }),
		},
		{
			Key: protocol.KeyEndTxn, DecidedBy: ByCoordinator, OnPartialFailure: RestSkipped, serve: serves(h.endTxn),
			resources: listsTransactions(func(m *protocol.EndTxnRequest) []string { return []string{m.TransactionalId} }),
			reject:    rejectsWithCode(func(a *protocol.EndTxnResponse) *protocol.Error { return &a.ErrorCode }),
		},
		{
			Key: protocol.KeyWriteTxnMarkers, DecidedBy: ByLeader, OnPartialFailure: RestSkipped, serve: serves(h.writeTxnMarkers),
			resources: listsResources(writeTxnMarkersResources), reject: rejects(rejectWriteTxnMarkers),
		},
		{
			Key: protocol.KeyTxnOffsetCommit, DecidedBy: ByCoordinator, serve: serves(h.txnOffsetCommit),
			resources: listsResources(txnOffsetCommitResources), reject: rejects(rejectTxnOffsetCommit),
		},
		{
			Key: protocol.KeyDescribeAcls, DecidedBy: ByBroker, serve: serves(h.describeACLs), clusterOperation: OperationDescribe,
			reject: rejectsWithMessage(func(a *protocol.DescribeAclsResponse) (*protocol.Error, *protocol.NullString) {
				return &a.ErrorCode, &a.ErrorMessage
			}),
			Notes: "SECURITY_DISABLED without an authorizer, as in Kafka",
		},
		{
			Key: protocol.KeyCreateAcls, DecidedBy: ByController, serve: h.serveACLChange, clusterOperation: OperationAlter,
			errorCode: firstResultCode(
				func(a *protocol.CreateAclsResponse) []protocol.AclCreationResult { return a.Results },
				func(row *protocol.AclCreationResult) protocol.Error { return row.ErrorCode },
			),
			decide: decides(decideCreateACLs), reject: rejects(rejectCreateACLs),
			Notes: "responds once all live brokers have applied the change",
		},
		{
			Key: protocol.KeyDeleteAcls, DecidedBy: ByController, serve: h.serveACLChange, clusterOperation: OperationAlter,
			errorCode: firstResultCode(
				func(a *protocol.DeleteAclsResponse) []protocol.DeleteAclsFilterResult { return a.FilterResults },
				func(row *protocol.DeleteAclsFilterResult) protocol.Error { return row.ErrorCode },
			),
			decide: decides(decideDeleteACLs), reject: rejects(rejectDeleteACLs),
			Notes: "responds once all live brokers have applied the change",
		},
		{
			Key: protocol.KeyDescribeConfigs, DecidedBy: ByBroker, serve: servesSliced(h.describeConfigs),
			resources: listsResources(describeConfigsResources), reject: rejects(rejectDescribeConfigs),
			Notes: "broker configs without effect are listed too; the broker loggers are Barnabas's components; client metrics configs are stored, but have no defaults and no effect; " +
				"the group key `barnabas.share.partitions` returns locks and delivery counts, and needs only Describe",
		},
		{
			Key: protocol.KeyAlterConfigs, DecidedBy: ByController, serve: serves(h.alterConfigs), items: alterConfigsItems(),
			resources: listsResources(alterConfigsResources),
			errorCode: firstResultCode(
				func(a *protocol.AlterConfigsResponse) []protocol.AlterConfigsResourceResponse { return a.Responses },
				func(row *protocol.AlterConfigsResourceResponse) protocol.Error { return row.ErrorCode },
			),
			decide: decides(decideAlterConfigs), reject: rejects(rejectAlterConfigs),
			Notes: "topics, brokers and groups, see IncrementalAlterConfigs",
		},
		{
			Key: protocol.KeyAlterReplicaLogDirs, DecidedBy: ByBroker, OnPartialFailure: RestSkipped,
			serve: serves(h.alterReplicaLogDirs), clusterOperation: OperationAlter,
			resources: listsResources(alterReplicaLogDirsResources), reject: rejects(rejectAlterReplicaLogDirs),
			Notes: "one log directory, so nothing moves",
		},
		{
			Key: protocol.KeyDescribeLogDirs, DecidedBy: ByBroker, OnPartialFailure: RestSkipped, serve: servesSliced(h.describeLogDirs), clusterOperation: OperationDescribe,
			resources: listsResources(describeLogDirsResources),
			reject:    rejectsWithCode(func(a *protocol.DescribeLogDirsResponse) *protocol.Error { return &a.ErrorCode }),
			Notes:     "one log directory",
		},
		{
			Key: protocol.KeySaslAuthenticate, DecidedBy: ByBroker, serve: serves(h.saslAuthenticate),
			reject: rejectsWithMessage(func(a *protocol.SaslAuthenticateResponse) (*protocol.Error, *protocol.NullString) {
				return &a.ErrorCode, &a.ErrorMessage
			}),
		},
		{
			Key: protocol.KeyCreatePartitions, DecidedBy: ByController, serve: serves(h.createPartitions), items: createPartitionsItems(),
			resources: listsResources(createPartitionsResources),
			errorCode: firstResultCode(
				func(a *protocol.CreatePartitionsResponse) []protocol.CreatePartitionsTopicResult { return a.Results },
				func(row *protocol.CreatePartitionsTopicResult) protocol.Error { return row.ErrorCode },
			),
			decide: decides(decideCreatePartitions), reject: rejects(rejectCreatePartitions),
			Notes: "at most 10,000 partitions per request",
		},
		{
			Key: protocol.KeyCreateDelegationToken, DecidedBy: ByController, serve: serves(h.createDelegationToken), authorize: authorizeCreateToken,
			errorCode: topLevelCode(func(a *protocol.CreateDelegationTokenResponse) protocol.Error { return a.ErrorCode }),
			reject:    rejectsWithCode(func(a *protocol.CreateDelegationTokenResponse) *protocol.Error { return &a.ErrorCode }),
			decide:    decidesFor(decideCreateToken), adapt: adapts(adaptCreateToken),
			Notes: "the owner must be a user that nodes do not authenticate as; at most 16 KiB of names",
		},
		{
			Key: protocol.KeyRenewDelegationToken, DecidedBy: ByController, serve: h.serveTokenChange, authorize: authorizeTokenRequest,
			errorCode: topLevelCode(func(a *protocol.RenewDelegationTokenResponse) protocol.Error { return a.ErrorCode }),
			reject:    rejectsWithCode(func(a *protocol.RenewDelegationTokenResponse) *protocol.Error { return &a.ErrorCode }),
			decide:    decidesFor(decideRenewToken),
			Notes:     "responds once all live brokers have applied the change",
		},
		{
			Key: protocol.KeyExpireDelegationToken, DecidedBy: ByController, serve: h.serveTokenChange, authorize: authorizeTokenRequest,
			errorCode: topLevelCode(func(a *protocol.ExpireDelegationTokenResponse) protocol.Error { return a.ErrorCode }),
			reject:    rejectsWithCode(func(a *protocol.ExpireDelegationTokenResponse) *protocol.Error { return &a.ErrorCode }),
			decide:    decidesFor(decideExpireToken),
			Notes:     "connections that would outlive the token are closed",
		},
		{
			Key: protocol.KeyDescribeDelegationToken, DecidedBy: ByBroker, serve: serves(h.describeDelegationToken),
			Notes:  "other users' tokens need an ACL or a super user, even without an authorizer",
			reject: rejectsWithCode(func(a *protocol.DescribeDelegationTokenResponse) *protocol.Error { return &a.ErrorCode }),
		},
		{
			Key: protocol.KeyDeleteGroups, DecidedBy: ByCoordinator, serve: serves(h.deleteGroups),
			resources: listsGroups(func(m *protocol.DeleteGroupsRequest) []string { return m.GroupsNames }),
			reject:    rejects(rejectDeleteGroups),
		},
		{
			Key: protocol.KeyElectLeaders, DecidedBy: ByController, OnPartialFailure: RestSkipped, serve: h.serveForwarded, clusterOperation: OperationAlter,
			resources: listsResources(electLeadersResources),
			errorCode: topLevelCode(func(a *protocol.ElectLeadersResponse) protocol.Error { return a.ErrorCode }),
			decide:    decides(decideElectLeaders), reject: rejects(rejectElectLeaders), adapt: adapts(adaptElectLeaders),
		},
		{
			Key: protocol.KeyIncrementalAlterConfigs, DecidedBy: ByController, serve: serves(h.incrementalAlterConfigs), items: incrementalAlterConfigsItems(),
			resources: listsResources(incrementalAlterConfigsResources),
			errorCode: firstResultCode(
				func(a *protocol.IncrementalAlterConfigsResponse) []protocol.IncrementalAlterConfigsResourceResponse {
					return a.Responses
				},
				func(row *protocol.IncrementalAlterConfigsResourceResponse) protocol.Error { return row.ErrorCode },
			),
			decide: decides(decideIncrementalAlterConfigs), reject: rejects(rejectIncrementalAlterConfigs),
			Notes: "for brokers, dynamic configs only; log levels last until a restart; Kafka configs without effect are stored and shown; at most " +
				"512 KiB of list-valued configs per request",
		},
		{
			Key: protocol.KeyAlterPartitionReassignments, DecidedBy: ByController, OnPartialFailure: RestSkipped, serve: h.serveForwarded, clusterOperation: OperationAlter,
			resources: listsResources(alterPartitionReassignmentsResources),
			errorCode: topLevelCode(func(a *protocol.AlterPartitionReassignmentsResponse) protocol.Error { return a.ErrorCode }),
			decide:    decides(decideAlterPartitionReassignments), reject: rejects(rejectAlterPartitionReassignments), applied: appliedWhen(reassignmentsApplied),
			Notes: "unlike in Kafka, a reassignment does not complete while that would shrink the ISR to below " +
				"`min.insync.replicas`",
		},
		{
			Key: protocol.KeyListPartitionReassignments, DecidedBy: ByBroker, OnPartialFailure: RestSkipped, serve: serves(h.listPartitionReassignments), clusterOperation: OperationDescribe,
			resources: listsResources(listPartitionReassignmentsResources),
			reject: rejectsWithMessage(func(a *protocol.ListPartitionReassignmentsResponse) (*protocol.Error, *protocol.NullString) {
				return &a.ErrorCode, &a.ErrorMessage
			}),
		},
		{
			Key: protocol.KeyOffsetDelete, DecidedBy: ByCoordinator, serve: serves(h.offsetDelete),
			resources: listsResources(offsetDeleteResources),
			reject:    rejectsWithCode(func(a *protocol.OffsetDeleteResponse) *protocol.Error { return &a.ErrorCode }),
		},
		{
			Key: protocol.KeyDescribeClientQuotas, DecidedBy: ByBroker, serve: serves(h.describeClientQuotas), clusterOperation: OperationDescribeConfigs,
			reject: rejectsWithMessage(func(a *protocol.DescribeClientQuotasResponse) (*protocol.Error, *protocol.NullString) {
				return &a.ErrorCode, &a.ErrorMessage
			}),
		},
		{
			Key: protocol.KeyAlterClientQuotas, DecidedBy: ByController, serve: h.serveForwarded, clusterOperation: OperationAlterConfigs,
			errorCode: firstResultCode(
				func(a *protocol.AlterClientQuotasResponse) []protocol.AlterClientQuotasResponseEntryData {
					return a.Entries
				},
				func(row *protocol.AlterClientQuotasResponseEntryData) protocol.Error { return row.ErrorCode },
			),
			decide: decides(decideAlterClientQuotas), reject: rejects(rejectAlterClientQuotas),
			Notes: "responds once all live brokers have applied the change",
		},
		{
			Key: protocol.KeyDescribeUserScramCredentials, DecidedBy: ByBroker, serve: serves(h.describeUserScramCredentials), clusterOperation: OperationDescribe,
			reject: rejectsWithMessage(func(a *protocol.DescribeUserScramCredentialsResponse) (*protocol.Error, *protocol.NullString) {
				return &a.ErrorCode, &a.ErrorMessage
			}),
		},
		{
			Key: protocol.KeyAlterUserScramCredentials, DecidedBy: ByController, serve: h.alterUserScramCredentials, clusterOperation: OperationAlter,
			errorCode: firstResultCode(
				func(a *protocol.AlterUserScramCredentialsResponse) []protocol.AlterUserScramCredentialsResult {
					return a.Results
				},
				func(row *protocol.AlterUserScramCredentialsResult) protocol.Error { return row.ErrorCode },
			),
			decide: decides(decideAlterUserScramCredentials), reject: rejects(rejectAlterUserScramCredentials),
			Notes: "responds once all live brokers have applied the change; connections of deleted users are closed",
		},
		{
			Key: protocol.KeyDescribeQuorum, DecidedBy: ByController, serve: serves(h.describeQuorum), clusterOperation: OperationDescribe,
			errorCode: topLevelCode(func(a *protocol.DescribeQuorumResponse) protocol.Error { return a.ErrorCode }),
			decide:    decides(decideDescribeQuorum), reject: rejects(rejectDescribeQuorum), idempotent: true,
			Notes: "voters are listed with the addresses of their brokers",
		},
		{
			Key: protocol.KeyUpdateFeatures, DecidedBy: ByController, serve: serves(h.updateFeatures), clusterOperation: OperationAlter,
			errorCode: topLevelCode(func(a *protocol.UpdateFeaturesResponse) protocol.Error { return a.ErrorCode }),
			decide:    decides(decideUpdateFeatures), reject: rejects(rejectUpdateFeatures), adapt: adapts(adaptUpdateFeatures), applied: appliedWhen(updateFeaturesApplied),
			Notes: "an error lists all features that cannot be updated",
		},
		{
			Key: protocol.KeyDescribeCluster, DecidedBy: ByBroker, serve: servesSliced(h.describeCluster),
			reject: rejectsWithMessage(func(a *protocol.DescribeClusterResponse) (*protocol.Error, *protocol.NullString) {
				return &a.ErrorCode, &a.ErrorMessage
			}),
			Notes: "broker endpoints on broker listeners, controller endpoints on controller listeners",
		},
		{
			Key: protocol.KeyDescribeProducers, DecidedBy: ByLeader, serve: serves(h.describeProducers),
			resources: listsResources(describeProducersResources), reject: rejects(rejectDescribeProducers),
		},
		{
			Key: protocol.KeyUnregisterBroker, DecidedBy: ByController, serve: h.serveForwarded, clusterOperation: OperationAlter,
			errorCode: topLevelCode(func(a *protocol.UnregisterBrokerResponse) protocol.Error { return a.ErrorCode }),
			decide:    decides(decideUnregisterBroker), reject: rejects(rejectUnregisterBroker), applied: appliedWhen(unregisterBrokerApplied),
			Notes: "a broker that is still running exits",
		},
		{
			Key: protocol.KeyDescribeTransactions, DecidedBy: ByCoordinator, serve: serves(h.describeTransactions),
			resources: listsTransactions(func(m *protocol.DescribeTransactionsRequest) []string { return m.TransactionalIds }),
			reject:    rejects(rejectDescribeTransactions),
		},
		{
			Key: protocol.KeyListTransactions, DecidedBy: ByBroker, serve: serves(h.listTransactions),
			reject: rejectsWithCode(func(a *protocol.ListTransactionsResponse) *protocol.Error { return &a.ErrorCode }),
		},
		{
			Key: protocol.KeyConsumerGroupHeartbeat, DecidedBy: ByCoordinator, OnPartialFailure: RestSkipped, serve: serves(h.consumerGroupHeartbeat),
			resources: listsResources(consumerGroupHeartbeatResources),
			reject: rejectsWithMessage(func(a *protocol.ConsumerGroupHeartbeatResponse) (*protocol.Error, *protocol.NullString) {
				return &a.ErrorCode, &a.ErrorMessage
			}),
		},
		{
			Key: protocol.KeyConsumerGroupDescribe, DecidedBy: ByCoordinator, serve: serves(h.consumerGroupDescribe),
			resources: listsGroups(func(m *protocol.ConsumerGroupDescribeRequest) []string { return m.GroupIds }),
			reject:    rejects(rejectConsumerGroupDescribe),
		},
		{
			Key: protocol.KeyListConfigResources, DecidedBy: ByBroker, serve: serves(h.listConfigResources), clusterOperation: OperationDescribeConfigs,
			reject: rejectsWithCode(func(a *protocol.ListConfigResourcesResponse) *protocol.Error { return &a.ErrorCode }),
		},
		{
			Key: protocol.KeyDescribeTopicPartitions, DecidedBy: ByBroker, serve: serves(h.describeTopicPartitions),
			resources: listsResources(describeTopicPartitionsResources), reject: rejects(rejectDescribeTopicPartitions),
		},
		{
			Key: protocol.KeyShareGroupHeartbeat, DecidedBy: ByCoordinator, OnPartialFailure: RestSkipped, serve: serves(h.shareGroupHeartbeat),
			resources: listsResources(shareGroupHeartbeatResources),
			reject: rejectsWithMessage(func(a *protocol.ShareGroupHeartbeatResponse) (*protocol.Error, *protocol.NullString) {
				return &a.ErrorCode, &a.ErrorMessage
			}),
		},
		{
			Key: protocol.KeyShareGroupDescribe, DecidedBy: ByCoordinator, serve: serves(h.shareGroupDescribe),
			resources: listsGroups(func(m *protocol.ShareGroupDescribeRequest) []string { return m.GroupIds }),
			reject:    rejects(rejectShareGroupDescribe),
		},
		{
			Key: protocol.KeyShareFetch, DecidedBy: ByLeader, serve: serves(h.shareFetch),
			resources: listsResources(shareFetchResources), reject: rejects(rejectShareFetch),
			Notes: "a member gets at most the requested number of records, and only a fair share while other members are waiting",
		},
		{
			Key: protocol.KeyShareAcknowledge, DecidedBy: ByLeader, serve: serves(h.shareAcknowledge),
			resources: listsResources(shareAcknowledgeResources), reject: rejects(rejectShareAcknowledge),
		},
		{
			Key: protocol.KeyAddRaftVoter, DecidedBy: ByController, serve: h.serveForwarded, clusterOperation: OperationAlter,
			errorCode: topLevelCode(func(a *protocol.AddRaftVoterResponse) protocol.Error { return a.ErrorCode }),
			decide:    decides(decideAddRaftVoter), reject: rejects(rejectAddRaftVoter),
			Notes: "waits up to 20 seconds for the new voter to catch up",
		},
		{
			Key: protocol.KeyRemoveRaftVoter, DecidedBy: ByController, serve: h.serveForwarded, clusterOperation: OperationAlter,
			errorCode: topLevelCode(func(a *protocol.RemoveRaftVoterResponse) protocol.Error { return a.ErrorCode }),
			decide:    decides(decideRemoveRaftVoter), reject: rejects(rejectRemoveRaftVoter),
			Notes: "unlike in Kafka, rejected unless a majority of the remaining voters is live",
		},
		h.shareStateSpec(protocol.KeyInitializeShareGroupState),
		h.shareStateSpec(protocol.KeyReadShareGroupState),
		h.shareStateSpec(protocol.KeyWriteShareGroupState),
		h.shareStateSpec(protocol.KeyDeleteShareGroupState),
		h.shareStateSpec(protocol.KeyReadShareGroupStateSummary),
		{
			Key: protocol.KeyStreamsGroupHeartbeat, DecidedBy: ByCoordinator, OnPartialFailure: RestSkipped, serve: serves(h.streamsGroupHeartbeat),
			resources: listsResources(streamsGroupHeartbeatResources),
			reject: rejectsWithMessage(func(a *protocol.StreamsGroupHeartbeatResponse) (*protocol.Error, *protocol.NullString) {
				return &a.ErrorCode, &a.ErrorMessage
			}),
			Notes: "no regular expressions, and no warm-up tasks are assigned, as in Kafka",
		},
		{
			Key: protocol.KeyStreamsGroupDescribe, DecidedBy: ByCoordinator, serve: serves(h.streamsGroupDescribe),
			resources: listsGroups(func(m *protocol.StreamsGroupDescribeRequest) []string { return m.GroupIds }),
			reject:    rejects(rejectStreamsGroupDescribe),
		},
		{
			Key: protocol.KeyDescribeShareGroupOffsets, DecidedBy: ByCoordinator, serve: serves(h.describeShareGroupOffsets),
			resources: listsResources(describeShareGroupOffsetsResources), reject: rejects(rejectDescribeShareGroupOffsets),
		},
		{
			Key: protocol.KeyAlterShareGroupOffsets, DecidedBy: ByCoordinator, serve: serves(h.alterShareGroupOffsets),
			resources: listsResources(alterShareGroupOffsetsResources),
			reject: rejectsWithMessage(func(a *protocol.AlterShareGroupOffsetsResponse) (*protocol.Error, *protocol.NullString) {
				return &a.ErrorCode, &a.ErrorMessage
			}),
		},
		{
			Key: protocol.KeyDeleteShareGroupOffsets, DecidedBy: ByCoordinator, serve: serves(h.deleteShareGroupOffsets),
			resources: listsResources(deleteShareGroupOffsetsResources),
			reject: rejectsWithMessage(func(a *protocol.DeleteShareGroupOffsetsResponse) (*protocol.Error, *protocol.NullString) {
				return &a.ErrorCode, &a.ErrorMessage
			}),
		},
		{
			Key: protocol.KeyStreamsGroupTopologyDescriptionUpdate, DecidedBy: ByBroker, OnPartialFailure: RestSkipped,
			serve:     serves(h.streamsGroupTopologyDescriptionUpdate),
			resources: listsGroups(func(m *protocol.StreamsGroupTopologyDescriptionUpdateRequest) []string { return []string{m.GroupId} }),
			reject: rejectsWithMessage(func(a *protocol.StreamsGroupTopologyDescriptionUpdateResponse) (*protocol.Error, *protocol.NullString) {
				return &a.ErrorCode, &a.ErrorMessage
			}),
			Notes: "UNSUPPORTED_VERSION, as in Kafka without a plugin",
		},
		{
			Key: protocol.KeyUnregisterController, DecidedBy: ByController, serve: h.serveForwarded, clusterOperation: OperationAlter,
			errorCode: topLevelCode(func(a *protocol.UnregisterControllerResponse) protocol.Error { return a.ErrorCode }),
			decide:    decides(decideUnregisterController), reject: rejects(rejectUnregisterController), applied: appliedWhen(unregisterControllerApplied),
			Notes: "removes a registration that Kafka left; Barnabas's controllers do not register",
		},
	}
}
