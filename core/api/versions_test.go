package api_test

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// minimalRequest returns the simplest request of a supported API: Kafka's defaults and one topic.
func minimalRequest(key, version int16) protocol.Message {
	m := protocol.NewRequest(key)
	switch m := m.(type) {
	case *protocol.ProduceRequest:
		return produce("led", 1, batch("x"), version)
	case *protocol.FetchRequest:
		return fetch("led", 0, version)
	case *protocol.ListOffsetsRequest:
		return listOffsets("led", -1)
	case *protocol.MetadataRequest:
		return protocoltest.Metadata("led")
	case *protocol.FindCoordinatorRequest:
		if version >= 4 {
			m.CoordinatorKeys = []string{"group"}
		} else {
			m.Key = "group"
		}
	case *protocol.OffsetCommitRequest:
		row := protocol.OffsetCommitRequestPartition{CommittedOffset: 1, CommittedLeaderEpoch: -1}
		return protocoltest.OffsetCommit("group", "led", row)
	case *protocol.OffsetFetchRequest:
		if version < 8 {
			m.GroupId = "group"
		} else {
			m.Groups = []protocol.OffsetFetchRequestGroup{{GroupId: "group", MemberEpoch: -1}}
		}
	case *protocol.OffsetDeleteRequest:
		m.GroupId = "group"
	case *protocol.HeartbeatRequest:
		m.GroupId = "group"
	case *protocol.SyncGroupRequest:
		m.GroupId = "group"
	case *protocol.LeaveGroupRequest:
		m.GroupId = "group"
	case *protocol.JoinGroupRequest:
		m = joinRequest("")
		m.GroupId = fmt.Sprintf("joined-%d", version)
		return m
	case *protocol.ConsumerGroupHeartbeatRequest:
		m.GroupId, m.MemberId, m.RebalanceTimeoutMs = "new", fmt.Sprintf("member-%d", version), 1000
		m.SubscribedTopicNames, m.TopicPartitions = []string{"led"}, []protocol.ConsumerGroupHeartbeatRequestTopicPartitions{}
	case *protocol.ConsumerGroupDescribeRequest:
		m.GroupIds = []string{"new"}
	case *protocol.StreamsGroupHeartbeatRequest:
		none := []protocol.StreamsGroupHeartbeatRequestTaskIds{}
		m.GroupId, m.MemberId, m.RebalanceTimeoutMs = "made-streams", "member", 1000
		m.ActiveTasks, m.StandbyTasks, m.WarmupTasks = none, none, none
		m.Topology = &protocol.StreamsGroupHeartbeatTopology{Subtopologies: []protocol.StreamsGroupHeartbeatSubtopology{
			{SubtopologyId: "0", SourceTopics: []string{"led"}},
		}}
	case *protocol.ShareGroupHeartbeatRequest:
		m.GroupId, m.MemberId, m.SubscribedTopicNames = "made-share", "member", []string{"led"}
	case *protocol.ShareGroupDescribeRequest:
		m.GroupIds = []string{"made-share"}
	case *protocol.DescribeShareGroupOffsetsRequest:
		m.Groups = []protocol.DescribeShareGroupOffsetsRequestGroup{{
			GroupId: "made-share", Topics: []protocol.DescribeShareGroupOffsetsRequestTopic{{TopicName: "led", Partitions: []int32{0}}},
		}}
	case *protocol.AlterShareGroupOffsetsRequest:
		return protocoltest.AlterShareGroupOffset("made-share", "led", 0, 0)
	case *protocol.DeleteShareGroupOffsetsRequest:
		m.GroupId, m.Topics = "made-share", []protocol.DeleteShareGroupOffsetsRequestTopic{{TopicName: "led"}}
	case *protocol.StreamsGroupTopologyDescriptionUpdateRequest:
		m.GroupId = "group"
	case *protocol.StreamsGroupDescribeRequest:
		m.GroupIds = []string{"made-streams"}
	case *protocol.DescribeGroupsRequest:
		m.Groups = []string{"group"}
	case *protocol.DeleteGroupsRequest:
		m.GroupsNames = []string{"group"}
	case *protocol.InitProducerIdRequest:
		m.TransactionalId = protocol.NullString{}
	case *protocol.AddPartitionsToTxnRequest:
		led := []protocol.AddPartitionsToTxnTopic{{Name: "led", Partitions: []int32{0}}}
		if version < 4 {
			m.V3AndBelowTransactionalId, m.V3AndBelowTopics = "tx", led
		} else {
			m.Transactions = []protocol.AddPartitionsToTxnTransaction{{TransactionalId: "tx", Topics: led}}
		}
	case *protocol.AddOffsetsToTxnRequest:
		m.TransactionalId, m.GroupId = "tx", "group"
	case *protocol.EndTxnRequest:
		m.TransactionalId = "tx"
	case *protocol.TxnOffsetCommitRequest:
		m.TransactionalId, m.GroupId, m.Topics = "tx", "group", []protocol.TxnOffsetCommitRequestTopic{{
			Name: "led", Partitions: []protocol.TxnOffsetCommitRequestPartition{{CommittedOffset: 1, CommittedLeaderEpoch: -1}},
		}}
	case *protocol.WriteTxnMarkersRequest:
		m.Markers = []protocol.WritableTxnMarker{{ProducerId: 7, Topics: []protocol.WritableTxnMarkerTopic{{Name: "led", PartitionIndexes: []int32{0}}}}}
	case *protocol.DescribeTransactionsRequest:
		m.TransactionalIds = []string{"tx"}
	case *protocol.CreateTopicsRequest:
		return protocoltest.CreateTopic(fmt.Sprintf("made-%d", version), 1, 1)
	case *protocol.CreateAclsRequest:
		m.Creations = []protocol.AclCreation{{
			ResourceType: 2, ResourceName: "led", ResourcePatternType: 3, Principal: "User:alice", Host: "*", Operation: 3, PermissionType: 3,
		}}
	case *protocol.DeleteAclsRequest:
		m.Filters = []protocol.DeleteAclsFilter{{ResourceTypeFilter: 1, PatternTypeFilter: 1, Operation: 1, PermissionType: 1}}
	case *protocol.AlterUserScramCredentialsRequest:
		m.Upsertions = []protocol.ScramCredentialUpsertion{{
			Name: "alice", Mechanism: 1, Iterations: 4096, Salt: []byte("salt"), SaltedPassword: []byte("salted"),
		}}
	case *protocol.AlterClientQuotasRequest:
		m.Entries = []protocol.AlterClientQuotasRequestEntryData{{
			Entity: []protocol.AlterClientQuotasRequestEntityData{{EntityType: "user", EntityName: protocol.String("alice")}},
			Ops:    []protocol.OpData{{Key: "producer_byte_rate", Value: 1000}},
		}}
	case *protocol.AlterReplicaLogDirsRequest:
		return alterReplicaLogDirs("data", "led", 0)
	case *protocol.DeleteRecordsRequest:
		return deleteRecords("led", 0)
	case *protocol.DescribeConfigsRequest:
		return protocoltest.DescribeConfigs(metadata.ResourceBroker, "1")
	case *protocol.CreatePartitionsRequest:
		return protocoltest.CreatePartitions("led", int32(version)+2, 0)
	case *protocol.IncrementalAlterConfigsRequest:
		return alterConfigsRequest(metadata.ResourceTopic, "led", configOp(opSet, "retention.ms", "1000000"))
	case *protocol.AlterConfigsRequest:
		return protocoltest.AlterConfigs(metadata.ResourceTopic, "led")
	case *protocol.OffsetForLeaderEpochRequest:
		return protocoltest.OffsetForLeaderEpoch("led", 0, -1, 0)
	case *protocol.DescribeProducersRequest:
		m.Topics = []protocol.DescribeProducersTopicRequest{{Name: "led", PartitionIndexes: []int32{0}}}
	case *protocol.DescribeQuorumRequest:
		return protocoltest.DescribeQuorum()
	case *protocol.DescribeTopicPartitionsRequest:
		return protocoltest.DescribeTopicPartitions("led")
	case *protocol.ShareFetchRequest:
		m.GroupId, m.MemberId = protocol.String("group"), protocol.String("member")
	case *protocol.ShareAcknowledgeRequest: // in the session that the last ShareFetch opened
		m.GroupId, m.MemberId, m.ShareSessionEpoch = protocol.String("group"), protocol.String("member"), int32(version)
	case *protocol.DeleteTopicsRequest:
		name := fmt.Sprintf("made-%d", min(version+1, 7))
		if version >= 6 {
			return protocoltest.DeleteTopic(name, 0)
		}
		m.TopicNames = []string{name}
	}
	return m
}

