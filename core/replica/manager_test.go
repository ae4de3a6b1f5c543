package replica

import (
	"testing"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/storage"
)

// Every broker applies every change of a large cluster, but hosts few of the partitions.
func TestChangesOfOtherBrokersResolveNoConfig(t *testing.T) {
	machine, p := newFollower(t)
	m, resolved := p.manager, 0
	m.options.LogConfigOf = func(string) storage.LogConfig { resolved++; return storage.LogConfig{SegmentBytes: 1 << 20} }
	var image metadata.Image
	assign := func(partition int32) protocol.Message {
		return &protocol.PartitionRecord{TopicId: p.Log.TopicID, PartitionId: partition, Leader: 2, Replicas: []int32{2, 3}}
	}
	apply := func(records ...protocol.Message) {
		for _, r := range records {
			if err := image.Apply(protocol.Record{Message: r}, 0); err != nil {
				t.Fatal(err)
			}
		}
		machine.Do(func() { m.ApplyChanges(&image, image.TakeChanges()) })
	}
	if apply(&protocol.TopicRecord{Name: "t", TopicId: p.Log.TopicID}, assign(1)); resolved != 0 {
		t.Errorf("configs resolved for another broker's partition: got %d, want 0", resolved)
	}
	if apply(assign(0)); m.Len() != 0 {
		t.Errorf("replicas after the only one was reassigned away: got %d, want 0", m.Len())
	}
}
