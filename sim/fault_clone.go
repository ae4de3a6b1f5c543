package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/view"
	"barnabas/sim/plan"
	"barnabas/sim/simworld"
)

// A copy of a running broker's directory is started on another machine. The controller must reject
// it while the original is alive (rule S18). A copy may replace an original whose session has
// expired, so the copy is killed before any other fault, and is only started on a network that
// delays no heartbeat for that long.

// clone is the process that runs on the copy.
type clone struct {
	original *broker
	epoch    int64 // the original's broker epoch
	machine  *simworld.Machine
}

// injectClone injects plan.Clone. A copy of a voter would also vote, which Raft does not tolerate.
func (c *cluster) injectClone(f *plan.Fault) {
	s := c.sim
	s.whenAllowed(f, func() bool {
		return !c.IsFenced(f.Broker) && !c.IsVoter(f.Broker) && planinfo.IsReliable(&s.Plan.Network) &&
			c.isUndisturbedExcept(nil) && s.activeController() != nil
	}, func() { c.startClone(s.broker(f.Broker), f.For) })
}

func (c *cluster) startClone(b *broker, duration time.Duration) {
	s := c.sim
	machine := s.world.Add(b.disk.Profile())
	s.cloneCount++
	machine.Node.Key = uint64(firstCloneKey + s.cloneCount)
	machine.Node.Crashed = func(cause any, stack string) {
		s.reportPanic(fmt.Sprintf("the clone of broker %d", b.ID), cause, stack)
	}
	machine.Disk.Restore(b.disk.Snapshot())
	host := fmt.Sprintf("clone-%d", s.cloneCount)
	s.network.Name(machine.Node, host)
	listeners := slices.Clone(b.listeners)
	for i := range listeners {
		l := &listeners[i]
		l.Address = strings.Replace(l.Address, simworld.HostName(int(b.ID)), host, 1)
		l.Advertised = strings.Replace(l.Advertised, simworld.HostName(int(b.ID)), host, 1)
	}
	e := machine.Start()
	e.Clock, e.Limits = brokerClock{b, e.Loop}, s.Plan.EnvLimits()
	if b.RunningConfig.HasTieredStorage() {
		e.Store = s.storeClient(machine.Node, b.ID)
	}
	core.Open(e, core.Options{Settings: b.RunningConfig, Dir: view.DataDir, Listeners: listeners})

	started := &clone{original: b, epoch: c.Image.Brokers.At(b.ID).Epoch, machine: machine}
	c.clone = started
	s.probe("clone-started")
	s.trace(func() string { return fmt.Sprintf("a clone of broker %d starts while the original is running", b.ID) })
	s.kernel.At(s.kernel.Now().Add(duration), func() {
		if c.clone == started {
			c.killClone()
		}
	})
}

func (c *cluster) killClone() {
	if c != nil && c.clone != nil {
		c.clone.machine.Crash(false)
		c.clone = nil
	}
}
