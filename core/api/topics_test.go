package api_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// createTopic creates a topic and returns its result.
func (r *harness) createTopic(name string, partitions int32) protocol.CreatableTopicResult {
	r.t.Helper()
	return r.request(protocoltest.CreateTopic(name, partitions, 1), 7).(*protocol.CreateTopicsResponse).Topics[0]
}

func names(m *protocol.MetadataResponse) (all []string) {
	for _, row := range m.Topics {
		all = append(all, fmt.Sprintf("%s:%s", row.Name.Value, strings.SplitN(row.ErrorCode.Error(), ":", 2)[0]))
	}
	return all
}

func TestMetadataOfAllOrRequestedTopics(t *testing.T) {
	r := newHarness(t, "auto.create.topics.enable", "false")
	none := strings.SplitN(protocol.ErrNone.Error(), ":", 2)[0]
	a, b := r.createTopic("a", 2), r.createTopic("b", 1)
	f := func(what string, first int16, topics []protocol.MetadataRequestTopic, want ...string) {
		t.Helper()
		for version := first; version <= 13; version++ {
			m := protocol.NewMetadataRequest()
			m.Topics = topics
			response := r.request(m, version).(*protocol.MetadataResponse)
			if got := names(response); !slices.Equal(got, want) {
				t.Errorf("%s, version %d: %v, want %v", what, version, got, want)
			}
			if len(response.Brokers) == 1 && response.Brokers[0].Rack.Valid {
				t.Errorf("%s, version %d: unexpected rack %q", what, version, response.Brokers[0].Rack.Value)
			}
			if len(response.Brokers) != 1 || response.Brokers[0].NodeId != 1 || response.Brokers[0].Host != "n0" || response.Brokers[0].Port != 9092 {
				t.Errorf("%s, version %d: brokers %+v", what, version, response.Brokers)
			}
		}
	}
	name := func(n string) protocol.MetadataRequestTopic {
		return protocol.MetadataRequestTopic{Name: protocol.String(n)}
	}
	id := func(u protocol.UUID) protocol.MetadataRequestTopic { return protocol.MetadataRequestTopic{TopicId: u} }
	f("all", 1, nil, "a:"+none, "b:"+none)
	f("none", 1, []protocol.MetadataRequestTopic{})
	f("one", 0, []protocol.MetadataRequestTopic{name("b")}, "b:"+none)
	f("one that is not there", 0, []protocol.MetadataRequestTopic{name("c"), name("a")}, "c:UNKNOWN_TOPIC_OR_PARTITION", "a:"+none)
	f("by id", 12, []protocol.MetadataRequestTopic{id(b.TopicId), id(a.TopicId)}, "b:"+none, "a:"+none)
	byID := id(a.TopicId)
	byID.Name = protocol.String("") // as the Java client sends it
	unknown := byID
	unknown.TopicId = protocol.UUID{9}
	f("by an id that is not there, with an empty name", 10, []protocol.MetadataRequestTopic{unknown}, ":UNKNOWN_TOPIC_ID")
	f("by id with an empty name", 10, []protocol.MetadataRequestTopic{byID}, "a:"+none)
	f("by an id that is not there", 12, []protocol.MetadataRequestTopic{id(protocol.UUID{9})}, ":UNKNOWN_TOPIC_ID")
	m := protocoltest.Metadata() // in version 0, an empty list means all topics
	if got := names(r.request(m, 0).(*protocol.MetadataResponse)); len(got) != 2 {
		t.Errorf("version 0 of no topics: %v", got)
	}
	partitions := r.request(protocoltest.Metadata("a"), 12).(*protocol.MetadataResponse).Topics[0].Partitions
	if len(partitions) != 2 || partitions[1].LeaderId != 1 || partitions[1].LeaderEpoch != 0 || len(partitions[1].IsrNodes) != 1 {
		t.Errorf("partitions of a: %+v", partitions)
	}
}

