// Package task is the broker's deterministic, single-threaded event loop with cooperative tasks.
//
// A Loop owns all state, tasks and timers of one broker. A host (net/host, or the simulator) drives
// it in steps. Each step has one timestamp, a list of completions and a list of arrivals (rule T1),
// and runs these phases in order:
//
//	completions → arrivals (frames, connections) → due timers → ready tasks → step-end hooks
//
// Continuations (Pending.Then) are queued and run before the next phase, never inside the
// completion itself. Hooks run last and flush the step's output, such as a journal commit or a
// connection's responses. Effects therefore become visible at the end of a step, and one commit
// covers all its appends.
//
// A Task is a function that can wait. Only a function whose first parameter is a *Task may wait,
// and state read before a wait must be read again after it. Tasks are iter.Pull coroutines (about
// 65 ns to park and resume), so a loop is a single thread of control both in production and in the
// simulator, and its inputs determine the order of everything.
//
// The package starts no goroutines, reads no clock and does no I/O.
package task
