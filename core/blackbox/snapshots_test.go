package blackbox

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// A broker that was down while topics were created and deleted, and whose controllers have since
// trimmed the metadata log, catches up from a snapshot. It ends up with exactly the current topics.
func TestABrokerThatWasAwayForLongTakesASnapshot(t *testing.T) {
	for seed := range uint64(4) {
		c := newCluster(t, seed, 3, config.Pair{Name: "metadata.log.max.record.bytes.between.snapshots", Value: "3000"})
		c.awaitAllReady()
		c.createTopic("stays", c.nodes[0])
		c.createTopic("goes", c.nodes[0])
		if !c.produce("stays", "first") {
			t.Fatal("produce failed")
		}
		absent := c.nodes[seed%3]
		absent.crash(seed%2 == 0)
		at := c.nodes[(seed+1)%3]
		c.wait("the crashed broker leaves the ISR", func() bool { return !at.partition("stays").IsInISR(absent.id) })
		if !c.produce("stays", "second") {
			t.Fatal("produce failed with one broker down")
		}
		for i := range 30 {
			m := protocoltest.CreateTopic(fmt.Sprint("new", i), 3, 2)
			if response, _ := c.request(at, m).(*protocol.CreateTopicsResponse); response == nil || response.Topics[0].ErrorCode != protocol.ErrNone {
				t.Fatalf("%+v", response)
			}
		}
		m := protocoltest.DeleteTopic("goes", 0)
		if response, _ := c.request(at, m).(*protocol.DeleteTopicsResponse); response == nil || response.Responses[0].ErrorCode != protocol.ErrNone {
			t.Fatalf("%+v", response)
		}
		c.advance(time.Second)
		absent.start()
		c.awaitAllReady()
		c.wait("all replicas are in sync again", func() bool { return len(absent.partition("stays").ISR) == 3 })
		if image := absent.broker.Image(); image.Topics.Len() != 31 || absent.partition("goes") != nil {
			t.Errorf("seed %d: got %d topics", seed, image.Topics.Len())
		}
		if !slices.ContainsFunc(absent.logs, func(line string) bool { return strings.Contains(line, "fetching a metadata snapshot") }) {
			t.Errorf("seed %d: the broker loaded no snapshot: %q", seed, absent.logs)
		}
		if got := c.consume("stays"); !slices.Equal(got, []string{"first", "second"}) {
			t.Errorf("seed %d: got records %q", seed, got)
		}
		for _, n := range c.nodes {
			if len(n.failures) > 0 {
				t.Errorf("seed %d: broker %d failed: %q", seed, n.id, n.failures)
			}
		}
	}
}