// Every advertised API responds in every version, and the response encodes and decodes in that
// version.
func TestEveryAPIRespondsInEveryVersion(t *testing.T) {
	r := newHarness(t)
	id := r.createTopic("led", 1).TopicId
	advertised := r.request(protocol.NewApiVersionsRequest(), 4).(*protocol.ApiVersionsResponse)
	if len(advertised.ApiKeys) != 77 {
		t.Errorf("%d APIs are advertised, this test knows 77", len(advertised.ApiKeys))
	}
	find := minimalRequest(protocol.KeyFindCoordinator, 4).(*protocol.FindCoordinatorRequest)
	r.request(find, 4) // creates __consumer_offsets
	find.KeyType = 1
	r.request(find, 4)
	for _, row := range advertised.ApiKeys {
		api, ok := protocol.APIByKey(row.ApiKey)
		if !ok || row.MaxVersion != api.Max || row.MinVersion != api.AdvertisedMin {
			t.Errorf("API %d is advertised from %d to %d", row.ApiKey, row.MinVersion, row.MaxVersion)
		}
		for version := api.Min; version <= api.Max; version++ {
			m := minimalRequest(api.Key, version)
			switch m := m.(type) {
			case *protocol.ProduceRequest:
				if version >= 13 {
					m.TopicData[0].TopicId = id
				}
			case *protocol.FetchRequest:
				if version >= 13 {
					m.Topics[0].TopicId = id
				}
			case *protocol.OffsetCommitRequest:
				m.Topics[0].TopicId = id
			case *protocol.TxnOffsetCommitRequest:
				m.Topics[0].TopicId = id
			}
			if code, want := codeIn(r.request(m, version)), minimalRequestCode(api.Key, version); code != want {
				t.Errorf("%s version %d: %s, want %s", api.Name, version, code, want)
			}
		}
	}
}

