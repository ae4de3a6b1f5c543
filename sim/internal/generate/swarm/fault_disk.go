package swarm

import (
	"time"

	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// diskFaultIntervals holds the mean interval of each disk fault. Zero disables the fault.
type diskFaultIntervals struct {
	errors  time.Duration // failed syncs (D5) and other failed operations (D6)
	full    time.Duration // the disk is out of space (D7)
	rejects time.Duration // the disk is read-only, or file descriptors run out (D7)
	// unreadable blocks, bit rot, misdirected I/O (D8-D10); single broker only; must be detected
	corruption time.Duration
	falseSync  time.Duration // a sync reports success without syncing (D4); multi-broker only
	rollback   time.Duration // the disk reverts to an older state (D13); multi-broker only
}

// genDiskFaultIntervals enables disk errors in some runs, and data loss or corruption in a few.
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
	switch {
	case g.Value("durability") != "replicated":
	case g.Compound:
		r.errors, r.full = pick(2, 2*time.Second, 16*time.Second), pick(2, 2*time.Second, 16*time.Second)
	default:
		r.errors = 0 // a failed sync may lose acknowledged records
	}
	return r
}

// genFlakyDiskIntervals makes every disk fault that preserves synced data frequent, along with
// crashes and power loss. At ordinary rates, a second error rarely interrupts the handling of the
// first.
func (g *generator) genFlakyDiskIntervals(r *faultIntervals, disk *diskFaultIntervals) {
	rnd := g.sequence(rng.StreamFlakyDisk)
	*disk = diskFaultIntervals{}
	// with durability=replicated, a failed sync may lose acknowledged records
	if g.Value("durability") != "replicated" {
		disk.errors = rnd.between(300*time.Millisecond, 4*time.Second)
	}
	if rnd.oneIn(2) {
		disk.full = rnd.between(time.Second, 10*time.Second)
	}
	if rnd.oneIn(2) {
		disk.rejects = rnd.between(time.Second, 10*time.Second)
	}
	r.crash = rnd.between(time.Second, 10*time.Second)
	r.powerLoss = rnd.between(time.Second, 10*time.Second)
}

// randomFaultDuration chooses how long a disk fault lasts.
func randomFaultDuration(rnd *sequence) time.Duration {
	return 20*time.Millisecond<<rnd.below(8) + rnd.upTo(20*time.Millisecond)
}

// corruptionTargets are the file patterns to corrupt. Choosing by pattern gives rare file types a
// fair share.
var corruptionTargets = [...]string{"journal-*.segment", "journal-*.checkpoint", "*.log", "*.index", "*.timeindex", ""}

func (g *generator) genDiskFaults(r diskFaultIntervals) {
	for i := range g.Brokers() {
		id := int32(i + 1)
		repeatFault(g, r.errors, id, g.genDiskError)
		repeatFault(g, r.full, id, func(rnd *sequence, f *nemesis.FullDisk) {
			f.For, f.FreeBytes = randomFaultDuration(rnd), int64(rnd.below(3))<<14
			g.addFault(f)
		})
		repeatFault(g, r.rejects, id, func(rnd *sequence, f *nemesis.ReadOnlyDisk) {
			f.For = randomFaultDuration(rnd)
			if rnd.oneIn(2) {
				g.addFault(&nemesis.NoDescriptors{Header: f.Header, For: f.For})
			} else {
				g.addFault(f)
			}
		})
		if g.Brokers() == 1 {
			how := g.genCorruption
			if g.sequence(rng.StreamRecoverableCorruption).oneIn(2) {
				how = g.genRecoverableCorruption
			}
			repeatFault(g, r.corruption, id, how)
			continue
		}
		repeatFault(g, r.falseSync, id, func(rnd *sequence, f *nemesis.FalseSyncs) {
			f.For, f.OneIn = randomFaultDuration(rnd), 1+rnd.below(4)
			g.addFault(f)
		})
		repeatFault(g, r.rollback, id, func(rnd *sequence, f *nemesis.Rollback) {
			f.Back, f.Down = 1+int(rnd.below(planinfo.MaxDiskSnapshots)), rnd.upTo(planinfo.MaxDowntime)
			g.addFault(f)
		})
	}
}

