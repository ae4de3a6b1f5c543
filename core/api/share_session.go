package api

import (
	"fmt"
	"math"
	"slices"

	"barnabas/core/internal/clientstate"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/share"
	"barnabas/core/wire"
)

// A share consumer has one session with each broker. The session caches the member's partitions, so
// that requests carry only changes, and it owns the member's acquisition locks. It ends when the
// connection that created it closes.

// shareSessionCache holds this broker's share sessions.
type shareSessionCache struct {
	maxSessions    int
	budget         *clientstate.Budget
	byMember       ordered.Map[string, *shareSession]
	connections    ordered.Map[uint64, bool] // IDs of the connections that created sessions
	partitionCount int                       // total of all sessions
}

type shareSession struct {
	key        string
	connection uint64
	group      string
	epoch      int32
	holder     *share.Holder
	partitions []*shareSessionPartition
	// no longer fetched, but the member may still hold locks in them
	retained []*shareSessionPartition
	byID     map[sharePartitionID]*shareSessionPartition // indexes partitions and retained
	// rotates the read order, so that one busy partition cannot fill every response
	rotation int
	isClosed bool
}

type sharePartitionID struct {
	topic     protocol.UUID
	partition int32
}

// shareSessionPartition is a partition in a share session.
type shareSessionPartition struct {
	sharePartitionID
	shared      *sharePartition // nil before the first read and after a leader change
	isForgotten bool            // the member has removed it from the session
	isRetained  bool            // listed in the session's retained partitions
}

// The session epochs that create and close a session.
const (
	initialShareEpoch = 0
	finalShareEpoch   = -1
)

// shareSessionKey identifies a member's session. It includes the principal, so that knowing a
// member ID is not enough to act as that member.
func shareSessionKey(r *wire.Request, group, member string) string {
	principal := r.Connection().Principal()
	return fmt.Sprintf("%d:%d:%s:%s:%s:%s", len(principal.Name), len(group), principal.Type, principal.Name, group, member)
}

// maxShareSessionPartitions bounds the partitions of all sessions together, because each share
// partition takes memory.
const maxShareSessionPartitions = 200_000

// shareSessionMemory estimates the bytes of a session, and of each of its partitions with its delivery
// state.
const shareSessionMemory = 600

func (s *shareSessionCache) memoryBytes() int64 {
	return int64(s.byMember.Len()+s.partitionCount) * shareSessionMemory
}

// create creates a session. It replaces the member's previous session and inherits its locks.
// Errors: SHARE_SESSION_LIMIT_REACHED.
func (s *shareSessionCache) create(r *wire.Request, group, member string) (*shareSession, error) {
	key := shareSessionKey(r, group, member)
	previous := s.byMember.At(key)
	if previous == nil && s.byMember.Len() >= s.maxSessions {
		return nil, fmt.Errorf("%w: the limit is %d sessions", protocol.ErrShareSessionLimitReached, s.maxSessions)
	}
	if previous == nil {
		if err := s.budget.Admit(clientstate.ShareSessions); err != nil {
			return nil, fmt.Errorf("%w: %v", protocol.ErrShareSessionLimitReached, err)
		}
	}
	session := &shareSession{
		key: key, connection: r.Connection().ID(), group: group, byID: map[sharePartitionID]*shareSessionPartition{},
		holder: &share.Holder{Member: member, Host: clientOf(r).Host},
	}
	if previous != nil {
		previous.isClosed = true
		for _, p := range previous.partitions {
			p.isForgotten = true
		}
		previous.retainForgotten()
		session.holder, session.byID, session.retained = previous.holder, previous.byID, previous.retained
		s.dropUnlocked(session)
	}
	s.byMember.Set(key, session)
	if !s.connections.At(session.connection) {
		s.connections.Set(session.connection, true)
		r.Connection().OnDisconnect(func() { s.onDisconnect(session.connection) })
	}
	return session, nil
}

func (s *shareSessionCache) onDisconnect(id uint64) {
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
		s.close(session)
	}
}

