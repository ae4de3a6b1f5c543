//go:build e2e

package e2e

import (
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/fuzz/harness"
)

const (
	errorNone                      = 0
	errorUnsupportedVersion        = 35
	errorElectionNotNeeded         = 84
	errorTokenRequestNotAllowed    = 64
	errorBrokerIDNotRegistered     = 102
	errorControllerIDNotRegistered = 136
)

// servedVersions are Kafka 4.4's version ranges for the APIs that the broker serves. Produce is
// advertised from version 0 but served from 3.
var servedVersions = []kmsg.ApiVersionsResponseApiKey{
	{ApiKey: 0, MinVersion: 0, MaxVersion: 13},
	{ApiKey: 1, MinVersion: 4, MaxVersion: 18},
	{ApiKey: 2, MinVersion: 1, MaxVersion: 11},
	{ApiKey: 3, MinVersion: 0, MaxVersion: 13},
	{ApiKey: 8, MinVersion: 2, MaxVersion: 10},
	{ApiKey: 9, MinVersion: 1, MaxVersion: 10},
	{ApiKey: 10, MinVersion: 0, MaxVersion: 6},
	{ApiKey: 11, MinVersion: 0, MaxVersion: 9},
	{ApiKey: 12, MinVersion: 0, MaxVersion: 4},
	{ApiKey: 13, MinVersion: 0, MaxVersion: 5},
	{ApiKey: 14, MinVersion: 0, MaxVersion: 5},
	{ApiKey: 15, MinVersion: 0, MaxVersion: 6},
	{ApiKey: 16, MinVersion: 0, MaxVersion: 5},
	{ApiKey: 17, MinVersion: 0, MaxVersion: 1},
	{ApiKey: 18, MinVersion: 0, MaxVersion: 5},
	{ApiKey: 19, MinVersion: 2, MaxVersion: 7},
	{ApiKey: 20, MinVersion: 1, MaxVersion: 6},
	{ApiKey: 21, MinVersion: 0, MaxVersion: 2},
	{ApiKey: 22, MinVersion: 0, MaxVersion: 5},
	{ApiKey: 23, MinVersion: 2, MaxVersion: 4},
	{ApiKey: 24, MinVersion: 0, MaxVersion: 5},
	{ApiKey: 25, MinVersion: 0, MaxVersion: 4},
	{ApiKey: 26, MinVersion: 0, MaxVersion: 5},
	{ApiKey: 27, MinVersion: 1, MaxVersion: 2},
	{ApiKey: 28, MinVersion: 0, MaxVersion: 6},
	{ApiKey: 29, MinVersion: 1, MaxVersion: 3},
	{ApiKey: 30, MinVersion: 1, MaxVersion: 3},
	{ApiKey: 31, MinVersion: 1, MaxVersion: 3},
	{ApiKey: 32, MinVersion: 1, MaxVersion: 4},
	{ApiKey: 33, MinVersion: 0, MaxVersion: 2},
	{ApiKey: 34, MinVersion: 1, MaxVersion: 2},
	{ApiKey: 35, MinVersion: 1, MaxVersion: 5},
	{ApiKey: 36, MinVersion: 0, MaxVersion: 2},
	{ApiKey: 37, MinVersion: 0, MaxVersion: 3},
	{ApiKey: 38, MinVersion: 1, MaxVersion: 3},
	{ApiKey: 39, MinVersion: 1, MaxVersion: 2},
	{ApiKey: 40, MinVersion: 1, MaxVersion: 2},
	{ApiKey: 41, MinVersion: 1, MaxVersion: 3},
	{ApiKey: 42, MinVersion: 0, MaxVersion: 3},
	{ApiKey: 43, MinVersion: 0, MaxVersion: 2},
	{ApiKey: 44, MinVersion: 0, MaxVersion: 1},
	{ApiKey: 45, MinVersion: 0, MaxVersion: 1},
	{ApiKey: 46, MinVersion: 0, MaxVersion: 0},
	{ApiKey: 47, MinVersion: 0, MaxVersion: 0},
	{ApiKey: 48, MinVersion: 0, MaxVersion: 1},
	{ApiKey: 49, MinVersion: 0, MaxVersion: 1},
	{ApiKey: 50, MinVersion: 0, MaxVersion: 0},
	{ApiKey: 51, MinVersion: 0, MaxVersion: 0},
	{ApiKey: 55, MinVersion: 0, MaxVersion: 2},
	{ApiKey: 57, MinVersion: 0, MaxVersion: 2},
	{ApiKey: 60, MinVersion: 0, MaxVersion: 2},
	{ApiKey: 61, MinVersion: 0, MaxVersion: 0},
	{ApiKey: 64, MinVersion: 0, MaxVersion: 0},
	{ApiKey: 65, MinVersion: 0, MaxVersion: 0},
	{ApiKey: 66, MinVersion: 0, MaxVersion: 2},
	{ApiKey: 68, MinVersion: 0, MaxVersion: 1},
	{ApiKey: 69, MinVersion: 0, MaxVersion: 1},
	{ApiKey: 74, MinVersion: 0, MaxVersion: 1},
	{ApiKey: 75, MinVersion: 0, MaxVersion: 0},
	{ApiKey: 76, MinVersion: 1, MaxVersion: 1},
	{ApiKey: 77, MinVersion: 1, MaxVersion: 1},
	{ApiKey: 78, MinVersion: 1, MaxVersion: 2},
	{ApiKey: 79, MinVersion: 1, MaxVersion: 2},
	{ApiKey: 80, MinVersion: 0, MaxVersion: 1},
	{ApiKey: 81, MinVersion: 0, MaxVersion: 0},
	{ApiKey: 83, MinVersion: 0, MaxVersion: 0},
	{ApiKey: 84, MinVersion: 0, MaxVersion: 0},
	{ApiKey: 85, MinVersion: 0, MaxVersion: 1},
	{ApiKey: 86, MinVersion: 0, MaxVersion: 0},
	{ApiKey: 87, MinVersion: 0, MaxVersion: 1},
	{ApiKey: 88, MinVersion: 0, MaxVersion: 1},
	{ApiKey: 89, MinVersion: 0, MaxVersion: 1},
	{ApiKey: 90, MinVersion: 0, MaxVersion: 1},
	{ApiKey: 91, MinVersion: 0, MaxVersion: 0},
	{ApiKey: 92, MinVersion: 0, MaxVersion: 0},
	{ApiKey: 93, MinVersion: 0, MaxVersion: 0},
	{ApiKey: 94, MinVersion: 0, MaxVersion: 0},
}

