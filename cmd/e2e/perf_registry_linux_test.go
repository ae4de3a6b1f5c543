//go:build e2e

package e2e

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/sr"

	"barnabas/net/registry"
)

const benchmarkSchemas = 10_000

// BenchmarkRealRegistry measures a broker whose registry has 10,000 Avro schemas of about 1 KiB, and
// fails if it misses a target: ready within 2 s, under 100 MiB more memory than without the registry,
// and lookups by id within twice the time of an empty HTTP handler.
func BenchmarkRealRegistry(b *testing.B) {
	dir := b.TempDir()
	first := startBroker(b, dir, "--schema-registry=127.0.0.1:0")
	registerBenchmarkSchemas(b, registryURL(b, first))
	first.stop(b)

	with := startBroker(b, dir, "--schema-registry=127.0.0.1:0")
	url := registryURL(b, with)
	timeLookups(b, url, benchmarkSchemas-1, 1)
	ready, readyCPU := time.Since(with.launched), with.Usage().CPU
	timeLookups(b, url, 0, benchmarkSchemas)
	memory := with.Memory("VmHWM")
	with.stop(b)

	without := startBroker(b, dir)
	memory -= without.Memory("VmHWM")
	ratio := lookupRatio(b, without.address())

	b.ReportMetric(0, "ns/op")
	b.ReportMetric(ready.Seconds(), "ready-s")
	b.ReportMetric(readyCPU.Seconds(), "ready-cpu-s")
	b.ReportMetric(float64(memory)/(1<<20), "more-MiB")
	b.ReportMetric(ratio, "lookup/empty")
	if ready > 2*time.Second || memory >= 100<<20 || ratio > 2 {
		b.Errorf("missed a target: ready in %v (%v of CPU), %d MiB more, lookup ratio %.2f", ready, readyCPU, memory>>20, ratio)
	}
}

// registerBenchmarkSchemas registers five versions of each subject.
func registerBenchmarkSchemas(b *testing.B, url string) {
	const writers, versions = 200, 5
	client := registryClient(b, url, sr.HTTPClient(&http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: writers}}))
	var running sync.WaitGroup
	for writer := range writers {
		running.Go(func() {
			for subject := writer; subject < benchmarkSchemas/versions; subject += writers {
				var fields []string
				for i := range 10 + versions {
					fields = append(fields, fmt.Sprintf(`{"name":"field%d","type":["null","string"],"default":null,"doc":"A field."}`, i))
					if i < 10 {
						continue
					}
					text := fmt.Sprintf(`{"type":"record","name":"Event%d","fields":[%s]}`, subject, strings.Join(fields, ","))
					if _, err := client.RegisterSchema(b.Context(), fmt.Sprint("topic", subject, "-value"), sr.Schema{Schema: text}, -1, -1); err != nil {
						b.Error(err)
						return
					}
				}
			}
		})
	}
	if running.Wait(); b.Failed() {
		b.FailNow()
	}
}

// timeLookups gets count schemas after an id, one at a time.
func timeLookups(b *testing.B, url string, after, count int) time.Duration {
	start := time.Now()
	for i := range count {
		response, err := http.Get(fmt.Sprintf("%s/schemas/ids/%d", url, after+i+1))
		must(b, err)
		_, err = io.Copy(io.Discard, response.Body)
		if response.Body.Close(); err != nil || response.StatusCode != http.StatusOK {
			b.Fatalf("id %d: status %d, %v", after+i+1, response.StatusCode, err)
		}
	}
	return time.Since(start)
}

// lookupRatio serves a registry and an empty handler from this process, and returns the median ratio
// of alternating rounds.
func lookupRatio(b *testing.B, broker string) float64 {
	r, err := registry.Start(registry.Options{Brokers: []string{broker}})
	must(b, err)
	defer r.Close()
	must(b, r.Ready(testContext(b)))
	full, empty := httptest.NewServer(r), httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer full.Close()
	defer empty.Close()
	const round = 500
	var ratios []float64
	for after := 0; after < benchmarkSchemas; after += round {
		ratios = append(ratios, float64(timeLookups(b, full.URL, after, round))/float64(timeLookups(b, empty.URL, after, round)))
	}
	slices.Sort(ratios)
	return ratios[len(ratios)/2]
}
