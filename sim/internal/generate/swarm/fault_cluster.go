package swarm

import (
	"slices"
	"time"

	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// genClusterFaults generates the faults of a multi-broker run: crashes, pauses, network partitions
// and disk faults.
func (g *generator) genClusterFaults() {
	rnd := g.sequence(rng.StreamClusterFaults)
	pick := func(lo, hi time.Duration) time.Duration {
		interval := rnd.between(lo, hi)
		if rnd.oneIn(3) {
			return 0
		}
		return interval
	}
	r := faultIntervals{
		crash: pick(6*time.Second, 40*time.Second), powerLoss: pick(4*time.Second, 30*time.Second),
		pause: pick(6*time.Second, 40*time.Second), slowDisk: pick(6*time.Second, 40*time.Second),
		stop: pick(10*time.Second, 60*time.Second), clockJump: pick(10*time.Second, 60*time.Second),
		leaderChange: pick(time.Second, 20*time.Second),
	}
	disk := g.genDiskFaultIntervals()
	if g.profile.flakyDisks {
		g.genFlakyDiskIntervals(&r, &disk)
	}
	g.genProcessFaults(r)
	g.genNetworkFaults()
	interval := pick(2*time.Second, 12*time.Second)
	if g.profile.frequentPartitions {
		interval = rnd.between(2*time.Second, 6*time.Second)
	}
	if interval > 0 {
		hows := []string{plan.FromAll, plan.FromAll, plan.FromBrokers, plan.FromOne, plan.FromOne, plan.FromController, plan.FromController, plan.FromClients}
		for i := range g.Brokers() {
			repeatFault(g, interval*time.Duration(g.Brokers()), int32(i+1), func(rnd *sequence, f *nemesis.Partition) {
				f.Peers, f.For = hows[rnd.below(uint64(len(hows)))], 100*time.Millisecond<<rnd.below(8)+rnd.upTo(100*time.Millisecond)
				if rnd.oneIn(3) {
					f.Directions = machine.OnlyOut + machine.Directions(rnd.below(2))
				}
				g.addFault(f)
			})
		}
	}
	repeatFault(g, pick(3*time.Second, 20*time.Second), 0, func(rnd *sequence, f *nemesis.DeposedLeader) {
		f.For, f.Down, f.CutsPower = rnd.between(time.Second, 8*time.Second), rnd.upTo(planinfo.MaxDowntime), rnd.oneIn(2)
		if !rnd.oneIn(3) {
			f.CrashMicros = 1 + rnd.below(1000<<rnd.below(9))
		}
		g.addFault(f)
	})
	g.genRestartsAndReplacements()
	g.genRestoresAndClones()
	g.genGrowthAndVoterChanges()
	g.genClusterDiskFaults(disk)
	g.genReaddressing()
	g.genStaleNames()
	g.genHungDisks()
	g.genDisconnects()
	g.genFaultsAtStates()
	g.genInterruptedElections()
	g.sortAndNumberFaults()
}

// genClusterDiskFaults generates disk errors, false syncs, rollbacks and crashes at disk
// operations. It omits the corruption that single-broker runs must detect.
func (g *generator) genClusterDiskFaults(disk diskFaultIntervals) {
	replicated := g.Value("durability") == "replicated" // no process may crash while another broker has lost power
	switch {
	case replicated && g.Compound:
		disk.falseSync, disk.rollback = 0, 0 // the fault budget would veto them
	case replicated || g.profile.reliableDisks:
		disk = diskFaultIntervals{}
	}
	aimed := g.genTargetedFaultIntervals(&disk)
	// clusters have their own variants of these, or none
	aimed.deposeLeader, aimed.corruptLastCommit, aimed.crashAfterCreateTopic = 0, 0, 0
	if replicated {
		aimed.crashAtOperation = 0
	}
	g.genDiskFaults(disk)
	g.genTargetedFaults(aimed)
	g.genLoadFailures()
}

// genRestartsAndReplacements generates rolling restarts, corrupt commits, zombies and machine
// replacements.
func (g *generator) genRestartsAndReplacements() {
	rnd := g.sequence(rng.StreamReplacements)
	interval, replaces := rnd.between(10*time.Second, 40*time.Second), rnd.between(5*time.Second, 40*time.Second)
	if rnd.oneIn(4) {
		repeatFault(g, interval, 0, func(rnd *sequence, f *nemesis.RollingRestart) {
			f.Down, f.CutsPower = rnd.upTo(planinfo.MaxDowntime), rnd.oneIn(2)
			g.addFault(f)
		})
	}
	if rnd.oneIn(5) {
		for i := range g.Brokers() {
			repeatFault(g, replaces*time.Duration(g.Brokers()), int32(i+1), func(rnd *sequence, f *nemesis.CorruptCommit) {
				f.Rot, f.Back, f.Down = plan.BitRotKinds()[rnd.below(4)], 1+int(rnd.below(4)), rnd.upTo(planinfo.MaxDowntime)
				g.addFault(f)
			})
		}
	}
	g.genZombies(replaces)
	if rnd.oneIn(2) {
		return
	}
	for i := range g.Brokers() {
		repeatFault(g, replaces*time.Duration(g.Brokers()), int32(i+1), func(rnd *sequence, f *nemesis.DiskLoss) {
			f.Down, f.MayBeInSync = rnd.upTo(planinfo.MaxDowntime), !rnd.oneIn(4)
			g.addFault(f)
		})
	}
}

// genGrowthAndVoterChanges makes some clusters begin as a single broker, and changes the voters in
// some runs.
func (g *generator) genGrowthAndVoterChanges() {
	rnd := g.sequence(rng.StreamClusterGrowth)
	if rnd.oneIn(6) && !g.Apart && !g.profile.strictMinISR {
		g.addFault(&nemesis.Growth{
			Header:  on(0, rnd.upTo(g.Virtual/3)),
			Restart: nemesis.Restart{Down: rnd.upTo(planinfo.MaxDowntime), CutsPower: rnd.oneIn(2)},
		})
	}
	rnd = g.sequence(rng.StreamVoterChanges)
	interval := rnd.between(time.Second, 10*time.Second)
	if !rnd.oneIn(4) {
		return
	}
	for i := range g.Brokers() {
		if g.IsVoter(i + 1) {
			repeatFault(g, interval*time.Duration(g.Brokers()), int32(i+1), func(rnd *sequence, f *nemesis.VoterChange) {
				if f.Change = plan.AddVoter; rnd.oneIn(2) {
					f.Change = plan.RemoveVoter
				}
				if rnd.oneIn(4) {
					g.genVoterChangeTruncation(rnd, f.At)
				}
				g.addFault(f)
			})
		}
	}
}

// genZombies generates processes that are paused, replaced and then resumed.
func (g *generator) genZombies(interval time.Duration) {
	rnd := g.sequence(rng.StreamZombies)
	if !rnd.oneIn(4) {
		return
	}
	for i := range g.Brokers() {
		repeatFault(g, interval*time.Duration(g.Brokers()), int32(i+1), func(rnd *sequence, f *nemesis.Zombie) {
			f.Down, f.WakeAfter = rnd.upTo(planinfo.MaxDowntime), rnd.upTo(time.Second<<rnd.below(4))
			g.addFault(f)
		})
	}
}

// genRestoresAndClones generates the faults in which a directory is restored, remounted or cloned.
func (g *generator) genRestoresAndClones() {
	rnd := g.sequenceAt(rng.StreamReplacements, 1<<40)
	interval := rnd.between(15*time.Second, 40*time.Second) * time.Duration(g.Brokers())
	remounts := g.Value("durability") == "replicated" && rnd.oneIn(2)
	randomRewind := func(rnd *sequence) nemesis.Rewind {
		return nemesis.Rewind{Down: rnd.upTo(planinfo.MaxDowntime), Later: rnd.upTo(100 * time.Millisecond), KillsControllers: rnd.oneIn(2)}
	}
	rewinds := rnd.oneIn(3) && !g.profile.reliableDisks && !g.profile.fast
	for i := range g.Brokers() {
		switch {
		case !rewinds || !g.IsBroker(i+1):
		case remounts:
			repeatFault(g, interval, int32(i+1), func(rnd *sequence, f *nemesis.Remount) {
				f.Rewind = randomRewind(rnd)
				g.addFault(f)
			})
		default:
			repeatFault(g, interval, int32(i+1), func(rnd *sequence, f *nemesis.Restore) {
				f.Rewind, f.Back = randomRewind(rnd), 1+int(rnd.below(planinfo.MaxDiskSnapshots))
				g.addFault(f)
			})
		}
		if !g.IsVoter(i+1) && planinfo.IsReliable(&g.Network) && !g.profile.fast {
			// Few runs qualify, and any other fault vetoes or ends a clone, so these runs plan many.
			repeatFault(g, interval/8, int32(i+1), func(rnd *sequence, f *nemesis.Clone) {
				f.For = rnd.between(time.Second, 5*time.Second)
				g.addFault(f)
			})
		}
	}
}

// genLongOutage keeps one broker down for a long time, in some multi-broker runs.
func (g *generator) genLongOutage(noFaults bool) {
	rnd := g.sequence(rng.StreamLongOutage)
	if noFaults || g.Brokers() == 1 || g.profile.fast || !rnd.oneIn(3) || g.Virtual < 30*time.Second {
		return
	}
	at := rnd.upTo(g.Virtual / 4)
	away := &nemesis.Crash{Header: on(g.anyNode(rnd), at), Down: 25*time.Second + rnd.upTo(g.Virtual/4)}
	g.Faults = slices.DeleteFunc(g.Faults, func(f plan.Fault) bool { return f.At > at && f.At < at+away.Down && !nemesis.Is[*nemesis.ClockJump](f) })
	g.addFault(away)
	g.sortAndNumberFaults()
}

// genHungDisks makes disks hang for longer than a session, in some runs. Each hang ends
// within the fault phase, because healing cannot recall the operations that it has delayed.
func (g *generator) genHungDisks() {
	rnd := g.sequence(rng.StreamHungDisks)
	if !rnd.oneIn(5) {
		return
	}
	for at := rnd.upTo(g.Virtual / 2); at < g.Virtual; at += rnd.between(5*time.Second, time.Minute) {
		duration := min(rnd.between(2*time.Second, 15*time.Second), g.Virtual-at)
		g.addFault(&nemesis.HungDisk{Header: on(g.anyNode(rnd), at), For: duration})
	}
}
