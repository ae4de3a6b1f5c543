package offsets

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"barnabas/core/record"
	_ "barnabas/fuzz/seeded"
)

// transition is a method, the offset that it sets, and the arguments that it must accept.
type transition struct {
	apply     func(record.Offset)
	result    func() record.Offset
	low, high record.Offset
}

const maxOffset = 12

func transitions(o *Offsets) []transition {
	return []transition{
		{o.Append, o.End, o.end, maxOffset},
		{o.MarkWritten, o.FileEnd, o.fileEnd, o.end},
		{o.MarkSynced, o.SyncedEnd, o.syncedEnd, o.fileEnd},
		{o.Evict, o.LocalStart, o.localStart, o.end},
		{o.AdvanceStart, o.LogStart, o.logStart, o.end},
		{o.RestartFiles, o.SyncedEnd, 0, o.end},
		{o.Truncate, o.End, o.localStart, o.end},
		{o.Reset, o.DurableEnd, 0, maxOffset},
		{func(to record.Offset) { o.AttachRemote(to, to) }, o.LogStart, 0, o.localStart},
		{func(to record.Offset) { o.MarkDurable(0, to) }, nil, 0, o.end},
	}
}

func drawTransition(t *rapid.T, o *Offsets) (transition, record.Offset) {
	all := transitions(o)
	return all[rapid.IntRange(0, len(all)-1).Draw(t, "transition")], record.Offset(rapid.IntRange(0, maxOffset).Draw(t, "offset"))
}

func panics(f func()) (did bool) {
	defer func() { did = recover() != nil }()
	f()
	return false
}

func TestAnOpenLogAcceptsExactlyTheLegalTransitions(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var o Offsets
		_ = o.Open(new("orders-0"))
		for range 60 {
			x, to := drawTransition(t, &o)
			before := o
			failed := panics(func() { x.apply(to) })
			switch isLegal := x.low <= to && to <= x.high; {
			case failed == isLegal:
				t.Fatalf("from %+v: legal %v, failed %v", before, isLegal, failed)
			case failed:
				o = before
			case x.result != nil && x.result() != to:
				t.Fatalf("from %+v: got offset %d, want %d", before, x.result(), to)
			}
		}
	})
}

func TestRecoveryGetsAnErrorInsteadOfAPanic(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var o Offsets
		for range 4 {
			x, to := drawTransition(t, &o)
			x.apply(to)
		}
		isOrdered := slices.IsSorted([]record.Offset{o.logStart, o.localStart, o.end}) &&
			slices.IsSorted([]record.Offset{o.syncedEnd, o.fileEnd, o.end})
		if err := o.Open(new("orders-0")); (err == nil) != isOrdered {
			t.Fatalf("%+v: got %v", o, err)
		}
	})
}
