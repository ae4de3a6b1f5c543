//go:build e2e

package e2e

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/bench"
)

// TestRealBenchShowsAStall pauses a broker under a fixed-rate load with one record in flight. Every
// record that was due during the pause must count as late, not only the one in flight (coordinated
// omission).
func TestRealBenchShowsAStall(t *testing.T) {
	// Not parallel: it measures latency.
	b, newClient := startBenchBroker(t)
	const rate, stall = 200, 500 * time.Millisecond
	stalled := make(chan time.Duration, 1)
	result, err := bench.Run(testContext(t), bench.Plan{
		Mode: bench.Produce, Topic: "load", Partitions: 1, RecordBytes: 100, Producers: 1, Outstanding: 1, Rate: rate, Duration: 2 * time.Second,
		NewProducer: newClient, NewConsumer: newClient, Progress: func(int64, string) {}, OnWindowEnd: func() {},
		OnWindowStart: func() {
			time.AfterFunc(500*time.Millisecond, func() {
				start := time.Now()
				b.Signal(syscall.SIGSTOP)
				time.Sleep(stall)
				b.Signal(syscall.SIGCONT)
				stalled <- time.Since(start)
			})
		},
	})
	if err != nil || result.FirstError != nil || result.Errors != 0 {
		t.Fatal(err, result.FirstError, result.Errors)
	}
	took := <-stalled
	var late int64
	for _, bar := range result.Latency.Distribution() {
		if bar.From >= (stall / 2).Microseconds() {
			late += bar.Count
		}
	}
	// The records due in the first half of the pause waited for more than half of it.
	if want := int64(stall.Seconds() / 2 * rate * 0.9); late < want {
		t.Errorf("%d records were late, want %d at least", late, want)
	}
	// The first delayed record was due up to one send interval after the pause began, so it waited
	// that much less.
	if slowest := time.Duration(result.Latency.Max()) * time.Microsecond; slowest < stall*9/10 || slowest > took+waitTimeout {
		t.Errorf("the slowest record took %v, with a stall of %v", slowest, took)
	}
	if n := result.Latency.TotalCount(); n < rate*2-1 || n > rate*2+1 {
		t.Errorf("records sent: got %d, want %d", n, rate*2)
	}
}

// With one record in flight, a record is not due until its predecessor is acknowledged. So one
// producer's latencies sum to no more than the elapsed time.
func TestRealBenchTimesOneRecordAtATime(t *testing.T) {
	// Not parallel: it measures latency.
	_, newClient := startBenchBroker(t)
	start := time.Now()
	result, err := bench.Run(testContext(t), bench.Plan{
		Mode: bench.Produce, Topic: "load", Partitions: 1, RecordBytes: 100, Producers: 1, Outstanding: 1, Duration: 500 * time.Millisecond,
		NewProducer: newClient, Progress: func(int64, string) {}, OnWindowStart: func() {}, OnWindowEnd: func() {},
	})
	took := time.Since(start)
	if err != nil || result.FirstError != nil || result.Errors != 0 || result.Latency.TotalCount() < 2 {
		t.Fatal(err, result.FirstError, result.Errors, result.Latency.TotalCount())
	}
	if all := result.Latency.Mean() * float64(result.Latency.TotalCount()); all > float64(took.Microseconds()) {
		t.Errorf("the latencies sum to %.0f µs, within %v", all, took)
	}
}

// startBenchBroker starts a broker with the topic "load", and returns a constructor for its
// clients.
func startBenchBroker(t *testing.T) (*broker, func(...kgo.Opt) (*kgo.Client, error)) {
	t.Helper()
	b := startBroker(t, t.TempDir())
	createTopic(t, b, "load", 1, 1)
	return b, func(more ...kgo.Opt) (*kgo.Client, error) {
		return kgo.NewClient(append(more, kgo.SeedBrokers(b.address()), kgo.ProducerLinger(0), kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	}
}

// The End callback, which samples the broker's resource use, runs even if the last scheduled record
// is sent before the measurement window ends.
func TestRealBenchReportsWhenItEnds(t *testing.T) {
	t.Parallel()
	_, newClient := startBenchBroker(t)
	var calls []string
	_, err := bench.Run(testContext(t), bench.Plan{
		Mode: bench.Produce, Topic: "load", Partitions: 1, RecordBytes: 100, Producers: 1, Outstanding: 1, Rate: 0.0001, Duration: time.Hour,
		NewProducer: newClient, Progress: func(int64, string) {},
		OnWindowStart: func() { calls = append(calls, "begin") }, OnWindowEnd: func() { calls = append(calls, "end") },
	})
	if got := strings.Join(calls, " "); err != nil || got != "begin end" {
		t.Errorf("callbacks: got %q, want \"begin end\"; error: %v", got, err)
	}
}
