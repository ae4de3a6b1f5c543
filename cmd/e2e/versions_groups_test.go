//go:build e2e

package e2e

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// testGroupAPI tests a group API. The client is not a member, so member requests must be rejected
// with the right error code.
func (v *versionTester) testGroupAPI(key, version int16) {
	v.t.Helper()
	v.findCoordinator(4) // creates __consumer_offsets
	switch key {
	case 8:
		request := kmsg.NewPtrOffsetCommitRequest()
		partition := kmsg.NewOffsetCommitRequestTopicPartition()
		partition.Offset = 1
		request.Group = "group"
		request.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: v.topic, TopicID: v.topicID, Partitions: []kmsg.OffsetCommitRequestTopicPartition{partition}}}
		response := v.rawConn.roundTrip(version, request).(*kmsg.OffsetCommitResponse)
		v.checkCode(response.Topics[0].Partitions[0].ErrorCode, errorNone, response)
	case 9:
		request := kmsg.NewPtrOffsetFetchRequest()
		group := kmsg.NewOffsetFetchRequestGroup()
		request.Group, group.Group = "group", "group"
		request.Topics = []kmsg.OffsetFetchRequestTopic{{Topic: v.topic, Partitions: []int32{0}}}
		group.Topics = []kmsg.OffsetFetchRequestGroupTopic{{Topic: v.topic, TopicID: v.topicID, Partitions: []int32{0}}}
		request.Groups = []kmsg.OffsetFetchRequestGroup{group}
		response := v.rawConn.roundTrip(version, request).(*kmsg.OffsetFetchResponse)
		at := int64(-1)
		if version >= 8 {
			at = response.Groups[0].Topics[0].Partitions[0].Offset
		} else {
			at = response.Topics[0].Partitions[0].Offset
		}
		if at != 1 {
			v.t.Errorf("the group is at %d: %+v", at, response)
		}
	case 11:
		request := kmsg.NewPtrJoinGroupRequest()
		request.Group, request.SessionTimeoutMillis, request.ProtocolType = fmt.Sprint("joined-", version), 10_000, "consumer"
		request.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "range"}}
		response := v.rawConn.roundTrip(version, request).(*kmsg.JoinGroupResponse)
		want := int16(errorNone)
		if version >= 4 {
			want = kerr.MemberIDRequired.Code
		}
		v.checkCode(response.ErrorCode, want, response)
		if response.MemberID == "" {
			v.t.Errorf("no member id: %+v", response)
		}
	case 12:
		request := kmsg.NewPtrHeartbeatRequest()
		request.Group = "group"
		v.checkCode(v.rawConn.roundTrip(version, request).(*kmsg.HeartbeatResponse).ErrorCode, kerr.UnknownMemberID.Code, nil)
	case 13:
		request := kmsg.NewPtrLeaveGroupRequest()
		request.Group = "nobody"
		if version >= 3 {
			request.Members = []kmsg.LeaveGroupRequestMember{{MemberID: "nobody"}}
		}
		response := v.rawConn.roundTrip(version, request).(*kmsg.LeaveGroupResponse)
		if version >= 3 { // errors are per member
			response.ErrorCode = response.Members[0].ErrorCode
		}
		v.checkCode(response.ErrorCode, kerr.UnknownMemberID.Code, nil)
	case 14:
		request := kmsg.NewPtrSyncGroupRequest()
		request.Group = "group"
		v.checkCode(v.rawConn.roundTrip(version, request).(*kmsg.SyncGroupResponse).ErrorCode, kerr.UnknownMemberID.Code, nil)
	case 15:
		request := kmsg.NewPtrDescribeGroupsRequest()
		request.Groups = []string{"group"}
		row := v.rawConn.roundTrip(version, request).(*kmsg.DescribeGroupsResponse).Groups[0]
		if row.ErrorCode != errorNone || row.Group != "group" || row.State != "Empty" {
			v.t.Errorf("%+v", row)
		}
	case 42:
		request := kmsg.NewPtrDeleteGroupsRequest()
		request.Groups = []string{"nobody"}
		v.checkCode(v.rawConn.roundTrip(version, request).(*kmsg.DeleteGroupsResponse).Groups[0].ErrorCode, kerr.GroupIDNotFound.Code, nil)
	case 47:
		request := kmsg.NewPtrOffsetDeleteRequest()
		request.Group = "nobody"
		v.checkCode(v.rawConn.roundTrip(version, request).(*kmsg.OffsetDeleteResponse).ErrorCode, kerr.GroupIDNotFound.Code, nil)
	case 68:
		request := kmsg.NewPtrConsumerGroupHeartbeatRequest()
		request.Group, request.MemberID, request.MemberEpoch = "group", "nobody", 5
		v.checkCode(v.rawConn.roundTrip(version, request).(*kmsg.ConsumerGroupHeartbeatResponse).ErrorCode, kerr.UnknownMemberID.Code, nil)
	case 69:
		request := kmsg.NewPtrConsumerGroupDescribeRequest()
		request.Groups = []string{"nobody"}
		v.checkCode(v.rawConn.roundTrip(version, request).(*kmsg.ConsumerGroupDescribeResponse).Groups[0].ErrorCode, kerr.GroupIDNotFound.Code, nil)
	}
}
