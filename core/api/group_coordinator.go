package api

import (
	"fmt"
	"strings"

	"barnabas/core/coordinator"
	"barnabas/core/env"
	"barnabas/core/group"
	"barnabas/core/internal/history"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/wire"
)

// offsetsTopic stores group metadata and committed offsets.
var offsetsTopic = protocol.ConsumerOffsets.String()

// GroupOptions configures the group coordinator.
type GroupOptions struct {
	Coordinator    coordinator.Options[*group.Groups] // this package sets Topic, Name and the functions
	Groups         group.Config
	Topic          InternalTopic
	CommitBytesMax int // limit on the records of one OffsetCommit
}

// groupCoordinator hosts the groups of the __consumer_offsets partitions that this broker leads.
type groupCoordinator struct {
	*coordinator.Coordinator[*group.Groups]
	handlers      *Handlers
	memberIDCount uint64 // member IDs generated so far
	topic         internalTopic
	streamsTopics streamsTopicCreator
	peers         peerPool // for checkPositions
}

func newGroupCoordinator(h *Handlers) *groupCoordinator {
	g := &groupCoordinator{handlers: h, streamsTopics: streamsTopicCreator{handlers: h}}
	g.peers = peerPool{handlers: h, clientID: wire.ClientBroker}
	g.topic = internalTopic{handlers: h, options: &h.options.Groups.Topic, name: offsetsTopic, usedBy: "consumer groups"}
	settings := h.options.Groups.Groups
	settings.Share.SendStateRequest = func(m protocol.Message, done func(protocol.Message)) {
		h.shareCoordinator.Send(m, func(response protocol.Message) {
			h.env.Probe.Hit(simhook.ProbeShareStateInitialized)
			done(response)
		})
	}
	o := h.options.Groups.Coordinator
	o.Topic, o.OnLoaded = offsetsTopic, h.options.OnCoordinatorLoaded
	o.Audit, o.OnRecordsSkipped = (*group.Groups).Audit, (*group.Groups).RecordsSkipped
	o.New = func(s *coordinator.Shard[*group.Groups]) *group.Groups {
		return group.New(s, group.Options{
			Config: settings, Topics: g, Work: h.env.Work, NewID: g.newID, Log: s.Logger(),
			OnMemberRemoved: h.options.OnMemberRemoved,
			Budget:          h.options.Budget.ForPartition(offsetsTopic, s.Partition(), s.Epoch()),
			FirstEpoch:      record.LeaderEpoch(history.FirstEpoch(h.image(), s.Epoch())),
		})
	}
	o.Name = "groups"
	g.Coordinator = coordinator.New(h.env, o)
	return g
}

func (g *groupCoordinator) newID() [16]byte {
	g.memberIDCount++
	return g.handlers.env.Random.UUID(env.StreamMemberID, g.memberIDCount)
}

// ID returns the current ID of the named topic, or the zero ID.
func (g *groupCoordinator) ID(name string) protocol.UUID {
	if t := g.handlers.image().Topics.At(name); t != nil {
		return t.ID
	}
	return protocol.UUID{}
}

// Topic returns the current ID and partition count of the named topic.
func (g *groupCoordinator) Topic(name string) (protocol.UUID, int32) {
	if t := g.handlers.image().Topics.At(name); t != nil {
		return t.ID, int32(t.Partitions.Len())
	}
	return protocol.UUID{}, 0
}

// Names returns the names of all topics.
func (g *groupCoordinator) Names() []string { return g.handlers.image().Topics.Keys() }

// Version returns a number that changes whenever topics or partitions are created or deleted.
func (g *groupCoordinator) Version() int64 { return int64(g.handlers.image().TopicsEnd) }

