package swarm

import (
	"cmp"
	"slices"
	"time"

	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/rng"
	"barnabas/sim/plan"
)

// faultIntervals says which faults happen, and how often on average. Zero: never.
type faultIntervals struct {
	crash        time.Duration // P1, of each broker
	powerLoss    time.Duration // P2, of some brokers at once
	pause        time.Duration // P3, of each broker
	slowDisk     time.Duration // D1, of each disk
	leaderChange time.Duration // the controller moves a leader without need
	stop         time.Duration // P5, of each broker
	clockJump    time.Duration // T1, of each broker
}

// genSingleBrokerFaults turns each kind of fault on or off for a single broker, draws how bad it is, and then the faults themselves.
func (g *generator) genSingleBrokerFaults() {
	rnd := g.sequence(rng.StreamFaultRates)
	pick := func(lo, hi time.Duration) time.Duration {
		if rnd.oneIn(2) {
			return 0
		}
		return rnd.between(lo, hi)
	}
	r := faultIntervals{
		crash: pick(3*time.Second, 30*time.Second), powerLoss: pick(1500*time.Millisecond, 24*time.Second),
		pause: pick(4*time.Second, 40*time.Second), slowDisk: pick(5*time.Second, 40*time.Second),
	}
	if g.Value("durability") == "replicated" {
		r.powerLoss = 0 // with no other replica, that setting promises nothing about power
	}
	g.genStopAndClockIntervals(&r)
	g.genNetworkFaults()
	disk := g.genDiskFaultIntervals()
	if g.profile.reliableDisks {
		disk = diskFaultIntervals{}
	}
	if g.profile.flakyDisks {
		g.genFlakyDiskIntervals(&r, &disk)
	}
	aimed := g.genTargetedFaultIntervals(&disk)
	if g.focus != noFocus { // what is aimed at needs disks that keep what they say they have
		disk.corruption, disk.falseSync, disk.rollback, aimed.corruptLastCommit = 0, 0, 0, 0
	}
	g.genProcessFaults(r)
	g.genDiskFaults(disk)
	g.genTargetedFaults(aimed)
	g.genLoadFailures()
	g.genClientPartitions()
	g.sortAndNumberFaults()
}

// sortAndNumberFaults puts the faults in the order of time, and numbers them.
func (g *generator) sortAndNumberFaults() {
	slices.SortStableFunc(g.Faults, func(a, b plan.Fault) int { return cmp.Compare(a.At, b.At) })
	for i := range g.Faults {
		g.Faults[i].ID = uint64(i) + 1
	}
}

// genStopAndClockIntervals draws the kinds that came later, in a stream of their own, so that they changed no other draw.
func (g *generator) genStopAndClockIntervals(r *faultIntervals) {
	rnd := g.sequence(rng.StreamStopAndClockFaults)
	if rnd.oneIn(3) {
		r.stop = rnd.between(5*time.Second, 40*time.Second)
	}
	if rnd.oneIn(3) {
		r.clockJump = rnd.between(2*time.Second, 30*time.Second)
	}
}

// repeatFault has a fault happen again and again, at drawn times, until the end. Each kind and broker has its own keys.
func (g *generator) repeatFault(interval time.Duration, kind plan.Kind, broker int32, draw func(rnd *sequence, f plan.Fault)) {
	if interval == 0 {
		return
	}
	rnd := g.sequenceAt(rng.StreamFaultTimes, uint64(kind)<<48|uint64(broker)<<32)
	for at := rnd.upTo(2 * interval); at < g.Virtual; at += time.Microsecond + rnd.upTo(2*interval) {
		draw(rnd, plan.Fault{At: at, Kind: kind, Broker: broker})
	}
}

func (g *generator) addFault(f plan.Fault) { g.Faults = append(g.Faults, f) }

func (g *generator) genProcessFaults(r faultIntervals) {
	for i := range g.Brokers() {
		id := int32(i + 1)
		g.repeatFault(r.crash, plan.Crash, id, func(rnd *sequence, f plan.Fault) {
			f.Down = rnd.upTo(planinfo.MaxDowntime)
			g.addFault(f)
		})
		g.repeatFault(r.pause, plan.Pause, id, func(rnd *sequence, f plan.Fault) {
			f.For = 10*time.Millisecond<<rnd.below(9) + rnd.upTo(10*time.Millisecond)
			g.addFault(f)
		})
		g.repeatFault(r.slowDisk, plan.Limp, id, func(rnd *sequence, f plan.Fault) {
			f.For, f.Number = 50*time.Millisecond+rnd.upTo(3*time.Second), 10<<rnd.below(6)
			g.addFault(f)
		})
		g.repeatFault(r.stop, plan.Stop, id, func(rnd *sequence, f plan.Fault) {
			f.Down, f.Flag = rnd.upTo(planinfo.MaxDowntime), rnd.oneIn(2)
			g.addFault(f)
		})
		g.repeatFault(r.clockJump, plan.Clock, id, func(rnd *sequence, f plan.Fault) {
			// Mostly by little, by an hour at most.
			reach := time.Hour >> rnd.below(12)
			f.For = (rnd.upTo(2*reach) - reach).Truncate(time.Millisecond)
			if rnd.oneIn(3) {
				f.For = 0
			}
			g.addFault(f)
		})
	}
	g.repeatFault(r.powerLoss, plan.Power, 0, g.genPowerLoss)
	if g.Brokers() > 1 {
		g.repeatFault(r.leaderChange, plan.Lead, 0, func(_ *sequence, f plan.Fault) { g.addFault(f) })
	}
}

// genPowerLoss takes the power from some brokers at the same moment: mostly a minority, sometimes all of them.
func (g *generator) genPowerLoss(rnd *sequence, f plan.Fault) {
	all := g.Brokers()
	count := 1 + int(rnd.below(uint64(maxMinority(all))))
	if rnd.oneIn(4) {
		count = all
	}
	first := int(rnd.below(uint64(all)))
	for i := range count {
		f.Broker, f.Down, f.Flag = int32((first+i)%all+1), rnd.upTo(planinfo.MaxDowntime), count > 1
		g.addFault(f)
	}
}

// genReferenceFaults has one fault a second, of the kinds that every world has.
func (g *generator) genReferenceFaults() {
	kinds := []plan.Kind{plan.Crash, plan.Pause, plan.Limp, plan.Stop, plan.Clock, plan.Power}
	rnd := g.sequence(rng.StreamFaultRates)
	for at := rnd.upTo(time.Second); at < g.Virtual; at += time.Second {
		f := plan.Fault{At: at, Kind: kinds[rnd.below(uint64(len(kinds)))], Broker: int32(1 + rnd.below(uint64(g.Brokers())))}
		switch f.Kind {
		case plan.Pause:
			f.For = rnd.upTo(time.Second)
		case plan.Limp:
			f.For, f.Number = rnd.upTo(time.Second), 10
		case plan.Clock:
			f.For = rnd.upTo(time.Minute).Truncate(time.Millisecond)
		default:
			f.Down = rnd.upTo(time.Second)
		}
		g.addFault(f)
	}
	g.sortAndNumberFaults()
}

// maxMinority is the largest number of so many brokers that the others can do without: of one, that one.
func maxMinority(brokers int) int { return max(1, (brokers-1)/2) }
