package precondition

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/core/wire"
	"barnabas/sim/internal/checks/violation"
)

// This file checks the memberships and assignments of classic, consumer and streams groups.

// unit is what only one member may own: a partition of a consumer group, or an active task.
type unit struct {
	name      string // the bytes of a topic ID, or a subtopology
	partition int32
}

// units holds units with the member epoch in which each was assigned.
type units map[unit]int32

func (u units) add(name string, partitions, epochs []int32, epoch int32) units {
	for i, partition := range partitions {
		u[unit{name, partition}] = epoch
		if i < len(epochs) {
			u[unit{name, partition}] = epochs[i]
		}
	}
	return u
}

func (u units) has(one unit) bool {
	_, ok := u[one]
	return ok
}

// any reports whether a unit matches.
func (u units) any(matches func(unit) bool) bool {
	for one := range u {
		if matches(one) {
			return true
		}
	}
	return false
}

func (u units) equals(other units) bool {
	return len(u) == len(other) && !u.any(func(one unit) bool { return !other.has(one) })
}

// assignment is the current assignment of a member of a consumer or streams group.
type assignment struct {
	epoch           int32
	assigned, owned units // owned includes those that it must revoke
	isStreams       bool
	isRevoking      bool // something, which may be a standby or warm-up task
}

// group is the state of one group ID.
type group struct {
	classic *version[*protocol.GroupMetadataValue]
	epoch   *version[int32] // of a consumer or streams group, or 0
	size    *version[int]   // the members with an assignment
	members map[string]*version[*assignment]
	targets map[string]units
	owners  map[unit]string
}

func (t *term) group(id string) *group {
	if t.groups[id] == nil {
		t.groups[strings.Clone(id)] = &group{
			members: map[string]*version[*assignment]{}, targets: map[string]units{}, owners: map[unit]string{},
		}
	}
	return t.groups[id]
}

// applyGroup applies a record of __consumer_offsets.
func (t *term) applyGroup(b *batch, e entry, p *Process) {
	id, fault := "", ""
	switch k := e.key.(type) {
	case *protocol.OffsetCommitKey:
		if p != nil && e.value == nil {
			id, fault = k.Group, p.faultOfOffsetDeletion(t, *k, b)
		}
		t.offsets.apply(b, *k, e)
	case *protocol.GroupMetadataKey:
		next, _ := e.value.(*protocol.GroupMetadataValue)
		id, fault = k.Group, t.group(k.Group).setClassic(b, next)
	case *protocol.ConsumerGroupMetadataKey:
		id, fault = k.GroupId, t.group(k.GroupId).setEpoch(b, e.value)
	case *protocol.StreamsGroupMetadataKey:
		id, fault = k.GroupId, t.group(k.GroupId).setEpoch(b, e.value)
	case *protocol.ConsumerGroupTargetAssignmentMemberKey:
		t.group(k.GroupId).targets[k.MemberId] = targetOf(e.value)
	case *protocol.StreamsGroupTargetAssignmentMemberKey:
		t.group(k.GroupId).targets[k.MemberId] = targetOf(e.value)
	case *protocol.ConsumerGroupCurrentMemberAssignmentKey:
		id, fault = k.GroupId, t.assign(b, k.GroupId, k.MemberId, assignmentOf(e.value), p)
	case *protocol.StreamsGroupCurrentMemberAssignmentKey:
		id, fault = k.GroupId, t.assign(b, k.GroupId, k.MemberId, assignmentOf(e.value), p)
	}
	if p != nil && id != "" && !p.require(unjustifiedGroupChange, fault == "") {
		p.reportf(unjustifiedGroupChange, "writes a record of group %.100q that %s", violation.Group(id), fault)
	}
}

func (g *group) setClassic(b *batch, next *protocol.GroupMetadataValue) (fault string) {
	before := g.classic.latest()
	g.classic = g.classic.then(next, b)
	if before != nil && next != nil && next.Generation < before.Generation {
		return fmt.Sprintf("lowers its generation from %d to %d", before.Generation, next.Generation)
	}
	return ""
}

func (g *group) setEpoch(b *batch, value protocol.Message) (fault string) {
	before, next := g.epoch.latest(), int32(0)
	switch v := value.(type) {
	case *protocol.ConsumerGroupMetadataValue:
		next = v.Epoch
	case *protocol.StreamsGroupMetadataValue:
		next = v.Epoch
	}
	g.epoch = g.epoch.then(next, b)
	if value != nil && next < before {
		return fmt.Sprintf("lowers its epoch from %d to %d", before, next)
	}
	return ""
}

