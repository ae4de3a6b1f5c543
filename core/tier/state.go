package tier

import (
	"errors"
	"math"
	"time"

	"barnabas/core/event"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// noOffset is above all offsets.
const noOffset record.Offset = math.MaxInt64

const (
	// settleIntervals is how many task intervals a new leader waits before it lists a partition for
	// which nothing is due, so that elections and restarts cause no burst of requests.
	settleIntervals = 4
	// maxUnlistedIntervals bounds that wait for a replica whose leaderships are all shorter.
	maxUnlistedIntervals = 2 * settleIntervals
	// lateWriteWindow is how long a PUT that failed, or that a former leader sent, is expected to
	// take effect at most. An object that appears even later is found by the next listing.
	lateWriteWindow = 2 * time.Minute
	// A catalog is dropped after it was unused for idleIntervals and at least simhook.KnobCatalogIdleTime.
	idleIntervals = 7
	// maxRetryDoublings caps the delay of a replica's failing job at 2^n task intervals.
	maxRetryDoublings = 3
)

// replicaState is the tiered storage state of one replica. It is all that a quiet replica costs.
type replicaState struct {
	*replica.Partition
	catalog    *catalog      // nil while unused
	generation record.Offset // the topic's, as of the last visit

	queued [numJobs]bool // the job is queued or running
	// unlistedFor counts the task intervals in which the replica has led since its last listing.
	unlistedFor uint8
	puts        int32 // uploads that are built and not complete
	epochState
}

// epochState is the part of replicaState that is reset when the leader epoch changes.
type epochState struct {
	epoch          record.LeaderEpoch
	mayLack        bool // an upload has failed, so the catalog may lack its object
	isStatusWanted bool // LoadStatus was called
	// hasRolled means that the active segment was closed for its age in this task interval. Backfilled
	// records are old at once, so each upload would otherwise be followed by another tiny one.
	hasRolled bool
	summary   catalogSummary
	pipeline  *uploadPipeline // nil unless the replica has uploaded recently
	listAt    task.Instant    // when to list the partition without another reason, or Never
	lateUntil task.Instant    // a listing that begins before then may miss a late write

	uploadRetry, maintenanceRetry jobRetry
}

func leaderEpochOf(p *replica.Partition) record.LeaderEpoch {
	_, epoch := p.Leader()
	return epoch
}

// stateOf returns the replica's state for its current leader epoch, and creates it if necessary.
func (m *Manager) stateOf(p *replica.Partition) *replicaState {
	s := m.states.At(p.Log.Number)
	if s == nil {
		s = &replicaState{Partition: p, generation: m.options.Image().ObjectGeneration(p.Log.TopicID)}
		m.states.Set(p.Log.Number, s)
	} else if s.epoch == leaderEpochOf(p) {
		return s
	}
	if c := s.catalog; c != nil { // the log may be truncated
		c.intactEnd, c.repairEnd = 0, 0
	}
	s.epochState = epochState{
		epoch: leaderEpochOf(p), listAt: m.afterIntervals(settleIntervals), lateUntil: m.after(lateWriteWindow),
	}
	return s
}

// isLive reports whether the replica still exists and its log may be used.
func (m *Manager) isLive(p *replica.Partition) bool {
	return !m.stopped && m.replicas.ByNumber(p.Log.Number) == p
}

// isLeaderIn reports whether the replica is the leader and the leader epoch is unchanged.
func (m *Manager) isLeaderIn(p *replica.Partition, epoch record.LeaderEpoch) bool {
	return !m.stopped && p.IsLeader() && leaderEpochOf(p) == epoch
}

// needsListing reports whether a leader's scheduled listing is due and could find anything to do.
func (s *replicaState) needsListing(now task.Instant) bool {
	l := s.Log
	if mutant.On(mutant.ListsAtElection) && !s.summary.isKnown {
		return true
	}
	switch {
	case s.isStatusWanted && !s.summary.isKnown:
		return true
	case now < s.listAt && s.unlistedFor < maxUnlistedIntervals:
		return false
	case l.Start() > 0: // objects may be left below it
		return true
	}
	return !s.summary.isKnown && (isCopying(l) && uploadLimit(s.Partition) > l.LocalStart() || hasRemoteRetention(l))
}

// recordListing schedules the next listing after a leader's complete one.
func (s *replicaState) recordListing(began task.Instant, deleteDelay time.Duration) {
	if s.mayLack, s.listAt, s.unlistedFor = false, task.Never, 0; began < s.lateUntil {
		s.listAt = max(s.lateUntil, addClamped(began, deleteDelay))
	}
}

// expectLateWrites schedules a listing, because objects may appear that the catalog lacks and that
// would otherwise never be deleted.
func (m *Manager) expectLateWrites(s *replicaState) {
	s.lateUntil = m.after(lateWriteWindow)
	s.listAt = min(s.listAt, m.after(max(lateWriteWindow, m.options.DeleteDelay)))
}

// isBusy reports whether a task uses the state.
func (s *replicaState) isBusy() bool {
	return s.queued != [numJobs]bool{} || s.puts > 0 || s.catalog != nil && s.catalog.listing != nil
}

// releaseMemory forgets the objects that the replica no longer needs, or its whole catalog.
func (m *Manager) releaseMemory(s *replicaState) {
	c := s.catalog
	if c == nil || s.isBusy() {
		return
	}
	idle := m.env.Loop.Now().Sub(c.usedAt)
	isIdle := idle >= m.env.Knobs.Duration(simhook.KnobCatalogIdleTime) && idle/idleIntervals >= m.options.Interval
	switch {
	case isIdle && c.conflict == nil && c.deleteAt == task.Never:
		s.catalog, s.pipeline = nil, nil
	case isIdle && c.conflict == nil && !s.IsLeader(): // the delay continues for its next leadership
		s.catalog, s.pipeline = nil, nil
		kept := m.useCatalog(s)
		kept.markers, kept.deleteAt = c.markers, c.deleteAt
	case !c.isListed:
		c.forgetBelow(s.Log.LocalStart())
	case !s.IsLeader():
		c.forgetBelow(s.Log.Start())
	}
}

// errObsolete ends a job whose replica has changed. errNotUploaded ends a follower's job that has
// to wait for the leader. Neither is a failure.
var (
	errObsolete    = errors.New("the replica changed during the operation")
	errNotUploaded = errors.New("the leader has not uploaded the segment yet")
)

// jobRetry delays a replica's job after it has failed.
type jobRetry struct {
	err       error // the failure to report, or nil
	intervals uint8 // task intervals until the next attempt
	doublings uint8
}

// finishJob records the result of a job, and logs a new failure that concerns only this replica.
// Such failures double the delay, whereas the store client backs off for those of the object store.
func (m *Manager) finishJob(s *replicaState, r *jobRetry, err error) {
	switch {
	case err == nil:
		*r = jobRetry{}
		return
	case errors.Is(err, errObsolete) || errors.Is(err, errStopped):
		r.intervals = 1
		return
	case isStoreFailure(err):
		r.intervals, r.err = 1, err
		return
	case errors.Is(err, errNotUploaded):
		err = nil
	case !s.uploadRetry.isReported() && !s.maintenanceRetry.isReported():
		event.TierPartitionStalled.Logf(m.env.Log, "tiered storage of %s is stalled: %v", s.Log.Name, err)
	}
	*r = jobRetry{err: err, intervals: 1 << r.doublings, doublings: min(r.doublings+1, maxRetryDoublings)}
}

func (r *jobRetry) isReported() bool { return r.err != nil && !isStoreFailure(r.err) }

// tick is called once per task interval.
func (r *jobRetry) tick() { r.intervals -= min(r.intervals, 1) }