// minimalRequestCode returns the first error code expected in the response to a minimal request.
func minimalRequestCode(key, version int16) protocol.Error {
	switch key {
	case protocol.KeyDescribeAcls, protocol.KeyCreateAcls, protocol.KeyDeleteAcls:
		return protocol.ErrSecurityDisabled
	case protocol.KeySaslHandshake, protocol.KeySaslAuthenticate:
		return protocol.ErrIllegalSaslState // the listener does not use SASL
	case protocol.KeyCreateDelegationToken, protocol.KeyRenewDelegationToken, protocol.KeyExpireDelegationToken,
		protocol.KeyDescribeDelegationToken:
		return protocol.ErrDelegationTokenRequestNotAllowed // the client is not authenticated
	case protocol.KeyLeaveGroup:
		if version < 3 { // later versions report it per member, and the request names none
			return protocol.ErrUnknownMemberId
		}
	case protocol.KeyHeartbeat, protocol.KeySyncGroup:
		return protocol.ErrUnknownMemberId
	case protocol.KeyJoinGroup:
		if version >= 4 {
			return protocol.ErrMemberIdRequired
		}
	case protocol.KeyDeleteGroups:
		if version > 0 { // the version 0 request deleted the group
			return protocol.ErrGroupIdNotFound
		}
	case protocol.KeyOffsetDelete:
		return protocol.ErrGroupIdNotFound
	case protocol.KeyAlterShareGroupOffsets, protocol.KeyDeleteShareGroupOffsets:
		return protocol.ErrNonEmptyGroup // ShareGroupHeartbeat added a member
	case protocol.KeyUnregisterBroker:
		return protocol.ErrBrokerIdNotRegistered // the request names broker 0
	case protocol.KeyUnregisterController:
		return protocol.ErrControllerIdNotRegistered
	case protocol.KeyStreamsGroupTopologyDescriptionUpdate:
		return protocol.ErrUnsupportedVersion
	case protocol.KeyAddRaftVoter, protocol.KeyRemoveRaftVoter:
		return protocol.ErrUnsupportedVersion // a single broker starts with kraft.version=0
	case protocol.KeyDescribeTransactions:
		return protocol.ErrTransactionalIdNotFound
	case protocol.KeyAddPartitionsToTxn, protocol.KeyAddOffsetsToTxn, protocol.KeyEndTxn, protocol.KeyTxnOffsetCommit:
		return protocol.ErrInvalidProducerIdMapping
	}
	return protocol.ErrNone
}

