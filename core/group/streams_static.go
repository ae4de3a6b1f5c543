package group

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
)

// A static member of a streams group has an instance ID. It keeps its tasks while it restarts: it
// leaves with staticLeaveEpoch, and a member that joins with that instance ID before the session
// expires takes its place, without a rebalance.

func (m *streamsMember) instanceID() protocol.NullString {
	if m == nil || m.metadata == nil {
		return protocol.NullString{}
	}
	return m.metadata.InstanceId
}

// findMember returns the member that sends a heartbeat, or the one that a joining static member
// replaces, or nil.
func (c *streamsGroup) findMember(r *protocol.StreamsGroupHeartbeatRequest) (*streamsMember, error) {
	sender := c.members.At(r.MemberId)
	if !r.InstanceId.Valid || sender.instanceID() == r.InstanceId {
		return sender, nil
	}
	for _, m := range c.members.All {
		switch {
		case m.instanceID() != r.InstanceId:
		case r.MemberEpoch != 0:
			return nil, fmt.Errorf("%w: instance %s is now member %s", protocol.ErrFencedInstanceId, r.InstanceId.Value, m.id)
		case m.epoch != staticLeaveEpoch:
			return nil, fmt.Errorf("%w: instance %s is still member %s", protocol.ErrUnreleasedInstanceId, r.InstanceId.Value, m.id)
		case sender != nil:
			return nil, fmt.Errorf("%w: member %s is in the group, and is not instance %s", protocol.ErrInvalidRequest, sender.id, r.InstanceId.Value)
		default:
			return m, nil
		}
	}
	if r.MemberEpoch != 0 {
		return nil, fmt.Errorf("%w: instance %s is not in the group", protocol.ErrUnknownMemberId, r.InstanceId.Value)
	}
	return sender, nil
}

// leaveTemporarily releases the tasks that a static member was revoking, and keeps the others for
// its successor.
func (c *streamsGroup) leaveTemporarily(m *streamsMember) {
	m.rebalanceTimer.stop()
	c.putCurrentAssignment(m, staticLeaveEpoch, m.previousEpoch, memberStable, m.assigned.withEpoch(0), nil)
	c.endShutdownIfStopped()
}

// endShutdownIfStopped forgets a shutdown request once no member runs. Static members that restart
// would otherwise be shut down again, without ever leaving the group empty.
func (c *streamsGroup) endShutdownIfStopped() {
	for _, m := range c.members.All {
		if m.epoch != staticLeaveEpoch {
			return
		}
	}
	c.shutdownRequester = ""
}

// replaceStaticMember moves the state of a member that has left temporarily to the joining one.
// In another process, the member acquires its tasks again, because other threads may hold them there
// as standby tasks.
func (c *streamsGroup) replaceStaticMember(old *streamsMember, r *protocol.StreamsGroupHeartbeatRequest, isNewTopology bool) {
	metadata, target, assigned := old.metadata, old.target, old.assigned
	if isNewTopology {
		target = nil
	}
	if isNewTopology || r.ProcessId.Valid && r.ProcessId.Value != old.processID() {
		assigned = nil
	}
	c.writeMemberTombstones(old.id)
	if metadata != nil {
		c.putMember(r.MemberId, metadata)
	}
	c.PutTarget(r.MemberId, target)
	c.putCurrentAssignment(c.members.At(r.MemberId), 0, 0, memberStable, assigned, nil)
	c.endpointChanges++
	c.estimateBytes()
}

// affectsAssignment reports whether a static member's new metadata calls for a rebalance. Its client
// ID, host and endpoint may differ after each restart.
func affectsAssignment(old, now *protocol.StreamsGroupMemberMetadataValue) bool {
	return old.TopologyEpoch != now.TopologyEpoch || old.RackId != now.RackId || old.ProcessId != now.ProcessId ||
		!slices.Equal(old.ClientTags, now.ClientTags)
}
