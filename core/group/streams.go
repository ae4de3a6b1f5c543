package group

import (
	"time"

	"barnabas/core/ordered"
	"barnabas/core/protocol"
)

// streamsGroup is a group that uses the Kafka Streams protocol (KIP-1071). The application submits
// its topology, which consists of subtopologies with one task per input partition. The coordinator
// has the application's internal topics created, and assigns the tasks. Epochs and reconciliation
// work as in a consumer group.
//
// Persistent state changes only through Groups.appendAndApply, which writes a record and applies it
// in the same way as a replay.
type streamsGroup struct {
	groups *Groups
	group  *group

	epoch                  int32
	metadataHash           int64 // hash of the metadata of the topology's topics at the current group epoch
	validatedTopologyEpoch int32 // the topology epoch if its topics were valid at the current group epoch, or else -1
	standbyReplicas        int   // standby replicas per task at the current group epoch
	hasMetadataRecord      bool
	assignmentEpoch        int32
	hasTargetRecord        bool
	topology               *protocol.StreamsGroupTopologyValue // nil if unknown
	members                ordered.Map[string, *streamsMember]
	owners                 map[taskID][]taskOwner // the members that own a task or are still revoking it

	// The remaining fields are not persisted.
	configured        *configuredTopology // cached result of configureTopology
	estimatedBytes    int                 // upper bound on the size of the group's records
	scheduler         assignmentScheduler[assignedTask]
	initialDelayTimer timer  // delays the first assignment, to wait for more members
	endpointChanges   int32  // counts changes of task ownership; see endpointEpoch
	shutdownRequester string // the member that requested an application shutdown
}

// taskOwner is a member that owns a task in some role.
type taskOwner struct {
	member string
	role   taskRole
}

// streamsMember is a member of a streams group, that is, one stream thread.
type streamsMember struct {
	id string
	// as stored in the log, and immutable; nil if not replayed yet
	metadata             *protocol.StreamsGroupMemberMetadataValue
	epoch, previousEpoch int32 // the current and previous member epoch
	state                memberState
	assigned             taskSet // tasks that the member owns
	revoking             taskSet // tasks pending revocation
	hasAssignmentRecord  bool
	target               taskSet
	hasTargetRecord      bool

	taskOffsets, taskEndOffsets []protocol.StreamsGroupDescribeTaskOffset // as last reported

	sessionTimer   timer // removes the member when its session expires
	rebalanceTimer timer // deadline to revoke tasks
}

// StreamsConfig configures streams groups.
type StreamsConfig struct {
	MaxSize int // group.streams.max.size
	// groups with at most this many members plus tasks are assigned on the event loop
	MaxInlineAssignment int
	TimeoutsOf          func(group string) Timeouts      // the results of these functions may change at any time
	InitialDelayOf      func(group string) time.Duration // streams.initial.rebalance.delay.ms
	StandbyReplicasOf   func(group string) int           // streams.num.standby.replicas
	RequiredTagsOf      func(group string) []string      // streams.rack.aware.assignment.tags; may be nil
}

func newStreamsGroup(s *Groups, g *group) *streamsGroup {
	return &streamsGroup{groups: s, group: g, validatedTopologyEpoch: -1, owners: make(map[taskID][]taskOwner)}
}

func (c *streamsGroup) config() *StreamsConfig { return &c.groups.options.Config.Streams }

func (c *streamsGroup) Timeouts() Timeouts { return c.config().TimeoutsOf(c.group.id) }

// IsCurrent reports whether c is still the live state of the group. Asynchronous work may finish
// after the group was deleted.
func (c *streamsGroup) IsCurrent() bool {
	now, is := groupAs[*streamsGroup](c.groups.groups.At(c.group.id))
	return is && now == c
}

func (c *streamsGroup) getOrCreateMember(id string) *streamsMember {
	m := c.members.At(id)
	if m == nil {
		m = &streamsMember{id: id}
		c.members.Set(id, m)
	}
	return m
}