func TestMetadataCreatesTopicsWhenClientAndBrokerAllowIt(t *testing.T) {
	f := func(enabled string, allow bool, version int16, want protocol.Error) {
		t.Helper()
		r := newHarness(t, "auto.create.topics.enable", enabled, "num.partitions", "3")
		m := protocoltest.Metadata("new", "new")
		m.AllowAutoTopicCreation = allow
		response := r.request(m, version).(*protocol.MetadataResponse)
		row := response.Topics[0]
		if row.ErrorCode != want || (want == protocol.ErrNone) != (len(row.Partitions) == 3) {
			t.Errorf("auto.create.topics.enable=%s, allowed %t, version %d: %q with %d partitions, want %q",
				enabled, allow, version, row.ErrorCode, len(row.Partitions), want)
		}
		if len(response.Topics) != 1 {
			t.Errorf("a topic requested twice appears %d times", len(response.Topics))
		}
	}
	f("true", true, 13, protocol.ErrNone)
	f("true", true, 4, protocol.ErrNone)
	f("true", true, 0, protocol.ErrNone)
	f("true", true, 3, protocol.ErrNone)
	f("true", false, 13, protocol.ErrUnknownTopicOrPartition)
	f("true", false, 4, protocol.ErrUnknownTopicOrPartition)
	f("false", true, 13, protocol.ErrUnknownTopicOrPartition)
	f("false", true, 0, protocol.ErrUnknownTopicOrPartition)
}

func TestMetadataCreatesNoTopicWithAnInvalidName(t *testing.T) {
	r := newHarness(t)
	for i, name := range []string{".", "..", "a b", "a/b", "ä", strings.Repeat("a", 250), "__cluster_metadata"} {
		row := r.request(protocoltest.Metadata(name, fmt.Sprintf("good-%d", i)), 12).(*protocol.MetadataResponse).Topics
		if row[0].ErrorCode != protocol.ErrInvalidTopicException || row[1].ErrorCode != protocol.ErrNone {
			t.Errorf("topic %.20q: %q, and the good one beside it %q", name, row[0].ErrorCode, row[1].ErrorCode)
		}
	}
	if code := codeIn(r.request(protocoltest.Metadata(""), 12)); code == protocol.ErrNone {
		t.Errorf("a topic without a name: %q", code)
	}
	if n := r.broker.Image().Topics.Len(); n != 7 {
		t.Errorf("%d topics were created", n)
	}
}

// A producer retries for a topic that may still be created, but fails immediately on an invalid
// name.
func TestInvalidTopicNamesDifferFromUnknownOnes(t *testing.T) {
	r := newHarness(t, "auto.create.topics.enable", "false")
	for name, want := range map[string]protocol.Error{
		"a b": protocol.ErrInvalidTopicException, "": protocol.ErrInvalidTopicException, "a": protocol.ErrUnknownTopicOrPartition,
	} {
		settings := protocoltest.DescribeConfigs(metadata.ResourceTopic, name)
		partitions := protocoltest.DescribeTopicPartitions(name)
		for _, got := range []protocol.Error{
			r.request(protocoltest.Metadata(name), 12).(*protocol.MetadataResponse).Topics[0].ErrorCode,
			r.request(settings, 4).(*protocol.DescribeConfigsResponse).Results[0].ErrorCode,
			r.request(partitions, 0).(*protocol.DescribeTopicPartitionsResponse).Topics[0].ErrorCode,
		} {
			if got != want {
				t.Errorf("topic %q: %q, want %q", name, got, want)
			}
		}
	}
}

// Monitoring tools request the offsets topic. If it were auto-created like any other topic,
// committed offsets would expire after a week.
func TestInternalTopicsAreNotCreatedOnRequest(t *testing.T) {
	r := newHarness(t)
	for _, name := range []string{"__consumer_offsets", "__transaction_state", "__share_group_state"} {
		if code := r.request(protocoltest.Metadata(name), 12).(*protocol.MetadataResponse).Topics[0].ErrorCode; code != protocol.ErrUnknownTopicOrPartition {
			t.Errorf("%s: %q", name, code)
		}
	}
}

