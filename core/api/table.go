package api

import "barnabas/core/protocol"

// Table returns what is served, by ascending key. It is what ApiVersions tells.
func Table() []Row { return (*Handlers)(nil).table() }

func (h *Handlers) table() []Row {
	return []Row{
		{
			Key: protocol.KeyProduce, By: ByLeader, serve: serves(h.produce),
			names: names(namesInProduce), refuse: refuses(refuseProduce),
			Notes: "announced from version 0, because librdkafka stops compressing otherwise; 0 to 2 are refused, as Kafka does",
		},
		{
			Key: protocol.KeyFetch, By: ByLeader, serve: servesInTurns(h.fetch),
			names: names(namesInFetch), refuse: refuses(refuseFetch), fit: fits(fitFetch),
			Notes: "sessions (KIP-227); consumers read in their rack (KIP-392)",
		},
		{
			Key: protocol.KeyListOffsets, By: ByLeader, serve: servesInTurns(h.listOffsets),
			names: names(namesInListOffsets), refuse: refuses(refuseListOffsets),
			Notes: "all special timestamps; nothing is tiered, so -5 and -6 find nothing",
		},
		{
			Key: protocol.KeyMetadata, By: ByBroker, serve: servesInTurns(h.metadata),
			names: names(namesInMetadata), refuse: refuses(refuseMetadata),
		},
		{
			Key: protocol.KeyOffsetCommit, By: ByCoordinator, serve: serves(h.offsetCommit),
			names: names(namesInOffsetCommit), refuse: refuses(refuseOffsetCommit),
		},
		{
			Key: protocol.KeyOffsetFetch, By: ByCoordinator, serve: serves(h.offsetFetch),
			names: names(namesInOffsetFetch), refuse: refuses(refuseOffsetFetch), fit: fits(fitOffsetFetch),
		},
		{
			Key: protocol.KeyFindCoordinator, By: ByBroker, serve: serves(h.findCoordinator),
			names: names(namesInFindCoordinator), refuse: refuses(refuseFindCoordinator), fit: fits(fitFindCoordinator),
		},
		{
			Key: protocol.KeyJoinGroup, By: ByCoordinator, Rest: LeftOut, serve: serves(h.joinGroup),
			names:  namesGroups(func(m *protocol.JoinGroupRequest) []string { return []string{m.GroupId} }),
			refuse: refuses(refuseJoinGroup),
			Notes:  "a member's rebalance timeout begins when it is told of the rebalance",
		},
		{
			Key: protocol.KeyHeartbeat, By: ByCoordinator, Rest: LeftOut, serve: serves(h.heartbeat),
			names:  namesGroups(func(m *protocol.HeartbeatRequest) []string { return []string{m.GroupId} }),
			refuse: refusesCode(func(a *protocol.HeartbeatResponse) *protocol.Error { return &a.ErrorCode }),
		},
		{
			Key: protocol.KeyLeaveGroup, By: ByCoordinator, Rest: LeftOut, serve: serves(h.leaveGroup),
			names:  namesGroups(func(m *protocol.LeaveGroupRequest) []string { return []string{m.GroupId} }),
			refuse: refusesCode(func(a *protocol.LeaveGroupResponse) *protocol.Error { return &a.ErrorCode }),
		},
		{
			Key: protocol.KeySyncGroup, By: ByCoordinator, Rest: LeftOut, serve: serves(h.syncGroup),
			names:  namesGroups(func(m *protocol.SyncGroupRequest) []string { return []string{m.GroupId} }),
			refuse: refusesCode(func(a *protocol.SyncGroupResponse) *protocol.Error { return &a.ErrorCode }),
		},
		{
			Key: protocol.KeyDescribeGroups, By: ByCoordinator, serve: serves(h.describeGroups),
			names:  namesGroups(func(m *protocol.DescribeGroupsRequest) []string { return m.Groups }),
			refuse: refuses(refuseDescribeGroups), fit: fits(fitDescribeGroups),
		},
		{
			Key: protocol.KeyListGroups, By: ByBroker, serve: serves(h.listGroups),
			refuse: refusesCode(func(a *protocol.ListGroupsResponse) *protocol.Error { return &a.ErrorCode }),
		},
		{
			Key: protocol.KeySaslHandshake, By: ByBroker, serve: serves(h.saslHandshake),
			refuse: refusesCode(func(a *protocol.SaslHandshakeResponse) *protocol.Error { return &a.ErrorCode }),
			Notes:  "SCRAM-SHA-256, SCRAM-SHA-512, PLAIN and OAUTHBEARER",
		},
		{
			Key: protocol.KeyApiVersions, By: ByBroker, serve: serves(h.apiVersions),
			refuse: refusesCode(func(a *protocol.ApiVersionsResponse) *protocol.Error { return &a.ErrorCode }),
		},
		{
			Key: protocol.KeyCreateTopics, By: ByController, serve: serves(h.createTopics), items: createTopicsItems(),
			names: names(namesInCreateTopics),
			code: firstCode(
				func(a *protocol.CreateTopicsResponse) []protocol.CreatableTopicResult { return a.Topics },
				func(row *protocol.CreatableTopicResult) protocol.Error { return row.ErrorCode },
			),
			decide: decides(decideCreateTopics), refuse: refuses(refuseCreateTopics), known: knows(knowsCreated),
			Notes: "at most 10,000 partitions and 512 KiB of lists in one request",
		},
		{
			Key: protocol.KeyDeleteTopics, By: ByController, serve: serves(h.deleteTopics), items: deleteTopicsItems(),
			names: names(namesInDeleteTopics),
			code: firstCode(
				func(a *protocol.DeleteTopicsResponse) []protocol.DeletableTopicResult { return a.Responses },
				func(row *protocol.DeletableTopicResult) protocol.Error { return row.ErrorCode },
			),
			decide: decides(decideDeleteTopics), refuse: refuses(refuseDeleteTopics), known: knows(knowsDeleted),
		},
		{
			Key: protocol.KeyDeleteRecords, By: ByLeader, serve: servesInTurns(h.deleteRecords),
			names: names(namesInDeleteRecords), refuse: refuses(refuseDeleteRecords),
			Notes: "the answer comes when no crash brings the records back",
		},
		{
			Key: protocol.KeyInitProducerId, By: ByCoordinator, Rest: LeftOut, serve: serves(h.initProducerID),
			names: namesTransactions(func(m *protocol.InitProducerIdRequest) []string {
				if !m.TransactionalId.Valid {
					return nil
				}
				return []string{m.TransactionalId.Value}
			}),
			refuse: refuses(refuseInitProducerID),
		},
		{
			Key: protocol.KeyOffsetForLeaderEpoch, By: ByLeader, serve: servesInTurns(h.offsetForLeaderEpoch),
			names: names(namesInOffsetForLeaderEpoch), refuse: refuses(refuseOffsetForLeaderEpoch),
		},
		{
			Key: protocol.KeyAddPartitionsToTxn, By: ByCoordinator, Rest: NotAttempted, serve: serves(h.addPartitionsToTxn),
			names: names(namesInAddPartitionsToTxn), refuse: refuses(refuseAddPartitionsToTxn),
		},
		{
			Key: protocol.KeyAddOffsetsToTxn, By: ByCoordinator, Rest: LeftOut, serve: serves(h.addOffsetsToTxn),
			names:  names(namesInAddOffsetsToTxn),
			refuse: refusesCode(func(a *protocol.AddOffsetsToTxnResponse) *protocol.Error { return &a.ErrorCode }),
		},
		{
			Key: protocol.KeyEndTxn, By: ByCoordinator, Rest: LeftOut, serve: serves(h.endTxn),
			names:  namesTransactions(func(m *protocol.EndTxnRequest) []string { return []string{m.TransactionalId} }),
			refuse: refusesCode(func(a *protocol.EndTxnResponse) *protocol.Error { return &a.ErrorCode }),
		},
		{
			Key: protocol.KeyWriteTxnMarkers, By: ByLeader, Rest: LeftOut, serve: serves(h.writeTxnMarkers),
			names: names(namesInWriteTxnMarkers), refuse: refuses(refuseWriteTxnMarkers),
		},
		{
			Key: protocol.KeyTxnOffsetCommit, By: ByCoordinator, serve: serves(h.txnOffsetCommit),
			names: names(namesInTxnOffsetCommit), refuse: refuses(refuseTxnOffsetCommit),
		},
		{
			Key: protocol.KeyDescribeAcls, By: ByBroker, serve: serves(h.describeACLs), needs: OperationDescribe,
			refuse: refusesWhole(func(a *protocol.DescribeAclsResponse) (*protocol.Error, *protocol.NullString) {
				return &a.ErrorCode, &a.ErrorMessage
			}),
			Notes: "SECURITY_DISABLED without an authorizer, as in Kafka",
		},
		{
			Key: protocol.KeyCreateAcls, By: ByController, serve: h.asksOfACLs, needs: OperationAlter,
			code: firstCode(
				func(a *protocol.CreateAclsResponse) []protocol.AclCreationResult { return a.Results },
				func(row *protocol.AclCreationResult) protocol.Error { return row.ErrorCode },
			),
			decide: decides(decideCreateACLs), refuse: refuses(refuseCreateACLs),
			Notes: "answered when all brokers in service go by them",
		},
		{
			Key: protocol.KeyDeleteAcls, By: ByController, serve: h.asksOfACLs, needs: OperationAlter,
			code: firstCode(
				func(a *protocol.DeleteAclsResponse) []protocol.DeleteAclsFilterResult { return a.FilterResults },
				func(row *protocol.DeleteAclsFilterResult) protocol.Error { return row.ErrorCode },
			),
			decide: decides(decideDeleteACLs), refuse: refuses(refuseDeleteACLs),
			Notes: "answered when no broker in service goes by them",
		},
		{
			Key: protocol.KeyDescribeConfigs, By: ByBroker, serve: servesInTurns(h.describeConfigs),
			names: names(namesInDescribeConfigs), refuse: refuses(refuseDescribeConfigs),
			Notes: "there are no loggers, and no defaults of client metrics, which are kept and have no effect",
		},
		{
			Key: protocol.KeyAlterConfigs, By: ByController, serve: serves(h.alterConfigs), items: alterConfigsItems(),
			names: names(namesInAlterConfigs),
			code: firstCode(
				func(a *protocol.AlterConfigsResponse) []protocol.AlterConfigsResourceResponse { return a.Responses },
				func(row *protocol.AlterConfigsResourceResponse) protocol.Error { return row.ErrorCode },
			),
			decide: decides(decideAlterConfigs), refuse: refuses(refuseAlterConfigs),
			Notes: "topics, brokers and groups, see IncrementalAlterConfigs",
		},
		{
			Key: protocol.KeyDescribeLogDirs, By: ByBroker, Rest: LeftOut, serve: servesInTurns(h.describeLogDirs), needs: OperationDescribe,
			names:  names(namesInDescribeLogDirs),
			refuse: refusesCode(func(a *protocol.DescribeLogDirsResponse) *protocol.Error { return &a.ErrorCode }),
			Notes:  "one log directory; the size of the disk is -1",
		},
		{
			Key: protocol.KeySaslAuthenticate, By: ByBroker, serve: serves(h.saslAuthenticate),
			refuse: refusesWhole(func(a *protocol.SaslAuthenticateResponse) (*protocol.Error, *protocol.NullString) {
				return &a.ErrorCode, &a.ErrorMessage
			}),
		},
		{
			Key: protocol.KeyCreatePartitions, By: ByController, serve: serves(h.createPartitions), items: createPartitionsItems(),
			names: names(namesInCreatePartitions),
			code: firstCode(
				func(a *protocol.CreatePartitionsResponse) []protocol.CreatePartitionsTopicResult { return a.Results },
				func(row *protocol.CreatePartitionsTopicResult) protocol.Error { return row.ErrorCode },
			),
			decide: decides(decideCreatePartitions), refuse: refuses(refuseCreatePartitions),
			Notes: "at most 10,000 partitions in one request",
		},
		{
			Key: protocol.KeyDeleteGroups, By: ByCoordinator, serve: serves(h.deleteGroups),
			names:  namesGroups(func(m *protocol.DeleteGroupsRequest) []string { return m.GroupsNames }),
			refuse: refuses(refuseDeleteGroups),
		},
		{
			Key: protocol.KeyElectLeaders, By: ByController, Rest: LeftOut, serve: h.asks, needs: OperationAlter,
			names:  names(namesInElectLeaders),
			code:   codes(func(a *protocol.ElectLeadersResponse) protocol.Error { return a.ErrorCode }),
			decide: decides(decideElectLeaders), refuse: refuses(refuseElectLeaders), fit: fits(fitElectLeaders),
		},
		{
			Key: protocol.KeyIncrementalAlterConfigs, By: ByController, serve: serves(h.incrementalAlterConfigs), items: incrementalAlterConfigsItems(),
			names: names(namesInIncrementalAlterConfigs),
			code: firstCode(
				func(a *protocol.IncrementalAlterConfigsResponse) []protocol.IncrementalAlterConfigsResourceResponse {
					return a.Responses
				},
				func(row *protocol.IncrementalAlterConfigsResourceResponse) protocol.Error { return row.ErrorCode },
			),
			decide: decides(decideIncrementalAlterConfigs), refuse: refuses(refuseIncrementalAlterConfigs),
			Notes: "of brokers, what changes while one runs; Kafka's settings that have no effect here are kept and shown; at most 512 KiB of lists in one request",
		},
		{
			Key: protocol.KeyAlterPartitionReassignments, By: ByController, Rest: LeftOut, serve: h.asks, needs: OperationAlter,
			names:  names(namesInReassignments),
			code:   codes(func(a *protocol.AlterPartitionReassignmentsResponse) protocol.Error { return a.ErrorCode }),
			decide: decides(decideReassignments), refuse: refuses(refuseReassignments), known: knows(knowsMoves),
			Notes: "unlike in Kafka a move waits while fewer than `min.insync.replicas` would be in sync afterwards, and fewer than now",
		},
		{
			Key: protocol.KeyListPartitionReassignments, By: ByBroker, Rest: LeftOut, serve: serves(h.listPartitionReassignments), needs: OperationDescribe,
			names: names(namesInListPartitionReassignments),
			refuse: refusesWhole(func(a *protocol.ListPartitionReassignmentsResponse) (*protocol.Error, *protocol.NullString) {
				return &a.ErrorCode, &a.ErrorMessage
			}),
		},
		{
			Key: protocol.KeyOffsetDelete, By: ByCoordinator, serve: serves(h.offsetDelete),
			names:  names(namesInOffsetDelete),
			refuse: refusesCode(func(a *protocol.OffsetDeleteResponse) *protocol.Error { return &a.ErrorCode }),
		},
		{
			Key: protocol.KeyDescribeClientQuotas, By: ByBroker, serve: serves(h.describeClientQuotas), needs: OperationDescribeConfigs,
			refuse: refusesWhole(func(a *protocol.DescribeClientQuotasResponse) (*protocol.Error, *protocol.NullString) {
				return &a.ErrorCode, &a.ErrorMessage
			}),
		},
		{
			Key: protocol.KeyAlterClientQuotas, By: ByController, serve: h.asks, needs: OperationAlterConfigs,
			code: firstCode(
				func(a *protocol.AlterClientQuotasResponse) []protocol.AlterClientQuotasResponseEntryData {
					return a.Entries
				},
				func(row *protocol.AlterClientQuotasResponseEntryData) protocol.Error { return row.ErrorCode },
			),
			decide: decides(decideAlterClientQuotas), refuse: refuses(refuseAlterClientQuotas),
			Notes: "the answer comes when all brokers in service go by it",
		},
		{
			Key: protocol.KeyDescribeUserScramCredentials, By: ByBroker, serve: serves(h.describeUserScramCredentials), needs: OperationDescribe,
			refuse: refusesWhole(func(a *protocol.DescribeUserScramCredentialsResponse) (*protocol.Error, *protocol.NullString) {
				return &a.ErrorCode, &a.ErrorMessage
			}),
		},
		{
			Key: protocol.KeyAlterUserScramCredentials, By: ByController, serve: h.alterUserScramCredentials, needs: OperationAlter,
			code: firstCode(
				func(a *protocol.AlterUserScramCredentialsResponse) []protocol.AlterUserScramCredentialsResult {
					return a.Results
				},
				func(row *protocol.AlterUserScramCredentialsResult) protocol.Error { return row.ErrorCode },
			),
			decide: decides(decideAlterUserScramCredentials), refuse: refuses(refuseAlterUserScramCredentials),
			Notes: "the answer comes when all brokers in service know it; connections of removed users end",
		},
		{
			Key: protocol.KeyDescribeQuorum, By: ByController, serve: serves(h.describeQuorum), needs: OperationDescribe,
			code:   codes(func(a *protocol.DescribeQuorumResponse) protocol.Error { return a.ErrorCode }),
			decide: decides(decideDescribeQuorum), refuse: refuses(refuseDescribeQuorum), again: true,
			Notes: "voters are told with the addresses of their brokers",
		},
		{
			Key: protocol.KeyUpdateFeatures, By: ByController, serve: serves(h.updateFeatures), needs: OperationAlter,
			code:   codes(func(a *protocol.UpdateFeaturesResponse) protocol.Error { return a.ErrorCode }),
			decide: decides(decideUpdateFeatures), refuse: refuses(refuseUpdateFeatures), fit: fits(fitUpdateFeatures), known: knows(knowsFeatures),
			Notes: "an error names all features that can't change",
		},
		{
			Key: protocol.KeyDescribeCluster, By: ByBroker, serve: serves(h.describeCluster),
			refuse: refusesWhole(func(a *protocol.DescribeClusterResponse) (*protocol.Error, *protocol.NullString) {
				return &a.ErrorCode, &a.ErrorMessage
			}),
			Notes: "of brokers; listeners of controllers do not serve it",
		},
		{
			Key: protocol.KeyDescribeProducers, By: ByLeader, serve: serves(h.describeProducers),
			names: names(namesInDescribeProducers), refuse: refuses(refuseDescribeProducers),
		},
		{
			Key: protocol.KeyUnregisterBroker, By: ByController, serve: h.asks, needs: OperationAlter,
			code:   codes(func(a *protocol.UnregisterBrokerResponse) protocol.Error { return a.ErrorCode }),
			decide: decides(decideUnregisterBroker), refuse: refuses(refuseUnregisterBroker), known: knows(knowsUnregistered),
			Notes: "a broker that is still running exits",
		},
		{
			Key: protocol.KeyDescribeTransactions, By: ByCoordinator, serve: serves(h.describeTransactions),
			names:  namesTransactions(func(m *protocol.DescribeTransactionsRequest) []string { return m.TransactionalIds }),
			refuse: refuses(refuseDescribeTransactions),
		},
		{
			Key: protocol.KeyListTransactions, By: ByBroker, serve: serves(h.listTransactions),
			refuse: refusesCode(func(a *protocol.ListTransactionsResponse) *protocol.Error { return &a.ErrorCode }),
		},
		{
			Key: protocol.KeyConsumerGroupHeartbeat, By: ByCoordinator, Rest: LeftOut, serve: serves(h.consumerGroupHeartbeat),
			names: names(namesInConsumerGroupHeartbeat),
			refuse: refusesWhole(func(a *protocol.ConsumerGroupHeartbeatResponse) (*protocol.Error, *protocol.NullString) {
				return &a.ErrorCode, &a.ErrorMessage
			}),
		},
		{
			Key: protocol.KeyConsumerGroupDescribe, By: ByCoordinator, serve: serves(h.consumerGroupDescribe),
			names:  namesGroups(func(m *protocol.ConsumerGroupDescribeRequest) []string { return m.GroupIds }),
			refuse: refuses(refuseConsumerGroupDescribe),
		},
		{
			Key: protocol.KeyListConfigResources, By: ByBroker, serve: serves(h.listConfigResources), needs: OperationDescribeConfigs,
			refuse: refusesCode(func(a *protocol.ListConfigResourcesResponse) *protocol.Error { return &a.ErrorCode }),
		},
		{
			Key: protocol.KeyDescribeTopicPartitions, By: ByBroker, serve: serves(h.describeTopicPartitions),
			names: names(namesInDescribeTopicPartitions), refuse: refuses(refuseDescribeTopicPartitions),
		},
		{
			Key: protocol.KeyShareGroupHeartbeat, By: ByCoordinator, Rest: LeftOut, serve: serves(h.shareGroupHeartbeat),
			names: names(namesInShareGroupHeartbeat),
			refuse: refusesWhole(func(a *protocol.ShareGroupHeartbeatResponse) (*protocol.Error, *protocol.NullString) {
				return &a.ErrorCode, &a.ErrorMessage
			}),
		},
		{
			Key: protocol.KeyShareGroupDescribe, By: ByCoordinator, serve: serves(h.shareGroupDescribe),
			names:  namesGroups(func(m *protocol.ShareGroupDescribeRequest) []string { return m.GroupIds }),
			refuse: refuses(refuseShareGroupDescribe),
		},
		{
			Key: protocol.KeyShareFetch, By: ByLeader, serve: serves(h.shareFetch),
			names: names(namesInShareFetch), refuse: refuses(refuseShareFetch),
			Notes: "a member gets no more records than it asks for; while others wait, it leaves them their part",
		},
		{
			Key: protocol.KeyShareAcknowledge, By: ByLeader, serve: serves(h.shareAcknowledge),
			names: names(namesInShareAcknowledge), refuse: refuses(refuseShareAcknowledge),
		},
		{
			Key: protocol.KeyAddRaftVoter, By: ByController, serve: h.asks, needs: OperationAlter,
			code:   codes(func(a *protocol.AddRaftVoterResponse) protocol.Error { return a.ErrorCode }),
			decide: decides(decideAddVoter), refuse: refuses(refuseAddVoter),
			Notes: "waits up to 20 seconds until the new voter has the metadata",
		},
		{
			Key: protocol.KeyRemoveRaftVoter, By: ByController, serve: h.asks, needs: OperationAlter,
			code:   codes(func(a *protocol.RemoveRaftVoterResponse) protocol.Error { return a.ErrorCode }),
			decide: decides(decideRemoveVoter), refuse: refuses(refuseRemoveVoter),
			Notes: "unlike in Kafka, rejected unless a majority of the remaining voters is live",
		},
		h.stateRow(protocol.KeyInitializeShareGroupState),
		h.stateRow(protocol.KeyReadShareGroupState),
		h.stateRow(protocol.KeyWriteShareGroupState),
		h.stateRow(protocol.KeyDeleteShareGroupState),
		h.stateRow(protocol.KeyReadShareGroupStateSummary),
		{
			Key: protocol.KeyStreamsGroupHeartbeat, By: ByCoordinator, Rest: LeftOut, serve: serves(h.streamsGroupHeartbeat),
			names: names(namesInStreamsGroupHeartbeat),
			refuse: refusesWhole(func(a *protocol.StreamsGroupHeartbeatResponse) (*protocol.Error, *protocol.NullString) {
				return &a.ErrorCode, &a.ErrorMessage
			}),
			Notes: "no static members, regular expressions, or warm-up tasks, as in Kafka 4.3",
		},
		{
			Key: protocol.KeyStreamsGroupDescribe, By: ByCoordinator, serve: serves(h.streamsGroupDescribe),
			names:  namesGroups(func(m *protocol.StreamsGroupDescribeRequest) []string { return m.GroupIds }),
			refuse: refuses(refuseStreamsGroupDescribe),
		},
		{
			Key: protocol.KeyDescribeShareGroupOffsets, By: ByCoordinator, serve: serves(h.describeShareGroupOffsets),
			names: names(namesInDescribeShareGroupOffsets), refuse: refuses(refuseDescribeShareGroupOffsets),
		},
		{
			Key: protocol.KeyAlterShareGroupOffsets, By: ByCoordinator, serve: serves(h.alterShareGroupOffsets),
			names: names(namesInAlterShareGroupOffsets),
			refuse: refusesWhole(func(a *protocol.AlterShareGroupOffsetsResponse) (*protocol.Error, *protocol.NullString) {
				return &a.ErrorCode, &a.ErrorMessage
			}),
		},
		{
			Key: protocol.KeyDeleteShareGroupOffsets, By: ByCoordinator, serve: serves(h.deleteShareGroupOffsets),
			names: names(namesInDeleteShareGroupOffsets),
			refuse: refusesWhole(func(a *protocol.DeleteShareGroupOffsetsResponse) (*protocol.Error, *protocol.NullString) {
				return &a.ErrorCode, &a.ErrorMessage
			}),
		},
	}
}
