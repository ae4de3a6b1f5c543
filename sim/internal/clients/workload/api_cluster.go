package workload

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/clients/client"
)

// apiVersions checks that the broker advertises every API that the checker uses, and each API once
// and with the version range in package protocol.
func (a *apiChecker) apiVersions() {
	request := &protocol.ApiVersionsRequest{ClientSoftwareName: "sim", ClientSoftwareVersion: "1", NodeId: -1}
	a.send(request, 0, func(response protocol.Message, _ int16) {
		got := response.(*protocol.ApiVersionsResponse)
		if !a.expect(got.ErrorCode, protocol.ErrNone) {
			return
		}
		announced := make(map[int16]bool)
		for _, v := range got.ApiKeys {
			if api, known := protocol.APIByKey(v.ApiKey); !known || announced[v.ApiKey] || v.MinVersion != api.AdvertisedMin || v.MaxVersion != api.Max {
				a.failf("advertised API %d: %s", v.ApiKey, violation.Mismatches("is known", known, true, "is repeated", announced[v.ApiKey], false,
					"min version", v.MinVersion, api.AdvertisedMin, "max version", v.MaxVersion, api.Max))
			}
			announced[v.ApiKey] = true
		}
		for _, q := range apiChecks() {
			if !announced[q.key] {
				a.failf("API key %d is not advertised", q.key)
			}
		}
	})
}

// clusterOperations is the bit set of authorized cluster operations for a user who is allowed
// everything.
const clusterOperations = 1<<5 | 1<<7 | 1<<8 | 1<<9 | 1<<10 | 1<<11 | 1<<12

// describeCluster checks the list of brokers, or requests the controller endpoints, which a broker
// listener must reject.
func (a *apiChecker) describeCluster() {
	request, want, minVersion := protocol.NewDescribeClusterRequest(), protocol.ErrNone, int16(0)
	if a.random(5, 3) == 0 {
		request.EndpointType, want, minVersion = 2, protocol.ErrMismatchedEndpointType, 1
	}
	operations := int32(-1 << 31) // not requested
	if request.IncludeClusterAuthorizedOperations = a.random(2, 4) == 0; request.IncludeClusterAuthorizedOperations {
		operations = clusterOperations
	}
	a.send(request, minVersion, func(response protocol.Message, _ int16) {
		got := response.(*protocol.DescribeClusterResponse)
		if !a.expect(got.ErrorCode, want) {
			return
		}
		if got.ClusterAuthorizedOperations != operations || got.ClusterId == "" {
			a.failf("cluster %q: authorized operations: got %b, want %b",
				got.ClusterId, got.ClusterAuthorizedOperations, operations)
		}
		for _, b := range got.Brokers {
			at := int(b.BrokerId-a.client.Options().ControllerOnlyNodes) - 1
			if all := a.client.Brokers(); at < 0 || at >= len(all) || all[at] != client.JoinAddress(b.Host, b.Port) {
				a.failf("the response lists unknown broker %d at %s:%d", b.BrokerId, b.Host, b.Port)
			}
		}
		if a.standalone && (len(got.Brokers) != 1 || got.ControllerId != 1) {
			a.failf("got %d brokers and controller %d, want only broker 1", len(got.Brokers), got.ControllerId)
		}
	})
}

// describeQuorum checks the state of the metadata quorum.
func (a *apiChecker) describeQuorum() {
	const topic = "__cluster_metadata"
	request := protocol.NewDescribeQuorumRequest()
	request.Topics = []protocol.DescribeQuorumRequestTopicData{{TopicName: topic, Partitions: []protocol.DescribeQuorumRequestPartitionData{{}}}}
	a.send(request, 0, func(response protocol.Message, _ int16) {
		got := response.(*protocol.DescribeQuorumResponse)
		if !a.expect(got.ErrorCode, protocol.ErrNone) || !a.standalone {
			return
		}
		row := &got.Topics[0].Partitions[0]
		if a.expect(row.ErrorCode, protocol.ErrNone) && (row.LeaderId != 1 || len(row.CurrentVoters) != 1 || row.CurrentVoters[0].LogEndOffset < row.HighWatermark) {
			a.failf("unexpected single-node quorum: leader %d, high watermark %d, voters %v",
				row.LeaderId, row.HighWatermark, row.CurrentVoters)
		}
	})
}

