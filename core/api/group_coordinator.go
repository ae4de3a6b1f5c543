package api

import (
	"fmt"
	"strings"

	"barnabas/core/coordinator"
	"barnabas/core/env"
	"barnabas/core/group"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// offsetsTopic is where groups are kept.
var offsetsTopic = protocol.ConsumerOffsets.String()

// GroupOptions are the settings of consumer groups.
type GroupOptions struct {
	Coordinator    coordinator.Options[*group.Groups] // New and Say are filled in here
	Groups         group.Config
	Topic          InternalTopic
	CommitBytesMax int // of the records of one OffsetCommit
}

// groupCoordinator is the consumer groups that this broker coordinates.
type groupCoordinator struct {
	*coordinator.Coordinator[*group.Groups]
	handlers      *Handlers
	memberIDCount uint64 // ids given out
	topic         internalTopic
	streamsTopics streamsTopicCreator
}

func newGroupCoordinator(h *Handlers) *groupCoordinator {
	g := &groupCoordinator{handlers: h, streamsTopics: streamsTopicCreator{handlers: h}}
	g.topic = internalTopic{handlers: h, options: &h.options.Groups.Topic, name: offsetsTopic, usedBy: "consumer groups"}
	settings := h.options.Groups.Groups
	settings.Share.SendStateRequest = func(m protocol.Message, done func(protocol.Message)) {
		h.shareCoordinator.Send(m, func(response protocol.Message) {
			h.env.Probe.Sometimes(env.ProbeShareStateInitialized)
			done(response)
		})
	}
	o := h.options.Groups.Coordinator
	o.Topic = offsetsTopic
	o.New = func(s *coordinator.Shard[*group.Groups]) *group.Groups {
		return group.New(s, group.Options{
			Config: settings, Topics: g, Work: h.env.Work, NewID: g.newID,
			Log: func(text string) { o.Log(s.Partition(), text) },
		})
	}
	o.Log = func(partition int32, text string) {
		h.env.Talk.Say(fmt.Sprintf("groups in %s-%d: %s", offsetsTopic, partition, text))
	}
	g.Coordinator = coordinator.New(h.env, o)
	return g
}

func (g *groupCoordinator) newID() [16]byte {
	g.memberIDCount++
	return g.handlers.env.Random.UUID(env.StreamMemberID, g.memberIDCount)
}

// ID returns the id of the topic that has the name now.
func (g *groupCoordinator) ID(name string) protocol.UUID {
	if t := g.handlers.image().Topics.At(name); t != nil {
		return t.ID
	}
	return protocol.UUID{}
}

// Topic returns the id of the topic that has the name now, and how many partitions it has.
func (g *groupCoordinator) Topic(name string) (protocol.UUID, int32) {
	if t := g.handlers.image().Topics.At(name); t != nil {
		return t.ID, int32(t.Partitions.Len())
	}
	return protocol.UUID{}, 0
}

// Names returns the names of all topics.
func (g *groupCoordinator) Names() []string { return g.handlers.image().Topics.Keys() }

// Version returns a number that changes when topics or partitions come or go.
func (g *groupCoordinator) Version() int64 { return int64(g.handlers.image().TopicsEnd) }

// shardOf returns where the group's state is. Errors: those of a request that may not do that to the group, came to the wrong broker, or too
// early.
func (g *groupCoordinator) shardOf(r *wire.Request, o Operation, id string) (*coordinator.Shard[*group.Groups], error) {
	if err := g.handlers.check(r, o, ResourceGroup, id); err != nil {
		return nil, err
	}
	topic := g.handlers.image().Topics.At(offsetsTopic)
	if topic == nil {
		return nil, protocol.ErrNotCoordinator
	}
	return g.Find(PartitionOf(id, topic.Partitions.Len()))
}

// PartitionOf returns the partition that holds a group, as every Kafka broker and tool computes it: by Java's hash of the name. The
// topic's own number of partitions counts, whatever the setting says by now.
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

// checkGroupID returns an error for the group "": it may have offsets, and nobody can be a member of it.
func checkGroupID(group string) error {
	if group == "" {
		return fmt.Errorf("%w: a group with members has a name", protocol.ErrInvalidGroupId)
	}
	return nil
}

// decide has the group's state machine decide about a request. refuse is called when there is no machine for it here, or nothing can be
// written; with Kafka's code for that.
func (g *groupCoordinator) decide(r *wire.Request, o Operation, id string, bytes int, decide func(*group.Groups), reject func(error)) {
	shard, err := g.shardOf(r, o, id)
	if err != nil {
		reject(err)
		return
	}
	shard.Decide(bytes, func() { decide(shard.Machine()) }, func(err error) { reject(coordinatorError(err)) })
}

// read is decide for what appends nothing.
func (g *groupCoordinator) read(r *wire.Request, o Operation, id string, decide func(*group.Groups), reject func(error)) {
	shard, err := g.shardOf(r, o, id)
	if err != nil {
		reject(err)
		return
	}
	shard.Read(func() { decide(shard.Machine()) })
}

// coordinatorError returns what a client of a group is told when records could not be written, or not in time: to look for the coordinator
// again, and repeat the request.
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

// responder returns the callback of a machine: it answers the request, or says with code why the answer is not known.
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

// clientOf says who sends a request, as Kafka shows it.
func clientOf(r *wire.Request) group.Client {
	host, _, _ := strings.Cut(r.RemoteAddress(), ":")
	if i := strings.LastIndexByte(r.RemoteAddress(), ':'); i >= 0 {
		host = strings.Trim(r.RemoteAddress()[:i], "[]")
	}
	return group.Client{ID: strings.Clone(r.Header.ClientId.Value), Host: "/" + host}
}

// TopicsDeleted is told that this broker's image has topics no more.
func (h *Handlers) TopicsDeleted() {
	for s := range h.groups.All {
		s.Machine().TopicsDeleted()
	}
	for s := range h.shareCoordinator.All {
		s.Machine().DropDeleted()
	}
}

// GroupOffsets walks the offsets that the groups coordinated here have committed.
func (h *Handlers) GroupOffsets(yield func(group, topic string, partition int32, offset int64) bool) {
	for s := range h.groups.All {
		more := true
		s.Machine().Offsets(func(group, topic string, partition int32, offset int64) bool {
			more = yield(group, topic, partition, offset)
			return more
		})
		if !more {
			return
		}
	}
}
