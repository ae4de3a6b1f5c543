package health

import "slices"

// Cause is why a broker cannot serve.
type Cause uint8

// The causes. If several apply, the state has the first.
const (
	None Cause = iota
	DiskHung
	NoSession
	MetadataStale
	DiskFull
	DiskSlow   // far slower than the disks of the other brokers
	Recovering // a hung disk or stale metadata has ended only recently
)

// State says whether a broker can serve. The zero value is a healthy broker.
type State struct {
	Cause Cause
	// IsReplaced means that leaderships have moved, and that the broker's metadata cannot show it.
	IsReplaced bool
	// IsDeposed means that the broker is also fenced, so it leads nothing.
	IsDeposed bool
	// Rivals are the brokers that may lead in its place without its knowledge.
	Rivals []int32
	// IsIsolated means that it has rivals, and reaches neither the controller nor any other broker.
	IsIsolated bool
}

// GivesWay reports whether the broker sends its clients to other brokers.
func (s State) GivesWay() bool { return s.IsReplaced || len(s.Rivals) > 0 }

// IsReady reports whether the broker should get new clients. Clients must reach a full disk to delete
// records, and the loss of the quorum must not take all brokers out of a load balancer.
func (s State) IsReady() bool { return s.Cause != DiskHung && !s.IsReplaced && !s.IsIsolated }

// HasRivalAmong reports whether one of the replicas may have taken over.
func (s State) HasRivalAmong(replicas []int32) bool {
	return slices.ContainsFunc(replicas, func(id int32) bool { return slices.Contains(s.Rivals, id) })
}

// IsWorseThan reports whether the broker may now reject requests that it accepted in the old state.
func (s State) IsWorseThan(old State) bool {
	hasNewRival := slices.ContainsFunc(s.Rivals, func(id int32) bool { return !slices.Contains(old.Rivals, id) })
	return !old.IsReplaced && (s.IsReplaced || hasNewRival)
}
