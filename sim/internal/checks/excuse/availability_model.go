package excuse

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/task"
)

// Timeouts are the broker configs that bound how long the effects of a fault last.
type Timeouts struct {
	Session      time.Duration // broker.session.timeout.ms
	Heartbeat    time.Duration // broker.heartbeat.interval.ms
	Lag          time.Duration // replica.lag.time.max.ms
	FetchWait    time.Duration // replica.fetch.wait.max.ms
	FetchBackoff time.Duration // replica.fetch.backoff.ms
	QuorumFetch  time.Duration // controller.quorum.fetch.timeout.ms
	Election     time.Duration // controller.quorum.election.timeout.ms
}

// FailureDetectionSlack bounds the time from the end of a disruption until the cluster has
// committed the resulting changes.
const FailureDetectionSlack = 5 * time.Second

// RecoveryTime is the longest time for which a fault explains anything after its end. It covers an
// election of the controller, and the removal of a broker from the ISRs.
func (t Timeouts) RecoveryTime() time.Duration {
	return max(t.Lag+t.Session, t.QuorumFetch+3*t.Election) + FailureDetectionSlack
}

// ResumeTime is how long a follower may take to fetch again after a fault.
func (t Timeouts) ResumeTime() time.Duration { return t.FetchBackoff + t.FetchWait + decisionTime }

// Availability is the availability of one cluster.
type Availability struct {
	Timeouts
	now           func() task.Instant
	causes        *Table
	nodes         []node // by ID
	partitions    map[Key]*partition
	corruptAt     map[replica]task.Instant
	degraded      map[Key]bool // partitions that are leaderless or under min ISR
	anyIsDegraded state        // degraded is not empty
}

// NewAvailability returns the model of a cluster without nodes and partitions.
func NewAvailability(now func() task.Instant, causes *Table) *Availability {
	return &Availability{
		now: now, causes: causes, degraded: make(map[Key]bool),
		partitions: make(map[Key]*partition), corruptAt: make(map[replica]task.Instant),
	}
}

// Blocker is why a service need not be available. It is zero if the service must be.
type Blocker struct {
	Cause Cause
	At    Place
}

// Blocks reports whether there is a blocker.
func (b Blocker) Blocks() bool { return b.Cause != 0 }

func (b Blocker) String() string {
	if !b.Blocks() {
		return "must serve"
	}
	return fmt.Sprintf("%v%v", b.Cause, b.At)
}

// state is until when a condition held: Never while it holds, and 0 if it never did.
type state task.Instant

func (s *state) set(holds bool, now task.Instant) {
	if holds {
		*s = state(task.Never)
	} else if s.holds() {
		*s = state(now)
	}
}

func (s state) holds() bool { return task.Instant(s) == task.Never }

func (s state) heldSince(since task.Instant) bool { return s > 0 && task.Instant(s) >= since }

// The causes, by what they disrupt.
const (
	// unresponsive processes accept requests, but may fail them or not respond.
	unresponsive = Stopping | Zombie | Paused | InjectedError | InjectedDelay
	process      = unresponsive | Down | Unregistered
	failingDisk  = DiskError | DiskFull
	machine      = process | failingDisk | SlowDisk | DiskBacklog
	// messages are the causes that delay an established connection.
	messages       = LateMessage | LostMessage | SlowLink | Partition | DeadPeer
	messagesOrDial = messages | HangingDial
	anyFault       = machine | messagesOrDial | Jitter
)

// pollInterval is how old the record of a cause that is still in effect can be.
const pollInterval = 100 * time.Millisecond

// fault returns a cause that has been in effect at a matching place since the given time.
func (m *Availability) fault(causes Cause, since task.Instant, matches func(Place) bool) Blocker {
	cause, at := m.causes.Find(causes, min(since, m.now().Add(-pollInterval)), matches)
	return Blocker{cause, at}
}

// faultAmong returns a fault of the matching nodes or of the links among them.
func (m *Availability) faultAmong(causes Cause, since task.Instant, matches func(id int32) bool) Blocker {
	return m.fault(causes, since, func(at Place) bool {
		return at.Peer != Clients && (at.Broker == 0 || matches(at.Broker)) && (at.Peer == 0 || matches(at.Peer))
	})
}

// faultAt is faultAmong for a list of nodes.
func (m *Availability) faultAt(causes Cause, since task.Instant, ids ...int32) Blocker {
	return m.faultAmong(causes, since, func(id int32) bool { return slices.Contains(ids, id) })
}

func (m *Availability) ago(d time.Duration) task.Instant { return m.now().Add(-d) }

// LastFault returns when the last fault that can block a service ends, as far as is known.
func (m *Availability) LastFault() task.Instant { return m.causes.Last(anyFault | VoterChange) }
