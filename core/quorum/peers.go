package quorum

import (
	"slices"

	"barnabas/core/raft"
	"barnabas/core/wire"
)

// Voter addresses come from the config, from the log with kraft.version=1, and from any node that
// knows the leader.

// peer is another node. Fetches use a separate connection, because a long poll would block the
// requests behind it.
type peer struct {
	voter       Voter
	rpcClient   *wire.Peer
	fetchClient *wire.Peer
	lastErr     error // the error of the last request; nil if it succeeded or none was sent

	hasResponded bool // it has responded to a fetch of this process
	hasPreVoted  bool // it has responded to the latest pre-vote that has ended
	isRefusing   bool // it has refused a connection since its last fetch response

	needsNamedProbe bool // only its own node may respond to the next probe for the leader
}

// setID records which node has the peer's address, or raft.NoVoter if that is unknown.
func (p *peer) setID(node int32) {
	p.voter.ID = node
	p.rpcClient.ExpectNode(node)
	p.fetchClient.ExpectNode(node)
}

// addConfiguredPeers adds the configured voters and bootstrap servers.
func (q *Quorum) addConfiguredPeers() {
	q.suspectLoggedAddresses()
	for _, v := range q.options.Voters {
		if v.ID != q.options.Self {
			q.addPeer(v)
		}
	}
	for _, address := range q.options.Bootstrap {
		isKnown := func(p *peer) bool { return p.voter.Address == address }
		if address != q.options.Address && !slices.ContainsFunc(q.peers, isKnown) {
			q.addPeer(Voter{ID: raft.NoVoter, Address: address})
		}
	}
	q.applyLoggedAddresses()
}

// applyLoggedAddresses passes on the addresses of the current voter set.
func (q *Quorum) applyLoggedAddresses() {
	q.addPeersFromLog()
	q.offerLoggedChanges()
}

// addPeersFromLog adds the voters whose address is known only from the log.
func (q *Quorum) addPeersFromLog() {
	if e := q.voterHistory.current(); e.record != nil {
		for _, v := range e.record.Voters {
			if v.VoterId == q.options.Self || q.peerOf(v.VoterId) != nil || len(v.Endpoints) == 0 {
				continue
			}
			if address := joinAddress(v.Endpoints[0].Host, v.Endpoints[0].Port); !slices.Contains(q.suspectAddresses, address) {
				q.setPeerAddress(v.VoterId, address)
			}
		}
	}
}

func (q *Quorum) addPeer(v Voter) {
	if slices.Contains(q.suspectAddresses, v.Address) { // a source other than the log confirms it
		q.suspectAddresses = nil
	}
	p := &peer{
		voter: v, rpcClient: wire.NewPeer(q.env, v.Address, "raft", q.options.FrameBytesMax, q.options.WireObserver),
		fetchClient: wire.NewPeer(q.env, v.Address, "raft-fetch", wire.FetchResponseBytesMax, q.options.WireObserver),
	}
	p.setID(v.ID)
	p.rpcClient.RedialAfterTimeout()
	p.fetchClient.RedialAfterTimeout()
	q.peers = append(q.peers, p)
}

// peerOf returns the node's peer, or nil if its address is unknown.
func (q *Quorum) peerOf(node int32) *peer {
	for _, p := range q.peers {
		if p.voter.ID == node && node != raft.NoVoter {
			return p
		}
	}
	return nil
}

// setPeerAddress records a node's address.
func (q *Quorum) setPeerAddress(node int32, address string) {
	old := q.peerOf(node)
	if old != nil && old.voter.Address == address {
		return
	}
	if old != nil {
		old.setID(raft.NoVoter) // stays open for requests in flight
	}
	for _, p := range q.peers {
		if p.voter.ID == raft.NoVoter && p.voter.Address == address {
			p.setID(node)
			return
		}
	}
	q.addPeer(Voter{ID: node, Address: address})
}
