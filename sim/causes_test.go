package sim

import (
	"io"
	"testing"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/sim/internal/excuse"
	"barnabas/sim/plan"
)

func TestOnlyProgressAndSuspicionChecksTakeExcuses(t *testing.T) {
	for check := range excuse.NumChecks {
		if class := (&CheckCount{Check: check.String()}).Class(); class != Progress && class != Suspicion {
			t.Errorf("check %d (%s) has class %q", check, check, class)
		}
	}
	s := newSimulation(&plan.Plan{}, Options{})
	s.causes.CountExcuse("LostWrite", excuse.Down)
	defer func() {
		if recover() == nil {
			t.Error("an excuse for a safety invariant did not fail the simulator")
		}
	}()
	s.checkCounts()
}

// A full disk excuses controller errors while it lasts, but not for the whole run.
func TestPlannedFaultIsNoExcuseBeforeOrLongAfter(t *testing.T) {
	p := Draw(Options{Seed: 1, Virtual: time.Minute, Profile: "calm", Brokers: 1})
	p.Clients, p.Faults = nil, []plan.Fault{{ID: 1, At: 5 * time.Second, Kind: plan.Full, Broker: 1, For: time.Second, Number: 1 << 30}}
	s := newSimulation(p, Options{})
	s.build()
	defer s.kernel.End()
	for _, c := range []struct {
		at      time.Duration
		excused bool
	}{{4 * time.Second, false}, {5500 * time.Millisecond, true}, {20 * time.Second, false}} {
		s.runUntil(instant(c.at))
		reason := s.unjustifiedControllerError(s.addressOf(s.brokers[0]), protocol.ErrNotController, s.kernel.Now())
		if (reason == "") != c.excused {
			t.Errorf("at %v: got reason %q, want excused: %t", c.at, reason, c.excused)
		}
	}
}

// A delay excuses the close of a connection that was open at the time, but not of a later one.
func TestCloseNeedsACauseDuringTheConnection(t *testing.T) {
	p := Draw(Options{Seed: 1, Virtual: time.Minute, Profile: "calm", Brokers: 1})
	p.Clients, p.Faults = nil, []plan.Fault{{ID: 1, At: 2 * time.Second, Kind: plan.Pause, Broker: 1, For: time.Second}}
	s := newSimulation(p, Options{})
	s.build()
	defer s.kernel.End()
	s.runUntil(instant(5 * time.Second))
	for want, dialedAt := range []time.Duration{time.Second, 4 * time.Second} {
		c := checkedConn{sim: s, broker: s.brokers[0], dialedAt: instant(dialedAt), incarnation: 1, lastResponseAt: s.kernel.Now()}
		if c.checkClose(io.EOF); len(s.result.Violations) != want {
			t.Errorf("dialed at %v: got violations %v, want %d", dialedAt, s.result.Violations, want)
		}
	}
}

// Only a network partition between a share partition's leader and its share coordinator excuses a
// stall of the group.
func TestShareStallNeedsAPartitionFromTheCoordinator(t *testing.T) {
	s := newSimulation(&plan.Plan{}, Options{})
	s.cluster = &cluster{sim: s}
	state := protocol.NewPartitionRecord()
	state.TopicId, state.PartitionId, state.Leader = protocol.UUID{1}, 0, 2
	state.Replicas, state.Isr = []int32{2}, []int32{2}
	topic := &protocol.TopicRecord{Name: coordinatorTopic(shareCoordinator), TopicId: state.TopicId}
	for _, m := range []protocol.Message{topic, state} {
		if err := s.cluster.image.Apply(protocol.Record{Message: m}, 0); err != nil {
			t.Fatal(err)
		}
	}
	s.causes.Record(excuse.Partition, excuse.Place{Broker: 2, Peer: 1}, instant(time.Second))
	for leader, want := range []time.Duration{1: time.Second, 2: 0, 3: 0} {
		if got := s.shareStatePartitionedUntil(&metadata.Partition{Leader: int32(leader)}, "key"); got != instant(want) {
			t.Errorf("leader %d: excused until %v, want %v", leader, time.Duration(got), want)
		}
	}
}
