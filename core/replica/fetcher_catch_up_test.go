package replica

import (
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/record"
)

// backlogRow returns a response that leaves the follower far behind.
func backlogRow(records []byte) protocol.FetchPartitionData {
	row := protocol.NewFetchPartitionData()
	row.HighWatermark, row.EpochStartOffset, row.Records.Bytes = 1000, 0, records
	return row
}

func TestAPartitionThatIsBehindWaitsForItsTurn(t *testing.T) {
	machine, p := newFollower(t)
	machine.Do(func() {
		f := p.fetchState.fetcher
		p.manager.options.PartitionBytesMax, p.manager.options.FetchBytesMax = 1<<20, 10<<20
		p.fetchState.comparedOn = f.connection
		respond(p, backlogRow(nil), 1)
		for _, c := range []struct {
			used int
			want catchUpPhase
		}{{8 << 20, awaitsTurn}, {4 << 20, hasTurn}} {
			f.queueDirty()
			f.startTurns(c.used)
			request := f.newRequest()
			f.addSessionChanges(request)
			if got := p.fetchState.catchUp.phase; got != c.want || p.fetchState.inSession != (c.want == hasTurn) {
				t.Errorf("beside %d bytes: got phase %d, in the session: %t, want phase %d", c.used, got, p.fetchState.inSession, c.want)
			}
		}
	})
}

func TestTheEpochIsStoredAfterABackgroundAppend(t *testing.T) {
	machine, p := newFollower(t)
	machine.Do(func() {
		p.fetchState.comparedOn = p.fetchState.fetcher.connection
		if respond(p, backlogRow(record.Empty(1, 2, 0)), 1); p.Log.End() != 2 || p.Log.CaughtUpEpoch() != 0 {
			t.Errorf("log end and caught-up epoch: got %d and %d, want 2 and 0", p.Log.End(), p.Log.CaughtUpEpoch())
		}
	})
	machine.Kernel.Run(machine.Kernel.Now().Add(time.Second))
	if got := p.Log.DurableCaughtUpEpoch(); got != p.epoch {
		t.Errorf("durable caught-up epoch: got %d, want %d", got, p.epoch)
	}
}

func TestAThrottledBackgroundAppendHoldsUpNoRequest(t *testing.T) {
	machine, p := newFollower(t)
	machine.Do(func() {
		f := p.fetchState.fetcher
		p.fetchState.comparedOn, p.throttle.asFollower = f.connection, true
		p.manager.followerQuota.availableAt = p.manager.after(time.Hour)
		if respond(p, backlogRow(record.Empty(1, 2, 0)), 1); len(f.delayed) != 1 {
			t.Fatalf("throttled partitions: got %d, want 1", len(f.delayed))
		}
		f.delayed[0].until = 0
		f.resumeDelayed()
		f.rotateCatchUp()
		if _, isDurable := f.buildRequest(); !isDurable {
			t.Error("the next request waits for the append")
		}
	})
}
