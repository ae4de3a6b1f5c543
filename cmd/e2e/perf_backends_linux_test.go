//go:build e2e

package e2e

import (
	"flag"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/bench"
	"barnabas/fuzz/harness"
)

var (
	backendsRounds = flag.Int("backends.rounds", 5, "how often BenchmarkRealBackends measures each backend, alternately")
	backendsTime   = flag.Duration("backends.time", 5*time.Second, "duration of each measurement")
)

// BenchmarkRealBackends compares the values of disk.backend under two loads, and prints the medians
// and their ratio. The default backend is based on it. Run it on an idle machine:
//
//	go test -tags e2e ./cmd/e2e -run '^$' -bench '^BenchmarkRealBackends$' -benchtime 1x
func BenchmarkRealBackends(b *testing.B) {
	brokers := make(map[string]*broker)
	for _, backend := range []string{"posix", "io_uring"} {
		brokers[backend] = startBroker(b, benchDir(b), "--set", "disk.backend="+backend)
		createTopic(b, brokers[backend], "load", 4, 1)
	}
	fmt.Printf("\n%-24s %-16s %10s %10s %8s\n", "load", "median of", "posix", "io_uring", "ratio")
	for _, load := range []struct {
		name                   string
		producers, outstanding int
	}{{"one record at a time", 1, 1}, {"16 producers of 8 each", 16, 8}} {
		figures := make(map[string][3][]float64) // by backend
		for range *backendsRounds {
			for backend, server := range brokers {
				used := [3]float64{}
				var before, after harness.Usage
				result, err := bench.Run(testContext(b), bench.Plan{
					Mode: bench.Produce, Topic: "load", Partitions: 4, RecordBytes: 100, Producers: load.producers, Outstanding: load.outstanding,
					Warmup: time.Second, Duration: *backendsTime, Progress: func(int64, string) {},
					OnWindowStart: func() { before = server.Usage() },
					OnWindowEnd:   func() { after = server.Usage() },
					NewProducer: func(more ...kgo.Opt) (*kgo.Client, error) {
						return kgo.NewClient(append(more, kgo.SeedBrokers(server.address()), kgo.ProducerLinger(0), kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
					},
				})
				if err != nil || result.Errors > 0 {
					b.Fatal(err, result.FirstError)
				}
				used[0] = float64(result.Records) / result.Window.Seconds()
				used[1] = float64(result.Latency.ValueAtQuantile(50))
				used[2] = float64((after.CPU - before.CPU).Microseconds()) / float64(result.Records)
				all := figures[backend]
				for i := range all {
					all[i] = append(all[i], used[i])
				}
				figures[backend] = all
			}
		}
		for i, what := range []string{"records/s", "p50, µs", "CPU µs a record"} {
			median := func(backend string) float64 {
				all := figures[backend][i]
				slices.Sort(all)
				return all[len(all)/2]
			}
			fmt.Printf("%-24s %-16s %10.1f %10.1f %8.2f\n", load.name, what, median("posix"), median("io_uring"), median("io_uring")/median("posix"))
		}
	}
}
