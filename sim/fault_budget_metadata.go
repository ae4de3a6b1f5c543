package sim

import (
	"slices"

	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/sim/internal/check"
	"barnabas/sim/internal/view"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
)

// The voters may have replaced a damaged range of the metadata log with a snapshot, which only a
// leader serves. So the metadata log and snapshots of one node at a time are damaged, and all other
// voters are its keepers: they must form a majority without it (rule O3).

// budgetMetadataDamage is budgetDamage for the metadata log.
func (c *cluster) budgetMetadataDamage(b *broker, number uint64, log *ledger.Log, from, to record.Offset, hitsSnapshot bool) *check.Damage {
	s := c.sim
	d := &check.Damage{
		Broker: b.Broker, Key: view.MetadataKey, Log: storage.LogNumber(number), Name: view.MetadataLogName,
		From: max(from, record.Offset(log.Start)), To: min(to, record.Offset(log.End)),
	}
	if hitsSnapshot {
		d.Snapshot = b.NewestSnapshot()
	}
	keepers := slices.DeleteFunc(slices.Clone(c.voters()), func(v *broker) bool { return v == b })
	switch {
	case d.From >= d.To && d.Snapshot == nil || d.To > c.Image.End || len(keepers) <= len(c.voters())/2:
	case !c.allVotersCurrent() || s.Plan.Has(plan.Grow, 0) || s.Plan.Has(plan.ChangeVoter, 0):
	case c.sim.checks.Repair.HasDamage(func(other *check.Damage) bool { return other.Key == view.MetadataKey && other.Broker != b.Broker }):
	case slices.ContainsFunc(keepers, func(v *broker) bool { return !v.isDependable() || v.durableMetadataEnd() < d.To }):
	default:
		d.Keeper = keepers[0].Broker
		return d
	}
	return nil
}

// keepsMetadata reports whether the broker is one of the keepers of a damaged metadata log.
func (b *broker) keepsMetadata(d *check.Damage) bool {
	return d.Key == view.MetadataKey && d.Broker != b.Broker && b.sim.cluster.IsVoter(b.ID)
}
