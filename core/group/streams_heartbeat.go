package group

import (
	"bytes"
	"fmt"
	"slices"

	"barnabas/core/protocol"
)

// CheckStreamsHeartbeat says whether a request makes sense in itself. Every error ends the application.
func (s *Groups) CheckStreamsHeartbeat(m *protocol.StreamsGroupHeartbeatRequest) error {
	bad := func(text string) error { return fmt.Errorf("%w: %s", protocol.ErrInvalidRequest, text) }
	joins := m.MemberEpoch == 0
	switch {
	case m.GroupId == "":
		return bad("it names no group")
	case m.MemberId == "":
		return bad("it has no member id")
	case m.InstanceId.Valid:
		return bad("streams groups have no static members yet: take group.instance.id away")
	case m.RackId.Valid && m.RackId.Value == "":
		return bad("its rack id is empty")
	case m.MemberEpoch < epochLeft:
		return bad(fmt.Sprintf("there is no member epoch %d", m.MemberEpoch))
	case m.TaskOffsets != nil || m.TaskEndOffsets != nil:
		return bad("offsets of tasks can't be told yet")
	case len(m.WarmupTasks) > 0:
		return bad("there are no warm-up tasks yet")
	case (m.ActiveTasks == nil) != (m.StandbyTasks == nil) || (m.ActiveTasks == nil) != (m.WarmupTasks == nil):
		return bad("active, standby and warm-up tasks must be all null or all non-null")
	case joins && m.RebalanceTimeoutMs < 0:
		return bad("a member that joins has a rebalance timeout")
	case joins && (m.ActiveTasks == nil || len(m.ActiveTasks)+len(m.StandbyTasks) > 0):
		return bad("a member that joins has given up its tasks, and says so")
	case joins && m.Topology == nil:
		return bad("a member that joins brings the topology")
	case !joins && m.Topology != nil:
		return bad("only a member that joins brings the topology")
	}
	if n, most := streamsMemberBytes(m), s.options.Settings.MemberBytesMax(); n > most {
		return fmt.Errorf("%w: the member's metadata and topology take %d bytes, and the limit is %d: raise max.message.bytes of %s",
			protocol.ErrGroupMaxSizeReached, n, most, protocol.ConsumerOffsets)
	}
	if m.Topology != nil {
		return checkTopology(topologyOf(m.Topology))
	}
	return nil
}

// KeepStreamsAlive answers a heartbeat that neither brings nor gets anything new, which most are. It appends nothing, so the answer need not
// wait. False: the request has to be decided on.
func (s *Groups) KeepStreamsAlive(m *protocol.StreamsGroupHeartbeatRequest, reply func(*protocol.StreamsGroupHeartbeatResponse, error)) bool {
	c, is := kindOf[*streams](s.groups.At(m.GroupId))
	if !is || m.MemberEpoch <= 0 || m.RackId.Valid || m.RebalanceTimeoutMs >= 0 || m.Topology != nil || m.ActiveTasks != nil || m.StandbyTasks != nil ||
		m.WarmupTasks != nil || m.ProcessId.Valid || m.UserEndpoint != nil || m.ClientTags != nil || m.ShutdownApplication {
		return false
	}
	member := c.members.At(m.MemberId)
	if member == nil || member.epoch != m.MemberEpoch || !c.isReconciled(member) || c.epoch != c.targetEpoch || !c.arrange().isReady() ||
		c.layout.hash != c.hash || c.standbys != c.settings().StandbysOf(m.GroupId) {
		return false
	}
	c.watch(member)
	reply(c.heartbeatAnswer(member, m.EndpointInformationEpoch), nil)
	return true
}

// StreamsHeartbeat has a member join, go on or leave. It tells the client of its member epoch, of its tasks when they change, and of what keeps
// the application from running. wanted are the topics that have to be made first.
func (s *Groups) StreamsHeartbeat(from Client, m *protocol.StreamsGroupHeartbeatRequest,
	reply func(answer *protocol.StreamsGroupHeartbeatResponse, wanted []protocol.CreatableTopic, err error),
) {
	answer, wanted, err := s.streamsHeartbeat(from, m)
	if err != nil {
		answer = &protocol.StreamsGroupHeartbeatResponse{}
		answer.ErrorCode, answer.ErrorMessage = refusal(err)
	}
	s.host.Answer(func(err error) { reply(answer, wanted, err) })
}

