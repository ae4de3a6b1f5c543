package violation

import (
	"testing"

	"barnabas/core/protocol"
)

func TestOutline(t *testing.T) {
	metadata := &protocol.MetadataResponse{Topics: []protocol.MetadataResponseTopic{{
		Name:       protocol.String("orders"),
		Partitions: []protocol.MetadataResponsePartition{{LeaderId: 3}, {PartitionIndex: 7, ErrorCode: protocol.ErrUnknownTopicOrPartition}},
	}}}
	for want, rows := range map[string]any{
		"[orders [0, 7 UNKNOWN_TOPIC_OR_PARTITION]]": metadata,
		"[]":      metadata.Brokers,
		"success": &protocol.HeartbeatResponse{},
	} {
		if got := Outline(rows); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
