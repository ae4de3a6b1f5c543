package tier

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/replica"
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
}

// NewManager returns a manager for the replicas.
func NewManager(e env.Env, replicas *replica.Manager, o Options) *Manager {
	return &Manager{env: e, options: o, replicas: replicas, reads: newReadCache(e.Limits)}
}

// Stop ends the background tasks, because a closing log directory accepts no more writes.
func (m *Manager) Stop() { m.stopped = true }
