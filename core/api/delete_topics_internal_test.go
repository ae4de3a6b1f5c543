package api

import (
	"testing"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// A broker reports that a topic does not exist, or already exists, only once its own metadata
// agrees, because the client's next request goes to the same broker.
func TestTopicErrorsWaitForTheBrokersMetadata(t *testing.T) {
	var with, without metadata.Image
	with.Topics.Set("t", &metadata.Topic{Name: "t"})
	gone := &protocol.DeleteTopicsResponse{Responses: []protocol.DeletableTopicResult{{
		Name: protocol.String("t"), ErrorCode: protocol.ErrUnknownTopicOrPartition,
	}}}
	there := &protocol.CreateTopicsResponse{Topics: []protocol.CreatableTopicResult{{Name: "t", ErrorCode: protocol.ErrTopicAlreadyExists}}}
	if deleteTopicsApplied(&with, nil, gone) || !deleteTopicsApplied(&without, nil, gone) {
		t.Error("wrong result for a deleted topic")
	}
	if createTopicsApplied(&without, &protocol.CreateTopicsRequest{}, there) || !createTopicsApplied(&with, &protocol.CreateTopicsRequest{}, there) {
		t.Error("wrong result for an existing topic")
	}
}
