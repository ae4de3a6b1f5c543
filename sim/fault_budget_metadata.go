package sim

import (
	"bytes"
	"slices"

	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
)

// The voters may have replaced a damaged range of the metadata log with a snapshot, which only a
// leader serves. So the metadata log and snapshots of one node at a time are damaged, and all other
// voters are its keepers: they must form a majority without it (rule O3).

const metadataLogName = "__cluster_metadata-0"

// budgetMetadataDamage is budgetDamage for the metadata log.
func (c *cluster) budgetMetadataDamage(b *broker, number uint64, log *ledger.Log, from, to record.Offset, hitsSnapshot bool) *replicaDamage {
	s := c.sim
	d := &replicaDamage{
		broker: b, key: metadataKey, log: storage.LogNumber(number), name: metadataLogName,
		from: max(from, record.Offset(log.Start)), to: min(to, record.Offset(log.End)),
	}
	if hitsSnapshot {
		d.snapshot = b.newestSnapshot()
	}
	keepers := slices.DeleteFunc(slices.Clone(c.voters()), func(v *broker) bool { return v == b })
	switch {
	case d.from >= d.to && d.snapshot == nil || d.to > c.image.End || len(keepers) <= len(c.voters())/2:
	case !c.allVotersCurrent() || s.plan.Has(plan.Grow, 0) || s.plan.Has(plan.ChangeVoter, 0):
	case c.hasDamage(func(other *replicaDamage) bool { return other.key == metadataKey && other.broker != b }):
	case slices.ContainsFunc(keepers, func(v *broker) bool { return !v.isDependable() || v.durableMetadataEnd() < d.to }):
	default:
		d.keeper = keepers[0]
		return d
	}
	return nil
}

// snapshotFile is a metadata snapshot on a disk.
type snapshotFile struct {
	path    string
	content []byte
}

// newestSnapshot returns the node's newest durable metadata snapshot, or nil.
func (b *broker) newestSnapshot() *snapshotFile {
	for _, file := range slices.Backward(b.disk.DurableFiles()) {
		if kindOfFile(file) == "snapshot" {
			content, _ := b.disk.DurableBytes(file)
			return &snapshotFile{file, content}
		}
	}
	return nil
}

// hasSnapshot reports whether the node has the snapshot unchanged, or a newer one.
func (b *broker) hasSnapshot(s *snapshotFile) bool {
	newest := b.newestSnapshot()
	return newest != nil && (newest.path > s.path || newest.path == s.path && bytes.Equal(newest.content, s.content))
}

// keepsMetadata reports whether the broker is one of the keepers of a damaged metadata log.
func (b *broker) keepsMetadata(d *replicaDamage) bool {
	return d.key == metadataKey && d.broker != b && b.sim.cluster.isVoter(b)
}
