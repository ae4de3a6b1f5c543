package explore

import (
	"fmt"
	"runtime/debug"
	"strings"
)

// Move is an event in a model. Only the model interprets its value.
type Move uint32

// World is one immutable state of a model.
type World[W any] interface {
	// Moves appends the moves that are possible in this state.
	Moves(into []Move) []Move
	// After returns the state that results from the move, or an error that names a violated
	// property.
	After(m Move) (W, error)
	// Key is equal for two states if no sequence of moves can distinguish them.
	Key() uint64
	// Tell describes a move in this state, for traces.
	Tell(m Move) string
}

// Result is the outcome of a Walk.
type Result struct {
	States int // distinct states visited
	Moves  int // transitions taken
	Depth  int // the number of breadth-first levels
	// Complete reports that all reachable states were visited. It is false if the walk ended at an
	// error or at the state limit.
	Complete bool
	// Err is the violated property, and Trace describes the moves that lead to it.
	Err   error
	Trace []string
}

// String summarizes the walk.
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

// step records how a state was first reached.
type step struct {
	from int32
	move Move
}

// Walk visits up to limit states that are reachable from start, and stops at the first error.
func Walk[W World[W]](start W, limit int) (r Result) {
	defer debug.SetGCPercent(debug.SetGCPercent(400)) // most allocations stay live, so collect less often
	seen := map[uint64]struct{}{start.Key(): {}}
	steps := []step{{from: -1}}
	var moves []Move
	for level, first := []W{start}, 0; len(level) > 0; r.Depth++ {
		var next []W
		for i, w := range level {
			level[i] = *new(W) // release the visited state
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

// describePath replays the moves, and describes each in the state where it happened.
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
