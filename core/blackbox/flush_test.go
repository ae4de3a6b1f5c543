package blackbox

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/fuzz/sample"
)

// mustSucceed sends an admin request to the first node, and fails the test on an error.
func (c *cluster) mustSucceed(m protocol.Message) {
	c.t.Helper()
	if code := c.errorOf(m); code != protocol.ErrNone {
		c.t.Fatalf("%+v: %v", m, code)
	}
}

// errorOf sends an admin request to the first node, and returns the error of its first result.
func (c *cluster) errorOf(m protocol.Message) protocol.Error {
	switch r := c.request(c.nodes[0], m).(type) {
	case *protocol.CreateTopicsResponse:
		return r.Topics[0].ErrorCode
	case *protocol.CreatePartitionsResponse:
		return r.Results[0].ErrorCode
	case *protocol.IncrementalAlterConfigsResponse:
		return r.Responses[0].ErrorCode
	case *protocol.AlterPartitionReassignmentsResponse:
		return r.Responses[0].Partitions[0].ErrorCode
	}
	return protocol.ErrUnknownServerError
}

// Under durability=replicated, all brokers lose power after five records were acknowledged. The
// config is set after the first of them, which may be a large append.
func TestFlushConfigsSurviveAPowerLoss(t *testing.T) {
	const topic, broker, produced = metadata.ResourceTopic, metadata.ResourceBroker, 5
	for _, c := range sample.Every(t, 3, []struct {
		resource    int8
		name, value string
		delay       time.Duration // between the last acknowledgement and the power loss
		want        int
	}{
		{topic, "retention.ms", "-1", 300 * time.Millisecond, 0}, // the control, which must lose records
		{topic, "flush.messages", "1", 0, produced},
		{topic, "flush.messages", "3", 0, 4},
		{topic, "flush.ms", "0", 0, produced},
		{topic, "flush.ms", "100", 300 * time.Millisecond, produced},
		{broker, "log.flush.interval.messages", "1", 0, produced},
		{broker, "log.flush.interval.ms", "100", 300 * time.Millisecond, produced},
	}) {
		t.Run(c.name+"="+c.value, func(t *testing.T) {
			fewest := produced
			for seed := range uint64(8) {
				w := newCluster(t, seed, 1+2*int(seed%2), config.Pair{Name: "durability", Value: "replicated"},
					config.Pair{Name: "large.append.bytes", Value: fmt.Sprint(seed / 2 % 2 * 4096)})
				w.awaitAllReady()
				w.mustSucceed(protocoltest.CreateTopic("t", 1, -1))
				produce := func() {
					w.wait("an acknowledgement", func() bool { return w.produce("t", strings.Repeat("x", 8000)) })
				}
				produce() // enables large appends
				w.advance(3 * time.Second)
				produce()
				w.mustSucceed(protocoltest.IncrementalAlterConfigs(c.resource, map[int8]string{topic: "t"}[c.resource], c.name, c.value))
				w.advance(100 * time.Millisecond)
				for range produced - 1 {
					produce()
				}
				w.advance(c.delay)
				for _, n := range w.nodes {
					n.crash(true)
				}
				for _, n := range w.nodes {
					n.start()
				}
				w.awaitAllReady()
				w.advance(20 * time.Second)
				fewest = min(fewest, len(w.consume("t"))-1)
			}
			if fewest < c.want || c.want == 0 && fewest == produced {
				t.Errorf("fewest surviving records of %d: got %d, want %d", produced, fewest, c.want)
			}
		})
	}
}
