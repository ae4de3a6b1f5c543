package topicrestore_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/topicrestore"
)

func TestRequestsDoNotGrowWithPartitions(t *testing.T) {
	const partitions, backups = 30, 3
	s := newSite(t, partitions)
	for range backups {
		var records []*kgo.Record
		for i := range int32(partitions) {
			records = append(records, &kgo.Record{Partition: i, Value: []byte("a")})
		}
		s.produce(s.client, records...)
		s.backUp()
	}
	records, requests := topicrestore.CountReads(t, s.backups, "orders")
	if records != partitions*backups || requests != backups {
		t.Errorf("records and requests: got %d and %d, want %d and %d", records, requests, partitions*backups, backups)
	}
}
