package tier

import (
	"slices"
	"testing"
	"time"

	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/simstore"
)

// newStaleBroker returns a broker whose disk has returned to its first 4 records, after it had
// uploaded that many objects of 8 records. diverge may change that disk's log before it is saved.
func newStaleBroker(t *testing.T, objects int, diverge func(*testBroker)) *testBroker {
	b := newTestBroker(t, 1)
	b.produce(4)
	common := b.Disk.Snapshot()
	diverge(b)
	stale := b.Disk.Snapshot()
	b.Crash(false)
	b.Disk.Restore(common)
	b.start()
	b.produce(8*objects + 1)
	b.advance(time.Minute)
	b.Crash(false)
	b.Disk.Restore(stale)
	b.image.Partition(testTopicID, 0).Recovering = true
	return b
}

func (b *testBroker) wantLeaderAt(end record.Offset, setsAside bool) {
	b.t.Helper()
	b.advance(10 * time.Second)
	if !b.partition(0).IsLeader() || b.log().End() != end {
		b.t.Errorf("leader: %t; log end offset: got %d, want %d", b.partition(0).IsLeader(), b.log().End(), end)
	}
	if items := b.replicas.Directory().Quarantined(); len(items) > 0 != setsAside {
		b.t.Errorf("set aside: got %v, want any: %t", items, setsAside)
	}
}

func TestRecoveringLeaderContinuesAtTheEndOfTheStore(t *testing.T) {
	const none, objects = -1, 12
	const end = 4 + 8*objects
	for name, test := range map[string]struct {
		tail      int // records that only the stale log has
		lost      int // the index of a missing object
		want      record.Offset
		setsAside bool
	}{
		"prefix":                       {0, none, end, false},
		"diverged tail":                {2, none, end, true},
		"lost object of local records": {0, 0, end, true},
		"lost older object":            {0, 2, end, false},
		"interrupted upload":           {0, objects - 1, end - 16, false},
	} {
		t.Run(name, func(t *testing.T) {
			b := newStaleBroker(t, objects, func(b *testBroker) {
				for range test.tail {
					b.produce(1)
				}
			})
			if stored, _ := b.stored(0); test.lost != none {
				b.Store.Remove(testPrefix(0) + stored[test.lost].Name())
			}
			b.start()
			b.wantLeaderAt(test.want, test.setsAside)
			b.restart() // before the mark is cleared
			b.wantLeaderAt(test.want, test.setsAside)
		})
	}
}

func TestRecoveringLeaderWaitsUntilTheLossIsAccepted(t *testing.T) {
	for name, fail := range map[string]func(*testBroker){
		"store down":     func(b *testBroker) { b.Store.Intercept = func(r *simstore.Request) { r.Effect = simstore.Down } },
		"unknown writer": func(b *testBroker) { b.storeWriter(1, 9) },
		"corrupt object": func(b *testBroker) { b.Store.Intercept = func(r *simstore.Request) { r.Effect = simstore.FlipBit } },
	} {
		t.Run(name, func(t *testing.T) {
			b := newStaleBroker(t, 2, func(*testBroker) {})
			before, _ := b.stored(0)
			fail(b)
			b.start()
			b.advance(time.Hour)
			p := b.partition(0)
			losses := p.PendingLosses()
			if p.IsLeader() || len(losses) != 1 || losses[0].Base != 4 {
				t.Fatalf("leader: %t; pending losses: got %v, want one from offset 4", p.IsLeader(), losses)
			}
			b.run(func(*task.Task) { p.AcceptLoss(losses[0]) })
			b.Store.Intercept = nil
			b.wantLeaderAt(4, false)
			if after, _ := b.stored(0); !slices.Equal(before, after) {
				t.Errorf("objects: got %v, want %v", after, before)
			}
		})
	}
}
