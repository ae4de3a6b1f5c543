// Package health decides whether a running broker can serve, and how it gives way if it cannot
// (rules S20 and S36).
//
// A broker is impaired while its disk is full or hung, while its metadata is stale, or while it has
// no session with the controller. [State] holds the cause, and everything else follows from it:
//
//   - The broker reports a disk or metadata fault in its heartbeats. The controller moves its
//     leaderships to healthy replicas, and leaders stop waiting for it as a follower. Unless the disk
//     is merely full, the controller also fences the broker if no partition needs it.
//   - A broker that cannot apply metadata never learns its successors, so it cannot name them to its
//     clients. It leaves itself out of its Metadata responses, rejects writes and closes connections.
//     An error alone would not do: librdkafka and the Java client ask a connected broker for metadata.
//   - A broker without a session asks the other brokers whether it has been fenced. If they say no,
//     the quorum is down, and it keeps serving. If an in-sync replica neither responds nor fetches,
//     that replica may be the leader by now, so the broker rejects the partition's writes. That costs
//     only acks=1, because nothing commits without that replica. It still serves committed records,
//     since it may be the last broker alive.
//
// A disk that completes a write within each session timeout is slow, and moves nothing. Neither does
// a fault that affects only reads or a single file, while the journal makes progress.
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
