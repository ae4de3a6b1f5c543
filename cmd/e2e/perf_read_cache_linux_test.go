//go:build e2e

package e2e

import (
	"crypto/rand"
	"flag"
	"fmt"
	"strconv"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

var readCacheMB = flag.Int("cache.megabytes", 64, "how much BenchmarkRealReadCache reads again and again")

// BenchmarkRealReadCache reads one topic repeatedly and, between passes, a part of a larger topic
// that is read only once. It prints bytes read from the device per byte served, with
// read.cache.bytes at 0 and with room for the first topic:
//
//	go test -tags e2e ./cmd/e2e -run '^$' -bench '^BenchmarkRealReadCache$' -benchtime 1x
func BenchmarkRealReadCache(b *testing.B) {
	const passes, recordBytes = 4, 100_000
	bytes := *readCacheMB << 20
	fmt.Printf("\n%16s %12s %12s %8s\n", "read.cache.bytes", "served MB", "device MB", "ratio")
	for _, cache := range []int{0, bytes * 5 / 4} {
		server := startBroker(b, benchDir(b), "--set", "read.cache.bytes="+strconv.Itoa(cache), "--set", "arena.max.bytes=16777216",
			"--set", "arena.chunk.bytes=1048576")
		produce := newClient(b, server, kgo.ProducerBatchMaxBytes(1_000_000))
		for topic, records := range map[string]int{"often": bytes / recordBytes, "once": passes * bytes / recordBytes} {
			createTopic(b, server, topic, 1, 1, "segment.bytes=16777216")
			for range records {
				value := make([]byte, recordBytes)
				_, _ = rand.Read(value)
				produce.Produce(b.Context(), &kgo.Record{Topic: topic, Value: value}, func(_ *kgo.Record, err error) {
					if err != nil {
						b.Error(err)
					}
				})
			}
			must(b, produce.Flush(b.Context()))
		}
		before, served := server.Usage().Read, 0
		once := newClient(b, server, kgo.ConsumeTopics("once"))
		for range passes {
			often := newClient(b, server, kgo.ConsumeTopics("often"))
			for _, consumer := range []*kgo.Client{often, once} {
				for left := bytes / recordBytes; left > 0; {
					fetches := consumer.PollRecords(b.Context(), left)
					must(b, fetches.Err())
					left -= fetches.NumRecords()
					served += fetches.NumRecords() * recordBytes
				}
			}
			often.Close()
		}
		device := server.Usage().Read - before
		fmt.Printf("%16d %12d %12d %8.2f\n", cache, served>>20, device>>20, float64(device)/float64(served))
		server.stop(b)
	}
}
