package view

import (
	"slices"
	"time"

	"barnabas/core/assert"
	"barnabas/core/config"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/quorum"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/simdisk"
)

// Broker is the state of one broker's machine, which outlives its processes.
type Broker struct {
	ID            int32
	Address       string // of its listener for clients
	Config        *config.Settings
	RunningConfig *config.Settings // the config of the current process
	// IncompleteConfig, if not nil, is what that process was given instead. It lacks configs that the
	// process must keep.
	IncompleteConfig *config.Settings
	Process          Process // nil unless one is running
	Disk             Disk
	Buffer           *ImageBuffer // shared by the brokers of a run
	Alive            func() bool  // reports whether a process or a tool is running
	HeldFrames       func() int   // counts the frames of closed connections that it has not released

	Starts    uint64       // processes started so far
	Up        bool         // the current process is ready
	UpSince   task.Instant // when the latest process became ready
	Stopping  bool         // the current process is shutting down cleanly
	StoppedAt task.Instant // when the latest clean shutdown ended
	IsZombie  bool         // another machine has replaced it

	IsHeldAsSlow bool // it has given way because of an injected slow disk, and need not have returned yet

	// RejectedByFault has the requests in progress that get an injected error, and so reach no handler.
	RejectedByFault map[*wire.Request]bool

	Speedups []Speedup // of its monotonic clock

	PausedUntil task.Instant         // when the latest pause ends
	Formatted   bool                 // the broker has been ready before, so its log directory exists
	FalseSyncs  []*simdisk.Injection // the rules since the last power loss that may have faked syncs

	DirectoryID     protocol.UUID // last observed directory ID; only set in multi-broker runs
	HasNewDisk      bool          // the broker's disk was replaced, and it has not been ready since
	LostDirectory   protocol.UUID // the directory ID of its last replaced disk
	LostMetadataEnd record.Offset // the durable end of the metadata log on that disk
	DiskLostInEpoch int64         // broker epoch in which it lost its disk, or 0

	Unmounted          Disk          // has the directory that an operator's mistake keeps out of use; may be nil
	UnmountedDirectory protocol.UUID // the ID of that directory, also after its deletion

	LostAckedData        bool     // a fault dropped acknowledged data, as durability=replicated allows
	LostAckedDataInEpoch int64    // the registered broker epoch when a power loss last did so, or 0
	Corrupted            bool     // stored blocks are permanently corrupt
	CorruptLogs          []string // the only logs that Corrupted affects, or nil if it may affect any
	RecoverablyCorrupted bool     // blocks are corrupt, but only redundant or rebuildable ones
	LostSyncedData       bool     // a power loss dropped more than the unsynced tail
	WasCorrupted         bool     // Corrupted or LostSyncedData was set before a repair, or a replica was damaged
	DamagedTopicIDs      []string // the partition directories whose partition.metadata was damaged
	DamagedCopies        []string // the names of the quarantine files that were damaged or removed
	RemovedFiles         []string // the paths that a fault removed under the current process
	InjectedDisconnects  int      // connections that request faults have closed
}

// Process has the methods of core.Broker that only read.
type Process interface {
	Image() *metadata.Image
	Settings() *config.Settings
	Replicas() *replica.Manager
	Directory() *storage.Directory
	Quorum() *quorum.Quorum
	Audit(*assert.Audit)
	Abandoned() int
	UnsentBytes() int64
	Blocked(*task.Task) []protocol.DescribeLogDirsBlocked
	IsHeldAfterHandover(broker int32) bool
}

// HasIntactDisk reports whether the disk has all data that it has synced.
func (b *Broker) HasIntactDisk() bool { return !b.Corrupted && !b.LostSyncedData }

// HasAllData reports whether the disk is intact, and has all data that the broker has acknowledged.
func (b *Broker) HasAllData() bool { return b.HasIntactDisk() && !b.LostAckedData }

