package check

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/simdisk"
)

// Recovery checks what is on the brokers' disks, according to the ledger's independent parser, and
// that a new process recovers exactly that.
type Recovery struct {
	env     *Env
	tiering *Tiering
	disks   perBroker[diskState]
}

// diskState is what has been observed of a broker's disk.
type diskState struct {
	live, durable *ledger.Reader       // the latter reads only what is guaranteed to survive a power loss
	atStart       ledger.DiskContents  // when the current process started
	commits       ledger.CommitTracker // of the current process
	failedSync    string               // the file whose sync failed last, until it is opened or changed
	isChecked     bool                 // the recovery of the current process was checked
}

func (c *Recovery) onStart(b *view.Broker) {
	d := c.disks.of(b)
	d.commits, d.isChecked = ledger.CommitTracker{}, false // a crash may have left writes unreported
}

// ReadDisk parses what a new process would find on the disk or, if durable is set, what is
// guaranteed to survive a power loss.
func (c *Recovery) ReadDisk(b *view.Broker, durable bool) ledger.DiskContents {
	d := c.disks.of(b)
	if d.live == nil {
		d.live, d.durable = ledger.NewReader(), ledger.NewReader()
	}
	reader := d.live
	if durable {
		reader = d.durable
	}
	held, err := reader.Read(b.DiskImage(durable))
	if err != nil && b.HasAllData() {
		c.env.reportInternalf("LogStructure", "broker %d's journal: %v", violation.Node(b.ID), err)
	}
	return held
}

// CheckDisk checks that the disk has all acknowledged records of the partitions whose ISR the broker
// is in, except in replicas with unrepaired damage. No process may be running, or the broker must be
// idle. If durable is set, only data that would survive a power loss counts.
func (c *Recovery) CheckDisk(b *view.Broker, durable bool) {
	held, name := c.ReadDisk(b, false), c.env.Subjects.Sprintf("broker %d's disk", violation.Node(b.ID))
	if c.disks.of(b).atStart = held; !c.env.enforces("AckedOnDisk", b.HasAllData()) {
		return
	}
	if durable {
		held = c.ReadDisk(b, true)
		held.Unsynced = func(p ledger.Partition) []string { return b.UnsyncedFiles(p.String()) }
	}
	if c.tiering.useRemoteRecords(held); !c.env.IsCluster() {
		c.env.Ledger.CheckDisk(name, held)
		return
	}
	c.env.Ledger.CheckDiskPartitions(name, held, func(name ledger.Partition) bool {
		p := c.env.PartitionByName(name)
		isDamaged := c.env.Obligations.HasDamage(func(d *budget.Damage) bool { return d.Broker == b && d.Name == name.String() })
		return p != nil && p.IsInISR(b.ID) && !isDamaged && c.env.Obligations.MustHoldCommitted(b, p)
	})
}

// OnDiskProgress checks that no journal commit declares an earlier commit durable before that one
// is synced. A power loss would reveal this too, but rarely hits the right moment.
func (c *Recovery) OnDiskProgress(b *view.Broker, p simdisk.Progress) {
	c.checkSyncRetry(b, p)
	commits := &c.disks.of(b).commits
	switch isWrite := p.Kind == simdisk.OpWriteAt || p.Kind == simdisk.OpWriteSync; {
	case isWrite && p.Stage == simdisk.Submitted:
		if early := commits.BeginWrite(p.Number, p.Path, p.Memory); early != "" {
			c.env.reportInternalf("DurableWhenSaid", "broker %d: %s", violation.Node(b.ID), early)
		}
	case isWrite && p.Err == nil:
		commits.EndWrite(p.Number, p.Kind == simdisk.OpWriteSync)
	case p.Kind == simdisk.OpSync && p.Stage == simdisk.Submitted:
		commits.BeginSync(p.Number, p.Path)
	case p.Kind == simdisk.OpSync && p.Err == nil:
		commits.EndSync(p.Number)
	}
}

// checkSyncRetry checks that a failed sync is not retried (rule S15). The retry succeeds without the
// lost blocks, which few runs read again.
func (c *Recovery) checkSyncRetry(b *view.Broker, p simdisk.Progress) {
	d := c.disks.of(b)
	switch {
	case p.Kind == simdisk.OpSync && p.Stage == simdisk.Done && p.Err != nil:
		d.failedSync = p.Path
	case p.Stage != simdisk.Submitted || p.Path != d.failedSync:
	case p.Kind == simdisk.OpSync:
		c.env.reportInternalf("DurableWhenSaid", "broker %d retries the failed sync of %s", violation.Node(b.ID), p.Path)
	case p.Kind != simdisk.OpReadAt && p.Kind != simdisk.OpSize:
		d.failedSync = ""
	}
}

// Check compares the recovered logs with their earlier durable ends and with the disk contents,
// once per process.
func (c *Recovery) Check(b *view.Broker) {
	d := c.disks.of(b)
	if d.isChecked {
		return
	}
	d.isChecked = true
	c.checkOfflineRanges(b)
	if c.env.Causes.Count("RecoveredCoversPromised", !b.Corrupted && !b.LostAckedData); b.Corrupted {
		return // the records that it serves are still checked individually
	}
	if d.atStart.CleanShutdown && !b.Process.Directory().Recovered.Clean {
		c.env.reportInternalf("CleanStop", "broker %d's journal ends with a clean shutdown, but recovery did not detect it",
			violation.Node(b.ID))
	}
	found := make(map[view.LogKey]bool)
	for number, log := range b.Process.Directory().Logs().All {
		found[view.KeyOfLog(log)] = true
		c.checkLog(b, log, d.atStart.Logs[uint64(number)])
	}
	if !c.env.DeletesUntrackedTopics { // the ledger does not learn of these deletions
		c.checkMissingLogs(b, found)
	}
}

