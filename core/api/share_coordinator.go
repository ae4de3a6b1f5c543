package api

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"barnabas/core/coordinator"
	"barnabas/core/internal/adaptive"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/share"
	"barnabas/core/simhook"
	"barnabas/core/wire"
)

// shareStateTopic stores the state of share partitions.
var shareStateTopic = protocol.ShareGroupState.String()

// ShareOptions configures the share coordinator and the share partitions.
type ShareOptions struct {
	Coordinator coordinator.Options[*share.Coordinator] // this package sets Topic, Name and the functions
	States      share.Options                           // TopicExists and LeaderEpoch are set by this package
	Topic       InternalTopic
	SessionsMax int // group.share.max.share.sessions
	// DeadLetterPrefix is the name prefix of the dead-letter topics.
	DeadLetterPrefix string
	// RulesOf returns a topic's produce config, even if this broker has no replica of it.
	RulesOf func(topic string) replica.ProduceConfig
	// SettingsOf returns a group's effective config.
	SettingsOf func(group string) ShareSettings
}

// shareCoordinator hosts the share-partition state of the __share_group_state partitions that this
// broker leads. It is also the client for state that other brokers host.
type shareCoordinator struct {
	*coordinator.Coordinator[*share.Coordinator]
	handlers *Handlers
	topic    internalTopic
	peers    peerPool // for dead letters and end offsets
	batcher  *peerBatcher
	// remoteCalls has the unfinished calls for each state, of which only the first has been sent.
	remoteCalls map[remoteState][]remoteStateCall

	deadLetterTimeout adaptive.Timeout // for the commit on another broker
}

func newShareCoordinator(h *Handlers) *shareCoordinator {
	s := &shareCoordinator{handlers: h, peers: peerPool{handlers: h, clientID: wire.ClientShareGroups}}
	s.deadLetterTimeout.Base = shareStateTimeout
	s.batcher = h.newPeerBatcher(wire.ClientShareGroups, protocol.KeyWriteShareGroupState, shareStateTimeout)
	s.remoteCalls = make(map[remoteState][]remoteStateCall)
	s.topic = internalTopic{handlers: h, options: &h.options.Shares.Topic, name: shareStateTopic, usedBy: "share groups", retainsAll: true}
	o := h.options.Shares.Coordinator
	o.Topic, o.OnLoaded = shareStateTopic, h.options.OnCoordinatorLoaded
	o.New = func(shard *coordinator.Shard[*share.Coordinator]) *share.Coordinator {
		options := h.options.Shares.States
		options.Budget = h.options.Budget.ForPartition(shareStateTopic, shard.Partition(), shard.Epoch())
		options.TopicExists = func(topic protocol.UUID) bool { return h.image().Topic(topic) != nil }
		options.LeaderEpoch = func(k share.Key) int32 {
			if p := h.image().Partition(k.Topic, k.Partition); p != nil {
				return int32(p.LeaderEpoch)
			}
			return 0
		}
		return share.NewCoordinator(shard, options)
	}
	o.Name = "share groups"
	s.Coordinator = coordinator.New(h.env, o)
	return s
}

// stateCall is the part of a share state request that concerns one share partition.
type stateCall struct {
	key share.Key
	share.State
}

func newStateCall(group string, topic protocol.UUID, partition int32, state share.State) stateCall {
	return stateCall{key: share.Key{Group: group, Topic: topic, Partition: partition}, State: state}
}

// stateReply is the result of one stateCall.
type stateReply struct {
	err error
	share.State
}

// stateReplies holds one reply per partition of a request, in request order.
type stateReplies []stateReply

// next removes the first reply and returns it with its error code and message.
func (r *stateReplies) next() (stateReply, protocol.Error, protocol.NullString) {
	reply := (*r)[0]
	*r = (*r)[1:]
	code, message := errorCode(reply.err)
	return reply, code, message
}

// stateBatch is a state batch on the wire. ReadShareGroupState and WriteShareGroupState declare
// separate types with the same fields.
type stateBatch interface {
	protocol.ReadShareGroupStateStateBatch | protocol.WriteShareGroupStateStateBatch
}

func encodeStateBatches[B stateBatch](batches []share.StateBatch) (encoded []B) {
	for _, b := range batches {
		encoded = append(encoded, B(protocol.ReadShareGroupStateStateBatch{
			FirstOffset: int64(b.First), LastOffset: int64(b.Last),
			DeliveryState: int8(b.State), DeliveryCount: b.DeliveryCount,
		}))
	}
	return encoded
}

