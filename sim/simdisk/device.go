package simdisk

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
)

// Limits describes a device with one FIFO queue, such as a cloud volume. Reads and writes share the
// limits. A zero field sets no limit, and with the zero Limits the disk has no queue.
type Limits struct {
	BytesPerSecond int64
	// IOPS is the number of requests per second. A transfer takes one request for each 256 KiB.
	IOPS int64
	// Latency is how long an operation takes after it has left the queue. Operations overlap in it.
	Latency time.Duration
}

const (
	maxRequestBlocks = 256 << 10 / env.BlockBytes
	// burstAllowance is how much of its idle time a device saves up, to exceed its limits afterwards.
	burstAllowance = 100 * time.Millisecond
)

// SetLimits applies limits to the operations that are submitted from now on. Those that are already
// queued keep their completion times.
func (m *Machine) SetLimits(l Limits) {
	if l == (Limits{}) {
		m.device = device{}
	}
	m.device.Limits = l
}

// DeviceTime returns how much time the operations so far have used of the bandwidth and of the IOPS.
func (m *Machine) DeviceTime() (bandwidth, iops time.Duration) {
	return m.device.bytesTime, m.device.requestsTime
}

// device is the queue of a disk with Limits. It determines only when operations complete.
type device struct {
	Limits
	// bytesDoneAt and requestsDoneAt are when each limit will have admitted all queued work.
	bytesDoneAt, requestsDoneAt task.Instant
	lastDue                     task.Instant
	bytesTime, requestsTime     time.Duration
	cache                       pageCache
	journal                     fileSystemJournal
}

// work is what an operation costs the device.
type work struct{ blocks, requests int64 }

// transfer returns the work for a range of adjacent blocks.
func transfer(blocks int64) work {
	return work{blocks, (blocks + maxRequestBlocks - 1) / maxRequestBlocks}
}

func (w work) plus(other work) work {
	return work{w.blocks + other.blocks, w.requests + other.requests}
}

// submit returns when the device completes its part of an operation, or now if it has none.
func (d *device) submit(o *operation, now task.Instant) task.Instant {
	if d.Limits == (Limits{}) {
		return now
	}
	w := d.cache.submit(o)
	if w.requests == 0 {
		return now
	}
	admit := func(doneAt task.Instant, used *time.Duration, amount, perSecond int64) task.Instant {
		if perSecond == 0 {
			return doneAt
		}
		cost := time.Duration(amount) * time.Second / time.Duration(perSecond)
		*used += cost
		return max(doneAt, now.Add(-burstAllowance)).Add(cost)
	}
	d.bytesDoneAt = admit(d.bytesDoneAt, &d.bytesTime, w.blocks*env.BlockBytes, d.BytesPerSecond)
	d.requestsDoneAt = admit(d.requestsDoneAt, &d.requestsTime, w.requests, d.IOPS)
	d.lastDue = max(d.lastDue, max(now, d.bytesDoneAt, d.requestsDoneAt).Add(d.Latency))
	return d.lastDue
}

// crash empties the queue, because a crash decides the outcome of all operations in flight.
func (d *device) crash(kind Crash) {
	*d = device{Limits: d.Limits, cache: d.cache, bytesTime: d.bytesTime, requestsTime: d.requestsTime}
	if kind == PowerLoss {
		d.cache = pageCache{}
	}
}
