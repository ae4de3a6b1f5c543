//go:build e2e

package e2e

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/fuzz/harness"
)

// TestRealLongPoll checks that a fetch at the end of a partition waits until enough data arrives or
// its maximum wait expires.
func TestRealLongPoll(t *testing.T) {
	t.Parallel()
	b := startBroker(t, t.TempDir())
	consumer, producer := dialRaw(t, b), dialRaw(t, b)
	id := producer.ensureTopic("topic").TopicID

	forever := 10 * time.Minute // far longer than the test
	waiting := fetchRequest("", id, 0, forever)
	waiting.SetVersion(18)
	consumer.send(waiting)
	if !consumer.staysSilent(50 * time.Millisecond) {
		t.Fatal("a fetch from an empty topic returned immediately")
	}
	producer.roundTrip(13, produceRequest("", id, encodeBatch(harness.NoProducer, "first")))
	if got := fetchedRecords(t, consumer.receive(waiting)); len(got) == 0 {
		t.Error("the fetch woke up with nothing")
	}

	// MinBytes exceeds one batch, so the fetch waits for the second.
	waiting = fetchRequest("", id, 1, forever)
	size := len(encodeBatch(harness.NoProducer, "again"))
	waiting.MinBytes = int32(size + 1)
	waiting.SetVersion(18)
	consumer.send(waiting)
	producer.roundTrip(13, produceRequest("", id, encodeBatch(harness.NoProducer, "again")))
	if !consumer.staysSilent(50 * time.Millisecond) {
		t.Fatal("a fetch returned less than its MinBytes")
	}
	producer.roundTrip(13, produceRequest("", id, encodeBatch(harness.NoProducer, "again")))
	if got := fetchedRecords(t, consumer.receive(waiting)); len(got) != 2*size {
		t.Errorf("%d bytes, want two batches of %d", len(got), size)
	}

	start, wait := time.Now(), 100*time.Millisecond
	got := fetchedRecords(t, consumer.roundTrip(18, fetchRequest("", id, 3, wait)))
	if took := time.Since(start); took < wait || len(got) != 0 {
		t.Errorf("the fetch returned after %v with %d bytes, want nothing after %v", took, len(got), wait)
	}
}

// fetchedRecords returns the record batches of a single-partition fetch response.
func fetchedRecords(t *testing.T, resp kmsg.Response) []byte {
	t.Helper()
	response := resp.(*kmsg.FetchResponse)
	if response.ErrorCode != 0 || len(response.Topics) != 1 || response.Topics[0].Partitions[0].ErrorCode != 0 {
		t.Fatalf("fetch: %+v", response)
	}
	return response.Topics[0].Partitions[0].RecordBatches
}
