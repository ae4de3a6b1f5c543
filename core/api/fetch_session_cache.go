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
	sessionEpochFirst = 0  // begins a session, and ends the one that is named
	sessionEpochNone  = -1 // ends the session that is named, and wants none
)

// sessions are those of a broker. Their number is max.incremental.fetch.session.cache.slots.
type sessions struct {
	env      env.Env
	turns    *turns
	replicas *replica.Manager
	most     int
	// partitionsMax bounds what the sessions of clients hold; beyond it there are no new ones, and one that grows beyond it ends. Each takes
	// some 400 bytes.
	partitionsMax int
	// idle is how long a session stays when others want its place: unused for so long, any may have it; as old as that, one with more
	// partitions may. A follower's gives way to a follower's alone.
	idle       time.Duration
	byID       map[int32]*session
	byFollower map[int32]*session // a broker has one, which may hold all that is led here
	oldest     []*session         // in the order in which they were used, oldest first
	partitions int                // in all of clients'
}

func newSessions(e env.Env, turns *turns, replicas *replica.Manager, most int) *sessions {
	return &sessions{
		env: e, turns: turns, replicas: replicas, most: most, partitionsMax: e.Limits.Of(env.LimitSessions),
		idle: time.Duration(e.Limits.Of(env.LimitSessionIdle)) * time.Millisecond, byID: make(map[int32]*session), byFollower: make(map[int32]*session),
	}
}

// fetchContext is how a request stands to its session.
type fetchContext struct {
	sessions    *sessions
	session     *session // nil: there is none, or it is to begin
	incremental bool
	begin       bool
	owner       security.Principal
	replica     int32 // of a follower; -1 for a consumer
	brokerEpoch int64 // of its process
	byTopicID   bool
	topics      []protocol.FetchTopic // of a session that begins
	looked      []*sessionPartition   // of an incremental fetch: those of its present look, in the order of the request
}

// due returns how many partitions the next fetch of a session looks at, if the session is there.
func (all *sessions) due(id int32) int {
	if s := all.byID[id]; s != nil {
		return s.dueNow()
	}
	return 0
}

// enter finds the session of a request, and notes what the request changes in it.
// Errors: FETCH_SESSION_ID_NOT_FOUND, INVALID_FETCH_SESSION_EPOCH, FETCH_SESSION_TOPIC_ID_ERROR.
func (all *sessions) enter(
	t *task.Task, m *protocol.FetchRequest, version int16, follower int32, owner security.Principal,
) (*fetchContext, error) {
	c := &fetchContext{sessions: all, owner: owner, replica: follower, brokerEpoch: m.ReplicaState.ReplicaEpoch, byTopicID: version >= 13}
	if m.SessionEpoch == sessionEpochFirst || m.SessionEpoch == sessionEpochNone {
		if s := all.byID[m.SessionId]; s != nil && s.isOf(owner) {
			all.remove(s)
		}
		if c.begin = m.SessionEpoch == sessionEpochFirst; c.begin {
			c.topics = m.Topics
		}
		return c, nil
	}
	s := all.byID[m.SessionId]
	switch {
	case s == nil || s.replica != c.replica || !s.isOf(owner):
		return nil, protocol.ErrFetchSessionIdNotFound
	case s.epoch != m.SessionEpoch:
		return nil, fmt.Errorf("%w: got %d, want %d", protocol.ErrInvalidFetchSessionEpoch, m.SessionEpoch, s.epoch)
	case s.byTopicID != c.byTopicID:
		return nil, protocol.ErrFetchSessionTopicIdError
	case s.fetch != nil || s.entered:
		// The request before is still being answered, on another connection. Two can't share what is due.
		all.remove(s)
		return nil, protocol.ErrFetchSessionIdNotFound
	}
	s.epoch, s.entered = nextEpoch(s.epoch), true
	all.touch(s)
	if s.following != nil {
		s.following.Fetched()
	}
	isRoom := all.change(t, s, m)
	if s.entered = false; !isRoom {
		all.remove(s)
		return nil, fmt.Errorf("%w: it outgrew what all sessions may hold", protocol.ErrFetchSessionIdNotFound)
	}
	if len(s.partition) == 0 { // nothing is left to be remembered
		all.remove(s)
		m.Topics = nil
		return c, nil
	}
	c.session, c.incremental = s, true
	return c, nil
}

