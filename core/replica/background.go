package replica

import (
	"cmp"
	"slices"
	"time"

	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// startBackgroundTasks starts retention, ISR shrinking and producer expiration, which run until
// Stop.
func (m *Manager) startBackgroundTasks() {
	o := &m.options
	m.env.Loop.Go("retention", func(t *task.Task) {
		for t.Sleep(m.after(min(o.RetentionDelay, o.RetentionInterval))); !m.stopped; t.Sleep(m.after(o.RetentionInterval)) {
			m.checkRetention(t)
		}
	})
	if o.AlterPartition != nil {
		interval := cmp.Or(o.Variant.ISRCheckInterval, o.LagMax/2)
		m.env.Loop.Go("in-sync replicas", func(t *task.Task) { m.runPeriodically(t, interval, interval, (*Partition).checkISR) })
	}
	m.cleanup.startedAt = m.env.Loop.Now()
	m.env.Loop.Go("producer expiration", func(t *task.Task) {
		m.runPeriodically(t, o.ProducerInterval, o.ProducerInterval, (*Partition).expireProducers)
	})
}

// runPeriodically calls do for every partition after the delay, and then at the interval.
func (m *Manager) runPeriodically(t *task.Task, delay, interval time.Duration, do func(*Partition)) {
	for t.Sleep(m.after(delay)); !m.stopped; t.Sleep(m.after(interval)) {
		m.forEachPartition(t, do)
	}
}

// forEachPartition calls do for a few partitions per step (rule T2). It iterates by log number,
// because partitions may be added or removed between steps.
func (m *Manager) forEachPartition(t *task.Task, do func(*Partition)) {
	atOnce := m.env.Knobs.Of(simhook.KnobBackgroundPartitions)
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

// expireProducers removes the state of idle producers (rule S28). A missing report suspends that
// only while the process is younger than the expiration, so that the state stays bounded.
func (p *Partition) expireProducers() {
	m, age := p.manager, p.manager.options.ProducerExpiration()
	wall, isComplete := p.expiryTime()
	age += time.Duration(m.directory.UnconfirmedMsAt(int64(wall), age.Milliseconds())) * time.Millisecond // rule S61
	if isComplete || m.env.Loop.Now().Sub(m.cleanup.startedAt) >= age {
		p.Log.ExpireProducers(p.StampTime(), wall, age)
	}
	p.pruneFences()
}

// onLogStartAdvanced wakes fetches: those below the new start must fail, and followers advance
// their own start.
func (p *Partition) onLogStartAdvanced() {
	p.observe()
	p.visibilityWatchers.wakeWithProbe(p.manager.env.Probe, simhook.ProbeFetchWokenByStart)
}

// Stop ends the background tasks and fetchers, because a closing log directory accepts no more
// writes.
func (m *Manager) Stop() { m.stopped = true }
