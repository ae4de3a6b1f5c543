package machine

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/simworld"
)

// StartClone starts a copy of the running broker on another machine, for the duration.
func (b *Broker) StartClone(duration time.Duration) {
	c := b.cluster
	clone := c.World.Add(b.Disk.Profile())
	c.cloneCount++
	clone.Node.Key = uint64(firstCloneKey + c.cloneCount)
	clone.Node.Crashed = func(cause any, stack string) { c.Panicked("the clone of "+b.Lane(), cause, stack) }
	clone.Disk.Restore(b.Disk.Snapshot())
	host := fmt.Sprintf("clone-%d", c.cloneCount)
	c.Network.Name(clone.Node, host)
	listeners := slices.Clone(b.listeners)
	for i := range listeners {
		l := &listeners[i]
		l.Address = strings.Replace(l.Address, simworld.HostName(int(b.ID)), host, 1)
		l.Advertised = strings.Replace(l.Advertised, simworld.HostName(int(b.ID)), host, 1)
	}
	e := clone.Start()
	e.Clock, e.SkippedMs, e.Knobs = clock{b}, b.skippedTime, c.Plan.Knobs()
	e.HasDenseOffsets = !c.IsScenario
	if b.RunningConfig.HasTieredStorage() {
		e.Store = c.StoreClient(clone.Node, b.ID)
	}
	core.Open(e, core.Options{Settings: b.RunningConfig, Dir: view.DataDir, Listeners: listeners})

	c.clone, c.Clone = clone, &view.Clone{ID: b.ID, Epoch: c.RegisteredEpoch(b.ID)}
	c.Probe("clone-started")
	c.Tracef("a clone of broker %d starts while the original is running", b.ID)
	c.After(duration, func() {
		if c.clone == clone {
			c.KillClone()
		}
	})
}

// KillClone kills the clone, if there is one.
func (c *Cluster) KillClone() {
	if c.clone != nil {
		c.clone.Crash(false)
		c.clone, c.Clone = nil, nil
	}
}
