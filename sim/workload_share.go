package sim

import (
	"barnabas/core/task"
	"barnabas/sim/client"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/rng"
	"barnabas/sim/ledger"
)

// In some worlds the members of a share group divide a queue. Package client says what must not happen to its records.

// queueing is what a world has where there are workers.
type queueing struct {
	shared  *client.Queue
	foreman *client.Foreman
	workers []*client.Worker
}

// startQueues starts them.
func (w *world) startQueues() {
	stopAt := task.Instant(0).Add(w.plan.Virtual)
	for i := range w.plan.Clients {
		for _, p := range w.plan.Clients[i].Workers {
			if w.queueing == nil {
				w.queueing = &queueing{shared: client.NewQueue(w.drawQueue())}
			}
			w.queueing.workers = append(w.queueing.workers, w.clients[i].StartWorker(w.queueing.shared, p, stopAt))
		}
	}
	if w.queueing != nil {
		w.queueing.foreman = w.startClient(w.clientOptions(foremanID, 12)).StartForeman(w.queueing.shared, stopAt)
	}
}

// drawQueue draws what the queue is like.
func (w *world) drawQueue() client.QueuePlan {
	choose := func(n, key uint64) uint64 { return w.kernel.Random.Below(n, rng.StreamShareGroups, 1<<32+key) }
	return client.QueuePlan{
		Lock: planinfo.ShareLockDuration, Session: planinfo.ShareSessionTimeout, TriesMax: int16(w.brokers[0].settings.Int("group.share.delivery.count.limit")), Reign: w.queueReign,
		Partitions: 1 + int32(choose(3, 1)), Grows: choose(2, 2) == 0, Latest: choose(2, 3) == 0,
		Committed: choose(2, 4) == 0, Resets: choose(2, 5) == 0,
	}
}

// queueReign returns the leader epoch in which the broker at that address leads the partition, if it does and knows it.
func (w *world) queueReign(p ledger.Partition, address string) (epoch int32, ok bool) {
	for _, b := range w.brokers {
		if w.addressOf(b) != address || !b.up || b.process == nil || b.process.Replicas() == nil {
			continue
		}
		topic := b.process.Image().Topics.At(p.Topic)
		if topic == nil {
			return -1, false
		}
		if replica := b.process.Replicas().Find(topic.ID, p.Index); replica != nil && replica.IsLeader() {
			_, epoch := replica.Leader()
			return int32(epoch), true
		}
	}
	return -1, false
}

// unsettledQueues says what is not done yet, or nothing.
func (w *world) unsettledQueues() string {
	if w.queueing == nil {
		return ""
	}
	if !w.queueing.foreman.Done() {
		return w.queueing.foreman.Pending()
	}
	for _, one := range w.queueing.workers {
		if !one.Done() {
			return one.Pending()
		}
	}
	return ""
}
