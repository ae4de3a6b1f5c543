package doctor

import (
	"strings"
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/quorum"
	"barnabas/core/record"
)

// survivorWith returns a node that knows three partitions of topic t, and then these elections, each
// given as a partition and its new leader.
func survivorWith(t *testing.T, elections ...[2]int32) *quorum.Survivor {
	id := protocol.UUID{7}
	messages := []protocol.Message{&protocol.TopicRecord{Name: "t", TopicId: id}}
	for i := range int32(3) {
		all := []int32{1, 2, 3}
		messages = append(messages, &protocol.PartitionRecord{TopicId: id, PartitionId: i, Replicas: all, Isr: all, Leader: 1})
	}
	for _, e := range elections {
		change := protocol.NewPartitionChangeRecord()
		change.TopicId, change.PartitionId, change.Leader = id, e[0], e[1]
		messages = append(messages, change)
	}
	s := &quorum.Survivor{End: record.Offset(len(messages))}
	for i, m := range messages {
		value, err := protocol.AppendRecord(nil, protocol.Record{Message: m})
		if err != nil {
			t.Fatal(err)
		}
		b := record.NewBuilder(nil, 0, 1)
		b.Append(0, nil, value)
		s.Batches = append(s.Batches, b.Finish(record.Offset(i)))
		if err := s.Image.ApplyBatch(s.Batches[i]); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

func TestAffectedPartitions(t *testing.T) {
	type elections = [][2]int32
	for _, c := range []struct {
		name          string
		source, other elections
		isSnapshot    bool
		want          string
	}{
		{"a lagging node", elections{{0, 2}, {1, 2}}, elections{{0, 2}}, false, ""},
		{"a lost election", elections{{0, 2}}, elections{{0, 2}, {1, 2}}, false, "t-1"},
		{"elections in both histories", elections{{0, 2}, {2, 3}}, elections{{0, 2}, {1, 2}}, false, "t-1 t-2"},
		{"one epoch with two leaders, in a snapshot", elections{{0, 2}, {1, 2}}, elections{{0, 3}}, true, "t-0"},
	} {
		source, other := survivorWith(t, c.source...), survivorWith(t, c.other...)
		if c.isSnapshot {
			source.Batches = nil
		}
		if got := strings.Join(affectedPartitions(source, []*quorum.Survivor{source, other}), " "); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
