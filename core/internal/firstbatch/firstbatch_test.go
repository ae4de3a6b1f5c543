package firstbatch

import (
	"math"
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
)

func TestRejectionsAreBoundedInTimeAndNumber(t *testing.T) {
	var r Rejections
	key := func(partition int32) Key { return NewKey("orders", protocol.UUID{}, partition, 7, 0) }
	now := task.Instant(1)
	for partition := range int32(maxBatches + 1) {
		r.Add(key(partition), 0, now)
		r.Add(key(partition), 5, now)
	}
	if sequence, isAwaited := r.Awaited(key(0), 0); !isAwaited || sequence != 0 || len(r.byKey) != maxBatches {
		t.Fatalf("got sequence %d, awaited %t and %d entries", sequence, isAwaited, len(r.byKey))
	}
	if _, isAwaited := r.Awaited(key(0), now); isAwaited {
		t.Error("an old rejection is still awaited")
	}
	r.Add(key(maxBatches), 0, now.Add(MaxAge+1))
	if r.Settle(key(maxBatches), 5); len(r.byKey) != 1 {
		t.Errorf("entries after MaxAge: got %d, want 1", len(r.byKey))
	}
	if r.Settle(key(maxBatches), 0); !r.IsEmpty() {
		t.Error("a settled batch is still awaited")
	}
}

// The client never retries, and its sequence numbers wrap around.
func TestPipelinedSuccessorsAreBounded(t *testing.T) {
	var r Rejections
	key, sequence := NewKey("orders", protocol.UUID{}, 0, 7, 0), int32(math.MaxInt32-2)
	for i := range maxSuccessors + 1 {
		r.Add(key, sequence, task.Instant(1))
		sequence = record.AddSequence(sequence, 1)
		if got, want := r.IsPipelined(key, sequence), i < maxSuccessors; got != want {
			t.Fatalf("successor %d is pipelined: got %t, want %t", i+1, got, want)
		}
	}
}
