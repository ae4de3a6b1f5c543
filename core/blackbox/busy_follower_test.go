package blackbox

import (
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/record"
	"barnabas/core/replica"
)

// The first transactional batch in a data directory gets ErrBusy until a checkpoint is written. A
// follower fetches again as soon as the checkpoint is done, even while its other partitions are
// idle.
func TestBusyFollowerDoesNotWaitForTheBackoff(t *testing.T) {
	c := newCluster(t, 1, 3, config.Pair{Name: "replica.fetch.backoff.ms", Value: "3000"},
		config.Pair{Name: "replica.fetch.wait.max.ms", Value: "2000"}, config.Pair{Name: "replica.lag.time.max.ms", Value: "30000"})
	c.awaitAllReady()
	for _, topic := range []string{"t", "idle-1", "idle-2", "idle-3"} {
		c.createTopic(topic, c.nodes[0])
	}
	c.advance(10 * time.Second)
	leader := c.leader("t")
	p := leader.broker.Replicas().Find(leader.partition("t").TopicID, 0)
	batch := record.AppendMarker(nil, record.Marker{}, 1, 0, 0)
	h, err := record.ParseHeader(batch)
	if err != nil {
		t.Fatal(err)
	}
	c.wait("the leader appends the marker", func() bool {
		if p.Log.End() == 0 {
			leader.machine.Do(func() { _, _ = p.Append(batch, h, replica.AcksAll) }) // ErrBusy at first
		}
		return p.Log.End() > 0
	})
	c.advance(500 * time.Millisecond)
	if got := p.HighWatermark(); got != p.Log.End() {
		t.Errorf("high watermark: got %d, want %d", got, p.Log.End())
	}
}
