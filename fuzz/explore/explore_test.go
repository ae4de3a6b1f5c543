package explore

import (
	"errors"
	"fmt"
	"testing"
)

// ballGame is three nodes that pass a ball. The holder may put it down.
type ballGame struct {
	Ball  int32
	Down  bool
	moves int // not part of the key
}

func (h *ballGame) Moves(into []Move) []Move {
	if h.Down {
		return into
	}
	return append(into, A, B, C, 0)
}

func (h *ballGame) After(m Move) (*ballGame, error) {
	after := *h
	after.moves++
	if m == 0 {
		after.Down = true
	} else {
		after.Ball = int32(m)
	}
	if after.Down && h.moves > 1 {
		return nil, errors.New("nobody has the ball")
	}
	return &after, nil
}

func (h *ballGame) Key() uint64 {
	return Key(FingerprintOf(&struct {
		Ball int32
		Down bool
	}{h.Ball, h.Down}))
}

func (h *ballGame) Tell(m Move) string { return fmt.Sprintf("%d from %d", m, h.Ball) }

// States that differ only in which symmetric node has the ball are visited once.
func TestWalkVisitsEqualStatesOnce(t *testing.T) {
	if r := Walk(&ballGame{Ball: A}, 100); r.States != 2 || !r.Complete || r.Err != nil || r.Moves != 4 {
		t.Errorf("expected a ball that is held, and one that is down: %v", r)
	}
	if r := Walk(&ballGame{Ball: A}, 1); r.Complete {
		t.Errorf("expected no more than one state: %v", r)
	}
}

func TestWalkReturnsTheTraceOfAnError(t *testing.T) {
	r := Walk(&ballGame{Ball: A, moves: 2}, 100)
	if r.Err == nil || r.Complete || len(r.Trace) != 1 || r.Trace[0] != "0 from 101" {
		t.Errorf("expected the ball to be put down: %v", r)
	}
}

// allKinds has a field of every supported kind.
type allKinds struct {
	Owner  int32
	Set    []struct{ Node, End int32 }
	List   []int16
	Next   *int32
	hidden fmt.Stringer
}

func TestPrintsFollowTheNames(t *testing.T) {
	a, b, c := int32(A), int32(B), int32(C)
	pair := func(a, b int32) []struct{ Node, End int32 } { return []struct{ Node, End int32 }{{a, 1}, {b, 2}} }
	one := allKinds{Owner: A, Set: pair(B, C), List: []int16{1, 2}, Next: &c, hidden: nil}
	for _, row := range []struct {
		name  string
		other allKinds
		equal bool
	}{
		{"other names", allKinds{Owner: B, Set: pair(C, A), List: []int16{1, 2}, Next: &a}, true},
		{"the set in another order", allKinds{Owner: A, Set: []struct{ Node, End int32 }{{C, 2}, {B, 1}}, List: []int16{1, 2}, Next: &c}, true},
		{"the list in another order", allKinds{Owner: A, Set: pair(B, C), List: []int16{2, 1}, Next: &c}, false},
		{"other roles", allKinds{Owner: A, Set: pair(B, C), List: []int16{1, 2}, Next: &b}, false},
		{"one less", allKinds{Owner: A, Set: pair(B, C), List: []int16{1, 2}}, false},
	} {
		if equal := Key(FingerprintOf(&one)) == Key(FingerprintOf(&row.other)); equal != row.equal {
			t.Errorf("%s: equal is %t", row.name, equal)
		}
	}
}

func TestCopiesShareNoSlices(t *testing.T) {
	one := allKinds{List: []int16{1, 2}}
	other := Copy(&one)
	other.List[0] = 3
	if one.List[0] != 1 || other.List[1] != 2 || other.Set != nil {
		t.Errorf("%v, and its copy %v", one, other)
	}
}
