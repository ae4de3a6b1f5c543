package placement

import (
	"testing"

	"barnabas/cmd/internal/batches"
	"barnabas/cmd/internal/client"
	"barnabas/core/record"
)

// KafkaJS and librdkafka have chosen these partitions, among 1000. Sarama's follow from its source.
func TestKeyHashesMatchTheClients(t *testing.T) {
	keys := []string{"a", "ab", "abc", "abcd", "teapot", "order-1234567", "customer-00000042", "Zoëÿ"}
	for name, want := range map[string][]int{
		"kafkajs":        {524, 434, 107, 100, 21, 953, 948, 591},
		"kafkajs-legacy": {815, 235, 907, 264, 314, 460, 727, 112},
		"librdkafka":     {907, 885, 578, 369, 794, 57, 855, 999},
		"sarama":         {76, 946, 331, 763, 544, 682, 878, 910},
	} {
		for i, key := range keys {
			if got := keyHashOf(name).partition([]byte(key), 1000); got != want[i] {
				t.Errorf("%s, key %q: got %d, want %d", name, key, got, want[i])
			}
		}
	}
}

func TestPlacementLimitsKeys(t *testing.T) {
	b := record.NewBuilder(nil, 0, 0)
	for _, key := range []string{"a", "b", "a", "c"} {
		b.Append(1, []byte(key), nil)
	}
	batch := b.Finish(0)
	fetch := func(offset int64) (batches.Fetched, error) {
		return batches.Fetched{Offset: offset, Batches: batch}, nil
	}
	for maxKeys, wantsError := range map[int]bool{2: true, 3: false} {
		k := New("")
		k.Max = maxKeys
		if _, err := k.readPartition(fetch, client.OffsetRange{End: 4}, 0, 2); (err != nil) != wantsError {
			t.Errorf("3 keys with a limit of %d: got error %v", maxKeys, err)
		}
	}
}
