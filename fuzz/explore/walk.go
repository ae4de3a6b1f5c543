package explore

import (
	"fmt"
	"runtime/debug"
	"strings"
)

// Move is one thing that may happen in a world. Its number means something to the world alone.
type Move uint32

// World is one state. It never changes: what happens makes another one.
type World[W any] interface {
	// Moves appends what may happen next.
	Moves(into []Move) []Move
	// After returns the world in which the move has happened. An error says which property is broken there.
	After(m Move) (W, error)
	// Key is the same for two worlds if nothing that can happen tells them apart.
	Key() uint64
	// Tell describes a move in this world, for a reader.
	Tell(m Move) string
}

// Result is what a walk has seen.
type Result struct {
	States int // different ones
	Moves  int // that were made
	Depth  int // moves on the longest of the shortest ways
	// Complete says that there are no other states. It is false if the walk ended early: at an error, or at the most states allowed.
	Complete bool
	// Err is the broken property, and Story is how it came to that, move by move.
	Err   error
	Trace []string
}

// String sums the walk up.
func (r Result) String() string {
	text := fmt.Sprintf("%d states, %d moves, %d deep", r.States, r.Moves, r.Depth)
	if !r.Complete {
		text += ", not the whole world"
	}
	if r.Err != nil {
		text += "\n" + strings.Join(r.Trace, "\n") + "\n" + r.Err.Error()
	}
	return text
}

// step is how a state was reached first.
type step struct {
	from int32
	move Move
}

// Walk visits the states that can be reached from a world, at most so many, and ends at the first error.
func Walk[W World[W]](start W, limit int) (r Result) {
	defer debug.SetGCPercent(debug.SetGCPercent(400)) // a walk makes little garbage beside what it keeps
	seen := map[uint64]struct{}{start.Key(): {}}
	steps := []step{{from: -1}}
	var moves []Move
	for level, first := []W{start}, 0; len(level) > 0; r.Depth++ {
		var next []W
		for i, w := range level {
			level[i] = *new(W) // what was visited is not needed any more
			moves = w.Moves(moves[:0])
			for _, m := range moves {
				r.Moves++
				after, err := w.After(m)
				if err != nil {
					r.States, r.Err = len(steps), err
					r.Trace = describePath(start, append(pathTo(steps, first+i), m))
					return r
				}
				key := after.Key()
				if _, known := seen[key]; known {
					continue
				}
				if len(steps) == limit {
					r.States = limit
					return r
				}
				seen[key] = struct{}{}
				steps = append(steps, step{int32(first + i), m})
				next = append(next, after)
			}
		}
		first += len(level)
		level = next
	}
	r.States, r.Complete = len(steps), true
	return r
}

// pathTo returns the moves that lead to a state.
func pathTo(steps []step, state int) []Move {
	if steps[state].from < 0 {
		return nil
	}
	return append(pathTo(steps, int(steps[state].from)), steps[state].move)
}

// describePath makes the moves once more, and describes each in the world where it happened.
func describePath[W World[W]](w W, moves []Move) (trace []string) {
	for _, m := range moves {
		trace = append(trace, w.Tell(m))
		after, err := w.After(m)
		if err != nil {
			return trace
		}
		w = after
	}
	return trace
}
