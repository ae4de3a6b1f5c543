package quorum

import (
	"slices"

	"barnabas/core/ordered"
	"barnabas/core/record"
)

// With kraft.version=1, a voter publishes a new address in the log, and a new leader also in
// BeginQuorumEpoch. The voter may have moved, or may just know itself by another name than this node must
// use, such as localhost. So the address is only an alternative: the two take turns while requests fail,
// and the one that works stays.

// addressChanges tracks the addresses that voters publish, by node ID.
type addressChanges struct {
	logged       ordered.Map[int32, string]
	loggedEnd    record.Offset // of the voter set that has those addresses
	alternatives ordered.Map[int32, string]
}

// offerLoggedChanges offers the addresses that the log has changed since the last call. In a copy of a
// cluster, a truncation or a change that this node has missed can lead to the original (rule S52). So the
// former never counts, and the latter not against the config.
func (q *Quorum) offerLoggedChanges() {
	c, e := &q.addressChanges, q.voterHistory.current()
	if e.record == nil {
		return
	}
	hasAdvanced, hasCaughtUp := e.end > c.loggedEnd, q.caughtUp || q.isActiveLeader
	c.loggedEnd = e.end
	for _, v := range e.record.Voters {
		if len(v.Endpoints) == 0 {
			continue
		}
		address := joinAddress(v.Endpoints[0].Host, v.Endpoints[0].Port)
		if hasAdvanced && address != c.logged.At(v.VoterId) && (hasCaughtUp || !q.usesConfiguredAddress(v.VoterId)) {
			q.offerAddress(v.VoterId, address)
		}
		c.logged.Set(v.VoterId, address)
	}
}

func (q *Quorum) usesConfiguredAddress(node int32) bool {
	address, _ := q.AddressOf(node)
	return slices.Contains(q.options.Voters, Voter{ID: node, Address: address}) ||
		slices.Contains(q.options.Bootstrap, address)
}

// offerAddress makes an address the alternative to the node's current one.
func (q *Quorum) offerAddress(node int32, address string) {
	current, isKnown := q.AddressOf(node)
	if isKnown && address != current && !slices.Contains(q.suspectAddresses, address) {
		q.addressChanges.alternatives.Set(node, address)
	}
}

// onPeerResult switches to the alternative address after a failed request, and forgets it after a success.
func (q *Quorum) onPeerResult(p *peer, err error) {
	node, alternatives := p.voter.ID, &q.addressChanges.alternatives
	alternative, exists := alternatives.Get(node)
	switch {
	case !exists:
	case err == nil:
		alternatives.Delete(node)
	default:
		alternatives.Set(node, p.voter.Address)
		q.setPeerAddress(node, alternative)
	}
}
