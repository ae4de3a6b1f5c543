//go:build e2e

package e2e

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestRealWaitingRequestsGiveWay starts hour-long fetches on an empty topic, and pipelines enough
// requests behind them to exhaust queued.max.request.bytes. Producers must still make progress.
func TestRealWaitingRequestsGiveWay(t *testing.T) {
	t.Parallel()
	b := startBroker(t, t.TempDir(), "--set", "queued.max.request.bytes=4194304")
	good := newClient(t, b, kgo.AllowAutoTopicCreation(), kgo.DefaultProduceTopic("topic"), kgo.ProducerBatchCompression(kgo.NoCompression()))
	id := dialRaw(t, b).ensureTopic("empty").TopicID
	long, behind := strings.Repeat("x", 30_000), kmsg.NewPtrMetadataRequest()
	for range 30 {
		behind.Topics = append(behind.Topics, kmsg.MetadataRequestTopic{Topic: &long})
	}
	for range 8 {
		r := dialRaw(t, b)
		fetch := fetchRequest("", id, 0, time.Hour)
		fetch.SetVersion(18)
		r.send(fetch)
		frame := kmsg.NewRequestFormatter().AppendRequest(nil, behind, 2)
		go func() { _, _ = r.Write(frame) }() // the last writes block for lack of request memory
	}
	ctx := testContext(t)
	for range 20 {
		must(t, good.ProduceSync(ctx, kgo.StringRecord(strings.Repeat("x", 500_000))).FirstErr())
	}
}
