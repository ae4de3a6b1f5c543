package check

import (
	"testing"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
)

// newCheckers returns the checkers of a cluster whose brokers have not started. Its time is 10 s.
func newCheckers(brokers int32) *Checkers {
	s := &view.State{Now: func() task.Instant { return task.Instant(10 * time.Second) }, Image: new(metadata.Image)}
	for id := range brokers {
		s.Brokers = append(s.Brokers, &view.Broker{ID: id + 1})
	}
	return New(&Env{State: s, Causes: excuse.New(s.Now), PollPartitions: func() {}}, false)
}

// Only a network partition between a share partition's leader and its share coordinator excuses a
// stall of the group.
func TestShareStallNeedsAPartitionFromTheCoordinator(t *testing.T) {
	c := newCheckers(3)
	c.Causes.Record(excuse.Partition, excuse.Place{Broker: 2, Peer: 1}, task.Instant(time.Second))
	for leader, want := range []time.Duration{1: time.Second, 2: 0, 3: 0} {
		id := protocol.UUID{byte(leader + 1)}
		c.Image = new(metadata.Image)
		for i, topic := range []string{"data", protocol.ShareGroupState.String()} {
			id[1] = byte(i)
			p := protocol.NewPartitionRecord()
			p.TopicId, p.PartitionId, p.Leader = id, 0, []int32{int32(leader), 2}[i]
			p.Replicas, p.Isr = []int32{p.Leader}, []int32{p.Leader}
			for _, m := range []protocol.Message{&protocol.TopicRecord{Name: topic, TopicId: id}, p} {
				if err := c.Image.Apply(protocol.Record{Message: m}, 0); err != nil {
					t.Fatal(err)
				}
			}
		}
		if got := c.Errors.shareUnavailableUntil(ledger.Partition{Topic: "data"}, "group", "key"); got != task.Instant(want) {
			t.Errorf("leader %d: excused until %v, want %v", leader, time.Duration(got), want)
		}
	}
}
