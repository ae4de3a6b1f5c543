package swarm

import (
	"time"

	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/rng"
	"barnabas/sim/plan"
)

// diskFaultIntervals is rates for the faults of disks.
type diskFaultIntervals struct {
	errors     time.Duration // D5, D6
	full       time.Duration // D7, no room
	rejects    time.Duration // D7, read-only or without descriptors
	corruption time.Duration // D8, D9, D10, with one broker: damage must be detected
	falseSync  time.Duration // D4, with several
	rollback   time.Duration // D13, with several
}

// genDiskFaultIntervals gives disks errors in some worlds, and in a few makes them lose or spoil what they held.
func (g *generator) genDiskFaultIntervals() diskFaultIntervals {
	rnd := g.sequence(rng.StreamDiskFaults)
	pick := func(oneIn uint64, lo, hi time.Duration) time.Duration {
		on, interval := rnd.oneIn(oneIn), rnd.between(lo, hi)
		if !on {
			return 0
		}
		return interval
	}
	r := diskFaultIntervals{
		errors:     pick(5, 2*time.Second, 30*time.Second),
		full:       pick(5, 2*time.Second, 30*time.Second),
		rejects:    pick(8, 5*time.Second, 30*time.Second),
		falseSync:  pick(3, 2*time.Second, 30*time.Second),
		rollback:   pick(6, 5*time.Second, 30*time.Second),
		corruption: pick(6, time.Second, 16*time.Second),
	}
	if g.Value("durability") == "replicated" {
		r.errors = 0 // a sync that fails may take what that setting had acknowledged
	}
	return r
}

// genFlakyDiskIntervals has all that may go wrong with a disk which keeps its word go wrong often, and the power and the process with it: what is
// done about one error is seldom met by the next one elsewhere.
func (g *generator) genFlakyDiskIntervals(r *faultIntervals, disk *diskFaultIntervals) {
	rnd := g.sequence(rng.StreamFlakyDisk)
	*disk = diskFaultIntervals{}
	if g.Value("durability") != "replicated" { // a sync that fails may take what that setting had acknowledged
		disk.errors = rnd.between(300*time.Millisecond, 4*time.Second)
	}
	if rnd.oneIn(2) {
		disk.full = rnd.between(time.Second, 10*time.Second)
	}
	if rnd.oneIn(2) {
		disk.rejects = rnd.between(time.Second, 10*time.Second)
	}
	r.crash = rnd.between(time.Second, 10*time.Second)
	if g.Brokers() > 1 || g.Value("durability") != "replicated" {
		r.powerLoss = rnd.between(time.Second, 10*time.Second)
	}
}

// randomFaultDuration draws how long a condition lasts.
func randomFaultDuration(rnd *sequence) time.Duration {
	return 20*time.Millisecond<<rnd.below(8) + rnd.upTo(20*time.Millisecond)
}

// corruptionTargets are the files that damage is aimed at, by kind, so that rare kinds get their share.
var corruptionTargets = [...]string{"journal-*.segment", "journal-*.checkpoint", "*.log", "*.index", "*.timeindex", ""}

func (g *generator) genDiskFaults(r diskFaultIntervals) {
	for i := range g.Brokers() {
		id := int32(i + 1)
		g.repeatFault(r.errors, plan.Fail, id, g.genDiskError)
		g.repeatFault(r.full, plan.Full, id, func(rnd *sequence, f plan.Fault) {
			f.For, f.Number = randomFaultDuration(rnd), rnd.below(3)<<14
			g.addFault(f)
		})
		g.repeatFault(r.rejects, plan.ReadOnly, id, func(rnd *sequence, f plan.Fault) {
			if f.For = randomFaultDuration(rnd); rnd.oneIn(2) {
				f.Kind = plan.NoDescriptors
			}
			g.addFault(f)
		})
		if g.Brokers() == 1 {
			how := g.genCorruption
			if g.sequence(rng.StreamRecoverableCorruption).oneIn(2) {
				how = g.genRecoverableCorruption
			}
			g.repeatFault(r.corruption, plan.Damage, id, how)
			continue
		}
		g.repeatFault(r.falseSync, plan.Lie, id, func(rnd *sequence, f plan.Fault) {
			f.For, f.Number = randomFaultDuration(rnd), 1+rnd.below(4)
			g.addFault(f)
		})
		g.repeatFault(r.rollback, plan.Rollback, id, func(rnd *sequence, f plan.Fault) {
			f.Number, f.Down = 1+rnd.below(planinfo.MaxDiskSnapshots), rnd.upTo(planinfo.MaxDowntime)
			g.addFault(f)
		})
	}
}

