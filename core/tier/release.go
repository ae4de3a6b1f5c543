package tier

import (
	"slices"
	"strings"

	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/task"
)

// After tiering was turned off, each broker releases the topic's objects once its replicas have no
// remote records. The controller then starts a new generation, and the sweep deletes the earlier
// ones. Later uploads have other names, which no late DELETE can remove (rule R11).

// reportReleases adds the topics whose objects this broker does not need to a heartbeat.
func (m *Manager) reportReleases(heartbeat *protocol.BrokerHeartbeatRequest) {
	image := m.options.Image()
	for _, topic := range image.DisabledTopics() {
		release, isReleased := image.ReleaseOf(topic)
		hasReplica := false
		for _, p := range topic.Partitions.All {
			if isReleased && slices.Contains(p.Replicas, m.options.Self) {
				hasReplica, isReleased = true, m.needsNoObject(m.replicas.Find(topic.ID, p.ID), p.Leader == m.options.Self)
			}
		}
		if isReleased && hasReplica {
			heartbeat.ReleasedTopics = release.Append(heartbeat.ReleasedTopics)
		}
	}
}

// needsNoObject reports whether a replica, which may be nil, can do without the store. A leader
// first stores its start marker, for replicas that return with an older log start offset.
func (m *Manager) needsNoObject(p *replica.Partition, isLeader bool) bool {
	if p == nil || p.Log.Config().Tiered || p.Log.Config().TieringSuspended {
		return false
	}
	if mutant.On(mutant.ReleasedByLeaderAlone) && !isLeader {
		return true
	}
	s := m.states.At(p.Log.Number)
	isMarked := s != nil && s.epoch == leaderEpochOf(p) && s.summary.isKnown && s.summary.marked >= p.Log.Start()
	return !p.Log.HasRemote() && (!isLeader || isMarked || p.Log.Start() == 0)
}

// needsFinalMarker reports whether a leader must store the offset as a start marker before it can
// release its objects. That holds even if the listing has no object below it.
func (m *Manager) needsFinalMarker(s *replicaState, start record.Offset) bool {
	return !s.Log.Config().Tiered && (!s.summary.isKnown || s.summary.marked < start) && start > 0 &&
		m.options.Image().WasDisabled(s.Log.TopicID)
}

// followGeneration makes the replica forget the objects of earlier generations.
func (m *Manager) followGeneration(s *replicaState) {
	generation := m.options.Image().ObjectGeneration(s.Log.TopicID)
	if mutant.On(mutant.GenerationIgnored) {
		generation = 0
	}
	if generation == s.generation {
		return
	}
	s.generation, s.summary, s.pipeline = generation, catalogSummary{}, nil
	if s.listAt = min(s.listAt, m.afterIntervals(settleIntervals)); s.catalog != nil {
		c := s.catalog
		c.generation, c.intactEnd = generation, 0
		c.replace(c.objects, s.Log.LocalStart())
	}
}

// oldGenerations is the sweep's progress with a topic's earlier generations.
type oldGenerations struct {
	below record.Offset
	attempts
}

// sweepGenerations deletes the objects of earlier generations that are due. It lists them again
// until no late write is expected.
func (w *sweeper) sweepGenerations(t *task.Task) {
	previous := w.generations
	w.generations = make(map[protocol.UUID]oldGenerations)
	for _, topic := range w.manager.options.Image().TopicsWithGeneration() {
		w.generations[topic.ID] = w.sweepGeneration(t, topic, previous[topic.ID])
	}
}

func (w *sweeper) sweepGeneration(t *task.Task, topic *metadata.Topic, old oldGenerations) oldGenerations {
	if generation := w.manager.options.Image().ObjectGeneration(topic.ID); generation > old.below && w.announceDeletion(t) {
		dueAt := w.manager.after(w.manager.options.DeleteDelay)
		old = oldGenerations{generation, attempts{dueAt, dueAt}}
	}
	if old.below == 0 || old.dueAt > w.manager.env.Loop.Now() || w.manager.checkWriters(t) != nil {
		return old
	}
	found, err := w.manager.deleteAll(t, TopicPrefix(w.manager.options.ClusterID, topic.ID), func(name string, size int64) bool {
		o, ok := ParseObject(name[strings.LastIndex(name, "/")+1:], size)
		return ok && o.Generation < old.below
	})
	if found {
		old.activeAt = w.manager.env.Loop.Now()
	}
	if err == nil && w.postpone(&old.attempts) >= lateWriteWindow {
		old.dueAt = task.Never
	}
	return old
}
