package tier

import (
	"errors"
	"time"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
)

const (
	// maxBootstraps is how many followers bootstrap concurrently.
	maxBootstraps = 8
	// A failure is logged once it has repeated quietBootstrapFailures times, because a leader change
	// or a stale listing causes single ones. The broker logs one per bootstrapLogInterval.
	quietBootstrapFailures = 3
	bootstrapLogInterval   = time.Minute
)

// bootstrapper restarts followers at their leaders' tiered ends, so that they copy only the records
// that are not in the object store (rule R7, KIP-1023). Package replica decides when to retry.
type bootstrapper struct {
	env     env.Env
	attempt func(*task.Task, *replica.Bootstrap) error
	queue   ordered.Queue[*replica.Bootstrap]
	workers int
	nextLog task.Instant
}

// registerBootstrap makes the manager serve the followers that are behind their leaders' local
// start offsets.
func (m *Manager) registerBootstrap() {
	m.replicas.OnBootstrap((&bootstrapper{env: m.env, attempt: m.bootstrap}).enqueue)
}

func (q *bootstrapper) enqueue(b *replica.Bootstrap) {
	if q.env.Store == nil {
		q.finish(b, errNoStore)
		return
	}
	if q.queue.Push(b); q.workers < maxBootstraps {
		q.workers++
		q.env.Loop.Go("bootstrap followers", q.run)
	}
}

func (q *bootstrapper) run(t *task.Task) {
	for q.queue.Len() > 0 {
		b := q.queue.Pop()
		q.finish(b, q.attempt(t, b))
	}
	q.workers--
}

func (q *bootstrapper) finish(b *replica.Bootstrap, err error) {
	b.Finish(err)
	if now := q.env.Loop.Now(); err != nil && !b.IsObsolete() && b.Failures >= quietBootstrapFailures && now >= q.nextLog {
		q.nextLog = now.Add(bootstrapLogInterval)
		event.TierBootstrapDelayed.Logf(q.env.Log,
			"replica of %s cannot bootstrap from the object store and will retry: %v",
			b.Partition.Log.Name, err)
	}
}

// bootstrap makes one attempt. Whatever changes during its waits, the snapshot stays a state of the
// history that the leader had, and Restart checks that the replica still follows that leader.
func (m *Manager) bootstrap(t *task.Task, b *replica.Bootstrap) error {
	p := b.Partition
	end, epoch, err := b.LeaderTieredEnd(t)
	if err != nil {
		return err
	}
	c, err := m.loadCatalog(t, p, true)
	if err != nil {
		return err
	}
	builder := snapshotBuilder{manager: m, catalog: c, start: p.Log.Start()}
	s, err := builder.build(t, end, epoch)
	if err != nil {
		return err
	}
	if mutant.On(mutant.BootstrapWithoutProducers) {
		s.DropProducers()
	}
	for err = b.Restart(s); errors.Is(err, storage.ErrBusy); err = b.Restart(s) {
		ready := task.NewPending[task.Done](m.env.Loop)
		p.AwaitJournalSpace(func() { ready.Complete(task.Done{}, nil) })
		_, _ = ready.Wait(t)
	}
	return err
}