// TestRealVersions sends every API at every version, and checks that each response is correct and
// well-formed.
func TestRealVersions(t *testing.T) {
	t.Parallel()
	b := startBroker(t, t.TempDir(), "--set", "log.initial.task.delay.ms=3600000") // retention would delete the records
	r := dialRaw(t, b)
	greeting := r.roundTrip(4, kmsg.NewPtrApiVersionsRequest()).(*kmsg.ApiVersionsResponse)
	if !slices.EqualFunc(greeting.ApiKeys, servedVersions, func(a, b kmsg.ApiVersionsResponseApiKey) bool {
		return a.ApiKey == b.ApiKey && a.MinVersion == b.MinVersion && a.MaxVersion == b.MaxVersion
	}) {
		t.Errorf("served: %+v", greeting.ApiKeys)
	}
	v := versionTester{rawConn: r, topic: "topic", producerIDs: map[int64]bool{}}
	v.topicID = r.ensureTopic(v.topic).TopicID
	for _, api := range servedVersions {
		first := api.MinVersion
		if api.ApiKey == 0 {
			first = 3
		}
		for version := first; version <= api.MaxVersion; version++ {
			t.Run(fmt.Sprintf("%s-%d", kmsg.NameForKey(api.ApiKey), version), func(t *testing.T) {
				v.t = t
				v.testAPI(api.ApiKey, version)
			})
		}
	}
}

// versionTester holds the state that the requests of TestRealVersions share.
type versionTester struct {
	*rawConn
	topic       string
	topicID     [16]byte
	produced    int64
	producerIDs map[int64]bool // allocated so far
}

// topicRef returns the topic's ID if byID is set, and otherwise its name.
func (v *versionTester) topicRef(byID bool) (string, [16]byte) {
	if byID {
		return "", v.topicID
	}
	return v.topic, [16]byte{}
}

