package group

import (
	"bytes"
	"fmt"
	"slices"

	"barnabas/core/protocol"
)

// CheckStreamsHeartbeat validates a request without looking at the group's state. All of its errors
// are fatal to the application.
func (s *Groups) CheckStreamsHeartbeat(m *protocol.StreamsGroupHeartbeatRequest) error {
	invalid := func(text string) error { return fmt.Errorf("%w: %s", protocol.ErrInvalidRequest, text) }
	isJoin := m.MemberEpoch == 0
	switch {
	case m.GroupId == "":
		return invalid("the group ID must not be empty")
	case m.MemberId == "":
		return invalid("the member ID must not be empty")
	case m.InstanceId.Valid && m.InstanceId.Value == "":
		return invalid("the instance ID must not be empty")
	case m.RackId.Valid && m.RackId.Value == "":
		return invalid("the rack ID must not be empty")
	case m.MemberEpoch == staticLeaveEpoch && !m.InstanceId.Valid:
		return invalid("the instance ID must be set when leaving temporarily")
	case m.MemberEpoch < staticLeaveEpoch:
		return invalid(fmt.Sprintf("invalid member epoch %d", m.MemberEpoch))
	case (m.ActiveTasks == nil) != (m.StandbyTasks == nil) || (m.ActiveTasks == nil) != (m.WarmupTasks == nil):
		return invalid("active, standby and warm-up tasks must be all null or all non-null")
	case isJoin && m.RebalanceTimeoutMs < 0:
		return invalid("the rebalance timeout must be set when joining")
	case isJoin && (m.ActiveTasks == nil || len(m.ActiveTasks)+len(m.StandbyTasks)+len(m.WarmupTasks) > 0):
		return invalid("the owned tasks must be empty lists when joining")
	case isJoin && m.Topology == nil:
		return invalid("the topology must be set when joining")
	case !isJoin && m.Topology != nil:
		return invalid("the topology may be set only when joining")
	}
	if n, limit := streamsMemberBytes(m), s.options.Config.MaxMemberBytes(); n > limit {
		return fmt.Errorf("%w: the member's metadata and topology take %d bytes, and the limit is %d: raise max.message.bytes of %s",
			protocol.ErrGroupMaxSizeReached, n, limit, protocol.ConsumerOffsets)
	}
	if m.Topology != nil {
		return checkTopology(topologyRecord(m.Topology))
	}
	return nil
}

// TryFastStreamsHeartbeat handles the common heartbeat that changes nothing and needs no update. It
// appends nothing, so the response need not wait for a commit. If it returns false, the caller must
// run StreamsHeartbeat.
func (s *Groups) TryFastStreamsHeartbeat(m *protocol.StreamsGroupHeartbeatRequest, reply func(*protocol.StreamsGroupHeartbeatResponse, error)) bool {
	c, is := groupAs[*streamsGroup](s.groups.At(m.GroupId))
	if !is || m.MemberEpoch <= 0 || m.RackId.Valid || m.RebalanceTimeoutMs >= 0 || m.Topology != nil || m.ActiveTasks != nil || m.StandbyTasks != nil ||
		m.WarmupTasks != nil || m.ProcessId.Valid || m.UserEndpoint != nil || m.ClientTags != nil || m.ShutdownApplication {
		return false
	}
	member := c.members.At(m.MemberId)
	if member == nil || !c.hasJoinData(member) || member.epoch != m.MemberEpoch || !c.isReconciled(member) || c.epoch != c.assignmentEpoch ||
		!c.configureTopology().isReady() || c.configured.metadataHash != c.metadataHash || c.standbyReplicas != c.config().StandbyReplicasOf(m.GroupId) ||
		m.InstanceId.Valid && m.InstanceId != member.instanceID() {
		return false
	}
	c.resetSessionTimer(member)
	c.updateTaskOffsets(member, m)
	reply(c.heartbeatResponse(member, m.EndpointInformationEpoch), nil)
	return true
}

