package swarm

import (
	"slices"
	"strconv"
	"time"

	"barnabas/core/env"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// generator builds one plan.
type generator struct {
	*plan.Plan
	profile   Profile
	random    env.Random
	redraws   []uint64
	focus     focus
	scale     scale
	compound  compound
	emphasis  emphasis
	overrides []plan.Setting
}

// Set sets a broker config, unless Options.Overrides has it.
func (g *generator) Set(name, value string) {
	if !slices.ContainsFunc(g.overrides, func(s plan.Setting) bool { return s.Name == name }) {
		g.Plan.Set(name, value)
	}
}

// require sets the configs that a workload needs and returns true, unless one is overridden with
// another value.
func (g *generator) require(configs ...plan.Setting) bool {
	for _, s := range g.overrides {
		if slices.ContainsFunc(configs, func(c plan.Setting) bool { return c.Name == s.Name && c.Value != g.Value(s.Name) }) {
			return false
		}
	}
	for _, c := range configs {
		g.Set(c.Name, c.Value)
	}
	return true
}

// Options are the inputs of Generate.
type Options struct {
	Seed    uint64
	Virtual time.Duration // how long faults and workloads run, in virtual time
	Profile string        // the name of one of Profiles; "" means "swarm"
	Brokers int           // 0 lets the seed choose
	Clients int           // 0 lets the seed choose

	// Scenarios are the names of the scenarios to choose from.
	Scenarios []string
	// HasOwnScenarios means that Scenarios are extensions, whose models expect the usual knobs.
	HasOwnScenarios bool
	// SingleScenario makes the plan consist of one of Scenarios and nothing else.
	SingleScenario bool
	// Overrides are broker configs that replace the generated ones. They are set first, so that
	// the faults and workloads suit them.
	Overrides []plan.Setting
	// Redraws are further seeds, each of which replaces a few of the random streams.
	Redraws []uint64
}

// Generate returns the plan for the options. It is a pure function of them.
func Generate(o Options) *plan.Plan {
	g := &generator{Plan: &plan.Plan{Seed: o.Seed, Virtual: o.Virtual}, profile: findProfile(o.Profile), random: rng.ForSeed(o.Seed)}
	g.redraws = o.Redraws
	if o.SingleScenario || g.profile.scenariosOnly {
		g.Disks, g.Topics, g.Scenarios = []simdisk.Profile{simdisk.Plain(simdisk.Ordered)}, []string{"unused"}, g.genScenarios(o, false)
		return g.Plan
	}
	if g.profile.frozen {
		return generateFrozen(o)
	}
	g.overrides, g.Experimental = o.Overrides, g.profile.experimental
	for _, s := range o.Overrides {
		g.Plan.Set(s.Name, s.Value)
	}
	topology := g.sequence(rng.StreamTopology)
	buggify := topology.oneIn(2)
	noFaults := topology.oneIn(10) && !g.profile.reference && !g.profile.operator || g.profile.noFaults
	several, brokers := topology.oneIn(2) || g.profile.multiBroker, 1
	isSwarm := o.Profile == "" || o.Profile == "swarm" || g.profile.experimental
	g.chooseEmphasisOnClusters(isSwarm)
	if g.chooseCompound(isSwarm && !noFaults); g.profile.compound {
		noFaults, several = false, several || topology.below(4) > 0
	}
	switch {
	case o.Brokers > 0:
		brokers = o.Brokers
	case g.compound.hasSoleController && several, g.compound.losesTieredReplicas:
		g.Voters, g.Apart, brokers = 1, true, 4
	case g.profile.brokers > 0:
		brokers = g.profile.brokers
	case several:
		brokers = g.genTopology()
	case g.emphasis.isCluster:
		brokers = 3
	}
	g.chooseEmphasis(isSwarm, brokers)
	g.focus = g.chooseFocus(noFaults, brokers)
	g.scale = g.chooseScale()
	g.genDisks(brokers)
	g.focusDisks()
	g.genConfigs()
	if buggify && !g.profile.fast {
		g.genBuggifyPoints()
	}
	g.focusBuggifyPoints()
	g.genClusterConfigs()
	g.genCompoundConfigs()
	g.genEmphasisConfigs()
	g.genAbsenceConfigs(noFaults)
	topics := 1
	if brokers == 1 {
		topics = 1 + int(topology.below(3))
	}
	for i := range topics {
		g.Topics = append(g.Topics, "topic-"+strconv.Itoa(i))
	}
	switch {
	case noFaults:
	case g.profile.reference:
		g.genReferenceFaults()
	case brokers > 1:
		g.genClusterFaults()
	default:
		g.genSingleBrokerFaults()
		g.focusFaults()
		g.genFrequentRecoverableCorruption()
		g.fitFaultsToProfile()
	}
	g.genClients(o, topology)
	g.genTopicChurn()
	g.genRereadsAndDeleteRecords()
	g.genRandomSeeks()
	g.genInquiries()
	g.genReassignments()
	g.genFetchSessions()
	g.genRacingAdmins()
	g.genTopicIncarnations()
	g.genLimits()
	g.genWriteBack()
	g.genManyLogs()
	g.genHotLogs()
	g.genNarrowRangeKnobs()
	g.genLongOutage(noFaults)
	g.genAbsence(noFaults)
	g.focusClients()
	g.scaleClients()
	g.genConsumerGroup()
	g.genRecreatedTopicGroup()
	g.genStreamsGroup()
	g.genCompaction()
	g.genTopicModel()
	g.genBrokerDefaults()
	g.genLoneProducer(noFaults)
	g.genTransactions(noFaults)
	g.genShareGroup(noFaults)
	g.genACLUsers()
	g.preferAcksAll()
	g.genRequestFaults(noFaults)
	g.genSASLUsers()
	g.genOffsetRetention()
	g.genAdmins()
	g.genTieredStorage(isSwarm, noFaults)
	g.genBackups(noFaults)
	g.genCompoundFaults()
	if !noFaults {
		g.genFaultsAtProbes()
	}
	g.fitFaultsToWorkloads()
	g.genReplicaDamage(noFaults)
	g.genCallSites(noFaults)
	g.genRounds(noFaults)
	g.genDisaster(noFaults)
	g.genScenarioFaults(noFaults)
	g.genThrottles(noFaults)
	g.genGarbageCheck()
	g.genMixedReleases()
	g.genOperator(isSwarm, noFaults)
	g.genOpeningFault(noFaults)
	g.genTieredUncleanElections()
	if isSwarm {
		g.genFaultsAtRareProbes(noFaults)
		g.genEarlyTimeouts(noFaults)
		g.genVariations()
		g.genUnsetMinISR()
		g.genNodeConfigs()
		g.genStretches(noFaults)
		g.genInterruptedCopies(noFaults)
		g.genStalledRebalances(noFaults)
	}
	// scenarios choose their own brokers, clients and configs
	if o.Brokers == 0 && o.Clients == 0 && len(o.Overrides) == 0 {
		g.Scenarios = g.genScenarios(o, isSwarm)
	}
	return g.Plan
}
