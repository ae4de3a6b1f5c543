package swarm

import (
	"cmp"
	"iter"
	"slices"
	"sort"
	"time"

	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// faultIntervals holds the mean interval of each process fault. Zero disables the fault.
type faultIntervals struct {
	crash        time.Duration // process crashes (P1), per broker
	powerLoss    time.Duration // power losses (P2), for several brokers at once
	pause        time.Duration // process pauses (P3), per broker
	slowDisk     time.Duration // periods of high disk latency (D1), per disk
	leaderChange time.Duration // a leader change without a failure
	stop         time.Duration // clean shutdowns (P5), per broker
	clockJump    time.Duration // wall clock jumps (T1), per broker
}

// genSingleBrokerFaults enables a random subset of the fault kinds, chooses their rates, and
// generates the faults.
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
	if r.powerLoss == 0 && g.Value("durability") == "replicated" { // few of these runs tolerate it
		r.powerLoss = pick(1500*time.Millisecond, 24*time.Second)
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
	if g.focus != noFocus { // a focus needs disks that retain synced data
		disk.corruption, disk.falseSync, disk.rollback, aimed.corruptLastCommit = 0, 0, 0, 0
	}
	g.genProcessFaults(r)
	g.genDiskFaults(disk)
	g.genTargetedFaults(aimed)
	g.genLoadFailures()
	g.genClientPartitions()
	g.genDisconnects()
	g.sortAndNumberFaults()
}

// sortAndNumberFaults sorts the faults by time and assigns their IDs.
func (g *generator) sortAndNumberFaults() {
	slices.SortStableFunc(g.Faults, func(a, b plan.Fault) int { return cmp.Compare(a.At, b.At) })
	for i := range g.Faults {
		g.Faults[i].ID = uint64(i) + 1
	}
}

// lastFaultID returns the highest ID of any fault.
func (g *generator) lastFaultID() (id uint64) {
	for _, f := range g.Faults {
		id = max(id, f.ID)
	}
	return id
}

// genStopAndClockIntervals chooses the rates of clean stops and clock jumps. They have their own
// stream, so that they affect no other choice.
func (g *generator) genStopAndClockIntervals(r *faultIntervals) {
	rnd := g.sequence(rng.StreamStopAndClockFaults)
	if rnd.oneIn(3) {
		r.stop = rnd.between(5*time.Second, 40*time.Second)
	}
	if rnd.oneIn(3) {
		r.clockJump = rnd.between(2*time.Second, 30*time.Second)
	}
}

// repeatFault calls draw for a fault of the type F at random times until the end of the run. Each
// type and broker has its own keys.
func repeatFault[F nemesis.Fault](g *generator, interval time.Duration, broker int32, draw func(*sequence, F)) {
	rnd := g.sequenceAt(rng.StreamFaultTimes, nemesis.Key(*new(F))<<48|uint64(broker)<<32)
	for at := range g.randomTimes(rnd, interval) {
		draw(rnd, nemesis.Make[F](on(broker, at)))
	}
}

// randomTimes yields times until the end of the run, with the mean interval. If that is 0, it yields none.
func (g *generator) randomTimes(rnd *sequence, interval time.Duration) iter.Seq[time.Duration] {
	return func(yield func(time.Duration) bool) {
		if interval == 0 {
			return
		}
		for at := rnd.upTo(2 * interval); at < g.Virtual && yield(at); {
			at += time.Microsecond + rnd.upTo(2*interval)
		}
	}
}

// on returns the header of a fault on the broker, or on none if that is 0.
func on(broker int32, at time.Duration) nemesis.Header { return nemesis.Header{At: at, Broker: broker} }

// anyNode returns a random node ID.
func (g *generator) anyNode(rnd *sequence) int32 { return int32(1 + rnd.below(uint64(g.Brokers()))) }

func (g *generator) addFault(f nemesis.Fault) { g.Faults = append(g.Faults, nemesis.Encode(f)) }

// insertFault adds a fault to those that are sorted and numbered already. They keep their IDs.
func (g *generator) insertFault(f nemesis.Fault) {
	encoded := nemesis.Encode(f)
	encoded.ID = g.lastFaultID() + 1
	at := sort.Search(len(g.Faults), func(i int) bool { return g.Faults[i].At > encoded.At })
	g.Faults = slices.Insert(g.Faults, at, encoded)
}

func (g *generator) genProcessFaults(r faultIntervals) {
	for i := range g.Brokers() {
		id := int32(i + 1)
		repeatFault(g, r.crash, id, func(rnd *sequence, f *nemesis.Crash) {
			f.Down = rnd.upTo(planinfo.MaxDowntime)
			g.addFault(f)
		})
		repeatFault(g, r.pause, id, func(rnd *sequence, f *nemesis.Pause) {
			f.For = 10*time.Millisecond<<rnd.below(9) + rnd.upTo(10*time.Millisecond)
			g.addFault(f)
		})
		repeatFault(g, r.slowDisk, id, func(rnd *sequence, f *nemesis.SlowDisk) {
			f.For, f.Factor = 50*time.Millisecond+rnd.upTo(3*time.Second), 10<<rnd.below(6)
			g.addFault(f)
		})
		repeatFault(g, r.stop, id, func(rnd *sequence, f *nemesis.Stop) {
			f.Down, f.CutsPower = rnd.upTo(planinfo.MaxDowntime), rnd.oneIn(2)
			g.addFault(f)
		})
		repeatFault(g, r.clockJump, id, func(rnd *sequence, f *nemesis.ClockJump) {
			// Usually small, and at most an hour.
			reach := time.Hour >> rnd.below(12)
			f.Error = (rnd.upTo(2*reach) - reach).Truncate(time.Millisecond)
			if rnd.oneIn(3) {
				f.Error = 0
			}
			g.addFault(f)
		})
	}
	repeatFault(g, r.powerLoss, 0, g.genPowerLoss)
	if g.Brokers() > 1 {
		repeatFault(g, r.leaderChange, 0, func(_ *sequence, f *nemesis.LeaderTransfer) { g.addFault(f) })
	}
}

// genPowerLoss cuts the power of several brokers at once: usually a minority, sometimes all.
// Under durability=replicated one broker, a rack and all brokers have different guarantees.
func (g *generator) genPowerLoss(rnd *sequence, f *nemesis.PowerLoss) {
	all := g.Brokers()
	count := 1 + int(rnd.below(uint64(maxMinority(all))))
	if rnd.oneIn(4) {
		count = all
	}
	if all > 1 && g.Value("durability") == "replicated" {
		if count == all || rnd.oneIn(4) {
			g.addFault(&nemesis.Blackout{Header: on(0, f.At), Down: rnd.upTo(planinfo.MaxDowntime)})
			return
		}
		if all > 2 && rnd.oneIn(2) {
			g.addFault(&nemesis.RackPowerLoss{Header: on(g.anyNode(rnd), f.At), Nodes: 2, Down: rnd.upTo(planinfo.MaxDowntime)})
			return
		}
		count = 1
	}
	first := int(rnd.below(uint64(all)))
	for i := range count {
		f.Broker, f.Down, f.IsShared = int32((first+i)%all+1), rnd.upTo(planinfo.MaxDowntime), count > 1
		g.addFault(f)
	}
}

// fitFaultsToProfile removes the faults of a single broker that would rule out the workload for
// which the profile exists.
func (g *generator) fitFaultsToProfile() {
	if !g.profile.shareGroups && !g.profile.transactions && !g.profile.compaction {
		return
	}
	g.Faults = slices.DeleteFunc(g.Faults, func(f plan.Fault) bool {
		return (&plan.Plan{Faults: []plan.Fault{f}}).MayFailDirectory()
	})
}

// fitFaultsToWorkloads removes the faults that the configs and workloads, which are chosen later,
// do not support. The other faults keep their IDs.
func (g *generator) fitFaultsToWorkloads() {
	keepsPower := g.Value("durability") == "replicated" && !nemesis.ToleratesLostRecords(g.Plan)
	g.Faults = slices.DeleteFunc(g.Faults, func(f plan.Fault) bool {
		switch nemesis.Decode(f).(type) {
		case *nemesis.Blackout:
			return keepsPower
		case *nemesis.PowerLoss:
			return keepsPower && g.Brokers() == 1
		case *nemesis.AddressChange:
			return g.Value("inter.broker.listener.name") != ""
		}
		return false
	})
}

// genReferenceFaults generates one fault per second, of the kinds that any topology supports.
func (g *generator) genReferenceFaults() {
	rnd := g.sequence(rng.StreamFaultRates)
	for at := rnd.upTo(time.Second); at < g.Virtual; at += time.Second {
		kind := rnd.below(6)
		switch h := on(g.anyNode(rnd), at); kind {
		case 0:
			g.addFault(&nemesis.Crash{Header: h, Down: rnd.upTo(time.Second)})
		case 1:
			g.addFault(&nemesis.Pause{Header: h, For: rnd.upTo(time.Second)})
		case 2:
			g.addFault(&nemesis.SlowDisk{Header: h, For: rnd.upTo(time.Second), Factor: 10})
		case 3:
			g.addFault(&nemesis.Stop{Header: h, Restart: nemesis.Restart{Down: rnd.upTo(time.Second)}})
		case 4:
			g.addFault(&nemesis.ClockJump{Header: h, Error: rnd.upTo(time.Minute).Truncate(time.Millisecond)})
		default:
			g.addFault(&nemesis.PowerLoss{Header: h, Down: rnd.upTo(time.Second)})
		}
	}
	g.sortAndNumberFaults()
}

// maxMinority returns the size of the largest minority of the brokers, but at least 1.
func maxMinority(brokers int) int { return max(1, (brokers-1)/2) }