// isOf says whether the session was begun by that principal. To others it does not exist.
func (s *session) isOf(owner security.Principal) bool {
	if mutant.On(mutant.SessionOfAnother) {
		return true
	}
	return s.owner == owner
}

// nextEpoch counts on; the epochs that have a meaning of their own are left out.
func nextEpoch(epoch int32) int32 {
	if epoch == 1<<31-1 {
		return 1
	}
	return epoch + 1
}

// begin makes a session of a full request, unless there is no place for it.
func (all *sessions) begin(t *task.Task, c *fetchContext) *session {
	count := 0
	for i := range c.topics {
		count += len(c.topics[i].Partitions)
	}
	if former := all.byFollower[c.replica]; former != nil {
		all.remove(former)
	}
	if count == 0 || !all.makeRoom(count, c.replica >= 0) {
		return nil
	}
	now := all.env.Loop.Now()
	s := &session{
		id: all.newID(), epoch: 1, owner: c.owner, replica: c.replica, byTopicID: c.byTopicID, began: now, used: now,
		partition: make(map[sessionKey]*sessionPartition, count),
	}
	if s.replica >= 0 {
		s.following = all.replicas.NewSession(s.replica, c.brokerEpoch)
		all.byFollower[s.replica] = s
	}
	all.byID[s.id] = s
	all.oldest = append(all.oldest, s)
	for i := range c.topics {
		for _, asked := range c.topics[i].Partitions {
			all.want(s, &c.topics[i], asked)
			all.turns.handled(t, 1)
		}
	}
	if s.replica < 0 && all.partitions > all.partitionsMax { // others began meanwhile
		all.remove(s)
		return nil
	}
	return s
}

// newID draws an id that nobody can foresee and nobody has.
func (all *sessions) newID() int32 {
	for {
		var b [4]byte
		all.env.Secrets.Fill(b[:])
		if id := int32(binary.BigEndian.Uint32(b[:]) &^ (1 << 31)); id != 0 && all.byID[id] == nil {
			return id
		}
	}
}

// makeRoom says whether a session of so many partitions may begin. It ends one for it, if it must and may.
func (all *sessions) makeRoom(count int, follower bool) bool {
	if all.most == 0 || follower && count > all.replicas.Len() || !follower && all.partitions+count > all.partitionsMax {
		return false
	}
	if len(all.byID) < all.most {
		return true
	}
	now := all.env.Loop.Now()
	if stale := all.oldest[0]; now > stale.used.Add(all.idle) {
		all.remove(stale)
		return true
	}
	var least *session
	for _, s := range all.oldest {
		isFollower := s.replica >= 0
		if now <= s.began.Add(all.idle) || isFollower && !follower || len(s.partition) >= count && isFollower == follower {
			continue
		}
		if least == nil || less(s, least) {
			least = s
		}
	}
	if least == nil {
		return false
	}
	all.remove(least)
	return true
}

// less orders sessions by how little they are missed: consumers' before followers', small ones before large ones.
func less(a, b *session) bool {
	if (a.replica >= 0) != (b.replica >= 0) {
		return b.replica >= 0
	}
	return len(a.partition) < len(b.partition)
}

func (all *sessions) touch(s *session) {
	s.used = all.env.Loop.Now()
	all.takeOut(s)
	all.oldest = append(all.oldest, s)
}

func (all *sessions) takeOut(s *session) {
	for i, other := range all.oldest {
		if other == s {
			all.oldest = append(all.oldest[:i], all.oldest[i+1:]...)
			return
		}
	}
}

func (all *sessions) remove(s *session) {
	if s.over {
		return
	}
	all.count(s, -len(s.partition))
	s.over = true
	delete(all.byID, s.id)
	if all.byFollower[s.replica] == s {
		delete(all.byFollower, s.replica)
	}
	all.takeOut(s)
	s.watchers.GiveUp()
	if s.fetch != nil { // nothing wakes it any more, and its client may have asked it to wait for long
		all.env.Loop.Later(s.fetch.hurry)
	}
}
