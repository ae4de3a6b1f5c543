//go:build e2e

package e2e

import (
	"net"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// TestRealUnreadResponses has clients fetch more than queued.max.response.bytes and never read it. A
// producer must not be delayed. A consumer is delayed only until the broker closes the slowest
// connections, which it logs.
func TestRealUnreadResponses(t *testing.T) {
	if testing.Short() {
		t.Skip("-short: waits for the broker's timeout")
	}
	t.Parallel()
	const limit = "12582912"
	b := startBroker(t, t.TempDir(), "--set", "queued.max.response.bytes="+limit)
	good := newClient(t, b, kgo.AllowAutoTopicCreation(), kgo.DefaultProduceTopic("topic"), kgo.ConsumeTopics("topic"),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
	ctx, sent := testContext(t), 0
	produce := func(bytes int) {
		t.Helper()
		start := time.Now()
		must(t, good.ProduceSync(ctx, kgo.StringRecord(strings.Repeat("x", bytes))).FirstErr())
		if took := time.Since(start); took > 3*time.Second {
			t.Errorf("a producer waited %v behind clients that do not read", took)
		}
		sent++
	}
	for range 10 {
		produce(900_000)
	}
	id := dialRaw(t, b).ensureTopic("topic").TopicID
	for range 6 {
		r := dialRaw(t, b)
		_ = r.Conn.Conn.(*net.TCPConn).SetReadBuffer(4096)
		request := fetchRequest("", id, 0, 0)
		request.SetVersion(18)
		request.MaxBytes = 8_000_000
		for range 16 { // the broker shrinks each fetch, so only many exceed the socket buffers
			r.send(request)
		}
	}
	waitFor(t, b, "a closed connection", func() bool {
		produce(1)
		return strings.Contains(b.stderr(), "queued.max.response.bytes="+limit)
	})
	for got := 0; got < sent; {
		got += good.PollFetches(ctx).NumRecords()
		if ctx.Err() != nil {
			t.Fatalf("the consumer has %d records of %d:\n%s", got, sent, b.stderr())
		}
	}
}