func (s *Groups) streamsHeartbeat(from Client, m *protocol.StreamsGroupHeartbeatRequest) (*protocol.StreamsGroupHeartbeatResponse, []protocol.CreatableTopic, error) {
	c, member, err := s.streamsSpeaker(m)
	if m.MemberEpoch == epochLeft && m.ShutdownApplication && c != nil && c.size() > 0 {
		c.stopper = m.MemberId // also if the member was already removed
	}
	if err != nil {
		return nil, nil, err
	}
	if m.MemberEpoch == epochLeft {
		c.remove(member)
		return &protocol.StreamsGroupHeartbeatResponse{MemberId: m.MemberId, MemberEpoch: epochLeft, Status: []protocol.Status{}}, nil, nil
	}
	report := taskReport{told: true}
	if c == nil {
		g, epoch := s.vacate(m.GroupId) // an application that has spoken the classic protocol goes on at its offsets
		c = newStreams(s, g)
		c.epoch = epoch
		g.become(c)
	} else if report, err = c.reportOf(m); err != nil {
		return nil, nil, err
	}
	var had taskSet
	if member != nil {
		had, report.isRetry = member.assigned, m.MemberEpoch > 0 && m.MemberEpoch != member.epoch
	}
	if delay := c.settings().DelayOf(m.GroupId); c.members.Len() == 0 && delay > 0 {
		c.delay.set(s.host, delay, func() { c.update(false) })
	}
	changed := c.takeTopology(m.Topology)
	changed = c.describe(from, m) || changed
	c.update(changed)
	member = c.members.At(m.MemberId)
	if m.ShutdownApplication {
		c.stopper = m.MemberId
	}
	c.reconcile(member, report)
	c.watch(member)
	answer := c.heartbeatAnswer(member, m.EndpointInformationEpoch)
	if m.MemberEpoch == 0 || m.MemberEpoch != member.epoch || !had.isSame(member.assigned) {
		answer.ActiveTasks, answer.StandbyTasks, answer.WarmupTasks = told(member.assigned, roleActive), told(member.assigned, roleStandby), told(member.assigned, roleWarmup)
	}
	return answer, c.arrange().wanted, nil
}

// told returns tasks as a client is told of them. No tasks are an empty list: null means that nothing has changed.
func told(all taskSet, r role) []protocol.StreamsGroupHeartbeatResponseTaskIds {
	rows := []protocol.StreamsGroupHeartbeatResponseTaskIds{}
	forEachSubtopology(all, r, func(subtopology string, partitions, _ []int32) {
		rows = append(rows, protocol.StreamsGroupHeartbeatResponseTaskIds{SubtopologyId: subtopology, Partitions: partitions})
	})
	return rows
}

// reportOf reads which tasks the member says it has. Errors: INVALID_REQUEST for tasks that the topology does not have.
func (c *streams) reportOf(m *protocol.StreamsGroupHeartbeatRequest) (taskReport, error) {
	var all []streamTask
	if c.topology == nil {
		return taskReport{told: true}, nil
	}
	l := c.arrange()
	for r, rows := range [roles][]protocol.StreamsGroupHeartbeatRequestTaskIds{m.ActiveTasks, m.StandbyTasks, m.WarmupTasks} {
		for i := range rows {
			if s := l.of(rows[i].SubtopologyId); l.isReady() && (s == nil || slices.ContainsFunc(rows[i].Partitions, func(p int32) bool { return p < 0 || p >= s.tasks })) {
				return taskReport{}, fmt.Errorf("%w: the topology has no such tasks of subtopology %s", protocol.ErrInvalidRequest, rows[i].SubtopologyId)
			}
			all = appendTasks(all, role(r), rows[i].SubtopologyId, rows[i].Partitions, nil, 0)
		}
	}
	return taskReport{told: m.ActiveTasks != nil, has: newSortedSet(all)}, nil
}

