//go:build linux

package main

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// ratesOf returns a row of the load for each rate.
func ratesOf(id, column string, rates ...float64) (rows []row) {
	l, _ := findLoad(id)
	for _, rate := range rates {
		v := values{window: 10, megabytes: rate, cpuPerGB: 1000 / rate, peakMemory: rate, jitPercent: rate / 250}
		v[writtenPerByte], v[readPerByte] = 2, 0.5
		rows = append(rows, row{Load: l.title(), Column: column, Values: v})
	}
	return rows
}

func deviceWriting(rate float64) []row {
	v := values{megabytes: rate, readMegabytes: 2500, syncs: 400, cachedWrites: 1.6, cachedRewrites: 0.4}
	return []row{{Load: deviceLoad, Values: v, Congestion: "bbr", Machine: "2 cores"}}
}

// TestTables prints two rounds with failures, after a round trip through the raw file.
func TestTables(t *testing.T) {
	const id, name = "cluster-sustained", "3 brokers, 1 MB batches"
	file := filepath.Join(t.TempDir(), "rows")
	for _, r := range slices.Concat(deviceWriting(1800), ratesOf(id, replicated, 2000, 1000), ratesOf(id, kafka, 250, 1000), ratesOf(id, fsync, 100), []row{
		{Load: warmupLoad(3), Column: replicated, Values: values{seconds: 6, otherCores: 0.5}},
		{Load: warmupLoad(3), Column: kafka, Values: values{seconds: 60, capped: 1, jitPercent: 21}},
		{Load: name, Column: fsync, Error: "broken"},
		{Load: name, Column: kafkaFlush, Error: "slow", TimedOut: true},
		{Load: name, Column: kafkaFlush, Error: "slow", TimedOut: true},
	}) {
		if err := appendRow(file, r); err != nil {
			t.Fatal(err)
		}
	}
	rows, err := readRows([]string{file})
	if err != nil {
		t.Fatal(err)
	}
	const columns = " | replicated | Kafka | ratio | fsync | Kafka, flush.messages=1 | ratio | device; cached writes; TCP | defaults: fsync ÷ Kafka | device bytes per byte, written/read |\n|---|---|---|---|---|---|---|---|---|---|"
	const rest = ", 1 of 2 failed | timed out | – | 600 MB/s per replica; 1.60 s/GB; bbr |"
	const traffic = " | 2.00/0.50; 2.00/0.50; 2.00/0.50; – |"
	want := `**The machine was not idle in 1 of 11 measurements.** Others used up to 0.50 cores and 0.00 MB/s of the disks, and the host took up to 0.00% of the CPU.

| Throughput, MB/s` + columns + `
| 3 brokers, 1 MB batches | 1,500 (1,000–2,000) | 625 (250–1,000) | 2.40 (1.00–8.00), inconclusive | 100` + rest + " 0.16 (0.10–0.40)" + traffic + `

| Broker CPU, s/GB` + columns + `
| 3 brokers, 1 MB batches | 0.75 (0.50–1.00) | 2.50 (1.00–4.00) | 0.30 (0.12–1.00), inconclusive | 10` + rest + " 4.00 (2.50–10)" + traffic + `

| Other` + columns + `
| 3 brokers, 1 MB batches: peak memory, MB | 1,500 (1,000–2,000) | 625 (250–1,000) | 2.40 (1.00–8.00), inconclusive | 100` + rest + " 0.16 (0.10–0.40)" + traffic + `

The device (fio) writes 1,800 MB/s, reads 2,500 MB/s, and completes 400 synced 4 KiB writes per second.
Cached writes cost 1.60 CPU s/GB after a pause, and 0.40 into memory that was just freed.
2 cores, congestion control bbr.
Warm-up of 3 brokers: replicated 6 s; Kafka 60 s (capped, JIT at 21%).
During the loads, the JIT compilers took a median of 2.50 (1.00–4.00) percent of Kafka's CPU.
`
	if got := formatTables(rows); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestVerdictsInTables(t *testing.T) {
	ours, theirs := ratesOf("burst", replicated, 600, 700, 800), ratesOf("burst", kafka, 450, 500, 550)
	busy := ratesOf("burst", kafka, 500)
	busy[0].Values[otherCores] = 1
	for _, c := range []struct {
		rows []row
		want string
	}{
		{slices.Concat(ours, theirs, deviceWriting(900)), "| Kafka: 500 (450–550) | 1.40 (1.09–1.78) | ≥ 1 | met | 900 MB/s; 1.60 s/GB; bbr |"},
		{slices.Concat(ours, theirs, deviceWriting(1000)), "| ≥ 2 | missed |"},
		{slices.Concat(ours, theirs, busy), "| ≥ 1 | met (unreliable: busy machine) | – |"},
		{
			slices.Concat(ours, ratesOf("burst", replicated+beforeSuffix, 450, 500, 550)),
			"bursts: CPU s/GB | replicated | 2.00 (1.82–2.22) | 1.43 (1.25–1.67) | 0.71 (0.56–0.92) | better |",
		},
	} {
		if got := formatTables(c.rows); !strings.Contains(got, c.want) {
			t.Errorf("got\n%s\nwant it to contain\n%s", got, c.want)
		}
	}
}
