package quorum

import (
	"slices"

	"barnabas/core/assert"
	"barnabas/core/raft"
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
	q.auditRole(a.For("raft bookkeeping"))
}

// auditRole checks that only a leader has a leader's state, and that it has committed all that it may.
func (q *Quorum) auditRole(a *assert.Audit) {
	n, state := q.node, q.node.State()
	isLeader := n.Role() == raft.Leader
	if isLeader != (state.LeaderID == q.options.Self) || isLeader && state.IsNewVoter {
		a.Failf("a node in the role %v has the state %+v", n.Role(), state)
	}
	ahead := 0 // the voters that have a record that is not committed
	if n.IsVoter() {
		ahead++
	}
	committed := max(n.Committed(), n.EpochStart())
	for _, v := range n.Voters() {
		end := n.VoterEnd(v.ID)
		if end >= 0 && !isLeader {
			a.Failf("a node in the role %v tracks the end offset of voter %d", n.Role(), v.ID)
		}
		if end > committed {
			ahead++
		}
	}
	if !isLeader {
		return
	}
	if 2*ahead > len(n.Voters()) && q.log.DurableEnd() > committed {
		a.Failf("%d of %d voters have offset %d, which is not committed", ahead, len(n.Voters()), committed)
	}
	granting := slices.Compact(slices.Sorted(slices.Values(n.GrantingVoters())))
	if len(granting) == 0 || len(granting) != len(n.GrantingVoters()) {
		a.Failf("the leader was elected by the voters %d", n.GrantingVoters())
	}
}
