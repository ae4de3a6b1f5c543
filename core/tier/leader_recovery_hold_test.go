package tier

import (
	"strings"
	"testing"
	"time"

	"barnabas/core/internal/history"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
)

func (b *testBroker) setStoreHold(isHeld bool) {
	b.apply(&protocol.ConfigRecord{
		ResourceType: metadata.ResourceBroker, ResourceName: history.Broker, Name: string(history.StoreHold),
		Value: protocol.NullString{Value: "1", Valid: isHeld},
	})
}

// newRecoveredBroker starts a broker whose store is held. The store ends at offset 20, and has given up
// the offsets below trim. The log has the store's first 4 records, and then own records of its own.
func newRecoveredBroker(t *testing.T, own int, trim record.Offset) *testBroker {
	b := newStaleBroker(t, 2, func(b *testBroker) {
		for range own {
			b.produce(1)
		}
		b.advance(2 * time.Second) // the high watermark is stored
	})
	if trim > 0 {
		b.Store.Write(testPrefix(0)+StartMarker{trim, record.LeaderEpoch(b.epoch)}.Name(), nil)
	}
	b.setStoreHold(true)
	b.start()
	return b
}

func TestHeldStoreExtendsALogThatItContinues(t *testing.T) {
	for _, trim := range []record.Offset{0, 3} {
		newRecoveredBroker(t, 0, trim).wantLeaderAt(20, false)
	}
}

func TestHeldStoreReplacesCommittedRecordsOnlyWithConsent(t *testing.T) {
	for name, test := range map[string]struct {
		own  int
		trim record.Offset
	}{
		"other records":         {2, 0},
		"local records deleted": {0, 4},
		"all records deleted":   {0, 20},
	} {
		ownEnd := record.Offset(4 + test.own)
		newWaitingBroker := func(t *testing.T) *testBroker {
			b := newRecoveredBroker(t, test.own, test.trim)
			localStart := b.log().LocalStart()
			b.advance(time.Minute)
			b.wantStarts(0, localStart)
			if l := b.log(); l.Start() != 0 || l.End() != ownEnd {
				t.Fatalf("offsets: got %d to %d, want 0 to %d", l.Start(), l.End(), ownEnd)
			}
			if err := b.partition(0).Recovery().Failure(); !strings.Contains(err.Error(), "--take-over-store") {
				t.Errorf("got %q, want a way out", err)
			}
			return b
		}
		t.Run(name+"/accept-loss", func(t *testing.T) {
			b := newWaitingBroker(t)
			b.run(func(*task.Task) { b.partition(0).AcceptLoss(b.partition(0).PendingLosses()[0]) })
			b.wantLeaderAt(ownEnd, false)
		})
		t.Run(name+"/takeover", func(t *testing.T) {
			b := newWaitingBroker(t)
			b.setStoreHold(false)
			if losses := b.partition(0).PendingLosses(); len(losses) > 0 {
				t.Errorf("pending losses after the takeover: got %v, want none", losses)
			}
			b.wantLeaderAt(20, test.own > 0)
		})
	}
}
