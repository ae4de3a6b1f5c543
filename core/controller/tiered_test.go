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
