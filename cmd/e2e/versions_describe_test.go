//go:build e2e

package e2e

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/fuzz/harness"
)

// testDescribeAPI tests a describe, list or security API, and checks the response against the test
// topic.
func (v *versionTester) testDescribeAPI(key, version int16) {
	v.t.Helper()
	switch key {
	case 23:
		request := kmsg.NewPtrOffsetForLeaderEpochRequest()
		partition := kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
		request.Topics = []kmsg.OffsetForLeaderEpochRequestTopic{{
			Topic: v.topic, Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{partition},
		}}
		row := v.rawConn.roundTrip(version, request).(*kmsg.OffsetForLeaderEpochResponse).Topics[0].Partitions[0]
		if row.ErrorCode != errorNone || row.LeaderEpoch != 0 || row.EndOffset != v.produced {
			v.t.Errorf("%+v", row)
		}
	case 35:
		response := v.rawConn.roundTrip(version, kmsg.NewPtrDescribeLogDirsRequest()).(*kmsg.DescribeLogDirsResponse)
		v.checkCode(response.Dirs[0].ErrorCode, errorNone, response)
		if dir := response.Dirs[0]; version >= 4 && (dir.UsableBytes <= 0 || dir.UsableBytes >= dir.TotalBytes) {
			v.t.Errorf("%d of %d bytes are usable", dir.UsableBytes, dir.TotalBytes)
		}
		for _, topic := range response.Dirs[0].Topics {
			if topic.Topic == v.topic && topic.Partitions[0].Size == int64(len(encodeBatch(harness.NoProducer, "value")))*v.produced {
				return
			}
		}
		v.t.Errorf("%+v", response)
	case 46:
		response := v.rawConn.roundTrip(version, kmsg.NewPtrListPartitionReassignmentsRequest()).(*kmsg.ListPartitionReassignmentsResponse)
		v.checkCode(response.ErrorCode, errorNone, response)
	case 16:
		response := v.rawConn.roundTrip(version, kmsg.NewPtrListGroupsRequest()).(*kmsg.ListGroupsResponse)
		v.checkCode(response.ErrorCode, errorNone, response)
	case 17: // the listener does not use SASL
		response := v.rawConn.roundTrip(version, kmsg.NewPtrSASLHandshakeRequest()).(*kmsg.SASLHandshakeResponse)
		v.checkCode(response.ErrorCode, kerr.IllegalSaslState.Code, response)
	case 36:
		response := v.rawConn.roundTrip(version, kmsg.NewPtrSASLAuthenticateRequest()).(*kmsg.SASLAuthenticateResponse)
		v.checkCode(response.ErrorCode, kerr.IllegalSaslState.Code, response)
	case 51:
		request := kmsg.NewPtrAlterUserSCRAMCredentialsRequest()
		request.Deletions = []kmsg.AlterUserSCRAMCredentialsRequestDeletion{{Name: "nobody", Mechanism: 1}}
		response := v.rawConn.roundTrip(version, request).(*kmsg.AlterUserSCRAMCredentialsResponse)
		v.checkCode(response.Results[0].ErrorCode, kerr.ResourceNotFound.Code, response)
	case 29:
		response := v.rawConn.roundTrip(version, kmsg.NewPtrDescribeACLsRequest()).(*kmsg.DescribeACLsResponse)
		v.checkCode(response.ErrorCode, kerr.SecurityDisabled.Code, response)
	case 30:
		request := kmsg.NewPtrCreateACLsRequest()
		request.Creations = []kmsg.CreateACLsRequestCreation{{ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: v.topic}}
		response := v.rawConn.roundTrip(version, request).(*kmsg.CreateACLsResponse)
		v.checkCode(response.Results[0].ErrorCode, kerr.SecurityDisabled.Code, response)
	case 31:
		request := kmsg.NewPtrDeleteACLsRequest()
		request.Filters = []kmsg.DeleteACLsRequestFilter{kmsg.NewDeleteACLsRequestFilter()}
		response := v.rawConn.roundTrip(version, request).(*kmsg.DeleteACLsResponse)
		v.checkCode(response.Results[0].ErrorCode, kerr.SecurityDisabled.Code, response)
	case 50:
		response := v.rawConn.roundTrip(version, kmsg.NewPtrDescribeUserSCRAMCredentialsRequest()).(*kmsg.DescribeUserSCRAMCredentialsResponse)
		v.checkCode(response.ErrorCode, errorNone, response)
	case 48:
		response := v.rawConn.roundTrip(version, kmsg.NewPtrDescribeClientQuotasRequest()).(*kmsg.DescribeClientQuotasResponse)
		v.checkCode(response.ErrorCode, errorNone, response)
	case 49:
		request, name := kmsg.NewPtrAlterClientQuotasRequest(), "nobody"
		request.Entries = []kmsg.AlterClientQuotasRequestEntry{{
			Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user", Name: &name}},
			Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "producer_byte_rate", Value: 1000 + float64(version)}},
		}}
		response := v.rawConn.roundTrip(version, request).(*kmsg.AlterClientQuotasResponse)
		v.checkCode(response.Entries[0].ErrorCode, errorNone, response)
	case 55:
		request := kmsg.NewPtrDescribeQuorumRequest()
		request.Topics = []kmsg.DescribeQuorumRequestTopic{{
			Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}},
		}}
		response := v.rawConn.roundTrip(version, request).(*kmsg.DescribeQuorumResponse)
		row := response.Topics[0].Partitions[0]
		v.checkCode(row.ErrorCode, errorNone, response)
		if len(row.CurrentVoters) != 1 || row.CurrentVoters[0].ReplicaID != row.LeaderID || row.HighWatermark == 0 ||
			version >= 2 && len(response.Nodes) != 1 {
			v.t.Errorf("%+v", response)
		}
	case 60:
		request := kmsg.NewPtrDescribeClusterRequest()
		response := v.rawConn.roundTrip(version, request).(*kmsg.DescribeClusterResponse)
		v.checkCode(response.ErrorCode, errorNone, response)
		if len(response.Brokers) != 1 || response.Brokers[0].NodeID != response.ControllerID || response.ClusterID == "" {
			v.t.Errorf("%+v", response)
		}
	case 61:
		request := kmsg.NewPtrDescribeProducersRequest()
		request.Topics = []kmsg.DescribeProducersRequestTopic{{Topic: v.topic, Partitions: []int32{0}}}
		row := v.rawConn.roundTrip(version, request).(*kmsg.DescribeProducersResponse).Topics[0].Partitions[0]
		if row.ErrorCode != errorNone || len(row.ActiveProducers) != 0 {
			v.t.Errorf("%+v", row)
		}
	case 74:
		response := v.rawConn.roundTrip(version, kmsg.NewPtrListConfigResourcesRequest()).(*kmsg.ListConfigResourcesResponse)
		v.checkCode(response.ErrorCode, errorNone, response)
		if topics := version > 0; len(response.ConfigResources) > 0 != topics {
			v.t.Errorf("%+v", response)
		}
	case 75:
		request := kmsg.NewPtrDescribeTopicPartitionsRequest()
		request.Topics = []kmsg.DescribeTopicPartitionsRequestTopic{{Topic: v.topic}}
		response := v.rawConn.roundTrip(version, request).(*kmsg.DescribeTopicPartitionsResponse)
		v.checkCode(response.Topics[0].ErrorCode, errorNone, response)
		if topic := response.Topics[0]; topic.TopicID != v.topicID || len(topic.Partitions) != 1 || response.NextCursor != nil {
			v.t.Errorf("%+v", response)
		}
	}
}
