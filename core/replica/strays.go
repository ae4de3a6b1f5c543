package replica

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/storage"
)

// DeleteTopic deletes what is left of a topic whose removal record has been applied: logs that have
// no replica, as during startup, and records that were set aside.
func (m *Manager) DeleteTopic(t *metadata.Topic) {
	if m.stopped {
		return
	}
	m.directory.DiscardQuarantined(t.ID)
	if mutant.On(mutant.StraysStay) {
		return
	}
	for _, id := range t.Partitions.Keys() {
		if l := m.directory.Find(t.ID, id); l != nil && m.Find(t.ID, id) == nil {
			m.directory.Drop(l)
		}
	}
}

// DropStrays gives up the logs that the image does not assign to this broker, after a start or a
// snapshot. It deletes those that were reassigned since their last leader epoch, once the current
// replicas have confirmed their records. The others are only set aside, because the image may be
// that of a restored controller (rule S26).
// Requires: the image includes everything that was committed when this broker started, and the
// caller keeps it current.
func (m *Manager) DropStrays(image *metadata.Image) {
	if mutant.On(mutant.StraysStay) {
		return
	}
	for _, number := range slices.Clone(m.directory.Logs().Keys()) {
		if l := m.directory.Logs().At(number); !m.stopped && l.TopicID != protocol.MetadataTopicID() {
			m.dropIfStray(image, l)
		}
	}
}

// dropIfFenced treats a replica that was reassigned away from a fenced broker as one that it has
// found after a start. Such a broker may be applying changes that were committed long ago. Those
// that precede its fencing in the metadata log are just as old, so a lapsed session counts too.
func (m *Manager) dropIfFenced(image *metadata.Image, assigned *metadata.Partition) {
	p := m.Find(assigned.TopicID, assigned.ID)
	if p == nil || slices.Contains(assigned.Replicas, m.self) {
		return
	}
	self, isRegistered := image.Brokers.Get(m.self)
	hasLapsed := m.options.HasSessionLapsed != nil && m.options.HasSessionLapsed()
	if isRegistered && self.Fenced || hasLapsed {
		m.dropIfStray(image, p.Log)
	}
}

func (m *Manager) dropIfStray(image *metadata.Image, l *storage.Log) {
	assigned := image.Partition(l.TopicID, l.Partition)
	if assigned != nil && slices.Contains(assigned.Replicas, m.self) {
		return
	}
	release := m.directory.MarkStray
	if assigned != nil && wasReassignedSince(l, assigned) {
		release = func(l *storage.Log) { m.dropWhenConfirmed(image, l) }
	}
	p := m.byNumber.At(l.Number)
	if p == nil {
		release(l)
		return
	}
	if m.drop(p, release); assigned == nil {
		m.dropTraffic(p.Topic, l.TopicID)
	}
}

// wasReassignedSince reports whether the partition's assignment is known to be newer than the log. A
// rebuilt quorum raises all leader epochs, although it may have lost the assignment that created the
// log (rule S31).
func wasReassignedSince(l *storage.Log, p *metadata.Partition) bool {
	latest := l.Epochs().Latest()
	isRebuilt := metadata.WasRebuiltBetween(int32(max(latest, l.CaughtUpEpoch())), p.LeaderEpoch)
	return p.LeaderEpoch >= int32(latest) && !isRebuilt
}
