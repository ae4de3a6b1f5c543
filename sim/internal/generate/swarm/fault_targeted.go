package swarm

import (
	"time"

	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// targetedFaultIntervals holds the mean interval of each fault that is timed to a broker event,
// such as a disk operation or the creation of a topic.
type targetedFaultIntervals struct {
	crashAtOperation time.Duration // per broker
	deposeLeader     time.Duration // multi-broker only
	// bit rot (D9) in a recent commit; single broker only, and without other corruption
	corruptLastCommit     time.Duration
	crashAfterCreateTopic time.Duration
}

// genTargetedFaultIntervals chooses the intervals from a separate stream, so that they affect no
// other choice.
func (g *generator) genTargetedFaultIntervals(disk *diskFaultIntervals) (r targetedFaultIntervals) {
	rnd := g.sequence(rng.StreamTargetedFaults)
	pick := func(oneIn uint64, lo, hi time.Duration, possible bool) time.Duration {
		on, interval := rnd.oneIn(oneIn), rnd.between(lo, hi)
		if !on || !possible {
			return 0
		}
		return interval
	}
	alone := g.Brokers() == 1
	r.crashAtOperation = pick(3, time.Second, 16*time.Second, true)
	r.deposeLeader = pick(2, time.Second, 8*time.Second, g.Brokers() > 2)
	r.crashAfterCreateTopic = pick(2, 500*time.Millisecond, 4*time.Second, alone)
	r.corruptLastCommit = pick(5, time.Second, 8*time.Second, alone && g.Value("durability") == "fsync" && !g.profile.reliableDisks)
	if r.corruptLastCommit > 0 {
		disk.corruption = 0
	}
	return r
}

func (g *generator) genTargetedFaults(r targetedFaultIntervals) {
	sights, rots := plan.CrashTargets(), plan.BitRotKinds()
	for i := range g.Brokers() {
		repeatFault(g, r.crashAtOperation, int32(i+1), func(rnd *sequence, f *nemesis.CrashAtOperation) {
			f.Operation = sights[rnd.below(uint64(len(sights)))].Name
			f.SetInstant(rnd.below(nemesis.NumInstants))
			f.Timeout, f.Down, f.CutsPower = targetedCrashTimeout, rnd.upTo(planinfo.MaxDowntime), rnd.oneIn(2)
			g.addFault(f)
		})
	}
	repeatFault(g, r.deposeLeader, 0, func(rnd *sequence, f *nemesis.DeposedLeader) {
		f.For, f.Down, f.CutsPower = 50*time.Millisecond<<rnd.below(7), rnd.upTo(planinfo.MaxDowntime), rnd.oneIn(2)
		if !rnd.oneIn(4) {
			f.CrashMicros = 1 + rnd.below(1000<<rnd.below(9))
		}
		g.addFault(f)
	})
	repeatFault(g, r.corruptLastCommit, 1, func(rnd *sequence, f *nemesis.CorruptCommit) {
		f.Rot, f.Back, f.Down, f.CutsPower = rots[rnd.below(4)], 1+int(rnd.below(2)), rnd.upTo(planinfo.MaxDowntime), rnd.oneIn(2)
		g.addFault(f)
	})
	repeatFault(g, r.crashAfterCreateTopic, 1, func(rnd *sequence, f *nemesis.CrashAfterCreateTopic) {
		f.Delay, f.Down, f.CutsPower = time.Microsecond+rnd.upTo(time.Millisecond<<rnd.below(10)), rnd.upTo(planinfo.MaxDowntime), rnd.oneIn(2)
		g.addFault(f)
	})
}

// targetedCrashTimeout is how long a targeted crash waits for its disk operation.
const targetedCrashTimeout = 5 * time.Second

// genCrashesAtProbes crashes brokers at the given coverage probes, which mark points where a broker
// has decided or written something that others do not know yet.
func (g *generator) genCrashesAtProbes(rnd *sequence, moments []string) {
	interval := rnd.between(500*time.Millisecond, 8*time.Second)
	for at := range g.randomTimes(rnd, interval) {
		f := &nemesis.CrashAtProbe{
			Header: on(0, at), Probe: moments[rnd.below(uint64(len(moments)))],
			Restart: nemesis.Restart{Down: rnd.upTo(planinfo.MaxDowntime), CutsPower: rnd.oneIn(2)},
		}
		if !rnd.oneIn(3) {
			f.Delay = rnd.upTo(100 * time.Microsecond << rnd.below(8))
		}
		g.addFault(f)
	}
	g.sortAndNumberFaults()
}