func targetOf(value protocol.Message) units {
	target := units{}
	switch v := value.(type) {
	case *protocol.ConsumerGroupTargetAssignmentMemberValue:
		for _, row := range v.TopicPartitions {
			target.add(string(row.TopicId[:]), row.Partitions, nil, 0)
		}
	case *protocol.StreamsGroupTargetAssignmentMemberValue:
		for _, row := range v.ActiveTasks {
			target.add(row.SubtopologyId, row.Partitions, nil, 0)
		}
	}
	return target
}

// assignmentOf returns nil for a tombstone.
func assignmentOf(value protocol.Message) *assignment {
	a := &assignment{assigned: units{}, owned: units{}}
	switch v := value.(type) {
	case *protocol.ConsumerGroupCurrentMemberAssignmentValue:
		a.epoch, a.isRevoking = v.MemberEpoch, len(v.PartitionsPendingRevocation) > 0
		for i, row := range slices.Concat(v.AssignedPartitions, v.PartitionsPendingRevocation) {
			a.add(string(row.TopicId[:]), row.Partitions, row.AssignmentEpochs, i < len(v.AssignedPartitions))
		}
	case *protocol.StreamsGroupCurrentMemberAssignmentValue:
		a.epoch, a.isStreams = v.MemberEpoch, true
		a.isRevoking = len(v.ActiveTasksPendingRevocation)+len(v.StandbyTasksPendingRevocation)+
			len(v.WarmupTasksPendingRevocation) > 0
		for i, row := range slices.Concat(v.ActiveTasks, v.ActiveTasksPendingRevocation) {
			a.add(row.SubtopologyId, row.Partitions, row.AssignmentEpochs, i < len(v.ActiveTasks))
		}
	default:
		return nil
	}
	return a
}

func (a *assignment) add(name string, partitions, epochs []int32, isAssigned bool) {
	a.owned.add(name, partitions, epochs, a.epoch)
	if isAssigned {
		a.assigned.add(name, partitions, epochs, a.epoch)
	}
}

// assign applies a member's assignment, and describes what is wrong with it if p is not nil.
func (t *term) assign(b *batch, id, member string, next *assignment, p *Process) (fault string) {
	g := t.group(id)
	before, size := g.members[member].latest(), g.size.latest()
	if p != nil && next != nil {
		fault = p.faultOfAssignment(g, id, member, before, next)
	}
	g.members[member] = g.members[member].then(next, b)
	if before != nil {
		size--
		for one := range before.owned {
			delete(g.owners, one)
		}
	}
	if next != nil {
		size++
		for one := range next.owned {
			g.owners[one] = member
		}
	}
	if size != g.size.latest() {
		g.size = g.size.then(size, b)
	}
	return fault
}

// faultOfAssignment describes why a member may not get the next assignment, or returns "".
func (p *Process) faultOfAssignment(g *group, id, member string, before, next *assignment) string {
	if before == nil {
		before = &assignment{}
	}
	isOwnedByOther := func(one unit) bool { return g.owners[one] != "" && g.owners[one] != member }
	isOutsideTarget := func(one unit) bool { return !before.owned.has(one) && !g.targets[member].has(one) }
	isReleased := func(one unit) bool { return before.owned.has(one) && !next.owned.has(one) }
	switch {
	case next.owned.any(isOwnedByOther):
		return fmt.Sprintf("gives member %s what another member still owns", member)
	case next.epoch <= 0: // a static member leaves, or its successor takes over
	case next.epoch < before.epoch:
		return fmt.Sprintf("lowers the epoch of member %s from %d to %d", member, before.epoch, next.epoch)
	case next.epoch > before.epoch && len(next.owned) > len(next.assigned):
		return fmt.Sprintf("advances the epoch of member %s before its revocation", member)
	case next.owned.any(isOutsideTarget):
		return fmt.Sprintf("gives member %s what is not in its target assignment", member)
	case before.owned.any(isReleased) && !p.hasReportedRelease(id, member, isReleased):
		return fmt.Sprintf("frees what member %s has not reported as revoked", member)
	}
	return ""
}

