package group

import (
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
)

// Host is where groups live. What Append and Answer are told during a call belongs to one decision: the records are appended together,
// and the answers leave when they are committed.
type Host interface {
	Now() task.Instant
	Wall() env.Timestamp
	// Epoch returns the leader epoch in which the groups are coordinated.
	Epoch() int32
	// At has decide called as a decision of its own.
	At(when task.Instant, decide func()) *task.Timer
	// Append adds a record. A nil value removes the key.
	Append(key, value []byte)
	// NextOffset returns the offset of the next record that is added.
	NextOffset() record.Offset
	// SetProducer has what the decision appends belong to a producer's transaction. It comes before the first record.
	SetProducer(producer int64, epoch int16)
	// Respond has f called when the decision is committed, or with an error when that is not known.
	Respond(f func(error))
}

// Config are those of the broker; names are Kafka's.
type Config struct {
	MinSessionTimeout, MaxSessionTimeout time.Duration // group.min.session.timeout.ms, group.max.session.timeout.ms
	InitialRebalanceDelay                time.Duration // group.initial.rebalance.delay.ms
	MaxSize                              int           // group.max.size
	MaxMetadataBytes                     int           // offset.metadata.max.bytes
	Retention                            time.Duration // offsets.retention.minutes
	RetentionInterval                    time.Duration // offsets.retention.check.interval.ms
	// MaxGroupBytes bounds what one decision about a group appends: it has to fit into one batch.
	MaxGroupBytes func() int
	// MaxMemberBytes bounds one member's subscription or assignment. It may change at any time.
	MaxMemberBytes func() int
	Consumer       ConsumerConfig
	Share          ShareConfig
	Streams        StreamsConfig
}

// Topics is what groups know of the cluster's topics.
type Topics interface {
	// ID returns the id of the topic that has the name now, or a zero id.
	ID(name string) protocol.UUID
	// Topic returns the id of the topic that has the name now, and how many partitions it has; 0: there is none.
	Topic(name string) (id protocol.UUID, partitions int32)
	// Names returns the names of all topics in ascending order. They must not be changed.
	Names() []string
	// Version returns a number above 0 that is another one after topics or partitions came or went.
	Version() int64
}

// Options are what groups need besides their host.
type Options struct {
	Config Config
	Topics Topics
	Work   env.Workers     // for what takes long
	NewID  func() [16]byte // for members; never the same twice
	Log    func(string)    // tells the operator
}

// Groups is the groups of one partition of __consumer_offsets.
type Groups struct {
	host             Host
	options          Options
	groups           ordered.Map[string, *group]
	openTxns         ordered.Map[int64, *openTxn] // offsets of transactions that did not end yet, by producer id
	maxDecisionBytes int                          // bound on the bytes of any group's decision
	expiry           offsetExpiry
	regexCache       regexCache

	remoteRequests ordered.Map[uint64, func(error)] // requests that wait for other brokers, see trackRemoteRequest
	lastRemoteID   uint64
}

// group is one group. It is a classic one unless modern says what else.
type group struct {
	id         string
	classic    *classicGroup
	serverSide serverSideGroup
	obsolete   []serverSideGroup                  // what the group was before, and the log still tells of; see Groups.removeObsoleteTypes
	offsets    ordered.Map[string, *topicOffsets] // by topic
}

// Client is who sends a request.
type Client struct {
	ID, Host string
	// CanDescribe says whether the client may know that there is a topic; nil: it may know all. Rules is another number when that may have changed.
	CanDescribe func(topic string) bool
	ACLVersion  int64
}

// New returns the groups of an empty log.
func New(host Host, o Options) *Groups { return &Groups{host: host, options: o} }

// Loaded begins the groups' sessions, and lets offsets expire.
func (s *Groups) Loaded() {
	for _, g := range s.groups.All {
		g.typed().onLoaded()
	}
	s.removeObsoleteTypes()
	s.expiry.ages.Begin(s.host.Now(), s.host.Wall())
	s.scheduleExpiry()
}

// Resigned answers members that wait for the next generation, or for their part of it: another coordinator will know them by the log.
func (s *Groups) Resigned(err error) {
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

// MaxDecisionBytes bounds what one decision appends besides what its request brings along: a group's record.
func (s *Groups) MaxDecisionBytes() int { return s.maxDecisionBytes + recordOverheadBytes }

// recordOverheadBytes is more than what a record takes besides the bytes that members bring along, and enough for maxExpiryBatchBytes.
const recordOverheadBytes = 6 << 10

// getOrCreate returns the group, and makes it if there is none.
func (s *Groups) getOrCreate(id string) *group {
	g := s.groups.At(id)
	if g == nil {
		g = &group{id: id}
		g.classic = newClassicGroup(s, g)
		s.groups.Set(id, g)
		s.reserveBytes(groupKeysBytes(id))
	}
	return g
}

// appendRecord adds a record to the decision, and returns it.
func (s *Groups) appendRecord(key, value protocol.Message, version int16) (k, v []byte) {
	k, err := protocol.AppendKey(nil, key)
	assert.That(err == nil, "a key can be encoded")
	if value == nil {
		s.host.Append(k, nil)
		return k, nil
	}
	v, err = protocol.AppendVersioned(nil, value, version)
	assert.That(err == nil, "a value can be encoded")
	s.host.Append(k, v)
	return k, v
}

// respondOnCommit sends an answer when the decision is committed. err replaces it when that is not known.
func respondOnCommit[A any](s *Groups, reply func(*A, error), response *A) {
	s.host.Respond(func(err error) { reply(response, err) })
}

// Replay applies a batch of the log.
func (s *Groups) Replay(batch []byte) error {
	h, err := record.Check(batch)
	if err != nil {
		return err
	}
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
