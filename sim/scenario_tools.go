package sim

import (
	"barnabas/core"
	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/internal/view"
)

// Reformat implements scenario.Tools.
func (c *scenarioCluster) Reformat(tool func(*task.Task, env.Env, core.Options), done func()) {
	s, b := c.sim, c.sim.machines.Brokers[0]
	s.kernel.At(s.kernel.Now(), func() { // outside the client's step
		s.nemesis.ReplaceDisk(b)
		s.checks.Obligations.LoseRecords(b.Broker)
		b.RunningConfig = b.Config
		e := b.StartTool()
		e.Store = s.machines.StoreClient(b.Node, b.ID)
		e.Loop.Go("tool", func(t *task.Task) {
			tool(t, e, core.Options{Settings: b.Config, Dir: view.DataDir})
			s.kernel.At(s.kernel.Now(), func() {
				b.Host.Crash(false)
				done()
			})
		})
		b.Node.Poke()
	})
}