func decodeStateBatches[B stateBatch](encoded []B) (batches []share.StateBatch) {
	for _, e := range encoded {
		b := protocol.ReadShareGroupStateStateBatch(e)
		batches = append(batches, share.StateBatch{
			First: record.Offset(b.FirstOffset), Last: record.Offset(b.LastOffset),
			State: share.DeliveryState(b.DeliveryState), DeliveryCount: b.DeliveryCount,
		})
	}
	return batches
}

// stateAPI adapts one of the five share state requests. A request can cover many share partitions
// with different coordinators, so it is split into stateCalls.
type stateAPI interface {
	// listCalls splits the request into one call per partition.
	listCalls(m protocol.Message) []stateCall
	// newRequest builds the request for a single call.
	newRequest(c *stateCall) (m protocol.Message, version int16)
	// mergeRequest appends the calls of one request to another of the same group.
	mergeRequest(to, from protocol.Message)
	// execute runs one call on the coordinator's state machine.
	execute(s *share.Coordinator, c *stateCall, reply func(stateReply))
	// newResponse builds the response to m from the replies, which are in call order.
	newResponse(m protocol.Message, replies stateReplies) protocol.Message
	// parseResponse extracts the reply to the call at index i of a merged request.
	parseResponse(response protocol.Message, i int) stateReply
}

func stateAPIOf(m protocol.Message) stateAPI {
	switch m.APIKey() {
	case protocol.KeyInitializeShareGroupState:
		return initializeStateAPI{}
	case protocol.KeyReadShareGroupState:
		return readStateAPI{}
	case protocol.KeyWriteShareGroupState:
		return writeStateAPI{}
	case protocol.KeyDeleteShareGroupState:
		return deleteStateAPI{}
	}
	return readStateSummaryAPI{}
}

// shareStateSpec returns the Spec of a share state request. Only brokers send these.
func (h *Handlers) shareStateSpec(key int16) Spec {
	return Spec{
		Key: key, DecidedBy: ByCoordinator, serve: serves(h.serveShareState), clusterOperation: OperationClusterAction,
		resources: shareStateResources, reject: rejectShareState, Notes: "inter-broker",
	}
}

// serveShareState serves a share state request from the coordinators on this broker.
func (h *Handlers) serveShareState(r *wire.Request, m protocol.Message) {
	s := h.shareCoordinator
	execute := func(form stateAPI, c *stateCall, reply func(stateReply)) {
		if s.predatesLeadership(r, c.key) {
			reply(stateReply{err: protocol.ErrNotCoordinator})
			return
		}
		s.execute(form, c, reply)
	}
	s.forEachCall(r, m, execute, func(response protocol.Message) { r.Respond(response, nil) })
}

// predatesLeadership reports whether r was sent before this broker last became the coordinator of the
// key (rule T11).
func (s *shareCoordinator) predatesLeadership(r *wire.Request, key share.Key) bool {
	topic := s.handlers.image().Topics.At(shareStateTopic)
	if topic == nil {
		return false
	}
	p := s.handlers.replicas.Find(topic.ID, PartitionOf(key.String(), topic.Partitions.Len()))
	return p != nil && r.Predates(int64(p.LeaderSince()))
}

func rejectShareState(m protocol.Message, err error) protocol.Message {
	form := stateAPIOf(m)
	return form.newResponse(m, slices.Repeat([]stateReply{{err: err}}, len(form.listCalls(m))))
}

func shareStateResources(m protocol.Message, name resourceVisitor) {
	for _, c := range stateAPIOf(m).listCalls(m) {
		name.partitions("", c.key.Topic, []int32{c.key.Partition})
	}
}

// forEachCall passes each call of m to send, and calls done with the combined response. r is nil
// for this broker's own requests.
func (s *shareCoordinator) forEachCall(
	r *wire.Request, m protocol.Message, send func(stateAPI, *stateCall, func(stateReply)), done func(protocol.Message),
) {
	form := stateAPIOf(m)
	calls := form.listCalls(m)
	replies := slices.Repeat([]stateReply{{err: errUnfinished}}, len(calls))
	partial := s.handlers.newPartialResponse(r, len(calls), func() { done(form.newResponse(m, replies)) })
	for i := range calls {
		send(form, &calls[i], func(reply stateReply) { partial.finish(func() { replies[i] = reply }) })
	}
}

