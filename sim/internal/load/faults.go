package load

import (
	"fmt"
	"time"

	"barnabas/core/task"
	"barnabas/sim/internal/machine"
	"barnabas/sim/internal/rng"
	"barnabas/sim/kernel"
	"barnabas/sim/plan"
)

var faultKinds = []plan.Kind{plan.Crash, plan.Power, plan.Stop, plan.Pause, plan.Split, plan.Limp, plan.ThrottleDisk}

// node applies faults to one machine. Where they overlap, the machine recovers when the last one ends.
type node struct {
	*machine.Broker
	cluster   *machine.Cluster
	downUntil task.Instant
}

func scheduleFaults(c *machine.Cluster) {
	for _, b := range c.Brokers {
		n := &node{Broker: b, cluster: c}
		for _, f := range c.Plan.Faults {
			if f.At < c.Plan.Virtual && (f.Broker == b.ID || f.Broker == 0) {
				c.Kernel.At(task.Instant(f.At), func() { n.inject(&f) })
			}
		}
	}
}

// clip shortens a fault that begins now, so that it ends with the load at the latest.
func (n *node) clip(d time.Duration) time.Duration {
	return max(0, min(d, n.cluster.Plan.Virtual-time.Duration(n.cluster.Now())))
}

func (n *node) inject(f *plan.Fault) {
	c := n.cluster
	until := c.Now().Add(n.clip(f.For))
	switch f.Kind {
	case plan.Crash:
		c.CountFault("P1")
		c.Tracef("broker %d crashes", n.ID)
		n.takeDown(f.Down, false)
	case plan.Power:
		// A machine without power resets no connection and refuses no dial, so its links are cut first.
		c.CountFault("P2")
		n.Partition(n.peers(plan.FromAll, f.ID), machine.BothWays, n.clip(f.Down))
		n.takeDown(f.Down, true)
	case plan.Stop:
		c.CountFault("P5")
		n.stop(f)
	case plan.Pause:
		n.pause(until)
	case plan.Split:
		c.TraceFault(n.Lane(), fmt.Sprintf("is partitioned (peers: %s) for %v", f.How, n.clip(f.For)))
		n.Partition(n.peers(f.How, f.ID), machine.Directions(f.Number), n.clip(f.For))
	case plan.Limp:
		c.TraceFault(fmt.Sprint("disk ", n.ID), fmt.Sprintf("is %d times slower for %v", f.Number, n.clip(f.For)))
		n.Disk.SlowDown(until, int64(f.Number))
	case plan.ThrottleDisk:
		if f.For == 0 { // the hardware, and no fault
			until = task.Never
		} else {
			c.CountFault("D1")
			c.TraceFault(fmt.Sprint("disk ", n.ID), fmt.Sprintf("is throttled to %+v for %v", f.Limits, n.clip(f.For)))
		}
		n.ThrottleDisk(f.Limits, until)
	}
}

// takeDown ends the process if there is one, and starts another after the delay.
func (n *node) takeDown(delay time.Duration, cutsPower bool) {
	if n.Alive() {
		n.Kill(cutsPower)
	} else if cutsPower {
		n.Disk.PowerLost()
	}
	n.PausedUntil = 0
	n.downUntil = max(n.downUntil, n.cluster.Now().Add(n.clip(delay)))
	n.cluster.Kernel.At(n.downUntil, func() {
		if !n.Alive() && n.cluster.Now() >= n.downUntil {
			n.Open(n.Start())
		}
	})
}

// stop shuts the broker down cleanly. A process that is still starting is killed.
func (n *node) stop(f *plan.Fault) {
	switch process := n.Process; {
	case !n.Up:
		n.takeDown(f.Down, f.Flag)
	case !n.Stopping:
		n.BeginStop(f.ID, func(error) {
			if n.Process == process {
				n.takeDown(f.Down, f.Flag)
			}
		})
	}
}

func (n *node) pause(until task.Instant) {
	if !n.Alive() {
		return
	}
	duration := until.Sub(n.cluster.Now())
	n.cluster.CountFault("P3")
	n.cluster.TraceFault(n.Lane(), fmt.Sprint("is paused for ", duration))
	n.Node.Pause()
	n.PausedUntil = max(n.PausedUntil, until)
	n.IfStillRunning(duration, func() {
		if n.cluster.Now() >= n.PausedUntil {
			n.Resume()
		}
	})
}

// peers returns the nodes that a variant of plan.Split cuts off, as package nemesis chooses them.
func (n *node) peers(variant string, faultID uint64) (peers []*kernel.Node) {
	for _, other := range n.cluster.Brokers {
		if other != n.Broker && variant != plan.FromClients {
			peers = append(peers, other.Node)
		}
	}
	if variant == plan.FromOne && len(peers) > 0 {
		return peers[n.cluster.Kernel.Random.Below(uint64(len(peers)), rng.StreamFaultDetails, faultID, 0):][:1]
	}
	if variant == plan.FromAll || variant == plan.FromClients {
		for _, host := range n.cluster.ClientHosts {
			peers = append(peers, host.Node)
		}
	}
	return peers
}
