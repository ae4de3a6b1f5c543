package client

import (
	"fmt"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/violation"
)

// Clients retry after retriable errors, so a broker that returns them for no reason would only be
// slow and would violate no other invariant. The checks in this file require a cause for each such
// error. Stale metadata is a valid cause.

// reportUnjustifiedError reports an error response that has no valid cause.
func (c *Client) reportUnjustifiedError(format string, args ...any) {
	c.Hooks().reportf("RefusedWithoutReason", format, args...)
}

// Leadership is a broker's leadership state for a partition at one point in time, usually when a
// request was sent.
type Leadership struct {
	address    string
	Epoch      int32        // the leader epoch
	IsLeader   bool         // the broker is the leader and knows it
	metadataAt task.Instant // when the broker's metadata was last up to date
}

func (c *Client) Leadership(part ledger.Partition, address string) Leadership {
	t := Leadership{address: address, metadataAt: c.metadataCurrentAt(address)}
	t.Epoch, t.IsLeader = c.Hooks().LeaderEpoch(part, address)
	return t
}

// metadataCurrentAt returns when the metadata of the broker at address was last up to date.
func (c *Client) metadataCurrentAt(address string) task.Instant {
	if !c.options.CanReassign {
		return 0
	}
	return c.Hooks().MetadataCurrentAt(address)
}

// checkNotLeader checks an error that says that the broker is not the partition's leader. The error
// is unjustified if the broker has been the leader, in the same epoch, since sentAt.
func (c *Client) checkNotLeader(request string, part ledger.Partition, code protocol.Error, was Leadership, sentAt task.Instant) {
	switch code {
	case protocol.ErrNotLeaderOrFollower, protocol.ErrUnknownTopicOrPartition, protocol.ErrUnknownTopicId, protocol.ErrFencedLeaderEpoch,
		protocol.ErrUnknownLeaderEpoch:
	default:
		return
	}
	hooks := c.Hooks()
	is := c.Leadership(part, was.address)
	if is.IsLeader && was.IsLeader && is.Epoch == was.Epoch && !hooks.Excused(excuse.LeaderError, was.address, code, sentAt) {
		c.reportUnjustifiedError("%s for %s: %v after %v, although the broker was the leader throughout",
			request, part, code, c.Now().Sub(sentAt))
	}
}

// CheckStorageError checks that a disk fault explains a KAFKA_STORAGE_ERROR. It ignores other codes.
func (c *Client) CheckStorageError(request, address string, code protocol.Error, sentAt task.Instant) {
	c.checkDiskFault(excuse.StorageError, request, address, code, sentAt)
}

// checkLogError is CheckStorageError for one partition, which other corrupt logs do not excuse.
func (c *Client) checkLogError(request string, part ledger.Partition, address string, code protocol.Error, sentAt task.Instant) {
	if code == protocol.ErrKafkaStorageError && !c.Hooks().CorruptSince(part, address, sentAt) {
		c.checkDiskFault(excuse.PartitionStorageError, request, address, code, sentAt)
	}
}

func (c *Client) checkDiskFault(check excuse.Check, request, address string, code protocol.Error, sentAt task.Instant) {
	if hooks := c.Hooks(); code == protocol.ErrKafkaStorageError && !hooks.Excused(check, address, code, sentAt) {
		hooks.Violate("UnexpectedError", fmt.Sprintf("%s at %s: %v after %v, although the disk is healthy", request, address, code, c.Now().Sub(sentAt)))
	}
}

// recordRejection records that the broker may reject the batch's successors too (rule S67).
func (p *Producer) recordRejection(b *producerBatch, address string) {
	if p.firstRejected == nil {
		p.firstRejected = make(map[string]uint64)
	}
	if first, isKnown := p.firstRejected[address]; !isKnown || b.index < first {
		p.firstRejected[address] = b.index
	}
}

// followsRejection reports whether rule S67 explains a NOT_ENOUGH_REPLICAS. If the response has an
// error message, it must name that cause.
func (p *Producer) followsRejection(b *producerBatch, row *protocol.PartitionProduceResponse, address string) bool {
	const errorMessageSince = 8
	first, isKnown := p.firstRejected[address]
	namesCause := strings.Contains(row.ErrorMessage.Value, "follows a batch that must be retried")
	return isKnown && first < b.index && (namesCause || p.plan.Version < errorMessageSince)
}

// checkErrorJustified checks that a produce error, for a batch sent at sentAt, has a valid cause.
func (p *Producer) checkErrorJustified(b *producerBatch, row *protocol.PartitionProduceResponse, was Leadership, sentAt task.Instant) {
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
			report(fmt.Sprintf("the request timeout is %v", p.timeout))
		}
	case protocol.ErrNotEnoughReplicas:
		// a non-leader may have stale metadata
		if was.IsLeader && !hooks.UnderMinISR(p.plan.Partition, was.metadataAt) && !p.followsRejection(b, row, was.address) {
			report("the ISR never fell below min.insync.replicas")
		}
	default:
		c.checkNotLeader("produce", p.plan.Partition, row.ErrorCode, was, sentAt)
	}
}