// heartbeatAnswer tells a member how far it is, and what keeps the application from running. The list is always there, also when it is empty:
// to clients, null means that what they were told before still holds.
func (c *streams) heartbeatAnswer(m *streamsMember, endpoints int32) *protocol.StreamsGroupHeartbeatResponse {
	answer := &protocol.StreamsGroupHeartbeatResponse{
		MemberId: m.id, MemberEpoch: m.epoch, HeartbeatIntervalMs: milliseconds(c.times().Heartbeat), Status: []protocol.Status{},
		EndpointInformationEpoch: c.endpointEpoch(),
	}
	say := func(code int8, text string, args ...any) {
		answer.Status = append(answer.Status, protocol.Status{StatusCode: code, StatusDetail: fmt.Sprintf(text, args...)})
	}
	if m.metadata.TopologyEpoch < c.topology.Epoch {
		say(statusStaleTopology, "The member has topology %d, and the group has %d.", m.metadata.TopologyEpoch, c.topology.Epoch)
	}
	if problem := c.arrange().problem; problem != nil {
		answer.Status = append(answer.Status, *problem)
	}
	if c.delay.isSet() {
		say(statusAssignmentDelays, "The group waits for more members before it has tasks.")
	}
	if c.stopper != "" {
		say(statusShutdown, "Member %s has failed, and asks the whole application to end.", c.stopper)
	}
	if answer.EndpointInformationEpoch != endpoints {
		answer.PartitionsByUserEndpoint = c.byEndpoint()
	}
	return answer
}

// streamsSpeaker finds the group, and the member that the request speaks for. Both may be missing when a member joins. Nothing has changed when
// it returns an error.
func (s *Groups) streamsSpeaker(m *protocol.StreamsGroupHeartbeatRequest) (*streams, *streamsMember, error) {
	g := s.groups.At(m.GroupId)
	c, is := kindOf[*streams](g)
	joins := m.MemberEpoch == 0
	if !is {
		switch {
		case m.MemberEpoch == epochLeft:
			return nil, nil, fmt.Errorf("%w: there is no streams group %s", protocol.ErrGroupIdNotFound, m.GroupId)
		case !joins:
			// Kafka says that there is no such group, which ends the application. This way its members join again.
			return nil, nil, fmt.Errorf("%w: there is no streams group %s", protocol.ErrUnknownMemberId, m.GroupId)
		case g != nil && g.classic.members.Len() > 0:
			return nil, nil, fmt.Errorf("%w: group %s has members that speak the classic protocol: end them first", protocol.ErrGroupIdNotFound, m.GroupId)
		case s.streamsJoinerBytes(m) > s.groupBytesMax():
			return nil, nil, errGroupTooLarge
		}
		return nil, nil, g.mayBecome(typeStreams)
	}
	member := c.members.At(m.MemberId)
	switch {
	case joins:
		return c, member, c.mayJoin(member, m)
	case member == nil:
		return c, nil, fmt.Errorf("%w: member %s is not in the group", protocol.ErrUnknownMemberId, m.MemberId)
	case m.MemberEpoch == epochLeft:
		return c, member, nil
	}
	return c, member, c.checkEpoch(member, m)
}

// mayJoin says whether a member fits into the group. While others are there, the topology can't change.
func (c *streams) mayJoin(member *streamsMember, m *protocol.StreamsGroupHeartbeatRequest) error {
	others := c.members.Len()
	if member != nil {
		others--
	}
	switch {
	case member == nil && others >= c.settings().SizeMax:
		return fmt.Errorf("%w: it has %d members", protocol.ErrGroupMaxSizeReached, others)
	case others == 0 && c.groups.streamsJoinerBytes(m) > c.groups.groupBytesMax(),
		others > 0 && member == nil && c.bytes+c.groups.streamsJoinerBytes(m) > c.groups.groupBytesMax():
		return errGroupTooLarge
	case c.topology == nil || others == 0 || m.Topology.Epoch < c.topology.Epoch:
		return nil
	case !isSameTopology(c.topology, topologyOf(m.Topology)):
		return fmt.Errorf("%w: the other members have another topology; end all of them, and start them with the new one", protocol.ErrInvalidRequest)
	}
	return nil
}

