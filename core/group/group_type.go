package group

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
)

// The group types, by Kafka's names.
const (
	typeClassic  = "classic"
	typeConsumer = "consumer"
	typeShare    = "share"
	typeStreams  = "streams"
)

// kind is what a group is besides its offsets: who is in it, and under which protocol. A group is of one kind at a time.
type kind interface {
	// names returns Kafka's names of the kind, of the protocol type of its members, and of where the group stands.
	names() (kind, protocolType, state string)
	// size returns how many members there are.
	size() int
	// isIdle says whether a group without offsets may be forgotten.
	isIdle() bool
	// reads says whether members may read the topic.
	reads(topic string) bool
	// unreadSince returns since when nobody needs an offset of the topic that was committed then, or false if somebody may.
	unreadSince(topic string, committed int64) (since int64, unread bool)
	// committer returns the member that commits offsets, or nil if the group has none and takes offsets from anybody.
	committer(version int16, m *protocol.OffsetCommitRequest) (committer, error)
	// mayCommitWithin says whether the member may commit offsets in a producer's transaction. Its partitions are looked at after that.
	mayCommitWithin(m *protocol.TxnOffsetCommitRequest) (committer, error)
	// mayFetch says whether the member may ask for offsets.
	mayFetch(m *protocol.OffsetFetchRequestGroup) protocol.Error
	// mayDeleteOffsets says whether an operator may delete offsets of topics that no member reads.
	mayDeleteOffsets() protocol.Error
	// loaded begins the members' sessions, when the whole log was replayed.
	loaded()
	// drop writes down that the group is gone, but for its offsets. It has no members.
	drop()
}

// coordinated is a kind of which the log keeps several records: all but the classic one. Their coordinator assigns the partitions.
type coordinated interface {
	kind
	// epochNow returns the group's epoch. The next kind counts on from there.
	epochNow() int32
	// mayGiveWay says whether a group without members may become one of another kind, and loses nothing by that.
	mayGiveWay() bool
	// isGone says whether the log keeps nothing of it any more.
	isGone() bool
	// weigh notes what it may take to write all of it, for Groups.BytesMax.
	weigh()
	// stop ends everything that it waits for.
	stop()
}

// committer is a member that commits offsets. As in Kafka, one partition that it may not commit
// fails the whole request.
type committer interface {
	mayCommit(epoch int32, topic protocol.UUID, partition int32) protocol.Error
}

// kind returns what the group is.
func (g *group) kind() kind {
	if g.modern != nil {
		return g.modern
	}
	return g.classic
}

// consumer returns the group as one of the protocol of KIP-848, or nil if it is not. There may be no group.
func (g *group) consumer() *consumer {
	c, _ := kindOf[*consumer](g)
	return c
}

func kindOf[K coordinated](g *group) (k K, is bool) {
	if g != nil {
		k, is = g.modern.(K)
	}
	return k, is
}

// become makes the group another kind. Of the former one the log may still have records: see Groups.tidy.
func (g *group) become(k coordinated) {
	g.former = slices.DeleteFunc(g.former, func(old coordinated) bool { return old == k })
	if g.modern != nil && g.modern != k {
		g.former = append(g.former, g.modern)
	}
	g.modern = k
}

// put writes a record of a modern group, and makes the state what it says. No value removes what the key names.
func (s *Groups) put(key, value protocol.Message) {
	s.append(key, value, 0)
	s.applyModern(key, value)
}

// applyModern makes the state what a record of a modern group says. The records are independent of each other, so it does not matter which
// of them compaction has left, and in which order.
func (s *Groups) applyModern(key, value protocol.Message) {
	s.applyConsumer(key, value)
	s.applyShare(key, value)
	s.applyStreams(key, value)
}

// change has f change a group as one of its kinds. It may be of another kind: what makes it one makes it that kind then, since the newest
// record counts. What removes a part of it has nothing to do if there is none.
func change[K coordinated](s *Groups, id string, makes bool, begin func(*Groups, *group) K, f func(K)) {
	g := s.groups.At(id)
	k, is := kindOf[K](g)
	if !is && g != nil {
		for _, old := range g.former {
			if k, is = old.(K); is {
				break
			}
		}
	}
	switch {
	case makes:
		g = s.obtain(id)
		if !is {
			k = begin(s, g)
		}
		g.become(k)
	case !is:
		return
	}
	f(k)
	if !k.isGone() {
		return
	}
	k.stop()
	g.former = slices.DeleteFunc(g.former, func(old coordinated) bool { return old == coordinated(k) })
	if g.modern == coordinated(k) {
		g.modern = nil
	}
	s.forgetIfEmpty(g)
}

// tidy removes what the log has of kinds that groups were before. A version that did not know a kind has passed over its records, and may have
// given the group's name to another one meanwhile.
func (s *Groups) tidy() {
	for _, g := range s.groups.All {
		isMixed := len(g.former) > 0 || g.modern != nil && g.classic.protocolType.Valid
		if !isMixed {
			continue
		}
		for _, old := range g.former {
			old.weigh()
		}
		s.host.At(s.host.Now(), func() {
			for _, old := range slices.Clone(g.former) {
				old.drop()
			}
			if g.modern != nil && g.classic.protocolType.Valid {
				g.classic.drop()
				g.classic = newClassic(s, g)
			}
		})
	}
}

// mayBecome says whether the group can change its kind: it has no members, and nothing that another kind would lose. Errors:
// GROUP_ID_NOT_FOUND, as Kafka says it.
func (g *group) mayBecome(another string) error {
	if g == nil || g.modern == nil || g.modern.size() == 0 && g.modern.mayGiveWay() {
		return nil
	}
	is, _, _ := g.modern.names()
	return fmt.Errorf("%w: %s is a %s group, and no %s group", protocol.ErrGroupIdNotFound, g.id, is, another)
}

// giveWay has a group that may change its kind become a classic one first. Its generations go on where its epochs were.
func (s *Groups) giveWay(g *group) {
	if g == nil || g.modern == nil {
		return
	}
	id, epoch := g.id, g.modern.epochNow()
	g.modern.drop()
	s.obtain(id).classic.generation = epoch
}

// vacate ends what a group is that may change its kind, but for its offsets. It returns the epoch from which the next kind counts on.
func (s *Groups) vacate(id string) (g *group, epoch int32) {
	s.giveWay(s.groups.At(id))
	g = s.obtain(id)
	epoch = g.classic.generation
	g.classic.stop()
	g.classic.drop()
	g.classic = newClassic(s, g)
	return g, epoch
}