// coordinatorRef identifies a broker that received a request as the coordinator of a group or
// transactional ID.
type coordinatorRef struct {
	kind       int8
	key        string
	address    string
	metadataAt task.Instant // when its metadata was last up to date, as of the request
}

func (c *Client) coordinatorRef(kind int8, key, address string) coordinatorRef {
	return coordinatorRef{kind, key, address, c.metadataCurrentAt(address)}
}

// checkCoordinatorError checks that a coordinator error or timeout, for a request sent at sentAt,
// has a valid cause.
func (c *Client) checkCoordinatorError(request string, s coordinatorRef, code protocol.Error, sentAt task.Instant) {
	switch code {
	case protocol.ErrNotCoordinator, protocol.ErrCoordinatorNotAvailable, protocol.ErrCoordinatorLoadInProgress, protocol.ErrRequestTimedOut:
		if why := c.Hooks().UnjustifiedCoordinatorError(s.kind, s.key, s.address, code, sentAt, s.metadataAt); why != "" {
			c.reportUnjustifiedError("%s for %s: %v after %v: %s", request, s.key, code, c.Now().Sub(sentAt), why)
		}
	}
}

// membership records when, and in which coordinator term, a member was last known to be in its
// group.
type membership struct {
	id          string
	confirmedAt task.Instant
	term        coordinatorTerm
}

// confirmMembership records that the coordinator considered the member part of the group at the
// given time.
func (m *Member) confirmMembership(at task.Instant, r coordinatorTerm) {
	if last := m.lastConfirmed; m.mustBeKnown(at) {
		m.client.Hooks().Examined(excuse.MemberRemoved, last.term.address, last.confirmedAt.Add(-m.RemovalTimeout()))
	} else {
		m.client.Hooks().CountCheck(excuse.MemberRemoved.String(), false)
	}
	m.lastConfirmed = membership{m.id, at, r}
}

// RemovalTimeout returns how long the coordinator must keep the member after a confirmation. The
// rebalance timeout applies because a member is removed despite its heartbeats if it never sends
// SyncGroup or does not revoke its partitions.
func (m *Member) RemovalTimeout() time.Duration { return min(m.sessionTimeout(), m.plan.Rebalance) }

// mustBeKnown reports whether only a fault can explain that the coordinator does not know the
// member, in a request sent at sentAt.
func (m *Member) mustBeKnown(sentAt task.Instant) bool {
	last, timeout := &m.lastConfirmed, m.RemovalTimeout()
	return !m.leaving && last.id == m.id && last.term.isCurrent(m.client) && sentAt.Sub(last.confirmedAt) <= timeout-timeout/4
}

// sessionTimeout returns the member's session timeout. In the consumer protocol, the broker sets
// it.
func (m *Member) sessionTimeout() time.Duration {
	if !m.versions.consumerProtocol {
		return m.plan.Session
	}
	return m.client.Hooks().ConsumerSessionTimeout()
}

// checkUnknownMember checks that an UNKNOWN_MEMBER_ID error has a valid cause, such as an expired
// session.
func (m *Member) checkUnknownMember(request string, sentAt task.Instant) {
	silent := sentAt.Sub(m.lastConfirmed.confirmedAt)
	// The confirming response may itself have been delayed, and the coordinator's timer started
	// when it sent that response. A request that a fault has delayed can also predate the confirmation.
	since := min(sentAt, m.lastConfirmed.confirmedAt).Add(-m.RemovalTimeout())
	if !m.mustBeKnown(sentAt) ||
		m.client.Hooks().Excused(excuse.MemberRemoved, m.lastConfirmed.term.address, protocol.ErrUnknownMemberId, since) {
		return
	}
	// The request may have waited behind the member's own commit, and that for a follower.
	if servedFrom := m.coordinatorConn(m.lastConfirmed.term.address).servedFrom; !m.mustBeKnown(servedFrom) &&
		m.client.Hooks().ExcusedAtGroupReplicas(excuse.MemberBlocked, m.plan.Group, protocol.ErrUnknownMemberId, since) {
		return
	}
	m.client.reportUnjustifiedError("%s: the coordinator removed member %s of group %s, which it last confirmed %v ago (session timeout %v, rebalance timeout %v)",
		request, m.name(), violation.Group(m.plan.Group), silent.Round(time.Millisecond), m.sessionTimeout(),
		m.plan.Rebalance)
}

// reportf reports a violation with the subject that its arguments mark.
func (h *Hooks) reportf(invariant, format string, arguments ...any) {
	h.Violate(invariant, h.Subjects.Sprintf(format, arguments...))
}
