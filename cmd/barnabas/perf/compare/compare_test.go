//go:build linux

package main

import (
	"context"
	"errors"
	"math"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// TestTables prints two rounds with failures, after a round trip through the raw file.
func TestTables(t *testing.T) {
	const name = "3 brokers, 1 MB batches"
	measured := func(column string, rate float64) row {
		return row{Load: name, Column: column, Values: values{megabytes: rate, cpuPerGB: 1000 / rate, peakMemory: rate, jitPercent: rate / 25}}
	}
	file := filepath.Join(t.TempDir(), "rows")
	for _, r := range []row{
		{Load: deviceLoad, Values: values{megabytes: 1800, readMegabytes: 2500, syncs: 400}},
		{Load: warmupLoad(3), Column: replicated, Values: values{seconds: 6}},
		{Load: warmupLoad(3), Column: kafka, Values: values{seconds: 60, capped: 1, jitPercent: 21}},
		measured(replicated, 2000), measured(kafka, 250), measured(fsync, 100),
		{Load: name, Column: kafkaFlush, Error: "slow", TimedOut: true},
		measured(replicated, 1000), measured(kafka, 500),
		{Load: name, Column: fsync, Error: "broken"},
		{Load: name, Column: kafkaFlush, Error: "slow", TimedOut: true},
	} {
		if err := appendRow(file, r); err != nil {
			t.Fatal(err)
		}
	}
	rows, err := readRows([]string{file})
	if err != nil {
		t.Fatal(err)
	}
	const columns = " | replicated | Kafka | ratio | fsync | Kafka, flush.messages=1 | ratio |\n|---|---|---|---|---|---|---|"
	want := `| Throughput, MB/s` + columns + `
| 3 brokers, 1 MB batches | 1,500 (1,000–2,000) | 375 (250–500) | 5.00 (2.00–8.00) | 100, 1 of 2 failed | timed out | – |

| Broker CPU, s/GB` + columns + `
| 3 brokers, 1 MB batches | 0.75 | 3.00 | 0.31 (0.12–0.50) | 10, 1 of 2 failed | timed out | – |

| Other` + columns + `
| 3 brokers, 1 MB batches: peak memory, MB | 1,500 | 375 | 5.00 (2.00–8.00) | 100, 1 of 2 failed | timed out | – |

The device (fio) writes 1,800 MB/s, reads 2,500 MB/s, and completes 400 synced 4 KiB writes per second.
Warm-up of 3 brokers: replicated 6 s; Kafka 60 s (capped, JIT at 21%).
During the loads, the JIT compilers took a median of 15 (10–20) percent of Kafka's CPU.
`
	if got := formatTables(rows); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestIsSteady(t *testing.T) {
	for _, c := range []struct {
		totals []float64
		want   bool
	}{
		{[]float64{0, 100, 200, 300, 400, 500}, false},
		{[]float64{0, 10, 50, 150, 250, 352, 454}, true},
		{[]float64{0, 10, 50, 150, 250, 360, 470}, false},
		{[]float64{0, 100, 200, 300, 400, 400, 400}, false},
	} {
		if got := isSteady(c.totals); got != c.want {
			t.Errorf("isSteady(%v): got %v, want %v", c.totals, got, c.want)
		}
	}
}

func TestParseSummary(t *testing.T) {
	const produced = `400 records sent, 80.0 records/sec (0.08 MB/sec), 9.0 ms avg latency, 20.0 ms max latency.
5000 records sent, 1000.0 records/sec (0.98 MB/sec), 5.00 ms avg latency, 20.00 ms max latency, 4 ms 50th, 9 ms 95th, 12 ms 99th, 19 ms 99.9th.
`
	const consumed = `start.time, end.time, data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, rebalance.time.ms, fetch.time.ms, fetch.MB.sec, fetch.nMsg.sec
2026-01-01 10:00:00:000, 2026-01-01 10:00:05:000, 4.8828, 0.9766, 5000, 1000.0000, 2500, 2500, 1.9531, 2000.0000
`
	if v, err := parseSummary(producerSummary, produced, 5000); err != nil || v[megabytes] != 1.024 {
		t.Errorf("producer: got %v, %v, want 1.024 MB/s", v, err)
	}
	if v, err := parseSummary(consumerSummary, consumed, 5000); err != nil || v[megabytes] != 2.048 {
		t.Errorf("consumer: got %v, %v, want 2.048 MB/s", v, err)
	}
	if _, err := parseSummary(consumerSummary, consumed, 5001); err == nil {
		t.Error("a missing record was not reported")
	}
}

// TestBounded checks that a load that hangs is abandoned at the limits of time and of disk use.
func TestBounded(t *testing.T) {
	hang := func(context.Context) (values, error) { <-t.Context().Done(); return nil, nil }
	c := &cluster{options: &options{dir: t.TempDir(), maxDiskGB: 1}, ctx: t.Context()}
	if _, err := c.bounded(time.Millisecond, hang); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v, want a timeout", err)
	}
	c.freeAtStart = math.Inf(1)
	if _, err := c.bounded(time.Minute, hang); err == nil || !strings.Contains(err.Error(), "--max-disk") {
		t.Errorf("got %v, want the disk limit", err)
	}
}
