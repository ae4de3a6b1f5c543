package tier

import (
	"cmp"
	"slices"

	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// jobKind is a kind of background work for one replica. A job does a bounded amount of work, and
// the replica then queues again, so that replicas take turns.
type jobKind uint8

const (
	jobUpload      jobKind = iota // builds one object
	jobMaintenance                // makes the requests that eviction, retention and deletion need
	jobListing                    // makes a scheduled listing; thousands may be due after a failover
	numJobs
)

// jobQueue holds the replicas that wait for one kind of job.
type jobQueue struct {
	waiting ordered.Queue[*replicaState]
	workers int
}

func (kind jobKind) maxWorkers() int { return [...]int{maxPuts, maxPuts, 1}[kind] }

// run visits all replicas once per task interval.
func (m *Manager) run(t *task.Task) {
	for t.Sleep(m.afterIntervals(1)); !m.stopped; t.Sleep(m.afterIntervals(1)) {
		m.reportForeignStore()
		m.visitAll(t)
		m.forgetUnused(t)
	}
}

// usesStore reports whether the log may have objects to upload, expire or delete.
func (m *Manager) usesStore(l *storage.Log) bool {
	return l.Config().Tiered || l.Config().DeleteOnDisable || l.HasRemote() || m.options.Image().WasDisabled(l.TopicID)
}

// visitAll visits a few replicas per step, and fewer if their catalogs are large (rule T2).
func (m *Manager) visitAll(t *task.Task) {
	perStep := m.env.Knobs.Of(simhook.KnobBackgroundPartitions)
	for number, work := storage.LogNumber(0), 0; !m.stopped; {
		p := m.replicas.Next(number)
		if p == nil {
			return
		}
		if number, work = p.Log.Number, work+1; m.usesStore(p.Log) {
			s := m.stateOf(p)
			s.uploadRetry.tick()
			s.maintenanceRetry.tick()
			s.hasRolled = false
			if s.IsLeader() && !s.summary.isKnown {
				s.unlistedFor = min(s.unlistedFor+1, maxUnlistedIntervals)
			}
			if m.visit(s); s.catalog != nil {
				work += len(s.catalog.objects) / perStep
			}
		}
		if work >= perStep {
			work = 0
			t.Yield()
		}
	}
}

// forgetUnused drops idle catalogs, and the state of replicas that are gone or no longer tiered.
func (m *Manager) forgetUnused(t *task.Task) {
	perStep := m.env.Knobs.Of(simhook.KnobBackgroundPartitions)
	for i, number := range slices.Clone(m.states.Keys()) {
		if (i+1)%perStep == 0 {
			t.Yield()
		}
		s := m.states.At(number)
		if m.stopped || s.isBusy() {
			continue
		}
		if mutant.On(mutant.DropDeletesObjects) && !m.isLive(s.Partition) {
			_, _ = m.deleteAll(t, PartitionPrefix(m.options.ClusterID, s.Log.TopicID, s.ID), nil)
		}
		if m.releaseMemory(s); !m.isLive(s.Partition) || !m.usesStore(s.Log) && s.catalog == nil {
			m.states.Delete(number)
		}
	}
	m.uploader.topics = slices.DeleteFunc(m.uploader.topics, func(w writtenTopic) bool {
		return m.options.Image().Topic(w.id) == nil
	})
}

// visit does the replica's work that needs no request, and queues the jobs that are due.
func (m *Manager) visit(s *replicaState) {
	if !m.isLive(s.Partition) {
		return
	}
	m.followGeneration(m.stateOf(s.Partition))
	// A follower uploads too if it must replace an object, and only closed segments are uploaded.
	isUploader := s.IsLeader() || s.catalog != nil && s.catalog.repairEnd > s.Log.LocalStart()
	if isUploader && isCopying(s.Log) && !s.hasRolled {
		closedEnd := s.Log.ClosedEnd()
		s.Log.RollIfDue(m.env.Clock.Wall())
		s.hasRolled = s.Log.ClosedEnd() > closedEnd
	}
	if s.catalog != nil {
		s.catalog.pruneUnverified(s.Log)
	}
	needsMaintenance := m.evict(s)
	if s.IsLeader() {
		needsMaintenance = cmp.Or(m.advanceStart(s), m.needsDeletion(s), needsMaintenance)
	}
	hasConflict := s.catalog != nil && s.catalog.conflict != nil
	switch {
	case s.uploadRetry.intervals > 0 || hasConflict:
	case s.IsLeader() && s.needsUpload() || m.needsRepair(s):
		m.queueJob(s, jobUpload)
	case !s.queued[jobUpload] && s.puts == 0: // nothing is left to upload, so an earlier failure stalls nothing
		s.uploadRetry = jobRetry{}
	}
	switch {
	case s.maintenanceRetry.intervals > 0:
	case needsMaintenance || hasConflict:
		m.queueJob(s, jobMaintenance)
	case s.IsLeader() && s.needsListing(m.env.Loop.Now()):
		m.queueJob(s, jobListing)
	case !s.queued[jobMaintenance]:
		s.maintenanceRetry = jobRetry{}
	}
}

func (m *Manager) queueJob(s *replicaState, kind jobKind) {
	if s.queued[kind] {
		return
	}
	if kind != jobListing {
		m.planOf(s)
	}
	q := &m.jobs[kind]
	s.queued[kind] = true
	if q.waiting.Push(s); q.workers < kind.maxWorkers() {
		q.workers++
		m.env.Loop.Go("tiered storage job", func(t *task.Task) {
			for ; q.waiting.Len() > 0 && !m.stopped; t.Yield() {
				m.runJob(t, q.waiting.Pop(), kind)
			}
			q.workers--
		})
	}
}

// runJob runs a job and then visits the replica, so that a backlog does not wait for the interval.
func (m *Manager) runJob(t *task.Task, s *replicaState, kind jobKind) {
	switch {
	case !m.isLive(s.Partition):
	case kind == jobUpload:
		if err := m.upload(t, m.stateOf(s.Partition)); err != nil { // success is recorded after the PUT
			m.finishJob(s, &s.uploadRetry, err)
		}
	case kind == jobMaintenance:
		m.finishJob(s, &s.maintenanceRetry, m.maintain(t, m.stateOf(s.Partition)))
	case s.IsLeader() && m.stateOf(s.Partition).needsListing(m.env.Loop.Now()):
		_, err := m.loadInBackground(t, s, true)
		m.finishJob(s, &s.maintenanceRetry, err)
	}
	s.queued[kind] = false
	m.visit(s)
}

// maintain makes the requests that a visit could not do without.
func (m *Manager) maintain(t *task.Task, s *replicaState) error {
	if err := m.checkWriters(t); err != nil {
		return err
	}
	if err := m.recheckConflict(t, s); err != nil {
		return err
	}
	if !s.IsLeader() {
		return m.prepareFollowerEviction(t, s)
	}
	epoch := s.epoch
	c, err := m.loadInBackground(t, s, s.summary.hasGap && hasRemoteRetention(s.Log))
	if err == nil {
		err = m.verifyObjects(t, s, c, 0, m.evictableEnd(s, noOffset))
	}
	if err == nil {
		// A full store rejects even a marker, and only deletions can free it.
		err = cmp.Or(m.readBack(t, s, c), m.writeMarker(t, s, c, epoch), m.deleteCovered(t, s, c, epoch))
	}
	if err == nil {
		err = m.checkRetentionGap(s, c, epoch)
	}
	return err
}
