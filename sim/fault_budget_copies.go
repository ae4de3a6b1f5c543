package sim

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/sim/client"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
)

// Damage to a replica's batches needs a keeper: another replica that has them intact (rule O3).
// Until the damage is repaired, no fault damages those batches on the keeper or makes its disk lose
// data, and no client reassigns the partition away from it. The keeper may still crash, lag and
// leave the ISR, and be damaged at other offsets.

// reassignmentDelay bounds how long a reassignment request can be on its way to the controller.
const reassignmentDelay = 20 * time.Second

// replicaDamage is a range of a replica's offsets whose batches may be destroyed.
type replicaDamage struct {
	broker, keeper *broker
	key            logKey
	log            storage.LogNumber
	name           string // TOPIC-PARTITION
	from, to       record.Offset
	// mayBeCompacted means that the keeper's whole log must stay intact, because differently
	// compacted logs cannot be spliced.
	mayBeCompacted bool
	// growsInStart is the process, as in broker.starts, that may append to a removed file, or 0.
	growsInStart uint64
	// snapshot is the node's newest metadata snapshot before any was damaged, or nil.
	snapshot       *snapshotFile
	isDetected     bool               // the broker has taken some of the offsets offline
	awaitingRepair [][2]record.Offset // those ranges, until the files have them again
}

func (d *replicaDamage) overlaps(other *replicaDamage) bool {
	return d.key == other.key && (d.mayBeCompacted || d.from < other.to && other.from < d.to)
}

// namedReplica identifies a replica by its partition's name and its broker.
type namedReplica struct {
	partition string
	broker    int32
}

// budgetFileDamage reports whether the budget allows the damage to a file in the named directory. It
// also returns the batches and snapshots that would be destroyed, or nil if the node needs none of them.
func (c *cluster) budgetFileDamage(b *broker, dir string, target fileDamage) (_ *replicaDamage, isAllowed bool) {
	from, to, hasBatches := b.affectedOffsets(target)
	hitsSnapshot := dir == metadataLogName && (target.how == plan.RemoveDirectory || isCheckpoint(target.file))
	if !hasBatches && !hitsSnapshot || strings.HasSuffix(dir, "-stray") || strings.HasSuffix(dir, "-delete") {
		return nil, true
	}
	d := c.budgetDamage(b, dir, from, to, hitsSnapshot)
	if d != nil && b.node.Alive() && to == math.MaxInt64 && (target.how == plan.RemoveFile || target.how == plan.RemoveDirectory) {
		d.growsInStart = b.starts
	}
	return d, d != nil
}

// budgetDamage returns the damage to the offsets of the named log, with its keeper, or nil if the
// budget does not allow it. Only committed batches are certain to have a second copy.
func (c *cluster) budgetDamage(b *broker, name string, from, to record.Offset, hitsSnapshot bool) *replicaDamage {
	held := b.readDisk()
	for number, log := range held.Logs { // at most one matches
		key := logKey{log.Topic, log.Partition}
		if key == metadataKey && name == metadataLogName {
			return c.budgetMetadataDamage(b, number, log, from, to, hitsSnapshot)
		}
		p := c.partition(key)
		// An administrator's model depends on its own reassignments, so they cannot be vetoed.
		if log.Name != name || p == nil || client.IsAdministered(p.Topic) {
			continue
		}
		_, isPlain := c.sim.ledger.PartitionOf(p.Topic, p.TopicID, p.ID)
		d := &replicaDamage{
			broker: b, key: key, log: storage.LogNumber(number), name: name, mayBeCompacted: !isPlain,
			from: max(from, record.Offset(log.LocalStart)), to: min(to, record.Offset(log.End)),
		}
		// Recovery takes a damaged large append that is not declared synced for torn (rule J13).
		if d.from >= d.to || d.to > c.sim.committed[key].end || int64(d.to) > held.SyncedEnd(number, held) ||
			c.hasDamage(func(other *replicaDamage) bool { return other.keeper == b && other.overlaps(d) }) {
			return nil
		}
		if d.keeper = c.findKeeper(d, nil); d.keeper != nil {
			return d
		}
	}
	return nil
}

// findKeeper returns an ISR member other than except that can be the keeper, or nil.
func (c *cluster) findKeeper(d *replicaDamage, except *broker) *broker {
	if p := c.partition(d.key); p != nil {
		for _, id := range p.ISR {
			if b := c.sim.broker(id); b != except && c.mayKeep(b, d, p) {
				return b
			}
		}
	}
	return nil
}

// replaceKeeper makes other brokers the keepers in place of b, and reports whether it could. Damage to
// the metadata log already has several.
func (c *cluster) replaceKeeper(b *broker) bool {
	for _, d := range c.damage {
		if d.keeper != b || d.key == metadataKey {
			continue
		}
		if d.keeper = cmp.Or(c.findKeeper(d, b), b); d.keeper == b {
			return false
		}
	}
	return true
}

// mayKeep reports whether an ISR member has the batches, and nothing that has already begun can
// take them away.
func (c *cluster) mayKeep(b *broker, d *replicaDamage, p *metadata.Partition) bool {
	r, now := b.replicaOn(d.key), c.sim.kernel.Now()
	switch {
	case b == d.broker || !b.isDependable() || r == nil:
	case slices.Contains(p.Removing, b.id) || slices.Contains(p.Adding, b.id) || c.mayBeRemovedUntil[namedReplica{d.name, b.id}] > now:
	case c.hasDamage(func(other *replicaDamage) bool { return other.broker == b && other.overlaps(d) }):
	default:
		return r.Log.LocalStart() <= d.from && d.to <= r.Log.DurableEnd()
	}
	return false
}

// isDependable reports whether the broker is running, and no fault has begun to take its data.
func (b *broker) isDependable() bool {
	faults := &b.diskFaults
	return b.up && b.pausedUntil < b.sim.kernel.Now() &&
		!b.lostAckedData && !faults.corrupted && !faults.lostSyncedData && len(faults.falseSyncs) == 0
}

// hasDamage reports whether any unrepaired damage matches. c may be nil.
func (c *cluster) hasDamage(matches func(*replicaDamage) bool) bool {
	return c != nil && slices.ContainsFunc(c.damage, matches)
}

// isKeeper reports whether the broker may have the last intact copy of a batch.
func (b *broker) isKeeper() bool {
	return b.sim.cluster.hasDamage(func(d *replicaDamage) bool { return d.keeper == b || b.keepsMetadata(d) })
}

// hasDamagedReplica reports whether any replica of the broker has unrepaired damage.
func (b *broker) hasDamagedReplica() bool {
	return b.sim.cluster.hasDamage(func(d *replicaDamage) bool { return d.broker == b })
}

// vetoesReassignment implements client.Hooks.VetoesReassignment.
func (s *simulation) vetoesReassignment(p ledger.Partition, replicas []int32) bool {
	c, name := s.cluster, p.String()
	if c.hasDamage(func(d *replicaDamage) bool { return d.name == name && !slices.Contains(replicas, d.keeper.id) }) ||
		c != nil && c.rewound != nil && c.rewound.damage != nil {
		s.countVeto("reassign")
		return true
	}
	for _, b := range s.brokers {
		if c != nil && !slices.Contains(replicas, b.id) {
			c.mayBeRemovedUntil[namedReplica{name, b.id}] = s.kernel.Now().Add(reassignmentDelay)
		}
	}
	return false
}
