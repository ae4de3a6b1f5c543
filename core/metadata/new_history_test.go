package metadata

import (
	"reflect"
	"testing"

	"barnabas/core/internal/history"
	"barnabas/core/protocol"
)

func TestBeginHistory(t *testing.T) {
	imageOf := func(records ...protocol.Record) *Image {
		i := &Image{End: 50}
		for _, r := range records {
			if err := i.Apply(r, 0); err != nil {
				t.Fatal(err)
			}
		}
		return i
	}
	topic := protocol.UUID{1}
	old := imageOf(LastWriterRecord("writer"),
		protocol.Record{Message: &protocol.RegisterBrokerRecord{BrokerId: 1, EndPoints: []protocol.BrokerEndpoint{{Host: "old"}}}},
		protocol.Record{Message: &protocol.TopicRecord{Name: "t", TopicId: topic}},
		protocol.Record{Message: &protocol.PartitionRecord{TopicId: topic, LeaderEpoch: 7}})
	before := old.Records()
	const now = 1_800_000_000_000
	first := imageOf(old.BeginHistory(NewHistory{Now: now})...)
	again := imageOf(old.BeginHistory(NewHistory{Now: now + 10_000})...)
	onTop := imageOf(again.BeginHistory(NewHistory{Now: now})...) // the clock has gone back
	if !reflect.DeepEqual(old.Records(), before) {
		t.Error("the old image has changed")
	}

	numbers := func(i *Image) []int64 {
		return []int64{history.FirstProducerID.Of(i), int64(i.Partition(topic, 0).LeaderEpoch), history.ClaimShift.Of(i)}
	}
	previous := numbers(old)
	for _, i := range []*Image{first, again, onTop} {
		for k, n := range numbers(i) {
			if n < previous[k]+10 {
				t.Errorf("producer ID, leader epoch and claim: got %d after %d, want gaps", numbers(i), previous)
			}
		}
		if len(i.Brokers.At(1).EndPoints) > 0 || !history.CleanupHold.IsSet(i) || !history.StoreHold.IsSet(i) {
			t.Error("an address remains, or a hold is missing")
		}
		previous = numbers(i)
	}

	unused := imageOf(first.BeginHistory(NewHistory{Now: now, Store: StoreUnused})...)
	if unused.LastWriter() != "" || unused.HasRegistered(protocol.UUID{}, 1) || history.StoreHold.IsSet(unused) {
		t.Error("a history that does not use the store remembers it")
	}
}
