package swarm

import (
	"cmp"
	"slices"
	"time"

	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// replicaFileTargets are the patterns of the files to damage, weighted toward segments.
var replicaFileTargets = [...]string{"*.log*", "*.log*", "*.log*", "*.log*", "*index*", ""}

// anyFileTargets are patterns that give the rarer kinds of files their share. "" matches all files.
var anyFileTargets = [...]string{
	"", "", "*.log*", "data/*", "journal-*.segment", "journal-*.segment", "journal-*.checkpoint", "meta.properties",
	"quarantine-*", "data/__cluster_metadata-0/*", "0*.checkpoint",
}

// genReplicaDamage damages the files of nodes in two thirds of the multi-broker runs. The other faults
// keep their IDs, and no workload adapts to the damage.
func (g *generator) genReplicaDamage(noFaults bool) {
	if noFaults || g.Brokers() == 1 || g.profile.reliableDisks || g.profile.fast || g.profile.reference {
		return
	}
	id := g.lastFaultID()
	add := func(f *nemesis.FileDamage) {
		id++
		f.ID = id
		g.addFault(f)
	}
	// Some runs have no frequent damage, whose keepers often make the budget veto the other kind.
	rnd, anyRnd := g.sequence(rng.StreamReplicaDamage), g.sequence(rng.StreamFileDamage)
	isFrequent := rnd.oneIn(2) || g.profile.damagedReplicas
	if isFrequent {
		g.genSegmentDamage(rnd, add)
	}
	if anyRnd.oneIn(3) || isFrequent {
		g.genAnyFileDamage(anyRnd, add)
		slices.SortStableFunc(g.Faults, func(a, b plan.Fault) int { return cmp.Compare(a.At, b.At) })
	}
}

// genSegmentDamage mostly flips bits in the segments of brokers, often enough that several replicas
// are damaged at once.
func (g *generator) genSegmentDamage(rnd *sequence, add func(*nemesis.FileDamage)) {
	interval := rnd.between(2*time.Second, 12*time.Second)
	if g.profile.damagedReplicas {
		interval /= 4
	}
	for i := range g.Brokers() {
		if !g.IsBroker(i + 1) {
			continue
		}
		repeatFault(g, interval, int32(i+1), func(rnd *sequence, f *nemesis.FileDamage) {
			f.Damage, f.Files = plan.FlipBit, replicaFileTargets[rnd.below(uint64(len(replicaFileTargets)))]
			if all := plan.ReplicaDamages(); rnd.oneIn(3) {
				f.Damage, f.Kills = all[rnd.below(uint64(len(all)))], rnd.oneIn(2)
				f.Down = rnd.between(100*time.Millisecond, planinfo.MaxDowntime)
			}
			add(f)
		})
	}
}

// genAnyFileDamage damages any file of any node in any way, half of the time under a running process.
func (g *generator) genAnyFileDamage(rnd *sequence, add func(*nemesis.FileDamage)) {
	interval, all := rnd.between(time.Second, 5*time.Second), plan.ReplicaDamages()
	for at := range g.randomTimes(rnd, interval) {
		f := &nemesis.FileDamage{Header: on(g.anyNode(rnd), at)}
		f.Damage, f.Files = all[rnd.below(uint64(len(all)))], anyFileTargets[rnd.below(uint64(len(anyFileTargets)))]
		if f.Damage == plan.RemoveDirectory {
			f.Files = ""
		}
		if rnd.oneIn(2) {
			f.Kills, f.Down = rnd.oneIn(2), rnd.between(100*time.Millisecond, planinfo.MaxDowntime)
		}
		add(f)
	}
}
