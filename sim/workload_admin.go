package sim

import (
	"barnabas/core/task"
	"barnabas/sim/client"
)

// startAdmins starts the plan's admin workloads.
func (s *simulation) startAdmins() {
	for i := range s.plan.Clients {
		for _, a := range s.plan.Clients[i].Administrators {
			p := client.AdministratorPlan{Administrator: a, StopAt: task.Instant(0).Add(s.plan.Virtual)}
			s.admins = append(s.admins, s.clients[i].StartAdministrator(p))
		}
	}
}

// pendingAdmins describes what an admin workload is still waiting for, or returns "".
func (s *simulation) pendingAdmins() string {
	for _, a := range s.admins {
		if !a.Done() {
			return a.Pending()
		}
	}
	return ""
}

// admin returns the client that reassigns partitions, elects leaders and changes voters.
func (c *cluster) admin() *client.Client {
	if c.adminClient == nil {
		c.adminClient = c.sim.startClient(c.sim.clientOptions(clusterAdminID, 13))
		c.adminNode = c.sim.clientNodes[len(c.sim.clientNodes)-1]
	}
	c.adminNode.Poke() // otherwise a new task would wait for the client's next step
	return c.adminClient
}
