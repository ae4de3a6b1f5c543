package metadata

import (
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/record"
)

func TestFirstSnapshotIsStateOnlyIfTheLogLacksTheBootstrap(t *testing.T) {
	batchOf := func(m protocol.Message) []byte {
		value, err := protocol.AppendRecord(nil, protocol.Record{Message: m})
		if err != nil {
			t.Fatal(err)
		}
		b := record.NewBuilder(nil, 0, 0)
		b.Append(0, nil, value)
		return b.Finish(0)
	}
	for _, c := range []struct {
		first protocol.Message
		want  int16
	}{
		{&protocol.FeatureLevelRecord{Name: FeatureMetadata, FeatureLevel: 30}, 0},
		{&protocol.BeginTransactionRecord{}, 0},
		{&protocol.RegisterBrokerRecord{BrokerId: 1}, 2},
	} {
		var image Image
		if err := image.Restore([][]byte{batchOf(&protocol.FeatureLevelRecord{Name: FeatureShare, FeatureLevel: 2})}, 0); err != nil {
			t.Fatal(err)
		}
		if image.HasShareGroups() || len(image.BootstrapRecords()) != 1 {
			t.Fatalf("got features %v and %d bootstrap records, want none and 1", image.Features.Keys(), len(image.BootstrapRecords()))
		}
		if err := image.ApplyBatch(batchOf(c.first)); err != nil {
			t.Fatal(err)
		}
		if got := image.Features.At(FeatureShare); got != c.want || image.BootstrapRecords() != nil {
			t.Errorf("share.version after a %T: got %d, want %d, and no bootstrap records", c.first, got, c.want)
		}
	}
}