// genDiskError lets one sync, or for a moment some operations, fail.
func (g *generator) genDiskError(rnd *sequence, f plan.Fault) {
	switch rnd.below(3) {
	case 0:
		f.Kind = plan.FailSync
	case 1:
		f.Kind, f.Files = plan.FailSync, corruptionTargets[rnd.below(uint64(len(corruptionTargets)))]
	default:
		f.For, f.Number = randomFaultDuration(rnd), 1<<rnd.below(7)
	}
	g.addFault(f)
}

func (g *generator) genCorruption(rnd *sequence, f plan.Fault) {
	f.Files = corruptionTargets[rnd.below(uint64(len(corruptionTargets)))]
	switch rnd.below(3) {
	case 0:
		f.How = plan.Unreadable
	case 1:
		f.How = plan.Astray
	default:
		f.How = plan.Rots()[rnd.below(4)]
	}
	f.Flag, f.Down = rnd.oneIn(2), rnd.upTo(planinfo.MaxDowntime)
	g.addFault(f)
}

// recoverableTargets are the files whose damage takes nothing.
var recoverableTargets = [...]string{"journal-*.checkpoint", "journal-*.checkpoint", "*.index", "*.timeindex"}

// genFrequentRecoverableCorruption has such damage happen often, in worlds that are for that.
func (g *generator) genFrequentRecoverableCorruption() {
	if !g.profile.recoverableCorruption {
		return
	}
	rnd := g.sequenceAt(rng.StreamRedundantCorruption, 1<<62)
	interval := rnd.between(500*time.Millisecond, 4*time.Second)
	for at := rnd.upTo(2 * interval); at < g.Virtual; at += time.Microsecond + rnd.upTo(2*interval) {
		g.genRecoverableCorruption(rnd, plan.Fault{At: at, Kind: plan.Damage, Broker: 1})
	}
	g.sortAndNumberFaults()
}

// genRecoverableCorruption has half of the worlds with damage harm only what is there twice, or can be made anew: with other damage in the same
// world more would be excused.
func (g *generator) genRecoverableCorruption(rnd *sequence, f plan.Fault) {
	rots := plan.Rots()
	f.Files, f.How = recoverableTargets[rnd.below(uint64(len(recoverableTargets)))], plan.Unreadable
	if rnd.oneIn(2) {
		f.How = rots[rnd.below(4)]
	}
	f.Flag, f.Down = rnd.oneIn(2), rnd.upTo(planinfo.MaxDowntime)
	if g.sequenceAt(rng.StreamRedundantCorruption, uint64(f.At)).oneIn(2) {
		f.Files, f.How = "", plan.Twice
	}
	g.addFault(f)
}

// genLoadFailures has that happen in some worlds, mostly where there are groups.
func (g *generator) genLoadFailures() {
	rnd := g.sequence(rng.StreamLoadFailures)
	grouped := g.hasConsumerGroup()
	if g.profile.reliableDisks || !rnd.oneIn(2) || !grouped && !rnd.oneIn(5) {
		return
	}
	interval := rnd.between(500*time.Millisecond, 4*time.Second)
	for i := range g.Brokers() {
		g.repeatFault(interval, plan.FailLoad, int32(i+1), func(rnd *sequence, f plan.Fault) {
			loads := plan.Loads()
			if f.How = loads[rnd.below(uint64(len(loads)))]; grouped && rnd.oneIn(2) {
				f.How = plan.LoadGroups
			}
			f.For, f.Number, f.Flag = 50*time.Millisecond<<rnd.below(6), 1+rnd.below(3), rnd.oneIn(2)
			g.addFault(f)
		})
	}
}
