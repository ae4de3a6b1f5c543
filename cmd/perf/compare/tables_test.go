//go:build linux

package main

import (
	"encoding/xml"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func roundsOf(id, system string, m metric, numbers ...float64) (rounds []result) {
	for _, n := range numbers {
		rounds = append(rounds, result{Row: id, System: system, Values: values{m: n, brokerCores: 0.9, memory: 200}})
	}
	return rounds
}

func withValue(rounds []result, m metric, value float64) []result {
	for _, r := range rounds {
		r.Values[m] = value
	}
	return rounds
}

func TestPage(t *testing.T) {
	results := slices.Concat(
		roundsOf("keyed", fsync, megabytes, 90, 100, 110), withValue(roundsOf("keyed", kafka, megabytes, 200, 200, 200), clientCores, 1),
		roundsOf("latency", fsync, deliveryP99, 10, 10, 40), withValue(roundsOf("latency", kafka, deliveryP99, 30, 30), otherCores, 1),
		roundsOf("16k", fsync, megabytes, 50, 50, 50), withValue(roundsOf("16k", kafka, megabytes, 777), jitPercent, 20),
		[]result{{Row: "first", System: fsync, Error: "exited"}}, roundsOf("keyed", "fsync 0.6", megabytes, 777),
	)
	dir := t.TempDir()
	path := dir + "/page.md"
	if err := errors.Join(os.WriteFile(path, []byte("head\n"+pageBegin+"777\n"+pageEnd+"foot"), 0o644), writePage(path, results)); err != nil {
		t.Fatal(err)
	}
	page, chart := readText(path), readText(filepath.Join(dir, chartFile))
	for _, want := range []string{
		"head\n" + pageBegin, pageEnd + "foot", "| failed |",
		"| 100 (90–110) | 200 | **0.50** | broker; client | | | 200; 200 |",
		"| 10 (10–40) | 30, n=2 † | ≈ 3.00 | rate; rate |",
		"| 50 | not warm | – | broker; – |",
	} {
		if !strings.Contains(page, want) {
			t.Errorf("%q is not in:\n%s", want, page)
		}
	}
	if strings.Contains(page, "777") {
		t.Errorf("the page has an old result, or one of a cold JVM or an earlier binary:\n%s", page)
	}
	if err := xml.Unmarshal([]byte(chart), new(struct{})); err != nil || strings.Count(chart, "stroke-width") != 2 {
		t.Errorf("got error %v, want a chart of two bars:\n%s", err, chart)
	}
	if writePage(filepath.Join(dir, chartFile), results) == nil {
		t.Error("a file without the markers was overwritten")
	}
}

func TestLimitCountsKernelThreads(t *testing.T) {
	for kernel, want := range map[float64]string{0: "waits", 0.3: "cores"} {
		rounds := []result{{Values: values{brokerCores: 1.3, clientCores: 0.15, kernelCores: kernel}}}
		if got := limitOf(load{isCluster: true}, rounds); got != want {
			t.Errorf("with %v cores of kernel threads: got %q, want %q", kernel, got, want)
		}
	}
}

func TestAGainDoesNotHideALoss(t *testing.T) {
	got := formatChanges(slices.Concat(
		withValue(roundsOf("keyed", fsync, megabytes, 20, 21, 22), memory, 2000), roundsOf("keyed", "fsync before", megabytes, 10, 11, 12),
		roundsOf("16k", fsync, megabytes, 12, 21, 22), roundsOf("16k", "fsync before", megabytes, 10, 11, 12),
		roundsOf("1m", fsync, megabytes, 20, 21), roundsOf("1m", "fsync before", megabytes, 10, 11),
	))
	const want = "\n\n- better: keyed: 21 (20–22) MB/s, was 11 (10–12)\n- worse: keyed: 2,000 memory MB, was 200\n"
	if !strings.HasSuffix(got, want) {
		t.Errorf("got %s, want it to end with %s", got, want)
	}
}

func TestEndurancePage(t *testing.T) {
	s := &series{
		Highest: []float64{5, 250, 5, 101, 100}, Memory: []float64{100, 200, 210, 220, 230},
		Delivery: []float64{1, 2, 3, 4, 5, 6, 7, 8, 9}, Device: make([]float64, len(percentiles)),
	}
	results := []result{
		{Row: "endurance-heavy", System: fsync, Series: s},
		{Row: "endurance-heavy", System: kafka, Series: s, Values: values{jitPercent: 20}},
	}
	dir := t.TempDir()
	path := dir + "/page.md"
	if err := errors.Join(os.WriteFile(path, []byte(pageBegin+pageEnd), 0o644), writePage(path, results)); err != nil {
		t.Fatal(err)
	}
	page, chart := readText(path), readText(filepath.Join(dir, enduranceChartFile))
	for _, want := range []string{"| Barnabas | 1.00 | 5.00 | 7.00 | 9.00 | 2 of 5 | 200 → 230 |", "| Kafka | not warm |", enduranceChartFile} {
		if !strings.Contains(page, want) {
			t.Errorf("%q is not in:\n%s", want, page)
		}
	}
	if err := xml.Unmarshal([]byte(chart), new(struct{})); err != nil || strings.Count(chart, "<polyline") != 3 {
		t.Errorf("got error %v, want two curves of Barnabas and one of the device:\n%s", err, chart)
	}
}
