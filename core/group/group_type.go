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

// typedGroup is the part of a group that depends on its type: its members and their protocol, but
// not its offsets. A group has one type at a time.
type typedGroup interface {
	// listing returns the group type, protocol type and state, as ListGroups reports them.
	listing() (kind, protocolType, state string)
	// numMembers returns the number of members.
	numMembers() int
	// isDeletable reports whether the group may be removed once it has no offsets.
	isDeletable() bool
	// isSubscribedTo reports whether any member may be subscribed to the topic.
	isSubscribedTo(topic string) bool
	// retentionStart returns when the retention period starts for an offset of the topic with the
	// given commit time, or false if the offset must not expire.
	retentionStart(topic string, committed int64) (since int64, unread bool)
	// validateOffsetCommit returns the committing member, or nil if the group is empty and accepts
	// commits from any client.
	validateOffsetCommit(version int16, m *protocol.OffsetCommitRequest) (commitValidator, error)
	// validateTxnOffsetCommit checks that the member may commit offsets in a transaction. The
	// caller then validates each partition with the result.
	validateTxnOffsetCommit(m *protocol.TxnOffsetCommitRequest) (commitValidator, error)
	// validateOffsetFetch checks that the member may fetch offsets.
	validateOffsetFetch(m *protocol.OffsetFetchRequestGroup) protocol.Error
	// validateOffsetDelete checks that offsets of unsubscribed topics may be deleted.
	validateOffsetDelete() protocol.Error
	// memoryBytes estimates the memory of the group without its offsets.
	memoryBytes() int
	// onLoaded starts the session timers after the log has been replayed.
	onLoaded()
	// removalOfMembers prepares a later removal of the present members.
	removalOfMembers() memberRemoval
	// writeTombstones deletes all records of the group except its offsets. The group must be empty.
	writeTombstones()
}

// serverSideGroup is a consumer, share or streams group. Unlike a classic group, it is stored as
// several records, and the coordinator computes its assignment.
type serverSideGroup interface {
	typedGroup
	// groupEpoch returns the group epoch. It carries over when the group changes type.
	groupEpoch() int32
	// canChangeType reports whether the group, once empty, can change type without losing state.
	canChangeType() bool
	// hasNoRecords reports whether the log has no live record of the group.
	hasNoRecords() bool
	// estimateBytes includes the group's largest decision in Groups.MaxDecisionBytes.
	estimateBytes()
	// onReplayGap invalidates the metadata hash, so that the next heartbeat bumps the group epoch past
	// every epoch that was replayed.
	onReplayGap()
	// stopTimers stops all timers of the group and its members.
	stopTimers()
}

// commitValidator validates a member's offset commit, partition by partition. As in Kafka, one
// invalid partition fails the whole request.
type commitValidator interface {
	validateCommit(epoch int32, topic protocol.UUID, partition int32) protocol.Error
}

// typed returns the type-specific part of the group.
func (g *group) typed() typedGroup {
	if g.serverSide != nil {
		return g.serverSide
	}
	return g.classic
}

// asConsumer returns the consumer group, or nil if g is nil or has another type.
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

// setType changes the group's type. The log may still have records of the previous type; see
// Groups.removeObsoleteTypes.
func (g *group) setType(k serverSideGroup) {
	g.obsolete = slices.DeleteFunc(g.obsolete, func(old serverSideGroup) bool { return old == k })
	if g.serverSide != nil && g.serverSide != k {
		g.obsolete = append(g.obsolete, g.serverSide)
	}
	g.serverSide = k
}

// appendAndApply appends a record of a server-side group and applies it to the state. A nil value
// is a tombstone.
func (s *Groups) appendAndApply(key, value protocol.Message) {
	s.appendRecord(key, value, 0)
	s.applyServerSide(key, value)
}

// applyServerSide applies a record of a server-side group. The records are independent of each
// other, so neither their order nor the effect of compaction matters.
func (s *Groups) applyServerSide(key, value protocol.Message) {
	s.applyConsumer(key, value)
	s.applyShare(key, value)
	s.applyStreams(key, value)
}

// applyToGroup calls f with the group's state of type K. If the group has another type, a record
// that creates state switches it to K, because the newest record wins. A tombstone for state that
// does not exist is ignored.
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
	s.markResized(g)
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

// removeObsoleteTypes deletes the records of types that groups no longer have. An older release
// that did not know a type skipped its records, and may have reused the group ID for another type.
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

// checkTypeChange returns an error unless the group is empty and has no state that the new type
// would lose. Errors: GROUP_ID_NOT_FOUND, as in Kafka.
func (g *group) checkTypeChange(newType string) error {
	if g == nil || g.serverSide == nil || g.serverSide.numMembers() == 0 && g.serverSide.canChangeType() {
		return nil
	}
	oldType, _, _ := g.serverSide.listing()
	return fmt.Errorf("%w: %s is a %s group, not a %s group", protocol.ErrGroupIdNotFound, g.id, oldType, newType)
}

// resetToClassic converts a group that may change type to a classic group. Its generation continues
// from the group epoch.
func (s *Groups) resetToClassic(g *group) {
	if g == nil || g.serverSide == nil {
		return
	}
	id, epoch := g.id, g.serverSide.groupEpoch()
	g.serverSide.writeTombstones()
	s.getOrCreate(id).classic.generation = epoch
}

// clearForNewType deletes the type-specific state of a group that may change type, and keeps its
// offsets. It returns the group epoch from which the new type continues.
func (s *Groups) clearForNewType(id string) (g *group, epoch int32) {
	s.resetToClassic(s.groups.At(id))
	g = s.getOrCreate(id)
	epoch = g.classic.generation
	g.classic.stopTimers()
	g.classic.writeTombstones()
	g.classic = newClassicGroup(s, g)
	return g, epoch
}
