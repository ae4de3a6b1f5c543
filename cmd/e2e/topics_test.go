//go:build e2e

package e2e

import (
	"errors"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestRealTopics creates, lists and deletes topics.
func TestRealTopics(t *testing.T) {
	t.Parallel()
	b := startBroker(t, t.TempDir(), "--set", "num.partitions=4")
	admin := kadm.NewClient(newClient(t, b))
	limit := "1000"
	configs := map[string]*string{"max.message.bytes": &limit}
	created, err := admin.CreateTopic(testContext(t), 3, 1, configs, "small")
	if err != nil || created.ID == (kadm.TopicID{}) || created.NumPartitions != 3 || created.ReplicationFactor != 1 {
		t.Fatalf("%+v, %v", created, err)
	}
	if created, err := admin.CreateTopic(testContext(t), -1, -1, nil, "defaults"); err != nil || created.NumPartitions != 4 {
		t.Fatalf("%+v, %v", created, err)
	}
	listed, err := admin.ListTopics(testContext(t))
	if err != nil || len(listed) != 2 || listed["small"].ID != created.ID || len(listed["small"].Partitions) != 3 {
		t.Fatalf("%+v, %v", listed, err)
	}
	checkMessageTooLarge(t, b, "small")
	checkProduceOffset(t, b, "small", 0)

	// Metadata by topic ID, known and unknown.
	r := dialRaw(t, b)
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{TopicID: created.ID}, {TopicID: [16]byte{1}}}
	described := r.roundTrip(13, request).(*kmsg.MetadataResponse).Topics
	if *described[0].Topic != "small" || described[1].ErrorCode != kerr.UnknownTopicID.Code {
		t.Errorf("%+v", described)
	}

	deleted, err := admin.DeleteTopics(testContext(t), "small", "absent")
	if err != nil || deleted["small"].Err != nil || !errors.Is(deleted["absent"].Err, kerr.UnknownTopicOrPartition) {
		t.Fatalf("%+v, %v", deleted, err)
	}
	if listed, err := admin.ListTopics(testContext(t)); err != nil || listed.Has("small") {
		t.Errorf("%+v, %v", listed, err)
	}
	again, err := admin.CreateTopic(testContext(t), 1, 1, nil, "small")
	if err != nil || again.ID == created.ID {
		t.Errorf("%+v, %v", again, err)
	}
	checkProduceOffset(t, b, "small", 0) // the recreated topic is empty
}

// TestRealTopicsRejected checks the error code and message for invalid CreateTopics requests.
func TestRealTopicsRejected(t *testing.T) {
	t.Parallel()
	b := startBroker(t, t.TempDir())
	admin := kadm.NewClient(newClient(t, b))
	if _, err := admin.CreateTopic(testContext(t), 1, 1, nil, "there"); err != nil {
		t.Fatal(err)
	}
	text := func(s string) *string { return &s }
	for _, c := range []struct {
		topic      string
		partitions int32
		factor     int16
		configs    map[string]*string
		want       *kerr.Error
		message    string
	}{
		{"there", 1, 1, nil, kerr.TopicAlreadyExists, "there"},
		{"a b", 1, 1, nil, kerr.InvalidTopicException, `' '`},
		{"..", 1, 1, nil, kerr.InvalidTopicException, ".."},
		{strings.Repeat("x", 250), 1, 1, nil, kerr.InvalidTopicException, "249"},
		{"__cluster_metadata", 1, 1, nil, kerr.InvalidTopicException, "reserved"},
		{"new", 0, 1, nil, kerr.InvalidPartitions, "partition count 0"},
		{"new", -2, 1, nil, kerr.InvalidPartitions, "partition count -2"},
		{"new", 1, 2, nil, kerr.InvalidReplicationFactor, "1 brokers"},
		{"new", 1, 0, nil, kerr.InvalidReplicationFactor, "factor 0"},
		{"new", 1, 1, map[string]*string{"retention.sm": text("1")}, kerr.InvalidConfig, "retention.ms"},
		{"new", 1, 1, map[string]*string{"retention.ms": text("soon")}, kerr.InvalidConfig, "soon"},
		{"new", 1, 1, map[string]*string{"retention.ms": nil}, kerr.InvalidConfig, "retention.ms"},
	} {
		response, err := admin.CreateTopic(testContext(t), c.partitions, c.factor, c.configs, c.topic)
		if !errors.Is(err, c.want) || !strings.Contains(response.ErrMessage, c.message) {
			t.Errorf("%s, %d partitions, factor %d: %v %q; want %v with %q", c.topic, c.partitions, c.factor, err, response.ErrMessage, c.want, c.message)
		}
	}
	if validated, err := admin.ValidateCreateTopics(testContext(t), 1, 1, nil, "new"); err != nil || validated["new"].Err != nil {
		t.Errorf("%+v, %v", validated, err)
	}
	if listed, err := admin.ListTopics(testContext(t)); err != nil || len(listed) != 1 {
		t.Errorf("a rejected topic exists: %+v, %v", listed, err)
	}
}

// TestRealNoAutoCreation covers auto.create.topics.enable=false.
func TestRealNoAutoCreation(t *testing.T) {
	t.Parallel()
	b := startBroker(t, t.TempDir(), "--set", "auto.create.topics.enable=false")
	c := newClient(t, b, kgo.AllowAutoTopicCreation(), kgo.DefaultProduceTopic("topic"), kgo.UnknownTopicRetries(0))
	if err := c.ProduceSync(testContext(t), kgo.StringRecord("value")).FirstErr(); !errors.Is(err, kerr.UnknownTopicOrPartition) {
		t.Errorf("producing to a missing topic: %v", err)
	}
}
