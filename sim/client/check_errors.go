package client

import (
	"fmt"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/ledger"
)

// A client that is refused tries again. So a broker that refuses without a cause would do all that is promised, only later. Each refusal here
// must have one, and old metadata are a cause, too.

// reportUnjustifiedError reports a refusal that has no cause.
func (c *Client) reportUnjustifiedError(format string, args ...any) {
	c.Hooks().Violate("RefusedWithoutReason", fmt.Sprintf(format, args...))
}

// Leadership is how a partition was led when a request was sent.
type Leadership struct {
	address    string
	Epoch      int32        // of the reign: the leader epoch
	IsLeader   bool         // the broker at the address does, and knows it
	metadataAt task.Instant // when that broker last knew all metadata
}

func (c *Client) Leadership(part ledger.Partition, address string) Leadership {
	t := Leadership{address: address, metadataAt: c.metadataCurrentAt(address)}
	t.Epoch, t.IsLeader = c.Hooks().LeaderEpoch(part, address)
	return t
}

// metadataCurrentAt returns when the broker at the address last knew all metadata.
func (c *Client) metadataCurrentAt(address string) task.Instant {
	if !c.options.CanReassign {
		return 0
	}
	return c.Hooks().MetadataCurrentAt(address)
}

// checkNotLeader judges that a broker says that it does not lead the partition, in answer to a request of that time.
func (c *Client) checkNotLeader(request string, part ledger.Partition, code protocol.Error, was Leadership, sentAt task.Instant) {
	switch code {
	case protocol.ErrNotLeaderOrFollower, protocol.ErrUnknownTopicOrPartition, protocol.ErrUnknownTopicId, protocol.ErrFencedLeaderEpoch,
		protocol.ErrUnknownLeaderEpoch:
	default:
		return
	}
	hooks := c.Hooks()
	is := c.Leadership(part, was.address)
	if is.IsLeader && was.IsLeader && is.Epoch == was.Epoch && !hooks.Stopping(was.address, sentAt) && !hooks.FaultInjected(was.address, sentAt) {
		c.reportUnjustifiedError("%s of %s: %v after %v: that broker has led the partition all the time",
			request, part, code, c.Now().Sub(sentAt))
	}
}

// checkErrorJustified judges the code with which a broker refused a batch that was sent at that time.
func (p *Producer) checkErrorJustified(row *protocol.PartitionProduceResponse, was Leadership, sentAt task.Instant) {
	c, now := p.client, p.client.Now()
	hooks := c.Hooks()
	if hooks.FaultInjected(was.address, sentAt) {
		return
	}
	report := func(what string) {
		c.reportUnjustifiedError("produce to %s: %v after %v: %s (%s)", p.plan.Partition, row.ErrorCode, now.Sub(sentAt), what, row.ErrorMessage.Value)
	}
	switch row.ErrorCode {
	case protocol.ErrRequestTimedOut:
		if now.Sub(sentAt) < p.timeout {
			report(fmt.Sprintf("the broker had %v", p.timeout))
		}
	case protocol.ErrNotEnoughReplicas:
		if was.IsLeader && !hooks.UnderMinISR(p.plan.Partition, was.metadataAt) { // else it may go by old metadata
			report("enough replicas were in sync all the time")
		}
	default:
		c.checkNotLeader("produce", p.plan.Partition, row.ErrorCode, was, sentAt)
	}
}

// coordinatorRef is a broker that was asked as the coordinator of a group, or of a transactional id.
type coordinatorRef struct {
	kind       int8
	key        string
	address    string
	metadataAt task.Instant // when it last knew all metadata, as it was asked
}

func (c *Client) coordinatorRef(kind int8, key, address string) coordinatorRef {
	return coordinatorRef{kind, key, address, c.metadataCurrentAt(address)}
}

// checkCoordinatorError judges that a coordinator says, in answer to a request of that time, that it is none, or can't decide now.
func (c *Client) checkCoordinatorError(request string, s coordinatorRef, code protocol.Error, sentAt task.Instant) {
	switch code {
	case protocol.ErrNotCoordinator, protocol.ErrCoordinatorNotAvailable, protocol.ErrCoordinatorLoadInProgress, protocol.ErrRequestTimedOut:
		if why := c.Hooks().UnjustifiedCoordinatorError(s.kind, s.key, s.address, code, sentAt, s.metadataAt); why != "" {
			c.reportUnjustifiedError("%s about %s: %v after %v: %s", request, s.key, code, c.Now().Sub(sentAt), why)
		}
	}
}

// membership is when a member's coordinator last knew it for sure, and in which reign.
type membership struct {
	id          string
	confirmedAt task.Instant
	term        coordinatorTerm
}

// confirmMembership notes that the coordinator counted on the member at that time. It has to do so for as long as a session lasts, or a rebalance: a member
// that never asks for its part of a generation is removed, whatever else it asks, and so is one that does not give up what it is asked for.
func (m *Member) confirmMembership(at task.Instant, r coordinatorTerm) {
	m.lastConfirmed = membership{m.id, at, r}
}

// sessionTimeout returns how long the coordinator waits for a sign of the member.
func (m *Member) sessionTimeout() time.Duration {
	if !m.versions.consumerProtocol {
		return m.plan.Session
	}
	return m.client.Hooks().ConsumerSessionTimeout()
}

// checkUnknownMember judges that the coordinator does not know the member any more.
func (m *Member) checkUnknownMember(request string, sentAt task.Instant) {
	timeout := min(m.sessionTimeout(), m.plan.Rebalance)
	silent := sentAt.Sub(m.lastConfirmed.confirmedAt)
	// The answer from which the member is known may have been late itself: the coordinator counts from when it gave it.
	since := m.client.Now().Sub(m.lastConfirmed.confirmedAt) + timeout
	if m.leaving || m.lastConfirmed.id != m.id || !m.lastConfirmed.term.isCurrent(m.client) || silent > timeout-timeout/4 || m.client.Hooks().MayBeDelayed(m.lastConfirmed.term.address, since) {
		return
	}
	m.client.reportUnjustifiedError("%s: the coordinator does not know member %s of group %s any more, which it knew %v before; its session is %v, and a rebalance %v",
		request, m.name(), m.plan.Group, silent.Round(time.Millisecond), m.sessionTimeout(), m.plan.Rebalance)
}
