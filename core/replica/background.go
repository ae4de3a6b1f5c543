package replica

import (
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// startBackgroundTasks starts what the manager does of its own accord, until Stop. Followers let segments go as leaders do: what one
// of them still holds is no reason for another to keep it.
func (m *Manager) startBackgroundTasks() {
	o := &m.options
	m.env.Loop.Go("retention", func(t *task.Task) {
		m.runPeriodically(t, min(o.RetentionDelay, o.RetentionInterval), o.RetentionInterval, (*Partition).enforceRetention)
	})
	if o.AlterPartition != nil {
		m.env.Loop.Go("in-sync replicas", func(t *task.Task) { m.runPeriodically(t, o.LagMax/2, o.LagMax/2, (*Partition).maybeAlterISR) })
	}
	m.env.Loop.Go("producer expiration", func(t *task.Task) {
		m.runPeriodically(t, o.ProducerInterval, o.ProducerInterval, (*Partition).expireProducers)
	})
}

// runPeriodically calls do with every partition after the delay, and again and again with the interval between.
func (m *Manager) runPeriodically(t *task.Task, delay, interval time.Duration, do func(*Partition)) {
	for t.Sleep(m.after(delay)); !m.stopped; t.Sleep(m.after(interval)) {
		m.forEachPartition(t, do)
	}
}

// forEachPartition goes by log numbers, since partitions come and go while it lets others work: a step looks at a few of them (rule T2).
func (m *Manager) forEachPartition(t *task.Task, do func(*Partition)) {
	atOnce := m.env.Limits.Of(env.LimitBackgroundPartitions)
	for next := storage.LogNumber(0); ; t.Yield() {
		numbers := m.byNumber.Keys()
		from, _ := slices.BinarySearch(numbers, next)
		numbers = slices.Clone(numbers[from:min(from+atOnce, len(numbers))])
		if len(numbers) == 0 || m.stopped {
			return
		}
		for _, number := range numbers {
			do(m.byNumber.At(number))
		}
		next = numbers[len(numbers)-1] + 1
	}
}

// enforceRetention lets segments go, but no record that is not committed. Who waits below the new start is told.
func (p *Partition) enforceRetention() {
	if p.Log.ApplyRetention(p.manager.env.Clock.Wall(), p.highWatermark) > 0 {
		p.onLogStartAdvanced()
	}
}

// expireProducers forgets producers that have been silent for long.
func (p *Partition) expireProducers() {
	p.Log.ExpireProducers(p.manager.env.Clock.Wall(), p.manager.options.ProducerExpiration())
}

// onLogStartAdvanced wakes fetches: one below the start must say so, and followers move their own.
func (p *Partition) onLogStartAdvanced() {
	p.visibilityWatchers.wakeWithProbe(p.manager.env.Probe, env.ProbeFetchWokenByStart)
}

// Stop ends what the manager does of its own accord: a log directory that is closing takes no more entries.
func (m *Manager) Stop() { m.stopped = true }
