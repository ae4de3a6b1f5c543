package machine

import (
	"slices"

	"barnabas/core/task"
	"barnabas/sim/internal/excuse"
	"barnabas/sim/internal/view"
	"barnabas/sim/simdisk"
)

// throttle limits a disk until a time.
type throttle struct {
	limits simdisk.Limits
	until  task.Instant
}

// ThrottleDisk limits the disk until the given time or HealDisk, or with task.Never for the rest of the
// run. Of overlapping throttles, the one that began last applies.
func (b *Broker) ThrottleDisk(l simdisk.Limits, until task.Instant) {
	b.throttles = append(b.throttles, throttle{l, until})
	b.endThrottlesBefore(b.cluster.Now())
	if until != task.Never {
		b.cluster.Kernel.At(until, func() { b.endThrottlesBefore(until + 1) })
	}
}

// DiskLimits returns the limits that are in effect.
func (b *Broker) DiskLimits() simdisk.Limits {
	if len(b.throttles) == 0 {
		return simdisk.Limits{}
	}
	return b.throttles[len(b.throttles)-1].limits
}

// endThrottlesBefore ends the throttles that expire before the given time, and applies what remains.
func (b *Broker) endThrottlesBefore(end task.Instant) {
	b.throttles = slices.DeleteFunc(b.throttles, func(t throttle) bool { return t.until < end })
	b.Disk.SetLimits(b.DiskLimits())
	b.markIfThrottled()
}

func (b *Broker) markIfThrottled() {
	if len(b.throttles) > 0 {
		b.RecordCause(excuse.SlowDisk, b.cluster.Now().Add(view.PollInterval))
	}
}
