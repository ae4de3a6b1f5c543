package api

import (
	"encoding/binary"
	"fmt"
	"time"

	"barnabas/core/env"
	"barnabas/core/internal/clientstate"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/replica"
	"barnabas/core/security"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// A fetch session (KIP-227) caches a client's partitions on the broker, so that requests and
// responses carry only what changed. A full fetch at epoch 0 creates the session, and incremental
// fetches follow at epochs 1, 2, and so on. A session belongs to a principal, not to a connection,
// so it survives a reconnect.

const (
	initialSessionEpoch = 0  // closes the given session and creates a new one
	finalSessionEpoch   = -1 // closes the given session without creating one
)

// fetchSessionCache holds a broker's fetch sessions, at most
// max.incremental.fetch.session.cache.slots of them.
type fetchSessionCache struct {
	env           env.Env
	slicer        *timeSlicer
	replicas      *replica.Manager
	maxSessions   int
	maxPartitions int // see partitionLimit
	budget        *clientstate.Budget
	// evictAfter protects a session from eviction. Once it has been unused for that long, any new
	// session may evict it. Once it is that old, a session with more partitions may, but only a
	// follower's session evicts a follower's on these grounds.
	evictAfter     time.Duration
	byID           map[int32]*fetchSession
	byFollower     map[int32]*fetchSession // one per follower, which may cover every partition that this broker leads
	lru            []*fetchSession         // least recently used first
	partitionCount int                     // total of all consumer sessions
}

func newFetchSessionCache(e env.Env, turns *timeSlicer, replicas *replica.Manager, maxSessions int) *fetchSessionCache {
	return &fetchSessionCache{
		env: e, slicer: turns, replicas: replicas, maxSessions: maxSessions, maxPartitions: e.Knobs.Of(simhook.KnobSessions),
		evictAfter: time.Duration(e.Knobs.Of(simhook.KnobSessionIdle)) * time.Millisecond, byID: make(map[int32]*fetchSession), byFollower: make(map[int32]*fetchSession),
	}
}

// fetchContext links one Fetch request to its session.
type fetchContext struct {
	cache          *fetchSessionCache
	session        *fetchSession // nil if the fetch has no session, or has not created it yet
	incremental    bool
	createsSession bool
	owner          security.Principal
	replicaID      int32 // the follower's broker ID, or -1 for a consumer
	brokerEpoch    int64 // the follower's broker epoch
	byTopicID      bool
	topics         []protocol.FetchTopic // the partitions of the session to create
	reading        []*cachedPartition    // the partitions of the current incremental read, in request order
}

// dirtyCount returns how many partitions the session's next fetch will read, or 0 for an unknown
// session.
func (all *fetchSessionCache) dirtyCount(id int32) int {
	if s := all.byID[id]; s != nil {
		return s.dirtyCount()
	}
	return 0
}

// newContext looks up the request's session and applies the request's changes to it. Errors:
// FETCH_SESSION_ID_NOT_FOUND, INVALID_FETCH_SESSION_EPOCH, FETCH_SESSION_TOPIC_ID_ERROR.
func (all *fetchSessionCache) newContext(
	t *task.Task, m *protocol.FetchRequest, version int16, follower int32, owner security.Principal,
) (*fetchContext, error) {
	c := &fetchContext{cache: all, owner: owner, replicaID: follower, brokerEpoch: m.ReplicaState.ReplicaEpoch, byTopicID: version >= 13}
	if m.SessionEpoch == initialSessionEpoch || m.SessionEpoch == finalSessionEpoch {
		if s := all.byID[m.SessionId]; s != nil && s.isOwnedBy(owner) {
			all.remove(s)
		}
		if c.createsSession = m.SessionEpoch == initialSessionEpoch; c.createsSession {
			c.topics = m.Topics
		}
		return c, nil
	}
	s := all.byID[m.SessionId]
	switch {
	case s == nil || s.replicaID != c.replicaID || !s.isOwnedBy(owner):
		return nil, protocol.ErrFetchSessionIdNotFound
	case s.epoch != m.SessionEpoch:
		return nil, fmt.Errorf("%w: got %d, want %d", protocol.ErrInvalidFetchSessionEpoch, m.SessionEpoch, s.epoch)
	case s.byTopicID != c.byTopicID:
		return nil, protocol.ErrFetchSessionTopicIdError
	case s.inFlight != nil || s.isUpdating:
		// The previous fetch is still in progress on another connection, and two cannot share the
		// dirty list.
		all.remove(s)
		return nil, protocol.ErrFetchSessionIdNotFound
	}
	s.epoch, s.isUpdating = nextSessionEpoch(s.epoch), true
	all.touch(s)
	if s.follower != nil {
		s.follower.Fetched()
	}
	fits := all.update(t, s, m)
	if s.isUpdating = false; !fits {
		all.remove(s)
		return nil, fmt.Errorf("%w: the session exceeds the partition limit of the fetch session cache", protocol.ErrFetchSessionIdNotFound)
	}
	if s.isRemoved { // during a time-sliced update; nothing would wake a fetch of this session
		return nil, protocol.ErrFetchSessionIdNotFound
	}
	if len(s.partitions) == 0 { // the client removed the last partition
		all.remove(s)
		m.Topics = nil
		return c, nil
	}
	c.session, c.incremental = s, true
	return c, nil
}

// isOwnedBy reports whether the principal created the session. To other principals it does not
// exist.
func (s *fetchSession) isOwnedBy(owner security.Principal) bool {
	if mutant.On(mutant.SessionOfAnother) {
		return true
	}
	return s.owner == owner
}

// nextSessionEpoch increments the epoch, and wraps to 1 to skip the reserved values.
func nextSessionEpoch(epoch int32) int32 {
	if epoch == 1<<31-1 {
		return 1
	}
	return epoch + 1
}

// create creates a session from a full request, or returns nil if the cache has no room.
func (all *fetchSessionCache) create(t *task.Task, c *fetchContext) *fetchSession {
	count := 0
	for i := range c.topics {
		count += len(c.topics[i].Partitions)
	}
	if former := all.byFollower[c.replicaID]; former != nil {
		all.remove(former)
	}
	if count == 0 || !all.tryEvict(count, c.replicaID >= 0) {
		return nil
	}
	now := all.env.Loop.Now()
	s := &fetchSession{
		id: all.newID(), epoch: 1, owner: c.owner, replicaID: c.replicaID, byTopicID: c.byTopicID, createdAt: now, lastUsed: now,
		partitions: make(map[fetchSessionKey]*cachedPartition, count),
	}
	if s.replicaID >= 0 {
		s.follower = all.replicas.NewSession(s.replicaID, c.brokerEpoch)
		all.byFollower[s.replicaID] = s
	}
	all.byID[s.id] = s
	all.lru = append(all.lru, s)
	for i := range c.topics {
		for _, requested := range c.topics[i].Partitions {
			all.upsertPartition(s, &c.topics[i], requested)
			all.slicer.charge(t, 1)
		}
	}
	if s.replicaID < 0 && all.partitionCount > all.partitionLimit() { // other sessions grew in the meantime
		all.remove(s)
		return nil
	}
	return s
}

// newID returns an unused, unpredictable session ID.
func (all *fetchSessionCache) newID() int32 {
	for {
		var b [4]byte
		all.env.Secrets.Fill(b[:])
		if id := int32(binary.BigEndian.Uint32(b[:]) &^ (1 << 31)); id != 0 && all.byID[id] == nil {
			return id
		}
	}
}

// tryEvict reports whether a new session with count partitions fits, evicting another session if
// that is necessary and allowed.
func (all *fetchSessionCache) tryEvict(count int, follower bool) bool {
	if all.maxSessions == 0 || follower && count > all.replicas.Len() || !follower && !all.admitConsumer(count) {
		return false
	}
	if len(all.byID) < all.maxSessions {
		return true
	}
	now := all.env.Loop.Now()
	if stale := all.lru[0]; now > stale.lastUsed.Add(all.evictAfter) {
		all.remove(stale)
		return true
	}
	var victim *fetchSession
	for _, s := range all.lru {
		isFollower := s.replicaID >= 0
		if now <= s.createdAt.Add(all.evictAfter) || isFollower && !follower || len(s.partitions) >= count && isFollower == follower {
			continue
		}
		if victim == nil || evictsBefore(s, victim) {
			victim = s
		}
	}
	if victim == nil {
		return false
	}
	all.remove(victim)
	return true
}

// cachedPartitionMemory estimates the bytes of one partition in a session.
const cachedPartitionMemory = 400

func (all *fetchSessionCache) memoryBytes() int64 {
	return int64(all.partitionCount) * cachedPartitionMemory
}

// partitionLimit bounds the partitions of all consumer sessions. Beyond it no session is created, and
// a session that grows is closed.
func (all *fetchSessionCache) partitionLimit() int {
	return int(min(int64(all.maxPartitions), all.budget.CacheBytes()/cachedPartitionMemory))
}

// admitConsumer reports whether a consumer's new session with count partitions fits into memory, and
// evicts unused sessions to that end. Without a session, the consumer sends full fetch requests.
func (all *fetchSessionCache) admitConsumer(count int) bool {
	if all.partitionCount+count > all.maxPartitions { // only the memory budget justifies an eviction
		return false
	}
	for all.partitionCount+count > all.partitionLimit() {
		if len(all.lru) == 0 || all.env.Loop.Now() <= all.lru[0].lastUsed.Add(all.evictAfter) {
			return false
		}
		all.remove(all.lru[0])
	}
	return true
}

// evictsBefore orders eviction candidates: consumers before followers, then smaller sessions before
// larger ones.
func evictsBefore(a, b *fetchSession) bool {
	if (a.replicaID >= 0) != (b.replicaID >= 0) {
		return b.replicaID >= 0
	}
	return len(a.partitions) < len(b.partitions)
}

func (all *fetchSessionCache) touch(s *fetchSession) {
	s.lastUsed = all.env.Loop.Now()
	all.unlink(s)
	all.lru = append(all.lru, s)
}

func (all *fetchSessionCache) unlink(s *fetchSession) {
	for i, other := range all.lru {
		if other == s {
			all.lru = append(all.lru[:i], all.lru[i+1:]...)
			return
		}
	}
}

func (all *fetchSessionCache) remove(s *fetchSession) {
	if s.isRemoved {
		return
	}
	all.addPartitionCount(s, -len(s.partitions))
	s.isRemoved = true
	delete(all.byID, s.id)
	if all.byFollower[s.replicaID] == s {
		delete(all.byFollower, s.replicaID)
	}
	all.unlink(s)
	s.watchers.Cancel()
	if s.inFlight != nil { // nothing would wake it any more, and its MaxWaitMs may be long
		all.env.Loop.Later(s.inFlight.expireNow)
	}
}