// StreamsHeartbeat handles StreamsGroupHeartbeat, with which a member joins, stays or leaves. The
// response carries the member epoch, the tasks if they have changed, and any status that blocks the
// application. The reply also receives the internal topics that the caller must create.
func (s *Groups) StreamsHeartbeat(from Client, m *protocol.StreamsGroupHeartbeatRequest,
	reply func(response *protocol.StreamsGroupHeartbeatResponse, topicsToCreate []protocol.CreatableTopic, err error),
) {
	response, topicsToCreate, err := s.streamsHeartbeat(from, m)
	if err != nil {
		response = &protocol.StreamsGroupHeartbeatResponse{}
		response.ErrorCode, response.ErrorMessage = errorCodeAndMessage(err)
	}
	s.host.Respond(func(err error) { reply(response, topicsToCreate, err) })
}

func (s *Groups) streamsHeartbeat(from Client, m *protocol.StreamsGroupHeartbeatRequest) (*protocol.StreamsGroupHeartbeatResponse, []protocol.CreatableTopic, error) {
	c, member, err := s.resolveStreamsMember(m)
	if err == nil && member == nil {
		err = s.admit(m.GroupId)
	}
	if m.MemberEpoch < 0 && m.ShutdownApplication && c != nil && c.numMembers() > 0 {
		c.shutdownRequester = m.MemberId // also if the member was already removed
	}
	if err != nil {
		return nil, nil, err
	}
	if m.MemberEpoch < 0 {
		if m.MemberEpoch == staticLeaveEpoch {
			c.leaveTemporarily(member)
		} else {
			c.removeMember(member)
		}
		response := protocol.NewStreamsGroupHeartbeatResponse()
		response.MemberId, response.MemberEpoch, response.Status = m.MemberId, m.MemberEpoch, []protocol.Status{}
		return response, nil, nil
	}
	report := ownedTasks{isReported: true}
	if c == nil {
		g, epoch := s.clearForNewType(m.GroupId) // an application that used the classic protocol keeps its offsets
		c = newStreamsGroup(s, g)
		c.epoch = epoch
		g.setType(c)
	} else if report, err = c.ownedTasksOf(m); err != nil {
		return nil, nil, err
	}
	var had taskSet
	if member != nil {
		had, report.isRetry = member.assigned, m.MemberEpoch > 0 && m.MemberEpoch != member.epoch
	}
	if delay := c.config().InitialDelayOf(m.GroupId); c.members.Len() == 0 && delay > 0 {
		c.initialDelayTimer.set(s.host, delay, func() { c.UpdateGroupEpoch(false) })
	}
	changed := c.updateTopology(m.Topology)
	if member != nil && member.epoch == staticLeaveEpoch {
		c.replaceStaticMember(member, m, changed)
		changed = changed || c.scheduler.isBusy // an assignment in progress may have the previous member ID
	}
	changed = c.updateMember(from, m) || changed
	c.UpdateGroupEpoch(changed)
	member = c.members.At(m.MemberId)
	if m.ShutdownApplication {
		c.shutdownRequester = m.MemberId
	}
	c.reconcile(member, report)
	c.updateTaskOffsets(member, m)
	c.resetSessionTimer(member)
	response := c.heartbeatResponse(member, m.EndpointInformationEpoch)
	// Tasks are granted and revoked within an epoch. If that response was lost, only the report shows it.
	mayLackAssignment := m.MemberEpoch != member.epoch || report.isReported && !report.tasks.equal(member.assigned)
	if m.MemberEpoch == 0 || mayLackAssignment || !had.equal(member.assigned) {
		response.ActiveTasks, response.StandbyTasks, response.WarmupTasks = heartbeatTaskIDs(member.assigned, roleActive), heartbeatTaskIDs(member.assigned, roleStandby), heartbeatTaskIDs(member.assigned, roleWarmup)
	}
	return response, c.configureTopology().topicsToCreate, nil
}

// heartbeatTaskIDs converts tasks for a response. It returns an empty list if there are none,
// because null means unchanged.
func heartbeatTaskIDs(all taskSet, r taskRole) []protocol.StreamsGroupHeartbeatResponseTaskIds {
	rows := []protocol.StreamsGroupHeartbeatResponseTaskIds{}
	forEachSubtopology(all, r, func(subtopology string, partitions, _ []int32) {
		rows = append(rows, protocol.StreamsGroupHeartbeatResponseTaskIds{SubtopologyId: subtopology, Partitions: partitions})
	})
	return rows
}