// addVoter tries to add a nonexistent node as a voter, which must fail.
func (a *apiChecker) addVoter() {
	request := protocol.NewAddRaftVoterRequest()
	request.ClusterId, request.VoterId, request.VoterDirectoryId, request.TimeoutMs = protocol.NullString{}, 1000, protocol.UUID{1}, 1
	request.Listeners = []protocol.AddRaftVoterListener{{Name: "CONTROLLER", Host: "nowhere", Port: 9093}}
	a.send(request, 0, func(response protocol.Message, _ int16) {
		if code := response.(*protocol.AddRaftVoterResponse).ErrorCode; code == protocol.ErrNone || code == protocol.ErrDuplicateVoter {
			a.failf("adding nonexistent node 1000 as a voter returned %v", code)
		}
	})
}

// removeVoter tries to remove a nonexistent voter, which must fail.
func (a *apiChecker) removeVoter() {
	request := protocol.NewRemoveRaftVoterRequest()
	request.ClusterId, request.VoterId, request.VoterDirectoryId = protocol.NullString{}, 1000, protocol.UUID{1}
	a.send(request, 0, func(response protocol.Message, _ int16) {
		if response.(*protocol.RemoveRaftVoterResponse).ErrorCode == protocol.ErrNone {
			a.failf("removing nonexistent voter 1000 succeeded")
		}
	})
}

// unregisterNode tries to unregister a broker or a controller that was never registered.
func (a *apiChecker) unregisterNode() {
	if a.random(2, 3) == 0 {
		a.send(&protocol.UnregisterControllerRequest{ControllerId: 1000}, 0, func(response protocol.Message, _ int16) {
			a.expectChange(response.(*protocol.UnregisterControllerResponse).ErrorCode, protocol.ErrControllerIdNotRegistered)
		})
		return
	}
	a.send(&protocol.UnregisterBrokerRequest{BrokerId: 1000}, 0, func(response protocol.Message, _ int16) {
		a.expectChange(response.(*protocol.UnregisterBrokerResponse).ErrorCode, protocol.ErrBrokerIdNotRegistered)
	})
}

// describeTopicPartitions pages through the topic's partitions.
func (a *apiChecker) describeTopicPartitions() {
	request := protocol.NewDescribeTopicPartitionsRequest()
	request.Topics = []protocol.DescribeTopicPartitionsTopicRequest{{Name: a.plan.Partition.Topic}}
	request.ResponsePartitionLimit = 1 + int32(a.random(3, 3))
	next := int32(0)
	for more := true; more; {
		more = false
		a.send(request, 0, func(response protocol.Message, _ int16) {
			got := response.(*protocol.DescribeTopicPartitionsResponse)
			if len(got.Topics) != 1 {
				a.failf("topics: got %d, want 1", len(got.Topics))
				return
			}
			if !a.expect(got.Topics[0].ErrorCode, protocol.ErrNone) {
				return
			}
			if got.Topics[0].TopicId != a.topicID {
				a.failf("topic ID: got %v, want %v", got.Topics[0].TopicId, a.topicID)
			}
			if rows := len(got.Topics[0].Partitions); rows > int(request.ResponsePartitionLimit) {
				a.failf("partitions: got %d, want at most %d", rows, request.ResponsePartitionLimit)
			}
			for _, row := range got.Topics[0].Partitions {
				if row.PartitionIndex != next {
					a.failf("partition %d follows %d", row.PartitionIndex, next-1)
				}
				if a.standalone && (row.LeaderId != 1 || !slices.Equal(row.ReplicaNodes, []int32{1}) || !slices.Equal(row.IsrNodes, []int32{1}) || len(row.OfflineReplicas) > 0) {
					a.failf("partition %d: %s", row.PartitionIndex, violation.Mismatches("leader", row.LeaderId, 1, "replicas", row.ReplicaNodes, []int32{1},
						"ISR", row.IsrNodes, []int32{1}, "offline replicas", row.OfflineReplicas, []int32{}))
				}
				next = row.PartitionIndex + 1
			}
			if c := got.NextCursor; c != nil {
				request.Cursor = &protocol.DescribeTopicPartitionsRequestCursor{TopicName: c.TopicName, PartitionIndex: c.PartitionIndex}
				more = c.PartitionIndex == next
			}
			if count := a.client.Hooks().BrokerConfig("num.partitions"); !more && a.standalone && count != "" && fmt.Sprint(next) != count {
				a.failf("partitions: got %d, want %s", next, count)
			}
		})
	}
}

