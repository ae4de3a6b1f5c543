package quorum

import (
	"slices"
	"strings"

	"barnabas/core/raft"
)

// A voter that starts at another address than its log has may be part of a copy of the cluster. The
// log's other addresses would then lead to the original, where this node would vote, and replace
// the original voter's address. So it does not dial them until its config, or a node that its config
// leads to, names one of them (rule S52).

// suspectLoggedAddresses sets suspectAddresses. It must precede the first peer.
func (q *Quorum) suspectLoggedAddresses() {
	o, e := &q.options, q.voterHistory.current()
	namesOthers := len(o.Bootstrap) > 0 || slices.ContainsFunc(o.Voters, func(v Voter) bool { return v.ID != o.Self })
	if e.record == nil || o.Address == "" || !namesOthers {
		return
	}
	var others []string
	hasMoved := false
	for _, v := range e.record.Voters {
		switch {
		case len(v.Endpoints) == 0:
		case v.VoterId == o.Self:
			hasMoved = !slices.Equal(v.Endpoints, q.endpoints(o.Address))
		default:
			others = append(others, joinAddress(v.Endpoints[0].Host, v.Endpoints[0].Port))
		}
	}
	if hasMoved {
		q.suspectAddresses = others
	}
}

// avoidsVoter reports whether this node cannot dial a voter, because its address is suspect.
func (q *Quorum) avoidsVoter() bool {
	lacksPeer := func(v raft.Voter) bool { return v.ID != q.options.Self && q.peerOf(v.ID) == nil }
	return len(q.suspectAddresses) > 0 && slices.ContainsFunc(q.node.Voters(), lacksPeer)
}

// movedAdvice explains the wait while avoidsVoter holds.
func (q *Quorum) movedAdvice() string {
	return "this node's address has changed, so it may be a copy, and does not dial the voters' addresses in its metadata (" +
		strings.Join(q.suspectAddresses, ", ") + "); list all voters at their current addresses in controller.quorum.voters"
}