// ownedTasksOf returns the tasks that the member reports as owned. Errors: INVALID_REQUEST for
// tasks that are not in the topology.
func (c *streamsGroup) ownedTasksOf(m *protocol.StreamsGroupHeartbeatRequest) (ownedTasks, error) {
	var all []assignedTask
	if c.topology == nil {
		return ownedTasks{isReported: true}, nil
	}
	l := c.configureTopology()
	for r, rows := range [numRoles][]protocol.StreamsGroupHeartbeatRequestTaskIds{m.ActiveTasks, m.StandbyTasks, m.WarmupTasks} {
		for i := range rows {
			if s := l.subtopology(rows[i].SubtopologyId); l.isReady() && (s == nil || slices.ContainsFunc(rows[i].Partitions, func(p int32) bool { return p < 0 || p >= s.numTasks })) {
				return ownedTasks{}, fmt.Errorf("%w: the reported tasks of subtopology %s are not in the topology", protocol.ErrInvalidRequest, rows[i].SubtopologyId)
			}
			all = appendTasks(all, taskRole(r), rows[i].SubtopologyId, rows[i].Partitions, nil, 0)
		}
	}
	return ownedTasks{isReported: m.ActiveTasks != nil, tasks: newSortedSet(all)}, nil
}

// heartbeatResponse returns a response with the member's epoch and the group's status. The status
// list is never null, which clients would take to mean unchanged.
func (c *streamsGroup) heartbeatResponse(m *streamsMember, endpoints int32) *protocol.StreamsGroupHeartbeatResponse {
	response := &protocol.StreamsGroupHeartbeatResponse{
		MemberId: m.id, MemberEpoch: m.epoch, HeartbeatIntervalMs: milliseconds(c.Timeouts().Heartbeat), Status: []protocol.Status{},
		EndpointInformationEpoch: c.endpointEpoch(), TaskOffsetIntervalMs: taskOffsetIntervalMs,
		AcceptableRecoveryLag64: acceptableRecoveryLag,
	}
	addStatus := func(code int8, text string, args ...any) {
		response.Status = append(response.Status, protocol.Status{StatusCode: code, StatusDetail: fmt.Sprintf(text, args...)})
	}
	if m.metadata.TopologyEpoch < c.topology.Epoch {
		addStatus(statusStaleTopology, "The member's topology epoch %d is behind the group's topology epoch %d.", m.metadata.TopologyEpoch, c.topology.Epoch)
	}
	if problem := c.configureTopology().status; problem != nil {
		response.Status = append(response.Status, *problem)
	}
	if c.initialDelayTimer.isSet() {
		addStatus(statusAssignmentDelayed, "The assignment is delayed until the initial rebalance delay has passed.")
	}
	if c.shutdownRequester != "" {
		addStatus(statusShutdownApplication, "Member %s encountered a fatal error and requested a shutdown of the application.", c.shutdownRequester)
	}
	if missing := c.missingTags(m); len(missing) > 0 {
		addStatus(StatusMissingClientTags, "The member lacks the client tags %v; set client.tag.KEY for each.", missing)
	}
	if response.EndpointInformationEpoch != endpoints {
		response.PartitionsByUserEndpoint = c.partitionsByEndpoint()
	}
	return response
}

// StatusMissingClientTags is the status of a member that lacks a required client tag. Clients know
// it from version 1 of StreamsGroupHeartbeat on.
const StatusMissingClientTags int8 = 6

// missingTags returns the client tags that the group requires and the member lacks.
func (c *streamsGroup) missingTags(m *streamsMember) []string {
	if c.config().RequiredTagsOf == nil {
		return nil
	}
	return slices.DeleteFunc(c.config().RequiredTagsOf(c.group.id), func(key string) bool {
		return slices.ContainsFunc(m.metadata.ClientTags, func(t protocol.StreamsGroupMemberMetadataKeyValue) bool { return t.Key == key })
	})
}

