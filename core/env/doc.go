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
	Log     Logger
	Limits  Limits // empty in production
	// Elapsed returns the real time spent in the current step. It is for metrics only and must not
	// influence any decision. Nil means that steps take no time, as in the simulator.
	Elapsed func() time.Duration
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

// Probe is core's instrumentation for the simulator: buggify points and coverage probes. In
// production, Chance is always false and Sometimes does nothing.
type Probe interface {
	// Chance reports whether to take the rare path at a buggify point.
	Chance(site BuggifyPoint) bool
	// Sometimes records that a coverage probe was hit. A campaign lists the probes that it never
	// hit.
	Sometimes(mark CoverageProbe)
}

// Logger is the broker's log for operators, with one line per state change. The broker logs only
// through core/event. A Logger that is also an event.Logger receives levels and attributes.
type Logger interface {
	// Say logs one line, given without a newline.
	Say(line string)
	// Fail reports a fatal error and asks the host to end the process. It returns to the caller.
	Fail(reason error)
}
