package sim

import (
	"barnabas/core/task"
	"barnabas/sim/client"
)

// startAdministrators starts those of the plan.
func (w *world) startAdministrators() {
	for i := range w.plan.Clients {
		for _, a := range w.plan.Clients[i].Administrators {
			p := client.AdministratorPlan{Administrator: a, StopAt: task.Instant(0).Add(w.plan.Virtual)}
			w.admins = append(w.admins, w.clients[i].StartAdministrator(p))
		}
	}
}

// unsettledAdministrators says what has not come true yet that an administrator waits for, or nothing.
func (w *world) unsettledAdministrators() string {
	for _, a := range w.admins {
		if !a.Done() {
			return a.Pending()
		}
	}
	return ""
}

// administrator returns the client that moves partitions and leaders.
func (c *cluster) administrator() *client.Client {
	if c.mover == nil {
		c.mover = c.world.startClient(c.world.clientOptions(moverID, 13))
		c.desk = c.world.clientNodes[len(c.world.clientNodes)-1]
	}
	c.desk.Poke() // else a new task waits for the client's next step
	return c.mover
}
