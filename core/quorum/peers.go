package quorum

import (
	"slices"

	"barnabas/core/raft"
	"barnabas/core/wire"
)

// Where the voters are is said by the settings, by the log with kraft.version=1, and by any node that knows the leader.

// peer is another node. Fetches wait for news, and would hold up what comes behind them: they have a connection of their own.
type peer struct {
	voter       Voter
	rpcClient   *wire.Peer
	fetchClient *wire.Peer
	lastErr     error // that the last request met; nil: it was answered, or there was none
}

// addConfiguredPeers takes over what the settings say of where others are.
func (q *Quorum) addConfiguredPeers() {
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
	q.addPeersFromLog()
}

// addPeersFromLog adds the voters that only the log places.
func (q *Quorum) addPeersFromLog() {
	if e := q.voterHistory.current(); e.record != nil {
		for _, v := range e.record.Voters {
			if v.VoterId != q.options.Self && q.peerOf(v.VoterId) == nil && len(v.Endpoints) > 0 {
				q.setPeerAddress(v.VoterId, joinAddress(v.Endpoints[0].Host, v.Endpoints[0].Port))
			}
		}
	}
}

func (q *Quorum) addPeer(v Voter) {
	q.peers = append(q.peers, &peer{
		voter: v, rpcClient: wire.NewPeer(q.env, v.Address, "raft", q.options.FrameBytesMax),
		fetchClient: wire.NewPeer(q.env, v.Address, "raft-fetch", q.options.FrameBytesMax),
	})
}

// peerOf returns the node's peer, or nil where nobody knows where it is.
func (q *Quorum) peerOf(node int32) *peer {
	for _, p := range q.peers {
		if p.voter.ID == node && node != raft.NoVoter {
			return p
		}
	}
	return nil
}

// setPeerAddress notes where a node is.
func (q *Quorum) setPeerAddress(node int32, address string) {
	old := q.peerOf(node)
	if old != nil && old.voter.Address == address {
		return
	}
	if old != nil {
		old.voter.ID = raft.NoVoter // somebody may still be waiting for it
	}
	for _, p := range q.peers {
		if p.voter.ID == raft.NoVoter && p.voter.Address == address {
			p.voter.ID = node
			return
		}
	}
	q.addPeer(Voter{ID: node, Address: address})
}
