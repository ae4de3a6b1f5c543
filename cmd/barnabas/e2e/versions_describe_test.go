package e2e

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// describing asks what only describes, and holds the answers against the topic that is there.
func (v *versions) describing(key, version int16) {
	v.t.Helper()
	switch key {
	case 23:
		request := kmsg.NewPtrOffsetForLeaderEpochRequest()
		partition := kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
		request.Topics = []kmsg.OffsetForLeaderEpochRequestTopic{{
			Topic: v.topic, Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{partition},
		}}
		row := v.raw.ask(version, request).(*kmsg.OffsetForLeaderEpochResponse).Topics[0].Partitions[0]
		if row.ErrorCode != errorNone || row.LeaderEpoch != 0 || row.EndOffset != v.produced {
			v.t.Errorf("%+v", row)
		}
	case 35:
		answer := v.raw.ask(version, kmsg.NewPtrDescribeLogDirsRequest()).(*kmsg.DescribeLogDirsResponse)
		v.want(answer.Dirs[0].ErrorCode, errorNone, answer)
		for _, topic := range answer.Dirs[0].Topics {
			if topic.Topic == v.topic && topic.Partitions[0].Size == int64(len(batch(nobody, "value")))*v.produced {
				return
			}
		}
		v.t.Errorf("%+v", answer)
	case 46:
		answer := v.raw.ask(version, kmsg.NewPtrListPartitionReassignmentsRequest()).(*kmsg.ListPartitionReassignmentsResponse)
		v.want(answer.ErrorCode, errorNone, answer)
	case 16:
		answer := v.raw.ask(version, kmsg.NewPtrListGroupsRequest()).(*kmsg.ListGroupsResponse)
		v.want(answer.ErrorCode, errorNone, answer)
	case 17: // nobody logs in on this listener
		answer := v.raw.ask(version, kmsg.NewPtrSASLHandshakeRequest()).(*kmsg.SASLHandshakeResponse)
		v.want(answer.ErrorCode, kerr.IllegalSaslState.Code, answer)
	case 36:
		answer := v.raw.ask(version, kmsg.NewPtrSASLAuthenticateRequest()).(*kmsg.SASLAuthenticateResponse)
		v.want(answer.ErrorCode, kerr.IllegalSaslState.Code, answer)
	case 51:
		request := kmsg.NewPtrAlterUserSCRAMCredentialsRequest()
		request.Deletions = []kmsg.AlterUserSCRAMCredentialsRequestDeletion{{Name: "nobody", Mechanism: 1}}
		answer := v.raw.ask(version, request).(*kmsg.AlterUserSCRAMCredentialsResponse)
		v.want(answer.Results[0].ErrorCode, kerr.ResourceNotFound.Code, answer)
	case 29:
		answer := v.raw.ask(version, kmsg.NewPtrDescribeACLsRequest()).(*kmsg.DescribeACLsResponse)
		v.want(answer.ErrorCode, kerr.SecurityDisabled.Code, answer)
	case 30:
		request := kmsg.NewPtrCreateACLsRequest()
		request.Creations = []kmsg.CreateACLsRequestCreation{{ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: v.topic}}
		answer := v.raw.ask(version, request).(*kmsg.CreateACLsResponse)
		v.want(answer.Results[0].ErrorCode, kerr.SecurityDisabled.Code, answer)
	case 31:
		request := kmsg.NewPtrDeleteACLsRequest()
		request.Filters = []kmsg.DeleteACLsRequestFilter{kmsg.NewDeleteACLsRequestFilter()}
		answer := v.raw.ask(version, request).(*kmsg.DeleteACLsResponse)
		v.want(answer.Results[0].ErrorCode, kerr.SecurityDisabled.Code, answer)
	case 50:
		answer := v.raw.ask(version, kmsg.NewPtrDescribeUserSCRAMCredentialsRequest()).(*kmsg.DescribeUserSCRAMCredentialsResponse)
		v.want(answer.ErrorCode, errorNone, answer)
	case 48:
		answer := v.raw.ask(version, kmsg.NewPtrDescribeClientQuotasRequest()).(*kmsg.DescribeClientQuotasResponse)
		v.want(answer.ErrorCode, errorNone, answer)
	case 49:
		request, name := kmsg.NewPtrAlterClientQuotasRequest(), "nobody"
		request.Entries = []kmsg.AlterClientQuotasRequestEntry{{
			Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user", Name: &name}},
			Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "producer_byte_rate", Value: 1000 + float64(version)}},
		}}
		answer := v.raw.ask(version, request).(*kmsg.AlterClientQuotasResponse)
		v.want(answer.Entries[0].ErrorCode, errorNone, answer)
	case 55:
		request := kmsg.NewPtrDescribeQuorumRequest()
		request.Topics = []kmsg.DescribeQuorumRequestTopic{{
			Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}},
		}}
		answer := v.raw.ask(version, request).(*kmsg.DescribeQuorumResponse)
		row := answer.Topics[0].Partitions[0]
		v.want(row.ErrorCode, errorNone, answer)
		if len(row.CurrentVoters) != 1 || row.CurrentVoters[0].ReplicaID != row.LeaderID || row.HighWatermark == 0 ||
			version >= 2 && len(answer.Nodes) != 1 {
			v.t.Errorf("%+v", answer)
		}
	case 60:
		request := kmsg.NewPtrDescribeClusterRequest()
		answer := v.raw.ask(version, request).(*kmsg.DescribeClusterResponse)
		v.want(answer.ErrorCode, errorNone, answer)
		if len(answer.Brokers) != 1 || answer.Brokers[0].NodeID != answer.ControllerID || answer.ClusterID == "" {
			v.t.Errorf("%+v", answer)
		}
	case 61:
		request := kmsg.NewPtrDescribeProducersRequest()
		request.Topics = []kmsg.DescribeProducersRequestTopic{{Topic: v.topic, Partitions: []int32{0}}}
		row := v.raw.ask(version, request).(*kmsg.DescribeProducersResponse).Topics[0].Partitions[0]
		if row.ErrorCode != errorNone || len(row.ActiveProducers) != 0 {
			v.t.Errorf("%+v", row)
		}
	case 74:
		answer := v.raw.ask(version, kmsg.NewPtrListConfigResourcesRequest()).(*kmsg.ListConfigResourcesResponse)
		v.want(answer.ErrorCode, errorNone, answer)
		if topics := version > 0; len(answer.ConfigResources) > 0 != topics {
			v.t.Errorf("%+v", answer)
		}
	case 75:
		request := kmsg.NewPtrDescribeTopicPartitionsRequest()
		request.Topics = []kmsg.DescribeTopicPartitionsRequestTopic{{Topic: v.topic}}
		answer := v.raw.ask(version, request).(*kmsg.DescribeTopicPartitionsResponse)
		v.want(answer.Topics[0].ErrorCode, errorNone, answer)
		if topic := answer.Topics[0]; topic.TopicID != v.id || len(topic.Partitions) != 1 || answer.NextCursor != nil {
			v.t.Errorf("%+v", answer)
		}
	}
}
