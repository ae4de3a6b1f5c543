package quorum

import (
	"errors"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
)

const listenerProbeBackoff = 500 * time.Millisecond

var (
	errNoProbeResponse = errors.New("no response")
	errClientListener  = errors.New("that listener serves clients")
)

// listenerProbe checks that an address leads to the controller listener of a future voter.
type listenerProbe struct {
	hasSucceeded bool
	lastErr      error
	nextAttempt  task.Instant // Never while a request is in flight
}

// poll returns nil once a request has succeeded, and otherwise sends the next one when it is due.
func (l *listenerProbe) poll(q *Quorum, node int32, address string) error {
	if l.hasSucceeded {
		return nil
	}
	if q.env.Loop.Now() >= l.nextAttempt {
		l.nextAttempt = task.Never
		p := wire.NewPeer(q.env, address, "raft-probe", q.options.FrameBytesMax, q.options.WireObserver)
		p.ExpectNode(node)
		p.Send(DescribeRequest(), describeVersion, voterChangeTimeout).Then(func(reply *wire.Reply, err error) {
			if err == nil {
				// An observer rejects the request, whereas a client listener forwards it to the leader.
				if reply.Message.(*protocol.DescribeQuorumResponse).ErrorCode == protocol.ErrNone {
					err = errClientListener
				}
				reply.Release()
			}
			p.Retire()
			l.hasSucceeded, l.lastErr, l.nextAttempt = err == nil, err, q.env.Loop.Now().Add(listenerProbeBackoff)
		})
	}
	if l.lastErr == nil {
		return errNoProbeResponse
	}
	return l.lastErr
}
