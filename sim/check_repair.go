package sim

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/sim/ledger"
)

// Once the faults have ended, every replica that has detected damage must become whole: no offset
// is offline, and its files have the batches again, according to the ledger's parser. Damage that
// neither a reader nor the scrub has reached may remain.

// trackDamage records damage that was just injected.
func (c *cluster) trackDamage(d *replicaDamage) {
	if c.hasDamage(func(other *replicaDamage) bool { return other.key == d.key && other.broker != d.broker }) {
		c.sim.probe("several-replicas-damaged")
	}
	if d.key == metadataKey && d.from < d.to {
		c.sim.probe("metadata-log-damaged")
	} else if d.key != metadataKey && strings.HasPrefix(d.name, "__") {
		c.sim.probe("coordinator-log-damaged")
	}
	for _, earlier := range c.damage {
		if earlier.broker == d.broker && earlier.key == d.key {
			earlier.forgetOffsets(d.from, d.to)
		}
	}
	c.damage, d.broker.diskFaults.wasCorrupted = append(c.damage, d), true
	c.sim.trace(func() string { return fmt.Sprintf("%v; broker %d keeps a copy", d, d.keeper.id) })
}

// forgetOffsets leaves offsets to a later damage, which may have hit them just after their repair.
func (d *replicaDamage) forgetOffsets(from, to record.Offset) {
	var rest [][2]record.Offset
	for _, r := range d.awaitingRepair {
		rest = append(rest, [2]record.Offset{r[0], min(r[1], from)}, [2]record.Offset{max(r[0], to), r[1]})
	}
	d.awaitingRepair = slices.DeleteFunc(rest, func(r [2]record.Offset) bool { return r[0] >= r[1] })
}

func (d *replicaDamage) String() string {
	return fmt.Sprintf("damage to offsets %d to %d of %s on broker %d", d.from, d.to-1, d.name, d.broker.id)
}

// currentLog returns the damaged log, or nil if it is gone. Its broker's directory must be open.
func (d *replicaDamage) currentLog() *storage.Log {
	if d.broker.hasDamagedDirectory() { // an import from Kafka's files renumbers the logs
		if log := d.broker.process.Directory().Find(d.key.topic, d.key.partition); log != nil {
			d.log = log.Number
		}
	}
	return d.broker.process.Directory().Logs().At(d.log)
}

// observeDamage runs after each step of the broker, and records the damage that it has detected.
func (b *broker) observeDamage() {
	for _, d := range b.sim.cluster.damage {
		if d.broker != b || d.currentLog() == nil {
			continue
		}
		if d.growsInStart == b.starts {
			d.to = max(d.to, d.currentLog().End())
		}
		for _, r := range d.currentLog().CorruptRanges() {
			if r[0] < d.to && d.from < r[1] && !slices.Contains(d.awaitingRepair, r) {
				d.isDetected, d.awaitingRepair = true, append(d.awaitingRepair, r)
			}
		}
	}
}

// dropRepairedDamage releases the keepers of the replicas that are whole again. c may be nil.
func (c *cluster) dropRepairedDamage() {
	if c == nil {
		return
	}
	c.clearRewoundIfVerified()
	c.damage = slices.DeleteFunc(c.damage, func(d *replicaDamage) bool {
		if !d.verifyRepair() {
			return false
		}
		if d.isDetected {
			c.sim.probe("replica-repaired")
		}
		c.sim.trace(func() string { return fmt.Sprintf("%v is gone", d) })
		return true
	})
}

// verifyRepair updates awaitingRepair, and reports whether all batches were repaired durably or
// deleted.
func (d *replicaDamage) verifyRepair() bool {
	if d.broker.isZombie || d.broker.hasNewDisk {
		return true
	}
	if !d.broker.up || d.broker.hasDamagedDirectory() {
		return false
	}
	log := d.currentLog()
	if log == nil {
		return true
	}
	if log.DurableStart() < log.Start() { // a crash would undo the deletion of damaged batches
		return false
	}
	// A file that compaction has replaced, or is still writing, may have the same offsets.
	if len(log.CorruptRanges()) > 0 || d.mayBeCompacted && !d.isDetected {
		return false
	}
	d.awaitingRepair = slices.DeleteFunc(d.awaitingRepair, func(r [2]record.Offset) bool {
		return d.broker.hasIntactBatches(d.broker.diskImage(false), log, max(r[0], log.LocalStart()), min(r[1], d.to))
	})
	// A reader has to pass the deleted batches of the first segment.
	first, _, _, ok := log.FirstSegment()
	if !ok || d.isDetected {
		first = log.LocalStart()
	}
	return d.broker.hasIntactBatches(d.broker.diskImage(true), log, max(d.from, first), d.to) &&
		(d.snapshot == nil || d.broker.hasSnapshot(d.snapshot))
}

// hasIntactBatches reports whether the log's segment files have all offsets of the range.
func (b *broker) hasIntactBatches(image ledger.Image, log *storage.Log, from, to record.Offset) bool {
	for _, name := range b.disk.Names(path.Join(dataDir, log.Name)) {
		base, ok := segmentBase(name)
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

// pendingRepair describes a replica that has detected damage and is not whole, or returns "". All
// brokers must be up.
func (c *cluster) pendingRepair() string {
	for _, b := range c.sim.brokers {
		if b.hasDamagedDirectory() && b.starts == c.rewound.damage.starts { // see restartSoon
			return fmt.Sprintf("broker %d has not restarted since its directory was damaged", b.id)
		}
		for _, log := range b.process.Directory().Logs().All {
			if ranges := log.CorruptRanges(); len(ranges) > 0 {
				return fmt.Sprintf("broker %d has not repaired the corrupt ranges %d of %s", b.id, ranges, log.Name)
			}
		}
	}
	for _, d := range c.damage {
		if len(d.awaitingRepair) > 0 {
			return fmt.Sprintf("after the %v, the ranges %d are online again, but not in the files", d, d.awaitingRepair)
		}
	}
	return ""
}
