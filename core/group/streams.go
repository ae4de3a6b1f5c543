package group

import (
	"time"

	"barnabas/core/ordered"
	"barnabas/core/protocol"
)

// streamsGroup is a group of Kafka Streams' own protocol (KIP-1071). The application says what it computes: its topology consists of subtopologies,
// and each of them has a task for each partition of what it reads. The coordinator has the topics made that the application needs between its
// subtopologies, and assigns the tasks. Members go through epochs as those of a consumer group do.
//
// Whatever the log keeps of the group is changed by Groups.appendAndApply alone, which writes a record and applies it as a replay does.
type streamsGroup struct {
	groups *Groups
	group  *group

	epoch                  int32
	metadataHash           int64 // of the topics that the topology reads, as of that epoch
	validatedTopologyEpoch int32 // the epoch of the topology whose topics were all there then; -1: they were not
	standbyReplicas        int   // how many members keep a copy of a task, as of that epoch
	hasMetadataRecord      bool
	assignmentEpoch        int32
	hasTargetRecord        bool
	topology               *protocol.StreamsGroupTopologyValue // nil: not known yet
	members                ordered.Map[string, *streamsMember]
	owners                 map[taskID][]taskOwner // who has a task, or is still giving it up

	// What a replay does not bring back.
	configured        *configuredTopology // of the topology, with the topics as they were last
	estimatedBytes    int                 // bounds what the log may keep of the group
	scheduler         assignmentScheduler[assignedTask]
	initialDelayTimer timer  // until it is over, the group waits for more members
	endpointChanges   int32  // counts changes of who has which tasks, see endpointEpoch
	shutdownRequester string // the member that wants the whole application to end
}

// taskOwner is a member that has a task in a role.
type taskOwner struct {
	member string
	role   taskRole
}

// streamsMember is one member of a streams group: a thread of an application.
type streamsMember struct {
	id                   string
	metadata             *protocol.StreamsGroupMemberMetadataValue // as the log has it; it is replaced, never changed. nil: not known yet
	epoch, previousEpoch int32                                     // the member epoch, and the one before it
	state                memberState
	assigned             taskSet // what it has
	revoking             taskSet // what it has yet to give up
	hasAssignmentRecord  bool
	target               taskSet
	hasTargetRecord      bool

	sessionTimer   timer // when the member is given up
	rebalanceTimer timer // when it should have given up its tasks
}

// StreamsConfig are those of streams groups.
type StreamsConfig struct {
	MaxSize             int                              // group.streams.max.size
	MaxInlineAssignment int                              // a group with no more members and tasks together is assigned at once
	TimeoutsOf          func(group string) Timeouts      // these may change at any time
	InitialDelayOf      func(group string) time.Duration // streams.initial.rebalance.delay.ms
	StandbyReplicasOf   func(group string) int           // streams.num.standby.replicas
}

func newStreamsGroup(s *Groups, g *group) *streamsGroup {
	return &streamsGroup{groups: s, group: g, validatedTopologyEpoch: -1, owners: make(map[taskID][]taskOwner)}
}

func (c *streamsGroup) config() *StreamsConfig { return &c.groups.options.Config.Streams }

func (c *streamsGroup) timeouts() Timeouts { return c.config().TimeoutsOf(c.group.id) }

// isCurrent says whether this is still the state of the group: what was begun earlier may end after the group was deleted.
func (c *streamsGroup) isCurrent() bool {
	now, is := groupAs[*streamsGroup](c.groups.groups.At(c.group.id))
	return is && now == c
}

// getOrCreateMember returns the member, and makes it if there is none.
func (c *streamsGroup) getOrCreateMember(id string) *streamsMember {
	m := c.members.At(id)
	if m == nil {
		m = &streamsMember{id: id}
		c.members.Set(id, m)
	}
	return m
}

// processID returns the id of the process that the member belongs to. The threads of a process share a folder for the states of their tasks.
func (m *streamsMember) processID() string {
	if m == nil || m.metadata == nil {
		return ""
	}
	return m.metadata.ProcessId
}

func (m *streamsMember) rebalanceTimeout() time.Duration {
	if m.metadata == nil {
		return 0
	}
	return time.Duration(m.metadata.RebalanceTimeoutMs) * time.Millisecond
}

