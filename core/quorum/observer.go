package quorum

import (
	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/task"
)

// Leaders do not announce themselves to observers, so an observer probes the nodes it knows in
// turn. Each responds with the leader it knows and that leader's address. A node that responds
// without an error is the leader.

// needsLeaderDiscovery reports whether this node has to probe for the leader or its address.
func (q *Quorum) needsLeaderDiscovery() bool {
	leader := q.Leader()
	awaitsElection := leader == raft.NoVoter && q.node.IsVoter() && !q.avoidsVoter()
	return len(q.peers) > 0 && leader != q.options.Self && q.peerOf(leader) == nil && !awaitsElection
}

// DescribeRequest returns the DescribeQuorum request for the metadata log.
func DescribeRequest() *protocol.DescribeQuorumRequest {
	m := protocol.NewDescribeQuorumRequest()
	m.Topics = []protocol.DescribeQuorumRequestTopicData{{TopicName: topicName, Partitions: []protocol.DescribeQuorumRequestPartitionData{{}}}}
	return m
}

// queryVoters requests the voter set from the leader.
func (q *Quorum) queryVoters(t *task.Task, leader int32) error {
	p := q.peerOf(leader)
	if p == nil {
		return protocol.ErrNotLeaderOrFollower
	}
	reply, err := p.fetchClient.Send(DescribeRequest(), describeVersion, q.options.FetchTimeout).Wait(t)
	if err != nil {
		return err
	}
	if !q.isShutDown() {
		q.learnVoters(reply.Message.(*protocol.DescribeQuorumResponse))
		q.processNodeOutput()
	}
	reply.Release()
	return nil
}

// probeForLeader asks the next peer for the current leader.
func (q *Quorum) probeForLeader(t *task.Task) {
	p := q.peers[q.probeCount%len(q.peers)]
	q.probeCount++
	m := q.fetchRequest(q.node.DiscoveryFetch(), q.node.Committed())
	m.MaxWaitMs = 0
	// Any node can name the leader, and one bootstrap address may stand for several nodes.
	if !p.needsNamedProbe {
		p.fetchClient.ExpectNode(raft.NoVoter)
	}
	isNamed := p.needsNamedProbe
	p.needsNamedProbe = false
	probe := p.fetchClient.Send(m, fetchVersion, q.options.FetchTimeout)
	p.fetchClient.ExpectNode(p.voter.ID)
	reply, err := probe.Wait(t)
	if p.lastErr = err; err == nil && !q.isShutDown() {
		p.lastErr = q.handleProbeResponse(p, isNamed, reply.Message.(*protocol.FetchResponse))
		q.processNodeOutput()
	}
	if reply != nil {
		reply.Release()
	}
	if p.lastErr != nil { // a success may be another node's
		q.onPeerResult(p, p.lastErr)
	}
	if q.peerOf(q.Leader()) == nil {
		t.Sleep(q.env.Loop.Now().Add(fetchBackoff))
	}
}

// handleProbeResponse records the leader and address that a peer reports. Unless the probe has named the
// peer's node, the address may have led to another one.
func (q *Quorum) handleProbeResponse(p *peer, isNamed bool, m *protocol.FetchResponse) error {
	switch {
	case m.ErrorCode == protocol.ErrInconsistentClusterId:
		return errOtherCluster
	case m.ErrorCode != protocol.ErrNone:
		return m.ErrorCode
	case len(m.Responses) != 1 || len(m.Responses[0].Partitions) != 1:
		return protocol.ErrUnknownServerError
	}
	row := &m.Responses[0].Partitions[0]
	leader := row.CurrentLeader.LeaderId
	for _, e := range m.NodeEndpoints {
		if address := joinAddress(e.Host, uint16(e.Port)); e.NodeId >= 0 && e.NodeId != q.options.Self {
			q.setPeerAddress(e.NodeId, address)
			q.applyLoggedAddresses() // their addresses may no longer be suspect
		}
	}
	if p.voter.ID == leader && q.isRestoredSoleVoter(row.CurrentLeader) {
		if isNamed {
			return q.failOnLostCommits(leader, q.log.KnownHighWatermark()-1)
		}
		p.needsNamedProbe = true // another node's view of the leader may be outdated
	}
	if row.ErrorCode == protocol.ErrNone && leader >= 0 && q.peerOf(leader) == nil {
		p.setID(leader)
	}
	q.node.HandleDiscoveryResponse(raft.Response{Epoch: row.CurrentLeader.LeaderEpoch, Leader: leader})
	return nil
}
