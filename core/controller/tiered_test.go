package controller_test

import (
	"testing"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

func TestDeletionOfATieredTopicIsRecorded(t *testing.T) {
	r := newHarness(t, 1)
	tiered, plain := r.create(topic("tiered", 1, 1)).TopicId, r.create(topic("plain", 1, 1)).TopicId
	r.append([]protocol.Record{{Message: &protocol.ConfigRecord{
		ResourceType: metadata.ResourceTopic, ResourceName: "tiered", Name: "remote.storage.enable", Value: protocol.String("true"),
	}}})
	records, _ := r.c.DeleteTopics(&protocol.DeleteTopicsRequest{Topics: []protocol.DeleteTopicState{{TopicId: tiered}, {TopicId: plain}}})
	r.append(records)
	if image := r.c.Image(); !image.IsDeleted(tiered) || image.IsDeleted(plain) {
		t.Errorf("recorded deletions: got %t for the tiered topic and %t for the other, want true and false",
			image.IsDeleted(tiered), image.IsDeleted(plain))
	}
}

func TestOnlyTheFirstStoreIsRecorded(t *testing.T) {
	r := newHarness(t, 2)
	for _, m := range []protocol.BrokerHeartbeatRequest{
		{BrokerId: 1, StoredWriter: "first"},
		{BrokerId: 2, StoredWriter: "other"},
		{BrokerId: 1, StoredWriter: "second", ReplacedWriter: "first"},
		{BrokerId: 2, StoredWriter: "late", ReplacedWriter: "first"},
	} {
		r.append(r.c.ReportTiering(&m))
	}
	if got := r.c.Image().LastWriter(); got != "second" {
		t.Errorf("last writer: got %q, want second", got)
	}
}

func TestGenerationNeedsTheCurrentReleaseOfEachReplica(t *testing.T) {
	r := newHarness(t, 2)
	id, image := r.create(topic("t", 1, 2)).TopicId, r.c.Image()
	disable := func() metadata.TopicRelease {
		r.append([]protocol.Record{image.DisablingRecord(id)})
		release, _ := image.ReleaseOf(image.Topic(id))
		return release
	}
	report := func(broker int32, release metadata.TopicRelease, want bool) {
		t.Helper()
		r.append(r.c.ReportTiering(&protocol.BrokerHeartbeatRequest{BrokerId: broker, ReleasedTopics: release.Append(nil)}))
		if got := image.ObjectGeneration(id) > 0; got != want {
			t.Fatalf("new generation: got %t, want %t", got, want)
		}
	}
	old := disable()
	report(1, old, false)
	current := disable()
	report(2, old, false)
	report(2, current, false)
	report(1, current, true)
	records, _ := r.c.DeleteTopics(&protocol.DeleteTopicsRequest{Topics: []protocol.DeleteTopicState{{TopicId: id}}})
	if r.append(records); image.ObjectGeneration(id) > 0 {
		t.Error("the generation outlives the topic")
	}
}
