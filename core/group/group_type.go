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

// typedGroup is what a group is besides its offsets: who is in it, and under which protocol. A group is of one kind at a time.
type typedGroup interface {
	// listing returns Kafka's names of the kind, of the protocol type of its members, and of where the group stands.
	listing() (kind, protocolType, state string)
	// numMembers returns how many members there are.
	numMembers() int
	// isDeletable says whether a group without offsets may be forgotten.
	isDeletable() bool
	// isSubscribedTo says whether members may read the topic.
	isSubscribedTo(topic string) bool
	// retentionStart returns since when nobody needs an offset of the topic that was committed then, or false if somebody may.
	retentionStart(topic string, committed int64) (since int64, unread bool)
	// validateOffsetCommit returns the member that commits offsets, or nil if the group has none and takes offsets from anybody.
	validateOffsetCommit(version int16, m *protocol.OffsetCommitRequest) (commitValidator, error)
	// validateTxnOffsetCommit says whether the member may commit offsets in a producer's transaction. Its partitions are looked at after that.
	validateTxnOffsetCommit(m *protocol.TxnOffsetCommitRequest) (commitValidator, error)
	// validateOffsetFetch says whether the member may ask for offsets.
	validateOffsetFetch(m *protocol.OffsetFetchRequestGroup) protocol.Error
	// validateOffsetDelete says whether an operator may delete offsets of topics that no member reads.
	validateOffsetDelete() protocol.Error
	// onLoaded begins the members' sessions, when the whole log was replayed.
	onLoaded()
	// writeTombstones writes down that the group is gone, but for its offsets. It has no members.
	writeTombstones()
}

// serverSideGroup is a kind of which the log keeps several records: all but the classic one. Their coordinator assigns the partitions.
type serverSideGroup interface {
	typedGroup
	// groupEpoch returns the group's epoch. The next kind counts on from there.
	groupEpoch() int32
	// canChangeType says whether a group without members may become one of another kind, and loses nothing by that.
	canChangeType() bool
	// hasNoRecords says whether the log keeps nothing of it any more.
	hasNoRecords() bool
	// estimateBytes notes what it may take to write all of it, for Groups.BytesMax.
	estimateBytes()
	// stopTimers ends everything that it waits for.
	stopTimers()
}

// commitValidator is a member that commits offsets. As in Kafka, one partition that it may not commit
// fails the whole request.
type commitValidator interface {
	validateCommit(epoch int32, topic protocol.UUID, partition int32) protocol.Error
}

// typed returns what the group is.
func (g *group) typed() typedGroup {
	if g.serverSide != nil {
		return g.serverSide
	}
	return g.classic
}

// asConsumer returns the group as one of the protocol of KIP-848, or nil if it is not. There may be no group.
func (g *group) asConsumer() *consumerGroup {
	c, _ := groupAs[*consumerGroup](g)
	return c
}

func groupAs[K serverSideGroup](g *group) (k K, is bool) {
	if g != nil {
		k, is = g.serverSide.(K)
	}
	return k, is
}

// setType makes the group another kind. Of the former one the log may still have records: see Groups.removeObsoleteTypes.
func (g *group) setType(k serverSideGroup) {
	g.obsolete = slices.DeleteFunc(g.obsolete, func(old serverSideGroup) bool { return old == k })
	if g.serverSide != nil && g.serverSide != k {
		g.obsolete = append(g.obsolete, g.serverSide)
	}
	g.serverSide = k
}

// appendAndApply writes a record of a modern group, and makes the state what it says. No value removes what the key names.
func (s *Groups) appendAndApply(key, value protocol.Message) {
	s.appendRecord(key, value, 0)
	s.applyServerSide(key, value)
}

// applyServerSide makes the state what a record of a modern group says. The records are independent of each other, so it does not matter which
// of them compaction has left, and in which order.
func (s *Groups) applyServerSide(key, value protocol.Message) {
	s.applyConsumer(key, value)
	s.applyShare(key, value)
	s.applyStreams(key, value)
}

// applyToGroup has f change a group as one of its kinds. It may be of another kind: what makes it one makes it that kind then, since the newest
// record counts. What removes a part of it has nothing to do if there is none.
func applyToGroup[K serverSideGroup](s *Groups, id string, creates bool, create func(*Groups, *group) K, f func(K)) {
	g := s.groups.At(id)
	k, is := groupAs[K](g)
	if !is && g != nil {
		for _, old := range g.obsolete {
			if k, is = old.(K); is {
				break
			}
		}
	}
	switch {
	case creates:
		g = s.getOrCreate(id)
		if !is {
			k = create(s, g)
		}
		g.setType(k)
	case !is:
		return
	}
	f(k)
	if !k.hasNoRecords() {
		return
	}
	k.stopTimers()
	g.obsolete = slices.DeleteFunc(g.obsolete, func(old serverSideGroup) bool { return old == serverSideGroup(k) })
	if g.serverSide == serverSideGroup(k) {
		g.serverSide = nil
	}
	s.removeIfUnused(g)
}

// removeObsoleteTypes removes what the log has of kinds that groups were before. A version that did not know a kind has passed over its records, and may have
// given the group's name to another one meanwhile.
func (s *Groups) removeObsoleteTypes() {
	for _, g := range s.groups.All {
		isMixed := len(g.obsolete) > 0 || g.serverSide != nil && g.classic.protocolType.Valid
		if !isMixed {
			continue
		}
		for _, old := range g.obsolete {
			old.estimateBytes()
		}
		s.host.At(s.host.Now(), func() {
			for _, old := range slices.Clone(g.obsolete) {
				old.writeTombstones()
			}
			if g.serverSide != nil && g.classic.protocolType.Valid {
				g.classic.writeTombstones()
				g.classic = newClassicGroup(s, g)
			}
		})
	}
}

// checkTypeChange says whether the group can change its kind: it has no members, and nothing that another kind would lose. Errors:
// GROUP_ID_NOT_FOUND, as Kafka says it.
func (g *group) checkTypeChange(newType string) error {
	if g == nil || g.serverSide == nil || g.serverSide.numMembers() == 0 && g.serverSide.canChangeType() {
		return nil
	}
	oldType, _, _ := g.serverSide.listing()
	return fmt.Errorf("%w: %s is a %s group, and no %s group", protocol.ErrGroupIdNotFound, g.id, oldType, newType)
}

// resetToClassic has a group that may change its kind become a classic one first. Its generations go on where its epochs were.
func (s *Groups) resetToClassic(g *group) {
	if g == nil || g.serverSide == nil {
		return
	}
	id, epoch := g.id, g.serverSide.groupEpoch()
	g.serverSide.writeTombstones()
	s.getOrCreate(id).classic.generation = epoch
}

// clearForNewType ends what a group is that may change its kind, but for its offsets. It returns the epoch from which the next kind counts on.
func (s *Groups) clearForNewType(id string) (g *group, epoch int32) {
	s.resetToClassic(s.groups.At(id))
	g = s.getOrCreate(id)
	epoch = g.classic.generation
	g.classic.stopTimers()
	g.classic.writeTombstones()
	g.classic = newClassicGroup(s, g)
	return g, epoch
}
