package swarm

import (
	"cmp"
	"slices"
	"time"

	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/rng"
	"barnabas/sim/plan"
)

// replicaFileTargets are the patterns of the files to damage, weighted toward segments.
var replicaFileTargets = [...]string{"*.log*", "*.log*", "*.log*", "*.log*", "*index*", ""}

// genReplicaDamage damages the files of replicas in half of the multi-broker runs. The other faults
// keep their IDs, and no workload adapts to the damage.
func (g *generator) genReplicaDamage(noFaults bool) {
	rnd := g.sequence(rng.StreamReplicaDamage)
	if noFaults || g.Brokers() == 1 || g.profile.reliableDisks || g.profile.fast || g.profile.reference {
		return
	}
	if !rnd.oneIn(2) && !g.profile.damagedReplicas {
		return
	}
	var id uint64
	for _, f := range g.Faults {
		id = max(id, f.ID)
	}
	interval := rnd.between(2*time.Second, 12*time.Second)
	if g.profile.damagedReplicas {
		interval /= 4
	}
	for i := range g.Brokers() {
		if !g.Keeps(i + 1) {
			continue
		}
		g.repeatFault(interval, plan.DamageReplica, int32(i+1), func(rnd *sequence, f plan.Fault) {
			id++
			f.ID, f.How, f.Files = id, plan.FlipBit, replicaFileTargets[rnd.below(uint64(len(replicaFileTargets)))]
			if all := plan.ReplicaDamages(); rnd.oneIn(3) {
				f.How, f.Flag = all[rnd.below(uint64(len(all)))], rnd.oneIn(2)
				f.Down = rnd.between(100*time.Millisecond, planinfo.MaxDowntime)
			}
			g.addFault(f)
		})
	}
	slices.SortStableFunc(g.Faults, func(a, b plan.Fault) int { return cmp.Compare(a.At, b.At) })
}
