package check

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"strings"

	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/faults/budget"
)

// Repair requires every replica that has detected damage to become whole once the faults have ended:
// no offset is offline, and its files have the batches again, according to the ledger's parser. Damage
// that neither a reader nor the scrub has reached may remain.
type Repair struct{ env *Env }

// Track records damage that was just injected.
func (c *Repair) Track(d *budget.Damage) {
	if c.env.Obligations.HasDamage(func(other *budget.Damage) bool { return other.Key == d.Key && other.Broker != d.Broker }) {
		c.env.Probe("several-replicas-damaged")
	}
	if d.Key == view.MetadataKey && d.From < d.To {
		c.env.Probe("metadata-log-damaged")
	} else if d.Key != view.MetadataKey && strings.HasPrefix(d.Name, "__") {
		c.env.Probe("coordinator-log-damaged")
	}
	if d.HasUncommitted() {
		c.env.Probe("uncommitted-batch-damaged")
	}
	c.env.Obligations.AddDamage(d)
	c.env.Trace(func() string { return fmt.Sprintf("%v; broker %d keeps a copy", d, d.Keeper.ID) })
}

// currentLog returns the damaged log, or nil if it is gone. Its broker's directory must be open.
func (c *Repair) currentLog(d *budget.Damage) *storage.Log {
	if c.env.HasDamagedDirectory(d.Broker) { // an import from Kafka's files renumbers the logs
		if log := d.Broker.Log(d.Key); log != nil {
			d.Log = uint64(log.Number)
		}
	}
	return d.Broker.Process.Directory().Logs().At(storage.LogNumber(d.Log))
}

// observe runs after each step of the broker, and records the damage that it has detected.
func (c *Repair) observe(b *view.Broker) {
	for _, d := range c.env.Obligations.Damages {
		if d.Broker != b || c.currentLog(d) == nil {
			continue
		}
		if d.GrowsInStart == b.Starts {
			d.To = max(d.To, c.currentLog(d).End())
		}
		for _, r := range c.currentLog(d).CorruptRanges() {
			if r[0] < d.To && d.From < r[1] && !slices.Contains(d.AwaitingRepair, r) {
				d.IsDetected, d.AwaitingRepair = true, append(d.AwaitingRepair, r)
			}
		}
	}
}

// DropRepaired releases the keepers of the replicas that are whole again.
func (c *Repair) DropRepaired() {
	c.env.Obligations.Damages = slices.DeleteFunc(c.env.Obligations.Damages, func(d *budget.Damage) bool {
		if !c.verifyRepair(d) {
			return false
		}
		if d.IsDetected {
			c.env.Probe("replica-repaired")
		}
		c.env.Trace(func() string { return fmt.Sprintf("%v is gone", d) })
		return true
	})
}

// verifyRepair updates AwaitingRepair, and reports whether all batches were repaired durably or
// deleted.
func (c *Repair) verifyRepair(d *budget.Damage) bool {
	if d.Broker.IsZombie || d.IsOnLostDisk {
		return true
	}
	if !d.Broker.Up {
		return false
	}
	return c.verifyFiles(d) && !c.env.HasDamagedDirectory(d.Broker)
}

// verifyFiles is verifyRepair for a broker that is up, whatever the state of its journal.
func (c *Repair) verifyFiles(d *budget.Damage) bool {
	log := c.currentLog(d)
	if log == nil {
		d.AwaitingRepair = nil
		return true
	}
	if log.DurableStart() < log.Start() { // a crash would undo the deletion of damaged batches
		return false
	}
	// A file that compaction has replaced, or is still writing, may have the same offsets.
	if len(log.CorruptRanges()) > 0 || d.MayBeCompacted && !d.IsDetected {
		return false
	}
	d.AwaitingRepair = slices.DeleteFunc(d.AwaitingRepair, func(r [2]record.Offset) bool {
		return hasIntactBatches(d.Broker, d.Broker.DiskImage(false), log, max(r[0], log.LocalStart()), min(r[1], d.To))
	})
	// A reader has to pass the deleted batches of the first segment.
	first, _, _, ok := log.FirstSegment()
	if !ok || d.IsDetected {
		first = log.LocalStart()
	}
	return hasIntactBatches(d.Broker, d.Broker.DiskImage(true), log, max(d.From, first), d.To) && !d.HasForeignBlock() &&
		(d.Snapshot == nil || hasSnapshot(d.Broker, d.Snapshot))
}

// hasIntactBatches reports whether the log's segment files have all offsets of the range.
func hasIntactBatches(b *view.Broker, image ledger.Image, log *storage.Log, from, to record.Offset) bool {
	for _, name := range b.Disk.Names(path.Join(view.DataDir, log.Name)) {
		base, ok := view.SegmentBase(name)
		if !ok {
			continue
		}
		if base > from || from >= to { // the names are sorted by base offset
			break
		}
		content, _ := image.Read(path.Join(log.Name, name))
		for batch := range ledger.IntactBatches(content) {
			if batch.Base <= int64(from) && int64(from) < batch.End && batch.Epoch == int32(log.Epochs().At(from)) {
				from = record.Offset(batch.End)
			}
		}
	}
	return from >= to
}

// pending describes a replica that has detected damage and is not whole, or returns "". All
// brokers must be up.
func (c *Repair) pending() string {
	for _, b := range c.env.Brokers {
		if c.env.HasDamagedDirectory(b) && b.Starts == c.env.Rewound.Starts {
			return c.env.Subjects.Sprintf("broker %d has not restarted since its directory was damaged", violation.Node(b.ID))
		}
		if log := b.CorruptLog(); log != nil {
			return c.env.Subjects.Sprintf("broker %d has not repaired the corrupt ranges %d of %s",
				violation.Node(b.ID), log.CorruptRanges(), violation.Partition(log.Name))
		}
	}
	for _, d := range c.env.Obligations.Damages {
		if len(d.AwaitingRepair) > 0 {
			return fmt.Sprintf("after the %v, the ranges %d are online again, but not in the files", d, d.AwaitingRepair)
		}
	}
	return ""
}

// hasSnapshot reports whether the node has the snapshot unchanged, or a newer one.
func hasSnapshot(b *view.Broker, s *view.Snapshot) bool {
	newest := b.NewestSnapshot()
	return newest != nil && (newest.Path > s.Path || newest.Path == s.Path && bytes.Equal(newest.Content, s.Content))
}