// checkLog checks one recovered log. onDisk may be nil.
func (c *Recovery) checkLog(b *view.Broker, log *storage.Log, onDisk *ledger.Log) {
	// The durable end is what was recovered. The log end may include appends from this very step.
	key, recovered := view.KeyOfLog(log), log.DurableEnd()
	c.env.Obligations.OpenLog(b, key, uint64(log.Number))
	promised := c.env.Obligations.Recover(b, key, recovered)
	if recovered < promised && !(key == view.MetadataKey && c.hadMetadataSnapshot(b, promised)) {
		c.env.reportInternalf("RecoveredCoversPromised", "broker %d had %s durable through offset %d, but restarted without offset %d",
			violation.Node(b.ID), violation.Partition(log.Name), promised-1, violation.Offset(recovered))
	}
	// The files of a segment that is entirely below the start offset may already be deleted.
	if base, end, bytes, ok := log.FirstSegment(); ok && (end < log.LocalStart() || end == log.LocalStart() && bytes > 0) {
		c.env.reportInternalf("LogStructure", "broker %d recovered %s with segment [%d, %d), which is below the local start offset %d",
			violation.Node(b.ID), violation.Partition(log.Name), base, end, log.LocalStart())
	}
	if onDisk == nil {
		return
	}
	if onDisk.Start > int64(log.Start()) {
		c.env.reportInternalf("LogStructure", "broker %d recovered %s with log start offset %d, but its disk has log start offset %d",
			violation.Node(b.ID), violation.Partition(log.Name), log.Start(), onDisk.Start)
	}
	if onDisk.LocalStart > int64(log.LocalStart()) {
		c.env.reportInternalf("LogStructure", "broker %d recovered %s with local start offset %d, but its disk has local start offset %d",
			violation.Node(b.ID), violation.Partition(log.Name), log.LocalStart(), onDisk.LocalStart)
	}
	// Recovery repairs data lost to a false sync from the next commit, which the ledger's parser does
	// not do.
	if log.Name != view.MetadataLogName && !b.LostSyncedData && onDisk.End != int64(recovered) {
		c.env.reportInternalf("LogStructure", "broker %d recovered %s up to %d, but its disk has valid commits up to %d",
			violation.Node(b.ID), violation.Partition(log.Name), recovered, onDisk.End)
	}
}

// hadMetadataSnapshot reports whether the disk has a metadata snapshot that ends at the offset, or had
// one that a fault has damaged. A process may die before it journals that the log continues there. The
// next process then resets the log after loading the snapshot, or after fetching another one.
func (c *Recovery) hadMetadataSnapshot(b *view.Broker, end record.Offset) bool {
	prefix := fmt.Sprintf("%s/%s/%020d-", view.DataDir, view.MetadataLogName, end)
	endsThere := func(path string) bool { return strings.HasPrefix(path, prefix) && view.IsCheckpoint(path) }
	return slices.ContainsFunc(b.Disk.Files(), endsThere) || c.env.Obligations.HasDamage(func(d *budget.Damage) bool {
		return d.Broker == b && d.Snapshot != nil && endsThere(d.Snapshot.Path)
	})
}

// checkOfflineRanges checks that no offsets are offline without a fault. Recovery takes offsets
// offline without naming them in the log.
func (c *Recovery) checkOfflineRanges(b *view.Broker) {
	if !c.env.enforces("FalseCorruption", !b.MayHaveLostBytes()) {
		return
	}
	for _, log := range b.Process.Directory().Logs().All {
		for _, r := range log.CorruptRanges() {
			c.env.reportInternalf("FalseCorruption", "broker %d has offsets %d to %d of %s offline, which no fault explains",
				violation.Node(b.ID), violation.Offset(r[0]), r[1]-1, violation.Partition(log.Name))
		}
	}
}

// checkMissingLogs reports logs that had durable records and are missing entirely after recovery.
func (c *Recovery) checkMissingLogs(b *view.Broker, found map[view.LogKey]bool) {
	var missing []string
	for key, promised := range c.env.Obligations.RequiredLogs(b) {
		if !found[key] && !c.env.Ledger.IsTopicDeleted(key.Topic) {
			missing = append(missing, fmt.Sprintf("topic %x partition %d up to %d", key.Topic, key.Partition, promised))
		}
	}
	slices.Sort(missing)
	for _, m := range missing {
		c.env.reportInternalf("RecoveredCoversPromised", "broker %d lost a log that had durable records: %s",
			violation.Node(b.ID), m)
	}
}

// checkRecordsDeleted checks a successful DeleteRecords response: the new log start must be durable
// on every in-sync replica, so that the records cannot reappear after a crash or failover.
func (c *Recovery) checkRecordsDeleted(p ledger.Partition, before int64) {
	for _, b := range c.env.Brokers {
		if !c.env.enforces("DeletedRecordsStay", b.Up && b.HasAllData()) {
			continue
		}
		for r := range b.Replicas {
			if r.Log.Name == p.String() && int64(r.Log.DurableStart()) < before && c.env.IsInSync(b.ID, view.KeyOfLog(r.Log)) {
				c.env.reportInternalf("DeletedRecordsStay", "%s: DeleteRecords confirmed log start offset %d, but on broker %d the durable log start is %d",
					p, before, violation.Node(b.ID), r.Log.DurableStart())
			}
		}
	}
}
