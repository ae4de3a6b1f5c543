package main

import (
	"math/rand/v2"
	"strings"
)

// A workload generates sequences of steps. S is the client's state on one broker: a *session, and
// the producer ids, member ids and epochs that this broker returned.
//
// Each workload has a file of its own, which calls register from an init function.
type workload[S any] struct {
	// setup creates the state and the topics of one execution of a sequence on one broker.
	setup func(*session) S
	// generate returns a sequence. It depends on nothing but the random source.
	generate func(*rand.Rand) []step[S]
	// observe, if set, runs after each step and returns the visible state, which is compared too.
	observe func(S) string
}

// A step is symbolic: it says "member b commits with its previous epoch", and run resolves that
// against the state. Shrinking removes steps, so run must work in any state.
//
// A step that starts asynchronous work (transaction markers, metadata propagation, a timeout) waits
// for its completion with session.await, never for a fixed time.
type step[S any] struct {
	// text describes the step. Its first word is the kind of step, by which reports are grouped.
	text string
	// run returns the result to compare, in one or more lines. The result must not depend on the
	// order of a set or on ids that the broker chooses (see session.label).
	run func(S) string
}

// A sequence is the output of a workload, without its state type.
type sequence struct {
	texts []string
	// start runs the setup on a session and returns the function that runs step i on it.
	start func(*session) func(i int) string
}

// workloads maps the name of a workload to the function that returns the sequence of a seed.
var workloads = map[string]func(seed uint64) sequence{}

func register[S any](name string, w workload[S]) { workloads[name] = w.sequence }

func (w workload[S]) sequence(seed uint64) sequence {
	steps := w.generate(rand.New(rand.NewPCG(seed, 0)))
	var q sequence
	for _, st := range steps {
		q.texts = append(q.texts, st.text)
	}
	q.start = func(s *session) func(int) string {
		state := w.setup(s)
		return func(i int) string {
			result := steps[i].run(state)
			if w.observe != nil {
				result += "\n" + w.observe(state)
			}
			return strings.TrimSpace(result)
		}
	}
	return q
}

// pick returns one of the choices at random. Repeating a choice raises its weight.
func pick[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }
