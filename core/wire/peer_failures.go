package wire

import (
	"time"

	"barnabas/core/event"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/task"
)

// A node keeps failing if at least minFailures requests in a row have failed, over at least
// failingTime. An ordinary failover is shorter.
const (
	minFailures        = 3
	failingTime        = 10 * time.Second
	failingLogInterval = time.Minute
)

// failureStreak describes the failures since a peer's last success.
type failureStreak struct {
	count               int
	since, last         task.Instant
	nextLog, nextRedial task.Instant
}

// noteRequest ends the streak after a pause without requests, in which the node may have recovered.
func (p *Peer) noteRequest() {
	if p.failures.count > 0 && p.inFlight.Len() == 0 && p.env.Loop.Now().Sub(p.failures.last) > failingTime/2 {
		p.failures.count = 0
	}
}

// noteFailure counts a failed request, and logs and reports whether the expected node keeps failing.
func (p *Peer) noteFailure(err error) (keepsFailing bool) {
	if p.node == anyNode {
		return false
	}
	s, now := &p.failures, p.env.Loop.Now()
	if s.count == 0 {
		s.since = now
	}
	s.count, s.last = s.count+1, now
	if s.count < minFailures || now.Sub(s.since) < failingTime {
		return false
	}
	if now >= s.nextLog {
		s.nextLog = now.Add(failingLogInterval)
		event.NetworkPeerFailing.With(p.clientID).Logf(p.env.Log, "requests to node %d at %s have failed for %v: %v",
			p.node, p.address, now.Sub(s.since).Round(time.Second), err)
	}
	return true
}

// noteResponse closes the connection to a node that keeps rejecting requests, so that the address is
// resolved again. The name may lead to a later process of that node by now.
func (p *Peer) noteResponse(m protocol.Message) {
	if mutant.On(mutant.WrongNodeKept) {
		return
	}
	code := rejectionOf(m)
	if code == protocol.ErrNone {
		p.failures = failureStreak{}
		return
	}
	keepsFailing, now := p.noteFailure(code), p.env.Loop.Now()
	if keepsFailing && now >= p.failures.nextRedial && p.inFlight.Len() == 0 {
		p.failures.nextRedial = now.Add(failingTime)
		p.Close()
		p.reportLost()
	}
}

// rejectionOf returns the error of a response that shows no sign of the expected leader, voter or
// active controller.
func rejectionOf(m protocol.Message) (code protocol.Error) {
	switch m := m.(type) {
	case *protocol.FetchResponse:
		return fetchRejection(m)
	case *protocol.VoteResponse:
		code = m.ErrorCode
		if len(m.Topics) > 0 && len(m.Topics[0].Partitions) > 0 {
			code = m.Topics[0].Partitions[0].ErrorCode
		}
	case *protocol.BeginQuorumEpochResponse:
		code = m.ErrorCode
		if len(m.Topics) > 0 && len(m.Topics[0].Partitions) > 0 {
			code = m.Topics[0].Partitions[0].ErrorCode
		}
	case *protocol.BrokerRegistrationResponse:
		code = m.ErrorCode
	case *protocol.BrokerHeartbeatResponse:
		code = m.ErrorCode
	case *protocol.AlterPartitionResponse:
		code = m.ErrorCode
	case *protocol.AllocateProducerIdsResponse:
		code = m.ErrorCode
	case *protocol.EnvelopeResponse:
		code = m.ErrorCode
	}
	if code == protocol.ErrInvalidVoterKey || code == protocol.ErrNotController {
		return code
	}
	return protocol.ErrNone
}

// fetchRejection returns an error if the whole fetch or each of its partitions has one.
func fetchRejection(m *protocol.FetchResponse) protocol.Error {
	code := m.ErrorCode
	for i := range m.Responses {
		for k := range m.Responses[i].Partitions {
			code = m.Responses[i].Partitions[k].ErrorCode
			if code == protocol.ErrNone {
				return code
			}
		}
	}
	return code
}