// checkEpoch says whether a member is as far as it says. It may be one epoch behind: the answer that told it of the present one got lost. Then it
// has nothing but what it may have.
func (c *streams) checkEpoch(member *streamsMember, m *protocol.StreamsGroupHeartbeatRequest) error {
	if m.MemberEpoch == member.epoch {
		return nil
	}
	if m.MemberEpoch == member.previous && m.MemberEpoch < member.epoch && m.ActiveTasks != nil {
		if r, err := c.reportOf(m); err == nil {
			if _, strange := r.has.split(member.assigned); len(strange) == 0 {
				return nil
			}
		}
	}
	return fmt.Errorf("%w: the member is in epoch %d, not in %d; it has to give up its tasks and join again", protocol.ErrFencedMemberEpoch,
		member.epoch, m.MemberEpoch)
}

func isSameTopology(a, b *protocol.StreamsGroupTopologyValue) bool {
	return bytes.Equal(versioned(a, 0), versioned(b, 0))
}

// takeTopology writes down the topology of a member that joins, if it is another one. It may come from the first member of a new version of the
// application. One that is older than the group's changes nothing.
func (c *streams) takeTopology(m *protocol.StreamsGroupHeartbeatTopology) (changed bool) {
	if m == nil || c.topology != nil && m.Epoch < c.topology.Epoch && c.members.Len() > 0 {
		return false
	}
	v := topologyOf(m)
	if c.topology != nil && isSameTopology(c.topology, v) {
		return false
	}
	c.putTopology(v)
	return true
}

// describe takes over what the request says of the member, and says whether anything has changed.
func (c *streams) describe(from Client, r *protocol.StreamsGroupHeartbeatRequest) (changed bool) {
	v, m := protocol.StreamsGroupMemberMetadataValue{}, c.members.At(r.MemberId)
	if m != nil && m.metadata != nil {
		v = *m.metadata
	}
	v.ClientId, v.ClientHost = from.ID, from.Host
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
	}
	if r.ClientTags != nil {
		v.ClientTags = nil
		for _, t := range r.ClientTags {
			v.ClientTags = append(v.ClientTags, protocol.StreamsGroupMemberMetadataKeyValue(t))
		}
	}
	if m != nil && m.metadata != nil && bytes.Equal(versioned(m.metadata, 0), versioned(&v, 0)) {
		return false
	}
	c.putMember(r.MemberId, &v)
	return true
}

// StreamsHeartbeatBytes bounds what a heartbeat brings along: the member, and the topology with its tasks.
func (s *Groups) StreamsHeartbeatBytes(m *protocol.StreamsGroupHeartbeatRequest) int {
	if c, is := kindOf[*streams](s.groups.At(m.GroupId)); is && c.layout != nil && c.layout.version != s.options.Topics.Version() {
		c.weigh() // topics may have more partitions by now
	}
	return min(s.streamsJoinerBytes(m), s.groupBytesMax())
}

// streamsJoinerBytes bounds the member of a heartbeat, and its topology with the tasks. Explicit
// partition counts are included even while source topics are missing.
func (s *Groups) streamsJoinerBytes(m *protocol.StreamsGroupHeartbeatRequest) int {
	n := memberKeysBytes(m.GroupId, m.MemberId) + streamsMemberBytes(m)
	if m.Topology != nil {
		n += newLayout(topologyOf(m.Topology), s.options.Topics).taskBytes()
	}
	return n
}

// streamsMemberBytes bounds the metadata and the topology in a heartbeat.
func streamsMemberBytes(m *protocol.StreamsGroupHeartbeatRequest) int {
	n := len(m.RackId.Value) + len(m.ProcessId.Value)
	for _, t := range m.ClientTags {
		n += len(t.Key) + len(t.Value) + 8
	}
	if m.UserEndpoint != nil {
		n += len(m.UserEndpoint.Host)
	}
	if m.Topology != nil {
		n += len(versioned(topologyOf(m.Topology), 0))
	}
	return n
}
