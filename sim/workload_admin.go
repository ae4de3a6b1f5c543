package sim

import "barnabas/sim/internal/clients/client"

// startAdmins starts the plan's admin workloads.
func (s *simulation) startAdmins() {
	for i := range s.Plan.Clients {
		for _, a := range s.Plan.Clients[i].Administrators {
			p := client.AdministratorPlan{Administrator: a, StopAt: instant(s.Plan.Virtual)}
			s.admins = append(s.admins, s.Clients[i].StartAdministrator(p))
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
