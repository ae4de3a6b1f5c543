package machine

import (
	"slices"
	"time"

	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/simdisk"
)

// throttle limits a disk until a time.
type throttle struct {
	limits      simdisk.Limits
	until       task.Instant
	sparesReads bool // the device has no queue, and WriteDelay has the latency
}

// ThrottleDisk limits the disk until the given time or HealDisk, or with task.Never for the rest of the
// run. Of overlapping throttles, the one that began last applies.
func (b *Broker) ThrottleDisk(l simdisk.Limits, until task.Instant) {
	b.addThrottle(throttle{l, until, false})
}

// ThrottleWrites is ThrottleDisk for a disk whose synced writes and syncs alone have the latency.
func (b *Broker) ThrottleWrites(latency time.Duration, until task.Instant) {
	b.addThrottle(throttle{simdisk.Limits{Latency: latency}, until, true})
}

func (b *Broker) addThrottle(t throttle) {
	b.throttles = append(b.throttles, t)
	b.endThrottlesBefore(b.cluster.Now())
	if t.until != task.Never {
		b.cluster.Kernel.At(t.until, func() { b.endThrottlesBefore(t.until + 1) })
	}
}

// DiskLimits returns the limits that are in effect.
func (b *Broker) DiskLimits() simdisk.Limits {
	if len(b.throttles) == 0 {
		return simdisk.Limits{}
	}
	return b.throttles[len(b.throttles)-1].limits
}

// WriteDelay returns what a throttle that spares reads adds to each synced write and sync.
func (b *Broker) WriteDelay() time.Duration {
	if len(b.throttles) == 0 || !b.throttles[len(b.throttles)-1].sparesReads {
		return 0
	}
	return b.DiskLimits().Latency
}

// endThrottlesBefore ends the throttles that expire before the given time, and applies what remains.
func (b *Broker) endThrottlesBefore(end task.Instant) {
	b.throttles = slices.DeleteFunc(b.throttles, func(t throttle) bool { return t.until < end })
	limits := b.DiskLimits()
	limits.Latency -= b.WriteDelay()
	b.Disk.SetLimits(limits)
	b.markIfThrottled()
}

func (b *Broker) markIfThrottled() {
	if len(b.throttles) > 0 {
		b.RecordCause(excuse.SlowDisk, b.cluster.Now().Add(view.PollInterval))
	}
}
