package blackbox

import (
	"errors"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

func TestDecisionsWaitForJournalSpaceUntilTheCommitTimeout(t *testing.T) {
	n := &node{t: t, machine: simworld.New(env.NewRandom(3, 4)).Add(simdisk.Plain(simdisk.Ordered))}
	n.start()
	s, err := n.coordinator.Find(0)
	if err != nil {
		t.Fatal(err)
	}
	n.machine.Disk.SlowDown(n.machine.Kernel.Now().Add(time.Hour), 1_000_000)
	submitted, decided, rejected := 0, 0, 0
	value := make([]byte, 16_000)
	n.machine.Do(func() {
		for ; submitted < decided+3; submitted++ {
			s.Decide(len(value), func() { decided++; s.Append(nil, value) }, func(err error) {
				if rejected++; !errors.Is(err, protocol.ErrCoordinatorNotAvailable) {
					t.Errorf("got %v, want COORDINATOR_NOT_AVAILABLE", err)
				}
			})
		}
	})
	for _, want := range []int{0, 3} {
		if n.advance(900 * time.Millisecond); rejected != want {
			t.Fatalf("rejected decisions: got %d, want %d", rejected, want)
		}
	}
}
