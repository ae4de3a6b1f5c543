package metadata

import (
	"reflect"
	"testing"

	"barnabas/core/protocol"
)

func TestTakeChangesListsPartitions(t *testing.T) {
	change := func(id int32) protocol.Message {
		return changeRecord(func(m *protocol.PartitionChangeRecord) { m.PartitionId = id })
	}
	var i Image
	for _, step := range []struct {
		what    string
		records []protocol.Message
		want    []int32
	}{
		{"a new topic", []protocol.Message{topicRecord(), partitionRecord(0), partitionRecord(1)}, nil},
		{"partitions", []protocol.Message{partitionRecord(2), change(0), change(2)}, []int32{0, 2}},
		{"a config", []protocol.Message{change(0), configRecord("a", protocol.String("1")), change(1)}, nil},
		{"a deletion", []protocol.Message{change(0), &protocol.RemoveTopicRecord{TopicId: orders}}, nil},
	} {
		for _, m := range step.records {
			if err := i.Apply(protocol.Record{Message: m}, 0); err != nil {
				t.Fatal(err)
			}
		}
		if got, want := i.TakeChanges(), []Change{{orders, step.want}}; !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %v, want %v", step.what, got, want)
		}
	}
}
