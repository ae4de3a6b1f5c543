package swarm

import (
	"strconv"
	"time"

	"barnabas/core/env"
	"barnabas/sim/internal/rng"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// swarm draws one plan.
type swarm struct {
	*plan.Plan
	profile Profile
	random  env.Random
	focus   focus
	wide    wide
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
	// SingleScenario makes the plan consist of one of Scenarios and nothing else.
	SingleScenario bool
}

// Generate returns the plan for the options. It is a pure function of them.
func Generate(o Options) *plan.Plan {
	s := &swarm{Plan: &plan.Plan{Seed: o.Seed, Virtual: o.Virtual}, profile: profileOf(o.Profile), random: rng.ForSeed(o.Seed)}
	if o.SingleScenario || s.profile.scenarios {
		s.Disks, s.Topics, s.Scenarios = []simdisk.Profile{simdisk.Plain(simdisk.Ordered)}, []string{"unused"}, drawScenarios(o, s.random)
		return s.Plan
	}
	topology := &drawer{random: s.random, stream: rng.StreamTopology}
	chances := topology.oneIn(2)
	calm := topology.oneIn(10) && !s.profile.reference || s.profile.calm
	several, brokers := topology.oneIn(2) || s.profile.several, 1
	switch {
	case o.Brokers > 0:
		brokers = o.Brokers
	case s.profile.brokers > 0:
		brokers = s.profile.brokers
	case several:
		brokers = s.drawTopology()
	}
	s.focus = s.focusOf(calm, brokers)
	s.wide = s.wideOf()
	s.drawDisks(brokers)
	s.focusDisks()
	s.drawSettings()
	if chances && !s.profile.fast {
		s.drawChances()
	}
	s.focusChances()
	s.drawClusterSettings()
	topics := 1
	if brokers == 1 {
		topics = 1 + int(topology.below(3))
	}
	for i := range topics {
		s.Topics = append(s.Topics, "topic-"+strconv.Itoa(i))
	}
	switch {
	case calm:
	case s.profile.reference:
		s.drawReferenceFaults()
	case brokers > 1:
		s.drawClusterFaults()
	default:
		s.drawFaults()
		s.focusFaults()
		s.drawMendable()
	}
	s.drawClients(o, topology)
	s.drawChurn()
	s.drawOldRecords()
	s.drawWandering()
	s.drawInquiries()
	s.drawMoves()
	s.drawSessions()
	s.drawRivals()
	s.drawLives()
	s.drawLimits()
	s.drawWriteBack()
	s.drawLongAbsence(calm)
	s.focusClients()
	s.wideClients()
	s.drawGroups()
	s.drawRenewed()
	s.drawStreams()
	s.drawCompaction()
	s.drawSolo()
	s.drawDefaults()
	s.drawLone(calm)
	s.drawTransactions(calm)
	s.drawQueues(calm)
	s.drawGuests()
	s.elevateAcks()
	s.drawCommands(calm)
	s.drawVisitors()
	s.drawRetention()
	s.drawAdministrators()
	if isSwarm := o.Profile == "" || o.Profile == "swarm"; isSwarm && o.Brokers == 0 && o.Clients == 0 { // scenarios have brokers and clients of their own
		s.Scenarios = drawScenarios(o, s.random)
	}
	return s.Plan
}
