package records

import (
	"fmt"
	"strings"
	"testing"

	"barnabas/cmd/internal/batches"
	"barnabas/cmd/internal/client"
	"barnabas/core/record"
	"barnabas/net/brokertest"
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

func keyLines(first, end int) (lines string) {
	for i := first; i < end; i++ {
		lines += fmt.Sprintf("key%d:v\n", i)
	}
	return lines
}

// producePartitions returns the partition of each line.
func producePartitions(t *testing.T, b *brokertest.Broker, lines, flags string) (partitions string) {
	t.Helper()
	stdout, _ := runCommand(t, b, 0, lines, "produce -K : "+flags)
	for line := range strings.Lines(stdout) {
		partitions += line[strings.IndexByte(line, '['):strings.IndexByte(line, '@')]
	}
	return partitions
}

func TestRealKeyGoesToItsPartition(t *testing.T) {
	b := brokertest.Start(t)
	old, fresh := keyLines(0, 20), keyLines(20, 40)
	runCommand(t, b, 0, "", "topic create plain -p 5")
	for _, name := range []string{"java", "librdkafka", "sarama", "kafkajs-legacy"} {
		runCommand(t, b, 0, "", "topic create -p 5 -c cleanup.policy=compact "+name)
		want := producePartitions(t, b, old+fresh, "plain --partitioner "+name)
		producePartitions(t, b, old, name+" --partitioner "+name)
		if got := producePartitions(t, b, old+fresh, name); got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
		runCommand(t, b, 0, "", "topic alter -p 7 --yes "+name)
		if got := producePartitions(t, b, old+fresh, name); got != want {
			t.Errorf("%s with more partitions: got %s, want %s", name, got, want)
		}
	}
	if got, want := producePartitions(t, b, old, "plain"), producePartitions(t, b, old, "plain --partitioner java"); got != want {
		t.Errorf("by default: got %s, want %s", got, want)
	}
}

func TestRealKeyInTwoPartitions(t *testing.T) {
	b := brokertest.Start(t)
	runCommand(t, b, 0, "", "topic create t -p 3 -c cleanup.policy=compact")
	runCommand(t, b, 0, "cup:1\n", "produce t -K : -p 0")
	runCommand(t, b, 0, "cup:2\n", "produce t -K : -p 2")
	checkConsume(t, b, []consumeCase{{"t --key cup --latest", 0, "1\n2\n", "in t[0] and also in t[2]"}})
	if _, stderr := runCommand(t, b, 1, "cup:3\n", "produce t -K :"); !strings.Contains(stderr, "in partitions 0 and 2") {
		t.Errorf("got %q, want both partitions", stderr)
	}
	runCommand(t, b, 0, "cup:<tombstone>\n", "produce t -K : -p 0")
	if got := producePartitions(t, b, "cup:3\n", "t"); got != "[2]" {
		t.Errorf("got partition %s, want the one with a value", got)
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
		k := newKeyPlacement("")
		k.maxKeys = maxKeys
		if _, err := k.readPartition(fetch, client.OffsetRange{End: 4}, 0, 2); (err != nil) != wantsError {
			t.Errorf("3 keys with a limit of %d: got error %v", maxKeys, err)
		}
	}
}