// The CreateTopics response includes the new topic's configs (KIP-525).
func TestCreateTopicsReturnsTheConfigs(t *testing.T) {
	r := newHarness(t)
	m := protocoltest.CreateTopic("t", 1, 1, "retention.ms", "5")
	reported := make(map[string]string)
	for _, c := range r.request(m, 7).(*protocol.CreateTopicsResponse).Topics[0].Configs {
		reported[c.Name] = fmt.Sprintf("%s from %d", c.Value.Value, c.ConfigSource)
	}
	if reported["retention.ms"] != "5 from 1" || reported["cleanup.policy"] != "delete from 5" || reported["max.message.bytes"] != "16384 from 4" {
		t.Errorf("%v", reported)
	}
}

// The suggestion for a mistyped config name is expensive, so it is not computed for thousands of
// topics.
func TestManyUnknownConfigsDelayNoClient(t *testing.T) {
	r := newHarness(t)
	m := protocol.NewCreateTopicsRequest()
	for i := range 3000 {
		m.Topics = append(m.Topics, protocoltest.Topic(fmt.Sprint(i), 1, 1, "retention.msx"+strings.Repeat("x", 1000), "1"))
	}
	rows := r.request(m, 7).(*protocol.CreateTopicsResponse).Topics
	for i, hint := range map[int]bool{0: true, 99: true, 100: false, 2999: false} {
		text := rows[i].ErrorMessage.Value
		if rows[i].ErrorCode != protocol.ErrInvalidConfig || strings.Contains(text, "the nearest is") != hint {
			t.Errorf("topic %d: %v, %.2000s", i, rows[i].ErrorCode, text)
		}
	}
}

func TestCreatedTopicsExistAndDeletedOnesDoNot(t *testing.T) {
	r := newHarness(t, "auto.create.topics.enable", "false")
	a := r.createTopic("a", 3)
	if a.ErrorCode != protocol.ErrNone || a.NumPartitions != 3 || a.TopicId.IsZero() {
		t.Fatalf("%+v", a)
	}
	if r.createTopic("a", 1).ErrorCode != protocol.ErrTopicAlreadyExists {
		t.Error("a topic was created twice")
	}
	if code := codeIn(r.request(produce("a", -1, batch("x"), 12), 12)); code != protocol.ErrNone {
		t.Error(code)
	}
	r.crash(true)
	r.start()
	if got := r.values("a", 0); !slices.Equal(got, []string{"x"}) {
		t.Errorf("after a power loss a holds %v", got)
	}
	if code := codeIn(r.request(protocoltest.DeleteTopic(a.TopicId, 0), 6)); code != protocol.ErrNone {
		t.Error(code)
	}
	again := r.createTopic("a", 1)
	if again.TopicId == a.TopicId {
		t.Error("the new topic has the ID of the old one")
	}
	if got := r.values("a", 0); len(got) != 0 {
		t.Errorf("the new topic holds %v", got)
	}
	r.crash(true)
	r.start()
	if got := r.values("a", 0); len(got) != 0 {
		t.Errorf("after a power loss the new topic holds %v", got)
	}
}

func TestTopicDeletionCanBeDisabled(t *testing.T) {
	r := newHarness(t, "delete.topic.enable", "false")
	r.createTopic("a", 1)
	r.checkEveryVersion("by name", protocol.KeyDeleteTopics, 1, protocol.ErrTopicDeletionDisabled, func(version int16) protocol.Message {
		if version >= 6 {
			return protocoltest.DeleteTopic("a", 0)
		}
		return &protocol.DeleteTopicsRequest{TopicNames: []string{"a"}}
	})
}

func TestNoProducerIDIsGivenTwice(t *testing.T) {
	r := newHarness(t)
	seen := make(map[int64]bool)
	take := func(count int) {
		for i := range count {
			response := r.request(protocoltest.InitProducerID("", 0), int16(i%6)).(*protocol.InitProducerIdResponse)
			if response.ErrorCode != protocol.ErrNone || response.ProducerEpoch != 0 || seen[response.ProducerId] {
				t.Fatalf("%+v, issued before: %t", response, seen[response.ProducerId])
			}
			seen[response.ProducerId] = true
		}
	}
	take(1005) // slightly more than one block
	for power := range 4 {
		r.crash(power%2 == 0)
		r.start()
		take(3)
	}
}
