package sim

import (
	"slices"

	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
)

// The voters may have replaced a damaged range of the metadata log with a snapshot, which only a
// leader serves. So the metadata log of one node at a time is damaged, and all other voters are its
// keepers: they must form a majority without it (rule O3).

const metadataLogName = "__cluster_metadata-0"

// budgetMetadataDamage is budgetDamage for the metadata log.
func (c *cluster) budgetMetadataDamage(b *broker, number uint64, log *ledger.Log, from, to record.Offset) *replicaDamage {
	s := c.sim
	d := &replicaDamage{
		broker: b, key: metadataKey, log: storage.LogNumber(number), name: metadataLogName,
		from: max(from, record.Offset(log.Start)), to: min(to, record.Offset(log.End)),
	}
	keepers := slices.DeleteFunc(slices.Clone(c.voters()), func(v *broker) bool { return v == b })
	switch {
	case d.from >= d.to || d.to > c.image.End || len(keepers) <= len(c.voters())/2:
	case !c.allVotersCurrent() || s.plan.Has(plan.Grow, 0) || s.plan.Has(plan.ChangeVoter, 0):
	case c.hasDamage(func(other *replicaDamage) bool { return other.key == metadataKey && other.broker != b }):
	case slices.ContainsFunc(keepers, func(v *broker) bool { return !v.isDependable() || v.durableMetadataEnd() < d.to }):
	default:
		d.keeper = keepers[0]
		return d
	}
	return nil
}

// keepsMetadata reports whether the broker is one of the keepers of a damaged metadata log.
func (b *broker) keepsMetadata(d *replicaDamage) bool {
	return d.key == metadataKey && d.broker != b && b.sim.cluster.isVoter(b)
}