// describeLogDirs checks that the replica's size is positive while it has records.
func (a *apiChecker) describeLogDirs() {
	hooks, part := a.client.Hooks(), a.plan.Partition
	request := protocol.NewDescribeLogDirsRequest()
	request.Topics = []protocol.DescribableLogDirTopic{{Topic: part.Topic, Partitions: []int32{part.Index}}}
	before := hooks.Ledger.Bounds(part)
	a.send(request, 0, func(response protocol.Message, _ int16) {
		got := response.(*protocol.DescribeLogDirsResponse)
		if !a.expect(got.ErrorCode, protocol.ErrNone) || len(got.Results) != 1 {
			return
		}
		row := &got.Results[0]
		if !a.expect(row.ErrorCode, protocol.ErrNone) || !a.standalone {
			return
		}
		if len(row.Topics) != 1 || len(row.Topics[0].Partitions) != 1 {
			a.failf("the replica is not listed")
			return
		}
		size := row.Topics[0].Partitions[0].PartitionSize
		if kept := hooks.Ledger.Bounds(part).Start < before.End; size < 0 || size == 0 && kept && before.RetainedForever && !hooks.Corrupted() {
			a.failf("the size is %d bytes, but the log has records up to offset %d", size, before.End-1)
		}
	})
}

// alterReplicaLogDirs checks that a replica can be assigned only to the directory that it is in.
func (a *apiChecker) alterReplicaLogDirs() {
	part := a.plan.Partition
	path, wanted := "data", []protocol.Error{protocol.ErrNone}
	switch {
	case a.random(2, 3) == 0:
		path, wanted = "other", []protocol.Error{protocol.ErrLogDirNotFound}
	case !a.standalone:
		wanted = append(wanted, protocol.ErrReplicaNotAvailable)
	}
	request := &protocol.AlterReplicaLogDirsRequest{Dirs: []protocol.AlterReplicaLogDir{
		{Path: path, Topics: []protocol.AlterReplicaLogDirTopic{{Name: part.Topic, Partitions: []int32{part.Index}}}},
	}}
	a.send(request, 0, func(response protocol.Message, _ int16) {
		a.expect(response.(*protocol.AlterReplicaLogDirsResponse).Results[0].Partitions[0].ErrorCode, wanted...)
	})
}

// describeProducers checks that every producer that the leader lists has an ID that a broker
// issued.
func (a *apiChecker) describeProducers() {
	hooks, part := a.client.Hooks(), a.plan.Partition
	request := protocol.NewDescribeProducersRequest()
	request.Topics = []protocol.DescribeProducersTopicRequest{{Name: part.Topic, PartitionIndexes: []int32{part.Index}}}
	a.send(request, 0, func(response protocol.Message, _ int16) {
		row := &response.(*protocol.DescribeProducersResponse).Topics[0].Partitions[0]
		if !a.expect(row.ErrorCode, protocol.ErrNone) {
			return
		}
		for _, p := range row.ActiveProducers {
			if !hooks.Ledger.HasProducerID(p.ProducerId) || p.ProducerEpoch != 0 || p.LastSequence < 0 {
				a.failf("unexpected producer %d with epoch %d and sequence %d",
					p.ProducerId, p.ProducerEpoch, p.LastSequence)
			}
		}
	})
}
