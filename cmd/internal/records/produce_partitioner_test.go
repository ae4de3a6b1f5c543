package records

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// TestProduceRoundRobin checks that single-record batches are spread evenly, even if every other record
// has a key.
func TestProduceRoundRobin(t *testing.T) {
	p, of := roundRobinPartitioner{kgo.StickyKeyPartitioner(nil)}.ForTopic("orders").(*roundRobinTopicPartitioner), make(map[int]int)
	for range 30 {
		for _, r := range []*kgo.Record{{}, {Key: []byte("key")}} {
			p.Partition(r, 3)
			p.OnNewBatch()
			if at := p.Partition(r, 3); r.Key == nil {
				of[at]++
			} else if want := kgo.StickyKeyPartitioner(nil).ForTopic("orders").Partition(r, 3); at != want {
				t.Errorf("the key goes to partition %d, not %d", at, want)
			}
		}
	}
	if of[0] != 10 || of[1] != 10 || of[2] != 10 {
		t.Errorf("30 records without a key: %v", of)
	}
}
