package clientstate

import (
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/task"
)

const (
	limit   = 1600
	offsets = "__consumer_offsets"
)

// newBudget returns a budget whose clock advances by a sample interval at each reading.
func newBudget() *Budget {
	var now task.Instant
	return New(Options{
		Limit: func() int64 { return limit }, OnReject: func(error) {},
		Now: func() task.Instant { now = now.Add(sampleInterval); return now },
	})
}

func fill(t *testing.T, admit func(Kind) error, kind Kind, used *int64, want int64) {
	t.Helper()
	for *used <= want && admit(kind) == nil {
		*used++
	}
	if *used != want {
		t.Fatalf("bytes of %v: got %d, want %d", kind, *used, want)
	}
}

// lead loads a partition of __consumer_offsets with the size that bytes points to.
func lead(b *Budget, partition, epoch int32, bytes *int64) (resign func()) {
	view := b.ForPartition(offsets, partition, epoch)
	resign = view.Register(Groups, func() int64 { return *bytes })
	view.Loaded()
	return resign
}

func TestReserves(t *testing.T) {
	const reserve, growth = limit / reserveDivisor, limit / growthDivisor
	var groups, producers int64
	b := newBudget()
	b.Register(Producers, func() int64 { return producers })
	b.SetHosted(offsets, 0, true)
	resign := lead(b, 0, 1, &groups)
	fill(t, b.Admit, Groups, &groups, limit)
	fill(t, b.Admit, Producers, &producers, reserve)
	fill(t, b.AdmitGrowth, Producers, &producers, reserve+growth)
	fill(t, b.AdmitGrowth, Groups, &groups, limit+growth)

	resign()
	lead(b, 0, 2, &groups)
	fill(t, b.AdmitGrowth, Groups, &groups, limit+growth) // a leader change gives no more room

	stored := int64(2 * limit) // as from a release that counted only the partitions that it led
	lead(b, 1, 1, &stored)
	fill(t, b.Admit, Groups, &stored, 2*limit)
	fill(t, b.AdmitGrowth, Groups, &stored, 2*limit+growth)

	// Once there was room, growth is counted from the next time that the budget is full.
	groups, stored = 0, 0
	fill(t, func(k Kind) error {
		if b.HasRoom(k) {
			return nil
		}
		return b.AdmitGrowth(k)
	}, Producers, &producers, limit+growth)
}

func TestSessionsHaveTheirOwnPart(t *testing.T) {
	const part = limit / sessionsDivisor
	var groups, shareSessions int64
	b := newBudget()
	b.Register(FetchSessions, func() int64 { return b.CacheBytes() })
	b.Register(ShareSessions, func() int64 { return shareSessions })
	lead(b, 0, 1, &groups)
	fill(t, b.Admit, Groups, &groups, limit)
	fill(t, b.Admit, ShareSessions, &shareSessions, part)
	if got := b.Usage().Bytes; got != limit+part {
		t.Errorf("bytes: got %d, want %d", got, limit+part)
	}
	groups = limit / 2
	fill(t, b.Admit, ShareSessions, &shareSessions, part+limit/2)
	fill(t, b.Admit, Groups, &groups, limit/2)
}

func TestFollowerCountsTheNewestSizeOfItsReplicas(t *testing.T) {
	leader, follower, bytes := newBudget(), newBudget(), int64(100)
	expect := func(when string, want int64) {
		t.Helper()
		if got := follower.Usage().Bytes; got != want {
			t.Errorf("bytes %s: got %d, want %d", when, got, want)
		}
	}
	lead(leader, 0, 1, &bytes)
	first, version := leader.SizesSince(0)
	follower.RecordSizes(first)
	expect("without a replica", 0)
	follower.SetHosted(offsets, 0, true)
	expect("with a new replica", 100)
	if again, _ := leader.SizesSince(version); len(again) > 0 {
		t.Errorf("an unchanged size is sent again: %v", again)
	}

	view, loaded := follower.ForPartition(offsets, 0, 2), int64(10)
	resign := view.Register(Groups, func() int64 { return loaded })
	expect("while it loads", 100)
	if sizes, _ := follower.SizesSince(0); len(sizes) > 0 {
		t.Errorf("a partial size is sent: %v", sizes)
	}
	view.Loaded()
	loaded = 70
	resign()
	follower.RecordSizes(first)
	expect("after a deposed leader's report", 70)
	follower.RecordSizes([]protocol.FetchCoordinatorSize{{LeaderEpoch: 3, Bytes: 30}})
	expect("after the next leader's report", 30)
	follower.SetHosted(offsets, 0, false)
	expect("after a reassignment", 0)
}
