package access

import (
	"fmt"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
)

// clusterCases returns the cases that require a cluster permission. Their effects, if they are
// served, do not matter to any other request.
func (w *requestsRun) clusterCases() []func() authCase {
	var all []func() authCase
	for _, of := range []struct {
		operation int8
		requests  []protocol.Message
	}{
		{opDescribe, describeRequests()},
		{opAlter, w.alterRequests()},
		{opClusterAction, interBrokerRequests()},
		{opDescribeConfigs, []protocol.Message{
			&protocol.DescribeClientQuotasRequest{}, protocol.NewListConfigResourcesRequest(),
			describeConfigs(scenario.BrokerSettings, []action{{name: scenario.Pick(w.r, "", "1")}}).request,
		}},
		{opAlterConfigs, w.configRequests()},
	} {
		for _, request := range of.requests {
			all = append(all, func() authCase { return requiring(request, onCluster(of.operation)) })
		}
	}
	return append(all, w.describeLogDirs, w.writeMarkers, w.addAsBroker, w.findShareCoordinator, func() authCase { return w.initProducer(w.user) })
}

func describeRequests() []protocol.Message {
	return []protocol.Message{
		&protocol.DescribeAclsRequest{ResourceTypeFilter: resourceCluster, PatternTypeFilter: filterAny, Operation: filterAny, PermissionType: filterAny},
		protocol.NewListPartitionReassignmentsRequest(), &protocol.DescribeUserScramCredentialsRequest{},
		protocoltest.DescribeQuorum(),
	}
}

func (w *requestsRun) alterRequests() []protocol.Message {
	topic, noVoter := permanentTopics()[0], int32(-1)
	other := aclFor(nobody, allow, on(opRead, resourceTopic, fmt.Sprint("other-", w.count)))
	move, features := protocoltest.Reassign(topic, 0, []int32{1}, time.Minute), protocol.NewUpdateFeaturesRequest()
	features.FeatureUpdates = []protocol.FeatureUpdateKey{{Feature: "no.such.feature", MaxVersionLevel: 1, UpgradeType: 1}}
	voter := protocol.NewAddRaftVoterRequest()
	voter.VoterId = noVoter
	return []protocol.Message{
		&protocol.CreateAclsRequest{Creations: []acl{other}}, &protocol.DeleteAclsRequest{Filters: []aclFilter{filterFor(other)}},
		protocoltest.ElectLeader(protocoltest.Preferred, topic, 0, requestTimeout),
		&protocol.AlterUserScramCredentialsRequest{Upsertions: []protocol.ScramCredentialUpsertion{randomCredential(w.r, nobody, scramSHA256).upsertion()}},
		move, features, voter, &protocol.RemoveRaftVoterRequest{VoterId: noVoter},
		&protocol.UnregisterBrokerRequest{BrokerId: noVoter}, &protocol.UnregisterControllerRequest{ControllerId: noVoter},
		&protocol.AlterReplicaLogDirsRequest{Dirs: []protocol.AlterReplicaLogDir{
			{Path: "data", Topics: []protocol.AlterReplicaLogDirTopic{{Name: topic, Partitions: []int32{0}}}},
		}},
	}
}

func (w *requestsRun) configRequests() []protocol.Message {
	const setting = "log.cleaner.delete.retention.ms"
	broker := scenario.Pick(w.r, "", "1")
	return []protocol.Message{
		&protocol.AlterClientQuotasRequest{Entries: []quotaChange{
			{Entity: entity{user: nobody}.parts(), Ops: []protocol.OpData{{Key: produceRate, Value: float64(w.count)}}},
		}},
		protocoltest.AlterConfigs(scenario.BrokerSettings, broker, setting, w.newValue().Value),
		protocoltest.IncrementalAlterConfigs(scenario.BrokerSettings, broker, setting, w.newValue().Value),
	}
}

// interBrokerRequests returns share group state requests for a topic that does not exist.
func interBrokerRequests() []protocol.Message {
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

func (w *requestsRun) describeLogDirs() authCase {
	const codeSince = 3
	request := &protocol.DescribeLogDirsRequest{}
	return authCase{request: request, version: w.chooseVersion(request, codeSince, scenario.Latest), required: []action{onCluster(opDescribe)}}
}

func (w *requestsRun) writeMarkers() authCase {
	request := &protocol.WriteTxnMarkersRequest{Markers: []protocol.WritableTxnMarker{
		{Topics: []protocol.WritableTxnMarkerTopic{{Name: "missing", PartitionIndexes: []int32{0}}}},
	}}
	return requiring(request, orOnCluster(opAlter, []action{onCluster(opClusterAction)})...)
}

func (w *requestsRun) addAsBroker() authCase {
	request := &protocol.AddPartitionsToTxnRequest{Transactions: []protocol.AddPartitionsToTxnTransaction{
		{TransactionalId: w.txnID, VerifyOnly: true, Topics: []protocol.AddPartitionsToTxnTopic{{Name: permanentTopics()[0], Partitions: []int32{0}}}},
	}}
	return authCase{request: request, version: w.chooseVersion(request, addedByBrokersSince, scenario.Latest), required: []action{onCluster(opClusterAction)}}
}

func (w *requestsRun) findShareCoordinator() authCase {
	key := fmt.Sprintf("%s:%v:0", shareGroup, w.topicID(permanentTopics()[0]))
	request := &protocol.FindCoordinatorRequest{KeyType: int8(scenario.ShareCoordinator), CoordinatorKeys: []string{key}}
	return authCase{request: request, version: w.chooseVersion(request, scenario.Latest, scenario.Latest), required: []action{onCluster(opClusterAction)}}
}
