package group

import (
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/internal/clientstate"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// Host is the coordinator runtime that Groups runs on. All calls to Append and Respond during one
// call into Groups form one decision: the records are appended atomically, and the responses are
// sent when they are committed.
type Host interface {
	env.ExpiryHost
	// Epoch returns the coordinator epoch, which is the leader epoch of the partition.
	Epoch() int32
	// At schedules decide to run as a separate decision.
	At(when task.Instant, decide func()) *task.Timer
	// Append adds a record to the decision. A nil value is a tombstone.
	Append(key, value []byte)
	// NextOffset returns the offset that the next appended record will get.
	NextOffset() record.Offset
	// SetProducer makes the decision's records part of a producer's transaction. It must be called
	// before the first Append.
	SetProducer(producer int64, epoch int16)
	// Respond calls f when the decision is committed, or with an error if the outcome is unknown.
	Respond(f func(error))
	// Hit records that a coverage probe was hit.
	Hit(probe simhook.Probe)
}

// Config holds the broker configs for groups. The comments give Kafka's names.
type Config struct {
	MinSessionTimeout, MaxSessionTimeout time.Duration // group.min.session.timeout.ms, group.max.session.timeout.ms
	InitialRebalanceDelay                time.Duration // group.initial.rebalance.delay.ms
	MaxSize                              int           // group.max.size
	MaxMetadataBytes                     int           // offset.metadata.max.bytes
	Retention                            time.Duration // offsets.retention.minutes
	RetentionInterval                    time.Duration // offsets.retention.check.interval.ms
	// MaxGroupBytes limits the size of one decision for a group, which must fit into one batch.
	MaxGroupBytes func() int
	// MaxMemberBytes limits the size of one member's subscription or assignment. It may change at
	// any time.
	MaxMemberBytes func() int
	Consumer       ConsumerConfig
	Share          ShareConfig
	Streams        StreamsConfig
}

// Topics is the view of the cluster's topics that groups need.
type Topics interface {
	// ID returns the ID of the topic with this name, or zero if there is none.
	ID(name string) protocol.UUID
	// Topic returns the ID and partition count of the topic with this name. The count is 0 if there
	// is none.
	Topic(name string) (id protocol.UUID, partitions int32)
	// Names returns all topic names, sorted. The caller must not modify the slice.
	Names() []string
	// Version returns a positive number that changes when topics or partitions are added or
	// removed.
	Version() int64
}

// Options holds the configuration and dependencies of Groups.
type Options struct {
	Config Config
	Topics Topics
	Work   env.Workers         // runs slow computations off the event loop
	NewID  func() [16]byte     // returns a unique ID for a member
	Log    event.Logger        // the broker's log
	Budget *clientstate.Budget // the broker's memory for client state; may be nil
	// FirstEpoch is the log's first leader epoch in the cluster's current history. The members that
	// earlier batches record are removed (rule S54).
	FirstEpoch record.LeaderEpoch
	// OnMemberRemoved, if not nil, is called before a member is removed, unless another one takes its
	// place. The simulator needs it, because the log does not show when a classic group removes one.
	OnMemberRemoved func(group, member string)
}

// Groups holds the groups of one partition of __consumer_offsets.
type Groups struct {
	host             Host
	options          Options
	groups           ordered.Map[string, *group]
	openTxns         ordered.Map[int64, *openTxn]     // offsets of open transactions, by producer ID
	pendingCounts    map[protocol.OffsetCommitKey]int // how many of them have each offset
	maxDecisionBytes int                              // upper bound on the size of any group's decision
	expiry           offsetExpiry
	regexCache       regexCache
	memory           memoryMeter

	remoteRequests ordered.Map[uint64, func(error)] // requests waiting for other brokers; see trackRemoteRequest
	lastRemoteID   uint64
	hasReplayGap   bool // see RecordsSkipped
	oldMembers     oldMembers
}

// group is a group of any type. It is a classic group unless serverSide is set.
type group struct {
	id         string
	classic    *classicGroup
	serverSide serverSideGroup
	// previous types that still have records in the log; see Groups.removeObsoleteTypes
	obsolete []serverSideGroup
	offsets  ordered.Map[string, *topicOffsets] // by topic

	measuredBytes int  // its part of memoryMeter.bytes
	isResized     bool // it is in memoryMeter.resized
}

// Client identifies the sender of a request.
type Client struct {
	ID, Host string
	// CanDescribe reports whether the client may describe a topic; nil allows all topics.
	// ACLVersion changes whenever the results may have changed.
	CanDescribe func(topic string) bool
	ACLVersion  int64
}

// New returns the state for an empty log.
func New(host Host, o Options) *Groups {
	s := &Groups{host: host, options: o, pendingCounts: make(map[protocol.OffsetCommitKey]int)}
	s.memory.release = o.Budget.Register(clientstate.Groups, s.memoryBytes)
	return s
}

// RecordsSkipped replaces Replay for a corrupt range. The target assignments may now be a mix of old
// and new ones, so each group computes a new one at its next heartbeat.
//
// A classic group may repeat the generations that the gap held. Its members could pass for members
// of the new ones, so they are removed, unless a later record restores them.
func (s *Groups) RecordsSkipped() {
	s.hasReplayGap = true
	for _, g := range s.groups.All {
		if old := g.classic; old.members.Len() > 0 {
			g.classic = newClassicGroup(s, g)
			g.classic.restore(&protocol.GroupMetadataValue{
				ProtocolType: old.protocolType.Value, Generation: old.generation + 1, CurrentStateTimestamp: int64(s.host.Wall()),
			})
		}
	}
}

// Loaded is called after the replay. It starts the session timers and offset expiration.
func (s *Groups) Loaded() {
	s.options.Budget.Loaded()
	for _, g := range s.groups.All {
		g.typed().onLoaded()
		if s.hasReplayGap && g.serverSide != nil {
			g.serverSide.onReplayGap()
		}
	}
	s.removeObsoleteTypes()
	s.removeOldMembers()
	s.expiry.ages.Begin(s.host.Now(), s.host.Wall())
	s.scheduleExpiry()
	if s.hasOffsetsOfDeletedTopic() {
		s.TopicsDeleted()
	}
}

// Resigned fails the pending requests, such as JoinGroup and SyncGroup, with err. The next
// coordinator restores the members from the log.
func (s *Groups) Resigned(err error) {
	s.memory.release()
	s.failRemoteRequests(err)
	for _, g := range s.groups.All {
		for _, m := range g.classic.members.All {
			join, sync := m.awaitingJoin, m.awaitingSync
			m.awaitingJoin, m.awaitingSync = nil, nil
			if join != nil {
				join(nil, err)
			}
			if sync != nil {
				sync(nil, err)
			}
		}
	}
}

// MaxDecisionBytes returns an upper bound on what one decision appends in addition to the data of
// its request, such as a group's record.
func (s *Groups) MaxDecisionBytes() int { return s.maxDecisionBytes + recordOverheadBytes }

// recordOverheadBytes exceeds the size of a record without the members' data, and also covers
// maxExpiryBatchBytes.
const recordOverheadBytes = 6 << 10

func (s *Groups) getOrCreate(id string) *group {
	g := s.groups.At(id)
	if g == nil {
		g = &group{id: id}
		g.classic = newClassicGroup(s, g)
		s.groups.Set(id, g)
		s.reserveBytes(groupKeysBytes(id))
	}
	s.markResized(g)
	return g
}

// appendRecord adds a record to the decision, and returns its encoded key and value.
func (s *Groups) appendRecord(key, value protocol.Message, version int16) (k, v []byte) {
	k, err := protocol.AppendKey(nil, key)
	assert.That(err == nil, "encoding a record key must not fail")
	if value == nil {
		s.host.Append(k, nil)
		return k, nil
	}
	v, err = protocol.AppendVersioned(nil, value, version)
	assert.That(err == nil, "encoding a record value must not fail")
	s.host.Append(k, v)
	return k, v
}

// respondOnCommit sends the response when the decision is committed, or an error if the outcome is
// unknown.
func respondOnCommit[A any](s *Groups, reply func(*A, error), response *A) {
	s.host.Respond(func(err error) { reply(response, err) })
}

// Replay applies a batch from the log.
func (s *Groups) Replay(batch []byte) error {
	h, err := record.Check(batch)
	if err != nil {
		return err
	}
	s.noteBatchEpoch(h.LeaderEpoch)
	if h.Attributes.IsControl() {
		return s.replayMarker(batch, &h)
	}
	plain, err := decompressRecords(batch, &h)
	if err != nil {
		return err
	}
	var failed error
	err = record.Walk(plain, h.Count, func(r *record.Record) error {
		at := h.BaseOffset + record.Offset(r.OffsetDelta)
		if err := s.replayRecord(&h, at, r.Key, r.Value); err != nil {
			failed = err
		}
		return nil
	})
	if err != nil {
		return err
	}
	return failed
}

func (s *Groups) observeRemoval(g *group, member string) {
	if s.options.OnMemberRemoved != nil {
		s.options.OnMemberRemoved(g.id, member)
	}
}
