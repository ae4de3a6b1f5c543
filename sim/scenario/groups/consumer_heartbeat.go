package groups

import (
	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

type (
	heartbeatRequest = protocol.ConsumerGroupHeartbeatRequest
	heartbeatAnswer  = protocol.ConsumerGroupHeartbeatResponse
)

// heartbeatOf returns a ConsumerGroupHeartbeat that brings nothing new.
func (g *group) heartbeatOf(w who, epoch int32) *heartbeatRequest {
	return &heartbeatRequest{GroupId: g.id, MemberId: w.id, InstanceId: w.instance, MemberEpoch: epoch, RebalanceTimeoutMs: -1}
}

// heartbeat sends a ConsumerGroupHeartbeat that makes sense in itself, and has the model follow.
func (g *group) heartbeat(client string, r *heartbeatRequest) {
	version := int16(g.Below(2))
	if r.SubscribedTopicRegex.Valid {
		version = 1
	} else if r.MemberId == "" {
		version = 0
	}
	g.Step("%s: ConsumerGroupHeartbeat of %q, instance %q, in epoch %d; it reads %q and %q, and has %v", g.id, r.MemberId, r.InstanceId.Value,
		r.MemberEpoch, r.SubscribedTopicNames, r.SubscribedTopicRegex.Value, r.TopicPartitions)
	answer := ask[*heartbeatAnswer](g, client, r, version)
	code := g.heartbeatError(r)
	switch g.Expect(answer, code); {
	case code != protocol.ErrNone:
	case r.MemberEpoch < 0:
		scenario.Same(g.Run, "the epoch of a member that left", answer.MemberEpoch, r.MemberEpoch)
		g.departed(g.member(r.MemberId), r.MemberEpoch)
	default:
		g.followHeartbeat(client, r, answer)
	}
}

func (g *group) heartbeatError(r *heartbeatRequest) protocol.Error {
	m, holder := g.member(r.MemberId), g.holder(r.InstanceId)
	switch {
	case g.id == "":
		return protocol.ErrInvalidRequest
	case r.MemberEpoch == 0:
		return g.entryError(m, holder)
	case r.MemberEpoch < 0 && g.consumer == nil:
		return protocol.ErrGroupIdNotFound
	case r.MemberEpoch < 0:
		_, code := g.find(who{r.MemberId, r.InstanceId})
		return code
	case g.consumer != nil && holder != nil && holder != m:
		return protocol.ErrFencedInstanceId
	case g.consumer == nil || m == nil || r.InstanceId.Valid && holder == nil:
		return protocol.ErrUnknownMemberId
	case r.MemberEpoch == m.epoch:
		return protocol.ErrNone
	case r.MemberEpoch == m.previous && m.epoch != epochAway && r.TopicPartitions != nil && len(reported(r).without(m.assigned)) == 0:
		return protocol.ErrNone // the answer with the present epoch was lost
	}
	return protocol.ErrFencedMemberEpoch
}

// entryError returns what a client is told that joins. It may be a member already, and a member may hold its group.instance.id.
func (g *group) entryError(m, holder *member) protocol.Error {
	switch {
	case g.consumer == nil && !g.mayUpgrade():
		return protocol.ErrGroupIdNotFound
	case holder != nil && holder != m && holder.isActive():
		return protocol.ErrUnreleasedInstanceId
	case m == nil && holder == nil && len(g.members) >= g.number("group.consumer.max.size"):
		return protocol.ErrGroupMaxSizeReached
	}
	return protocol.ErrNone
}

// reported returns the partitions that a heartbeat says its member has, or nil if it does not say.
func reported(r *heartbeatRequest) (owned places) {
	if r.TopicPartitions != nil {
		owned = places{}
	}
	for _, row := range r.TopicPartitions {
		owned.add(row.TopicId, row.Partitions, 0)
	}
	return owned
}

func (g *group) departed(m *member, epoch int32) {
	if epoch == epochLeft {
		g.removeConsumers(m)
		return
	}
	m.epoch, m.previous, m.assigned, m.revoking, m.limit = epochAway, m.epoch, m.assigned.gotIn(0), nil, nil
}

func (g *group) followHeartbeat(client string, r *heartbeatRequest, answer *heartbeatAnswer) {
	if g.consumer == nil {
		g.upgrade()
	}
	id := r.MemberId
	if id == "" {
		id = g.fresh(answer.MemberId.Value)
	}
	m, isNew := g.seat(who{id, r.InstanceId})
	before := *m
	m.client, m.protocols = client, nil
	m.take(r)
	g.update(isNew || m.subscription() != before.subscription())
	g.learnTarget()
	g.reconcile(m, reported(r))
	g.watch(m)
	scenario.Same(g.Run, "the member id, its epoch, and the heartbeat interval",
		[]any{answer.MemberId.Value, answer.MemberEpoch, answer.HeartbeatIntervalMs}, []any{id, m.epoch, milliseconds(g.interval)})
	isFull := r.RebalanceTimeoutMs >= 0 && (r.SubscribedTopicNames != nil || r.SubscribedTopicRegex.Valid) && r.TopicPartitions != nil
	if answer.Assignment != nil {
		scenario.Same(g.Run, "the member's partitions", assignedBy(answer).String(), m.assigned.String())
	} else if isFull || r.MemberEpoch != before.epoch || before.assigned.String() != m.assigned.String() {
		g.Wrong("%s is not told of its partitions %v", id, m.assigned)
	}
}

// seat returns the member that an accepted request speaks for. It may take the place of a static member, or be new.
func (g *group) seat(w who) (m *member, isNew bool) {
	if m = g.member(w.id); m != nil {
		return m, false
	}
	if holder := g.holder(w.instance); holder != nil {
		return g.replaceConsumer(holder, w.id), false
	}
	m = &member{who: w}
	g.add(m)
	return m, true
}

// take gives the member what a heartbeat says of it. What the heartbeat leaves out stays as it is.
func (m *member) take(r *heartbeatRequest) {
	if r.RebalanceTimeoutMs >= 0 {
		m.patience = fromMilliseconds(r.RebalanceTimeoutMs)
	}
	if r.SubscribedTopicNames != nil {
		m.names = sortedNames(r.SubscribedTopicNames)
	}
	if r.SubscribedTopicRegex.Valid {
		m.expression = r.SubscribedTopicRegex
	}
	if r.RackId.Valid {
		m.rack = r.RackId
	}
	if r.ServerAssignor.Valid {
		m.assignor = r.ServerAssignor
	}
}

func assignedBy(answer *heartbeatAnswer) places {
	all := places{}
	for _, row := range answer.Assignment.TopicPartitions {
		all.add(row.TopicId, row.Partitions, 0)
	}
	return all
}