// shardOf authorizes the operation and returns the shard that holds the group. It fails if the
// client is denied, this broker is not the coordinator, or the shard is still loading.
func (g *groupCoordinator) shardOf(r *wire.Request, o Operation, id string) (*coordinator.Shard[*group.Groups], error) {
	if err := g.handlers.check(r, o, ResourceGroup, id); err != nil {
		return nil, err
	}
	topic := g.handlers.image().Topics.At(offsetsTopic)
	if !g.handlers.coordinates(r, topic, id) {
		return nil, protocol.ErrNotCoordinator
	}
	shard, err := g.Find(PartitionOf(id, topic.Partitions.Len()))
	if err == nil && shard.Machine().HasOldMembers() {
		return nil, protocol.ErrCoordinatorLoadInProgress
	}
	return shard, err
}

// PartitionOf maps a coordinator key to a partition of its internal topic as Kafka does, with
// Java's String.hashCode. partitions must be the topic's actual partition count, which may differ
// from the current config.
func PartitionOf(id string, partitions int) int32 {
	var hash int32
	for _, r := range id {
		if r >= 0x10000 { // Java's strings are UTF-16
			r -= 0x10000
			hash = 31*hash + (0xd800 + r>>10)
			r = 0xdc00 + r&0x3ff
		}
		hash = 31*hash + r
	}
	if hash == -1<<31 {
		return 0
	}
	return max(hash, -hash) % int32(partitions)
}

// checkGroupID rejects the empty group ID, which can have offsets but no members.
func checkGroupID(group string) error {
	if group == "" {
		return fmt.Errorf("%w: the group ID is empty", protocol.ErrInvalidGroupId)
	}
	return nil
}

// decide runs a request that may append records on the group's state machine. It calls reject with
// a Kafka error if the group is not loaded here or nothing can be appended.
func (g *groupCoordinator) decide(r *wire.Request, o Operation, id string, bytes int, decide func(*group.Groups), reject func(error)) {
	shard, err := g.shardOf(r, o, id)
	if err != nil {
		reject(err)
		return
	}
	shard.Decide(bytes, func() { decide(shard.Machine()) }, func(err error) { reject(coordinatorError(err)) })
}

// read runs a request that appends nothing on the group's state machine. It calls reject with a
// Kafka error if the group is not loaded here.
func (g *groupCoordinator) read(r *wire.Request, o Operation, id string, decide func(*group.Groups), reject func(error)) {
	shard, err := g.shardOf(r, o, id)
	if err != nil {
		reject(err)
		return
	}
	shard.Read(func() { decide(shard.Machine()) })
}

// coordinatorError maps a failed or timed-out append to an error that makes the client rediscover
// the coordinator and retry.
func coordinatorError(err error) error {
	code, _ := errorCode(err)
	switch code {
	case protocol.ErrNotLeaderOrFollower, protocol.ErrKafkaStorageError, protocol.ErrNotCoordinator:
		return protocol.ErrNotCoordinator
	case protocol.ErrNotEnoughReplicas, protocol.ErrRequestTimedOut:
		return protocol.ErrCoordinatorNotAvailable
	}
	return err
}

// responder returns a state machine callback that sends the response, or passes the error to fail
// if the outcome is unknown.
func responder[A any, M interface {
	*A
	protocol.Message
}](r *wire.Request, fail func(error)) func(*A, error) {
	return func(response *A, err error) {
		if err != nil {
			fail(coordinatorError(err))
			return
		}
		r.Respond(M(response), nil)
	}
}

// clientOf returns the client ID and host of a request, in Kafka's format.
func clientOf(r *wire.Request) group.Client {
	host, _, _ := strings.Cut(r.RemoteAddress(), ":")
	if i := strings.LastIndexByte(r.RemoteAddress(), ':'); i >= 0 {
		host = strings.Trim(r.RemoteAddress()[:i], "[]")
	}
	return group.Client{ID: strings.Clone(r.Header.ClientId.Value), Host: "/" + host}
}

// TopicsDeleted tells the coordinators that topics were removed from the image, so that they drop
// their state for them.
func (h *Handlers) TopicsDeleted() {
	for s := range h.groups.All {
		s.Machine().TopicsDeleted()
	}
	for s := range h.shareCoordinator.All {
		s.Machine().DropDeleted()
	}
}
