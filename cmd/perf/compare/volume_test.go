//go:build linux

package main

import (
	"errors"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/cmd/perf/internal/volume"
)

func TestSeparateRunsMergeIntoOnePage(t *testing.T) {
	dir := t.TempDir()
	rows, path := dir+"/rows", dir+"/page.md"
	err := os.WriteFile(path, []byte(pageBegin+pageEnd), 0o644)
	for _, r := range []result{
		{Machine: "the disk\n"},
		{Row: volumeNotePrefix + kafka, Machine: "Kafka 4\n"},
		{Row: "volume-40", System: kafka, Round: 1, Values: values{ackP50: 1, ackP99: 90}},
		{Row: volumeNotePrefix + fsync, Machine: "Barnabas 777\n"},
		{Row: "volume-40", System: fsync, Round: 1, Values: values{ackP50: 777}},
		{Row: volumeNotePrefix + fsync, Machine: "Barnabas 1\n"},
		{Row: "volume-40", System: fsync, Round: 1, Values: values{ackP50: 3, ackP99: 20}},
		{Row: "volume-catch-up", System: fsync, Round: 1, Error: "exited"},
	} {
		err = errors.Join(err, appendResult(rows, r))
	}
	results, errRead := readResults([]string{rows})
	if err := errors.Join(err, errRead, writePage(path, results)); err != nil {
		t.Fatal(err)
	}
	const want = `the disk

### On an emulated cloud volume

Kafka 4
Barnabas 1

| Load | Result | fsync | Kafka |
|---|---|--:|--:|
| 40 MB/s | acknowledgement p50 ms | **3.00, n=1** | 1.00, n=1 |
| | acknowledgement p99 ms | 20 | 90 |

| Load | Result | fsync | Kafka |
|---|---|--:|--:|
| three brokers: 10 MB/s beside a replica that catches up | acknowledgement p50 ms | failed | – |
`
	if page := readText(path); !strings.Contains(page, want) {
		t.Errorf("got:\n%s\nwant it to contain:\n%s", page, want)
	}
	if chart := readText(dir + "/" + chartFile); strings.Contains(chart, "40 MB/s") {
		t.Errorf("the chart of the disk has a row of the volume:\n%s", chart)
	}
}

func TestSlowerBacklogReadersAreWorse(t *testing.T) {
	got := formatChanges(slices.Concat(
		roundsOf("volume-reader", fsync, readersPercent, 50, 50, 50),
		roundsOf("volume-reader", "fsync before", readersPercent, 90, 90, 90),
	))
	if want := "- worse: volume-reader: 50 percent"; !strings.Contains(got, want) {
		t.Errorf("%q is not in:\n%s", want, got)
	}
}

func TestVolumeValues(t *testing.T) {
	const written = 2*volume.BytesPerSecond - 200e6 // leaves 100 MB/s for two seconds
	foreground := &trial{cluster: &cluster{brokers: 1}, background: &trial{load: load{passes: []pass{{}}}}}
	got := foreground.volumeValues(counters{background: 10e6}, counters{
		at: 2 * time.Second, bytes: written / 2, background: 170e6,
		volumes: volume.Counters{Operations: 1000, BytesWritten: written, CPUSeconds: 0.5},
	})
	want := values{readPerByte: 0, writtenPerByte: 2, deviceIOPS: 500, emulatorCores: 0.25, backgroundMegabytes: 80, readersPercent: 80}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
