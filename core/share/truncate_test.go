package share

import (
	"errors"
	"fmt"
	"testing"

	"barnabas/core/protocol"
)

func TestTruncatedStateReplacesTheStoredOneOnce(t *testing.T) {
	s := newFakeHost(t)
	want := func(state string) {
		t.Helper()
		if got, err := s.read(orders, -1); err != nil || fmt.Sprint(got) != state {
			t.Fatalf("state: got %v (%v), want %s", got, err, state)
		}
	}
	write := func(w State, leaderEpoch int32) error {
		w.LeaderEpoch = leaderEpoch
		return s.write(orders, w)
	}
	stored := State{Epoch: 1, Start: 20, Batches: []StateBatch{{25, 39, Acknowledged, 1}, {50, 79, Acknowledged, 1}}}
	err := errors.Join(s.initialize(orders, 1, 0), write(stored, 0), write(stored.Truncated(30), 1))
	s.reload()
	want("{1 1 20 5 [{25 29 2 1}]}")

	err = errors.Join(err, write(stored.Truncated(10), 2))
	want("{1 2 10 0 []}")

	err = errors.Join(err, write(State{Epoch: 1, Start: 15}, 2), write(stored.Truncated(10), 2)) // a late retry
	want("{1 2 15 0 []}")

	if err = errors.Join(err, s.initialize(orders, 2, 0)); err != nil {
		t.Fatal(err)
	}
	if err := write(stored.Truncated(30), 3); !errors.Is(err, protocol.ErrFencedStateEpoch) {
		t.Errorf("truncation after a reset: got %v, want FENCED_STATE_EPOCH", err)
	}
}

// A truncated state that takes several requests keeps the acknowledgements in all of them.
func TestTruncatedStateIsWrittenInParts(t *testing.T) {
	s := newFakeHost(t)
	stored := State{Epoch: 1, Start: 20, Batches: []StateBatch{
		{21, 22, Acknowledged, 1}, {24, 25, Acknowledged, 1}, {27, 39, Acknowledged, 1},
	}}
	err := errors.Join(s.initialize(orders, 1, 0), s.write(orders, stored))
	rest := stored.Truncated(30)
	rest.LeaderEpoch = 1
	for len(rest.Batches) > 0 {
		var part State
		part, rest = rest.Split(1)
		err = errors.Join(err, s.write(orders, part))
	}
	const want = "{1 1 20 7 [{21 22 2 1} {24 25 2 1} {27 29 2 1}]}"
	got, readErr := s.read(orders, -1)
	if err = errors.Join(err, readErr); err != nil || fmt.Sprint(got) != want {
		t.Errorf("state: got %v (%v), want %s", got, err, want)
	}
}
