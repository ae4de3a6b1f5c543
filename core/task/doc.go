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
// The simulator's fault stretch holds waits by their call sites (WaitObserver), and changes the state
// meanwhile.
//
// The package starts no goroutines, reads no clock and does no I/O.
//
// A Pending is a future. It completes in a later step, never within the call that starts it. Hooks
// run in registration order: journal writes, follower responses, and last, socket writes.
//
// Between steps, all derived state (counters, indexes, timers) is consistent. The audit.go files
// verify that in the simulator, and in a real broker under --audit-interval. Every build asserts
// cheap invariants where offsets, epochs and roles change, and a failed assertion ends the process.
//
// # Rules
//
// docs/internals/RULES.md lists all rules, and defines their terms. A gap is the part of a rule that is not
// implemented.
//
// Rule T1. Real and simulated hosts both give each step of the event loop a list of inputs and one
// timestamp. The step's effects are released at its end. Why: simultaneous inputs are common in
// production and must be simulated.
//
// Rule T2. Work on many partitions is sliced into steps of at most 1 ms. Gap: everything that one
// commit makes durable is handled in a single step, and so is one topic's metadata. Why: a long
// step pauses every client and heartbeat.
//
// Rule T3. Killing a simulated broker detaches its disk and network before its loop ends. Only a
// task's root recovers panics. Every Pending of a live loop completes. Why: the deferred functions
// of killed tasks could write to a dead machine's disk.
//
// Rule T5. Each process seeds its random numbers from the operating system. Secrets come only from
// env.Secrets. Why: a stored seed repeats ids and makes tokens predictable.
package task