// An empty request is valid in every API and version.
func TestEveryAPIRespondsToAnEmptyRequest(t *testing.T) {
	r := newHarness(t)
	advertised := r.request(protocol.NewApiVersionsRequest(), 4).(*protocol.ApiVersionsResponse)
	for _, row := range advertised.ApiKeys {
		api, _ := protocol.APIByKey(row.ApiKey)
		for version := api.Min; version <= api.Max; version++ {
			m := protocol.NewRequest(api.Key)
			if p, ok := m.(*protocol.ProduceRequest); ok {
				p.Acks = -1
			}
			r.request(m, version)
		}
	}
}

// An API that Kafka defines but the broker does not advertise closes the connection, like an
// unknown API key.
func TestUnadvertisedRequestsAreRejected(t *testing.T) {
	r := newHarness(t)
	advertised := r.request(protocol.NewApiVersionsRequest(), 4).(*protocol.ApiVersionsResponse)
	rejected := 0
	for api := range protocol.APIs {
		if slices.ContainsFunc(advertised.ApiKeys, func(row protocol.ApiVersion) bool { return row.ApiKey == api.Key }) {
			continue
		}
		q := r.send(protocol.NewRequest(api.Key), api.Max)
		r.waitUntil("the connection close", func() bool { return q.done })
		if q.err == nil {
			t.Errorf("%s is served but not advertised", api.Name)
		}
		rejected++
	}
	if rejected < 14 { // lower this when more APIs are supported
		t.Errorf("%d APIs are rejected", rejected)
	}
}

// codeIn returns the first error code other than NONE in a response.
func codeIn(m protocol.Message) protocol.Error { return firstCode(reflect.ValueOf(m)) }

func firstCode(v reflect.Value) protocol.Error {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			return firstCode(v.Elem())
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if code := firstCode(v.Field(i)); code != protocol.ErrNone {
				return code
			}
		}
	case reflect.Slice:
		for i := range v.Len() {
			if code := firstCode(v.Index(i)); code != protocol.ErrNone {
				return code
			}
		}
	default:
		if code, ok := v.Interface().(protocol.Error); ok {
			return code
		}
	}
	return protocol.ErrNone
}

// checkEveryVersion sends a request in every version from first on and compares the error code with
// want.
func (r *harness) checkEveryVersion(name string, key, first int16, want protocol.Error, build func(version int16) protocol.Message) {
	r.t.Helper()
	api, _ := protocol.APIByKey(key)
	for version := max(first, api.Min); version <= api.Max; version++ {
		if got := codeIn(r.request(build(version), version)); got != want {
			r.t.Errorf("%s version %d, %s: %q, want %q", api.Name, version, name, got, want)
		}
	}
}
