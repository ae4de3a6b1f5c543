package budget

import (
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/view"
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

// RecordReassignment must be called when a client requests a reassignment that was allowed.
func (u *Budget) RecordReassignment(e Effect) {
	if u.mayBeRemovedUntil == nil {
		u.mayBeRemovedUntil = make(map[namedReplica]task.Instant)
	}
	for _, id := range metadata.Except(u.BrokerIDs(), e.Replicas) {
		u.mayBeRemovedUntil[namedReplica{e.Partition.String(), id}] = u.Now().Add(reassignmentDelay)
	}
}

func (u *Budget) removesKeeper(e Effect) bool {
	return u.HasDamage(func(d *Damage) bool {
		return d.Name == e.Partition.String() && (d.HasUncommitted() || !slices.Contains(e.Replicas, d.Keeper.ID))
	})
}

// lacksKeeper chooses the keepers that the effect needs, and reports whether one is missing.
func (u *Budget) lacksKeeper(e Effect) bool {
	d := e.Damage
	switch {
	case e.has(DamagesDirectory):
		return !u.replaceKeeper(e.Broker)
	case d.Key == view.MetadataKey:
		d.Keeper = u.findMetadataKeeper(d)
	case d.CommittedTo < d.To && !u.commitsOnlyWithCopy(d):
	case u.HasDamage(func(other *Damage) bool { return u.Keeps(d.Broker, other) && other.Overlaps(d) }):
	case d.CommittedTo == d.From: // all other replicas are keepers, though none need have the batches
		d.Keeper = u.Broker(metadata.Except(u.Partition(d.Key).Replicas, []int32{d.Broker.ID})[0])
	default:
		d.Keeper = u.findKeeper(d, nil)
	}
	return d.Keeper == nil
}

// commitsOnlyWithCopy reports whether the damaged batches can be committed only once another replica
// has them intact.
func (u *Budget) commitsOnlyWithCopy(d *Damage) bool {
	p := u.Partition(d.Key)
	mayLose := func(b *view.Broker) bool {
		return !b.HasAllData() || len(b.FalseSyncs) > 0 || u.mayBeRemovedUntil[namedReplica{d.Name, b.ID}] > u.Now()
	}
	isStable := !p.IsMoving() && !u.anyOf(p.Replicas, mayLose) && d.GrowsInStart == 0
	return isStable && u.minISR(p) > 1 && !u.HasDamage(d.Overlaps)
}

// findKeeper returns an ISR member other than except that can be the keeper, or nil.
func (u *Budget) findKeeper(d *Damage, except *view.Broker) *view.Broker {
	if p := u.Partition(d.Key); p != nil {
		for _, id := range p.ISR {
			if b := u.Broker(id); b != except && u.mayKeep(b, d, p) {
				return b
			}
		}
	}
	return nil
}

// replaceKeeper makes other brokers the keepers in place of b, and reports whether it could. Damage to
// the metadata log already has several.
func (u *Budget) replaceKeeper(b *view.Broker) bool {
	for _, d := range u.Damages {
		if !u.Keeps(b, d) || d.Key == view.MetadataKey {
			continue
		}
		other := u.findKeeper(d, b)
		if other == nil || d.HasUncommitted() {
			return false
		}
		d.Keeper = other
	}
	return true
}

// mayKeep reports whether an ISR member has the batches, and nothing that has already begun can
// take them away.
func (u *Budget) mayKeep(b *view.Broker, d *Damage, p *metadata.Partition) bool {
	r := b.Replica(d.Key)
	switch {
	case b == d.Broker || !u.isDependable(b) || r == nil:
	case slices.Contains(p.Removing, b.ID), slices.Contains(p.Adding, b.ID):
	case u.mayBeRemovedUntil[namedReplica{d.Name, b.ID}] > u.Now():
	case u.HasDamage(func(other *Damage) bool { return other.Broker == b && other.Overlaps(d) }):
	default:
		return r.Log.LocalStart() <= d.From && d.CommittedTo <= r.Log.DurableEnd()
	}
	return false
}

// findMetadataKeeper returns one of the keepers of a damaged metadata log, or nil. The voters may have
// replaced the range with a snapshot, which only a leader serves. So the metadata of one node at a time
// is damaged, and all other voters are its keepers: they must form a majority without it.
func (u *Budget) findMetadataKeeper(d *Damage) *view.Broker {
	keepers := slices.DeleteFunc(u.Voters(), func(v *view.Broker) bool { return v == d.Broker })
	mayLack := func(v *view.Broker) bool { return !u.isDependable(v) || u.DurableEnd(v, view.MetadataKey) < d.To }
	switch {
	case d.To > u.Image.End, len(keepers) <= len(u.Voters())/2, !u.hasFixedVoters(), slices.ContainsFunc(keepers, mayLack):
	case u.HasDamage(func(other *Damage) bool { return other.Key == view.MetadataKey && other.Broker != d.Broker }):
	default:
		return keepers[0]
	}
	return nil
}
