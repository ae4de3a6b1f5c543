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
	"barnabas/sim/internal/check"
	"barnabas/sim/internal/view"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
)

// Damage to a replica's batches needs a keeper: another replica that has them intact (rule O3).
// Until the damage is repaired, no fault damages those batches on the keeper or makes its disk lose
// data, and no client reassigns the partition away from it. The keeper may still crash, lag and
// leave the ISR, and be damaged at other offsets.

// reassignmentDelay bounds how long a reassignment request can be on its way to the controller.
const reassignmentDelay = 20 * time.Second

// namedReplica identifies a replica by its partition's name and its broker.
type namedReplica struct {
	partition string
	broker    int32
}

// budgetFileDamage reports whether the budget allows the damage to a file in the named directory. It
// also returns the batches and snapshots that would be destroyed, or nil if the node needs none of them.
func (c *cluster) budgetFileDamage(b *broker, dir string, target fileDamage) (_ *check.Damage, isAllowed bool) {
	from, to, hasBatches := b.affectedOffsets(target)
	hitsSnapshot := dir == view.MetadataLogName && (target.how == plan.RemoveDirectory || view.IsCheckpoint(target.file))
	if !hasBatches && !hitsSnapshot || strings.HasSuffix(dir, "-stray") || strings.HasSuffix(dir, "-delete") {
		return nil, true
	}
	d := c.budgetDamage(b, dir, from, to, hitsSnapshot)
	if d != nil && b.node.Alive() && to == math.MaxInt64 && (target.how == plan.RemoveFile || target.how == plan.RemoveDirectory) {
		d.GrowsInStart = b.Starts
	}
	return d, d != nil
}

// budgetDamage returns the damage to the offsets of the named log, with its keeper, or nil if the
// budget does not allow it. Only committed batches are certain to have a second copy.
func (c *cluster) budgetDamage(b *broker, name string, from, to record.Offset, hitsSnapshot bool) *check.Damage {
	held := b.sim.checks.Recovery.ReadDisk(b.Broker, false)
	for number, log := range held.Logs { // at most one matches
		key := view.LogKey{Topic: log.Topic, Partition: log.Partition}
		if key == view.MetadataKey && name == view.MetadataLogName {
			return c.budgetMetadataDamage(b, number, log, from, to, hitsSnapshot)
		}
		p := c.Partition(key)
		// An administrator's model depends on its own reassignments, so they cannot be vetoed.
		if log.Name != name || p == nil || client.IsAdministered(p.Topic) {
			continue
		}
		_, isPlain := c.sim.ledger.PartitionOf(p.Topic, p.TopicID, p.ID)
		d := &check.Damage{
			Broker: b.Broker, Key: key, Log: storage.LogNumber(number), Name: name, MayBeCompacted: !isPlain,
			From: max(from, record.Offset(log.LocalStart)), To: min(to, record.Offset(log.End)),
		}
		// Recovery takes a damaged large append that is not declared synced for torn (rule J13).
		if d.From >= d.To || d.To > c.sim.checks.Replicas.Committed(key) || int64(d.To) > held.SyncedEnd(number, held) ||
			c.sim.checks.Repair.HasDamage(func(other *check.Damage) bool { return other.Keeper == b.Broker && other.Overlaps(d) }) {
			return nil
		}
		if d.Keeper = c.findKeeper(d, nil); d.Keeper != nil {
			return d
		}
	}
	return nil
}

// findKeeper returns an ISR member other than except that can be the keeper, or nil.
func (c *cluster) findKeeper(d *check.Damage, except *broker) *view.Broker {
	if p := c.Partition(d.Key); p != nil {
		for _, id := range p.ISR {
			if b := c.sim.broker(id); b != except && c.mayKeep(b, d, p) {
				return b.Broker
			}
		}
	}
	return nil
}

// replaceKeeper makes other brokers the keepers in place of b, and reports whether it could. Damage to
// the metadata log already has several.
func (c *cluster) replaceKeeper(b *broker) bool {
	for _, d := range c.sim.checks.Repair.Damages() {
		if d.Keeper != b.Broker || d.Key == view.MetadataKey {
			continue
		}
		if d.Keeper = cmp.Or(c.findKeeper(d, b), b.Broker); d.Keeper == b.Broker {
			return false
		}
	}
	return true
}

// mayKeep reports whether an ISR member has the batches, and nothing that has already begun can
// take them away.
func (c *cluster) mayKeep(b *broker, d *check.Damage, p *metadata.Partition) bool {
	r, now := b.Replica(d.Key), c.sim.kernel.Now()
	switch {
	case b.Broker == d.Broker || !b.isDependable() || r == nil:
	case slices.Contains(p.Removing, b.ID) || slices.Contains(p.Adding, b.ID) || c.mayBeRemovedUntil[namedReplica{d.Name, b.ID}] > now:
	case c.sim.checks.Repair.HasDamage(func(other *check.Damage) bool { return other.Broker == b.Broker && other.Overlaps(d) }):
	default:
		return r.Log.LocalStart() <= d.From && d.To <= r.Log.DurableEnd()
	}
	return false
}

// isDependable reports whether the broker is running, and no fault has begun to take its data.
func (b *broker) isDependable() bool {
	return b.Up && b.pausedUntil < b.sim.kernel.Now() && b.HasAllData() && len(b.diskFaults.falseSyncs) == 0
}

// isKeeper reports whether the broker may have the last intact copy of a batch.
func (b *broker) isKeeper() bool {
	return b.sim.checks.Repair.HasDamage(func(d *check.Damage) bool { return d.Keeper == b.Broker || b.keepsMetadata(d) })
}

// hasDamagedReplica reports whether any replica of the broker has unrepaired damage.
func (b *broker) hasDamagedReplica() bool {
	return b.sim.checks.Repair.HasDamage(func(d *check.Damage) bool { return d.Broker == b.Broker })
}

// vetoesReassignment implements client.Hooks.VetoesReassignment.
func (s *simulation) vetoesReassignment(p ledger.Partition, replicas []int32) bool {
	c, name := s.cluster, p.String()
	if s.checks.Repair.HasDamage(func(d *check.Damage) bool { return d.Name == name && !slices.Contains(replicas, d.Keeper.ID) }) ||
		s.Rewound != nil && s.Rewound.Damage != nil || len(replicas) == 1 && s.Plan.Has(plan.Mistake, 0) {
		s.countVeto("reassign")
		return true
	}
	for _, b := range s.brokers {
		if c != nil && !slices.Contains(replicas, b.ID) {
			c.mayBeRemovedUntil[namedReplica{name, b.ID}] = s.kernel.Now().Add(reassignmentDelay)
		}
	}
	return false
}
