package tier

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/replica"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// Options configure tiered storage.
type Options struct {
	Self               int32
	ClusterID          string
	Image              func() *metadata.Image
	Interval           time.Duration        // remote.log.manager.task.interval.ms
	DeleteDelay        time.Duration        // remote.log.delete.delay.ms
	CopyRate           func() int64         // remote.log.manager.copy.max.bytes.per.second
	FetchRate          func() int64         // remote.log.manager.fetch.max.bytes.per.second
	ProducerExpiration func() time.Duration // producer.id.expiration.ms

	Incarnation func() protocol.UUID // of this process
	// Heartbeat sends a heartbeat with the fields of Manager.Report now. It calls done once the image
	// meets the condition, or after a timeout.
	Heartbeat func(isRecorded func() bool, done func())
}

// Manager runs tiered storage for the replicas of one broker. Without an object store it starts no
// task, and reads below a local start offset fail.
type Manager struct {
	env      env.Env
	options  Options
	replicas *replica.Manager
	store    storeClient
	reads    readCache
	stats    Stats
	stopped  bool

	states   ordered.Map[storage.LogNumber, *replicaState]
	jobs     [numJobs]jobQueue
	uploader uploader
	writers  storeWriters
	claims   storeClaims

	recoveries semaphore // attempts of leaders to recover from the store
}

// NewManager returns a manager for the replicas.
func NewManager(e env.Env, replicas *replica.Manager, o Options) *Manager {
	m := &Manager{env: e, options: o, replicas: replicas, reads: newReadCache(e.Knobs)}
	m.store = newStoreClient(e, &m.stats)
	m.uploader.memory.free, m.uploader.quota.turn.free = bufferedObjects*e.Knobs.Of(simhook.KnobObjectBytes), 1
	m.claims.turn.free = 1
	m.registerBootstrap()
	m.recoveries.free = maxBootstraps
	replicas.OnRecovery(m.startRecovery)
	if e.Store != nil {
		replicas.OnRepairFromStore(m.readForRepair)
		e.Loop.Go("tiered storage", m.run)
		e.Loop.Go("tiered storage sweep", m.sweep)
		e.Loop.Go("tiered storage writers", m.watchWriters)
	}
	return m
}

// Stop ends the background tasks, because a closing log directory accepts no more writes. It does
// not wait for requests to the object store.
func (m *Manager) Stop() { m.stopped, m.store.stopped = true, true }

// Report sets the tiered storage fields of a heartbeat.
func (m *Manager) Report(heartbeat *protocol.BrokerHeartbeatRequest) {
	if m.env.Store != nil {
		m.reportClaims(heartbeat)
		m.reportReleases(heartbeat)
	}
}

// after returns the instant d from now.
func (m *Manager) after(d time.Duration) task.Instant { return addClamped(m.env.Loop.Now(), d) }

// afterIntervals returns the instant n task intervals from now.
func (m *Manager) afterIntervals(n int) task.Instant {
	at := m.env.Loop.Now()
	for range n {
		at = addClamped(at, m.options.Interval)
	}
	return at
}

// addClamped adds a configured duration, which may be large enough to overflow.
func addClamped(at task.Instant, d time.Duration) task.Instant {
	if sum := at.Add(d); sum >= at {
		return sum
	}
	return task.Never
}
