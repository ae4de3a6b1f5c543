package simdisk

import (
	"time"

	"barnabas/core/env"
	"barnabas/sim/kernel"
)

// Random streams for latency and crashes.
const (
	streamLatency = kernel.StreamDisk + iota
	streamProfile
	streamBias
	streamInterrupted
	streamPage
	streamLength
	streamName
	streamTear
	streamGarbage
	streamSample
)

// Random streams for injected faults.
const (
	streamFault = kernel.StreamDiskFault + iota
	streamPart
	streamRot
)

// Strictness determines which crash states the file system can leave.
type Strictness uint8

const (
	// Ordered models a file system that journals metadata and writes data first, like ext4 by
	// default. Directory changes persist in order, a file size never persists without its data, and
	// pages are atomic.
	Ordered Strictness = iota
	// PosixMin guarantees only what POSIX does. Unsynced changes survive in any combination, and
	// direct writes tear at sector boundaries. Renames are atomic.
	PosixMin
	// Adversarial is weaker than PosixMin: buffered pages can tear too, unwritten ranges can
	// contain garbage, and half of a rename can survive.
	Adversarial
)

func (s Strictness) String() string { return [...]string{"ordered", "posix-min", "adversarial"}[s] }

// Profile describes the speed and strictness of a disk.
type Profile struct {
	Strictness Strictness
	// Call is the latency of an operation served by the page cache, Read that of a read, and Sync
	// that of an operation that reaches the device.
	Call, Read, Sync time.Duration
	// BytesPerMicrosecond is the device's bandwidth.
	BytesPerMicrosecond int64
	// Jitter is the maximum random increase of an operation's latency, in percent.
	Jitter int64
	// One in SlowOneIn operations is up to SlowFactor times slower, so that others overtake it
	// (D11).
	SlowOneIn, SlowFactor int64
	// Capacity is the disk size in bytes, or 0 for unlimited. Writes that would exceed it fail with
	// ErrNoSpace.
	Capacity int64
}

// Plain returns a disk profile similar to a good SSD in a virtual machine.
func Plain(s Strictness) Profile {
	return Profile{
		Strictness: s, Call: 4 * time.Microsecond, Read: 60 * time.Microsecond, Sync: 150 * time.Microsecond,
		BytesPerMicrosecond: 800, Jitter: 60, SlowOneIn: 200, SlowFactor: 12,
	}
}

// RandomProfile returns a machine's profile for a seed, ranging from a fast local disk to a slow
// remote one, with any strictness.
func RandomProfile(r env.Random, machine uint64) Profile {
	p := Plain(Strictness(r.Below(3, streamProfile, machine, 0)))
	p.Sync = time.Duration(30+r.Below(30, streamProfile, machine, 1)) * time.Microsecond << r.Below(8, streamProfile, machine, 2)
	p.Read = p.Sync/4 + p.Call
	p.BytesPerMicrosecond = 50 << r.Below(6, streamProfile, machine, 3)
	p.Jitter = int64(r.Below(300, streamProfile, machine, 4))
	p.SlowOneIn = 10 << r.Below(8, streamProfile, machine, 5)
	p.SlowFactor = 2 << r.Below(6, streamProfile, machine, 6)
	return p
}

// latency returns the randomized latency of an operation.
func (m *Machine) latency(o *operation) time.Duration {
	p := &m.profile
	d := p.Call
	switch o.kind {
	case OpReadAt:
		d = p.Read
	case OpWriteSync, OpSync, OpSyncDir, OpSyncAll:
		d = p.Sync
	}
	d += time.Duration(o.bytes()) * time.Microsecond / time.Duration(p.BytesPerMicrosecond)
	random := m.kernel.Random.Uint64(streamLatency, m.id, o.key, o.seq)
	d += d * time.Duration(int64(random&0x3ff)*p.Jitter/100) >> 10
	if random>>10&0xffff < uint64(0x10000/p.SlowOneIn) {
		d *= time.Duration(2 + int64(random>>26)%max(p.SlowFactor-1, 1))
	}
	if m.slowUntil > m.kernel.Now() {
		d *= time.Duration(m.slowFactor)
		m.countSlowdown()
	}
	return min(d, maxLatency) + max(m.hungUntil.Sub(m.kernel.Now()), 0)
}

// maxLatency caps the latency of an operation, including slowdowns. A real disk would fail a slower
// operation, and a cluster could not be expected to converge in time.
const maxLatency = 3 * time.Second
