package check

import (
	"time"

	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/sim/internal/checks/diskformat"
	"barnabas/sim/internal/checks/diskmodel"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/simdisk"
)

// Storage checks each disk operation of a broker against what a recovery would need (package
// diskmodel).
type Storage struct {
	env     *Env
	objects *Objects
	disks   perBroker[monitoredDisk]

	IsOff bool // set before the first start
}

// StorageInvariants are the invariants that Storage may report.
var StorageInvariants = []string{
	"DurableOffsetAheadOfDisk", "UnsyncedDataTrusted", "NeededDataDestroyed", "JournalInconsistent", "CommitUnprotected",
	"TruncatedWithoutCopy", "UnjustifiedCompaction", "EvictedWithoutReadBack", "StartWithoutReason",
}

type monitoredDisk struct {
	monitor     *diskmodel.Monitor // of the current process; nil if the disk is not checked
	isDamaged   bool
	metadataLog *storage.Log  // of the current process
	metadataEnd record.Offset // the durable end that was last checked
}

// minUnwaivedQuarantine is a quarantine.max.bytes that no run reaches.
const minUnwaivedQuarantine = 1 << 26

func (c *Storage) onStart(b *view.Broker) {
	d := c.disks.of(b)
	if d.monitor, d.metadataLog = nil, nil; c.IsOff {
		return
	}
	limit := b.Config.Long("quarantine.max.bytes")
	d.monitor = diskmodel.New(diskmodel.Options{
		Disk: b.Disk, Dir: view.DataDir, Now: c.env.Now, HasFalseSyncs: b.HasFalseSyncs,
		IsReplicated: b.RunningConfig.String("durability") == "replicated", BacklogAge: c.backlogAge(),
		MayWaiveCopies: limit > 0 && limit < minUnwaivedQuarantine,
		Report:         func(breach diskmodel.Breach, detail string) { c.report(b, breach, detail) },
		OnEntry:        func(l *diskmodel.Log, e *diskformat.Entry) { c.onEntry(b, l, e) },
	})
}

// backlogAge returns the minute of rule J41, unless the plan has shrunk it.
func (c *Storage) backlogAge() time.Duration {
	for _, l := range c.env.Plan.Limits {
		if l.Name == "backlog-age" {
			return time.Duration(l.Value) * time.Millisecond
		}
	}
	return time.Minute
}

// monitorOf returns the monitor of the broker's process, or nil.
func (c *Storage) monitorOf(b *view.Broker) *diskmodel.Monitor {
	d := c.disks.of(b)
	if d.monitor == nil || b.Process == nil { // a tool may be running
		return nil
	}
	d.isDamaged = d.isDamaged || b.MayHaveLostBytes() || b.RecoverablyCorrupted || b.HasFalseSyncs() || len(b.RemovedFiles) > 0
	if d.isDamaged {
		d.monitor.ExemptAll()
	}
	d.monitor.DamagedCopies = b.DamagedCopies
	return d.monitor
}

// Exempt ends the checks of file contents on a disk that a scenario may change.
func (c *Storage) Exempt(b *view.Broker) { c.disks.of(b).isDamaged = true }

func (c *Storage) report(b *view.Broker, breach diskmodel.Breach, detail string) {
	const format = "broker %d: %s"
	switch node := violation.Node(b.ID); breach {
	case diskmodel.NotDurable:
		c.env.reportInternalf("UnsyncedDataTrusted", format, node, detail)
	case diskmodel.Destroyed:
		c.env.reportInternalf("NeededDataDestroyed", format, node, detail)
	case diskmodel.Inconsistent:
		c.env.reportInternalf("JournalInconsistent", format, node, detail)
	case diskmodel.Overdue:
		c.env.reportInternalf("CommitUnprotected", format, node, detail)
	case diskmodel.Compacted:
		c.env.reportInternalf("UnjustifiedCompaction", format, node, detail)
	case diskmodel.NotSetAside:
		c.env.reportInternalf("TruncatedWithoutCopy", format, node, detail)
	}
}

// OnDiskProgress must be called for each stage of each disk operation.
func (c *Storage) OnDiskProgress(b *view.Broker, p simdisk.Progress) {
	if m := c.monitorOf(b); m != nil {
		m.OnProgress(p)
	}
}

// onEntry checks an entry that gives up the oldest records of a log, when its commit is submitted.
func (c *Storage) onEntry(b *view.Broker, l *diskmodel.Log, e *diskformat.Entry) {
	key := view.LogKey{Topic: l.Topic, Partition: l.Partition}
	switch e.Kind {
	case diskformat.Evicted:
		c.objects.checkEviction(b, key, l.Name, l.LocalStart, e.End)
	case diskformat.StartMoved:
		p := b.Replica(key)
		if p == nil || !p.IsLeader() || c.env.HasCorruption() {
			return
		}
		if c.env.HasStore {
			c.objects.tiering.observe(b, p) // its step has not ended yet, and may have turned tiering off
		}
		if name, isTracked := c.env.Ledger.PartitionOf(p.Topic, l.Topic, l.Partition); isTracked {
			c.env.Ledger.CheckLogStartAdvance(name, e.End)
		}
	}
}

// checkOffsets checks that a log calls nothing durable before its journal entry is (rules S1, S9 and S24).
func (c *Storage) checkOffsets(b *view.Broker, log *storage.Log) {
	m := c.monitorOf(b)
	if !c.env.enforces("DurableOffsetAheadOfDisk", m != nil && m.IsActive()) {
		return
	}
	acceptsWritten := log.Name != view.MetadataLogName && b.RunningConfig.String("durability") != "fsync"
	start, end := m.DurableOffsets(uint64(log.Number), acceptsWritten)
	switch {
	case log.DurableEnd() > max(record.Offset(end), log.LocalStart()): // an empty log promises no record
		c.env.reportInternalf("DurableOffsetAheadOfDisk", "broker %d considers %s durable through offset %d, but offset %d is not",
			violation.Node(b.ID), violation.Partition(log.Name), log.DurableEnd()-1, violation.Offset(end))
	case log.DurableStart() > record.Offset(start):
		c.env.reportInternalf("DurableOffsetAheadOfDisk", "broker %d considers log start offset %d of %s durable, but a power loss could restore %d",
			violation.Node(b.ID), log.DurableStart(), violation.Partition(log.Name), start)
	}
}

// checkMetadataLog is checkOffsets for the log that is no replica.
func (c *Storage) checkMetadataLog(b *view.Broker) {
	d := c.disks.of(b)
	if d.metadataLog == nil {
		d.metadataLog = b.Log(view.MetadataKey)
	}
	if d.metadataLog != nil && d.metadataLog.DurableEnd() != d.metadataEnd {
		d.metadataEnd = d.metadataLog.DurableEnd()
		c.checkOffsets(b, d.metadataLog)
	}
}

// onCorrupt exempts the files of a log that has a corrupt range, which read errors alone can cause.
func (c *Storage) onCorrupt(b *view.Broker, log *storage.Log) {
	if m := c.monitorOf(b); m != nil {
		m.Exempt(log.Name)
	}
}

func (c *Storage) checkDeadlines() {
	for _, b := range c.env.Brokers {
		if m := c.monitorOf(b); m != nil && b.Up && !b.Stopping {
			m.CheckDeadlines(max(b.UpSince, b.PausedUntil, c.env.Causes.Until(excuse.Paused, b.Place())))
		}
	}
}
