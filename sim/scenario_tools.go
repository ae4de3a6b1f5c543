package sim

import (
	"barnabas/core"
	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/internal/view"
)

// Reformat implements scenario.Tools.
func (c *scenarioCluster) Reformat(tool func(*task.Task, env.Env, core.Options), done func()) {
	s, b := c.sim, c.sim.brokers[0]
	s.kernel.At(s.kernel.Now(), func() { // outside the client's step
		b.replaceDisk()
		b.LostAckedData, b.RunningConfig = true, b.Config
		e := b.host.Start()
		e.Clock, e.Limits, e.Store = brokerClock{b, e.Loop}, s.Plan.EnvLimits(), s.storeClient(b.node, b.ID)
		e.Loop.Go("tool", func(t *task.Task) {
			tool(t, e, core.Options{Settings: b.Config, Dir: view.DataDir})
			s.kernel.At(s.kernel.Now(), func() {
				b.host.Crash(false)
				done()
			})
		})
		b.node.Poke()
	})
}
