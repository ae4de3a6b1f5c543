package nemesis

import (
	"fmt"
	"time"

	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/simdisk"
)

// ThrottledDisk gives the broker's disk, or without a broker every disk, a queue with limits.
type ThrottledDisk struct {
	Header
	Limits simdisk.Limits
	For    time.Duration // 0 means that the disk never recovers, not even when the other faults end
	// SparesReads gives the latency only to synced writes and syncs.
	SparesReads bool `plan:"Flag"`
}

// Effect implements Fault.
func (f *ThrottledDisk) Effect() Effect { return Effect{Disrupts: excuse.SlowDisk, For: f.For} }

func (f *ThrottledDisk) inject(n *Nemesis, target *machine.Broker) {
	until, period := task.Never, "permanently"
	if f.For > 0 {
		until, period = n.Now().Add(f.For), fmt.Sprint("for ", f.For)
	}
	if f.SparesReads {
		period += ", but not for reads"
	}
	for _, b := range n.Brokers {
		if target == nil || b == target {
			n.CountFault("D1")
			n.TraceFault((&Header{Broker: b.ID}).ofDisk("is throttled to %+v %s", f.Limits, period))
			n.Disrupted(b, machine.SlowDisk, n.Now().Add(f.For))
			if f.SparesReads {
				b.ThrottleWrites(f.Limits.Latency, until)
			} else {
				b.ThrottleDisk(f.Limits, until)
			}
		}
	}
}
