package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/scenario"
)

// Workload is a client of a program's own. It runs beside the built-in clients, while faults occur
// at random. It must use its own topics, because the checkers know every record of the others.
type Workload struct {
	Name string
	Doc  string // what it verifies, in one sentence

	// Run is called when the run starts, and must return within 30 virtual seconds after the cluster
	// has recovered. An error is a violation with the workload's name.
	Run func(c *Client) error
}

// startOwnWorkloads starts a client for each workload line of the plan.
func (s *simulation) startOwnWorkloads() {
	e := &s.options.Extensions
	for _, planned := range s.Plan.Workloads {
		at := slices.Index(e.workloadNames(), planned.Name)
		w, process := e.Workloads[at], s.machines.StartClient(s.clientOptions(machine.FirstWorkloadID+planned.Seed, 18))
		node := s.machines.LastClientHost().Node
		s.recorder.NameNode(node, w.Name)
		node.Crashed = func(cause any, stack string) {
			if p, ok := cause.(*task.Panic); ok {
				cause, stack = p.Cause, p.Stack
			}
			s.reportExtensionPanic(extensionFunc{"workload", w.Name, "Run"}, w.Run, cause, stack)
		}
		c := &Client{
			Draws: scenario.NewDraws(rng.ForSeed(planned.Seed)), name: w.Name, sim: s, process: process,
			peers: make(map[int32]*wire.Peer), topics: make(map[string]int32),
		}
		s.ownClients = append(s.ownClients, c)
		process.Go(w.Name, func(t *task.Task) {
			c.task = t
			s.reportOwnViolation(w.Name, w.Run(c))
			c.done = true
		})
	}
}

// finishOwnWorkloads tells the workloads that the cluster has recovered, and waits for them.
func (s *simulation) finishOwnWorkloads() {
	s.recovered = true
	for _, c := range s.ownClients {
		for deadline := s.kernel.Now().Add(settleTimeout); !c.done && !s.shouldStop(); {
			if s.runUntil(s.kernel.Now().Add(100 * time.Millisecond)); !c.done && s.kernel.Now() >= deadline {
				s.reportViolation("Liveness", fmt.Sprintf("workload %s has not returned %v after the cluster recovered", c.name, settleTimeout))
				return
			}
		}
	}
}
