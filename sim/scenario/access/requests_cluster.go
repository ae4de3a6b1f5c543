package access

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// clusterQuestions need a right to the cluster. What they change, if they are served, matters to no other request.
func (w *table) clusterQuestions() []func() question {
	var all []func() question
	for _, of := range []struct {
		operation int8
		requests  []protocol.Message
	}{
		{opDescribe, describingRequests()},
		{opAlter, w.alteringRequests()},
		{opClusterAction, brokersRequests()},
		{opDescribeConfigs, []protocol.Message{
			&protocol.DescribeClientQuotasRequest{}, protocol.NewListConfigResourcesRequest(),
			describeConfigs(scenario.BrokerSettings, []right{{name: scenario.Pick(w.r, "", "1")}}).request,
		}},
		{opAlterConfigs, w.settingRequests()},
	} {
		for _, request := range of.requests {
			all = append(all, func() question { return gated(request, onCluster(of.operation)) })
		}
	}
	return append(all, w.describeLogDirs, w.writeMarkers, w.addAsBroker, w.findShareCoordinator, func() question { return w.initProducer(w.user) })
}

func describingRequests() []protocol.Message {
	return []protocol.Message{
		&protocol.DescribeAclsRequest{ResourceTypeFilter: ofCluster, PatternTypeFilter: anything, Operation: anything, PermissionType: anything},
		protocol.NewListPartitionReassignmentsRequest(), &protocol.DescribeUserScramCredentialsRequest{},
		&protocol.DescribeQuorumRequest{Topics: []protocol.DescribeQuorumRequestTopicData{
			{TopicName: "__cluster_metadata", Partitions: []protocol.DescribeQuorumRequestPartitionData{{}}},
		}},
	}
}

func (w *table) alteringRequests() []protocol.Message {
	topic, noVoter := lastingTopics()[0], int32(-1)
	other := ruleFor(nobody, allow, on(opRead, ofTopic, fmt.Sprint("other-", w.count)))
	move, features := protocol.NewAlterPartitionReassignmentsRequest(), protocol.NewUpdateFeaturesRequest()
	move.Topics = []protocol.ReassignableTopic{{Name: topic, Partitions: []protocol.ReassignablePartition{{Replicas: []int32{1}}}}}
	feature := protocol.NewFeatureUpdateKey()
	feature.Feature, feature.MaxVersionLevel = "no.such.feature", 1
	features.FeatureUpdates = []protocol.FeatureUpdateKey{feature}
	voter := protocol.NewAddRaftVoterRequest()
	voter.VoterId = noVoter
	return []protocol.Message{
		&protocol.CreateAclsRequest{Creations: []rule{other}}, &protocol.DeleteAclsRequest{Filters: []filter{filterFor(other)}},
		&protocol.ElectLeadersRequest{TimeoutMs: timeoutMs, TopicPartitions: []protocol.ElectLeadersTopicPartitions{{Topic: topic, Partitions: []int32{0}}}},
		&protocol.AlterUserScramCredentialsRequest{Upsertions: []protocol.ScramCredentialUpsertion{drawCredential(w.r, nobody, sha256Kind).upsertion()}},
		move, features, voter, &protocol.RemoveRaftVoterRequest{VoterId: noVoter},
		&protocol.UnregisterBrokerRequest{BrokerId: noVoter},
	}
}

func (w *table) settingRequests() []protocol.Message {
	const setting = "log.cleaner.delete.retention.ms"
	broker := scenario.Pick(w.r, "", "1")
	return []protocol.Message{
		&protocol.AlterClientQuotasRequest{Entries: []quotaChange{
			{Entity: entity{user: nobody}.parts(), Ops: []protocol.OpData{{Key: produceRate, Value: float64(w.count)}}},
		}},
		&protocol.AlterConfigsRequest{Resources: []protocol.AlterConfigsResource{
			{ResourceType: scenario.BrokerSettings, ResourceName: broker, Configs: []protocol.AlterableConfig{{Name: setting, Value: w.newValue()}}},
		}},
		&protocol.IncrementalAlterConfigsRequest{Resources: []protocol.IncrementalAlterConfigsResource{
			{ResourceType: scenario.BrokerSettings, ResourceName: broker, Configs: []protocol.IncrementalAlterableConfig{{Name: setting, Value: w.newValue()}}},
		}},
	}
}

// brokersRequests are about the state of a share group in a topic that does not exist.
func brokersRequests() []protocol.Message {
	id := protocol.UUID{1}
	return []protocol.Message{
		&protocol.InitializeShareGroupStateRequest{GroupId: nobody, Topics: []protocol.InitializeStateData{
			{TopicId: id, Partitions: []protocol.InitializeShareGroupStatePartitionData{{}}},
		}},
		&protocol.ReadShareGroupStateRequest{GroupId: nobody, Topics: []protocol.ReadStateData{
			{TopicId: id, Partitions: []protocol.ReadShareGroupStatePartitionData{{}}},
		}},
		&protocol.WriteShareGroupStateRequest{GroupId: nobody, Topics: []protocol.WriteStateData{
			{TopicId: id, Partitions: []protocol.WriteShareGroupStatePartitionData{protocol.NewWriteShareGroupStatePartitionData()}},
		}},
		&protocol.DeleteShareGroupStateRequest{GroupId: nobody, Topics: []protocol.DeleteStateData{
			{TopicId: id, Partitions: []protocol.DeleteShareGroupStatePartitionData{{}}},
		}},
		&protocol.ReadShareGroupStateSummaryRequest{GroupId: nobody, Topics: []protocol.ReadStateSummaryData{
			{TopicId: id, Partitions: []protocol.ReadShareGroupStateSummaryPartitionData{{}}},
		}},
	}
}

func (w *table) describeLogDirs() question {
	const codeSince = 3
	request := &protocol.DescribeLogDirsRequest{}
	return question{request: request, version: w.versionOf(request, codeSince, scenario.Latest), gates: []right{onCluster(opDescribe)}}
}

func (w *table) writeMarkers() question {
	request := &protocol.WriteTxnMarkersRequest{Markers: []protocol.WritableTxnMarker{
		{Topics: []protocol.WritableTxnMarkerTopic{{Name: "missing", PartitionIndexes: []int32{0}}}},
	}}
	return gated(request, orOnCluster(opAlter, []right{onCluster(opClusterAction)})...)
}

func (w *table) addAsBroker() question {
	request := &protocol.AddPartitionsToTxnRequest{Transactions: []protocol.AddPartitionsToTxnTransaction{
		{TransactionalId: w.id, VerifyOnly: true, Topics: []protocol.AddPartitionsToTxnTopic{{Name: lastingTopics()[0], Partitions: []int32{0}}}},
	}}
	return question{request: request, version: w.versionOf(request, addedByBrokersSince, scenario.Latest), gates: []right{onCluster(opClusterAction)}}
}

func (w *table) findShareCoordinator() question {
	key := fmt.Sprintf("%s:%v:0", shareGroup, w.idOf(lastingTopics()[0]))
	request := &protocol.FindCoordinatorRequest{KeyType: int8(scenario.OfShare), CoordinatorKeys: []string{key}}
	return question{request: request, version: w.versionOf(request, scenario.Latest, scenario.Latest), gates: []right{onCluster(opClusterAction)}}
}
