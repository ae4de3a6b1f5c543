package swarm

import (
	"slices"
	"time"

	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/rng"
	"barnabas/sim/plan"
)

// compound is what a compound plan (plan.Plan.Compound) is steered toward, because independent choices
// rarely combine these. It is zero for other plans.
type compound struct {
	hasSoleController bool // a cluster has three brokers, whose failures leave the controller running
	isReplicated      bool // durability=replicated
	hasConsumerGroup  bool
	hasShareGroup     bool
	isTiered          bool
	mixesReleases     bool
	corruptsOneLog    bool // of a single broker
}

// chooseCompound makes one in six of the eligible plans compound.
func (g *generator) chooseCompound(isEligible bool) {
	rnd := g.sequence(rng.StreamCompound)
	if g.Compound = rnd.oneIn(6) && isEligible || g.profile.compound; !g.Compound {
		return
	}
	c := compound{hasSoleController: rnd.oneIn(2), isReplicated: rnd.oneIn(2), isTiered: rnd.oneIn(4), mixesReleases: rnd.oneIn(4)}
	c.hasConsumerGroup, c.hasShareGroup = rnd.oneIn(3) && c.isReplicated, rnd.oneIn(3) && c.isReplicated
	c.corruptsOneLog = rnd.oneIn(2)
	g.compound = c
}

// genCompoundConfigs chooses the durability of a compound plan. A single broker with durability=fsync
// has nothing to combine but corruption.
func (g *generator) genCompoundConfigs() {
	if g.compound.isReplicated || g.profile.compound && g.Brokers() == 1 && !g.compound.corruptsOneLog {
		g.Set("durability", "replicated")
	}
}

// genCompoundFaults adds the sequences of faults that independent choices rarely produce.
func (g *generator) genCompoundFaults() {
	if !g.Compound {
		return
	}
	rnd := g.sequenceAt(rng.StreamCompound, 1<<32)
	repeat := func(lo, hi time.Duration, draw func(at time.Duration)) {
		interval := rnd.between(lo, hi)
		for at := time.Second + rnd.upTo(interval); at < g.Virtual; at += interval + rnd.upTo(interval) {
			draw(at)
		}
	}
	if g.Value("durability") == "replicated" && rnd.oneIn(2) {
		repeat(5*time.Second, 20*time.Second, func(at time.Duration) {
			g.addFault(plan.Fault{At: at, Kind: plan.Blackout, Down: rnd.upTo(planinfo.MaxDowntime)})
		})
	}
	if g.Brokers() == 1 && g.compound.corruptsOneLog {
		repeat(2*time.Second, 10*time.Second, func(at time.Duration) {
			g.addFault(plan.Fault{
				At: at, Kind: plan.Damage, Broker: 1, Files: "data/" + g.Topics[0] + "-0/*.log", How: plan.Rots()[rnd.below(4)],
				Flag: rnd.oneIn(2), Down: rnd.upTo(planinfo.MaxDowntime),
			})
		})
	}
	if g.Brokers() > 1 && rnd.oneIn(2) {
		repeat(8*time.Second, 20*time.Second, func(at time.Duration) { g.genDiskLossWithFailures(rnd, at) })
	}
	if (g.Apart || g.Brokers() >= 5) && rnd.oneIn(2) {
		repeat(8*time.Second, 20*time.Second, func(at time.Duration) {
			g.addFault(plan.Fault{At: at, Kind: plan.Unclean, For: rnd.between(100*time.Millisecond, 3*time.Second), Down: rnd.upTo(planinfo.MaxDowntime)})
		})
	}
	g.sortAndNumberFaults()
}

// genDiskLossWithFailures replaces the disk of a broker that is in sync, and disrupts most other
// brokers before the controller notices. A clean stop leaves the ISR at once.
func (g *generator) genDiskLossWithFailures(rnd *sequence, at time.Duration) {
	var brokers []int32
	for id := 1; id <= g.Brokers(); id++ {
		if g.Keeps(id) {
			brokers = append(brokers, int32(id))
		}
	}
	lost := brokers[rnd.below(uint64(len(brokers)))]
	g.addFault(plan.Fault{At: at, Kind: plan.Replace, Broker: lost, Flag: true, Down: rnd.upTo(planinfo.MaxDowntime)})
	for _, id := range brokers {
		f := plan.Fault{At: at + 60*time.Millisecond + rnd.upTo(500*time.Millisecond), Broker: id}
		switch f.Kind = []plan.Kind{plan.Stop, plan.Stop, plan.Crash, plan.Pause, plan.Split}[rnd.below(5)]; f.Kind {
		case plan.Split:
			f.How, f.For = plan.FromBrokers, rnd.between(time.Second, 6*time.Second)
		case plan.Pause:
			f.For = rnd.between(time.Second, 6*time.Second)
		default:
			f.Down = rnd.upTo(2 * planinfo.MaxDowntime)
		}
		if id != lost && !rnd.oneIn(6) {
			g.addFault(f)
		}
	}
}

// genMixedReleases downgrades and upgrades nodes. It leaves out what docs/UPGRADING.md does not
// guarantee meanwhile: tiered storage, repairs and restores.
func (g *generator) genMixedReleases() {
	if !g.compound.mixesReleases || g.Brokers() == 1 || g.Has(plan.Tier, 0) {
		return
	}
	unsupported := []plan.Kind{plan.DamageReplica, plan.RotLast, plan.Lie, plan.Restore, plan.Remount}
	g.Faults = slices.DeleteFunc(g.Faults, func(f plan.Fault) bool { return slices.Contains(unsupported, f.Kind) })
	rnd := g.sequenceAt(rng.StreamCompound, 2<<32)
	for id := range int32(g.Brokers()) {
		if id == 0 || rnd.oneIn(2) {
			g.addFault(plan.Fault{
				At: rnd.upTo(g.Virtual / 2), Kind: plan.Downgrade, Broker: id + 1, Down: rnd.upTo(time.Second), For: rnd.upTo(2 * g.Virtual),
			})
		}
	}
	g.sortAndNumberFaults()
}