// genDiskError fails either one sync, or a fraction of all operations for a short time.
func (g *generator) genDiskError(rnd *sequence, f *nemesis.DiskErrors) {
	switch rnd.below(3) {
	case 0:
		g.addFault(&nemesis.FailedSync{Header: f.Header})
	case 1:
		g.addFault(&nemesis.FailedSync{Header: f.Header, Files: corruptionTargets[rnd.below(uint64(len(corruptionTargets)))]})
	default:
		f.For, f.OneIn = randomFaultDuration(rnd), 1<<rnd.below(7)
		g.addFault(f)
	}
}

func (g *generator) genCorruption(rnd *sequence, f *nemesis.CorruptBlock) {
	f.Files = corruptionTargets[rnd.below(uint64(len(corruptionTargets)))]
	switch rnd.below(3) {
	case 0:
		f.Corruption = plan.Unreadable
	case 1:
		f.Corruption = plan.MisdirectedWrite
	default:
		f.Corruption = plan.BitRotKinds()[rnd.below(4)]
	}
	f.Kills, f.Down = rnd.oneIn(2), rnd.upTo(planinfo.MaxDowntime)
	g.addFault(f)
}

// recoverableTargets are the file patterns whose corruption is fully recoverable.
var recoverableTargets = [...]string{"journal-*.checkpoint", "journal-*.checkpoint", "*.index", "*.timeindex"}

// genFrequentRecoverableCorruption generates frequent recoverable corruption, if the profile asks
// for it.
func (g *generator) genFrequentRecoverableCorruption() {
	if !g.profile.recoverableCorruption {
		return
	}
	rnd := g.sequenceAt(rng.StreamRedundantCorruption, 1<<62)
	interval := rnd.between(500*time.Millisecond, 4*time.Second)
	for at := range g.randomTimes(rnd, interval) {
		g.genRecoverableCorruption(rnd, &nemesis.CorruptBlock{Header: on(1, at)})
	}
	g.sortAndNumberFaults()
}

// genRecoverableCorruption corrupts only redundant or rebuildable data. Half of the runs with
// corruption use it exclusively, because any other corruption in the same run would excuse more
// failures.
func (g *generator) genRecoverableCorruption(rnd *sequence, f *nemesis.CorruptBlock) {
	rots := plan.BitRotKinds()
	f.Files, f.Corruption = recoverableTargets[rnd.below(uint64(len(recoverableTargets)))], plan.Unreadable
	if rnd.oneIn(2) {
		f.Corruption = rots[rnd.below(4)]
	}
	f.Kills, f.Down = rnd.oneIn(2), rnd.upTo(planinfo.MaxDowntime)
	if g.sequenceAt(rng.StreamRedundantCorruption, uint64(f.At)).oneIn(2) {
		f.Files, f.Corruption = "", plan.BothCopies
	}
	g.addFault(f)
}

// genLoadFailures makes loading state from disk fail in some runs, mostly those with consumer
// groups.
func (g *generator) genLoadFailures() {
	rnd := g.sequence(rng.StreamLoadFailures)
	grouped := g.hasConsumerGroup()
	if g.profile.reliableDisks || !rnd.oneIn(2) || !grouped && !rnd.oneIn(5) {
		return
	}
	interval := rnd.between(500*time.Millisecond, 4*time.Second)
	for i := range g.Brokers() {
		repeatFault(g, interval, int32(i+1), func(rnd *sequence, f *nemesis.FailedLoad) {
			loads := plan.Loads()
			if f.State = loads[rnd.below(uint64(len(loads)))]; grouped && rnd.oneIn(2) {
				f.State = plan.LoadGroups
			}
			f.For, f.Times, f.FailsOpens = 50*time.Millisecond<<rnd.below(6), 1+rnd.below(3), rnd.oneIn(2)
			g.addFault(f)
		})
	}
}