// processID returns the ID of the member's process. The threads of a process share one state
// directory.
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

// isReconciled reports whether the member has reached the current target assignment.
func (c *streamsGroup) isReconciled(m *streamsMember) bool {
	return m.state == memberStable && m.epoch == c.assignmentEpoch
}

// resetSessionTimer restarts the timer that removes the member when its session expires.
func (c *streamsGroup) resetSessionTimer(m *streamsMember) {
	m.sessionTimer.set(c.groups.host, c.Timeouts().Session, func() { c.removeMember(m) })
}

// startRevocationTimer removes the member unless it revokes its tasks within its rebalance timeout.
func (c *streamsGroup) startRevocationTimer(m *streamsMember) {
	m.rebalanceTimer.setFromCommit(c.groups.host, m.rebalanceTimeout(), func() { c.removeMember(m) })
}

// removeMember removes a member and releases its tasks immediately. As in Kafka, the next heartbeat
// computes the new target assignment.
func (c *streamsGroup) removeMember(m *streamsMember) {
	c.groups.observeRemoval(c.group, m.id)
	c.writeMemberTombstones(m.id)
	c.endShutdownIfStopped()
	if c.members.Len() == 0 {
		c.initialDelayTimer.stop()
	}
	c.endpointChanges++
	c.putGroupEpoch(c.epoch+1, c.metadataHash, c.validatedTopologyEpoch, c.standbyReplicas)
	if c.members.Len() == 0 { // nothing is left to assign
		c.PutAssignmentEpoch(c.epoch)
	}
	c.estimateBytes()
}

// UpdateGroupEpoch bumps the group epoch if the members, the topology, its topics or the number of
// standby replicas have changed. It ensures that a target assignment is computed, except during the
// initial rebalance delay.
func (c *streamsGroup) UpdateGroupEpoch(changed bool) {
	if c.topology == nil {
		return
	}
	l, validated, standbys := c.configureTopology(), int32(-1), c.config().StandbyReplicasOf(c.group.id)
	if l.isReady() {
		validated = c.topology.Epoch
	}
	if l.metadataHash != c.metadataHash {
		c.endpointChanges++ // unchanged tasks may now cover other partitions
	}
	if changed || l.metadataHash != c.metadataHash || validated != c.validatedTopologyEpoch || standbys != c.standbyReplicas {
		// members waiting for the first assignment are in epoch 1
		c.putGroupEpoch(max(c.epoch+1, 2), l.metadataHash, validated, standbys)
		c.estimateBytes()
	}
	if c.epoch > c.assignmentEpoch && c.members.Len() > 0 && !c.initialDelayTimer.isSet() && c.groups.assignmentFits(c.group.id, c.estimatedBytes) {
		c.computeTarget()
	}
}

// configureTopology evaluates the topology against the current topics.
func (c *streamsGroup) configureTopology() *configuredTopology {
	if version := c.groups.options.Topics.Version(); c.configured == nil || c.configured.topicsVersion != version {
		c.configured = newConfiguredTopology(c.topology, c.groups.options.Topics)
	}
	return c.configured
}

// estimateBytes bounds the size of the group's records, and includes it in Groups.MaxDecisionBytes.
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
	c.groups.markResized(c.group)
	c.groups.reserveBytes(c.estimatedBytes)
}

// onLoaded starts the session timers. Each member gets a full timeout to find this coordinator.
func (c *streamsGroup) onLoaded() {
	for _, m := range c.members.All {
		c.resetSessionTimer(m)
		if m.state == memberUnrevoked {
			c.startRevocationTimer(m)
		}
	}
	c.estimateBytes()
}

func (c *streamsGroup) onReplayGap() {
	for _, m := range c.members.All {
		c.epoch = max(c.epoch, m.epoch)
	}
	c.epoch, c.metadataHash = max(c.epoch, c.assignmentEpoch), c.metadataHash+1
}

// stopTimers stops all timers of the group and its members.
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
