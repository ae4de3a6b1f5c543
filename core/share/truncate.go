package share

import (
	"fmt"
	"math"

	"barnabas/core/protocol"
	"barnabas/core/record"
)

// ReplaceState is the value of State.CompleteCount in a write that replaces the stored state
// instead of being merged into it. This is the only way to lower the start offset. A coordinator
// that does not know the value treats it as "unknown" and merges the write, which changes nothing.
const ReplaceState = -2

// End returns the first offset that the state does not cover.
func (s *State) End() record.Offset {
	if n := len(s.Batches); n > 0 {
		return max(s.Start, s.Batches[n-1].Last+1)
	}
	return s.Start
}

// Truncated returns the write that removes all offsets from end on from the state.
func (s *State) Truncated(end record.Offset) State {
	t := State{Epoch: s.Epoch, Start: min(s.Start, end), CompleteCount: ReplaceState}
	for _, b := range s.Batches {
		if b.First < end {
			b.Last = min(b.Last, end-1)
			t.Batches = append(t.Batches, b)
		}
	}
	return t
}

// Split divides a write into one of at most n batches, and one of the remaining batches that must
// follow it. A replacement applies once, so only the first part replaces and the second is merged.
func (s *State) Split(n int) (first, rest State) {
	n = min(n, len(s.Batches))
	first, rest = *s, *s
	first.Batches, rest.Batches = s.Batches[:n], s.Batches[n:]
	if s.CompleteCount == ReplaceState {
		rest.CompleteCount = s.countComplete()
	}
	return first, rest
}

// countComplete returns the number of records in the batches whose delivery is complete.
func (s *State) countComplete() int32 {
	done := record.Offset(0)
	for _, b := range s.Batches {
		if b.State.isTerminal() {
			done += b.Last - b.First + 1
		}
	}
	return int32(min(done, math.MaxInt32))
}

// replace stores a truncated state together with its leader epoch, in one record. It applies once
// per leader epoch, so a retry that arrives late undoes no acknowledgement.
func (s *Coordinator) replace(k *stateEntry, with *State, reply func(error)) {
	if with.Epoch != k.Epoch {
		reply(fmt.Errorf("%w: the current state epoch is %d", protocol.ErrFencedStateEpoch, k.Epoch))
		return
	}
	if with.LeaderEpoch > k.LeaderEpoch {
		k.LeaderEpoch, k.Start, k.Batches = with.LeaderEpoch, with.Start, mergeBatches(nil, with.Batches, with.Start)
		k.CompleteCount = k.countComplete()
		s.writeSnapshot(k)
	}
	s.host.Respond(reply)
}