func (v *versionTester) testAPI(key, version int16) {
	v.t.Helper()
	switch key {
	case 0:
		v.produce(version)
	case 1:
		v.fetch(version)
	case 2:
		v.listOffsets(version)
	case 3:
		v.metadata(version)
	case 10:
		v.findCoordinator(version)
	case 18:
		request := kmsg.NewPtrApiVersionsRequest()
		request.ClientSoftwareName, request.ClientSoftwareVersion = "raw", "1"
		response := v.rawConn.roundTrip(version, request).(*kmsg.ApiVersionsResponse)
		v.checkCode(response.ErrorCode, errorNone, response)
	case 19:
		v.createTopics(version)
	case 20:
		v.deleteTopics(version)
	case 21:
		v.deleteRecords(version)
	case 32:
		v.describeConfigs(version)
	case 22:
		response := v.rawConn.roundTrip(version, kmsg.NewPtrInitProducerIDRequest()).(*kmsg.InitProducerIDResponse)
		v.checkCode(response.ErrorCode, errorNone, response)
		if v.producerIDs[response.ProducerID] || response.ProducerEpoch != 0 {
			v.t.Errorf("producer id %d with epoch %d is not new", response.ProducerID, response.ProducerEpoch)
		}
		v.producerIDs[response.ProducerID] = true
	case 16, 23, 29, 30, 31, 35, 46, 48, 49, 50, 55, 60, 61, 74, 75, 17, 36, 51:
		v.testDescribeAPI(key, version)
	case 8, 9, 11, 12, 13, 14, 15, 42, 47, 68, 69:
		v.testGroupAPI(key, version)
	case 33, 34, 37, 38, 39, 40, 41, 43, 44, 45, 64, 80, 81, 93, 94:
		v.testAlterAPI(key, version)
	case 24, 25, 26, 27, 28, 65, 66:
		v.testTransactionAPI(key, version)
	case 57:
		v.updateFeatures(version)
	case 76, 77, 78, 79, 83, 84, 85, 86, 87, 88, 89, 90, 91, 92:
		v.testShareAPI(key, version)
	default:
		v.t.Errorf("no test for API key %d", key)
	}
}

func (v *versionTester) checkCode(got, want int16, response kmsg.Response) {
	v.t.Helper()
	if got != want {
		v.t.Errorf("error %d, want %d: %+v", got, want, response)
	}
}

func (v *versionTester) produce(version int16) {
	name, id := v.topicRef(version >= 13)
	response := v.rawConn.roundTrip(version, produceRequest(name, id, encodeBatch(harness.NoProducer, "value"))).(*kmsg.ProduceResponse)
	partition := response.Topics[0].Partitions[0]
	v.checkCode(partition.ErrorCode, errorNone, response)
	if partition.BaseOffset != v.produced {
		v.t.Errorf("appended at %d, want %d", partition.BaseOffset, v.produced)
	}
	v.produced++
}

func (v *versionTester) fetch(version int16) {
	name, id := v.topicRef(version >= 13)
	response := v.rawConn.roundTrip(version, fetchRequest(name, id, 0, 0))
	if got, want := len(fetchedRecords(v.t, response)), len(encodeBatch(harness.NoProducer, "value"))*int(v.produced); got != want {
		v.t.Errorf("%d bytes, want %d", got, want)
	}
}

func (v *versionTester) listOffsets(version int16) {
	request := kmsg.NewPtrListOffsetsRequest()
	partition := kmsg.NewListOffsetsRequestTopicPartition()
	partition.Timestamp = -1
	topic := kmsg.NewListOffsetsRequestTopic()
	topic.Topic, topic.Partitions = v.topic, []kmsg.ListOffsetsRequestTopicPartition{partition}
	request.Topics = []kmsg.ListOffsetsRequestTopic{topic}
	response := v.rawConn.roundTrip(version, request).(*kmsg.ListOffsetsResponse)
	row := response.Topics[0].Partitions[0]
	v.checkCode(row.ErrorCode, errorNone, response)
	if row.Offset != v.produced {
		v.t.Errorf("the end is %d, want %d", row.Offset, v.produced)
	}
}

func (v *versionTester) metadata(version int16) {
	query := func(topics ...kmsg.MetadataRequestTopic) *kmsg.MetadataResponse {
		request := kmsg.NewPtrMetadataRequest()
		request.Topics = topics
		return v.rawConn.roundTrip(version, request).(*kmsg.MetadataResponse)
	}
	requested := map[string]*kmsg.MetadataResponse{"all": query(), "name": query(kmsg.MetadataRequestTopic{Topic: &v.topic})}
	if version >= 12 {
		requested["id"] = query(kmsg.MetadataRequestTopic{TopicID: v.topicID})
	}
	for how, response := range requested {
		if len(response.Topics) != 1 || len(response.Brokers) != 1 {
			v.t.Fatalf("%s: %+v", how, response)
		}
		topic := response.Topics[0]
		v.checkCode(topic.ErrorCode, errorNone, response)
		if topic.Topic == nil || *topic.Topic != v.topic || len(topic.Partitions) != 1 || version >= 10 && topic.TopicID != v.topicID ||
			topic.Partitions[0].Leader != response.Brokers[0].NodeID {
			v.t.Errorf("%s: %+v", how, topic)
		}
	}
}

