//go:build e2e

package e2e

import (
	"flag"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/fuzz/harness"
)

var overloadMB = flag.Int("overload.megabytes", 192, "how much TestRealOverload sends")

// TestRealOverload pipelines produce requests on several connections, faster than the disk can
// write, into a journal that holds a fraction of the data. A journal that waits for write-back must
// apply backpressure: no request fails, and every batch is stored exactly once.
func TestRealOverload(t *testing.T) {
	// Not parallel: it saturates the disk.
	if testing.Short() {
		t.Skip("-short: writes 192 MB")
	}
	const connections, ahead, batchBytes = 4, 5, 512 << 10
	b := startBroker(t, t.TempDir(), "--set", "journal.max.bytes=33554432", "--set", "journal.segment.bytes=4194304",
		"--set", "journal.checkpoint.bytes=4194304")
	id := dialRaw(t, b).ensureTopic("overload").TopicID
	records := encodeBatch(harness.NoProducer, strings.Repeat("x", batchBytes))
	rounds := *overloadMB << 20 / batchBytes / connections
	var held time.Duration
	var mutex sync.Mutex
	var work sync.WaitGroup
	var acked atomic.Int64
	start := time.Now()
	for range connections {
		r := dialRaw(t, b)
		work.Go(func() {
			request := produceRequest("overload", id, records)
			request.SetVersion(13)
			sent := make(chan time.Time, ahead)
			responded := make(chan struct{})
			go func() {
				defer close(responded)
				for at := range sent {
					response := kmsg.NewPtrProduceResponse()
					response.SetVersion(13)
					// skips the correlation ID and the empty tags
					if err := response.ReadFrom(r.readFrame()[5:]); err != nil {
						t.Error(err)
						return
					}
					row := &response.Topics[0].Partitions[0]
					if row.ErrorCode != 0 {
						t.Errorf("error %d after %v: %v", row.ErrorCode, time.Since(at), *row.ErrorMessage)
					} else {
						acked.Add(1)
					}
					mutex.Lock()
					held = max(held, time.Since(at))
					mutex.Unlock()
				}
			}()
			for range rounds {
				sent <- time.Now()
				r.send(request)
			}
			close(sent)
			<-responded
		})
	}
	work.Wait()
	took := time.Since(start)
	t.Logf("%d batches of %d KiB in %v, %.0f MB/s; the slowest response took %v", acked.Load(), batchBytes>>10,
		took.Round(time.Millisecond), float64(acked.Load())*batchBytes/1e6/took.Seconds(), held.Round(time.Millisecond))
	if end := endOffset(t, b, "overload"); end != acked.Load() || end != int64(rounds*connections) {
		t.Errorf("the log ends at %d, %d of %d were acknowledged", end, acked.Load(), rounds*connections)
	}
}
