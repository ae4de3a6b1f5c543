// Package env defines the broker's interfaces to the outside: time, disk, network and randomness.
//
// The production adapters (net, disk) and the simulator (sim) implement them. core depends only on
// this package, so the same code runs in both.
//
// Every operation that can block returns a *task.Pending and completes exactly once, as an input of
// a later step. It owns its buffers until then. Operations of a killed broker never complete.
//
// The package has no policy: it does not retry or buffer.
package env

import (
	"time"

	"barnabas/core/event"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// Env is the environment of one broker process. The host creates one for each incarnation.
type Env struct {
	Loop    *task.Loop
	Clock   Clock
	Disk    Disk
	Network Network
	Store   Store // nil without tiered storage
	Work    Workers
	Random  Random
	Secrets Secrets
	Probe   Probe
	Knobs   simhook.Knobs // overrides of the defaults
	// Log is the broker's log for operators, with one line per state change. Nil discards the lines.
	Log event.Logger
	// Fail reports a fatal error and asks the host to end the process. It returns to the caller.
	Fail func(reason error)
	// Elapsed returns the real time spent in the current step. It is for metrics only and must not
	// influence any decision. Nil means that steps take no time, as in the simulator.
	Elapsed func() time.Duration
	// SkippedMs returns the time that the simulator has let pass without expiring any timer, which
	// counts as uptime. It is nil in production.
	SkippedMs func() int64
	// HasDenseOffsets disables the gap of rule S53, for tests of reused offsets, and for simulations
	// whose recoveries lose no record and whose checkers keep state for each offset. It is false in
	// production.
	HasDenseOffsets bool
	// Subjects returns the subjects of this node's own certificates for a listener, in the format of
	// Conn.Peer. It is nil if the node has no certificates.
	Subjects func(listener string) []string
}

// Timestamp is wall-clock time in milliseconds since the Unix epoch, the unit of Kafka's records.
// It may jump.
type Timestamp int64

// Clock provides wall-clock time. Monotonic time comes from the loop.
type Clock interface {
	// Wall returns the wall-clock time of the current step. It is constant within a step.
	Wall() Timestamp
}

// Secrets provides unpredictable bytes for nonces, salts, tokens and session IDs (rule T5). Other
// identifiers come from Random.
type Secrets interface {
	// Fill overwrites p.
	Fill(p []byte)
}
