package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/task"
	"barnabas/sim/internal/rng"
	"barnabas/sim/internal/swarm"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
	"barnabas/sim/simdisk"
)

// scenarioTime is how long a scenario may take at most. A coordinator looks for expired transactional ids only once an hour.
const scenarioTime = 4 * time.Hour

// play runs one scenario in a world of its own.
func play(one plan.Scenario, o Options) Result {
	s, draws := scenariosOf(one.Name)[0], scenario.NewDraws(rng.ForSeed(one.Seed))
	setup := s.Setup(draws)
	w := newWorld(swarm.GenerateScenario(one.Seed, setup, scenarioTime), o)
	c := &played{w: w, own: make(map[int32][]plan.Setting), frozen: make(map[int32]bool), cut: make(map[int32]bool)}
	for id, own := range setup.Own {
		c.own[id] = own
	}
	w.played, w.weak.blind = c, strings.Join(setup.Unjudged, " ")
	w.build()
	w.trace(func() string { return fmt.Sprintf("scenario %s begins, with a cluster of its own: %s", s.Name, s.Doc) })

	c.host = w.simulated.Add(simdisk.Plain(simdisk.Ordered))
	c.host.Node.Key = firstClientKey
	c.host.Node.Crashed = func(cause any, stack string) { w.panicked("the client", cause, stack) }
	w.clientNodes, w.clientHosts = append(w.clientNodes, c.host.Node), append(w.clientHosts, c.host)
	w.story.Name(c.host.Node, "client")
	done := false
	scenario.Start(s, c.host.Start(), c, draws, func() { done = true })
	c.host.Node.Poke()
	for !done && len(w.result.Violations) == 0 && !w.over() {
		if w.runUntil(w.kernel.Now().Add(50 * time.Millisecond)); w.kernel.Now() > task.Instant(0).Add(scenarioTime) {
			w.violate("Liveness", fmt.Sprintf("it has not ended after %v", scenarioTime))
		}
	}
	if done && len(w.result.Violations) == 0 {
		c.judgeEnd()
	}
	w.conclude()
	w.kernel.End()
	for i := range w.result.Violations {
		v := &w.result.Violations[i]
		v.Detail = "scenario " + s.Name + ": " + v.Detail
	}
	return w.result
}

// judgeEnd ends the client, and looks at what the brokers are left with, if the scenario has ended all its faults.
func (c *played) judgeEnd() {
	w := c.w
	if slices.ContainsFunc(c.Nodes(), func(id int32) bool { return !c.IsServing(id) }) {
		return
	}
	for _, b := range w.brokers {
		b.audits.next = 0
		b.auditIfDue()
	}
	if w.cluster != nil {
		w.cluster.judgeImages()
	}
	w.takeStock()
}
