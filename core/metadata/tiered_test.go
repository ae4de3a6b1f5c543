package metadata

import (
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/record"
)

func TestOldestHistoryIsForgotten(t *testing.T) {
	var i Image
	apply := func(records []protocol.Record) {
		for _, r := range records {
			if err := i.Apply(r, i.End); err != nil {
				t.Fatal(err)
			}
		}
		i.End++
	}
	id := func(n int) protocol.UUID { return protocol.UUID{byte(n >> 8), byte(n)} }
	for n := range MaxHistory {
		apply([]protocol.Record{historyRecord(processPrefix+id(n).String(), record.Offset(n))})
	}
	apply(i.RegistrationRecords(id(MaxHistory), MaxHistory))
	if stranger := id(MaxHistory + 1); !i.HasRegistered(id(0), 0) || !i.HasRegistered(id(1), 1) || i.HasRegistered(stranger, 1) {
		t.Error("want all registered processes to be known, and no other")
	}
	var topics []protocol.UUID
	for n := range MaxHistory {
		topics = append(topics, id(n+1))
	}
	apply(i.DeletionRecords(id(0)))
	apply(i.DeletionRecords(topics...))
	if i.IsDeleted(id(0)) || !i.IsDeleted(id(1)) {
		t.Error("want only the oldest deletion to be forgotten")
	}
	if got, want := i.Configs.At(ResourceOf(ResourceBroker, historyBroker)).Values.Len(), 2*MaxHistory+1; got != want {
		t.Errorf("configs: got %d, want %d", got, want)
	}
	if i.TakeBrokersChanged() {
		t.Error("the history counts as a change of broker configs")
	}
}
