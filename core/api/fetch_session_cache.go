package api

import (
	"encoding/binary"
	"fmt"
	"time"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/replica"
	"barnabas/core/security"
	"barnabas/core/task"
)

// A fetch session (KIP-227) is what a broker remembers of a client's partitions, so that a fetch names only what has
// changed, and its answer only what is news. A full fetch begins one, at epoch 0; incremental ones follow at epochs 1, 2,
// and so on. Sessions belong to a principal and to no connection: clients go on with theirs on another one.

const (
	initialSessionEpoch = 0  // begins a session, and ends the one that is named
	finalSessionEpoch   = -1 // ends the session that is named, and wants none
)

// fetchSessionCache are those of a broker. Their number is max.incremental.fetch.session.cache.slots.
type fetchSessionCache struct {
	env         env.Env
	slicer      *timeSlicer
	replicas    *replica.Manager
	maxSessions int
	// maxPartitions bounds what the sessions of clients hold; beyond it there are no new ones, and one that grows beyond it ends. Each takes
	// some 400 bytes.
	maxPartitions int
	// evictAfter is how long a session stays when others want its place: unused for so long, any may have it; as old as that, one with more
	// partitions may. A follower's gives way to a follower's alone.
	evictAfter     time.Duration
	byID           map[int32]*fetchSession
	byFollower     map[int32]*fetchSession // a broker has one, which may hold all that is led here
	lru            []*fetchSession         // in the order in which they were used, oldest first
	partitionCount int                     // in all of clients'
}

func newFetchSessionCache(e env.Env, turns *timeSlicer, replicas *replica.Manager, maxSessions int) *fetchSessionCache {
	return &fetchSessionCache{
		env: e, slicer: turns, replicas: replicas, maxSessions: maxSessions, maxPartitions: e.Limits.Of(env.LimitSessions),
		evictAfter: time.Duration(e.Limits.Of(env.LimitSessionIdle)) * time.Millisecond, byID: make(map[int32]*fetchSession), byFollower: make(map[int32]*fetchSession),
	}
}

// fetchContext is how a request stands to its session.
type fetchContext struct {
	cache          *fetchSessionCache
	session        *fetchSession // nil: there is none, or it is to begin
	incremental    bool
	createsSession bool
	owner          security.Principal
	replicaID      int32 // of a follower; -1 for a consumer
	brokerEpoch    int64 // of its process
	byTopicID      bool
	topics         []protocol.FetchTopic // of a session that begins
	reading        []*cachedPartition    // of an incremental fetch: those of its present look, in the order of the request
}

// dirtyCount returns how many partitions the next fetch of a session looks at, if the session is there.
func (all *fetchSessionCache) dirtyCount(id int32) int {
	if s := all.byID[id]; s != nil {
		return s.dirtyCount()
	}
	return 0
}

// newContext finds the session of a request, and notes what the request changes in it.
// Errors: FETCH_SESSION_ID_NOT_FOUND, INVALID_FETCH_SESSION_EPOCH, FETCH_SESSION_TOPIC_ID_ERROR.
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
		// The request before is still being answered, on another connection. Two can't share what is due.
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
		return nil, fmt.Errorf("%w: it outgrew what all sessions may hold", protocol.ErrFetchSessionIdNotFound)
	}
	if len(s.partitions) == 0 { // nothing is left to be remembered
		all.remove(s)
		m.Topics = nil
		return c, nil
	}
	c.session, c.incremental = s, true
	return c, nil
}

// isOwnedBy says whether the session was begun by that principal. To others it does not exist.
func (s *fetchSession) isOwnedBy(owner security.Principal) bool {
	if mutant.On(mutant.SessionOfAnother) {
		return true
	}
	return s.owner == owner
}

// nextSessionEpoch counts on; the epochs that have a meaning of their own are left out.
func nextSessionEpoch(epoch int32) int32 {
	if epoch == 1<<31-1 {
		return 1
	}
	return epoch + 1
}

// create makes a session of a full request, unless there is no place for it.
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
	if s.replicaID < 0 && all.partitionCount > all.maxPartitions { // others began meanwhile
		all.remove(s)
		return nil
	}
	return s
}

// newID draws an id that nobody can foresee and nobody has.
func (all *fetchSessionCache) newID() int32 {
	for {
		var b [4]byte
		all.env.Secrets.Fill(b[:])
		if id := int32(binary.BigEndian.Uint32(b[:]) &^ (1 << 31)); id != 0 && all.byID[id] == nil {
			return id
		}
	}
}

// tryEvict says whether a session of so many partitions may begin. It ends one for it, if it must and may.
func (all *fetchSessionCache) tryEvict(count int, follower bool) bool {
	if all.maxSessions == 0 || follower && count > all.replicas.Len() || !follower && all.partitionCount+count > all.maxPartitions {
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

// evictsBefore orders sessions by how little they are missed: consumers' before followers', small ones before large ones.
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
	if s.inFlight != nil { // nothing wakes it any more, and its client may have asked it to wait for long
		all.env.Loop.Later(s.inFlight.expireNow)
	}
}