// hasReportedRelease reports whether a request in progress lists what the member owns, without any
// released unit. The list of a classic member is not parsed.
func (p *Process) hasReportedRelease(id, member string, isReleased func(unit) bool) bool {
	// The successor of a static member may leave the choice of its ID to the coordinator.
	isSender := func(group, sender string) bool { return group == id && (sender == member || sender == "") }
	return anyRequest(p, func(_ *wire.Request, m *protocol.ConsumerGroupHeartbeatRequest) bool {
		owned := units{}
		for _, row := range m.TopicPartitions {
			owned.add(string(row.TopicId[:]), row.Partitions, nil, 0)
		}
		return isSender(m.GroupId, m.MemberId) && m.TopicPartitions != nil && !owned.any(isReleased)
	}) || anyRequest(p, func(_ *wire.Request, m *protocol.StreamsGroupHeartbeatRequest) bool {
		owned := units{}
		for _, row := range m.ActiveTasks {
			owned.add(row.SubtopologyId, row.Partitions, nil, 0)
		}
		return isSender(m.GroupId, m.MemberId) && m.ActiveTasks != nil && !owned.any(isReleased)
	}) || anyRequest(p, func(_ *wire.Request, m *protocol.JoinGroupRequest) bool {
		return isSender(m.GroupId, m.MemberId)
	})
}

// requireAssignment checks that a heartbeat's response has a committed epoch and assignment.
func (p *Process) requireAssignment(id, member string, epoch int32, assigned units, since uint64) {
	t, w := p.coordinatorOf(protocol.ConsumerOffsets, id, since)
	if t == nil {
		return
	}
	matches := func(a *assignment) bool { return a != nil && a.epoch == epoch && a.assigned.equals(assigned) }
	if !p.require(unjustifiedResponse, t.group(id).members[member].wasCurrent(w, matches)) {
		p.reportf(unjustifiedResponse,
			"gives member %s of group %.100q an assignment in epoch %d that no committed record has",
			member, violation.Group(id), epoch)
	}
}

func (p *Process) checkConsumerHeartbeat(
	m *protocol.ConsumerGroupHeartbeatRequest, response *protocol.ConsumerGroupHeartbeatResponse, since uint64,
) {
	if response.ErrorCode != protocol.ErrNone || response.Assignment == nil {
		return
	}
	assigned := units{}
	for _, row := range response.Assignment.TopicPartitions {
		assigned.add(string(row.TopicId[:]), row.Partitions, nil, 0)
	}
	p.requireAssignment(m.GroupId, response.MemberId.Value, response.MemberEpoch, assigned, since)
}

func (p *Process) checkStreamsHeartbeat(
	m *protocol.StreamsGroupHeartbeatRequest, response *protocol.StreamsGroupHeartbeatResponse, since uint64,
) {
	if response.ErrorCode != protocol.ErrNone || response.ActiveTasks == nil {
		return
	}
	assigned := units{}
	for _, row := range response.ActiveTasks {
		assigned.add(row.SubtopologyId, row.Partitions, nil, 0)
	}
	p.requireAssignment(m.GroupId, response.MemberId, response.MemberEpoch, assigned, since)
}

// checkSyncGroup checks that a member gets an assignment of a committed generation.
func (p *Process) checkSyncGroup(m *protocol.SyncGroupRequest, response *protocol.SyncGroupResponse, since uint64) {
	t, w := p.coordinatorOf(protocol.ConsumerOffsets, m.GroupId, since)
	if response.ErrorCode != protocol.ErrNone || t == nil {
		return
	}
	g := t.group(m.GroupId)
	isClassic := g.classic.wasCurrent(w, func(v *protocol.GroupMetadataValue) bool {
		return v != nil && v.Generation == m.GenerationId && slices.ContainsFunc(v.Members, func(member protocol.MemberMetadata) bool {
			return member.MemberId == m.MemberId && bytes.Equal(member.Assignment, response.Assignment)
		})
	})
	isInConsumerGroup := g.members[m.MemberId].wasCurrent(w, func(a *assignment) bool {
		return a != nil &&
			a.epoch == m.GenerationId
	})
	if !p.require(unjustifiedResponse, isClassic || isInConsumerGroup) {
		p.reportf(unjustifiedResponse,
			"gives member %s of group %.100q an assignment in generation %d that no committed record has",
			m.MemberId, violation.Group(m.GroupId), m.GenerationId)
	}
}
