package group

import (
	"time"

	"barnabas/core/ordered"
	"barnabas/core/protocol"
)

// streams is a group of Kafka Streams' own protocol (KIP-1071). The application says what it computes: its topology consists of subtopologies,
// and each of them has a task for each partition of what it reads. The coordinator has the topics made that the application needs between its
// subtopologies, and assigns the tasks. Members go through epochs as those of a consumer group do.
//
// Whatever the log keeps of the group is changed by Groups.put alone, which writes a record and applies it as a replay does.
type streams struct {
	groups *Groups
	group  *group

	epoch         int32
	hash          int64 // of the topics that the topology reads, as of that epoch
	validated     int32 // the epoch of the topology whose topics were all there then; -1: they were not
	standbys      int   // how many members keep a copy of a task, as of that epoch
	written       bool
	targetEpoch   int32
	targetWritten bool
	topology      *protocol.StreamsGroupTopologyValue // nil: not known yet
	members       ordered.Map[string, *streamsMember]
	holders       map[spot][]holder // who has a task, or is still giving it up

	// What a replay does not bring back.
	layout    *layout // of the topology, with the topics as they were last
	bytes     int     // bounds what the log may keep of the group
	scheduler assignmentScheduler[streamTask]
	delay     alarm  // until it is over, the group waits for more members
	endpoints int32  // counts changes of who has which tasks, see endpointEpoch
	stopper   string // the member that wants the whole application to end
}

// holder is a member that has a task in a role.
type holder struct {
	member string
	role   role
}

// streamsMember is one member of a streams group: a thread of an application.
type streamsMember struct {
	id              string
	metadata        *protocol.StreamsGroupMemberMetadataValue // as the log has it; it is replaced, never changed. nil: not known yet
	epoch, previous int32                                     // the member epoch, and the one before it
	state           memberState
	assigned        taskSet // what it has
	revoking        taskSet // what it has yet to give up
	progressWritten bool
	target          taskSet
	targetWritten   bool

	session   alarm // when the member is given up
	rebalance alarm // when it should have given up its tasks
}

// StreamsSettings are those of streams groups.
type StreamsSettings struct {
	SizeMax    int                              // group.streams.max.size
	AtOnceMax  int                              // a group with no more members and tasks together is assigned at once
	TimesOf    func(group string) Times         // these may change at any time
	DelayOf    func(group string) time.Duration // streams.initial.rebalance.delay.ms
	StandbysOf func(group string) int           // streams.num.standby.replicas
}

func newStreams(s *Groups, g *group) *streams {
	return &streams{groups: s, group: g, validated: -1, holders: make(map[spot][]holder)}
}

func (c *streams) settings() *StreamsSettings { return &c.groups.options.Settings.Streams }

func (c *streams) times() Times { return c.settings().TimesOf(c.group.id) }

// isCurrent says whether this is still the state of the group: what was begun earlier may end after the group was deleted.
func (c *streams) isCurrent() bool {
	now, is := kindOf[*streams](c.groups.groups.At(c.group.id))
	return is && now == c
}

// obtain returns the member, and makes it if there is none.
func (c *streams) obtain(id string) *streamsMember {
	m := c.members.At(id)
	if m == nil {
		m = &streamsMember{id: id}
		c.members.Set(id, m)
	}
	return m
}

// process returns the id of the process that the member belongs to. The threads of a process share a folder for the states of their tasks.
func (m *streamsMember) process() string {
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
func (c *streams) isReconciled(m *streamsMember) bool {
	return m.state == memberStable && m.epoch == c.targetEpoch
}

// watch gives the member up if it does not show itself for a session.
func (c *streams) watch(m *streamsMember) {
	m.session.set(c.groups.host, c.times().Session, func() { c.remove(m) })
}

// awaitRevocation gives the member up if it does not give up its tasks within its rebalance timeout.
func (c *streams) awaitRevocation(m *streamsMember) {
	m.rebalance.set(c.groups.host, m.rebalanceTimeout(), func() { c.remove(m) })
}

// remove takes a member out. What it had is free at once. As in Kafka, the next heartbeat computes
// the new target.
func (c *streams) remove(m *streamsMember) {
	c.dropMember(m.id)
	if c.members.Len() == 0 {
		c.stopper = ""
		c.delay.stop()
	}
	c.endpoints++
	c.putEpoch(c.epoch+1, c.hash, c.validated, c.standbys)
	c.weigh()
}

// update begins a new group epoch if something has changed: members, the topology, its topics, or how many copies of a task there are to be.
// It sees to it that there is a target for the epoch, unless the group waits for more members.
func (c *streams) update(changed bool) {
	if c.topology == nil {
		return
	}
	l, validated, standbys := c.arrange(), int32(-1), c.settings().StandbysOf(c.group.id)
	if l.isReady() {
		validated = c.topology.Epoch
	}
	if l.hash != c.hash {
		c.endpoints++ // the same tasks may read other partitions now
	}
	if changed || l.hash != c.hash || validated != c.validated || standbys != c.standbys {
		c.putEpoch(max(c.epoch+1, 2), l.hash, validated, standbys) // members that wait for the first target are in epoch 1
		c.weigh()
	}
	if c.epoch > c.targetEpoch && c.members.Len() > 0 && !c.delay.isSet() && c.groups.mayAssign(c.group.id, c.bytes) {
		c.assign()
	}
}

// arrange returns what the topology comes to with the topics that there are now.
func (c *streams) arrange() *layout {
	if version := c.groups.options.Topics.Version(); c.layout == nil || c.layout.version != version {
		c.layout = newLayout(c.topology, c.groups.options.Topics)
	}
	return c.layout
}

// weigh bounds what the log may keep of the group, and notes it for Groups.BytesMax.
func (c *streams) weigh() {
	n := 0
	if c.topology != nil {
		n += len(versioned(c.topology, 0))
		if l := c.arrange(); l.isReady() { // otherwise no task is assigned
			n += l.taskBytes() * (1 + c.settings().StandbysOf(c.group.id))
		}
	}
	for _, m := range c.members.All {
		n += consumerMemberBytes + 8*(len(c.group.id)+len(m.id))
		if m.metadata != nil {
			n += len(versioned(m.metadata, 0))
		}
	}
	c.bytes = n
	c.groups.reserve(c.bytes)
}

// loaded begins the members' sessions: each has its whole timeout to find this coordinator.
func (c *streams) loaded() {
	for _, m := range c.members.All {
		c.watch(m)
		if m.state == memberUnrevoked {
			c.awaitRevocation(m)
		}
	}
	c.weigh()
}

// stop ends everything that the group waits for.
func (c *streams) stop() {
	c.scheduler.timer.stop()
	c.delay.stop()
	for _, m := range c.members.All {
		m.session.stop()
		m.rebalance.stop()
	}
}

func (c *streams) reads(topic string) bool {
	return c.members.Len() > 0 && c.topology != nil && c.arrange().sources[topic]
}