// resolveStreamsMember returns the group and the member that the request identifies. Either may be
// nil for a join, and a static member may have another ID then. It changes nothing if it returns an
// error.
func (s *Groups) resolveStreamsMember(m *protocol.StreamsGroupHeartbeatRequest) (*streamsGroup, *streamsMember, error) {
	g := s.groups.At(m.GroupId)
	c, is := groupAs[*streamsGroup](g)
	isJoin := m.MemberEpoch == 0
	if !is {
		switch {
		case m.MemberEpoch < 0:
			return nil, nil, fmt.Errorf("%w: streams group %s does not exist", protocol.ErrGroupIdNotFound, m.GroupId)
		case !isJoin:
			// Kafka returns GROUP_ID_NOT_FOUND, which is fatal to the application. This error makes
			// its members rejoin.
			return nil, nil, fmt.Errorf("%w: streams group %s does not exist", protocol.ErrUnknownMemberId, m.GroupId)
		case g != nil && g.classic.members.Len() > 0:
			return nil, nil, fmt.Errorf("%w: group %s has members that use the classic protocol; stop them first", protocol.ErrGroupIdNotFound, m.GroupId)
		case s.streamsJoinBytes(m) > s.maxGroupBytes():
			return nil, nil, errGroupTooLarge
		}
		return nil, nil, g.checkTypeChange(typeStreams)
	}
	member, err := c.findMember(m)
	switch {
	case err != nil:
		return c, nil, err
	case isJoin:
		return c, member, c.validateJoin(member, m)
	case member == nil:
		return c, nil, fmt.Errorf("%w: member %s is not in the group", protocol.ErrUnknownMemberId, m.MemberId)
	case m.MemberEpoch < 0:
		return c, member, nil
	case !c.hasJoinData(member):
		return c, nil, errMemberRecordsLost
	}
	return c, member, c.checkEpoch(member, m)
}

// hasJoinData reports whether the group has what the member sent in its join. See errMemberRecordsLost.
func (c *streamsGroup) hasJoinData(m *streamsMember) bool {
	return m.metadata != nil && c.topology != nil
}

// validateJoin checks that a member may join. The topology cannot change while the group has other
// members.
func (c *streamsGroup) validateJoin(member *streamsMember, m *protocol.StreamsGroupHeartbeatRequest) error {
	others := c.members.Len()
	if member != nil {
		others--
	}
	switch {
	case member == nil && others >= c.config().MaxSize:
		return fmt.Errorf("%w: the group has %d members", protocol.ErrGroupMaxSizeReached, others)
	case others == 0 && c.groups.streamsJoinBytes(m) > c.groups.maxGroupBytes(),
		others > 0 && member == nil && c.estimatedBytes+c.groups.streamsJoinBytes(m) > c.groups.maxGroupBytes():
		return errGroupTooLarge
	case c.topology == nil || others == 0 || m.Topology.Epoch < c.topology.Epoch:
		return nil
	case !isSameTopology(c.topology, topologyRecord(m.Topology)):
		return fmt.Errorf("%w: the topology differs from that of the other members; stop all members, and restart them with the new topology", protocol.ErrInvalidRequest)
	}
	return nil
}

// checkEpoch validates the member epoch of a request. The previous epoch is accepted too, because
// the response with the current one may have been lost, but only if the member owns a subset of its
// assignment.
func (c *streamsGroup) checkEpoch(member *streamsMember, m *protocol.StreamsGroupHeartbeatRequest) error {
	if m.MemberEpoch == member.epoch {
		return nil
	}
	if m.MemberEpoch == member.previousEpoch && m.MemberEpoch < member.epoch && m.ActiveTasks != nil {
		if r, err := c.ownedTasksOf(m); err == nil {
			if _, unassigned := r.tasks.split(member.assigned); len(unassigned) == 0 {
				return nil
			}
		}
	}
	return fmt.Errorf("%w: the member epoch is %d, not %d; the member must abandon its tasks and rejoin", protocol.ErrFencedMemberEpoch,
		member.epoch, m.MemberEpoch)
}

func isSameTopology(a, b *protocol.StreamsGroupTopologyValue) bool {
	return bytes.Equal(encodeVersioned(a, 0), encodeVersioned(b, 0))
}