// find returns the session that a request belongs to. Errors: SHARE_SESSION_NOT_FOUND,
// INVALID_SHARE_SESSION_EPOCH.
func (s *shareSessionCache) find(r *wire.Request, group, member string, epoch int32) (*shareSession, error) {
	session := s.byMember.At(shareSessionKey(r, group, member))
	switch {
	case session == nil:
		return nil, fmt.Errorf("%w: the member has no share session on this broker", protocol.ErrShareSessionNotFound)
	case epoch != finalShareEpoch && epoch != session.epoch:
		return nil, fmt.Errorf("%w: got %d, want %d", protocol.ErrInvalidShareSessionEpoch, epoch, session.epoch)
	}
	return session, nil
}

// bumpEpoch advances the share session epoch that the next request must have.
func (s *shareSession) bumpEpoch() {
	if s.epoch++; s.epoch == math.MaxInt32 {
		s.epoch = 1
	}
}

// close removes the session and releases all its acquired records.
func (s *shareSessionCache) close(session *shareSession) {
	if session.isClosed {
		return
	}
	session.isClosed = true
	s.partitionCount -= len(session.byID)
	s.byMember.Delete(session.key)
	for _, p := range slices.Concat(session.partitions, session.retained) {
		p.leave(session)
	}
}

func (p *shareSessionPartition) leave(s *shareSession) {
	if q := p.shared; q != nil {
		p.shared = nil
		q.leave(s.holder)
	}
}

// addPartitions adds the partitions that a request names, unless the session has them. Errors:
// SHARE_SESSION_LIMIT_REACHED.
func (s *shareSessionCache) addPartitions(session *shareSession, topics []protocol.ShareFetchFetchTopic) error {
	for i := range topics {
		for k := range topics[i].Partitions {
			id := sharePartitionID{topics[i].TopicId, topics[i].Partitions[k].PartitionIndex}
			if p := session.byID[id]; p != nil {
				if mutant.On(mutant.ForgottenPartitionStays) {
					continue
				}
				if p.isForgotten {
					p.isForgotten, session.partitions = false, append(session.partitions, p)
				}
				continue
			}
			if s.partitionCount == maxShareSessionPartitions {
				return fmt.Errorf("%w: share sessions on this broker already hold %d partitions", protocol.ErrShareSessionLimitReached, s.partitionCount)
			}
			if err := s.budget.AdmitGrowth(clientstate.ShareSessions); err != nil {
				return fmt.Errorf("%w: %v", protocol.ErrShareSessionLimitReached, err)
			}
			p := &shareSessionPartition{sharePartitionID: id}
			session.byID[id], session.partitions = p, append(session.partitions, p)
			s.partitionCount++
		}
	}
	return nil
}

// forgetPartitions stops fetching the given partitions. The member keeps its locks in them: clients
// forget a partition at a rebalance, while the application may still be processing its records.
func (s *shareSessionCache) forgetPartitions(session *shareSession, topics []protocol.ShareFetchForgottenTopic) {
	for _, t := range topics {
		for _, partition := range t.Partitions {
			if p := session.byID[sharePartitionID{t.TopicId, partition}]; p != nil {
				p.isForgotten = true
			}
		}
	}
	if len(topics) > 0 {
		session.retainForgotten()
	}
	s.dropUnlocked(session)
}

// retainForgotten moves the forgotten partitions from partitions to retained.
func (s *shareSession) retainForgotten() {
	s.partitions = slices.DeleteFunc(s.partitions, func(p *shareSessionPartition) bool {
		if p.isForgotten && !p.isRetained {
			p.isRetained, s.retained = true, append(s.retained, p)
		}
		return p.isForgotten
	})
}

// dropUnlocked removes the retained partitions that are fetched again or have no locks left.
func (s *shareSessionCache) dropUnlocked(session *shareSession) {
	if session.isClosed {
		return
	}
	var unlocked []*shareSessionPartition
	session.retained = slices.DeleteFunc(session.retained, func(p *shareSessionPartition) bool {
		q := p.shared
		p.isRetained = p.isForgotten && q != nil && !q.isClosed && q.state != nil && q.state.HasLocks(session.holder)
		if p.isForgotten && !p.isRetained {
			delete(session.byID, p.sharePartitionID)
			unlocked = append(unlocked, p)
		}
		return !p.isRetained
	})
	s.partitionCount -= len(unlocked)
	for _, p := range unlocked {
		p.leave(session)
	}
}
