package records

import (
	"fmt"
	"strings"
	"testing"

	"barnabas/net/brokertest"
)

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
	runCommand(t, b, 0, "", "topic create wide -p 7")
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
		// The second round has keys of both partition counts to infer from.
		for _, later := range []string{keyLines(40, 60), keyLines(60, 80)} {
			want := producePartitions(t, b, later, "wide --partitioner "+name)
			if got := producePartitions(t, b, later, name); got != want {
				t.Errorf("%s, new keys with more partitions: got %s, want %s", name, got, want)
			}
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
