package api

import (
	"fmt"
	"math"
	"slices"

	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/share"
	"barnabas/core/wire"
)

// A member of a share group reads in a session with each broker. The session remembers which partitions the member wants, so that requests
// name only what has changed, and records are locked for it. It ends with the connection on which it was begun.

// shareSessions are the sessions of this broker.
type shareSessions struct {
	most        int
	byMember    ordered.Map[string, *shareSession]
	connections ordered.Map[uint64, bool] // those on which sessions were begun
	places      int                       // partitions of all sessions
}

type shareSession struct {
	key        string
	connection uint64
	group      string
	epoch      int32
	holder     *share.Holder
	places     []*sharePlace
	retained   []*sharePlace           // no longer fetched, but the member may still hold locks in them
	byID       map[placeID]*sharePlace // places and retained
	turn       int                     // where the next fetch begins: the first partition that has records would fill every answer
	isOver     bool
}

type placeID struct {
	topic     protocol.UUID
	partition int32
}

// sharePlace is a partition that the member wants.
type sharePlace struct {
	placeID
	queue      *queue // nil: it was not looked at yet, or its leader has changed
	isGone     bool   // the member does not want it any more
	isRetained bool   // listed in the session's retained partitions
}

// The epochs that begin and end a session.
const (
	shareEpochFirst = 0
	shareEpochLast  = -1
)

// shareSessionKey names a member's session. Who knows the id of another user's member can't speak for it.
func shareSessionKey(r *wire.Request, group, member string) string {
	who := r.Connection().Principal()
	return fmt.Sprintf("%d:%d:%s:%s:%s:%s", len(who.Name), len(group), who.Type, who.Name, group, member)
}

// sharePlacesMost bounds the partitions of all sessions together: what a group knows of each takes memory.
const sharePlacesMost = 200_000

// begin creates a session. It replaces the member's previous session and inherits its locks.
// Errors: SHARE_SESSION_LIMIT_REACHED.
func (s *shareSessions) begin(r *wire.Request, group, member string) (*shareSession, error) {
	key := shareSessionKey(r, group, member)
	previous := s.byMember.At(key)
	if previous == nil && s.byMember.Len() >= s.most {
		return nil, fmt.Errorf("%w: there are %d", protocol.ErrShareSessionLimitReached, s.most)
	}
	session := &shareSession{
		key: key, connection: r.Connection().ID(), group: group, byID: map[placeID]*sharePlace{},
		holder: &share.Holder{Member: member, Host: clientOf(r).Host},
	}
	if previous != nil {
		previous.isOver = true
		for _, p := range previous.places {
			p.isGone = true
		}
		previous.retainForgotten()
		session.holder, session.byID, session.retained = previous.holder, previous.byID, previous.retained
		s.dropUnlocked(session)
	}
	s.byMember.Set(key, session)
	if !s.connections.At(session.connection) {
		s.connections.Set(session.connection, true)
		r.Connection().WhenOver(func() { s.connectionEnded(session.connection) })
	}
	return session, nil
}

func (s *shareSessions) connectionEnded(id uint64) {
	s.connections.Delete(id)
	if mutant.On(mutant.ClosedConnectionKept) {
		s.connections.Set(id, true)
	}
	var over []*shareSession
	for _, session := range s.byMember.All {
		if mutant.On(mutant.ShareSessionsEndTogether) && session.connection != id {
			over = append(over, session)
		}
		if session.connection == id {
			over = append(over, session)
		}
	}
	for _, session := range over {
		s.end(session)
	}
}

// find returns the session that a request belongs to. Errors: SHARE_SESSION_NOT_FOUND, INVALID_SHARE_SESSION_EPOCH.
func (s *shareSessions) find(r *wire.Request, group, member string, epoch int32) (*shareSession, error) {
	session := s.byMember.At(shareSessionKey(r, group, member))
	switch {
	case session == nil:
		return nil, fmt.Errorf("%w: the member has none with this broker", protocol.ErrShareSessionNotFound)
	case epoch != shareEpochLast && epoch != session.epoch:
		return nil, fmt.Errorf("%w: %d, expected %d", protocol.ErrInvalidShareSessionEpoch, epoch, session.epoch)
	}
	return session, nil
}

// advance has the next request have another epoch.
func (s *shareSession) advance() {
	if s.epoch++; s.epoch == math.MaxInt32 {
		s.epoch = 1
	}
}

// end gives back all records that are locked for the session.
func (s *shareSessions) end(session *shareSession) {
	if session.isOver {
		return
	}
	session.isOver = true
	s.places -= len(session.byID)
	s.byMember.Delete(session.key)
	for _, p := range slices.Concat(session.places, session.retained) {
		p.leave(session)
	}
}

func (p *sharePlace) leave(s *shareSession) {
	if q := p.queue; q != nil {
		p.queue = nil
		q.leave(s.holder)
	}
}

// want adds the partitions that a request names, unless the session has them. Errors: SHARE_SESSION_LIMIT_REACHED.
func (s *shareSessions) want(session *shareSession, topics []protocol.ShareFetchFetchTopic) error {
	for i := range topics {
		for k := range topics[i].Partitions {
			id := placeID{topics[i].TopicId, topics[i].Partitions[k].PartitionIndex}
			if p := session.byID[id]; p != nil {
				if p.isGone {
					p.isGone, session.places = false, append(session.places, p)
				}
				continue
			}
			if s.places == sharePlacesMost {
				return fmt.Errorf("%w: members of share groups read %d partitions here", protocol.ErrShareSessionLimitReached, s.places)
			}
			p := &sharePlace{placeID: id}
			session.byID[id], session.places = p, append(session.places, p)
			s.places++
		}
	}
	return nil
}

// forget stops fetching the given partitions. The member keeps its locks in them: clients forget a
// partition at a rebalance, while the application may still be processing its records.
func (s *shareSessions) forget(session *shareSession, topics []protocol.ShareFetchForgottenTopic) {
	for _, t := range topics {
		for _, partition := range t.Partitions {
			if p := session.byID[placeID{t.TopicId, partition}]; p != nil {
				p.isGone = true
			}
		}
	}
	if len(topics) > 0 {
		session.retainForgotten()
	}
	s.dropUnlocked(session)
}

// retainForgotten moves the forgotten partitions from places to retained.
func (s *shareSession) retainForgotten() {
	s.places = slices.DeleteFunc(s.places, func(p *sharePlace) bool {
		if p.isGone && !p.isRetained {
			p.isRetained, s.retained = true, append(s.retained, p)
		}
		return p.isGone
	})
}

// dropUnlocked removes the retained partitions that are fetched again or have no locks left.
func (s *shareSessions) dropUnlocked(session *shareSession) {
	if session.isOver {
		return
	}
	var unlocked []*sharePlace
	session.retained = slices.DeleteFunc(session.retained, func(p *sharePlace) bool {
		q := p.queue
		p.isRetained = p.isGone && q != nil && !q.isOver && q.state != nil && q.state.HasLocks(session.holder)
		if p.isGone && !p.isRetained {
			delete(session.byID, p.placeID)
			unlocked = append(unlocked, p)
		}
		return !p.isRetained
	})
	s.places -= len(unlocked)
	for _, p := range unlocked {
		p.leave(session)
	}
}
