package sim

import (
	"fmt"
	"time"

	"barnabas/core/metadata"
	"barnabas/sim/internal/rng"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
)

// Traffic hides who was not woken: the next request has him look again. So when all clients are gone, an operator does one thing, and then
// nobody asks for anything. What follows from it the brokers must do by themselves.

// quietTime is how long the brokers may take, and operatorTime how long the operator is there.
const (
	quietTime    = 30 * time.Second
	operatorTime = 2 * time.Second
)

// doOneThing has the operator move a partition or start a broker anew, and judges what becomes of it.
func (c *cluster) doOneThing() {
	w := c.world
	if w.over() {
		return
	}
	what := c.moveQuietly()
	if what == "" {
		b := w.brokers[w.kernel.Random.Below(uint64(len(w.brokers)), rng.StreamIdleCheck, w.plan.Seed, 2)]
		what = fmt.Sprintf("broker %d was started anew", b.id)
		w.stop(b, &plan.Fault{Down: time.Second})
	}
	w.runUntil(w.kernel.Now().Add(operatorTime))
	for _, host := range w.clientHosts {
		if host.Node.Alive() {
			host.Crash(false)
		}
	}
	for deadline := w.kernel.Now().Add(quietTime); !w.over(); {
		w.runUntil(w.kernel.Now().Add(100 * time.Millisecond))
		why := c.unfinished()
		if why == "" {
			w.sometimes("finished-in-silence")
			return
		}
		if w.kernel.Now() >= deadline {
			w.judge("Liveness", fmt.Sprintf("%s, and in %v of silence this was not finished: %s%s", what, quietTime, why, w.describe()))
			return
		}
	}
}

// moveQuietly moves a drawn partition to the brokers that follow its own, in half of the worlds, and says so.
func (c *cluster) moveQuietly() string {
	w := c.world
	draw := func(n int, which uint64) int {
		return int(w.kernel.Random.Below(uint64(n), rng.StreamIdleCheck, w.plan.Seed, which))
	}
	var all []*metadata.Partition
	for _, t := range c.image.Topics.All {
		for _, p := range t.Partitions.All {
			all = append(all, p)
		}
	}
	var keep []int32
	for _, b := range w.brokers {
		if w.plan.Keeps(int(b.id)) {
			keep = append(keep, b.id)
		}
	}
	if len(all) == 0 || len(keep) < 2 || draw(2, 0) == 0 {
		return ""
	}
	p, to := all[draw(len(all), 1)], make([]int32, 0, len(keep))
	for _, id := range p.Replicas {
		to = append(to, keep[(int(id-keep[0])+1)%len(keep)])
	}
	c.mover = nil // the one before is gone
	c.administrator().Move(ledger.Partition{Topic: p.Topic, Index: p.ID}, to)
	return fmt.Sprintf("%s-%d was moved from %d to %d", p.Topic, p.ID, p.Replicas, to)
}

// unfinished says what the brokers still have to do, or nothing.
func (c *cluster) unfinished() string {
	for _, b := range c.world.brokers {
		if !b.up {
			return fmt.Sprintf("broker %d is not up", b.id)
		}
	}
	if why := c.unsettled(); why != "" {
		return why
	}
	for _, b := range c.world.brokers {
		if b.process.Replicas() == nil {
			continue
		}
		for p := range b.process.Replicas().All {
			if p.HighWatermark() < p.Log.End() {
				return fmt.Sprintf("broker %d takes %s for committed up to %d of %d", b.id, p.Log.Name, p.HighWatermark(), p.Log.End())
			}
		}
	}
	return c.world.kept()
}
