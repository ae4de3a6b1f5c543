package sim

import (
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"barnabas/core/task"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/internal/generate/swarm"
	"barnabas/sim/page"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
)

// scenarioTimeout bounds the virtual time of a scenario. It is this long because a coordinator
// expires transactional IDs only once an hour.
const scenarioTimeout = 4 * time.Hour

// runScenario runs one scenario in a simulation of its own.
func runScenario(one plan.Scenario, variant string, o Options) Result {
	return runChosenScenario(o.Extensions.scenariosMatching(one.Name)[0], one, variant, o)
}

func runChosenScenario(chosen scenario.Scenario, one plan.Scenario, variant string, o Options) Result {
	draws := scenario.NewDraws(rng.ForSeed(one.Seed))
	setup, p, problem := setUpScenario(chosen, one, draws)
	if problem != "" {
		return Result{Violations: []Violation{extensionFunc{"scenario", chosen.Name, "Setup"}.badExtension(problem)}}
	}
	p.Variant = variant
	if one.HasDisaster && (setup.Brokers == 1 || one.Seed%3 == 0) { // that of a cluster costs several times as much
		p.Disasters = []uint64{1}
	}
	return newSimulation(p, o).playScenario(chosen, setup, draws)
}

// playScenario starts the cluster, runs the scenario and ends the simulation.
func (s *simulation) playScenario(chosen scenario.Scenario, setup scenario.Setup, draws *scenario.Draws) Result {
	c := &scenarioCluster{sim: s, nodeConfigs: make(map[int32][]plan.Setting), scenarioFaults: newScenarioFaults(s.nemesis)}
	for id, own := range setup.NodeSettings {
		c.nodeConfigs[id] = own
	}
	if setup.PeerErrors {
		s.nemesis.InterceptPeerRequests()
	}
	s.nemesis.AllowsRequestFaults = setup.RequestFaults
	s.scenario, s.IsScenario, s.weakness.ignoredInvariants = c, true, strings.Join(setup.AllowedViolations, " ")
	c.play = chosen.Play
	s.build()
	if s.inspector != nil {
		s.inspector.Scenario = chosen.Name
	}
	s.trace(func() string {
		return fmt.Sprintf("scenario %s starts with its own cluster: %s", chosen.Name, chosen.Doc)
	})

	c.host = s.machines.AddClientHost(0, "the client")
	s.recorder.NameNode(c.host.Node, scenarioLane)
	done, e := false, c.host.Start()
	e.Store = s.machines.World.Store.Client(c.host.Node, 0) // for the operator's tools
	e.Knobs = s.Plan.Knobs()                                // for models whose expectations depend on a knob
	scenario.Start(chosen, e, c, draws, func() { done = true })
	c.host.Node.Poke()
	// As in any run, a finding of wrong internal state leaves the checkers time to show its effect.
	endsRun := func(v Violation) bool {
		return v.Invariant != "StateFits" && v.Invariant != "RestartChangesState" && CheckerPackage(v.Invariant) != preconditionPackage
	}
	for !done && !slices.ContainsFunc(s.result.Violations, endsRun) && len(s.result.Ignored) == 0 && !s.shouldStop() {
		if s.runUntil(s.kernel.Now().Add(50 * time.Millisecond)); s.kernel.Now() > task.Instant(0).Add(scenarioTimeout) {
			s.reportViolation("Liveness", fmt.Sprintf("not finished after %v", scenarioTimeout))
		}
	}
	if done && len(s.result.Violations) == 0 {
		s.checkHosts()
		c.checkFinalState()
	}
	s.result.EndedEarly = !done
	s.finalizeResult()
	// The anomalies that a scenario causes on purpose are no findings. Its history would replace that
	// of the run, and keep the whole simulation in memory.
	if len(s.result.Violations) == 0 && s.result.Unknown == 0 {
		s.result.Findings = nil
		if !s.options.KeepHistory {
			s.result.History = nil
		}
	}
	s.machines.Release()
	if p := s.result.Page; p != nil {
		p.Facts = append(p.Facts, page.Fact{Name: "Scenario", Value: chosen.Name + ": " + chosen.Doc})
	}
	for i := range s.result.Violations {
		v := &s.result.Violations[i]
		v.Detail = "scenario " + chosen.Name + ": " + v.Detail
		v.Signature += " (scenario " + chosen.Name + ")"
	}
	return s.result
}

// setUpScenario returns the scenario's setup and the plan of its cluster, or what is wrong with its
// Setup function.
func setUpScenario(chosen scenario.Scenario, one plan.Scenario, draws *scenario.Draws) (setup scenario.Setup, p *plan.Plan, problem string) {
	defer func() {
		if cause := recover(); cause != nil {
			problem = fmt.Sprintf("panicked: %v%s", cause, panicLocation(chosen.Setup, string(debug.Stack())))
		}
	}()
	setup = chosen.Setup(draws)
	if setup.Brokers < 1 || setup.Brokers > maxNodes || setup.Voters < 0 || setup.Voters > setup.Brokers ||
		setup.Apart && (setup.Voters == 0 || setup.Voters == setup.Brokers) {
		return setup, nil, fmt.Sprintf("returned an invalid cluster: Brokers %d, Voters %d, Apart %t", setup.Brokers, setup.Voters, setup.Apart)
	}
	p = swarm.GenerateScenario(one, setup, scenarioTimeout)
	if _, err := nemesis.LayoutOf(p).Configs(setup.NodeSettings); err != nil {
		return setup, nil, "returned " + err.Error()
	}
	return setup, p, ""
}

// checkFinalState kills the client and checks the brokers' final state, provided that the scenario
// has ended all its faults.
func (c *scenarioCluster) checkFinalState() {
	s := c.sim
	if slices.ContainsFunc(c.Nodes(), func(id int32) bool { return !c.IsServing(id) }) {
		return
	}
	for _, b := range s.Brokers {
		s.checks.Audits.Check(b)
	}
	s.checks.Quorum.CheckConverged()
	s.checkLeaks()
	s.checkAgreement()
	for _, b := range s.machines.Brokers {
		if s.restarts != nil && !s.shouldStop() {
			s.restarts.Check(b)
		}
	}
	s.runDisasters()
}
