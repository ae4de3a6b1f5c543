package group

import (
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/mutant"
)

// expiry removes offsets that nobody has committed for long, offsets of topics that were deleted, and groups that have none left.
type expiry struct {
	alarm   alarm
	deleted alarm // after topics were deleted
	ages    env.Ages
}

// expiredBytes bounds the records of one decision that removes offsets.
const expiredBytes = 4 << 10

func (s *Groups) scheduleExpiry() {
	s.expiry.alarm.set(s.host, s.options.Settings.RetentionInterval, s.expireRound)
}

// expireRound begins to look at all groups.
func (s *Groups) expireRound() {
	kept := s.options.Settings.Retention
	if mutant.On(mutant.OffsetsExpireEarly) {
		kept /= 2
	}
	s.sweep(&s.expiry.alarm, "", int64(s.expiry.ages.Now(s.host.Now(), s.host.Wall(), kept)), kept, s.scheduleExpiry)
}

// TopicsDeleted is told that topics are gone: the offsets that groups committed for them go too.
func (s *Groups) TopicsDeleted() {
	if mutant.On(mutant.OffsetsOutliveTopic) {
		return
	}
	s.expiry.deleted.set(s.host, 0, func() { s.sweep(&s.expiry.deleted, "", 0, neverExpires, func() {}) })
}

// neverExpires is a retention that no offset outlives.
const neverExpires = time.Duration(1<<63 - 1)

// sweep looks at the groups from one on, and removes what has outlived the retention now. When there is much to remove, another decision goes on.
func (s *Groups) sweep(next *alarm, from string, now int64, retention time.Duration, done func()) {
	left := expiredBytes
	for i, _ := slices.BinarySearch(s.groups.Keys(), from); i < s.groups.Len(); {
		id := s.groups.Keys()[i]
		if left -= s.expire(s.groups.At(id), now, left, retention); left <= 0 { // this group may have more to remove
			next.set(s.host, 0, func() { s.sweep(next, id, now, retention, done) })
			return
		}
		if s.groups.At(id) != nil {
			i++
		}
	}
	done()
}

// expire removes offsets of a group as long as the records for it stay within so many bytes, and returns how many they take. A group
// without members and offsets goes too, but as in Kafka not in the sweep for deleted topics.
func (s *Groups) expire(g *group, now int64, most int, retention time.Duration) (taken int) {
	for _, topic := range append([]string(nil), g.offsets.Keys()...) {
		t := g.offsets.At(topic)
		for _, partition := range append([]int32(nil), t.partitions.Keys()...) {
			c := t.partitions.At(partition)
			gone := s.options.Topics.ID(topic).IsZero() || !isOf(s.options.Topics, topic, c.topic)
			if (gone || g.hasExpired(topic, &c, now, retention)) && !s.isPending(g.id, topic, partition) {
				if taken >= most {
					return taken
				}
				s.dropOffset(g, topic, partition)
				taken += memberOverhead + len(g.id) + len(topic)
			}
		}
	}
	switch {
	case retention == neverExpires:
		s.forgetIfEmpty(g)
	case g.offsets.Len() == 0 && g.kind().isIdle():
		s.dropGroup(g)
		taken += groupKeysBytes(g.id)
	}
	return taken
}

// hasExpired says whether an offset has outlived the retention.
func (g *group) hasExpired(topic string, o *committed, now int64, retention time.Duration) bool {
	since, unread := g.kind().unreadSince(topic, o.committed)
	if mutant.On(mutant.OffsetsNeverExpire) {
		return false
	}
	if !unread {
		return false
	}
	if o.expires >= 0 {
		return now >= o.expires
	}
	return now-since >= int64(retention/time.Millisecond)
}
