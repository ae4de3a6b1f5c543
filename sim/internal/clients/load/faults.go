package load

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/task"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/kernel"
	"barnabas/sim/plan"
)

// isSupported reports whether inject knows the fault.
func isSupported(f nemesis.Fault) bool {
	switch f := f.(type) {
	case *nemesis.Crash, *nemesis.PowerLoss, *nemesis.Stop, *nemesis.Pause, *nemesis.SlowDisk, *nemesis.ThrottledDisk:
		return true
	case *nemesis.Partition:
		return f.Peers != plan.FromController
	}
	return false
}

// node applies faults to one machine. Where they overlap, the machine recovers when the last one ends.
type node struct {
	*machine.Broker
	cluster   *machine.Cluster
	downUntil task.Instant
}

func (r *Run) scheduleFaults() {
	c := r.cluster
	for _, b := range c.Brokers {
		n := &node{Broker: b, cluster: c}
		for _, f := range c.Plan.Faults {
			if f.At < c.Plan.Virtual && (f.Broker == b.ID || f.Broker == 0) {
				c.Kernel.At(task.Instant(f.At), func() { n.inject(nemesis.Decode(f)) })
			}
		}
		for _, f := range r.spec.Faults {
			if f.Action == "destroy" && f.Target == int(b.ID) {
				c.Kernel.At(task.Instant(f.At), func() { r.destroy(n) })
			}
		}
	}
}

// destroy is a power loss from which the machine never recovers.
func (r *Run) destroy(n *node) {
	const forever = 10_000 * time.Hour
	if n.downUntil == task.Never {
		return
	}
	r.cluster.CountFault("P2")
	r.cluster.TraceFault(n.Lane(), "is destroyed with its disk")
	n.Partition(n.peers(plan.FromAll, 0), machine.BothWays, forever)
	n.downUntil, r.isDestroyed[n.ID] = task.Never, true
	if n.Alive() {
		n.Kill(true)
	}
}

// IsDestroyed reports whether all replicas of a partition were destroyed.
func (r *Run) IsDestroyed(partition int32) bool {
	return !slices.ContainsFunc(r.replicas[partition], func(id int32) bool { return !r.isDestroyed[id] })
}

// isHardware reports whether a fault line only gives a disk its permanent limits.
func isHardware(f plan.Fault) bool {
	throttle, isThrottle := nemesis.Decode(f).(*nemesis.ThrottledDisk)
	return isThrottle && throttle.For == 0
}

// firstFaultAt returns the time of the first fault of a node, or the end of the load.
func (r *Run) firstFaultAt() time.Duration {
	first := r.cluster.Plan.Virtual
	for _, f := range r.cluster.Plan.Faults {
		if !isHardware(f) {
			first = min(first, f.At)
		}
	}
	for _, f := range r.spec.Faults {
		if f.Action == "destroy" {
			first = min(first, f.At)
		}
	}
	return first
}

// clip shortens a fault that begins now, so that it ends with the load at the latest.
func (n *node) clip(d time.Duration) time.Duration {
	return max(0, min(d, n.cluster.Plan.Virtual-time.Duration(n.cluster.Now())))
}

func (n *node) inject(f nemesis.Fault) {
	if n.downUntil == task.Never {
		return
	}
	c := n.cluster
	endOf := func(d time.Duration) task.Instant { return c.Now().Add(n.clip(d)) }
	switch f := f.(type) {
	case *nemesis.Crash:
		c.CountFault("P1")
		c.Tracef("broker %d crashes", n.ID)
		n.takeDown(f.Down, false)
	case *nemesis.PowerLoss:
		// A machine without power resets no connection and refuses no dial, so its links are cut first.
		c.CountFault("P2")
		n.Partition(n.peers(plan.FromAll, f.ID), machine.BothWays, n.clip(f.Down))
		n.takeDown(f.Down, true)
	case *nemesis.Stop:
		c.CountFault("P5")
		n.stop(f)
	case *nemesis.Pause:
		n.pause(endOf(f.For))
	case *nemesis.Partition:
		c.TraceFault(n.Lane(), fmt.Sprintf("is partitioned (peers: %s) for %v", f.Peers, n.clip(f.For)))
		n.Partition(n.peers(f.Peers, f.ID), f.Directions, n.clip(f.For))
	case *nemesis.SlowDisk:
		c.TraceFault(fmt.Sprint("disk ", n.ID), fmt.Sprintf("is %d times slower for %v", f.Factor, n.clip(f.For)))
		n.Disk.SlowDown(endOf(f.For), f.Factor)
	case *nemesis.ThrottledDisk:
		until := endOf(f.For)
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
func (n *node) stop(f *nemesis.Stop) {
	switch process := n.Process; {
	case !n.Up:
		n.takeDown(f.Down, f.CutsPower)
	case !n.Stopping:
		n.BeginStop(f.ID, func(error) {
			if n.Process == process {
				n.takeDown(f.Down, f.CutsPower)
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

// peers returns the nodes that a network partition cuts off, as package nemesis chooses them.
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
