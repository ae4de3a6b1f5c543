package machine

import (
	"errors"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/simdisk"
)

// maxReadBackoff bounds the pause between two reads of an unreadable block (rule S12).
const maxReadBackoff = 2 * time.Second

func (b *Broker) onDiskProgress(p simdisk.Progress) {
	if p.Kind == simdisk.OpReadAt && errors.Is(p.Err, env.ErrIO) {
		b.RecordCause(excuse.ReadRetry, b.cluster.Now().Add(maxReadBackoff))
	}
	b.trackJournalLatency(p)
	b.cluster.DiskProgressed(b, p)
}

// onDiskFault records a disk fault that has taken effect.
func (b *Broker) onDiskFault(code string) {
	c := b.cluster
	switch code {
	case "D5", "D6":
		c.Disrupted(b, DiskError, c.Now())
		b.RecordCause(excuse.DiskError, c.Now())
	case "D7":
		b.RecordCause(excuse.DiskFull, c.Now())
		if c.IsCluster() && c.IsReplicated() && !c.Healed {
			c.Probe("replicated-disk-full")
		}
	}
	c.CountFault(code)
}

// HealDisk ends the disk's active faults. Corruption and permanent throttles remain.
func (b *Broker) HealDisk() {
	b.Disk.EndFaults()
	b.Disk.SlowDown(0, 1)
	b.endThrottlesBefore(task.Never)
}

// RemoveFile removes a file or an empty directory, and reports whether it could.
func (b *Broker) RemoveFile(file string) bool {
	b.RemovedFiles = append(b.RemovedFiles, file)
	return b.Disk.Remove(file)
}

// SwapDirectories exchanges the data directory of a node that is not running for its other one,
// which at first is empty.
func (b *Broker) SwapDirectories() {
	next, nextID := simdisk.Snapshot{}, protocol.UUID{}
	if b.unmounted != nil {
		next, nextID = b.unmounted.Snapshot(), b.UnmountedDirectory
	}
	b.unmounted = simdisk.New(b.cluster.Kernel, b.Node, b.Disk.Profile())
	b.unmounted.Restore(b.Disk.LiveSnapshot())
	b.Disk.Restore(next)
	b.Unmounted, b.UnmountedDirectory, b.DirectoryID = b.unmounted, b.DirectoryID, nextID
	b.Formatted = !nextID.IsZero()
	b.cluster.Tracef("broker %d starts on its other data directory", b.ID)
}

// DeleteUnmounted deletes the data directory that the node does not use.
func (b *Broker) DeleteUnmounted() { b.unmounted, b.Unmounted = nil, nil }