// execute runs one call on the local coordinator. Errors: NOT_COORDINATOR,
// COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, UNKNOWN_TOPIC_OR_PARTITION.
func (s *shareCoordinator) execute(form stateAPI, c *stateCall, reply func(stateReply)) {
	reject := func(err error) { reply(stateReply{err: coordinatorError(err)}) }
	image := s.handlers.image()
	topic := image.Topics.At(shareStateTopic)
	if !s.handlers.coordinates(nil, topic, c.key.String()) {
		reject(protocol.ErrNotCoordinator)
		return
	}
	shard, err := s.Find(PartitionOf(c.key.String(), topic.Partitions.Len()))
	if err != nil {
		reject(err)
		return
	}
	_, deletes := form.(deleteStateAPI)
	if of := image.Topic(c.key.Topic); !deletes && (of == nil || int(c.key.Partition) >= of.Partitions.Len()) {
		reject(fmt.Errorf("%w: partition %d of topic %s", protocol.ErrUnknownTopicOrPartition, c.key.Partition, c.key.Topic))
		return
	}
	shard.Decide(share.RequestBytes(c.key, len(c.Batches)), func() {
		form.execute(shard.Machine(), c, func(got stateReply) {
			s.handlers.env.Probe.Hit(simhook.ProbeShareStateWritten)
			got.err = coordinatorError(got.err)
			reply(got)
		})
	}, reject)
}

// shareStateTimeout is the base timeout of a share state request to another broker.
const shareStateTimeout = 5 * time.Second

// Send routes each partition of a share state request to its coordinator. done is called in a later
// step. A partition whose coordinator did not respond has an error. Its outcome is then unknown,
// and the caller should retry.
func (s *shareCoordinator) Send(m protocol.Message, done func(protocol.Message)) {
	send := s.send
	if key := m.APIKey(); key == protocol.KeyInitializeShareGroupState || key == protocol.KeyReadShareGroupStateSummary {
		send = func(form stateAPI, c *stateCall, reply func(stateReply)) {
			s.sendAcrossFailover(form, c, failoverRetries, reply)
		}
	}
	s.topic.ensure(func() { s.forEachCall(nil, m, send, done) })
}

// A call for an admin client is retried this often while its share coordinator moves or loads.
const (
	failoverRetries = 10
	failoverBackoff = 100 * time.Millisecond
)

// sendAcrossFailover sends an idempotent call whose result goes to an admin client. That client would
// take NOT_COORDINATOR and COORDINATOR_LOAD_IN_PROGRESS to be about its group coordinator.
func (s *shareCoordinator) sendAcrossFailover(form stateAPI, c *stateCall, retries int, reply func(stateReply)) {
	s.send(form, c, func(got stateReply) {
		loop := s.handlers.env.Loop
		switch {
		case !errors.Is(got.err, protocol.ErrNotCoordinator) && !errors.Is(got.err, protocol.ErrCoordinatorLoadInProgress):
			reply(got)
		case retries > 0:
			loop.At(loop.Now().Add(failoverBackoff), func() { s.sendAcrossFailover(form, c, retries-1, reply) })
		default:
			reply(stateReply{err: fmt.Errorf("%w: the share coordinator is moving or loading", protocol.ErrCoordinatorNotAvailable)})
		}
	})
}

// send routes one call to its coordinator.
func (s *shareCoordinator) send(form stateAPI, c *stateCall, reply func(stateReply)) {
	h := s.handlers
	unknown := func(err error) {
		reply(stateReply{err: fmt.Errorf("%w: %w", protocol.ErrCoordinatorNotAvailable, err)})
	}
	coordinatorNode, err := h.lookupCoordinator(coordinatorTypeShare, c.key.String())
	if err != nil {
		h.env.Loop.Later(func() { unknown(err) })
		return
	}
	if coordinatorNode.ID == h.options.Self {
		h.env.Loop.Later(func() { s.execute(form, c, reply) })
		return
	}
	// A write with too many state batches goes in parts, one after the other. Each part is a valid
	// write, and after an error the caller repeats all of them.
	part, rest := *c, *c
	// two elements are the topic and the partition
	part.State, rest.State = c.Split(h.maxRequestElements(protocol.KeyWriteShareGroupState) - 2)
	s.sendRemote(coordinatorNode.ID, form, &part, func(got stateReply) {
		if got.err == nil && len(rest.Batches) > 0 {
			s.send(form, &rest, reply)
			return
		}
		reply(got)
	})
}
