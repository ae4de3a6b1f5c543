package group

import (
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// offsetExpiry removes expired offsets, offsets of deleted topics, and empty groups without
// offsets.
type offsetExpiry struct {
	checkTimer         timer
	topicDeletionTimer timer // schedules the sweep after a topic deletion
	ages               env.RetentionClock
}

// maxExpiryBatchBytes limits the size of one decision that removes offsets.
const maxExpiryBatchBytes = 4 << 10

func (s *Groups) scheduleExpiry() {
	s.expiry.checkTimer.set(s.host, s.options.Config.RetentionInterval, s.checkExpiry)
}

// checkExpiry starts a sweep over all groups.
func (s *Groups) checkExpiry() {
	retention := s.options.Config.Retention
	if mutant.On(mutant.OffsetsExpireEarly) {
		retention /= 2
	}
	s.expireGroups(&s.expiry.checkTimer, "", int64(s.expiry.ages.ExpiryTime(s.host, retention)), retention, s.scheduleExpiry)
}

// TopicsDeleted schedules the removal of the offsets of deleted topics.
func (s *Groups) TopicsDeleted() {
	if mutant.On(mutant.OffsetsOutliveTopic) {
		return
	}
	s.expiry.topicDeletionTimer.set(s.host, 0, func() { s.expireGroups(&s.expiry.topicDeletionTimer, "", 0, neverExpires, func() {}) })
}

// hasOffsetsOfDeletedTopic reports whether a group has offsets of a deleted topic. The previous
// coordinator may have resigned before their tombstones were replicated.
func (s *Groups) hasOffsetsOfDeletedTopic() bool {
	for _, g := range s.groups.All {
		for topic, t := range g.offsets.All {
			for _, c := range t.all {
				if s.isTopicDeleted(topic, c.topicID) {
					return true
				}
			}
		}
	}
	return false
}

// isTopicDeleted reports whether the topic no longer exists, or was re-created with another ID.
func (s *Groups) isTopicDeleted(name string, id protocol.UUID) bool {
	return s.options.Topics.ID(name).IsZero() || !isSameTopic(s.options.Topics, name, id)
}

// neverExpires is an infinite retention.
const neverExpires = time.Duration(1<<63 - 1)

// expireGroups removes expired offsets, starting at the group from. If the tombstones do not fit
// into one decision, it continues in another.
func (s *Groups) expireGroups(next *timer, from string, now int64, retention time.Duration, done func()) {
	left := maxExpiryBatchBytes
	for i, _ := slices.BinarySearch(s.groups.Keys(), from); i < s.groups.Len(); {
		id := s.groups.Keys()[i]
		// this group may have more to remove
		if left -= s.expireGroup(s.groups.At(id), now, left, retention); left <= 0 {
			next.set(s.host, 0, func() { s.expireGroups(next, id, now, retention, done) })
			return
		}
		if s.groups.At(id) != nil {
			i++
		}
	}
	done()
}

// expireGroup removes a group's expired offsets, up to limit bytes of tombstones, and returns their
// size. It also deletes an empty group without offsets, except, as in Kafka, during the sweep for
// deleted topics.
func (s *Groups) expireGroup(g *group, now int64, limit int, retention time.Duration) (bytes int) {
	for _, topic := range append([]string(nil), g.offsets.Keys()...) {
		for partition, c := range g.offsets.At(topic).all {
			if (s.isTopicDeleted(topic, c.topicID) || g.isOffsetExpired(topic, &c, now, retention)) && !s.hasPendingOffset(g.id, topic, partition) {
				if bytes >= limit {
					return bytes
				}
				s.deleteOffset(g, topic, partition)
				bytes += memberOverheadBytes + len(g.id) + len(topic)
			}
		}
	}
	switch {
	case retention == neverExpires:
		s.removeIfUnused(g)
	case g.offsets.Len() == 0 && g.typed().isDeletable():
		s.deleteGroup(g)
		bytes += groupKeysBytes(g.id)
	}
	return bytes
}

// isOffsetExpired reports whether an offset has outlived its retention.
func (g *group) isOffsetExpired(topic string, o *offsetAndMetadata, now int64, retention time.Duration) bool {
	since, canExpire := g.typed().retentionStart(topic, o.commitTimestamp)
	if mutant.On(mutant.OffsetsNeverExpire) {
		return false
	}
	if !canExpire {
		return false
	}
	if o.expireTimestamp >= 0 {
		return now >= o.expireTimestamp
	}
	return now-since >= int64(retention/time.Millisecond)
}
