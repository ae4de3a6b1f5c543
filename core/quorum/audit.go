package quorum

import (
	"barnabas/core/assert"
	"barnabas/core/record"
)

// Committed returns this node's high watermark, and whether it is a leader that has committed a
// record of its own epoch.
func (q *Quorum) Committed() (end record.Offset, isEstablished bool) {
	return q.node.Committed(), q.node.IsEstablished()
}

// HasUncommittedVoters reports whether the voter set in effect comes from a record that this node
// does not know to be committed.
func (q *Quorum) HasUncommittedVoters() bool {
	voters := q.voterHistory.current()
	return voters.record != nil && voters.end > q.node.Committed()
}

// Audit checks that nothing is still waiting for an event that has already happened.
func (q *Quorum) Audit(a *assert.Audit) {
	if q.isShutDown() {
		return
	}
	if len(q.pendingCommits) > 0 && (q.leaderEpoch == 0 || !q.applying && q.pendingCommits[0].end <= q.applied) {
		a.Failf("%d metadata commits are pending, the first up to offset %d, but offset %d is applied (leader: %t)", len(q.pendingCommits), q.pendingCommits[0].end, q.applied, q.leaderEpoch != 0)
	}
	if v := &q.election; len(v.deferred) > 0 && v.deferred[0].sequence <= v.durableSequence {
		a.Failf("%d responses wait for a vote that is already durable", len(v.deferred))
	}
	if s := &q.snapshots.cached; s.bytes != nil && !s.timer.IsSet() {
		a.Failf("the cached snapshot %s has no eviction timer", s.name)
	}
}