func (v *versionTester) findCoordinator(version int16) {
	request := kmsg.NewPtrFindCoordinatorRequest()
	request.CoordinatorKey, request.CoordinatorKeys = "group", []string{"group"}
	response := v.rawConn.roundTrip(version, request).(*kmsg.FindCoordinatorResponse)
	code := response.ErrorCode
	if version >= 4 {
		code = response.Coordinators[0].ErrorCode
	}
	v.checkCode(code, errorNone, response)
}

func (v *versionTester) createTopics(version int16) {
	request := kmsg.NewPtrCreateTopicsRequest()
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = fmt.Sprint("made-", version), 2, 1
	request.Topics, request.TimeoutMillis = []kmsg.CreateTopicsRequestTopic{topic}, 1000
	response := v.rawConn.roundTrip(version, request).(*kmsg.CreateTopicsResponse)
	v.checkCode(response.Topics[0].ErrorCode, errorNone, response)
}

// deleteTopics deletes the topic that createTopics created at the next version, so that each
// version has one.
func (v *versionTester) deleteTopics(version int16) {
	name := fmt.Sprint("made-", version+1)
	request := kmsg.NewPtrDeleteTopicsRequest()
	request.TopicNames, request.TimeoutMillis = []string{name}, 1000
	request.Topics = []kmsg.DeleteTopicsRequestTopic{{TopicID: v.ensureTopic(name).TopicID}}
	response := v.rawConn.roundTrip(version, request).(*kmsg.DeleteTopicsResponse)
	v.checkCode(response.Topics[0].ErrorCode, errorNone, response)
}

// deleteRecords deletes up to offset 0, which removes nothing.
func (v *versionTester) deleteRecords(version int16) {
	request := kmsg.NewPtrDeleteRecordsRequest()
	request.Topics = []kmsg.DeleteRecordsRequestTopic{{
		Topic: v.topic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 0}},
	}}
	request.TimeoutMillis = 1000
	row := v.rawConn.roundTrip(version, request).(*kmsg.DeleteRecordsResponse).Topics[0].Partitions[0]
	if row.ErrorCode != errorNone || row.LowWatermark != 0 {
		v.t.Errorf("%+v", row)
	}
}

// describeConfigs describes one config with its synonyms.
func (v *versionTester) describeConfigs(version int16) {
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.Resources = []kmsg.DescribeConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: v.topic, ConfigNames: []string{"segment.ms"},
	}}
	request.IncludeSynonyms = true
	response := v.rawConn.roundTrip(version, request).(*kmsg.DescribeConfigsResponse)
	v.checkCode(response.Resources[0].ErrorCode, errorNone, response)
	if c := response.Resources[0].Configs; len(c) != 1 || *c[0].Value != "604800000" || len(c[0].ConfigSynonyms) != 1 {
		v.t.Errorf("%+v", c)
	}
}

// An ApiVersions request of a future version gets a version 0 response, which every client can
// parse (KIP-511). Any other unsupported version closes the connection.
func TestRealUnknownVersions(t *testing.T) {
	t.Parallel()
	b := startBroker(t, t.TempDir())
	r := dialRaw(t, b)
	request := kmsg.NewPtrApiVersionsRequest()
	request.SetVersion(127)
	r.send(request)
	request.SetVersion(0)
	response := r.receive(request).(*kmsg.ApiVersionsResponse)
	if response.ErrorCode != errorUnsupportedVersion || len(response.ApiKeys) != 1 ||
		response.ApiKeys[0].ApiKey != 18 || response.ApiKeys[0].MaxVersion != 5 {
		t.Errorf("%+v", response)
	}
	if response := r.roundTrip(4, request).(*kmsg.ApiVersionsResponse); response.ErrorCode != errorNone {
		t.Errorf("a second request, of a known version: %+v", response)
	}
	for _, unknown := range []struct {
		name    string
		request kmsg.Request
		version int16
	}{
		{"Produce 2", kmsg.NewPtrProduceRequest(), 2},
		{"Produce 14", kmsg.NewPtrProduceRequest(), 14},
		{"Fetch 3", kmsg.NewPtrFetchRequest(), 3},
		{"Metadata -1", kmsg.NewPtrMetadataRequest(), -1},
		{"CreateAcls 0", kmsg.NewPtrCreateACLsRequest(), 0},
	} {
		t.Run(unknown.name, func(t *testing.T) {
			r := dialRaw(t, b)
			unknown.request.SetVersion(unknown.version)
			r.send(unknown.request)
			r.expectClosed()
		})
	}
}
