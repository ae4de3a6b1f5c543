//go:build synctests

package clustertest_test

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/sim/clustertest"
)

// produceWords writes a record for each word of the form KEY=VALUE, or KEY=VALUE@1 for partition 1.
func produceWords(t *testing.T, client *kgo.Client, topic, words string) {
	t.Helper()
	for word := range strings.FieldsSeq(words) {
		pair, partition, _ := strings.Cut(word, "@")
		key, value, _ := strings.Cut(pair, "=")
		r := &kgo.Record{Topic: topic, Key: []byte(key), Value: []byte(value), Partition: int32(len(partition))}
		if err := client.ProduceSync(t.Context(), r).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
}

func numericValue(r clustertest.Record) int {
	n, _ := strconv.Atoi(string(r.Value))
	return n
}

func TestOnPurposeViolatesAssertions(t *testing.T) {
	skipUnlessSubprocess(t)
	clustertest.Explore(t, 1, 1, func(t *testing.T, c *clustertest.Cluster) {
		client := newClient(t, c, kgo.RecordPartitioner(kgo.ManualPartitioner()))
		defer client.Close()
		for topic, words := range map[string]string{
			"in": "a=1 b=1", "twice": "a=1 b=1 a=1@1", "missing": "a=1", "extra": "a=1 b=1 c=1 d=1", "swapped": "a=2 b=1 a=1",
		} {
			produceWords(t, client, topic, words)
		}
		for _, output := range []string{"twice", "missing", "extra"} {
			c.AssertExactlyOnce("in", output, clustertest.ByKey, clustertest.ByKey)
		}
		c.AssertAtLeastOnce("extra", "twice", clustertest.ByKey, clustertest.ByKey)
		c.AssertKeyOrder("swapped", numericValue)
		c.AssertKeyOrder("twice", numericValue)
		c.AssertNoLag("idle", "in", 3*time.Second)
		c.AssertExactlyOnce("__consumer_offsets", "in", clustertest.ByKey, clustertest.ByKey)
		c.AssertKeyOrder("__consumer_offsets", numericValue)
		c.Records("ordres")
	}, "num.partitions=2")
}

func TestEachAssertionFails(t *testing.T) {
	assertContains(t, runFailingTest(t, "TestOnPurposeViolatesAssertions"),
		`input "a" has 2 outputs instead of 1, at offset 0 of twice-0 and offset 0 of twice-1`,
		`input "b" at offset 1 of in-0 has no output in topic missing`,
		`output "c" at offset 2 of extra-0 has no input (the first of 2 violations)`,
		`input "c" at offset 2 of extra-0 has no output in topic twice (the first of 2 violations)`,
		`key "a" is out of order: sequence 2 at offset 0 of swapped-0 is followed by 1 at offset 2 of swapped-0`,
		`key "a" is in two partitions`,
		`group "idle" still has a lag of 2 after 3s, starting at offset 0 of in-0`,
		`input topic "__consumer_offsets" has no committed records`,
		`topic "__consumer_offsets" has no committed record with a key`,
		`cannot read topic "ordres" within 5m0s: the topic does not exist`)
}

// Aborted records and transaction markers are neither records nor lag, and an open transaction does
// not hide later records.
func TestAssertionsReadCommittedRecords(t *testing.T) {
	clustertest.Explore(t, 1, 1, func(t *testing.T, c *clustertest.Cluster) {
		client := newClient(t, c, kgo.TransactionalID("writer"))
		defer client.Close()
		plain := newClient(t, c, kgo.ConsumeTopics("in"), kgo.ConsumerGroup("readers"), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
		defer plain.Close()
		long := strings.Repeat("b", 1000) // is compressed
		for _, words := range []string{"aborted=1", "a=1 " + long + "=2", "aborted=2", "c=3", "open=1"} {
			if err := client.BeginTransaction(); err != nil {
				t.Fatal(err)
			}
			produceWords(t, client, "in", words)
			if words == "open=1" {
				break
			}
			if err := client.EndTransaction(t.Context(), kgo.TransactionEndTry(!strings.HasPrefix(words, "aborted"))); err != nil {
				t.Fatal(err)
			}
		}
		produceWords(t, plain, "in", "d=4")
		produceWords(t, plain, "out", "d=4 c=3 a=1 "+long+"=2")
		c.AssertExactlyOnce("in", "out", clustertest.ByKey, clustertest.ByKey)
		for got := 0; got < 4; {
			got += plain.PollFetches(t.Context()).NumRecords()
		}
		time.AfterFunc(10*time.Second, func() { _ = plain.CommitUncommittedOffsets(t.Context()) })
		c.AssertNoLag("readers", "in", time.Minute)
	})
}