// updateTopology stores a joining member's topology if it differs, as it does for the first member
// of a new version of the application. A topology older than the group's is ignored.
func (c *streamsGroup) updateTopology(m *protocol.StreamsGroupHeartbeatTopology) (changed bool) {
	if m == nil || c.topology != nil && m.Epoch < c.topology.Epoch && c.members.Len() > 0 {
		return false
	}
	v := topologyRecord(m)
	if c.topology != nil && isSameTopology(c.topology, v) {
		return false
	}
	c.putTopology(v)
	return true
}

// updateMember updates the member from the request, and reports whether that calls for a new
// assignment.
func (c *streamsGroup) updateMember(from Client, r *protocol.StreamsGroupHeartbeatRequest) (changed bool) {
	v, m := protocol.StreamsGroupMemberMetadataValue{}, c.members.At(r.MemberId)
	if m != nil && m.metadata != nil {
		v = *m.metadata
	}
	v.ClientId, v.ClientHost = from.ID, from.Host
	if r.InstanceId.Valid {
		v.InstanceId = r.InstanceId
	}
	if r.RackId.Valid {
		v.RackId = r.RackId
	}
	if r.RebalanceTimeoutMs >= 0 {
		v.RebalanceTimeoutMs = r.RebalanceTimeoutMs
	}
	if r.Topology != nil {
		v.TopologyEpoch = r.Topology.Epoch
	}
	if r.ProcessId.Valid {
		v.ProcessId = r.ProcessId.Value
	}
	if r.UserEndpoint != nil {
		v.UserEndpoint = &protocol.StreamsGroupMemberMetadataEndpoint{Host: r.UserEndpoint.Host, Port: r.UserEndpoint.Port}
	} else if r.MemberEpoch == 0 {
		v.UserEndpoint = nil
	}
	if r.ClientTags != nil {
		v.ClientTags = nil
		for _, t := range r.ClientTags {
			v.ClientTags = append(v.ClientTags, protocol.StreamsGroupMemberMetadataKeyValue(t))
		}
	}
	if m != nil && m.metadata != nil && bytes.Equal(encodeVersioned(m.metadata, 0), encodeVersioned(&v, 0)) {
		return false
	}
	changed = m == nil || m.metadata == nil || !v.InstanceId.Valid || affectsAssignment(m.metadata, &v)
	c.putMember(r.MemberId, &v)
	if !changed {
		c.endpointChanges++
		c.estimateBytes()
	}
	return changed
}

// StreamsHeartbeatBytes bounds what a heartbeat adds to its decision: the member, and the topology
// with its tasks.
func (s *Groups) StreamsHeartbeatBytes(m *protocol.StreamsGroupHeartbeatRequest) int {
	if c, is := groupAs[*streamsGroup](s.groups.At(m.GroupId)); is && c.configured != nil && c.configured.topicsVersion != s.options.Topics.Version() {
		c.estimateBytes() // the topics may have gained partitions
	}
	return min(s.streamsJoinBytes(m), s.maxGroupBytes())
}

// streamsJoinBytes bounds the member of a heartbeat, and its topology with the tasks. Explicit
// partition counts are included even while source topics are missing.
func (s *Groups) streamsJoinBytes(m *protocol.StreamsGroupHeartbeatRequest) int {
	n := memberKeysBytes(m.GroupId, m.MemberId) + streamsMemberBytes(m)
	if m.Topology != nil {
		n += newConfiguredTopology(topologyRecord(m.Topology), s.options.Topics).taskBytes()
	}
	return n
}

// streamsMemberBytes bounds the metadata and the topology in a heartbeat.
func streamsMemberBytes(m *protocol.StreamsGroupHeartbeatRequest) int {
	n := len(m.InstanceId.Value) + len(m.RackId.Value) + len(m.ProcessId.Value)
	for _, t := range m.ClientTags {
		n += len(t.Key) + len(t.Value) + 8
	}
	if m.UserEndpoint != nil {
		n += len(m.UserEndpoint.Host)
	}
	if m.Topology != nil {
		n += len(encodeVersioned(topologyRecord(m.Topology), 0))
	}
	return n
}
