//go:build e2e

package e2e

import (
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/fuzz/harness"
)

// TestRealProduceCreatesNoGarbage allows at most two heap allocations per single-record produce
// request. Batches, and the state parked, queued and written for them, must come from reused
// memory.
func TestRealProduceCreatesNoGarbage(t *testing.T) {
	// Not parallel: background allocations would count if requests were slow.
	for _, durability := range []string{"fsync", "replicated"} {
		b := startBroker(t, t.TempDir(), "--metrics-listen", "localhost:0", "--set", "durability="+durability)
		r := dialRaw(t, b)
		id := r.ensureTopic("small").TopicID
		request := produceRequest("small", id, encodeBatch(harness.NoProducer, "a record"))
		const warm, counted = 200, 6000 // the runtime's counter may be off by a few thousand
		for range warm {
			r.roundTrip(13, request)
		}
		before := heapAllocations(t, b)
		for range counted {
			r.roundTrip(13, request)
		}
		each := (heapAllocations(t, b) - before) / counted
		t.Logf("%s: %.2f allocations per request", durability, each)
		if each > 2 {
			t.Errorf("%s: %.2f allocations per request, at most 2 are allowed", durability, each)
		}
		b.stop(t)
	}
}

// heapAllocations returns the broker's cumulative count of heap allocations.
func heapAllocations(t *testing.T, b *broker) float64 {
	t.Helper()
	text := scrapeMetrics(t, b)
	found := regexp.MustCompile(`(?m)^go_memstats_mallocs_total (\S+)$`).FindStringSubmatch(text)
	if found == nil {
		t.Fatalf("no allocation count in %s", text)
	}
	n, err := strconv.ParseFloat(found[1], 64)
	must(t, err)
	return n
}

// scrapeMetrics returns the broker's Prometheus metrics.
func scrapeMetrics(t *testing.T, b *broker) string {
	t.Helper()
	response, err := http.Get(regexp.MustCompile(`http://\S+/metrics`).FindString(b.stderr()))
	must(t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	must(t, err)
	return string(text)
}

// The request latency metric is nonzero even for requests that complete immediately.
func TestRealRequestsTakeTime(t *testing.T) {
	t.Parallel()
	b := startBroker(t, t.TempDir(), "--metrics-listen", "localhost:0")
	produceRecords(t, b, "topic", 1)
	if _, err := kadm.NewClient(newClient(t, b)).ListStartOffsets(testContext(t), "topic"); err != nil {
		t.Fatal(err)
	}
	sums := regexp.MustCompile(`(?m)^barnabas_request_seconds_sum\{api="(\w+)"\} (\S+)$`).FindAllStringSubmatch(scrapeMetrics(t, b), -1)
	seen := ""
	for _, sum := range sums {
		if seen += sum[1] + " "; sum[2] == "0" {
			t.Errorf("%s has a latency of zero", sum[1])
		}
	}
	if !strings.Contains(seen, "ListOffsets Metadata ") {
		t.Errorf("there are %s", seen)
	}
}
