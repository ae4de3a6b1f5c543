//go:build e2e

package e2e

import (
	"fmt"
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// testAlterAPI tests an API that changes state, on a topic of its own.
func (v *versionTester) testAlterAPI(key, version int16) {
	v.t.Helper()
	name := fmt.Sprint("altered-", key, "-", version)
	v.ensureTopic(name)
	value := "100000"
	switch key {
	case 33:
		request := kmsg.NewPtrAlterConfigsRequest()
		request.Resources = []kmsg.AlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name,
			Configs: []kmsg.AlterConfigsRequestResourceConfig{{Name: "retention.ms", Value: &value}},
		}}
		response := v.rawConn.roundTrip(version, request).(*kmsg.AlterConfigsResponse)
		v.checkCode(response.Resources[0].ErrorCode, errorNone, response)
	case 34:
		dirs := v.rawConn.roundTrip(1, kmsg.NewPtrDescribeLogDirsRequest()).(*kmsg.DescribeLogDirsResponse).Dirs
		request := kmsg.NewPtrAlterReplicaLogDirsRequest()
		request.Dirs = []kmsg.AlterReplicaLogDirsRequestDir{{
			Dir: dirs[0].Dir, Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: name, Partitions: []int32{0}}},
		}}
		response := v.rawConn.roundTrip(version, request).(*kmsg.AlterReplicaLogDirsResponse)
		v.checkCode(response.Topics[0].Partitions[0].ErrorCode, errorNone, response)
	case 38, 39, 40, 41: // the client is not authenticated
		response := v.rawConn.roundTrip(version, kmsg.RequestForKey(key))
		v.checkCode(int16(reflect.ValueOf(response).Elem().FieldByName("ErrorCode").Int()), errorTokenRequestNotAllowed, response)
	case 37:
		request := kmsg.NewPtrCreatePartitionsRequest()
		request.Topics = []kmsg.CreatePartitionsRequestTopic{{Topic: name, Count: 3}}
		request.TimeoutMillis = 1000
		response := v.rawConn.roundTrip(version, request).(*kmsg.CreatePartitionsResponse)
		v.checkCode(response.Topics[0].ErrorCode, errorNone, response)
		if n := len(v.ensureTopic(name).Partitions); n != 3 {
			v.t.Errorf("%d partitions", n)
		}
	case 43:
		request := kmsg.NewPtrElectLeadersRequest()
		request.Topics = []kmsg.ElectLeadersRequestTopic{{Topic: name, Partitions: []int32{0}}}
		response := v.rawConn.roundTrip(version, request).(*kmsg.ElectLeadersResponse)
		v.checkCode(response.Topics[0].Partitions[0].ErrorCode, errorElectionNotNeeded, response)
	case 44:
		request := kmsg.NewPtrIncrementalAlterConfigsRequest()
		request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name,
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "retention.ms", Value: &value}},
		}}
		response := v.rawConn.roundTrip(version, request).(*kmsg.IncrementalAlterConfigsResponse)
		v.checkCode(response.Resources[0].ErrorCode, errorNone, response)
	case 45:
		request := kmsg.NewPtrAlterPartitionAssignmentsRequest()
		request.Topics = []kmsg.AlterPartitionAssignmentsRequestTopic{{
			Topic: name, Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: []int32{1}}},
		}}
		response := v.rawConn.roundTrip(version, request).(*kmsg.AlterPartitionAssignmentsResponse)
		v.checkCode(response.Topics[0].Partitions[0].ErrorCode, errorNone, response)
	case 64:
		request := kmsg.NewPtrUnregisterBrokerRequest()
		request.BrokerID = 7
		response := v.rawConn.roundTrip(version, request).(*kmsg.UnregisterBrokerResponse)
		v.checkCode(response.ErrorCode, errorBrokerIDNotRegistered, response)
	case 93:
		response := v.rawConn.roundTrip(version, kmsg.NewPtrStreamsGroupTopologyDescriptionUpdateRequest()).(*kmsg.StreamsGroupTopologyDescriptionUpdateResponse)
		v.checkCode(response.ErrorCode, errorUnsupportedVersion, response)
	case 94:
		response := v.rawConn.roundTrip(version, &kmsg.UnregisterControllerRequest{ControllerID: 7}).(*kmsg.UnregisterControllerResponse)
		v.checkCode(response.ErrorCode, errorControllerIDNotRegistered, response)
	case 80: // a single broker has kraft.version=0, so its voter set is static
		response := v.rawConn.roundTrip(version, kmsg.NewPtrAddRaftVoterRequest()).(*kmsg.AddRaftVoterResponse)
		v.checkCode(response.ErrorCode, errorUnsupportedVersion, response)
	case 81:
		response := v.rawConn.roundTrip(version, kmsg.NewPtrRemoveRaftVoterRequest()).(*kmsg.RemoveRaftVoterResponse)
		v.checkCode(response.ErrorCode, errorUnsupportedVersion, response)
	}
}
