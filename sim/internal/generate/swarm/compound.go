package swarm

import (
	"time"

	"barnabas/sim/internal/faults/extension"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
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

	losesTieredReplicas bool // see genTieredUncleanElections
}

// chooseCompound makes one in six of the eligible plans compound, and another one in sixteen for
// unclean elections of tiered partitions.
func (g *generator) chooseCompound(isEligible bool) {
	if (isEligible || g.profile.compound) && g.sequenceAt(rng.StreamCompound, 4<<32).oneIn(16) {
		g.Compound, g.compound = true, compound{hasSoleController: true, isTiered: true, losesTieredReplicas: true}
		return
	}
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
			g.addFault(&nemesis.Blackout{Header: on(0, at), Down: rnd.upTo(planinfo.MaxDowntime)})
		})
	}
	if g.Brokers() == 1 && g.compound.corruptsOneLog {
		repeat(2*time.Second, 10*time.Second, func(at time.Duration) {
			g.addFault(&nemesis.CorruptBlock{
				Header: on(1, at), Files: "data/" + g.Topics[0] + "-0/*.log", Corruption: plan.BitRotKinds()[rnd.below(4)],
				Kills: rnd.oneIn(2), Down: rnd.upTo(planinfo.MaxDowntime),
			})
		})
	}
	if g.Brokers() > 1 && rnd.oneIn(2) {
		repeat(8*time.Second, 20*time.Second, func(at time.Duration) { g.genLossWithFailures(rnd, at) })
	}
	if (g.Apart || g.Brokers() >= 5) && rnd.oneIn(2) {
		repeat(8*time.Second, 20*time.Second, func(at time.Duration) {
			g.addFault(&nemesis.UncleanElection{
				Header: on(0, at), Lag: rnd.between(100*time.Millisecond, 3*time.Second),
				Down: rnd.upTo(planinfo.MaxDowntime), IsDeposed: rnd.oneIn(3),
			})
		})
	}
	g.sortAndNumberFaults()
}

// genLossWithFailures takes data from a broker that is in sync, and disrupts most other brokers before
// the controller notices. A clean stop leaves the ISR at once.
func (g *generator) genLossWithFailures(rnd *sequence, at time.Duration) {
	brokers := g.dataBrokers()
	lost := brokers[rnd.below(uint64(len(brokers)))]
	switch h, down := on(lost, at), rnd.upTo(planinfo.MaxDowntime); rnd.below(4) {
	case 0:
		g.addFault(&nemesis.FileDamage{Header: h, Files: "journal-*", Damage: pick(rnd, plan.FlipBit, plan.TruncateFile, plan.RemoveFile), Kills: true, Down: down})
	case 1: // it kills the others too, so their disruption follows their restart
		g.addFault(&nemesis.Restore{Header: h, Back: 1, Rewind: nemesis.Rewind{Later: down}})
	default:
		g.addFault(&nemesis.DiskLoss{Header: h, MayBeInSync: true, Down: down})
	}
	for _, id := range brokers {
		var f nemesis.Fault
		switch h := on(id, at+60*time.Millisecond+rnd.upTo(500*time.Millisecond)); rnd.below(5) {
		case 0, 1:
			f = &nemesis.Stop{Header: h, Restart: nemesis.Restart{Down: rnd.upTo(2 * planinfo.MaxDowntime)}}
		case 2:
			f = &nemesis.Crash{Header: h, Down: rnd.upTo(2 * planinfo.MaxDowntime)}
		case 3:
			f = &nemesis.Pause{Header: h, For: rnd.between(time.Second, 6*time.Second)}
		default:
			f = &nemesis.Partition{Header: h, Peers: plan.FromBrokers, For: rnd.between(time.Second, 6*time.Second)}
		}
		if id != lost && !rnd.oneIn(6) {
			g.addFault(f)
		}
	}
}

// genMixedReleases downgrades and upgrades nodes.
func (g *generator) genMixedReleases() {
	if !g.compound.mixesReleases || g.Brokers() == 1 {
		return
	}
	rnd := g.sequenceAt(rng.StreamCompound, 2<<32)
	release := pick(g.sequenceAt(rng.StreamCompound, 9<<32), extension.EarlierReleases()...)
	for id := range int32(g.Brokers()) {
		if id == 0 || rnd.oneIn(2) {
			g.addFault(&nemesis.Downgrade{
				Header: on(id+1, rnd.upTo(g.Virtual/2)), Down: rnd.upTo(time.Second),
				For: rnd.upTo(2 * g.Virtual), Release: release.String(),
			})
		}
	}
	g.sortAndNumberFaults()
}