// MayHaveLostBytes reports whether a fault has ever destroyed synced bytes that have no second copy
// on the broker's disk. Such bytes may be found long after the fault, or return with a backup.
func (b *Broker) MayHaveLostBytes() bool { return !b.HasIntactDisk() || b.WasCorrupted }

// HasFalseSyncs reports whether the disk has acknowledged a sync that it did not perform.
func (b *Broker) HasFalseSyncs() bool {
	return slices.ContainsFunc(b.FalseSyncs, func(i *simdisk.Injection) bool { return i.Fired > 0 })
}

// SurvivesPowerLoss reports whether the broker's acknowledged records survive a power loss.
func (b *Broker) SurvivesPowerLoss() bool {
	return b.Config.String("durability") == "fsync" && !b.HasFalseSyncs()
}

// IsRepaired reports whether a broker with a corrupt disk has re-replicated all corrupt ranges.
func (b *Broker) IsRepaired() bool { return b.Up && b.CorruptLog() == nil }

// MayHaveCorruptLog reports whether a fault of the whole disk may affect the named log.
func (b *Broker) MayHaveCorruptLog(name string) bool {
	isHit := b.Corrupted && (b.CorruptLogs == nil || slices.Contains(b.CorruptLogs, name))
	return isHit || b.LostSyncedData || b.RecoverablyCorrupted
}

// Quorum returns the metadata quorum of the current process, or nil.
func (b *Broker) Quorum() *quorum.Quorum {
	if b.Process == nil {
		return nil
	}
	return b.Process.Quorum()
}

// HasReplicas reports whether a process is running and has opened its data directory.
func (b *Broker) HasReplicas() bool { return b.Process != nil && b.Process.Replicas() != nil }

// Replicas yields the replicas of the current process, if there is one.
func (b *Broker) Replicas(yield func(*replica.Partition) bool) {
	if b.HasReplicas() {
		b.Process.Replicas().All(yield)
	}
}

// Replica returns a replica of the current process, or nil.
func (b *Broker) Replica(key LogKey) *replica.Partition {
	if !b.HasReplicas() {
		return nil
	}
	return b.Process.Replicas().Find(key.Topic, key.Partition)
}

// Log returns a log of the current process, or nil.
func (b *Broker) Log(key LogKey) *storage.Log {
	if b.Process == nil || b.Process.Directory() == nil {
		return nil
	}
	return b.Process.Directory().Find(key.Topic, key.Partition)
}

// LeadsAny reports whether the broker considers itself the leader of a partition that matches.
func (b *Broker) LeadsAny(matches func(*replica.Partition) bool) bool {
	for p := range b.Replicas {
		if p.IsLeader() && matches(p) {
			return true
		}
	}
	return false
}

// CorruptLog returns a log of a running broker that has corrupt ranges, or nil.
func (b *Broker) CorruptLog() *storage.Log {
	for _, log := range b.Process.Directory().Logs().All {
		if len(log.CorruptRanges()) > 0 {
			return log
		}
	}
	return nil
}

// TopicConfig returns a topic's configs according to the image.
func (b *Broker) TopicConfig(image *metadata.Image, topic string) config.TopicSettings {
	return b.RunningConfig.OfTopic(func(name string) (string, bool) { return image.Setting(topic, name) })
}

// Place returns the broker's place in the table of causes.
func (b *Broker) Place() excuse.Place { return excuse.Place{Broker: b.ID} }

// Speedup is a period in which a monotonic clock runs fast.
type Speedup struct {
	Until task.Instant
	Gain  time.Duration
}

// MeasuredSince returns the most time that the broker's monotonic clock can have measured between two
// instants.
func (b *Broker) MeasuredSince(from, now task.Instant) time.Duration {
	measured := now.Sub(from)
	for _, s := range b.Speedups {
		if s.Until > from {
			measured += s.Gain
		}
	}
	return measured
}