// isReconciled says whether the member has all that the present target gives it.
func (c *streamsGroup) isReconciled(m *streamsMember) bool {
	return m.state == memberStable && m.epoch == c.assignmentEpoch
}

// resetSessionTimer gives the member up if it does not show itself for a session.
func (c *streamsGroup) resetSessionTimer(m *streamsMember) {
	m.sessionTimer.set(c.groups.host, c.timeouts().Session, func() { c.removeMember(m) })
}

// startRevocationTimer gives the member up if it does not give up its tasks within its rebalance timeout.
func (c *streamsGroup) startRevocationTimer(m *streamsMember) {
	m.rebalanceTimer.set(c.groups.host, m.rebalanceTimeout(), func() { c.removeMember(m) })
}

// removeMember takes a member out. What it had is free at once. As in Kafka, the next heartbeat computes
// the new target.
func (c *streamsGroup) removeMember(m *streamsMember) {
	c.writeMemberTombstones(m.id)
	if c.members.Len() == 0 {
		c.shutdownRequester = ""
		c.initialDelayTimer.stop()
	}
	c.endpointChanges++
	c.putGroupEpoch(c.epoch+1, c.metadataHash, c.validatedTopologyEpoch, c.standbyReplicas)
	c.estimateBytes()
}

// updateGroupEpoch begins a new group epoch if something has changed: members, the topology, its topics, or how many copies of a task there are to be.
// It sees to it that there is a target for the epoch, unless the group waits for more members.
func (c *streamsGroup) updateGroupEpoch(changed bool) {
	if c.topology == nil {
		return
	}
	l, validated, standbys := c.configureTopology(), int32(-1), c.config().StandbyReplicasOf(c.group.id)
	if l.isReady() {
		validated = c.topology.Epoch
	}
	if l.metadataHash != c.metadataHash {
		c.endpointChanges++ // the same tasks may read other partitions now
	}
	if changed || l.metadataHash != c.metadataHash || validated != c.validatedTopologyEpoch || standbys != c.standbyReplicas {
		c.putGroupEpoch(max(c.epoch+1, 2), l.metadataHash, validated, standbys) // members that wait for the first target are in epoch 1
		c.estimateBytes()
	}
	if c.epoch > c.assignmentEpoch && c.members.Len() > 0 && !c.initialDelayTimer.isSet() && c.groups.assignmentFits(c.group.id, c.estimatedBytes) {
		c.computeTarget()
	}
}

// configureTopology returns what the topology comes to with the topics that there are now.
func (c *streamsGroup) configureTopology() *configuredTopology {
	if version := c.groups.options.Topics.Version(); c.configured == nil || c.configured.topicsVersion != version {
		c.configured = newConfiguredTopology(c.topology, c.groups.options.Topics)
	}
	return c.configured
}

// estimateBytes bounds what the log may keep of the group, and notes it for Groups.BytesMax.
func (c *streamsGroup) estimateBytes() {
	n := 0
	if c.topology != nil {
		n += len(encodeVersioned(c.topology, 0))
		if l := c.configureTopology(); l.isReady() { // otherwise no task is assigned
			n += l.taskBytes() * (1 + c.config().StandbyReplicasOf(c.group.id))
		}
	}
	for _, m := range c.members.All {
		n += memberRecordBytes + 8*(len(c.group.id)+len(m.id))
		if m.metadata != nil {
			n += len(encodeVersioned(m.metadata, 0))
		}
	}
	c.estimatedBytes = n
	c.groups.reserveBytes(c.estimatedBytes)
}

// onLoaded begins the members' sessions: each has its whole timeout to find this coordinator.
func (c *streamsGroup) onLoaded() {
	for _, m := range c.members.All {
		c.resetSessionTimer(m)
		if m.state == memberUnrevoked {
			c.startRevocationTimer(m)
		}
	}
	c.estimateBytes()
}

// stopTimers ends everything that the group waits for.
func (c *streamsGroup) stopTimers() {
	c.scheduler.timer.stop()
	c.initialDelayTimer.stop()
	for _, m := range c.members.All {
		m.sessionTimer.stop()
		m.rebalanceTimer.stop()
	}
}

func (c *streamsGroup) isSubscribedTo(topic string) bool {
	return c.members.Len() > 0 && c.topology != nil && c.configureTopology().sourceTopics[topic]
}
