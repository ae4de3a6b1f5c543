package sim

import (
	"time"

	"barnabas/core/config"
	"barnabas/core/security"
	"barnabas/core/task"
	"barnabas/sim/internal/clients/workload"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/generate/planinfo"
)

// Some runs have SASL users. Their brokers have an additional listener that authenticates clients.
// In some of these runs, brokers and controllers also authenticate each other.

// startSASLUsers starts the plan's SASL users.
func (s *simulation) startSASLUsers() {
	var addresses []string
	for _, b := range s.machines.Brokers {
		if s.Plan.IsBroker(int(b.ID)) {
			addresses = append(addresses, b.SASLAddress())
		}
	}
	for i := range s.Plan.Clients {
		for _, g := range s.Plan.Clients[i].SASLUsers {
			if !machine.HasSASLListener(s.Plan) {
				continue // shrinking removed the listener
			}
			workload.StartSASLUser(s.Clients[i], workload.SASLUserPlan{
				SASLUser: g, Listeners: addresses, StopAt: instant(s.Plan.Virtual), MayBeStale: s.wasFencedSince, KeepsConnections: s.keptConnectionsSince, SessionLifetime: planinfo.ParseMillis(s.Plan.Value("connections.max.reauth.ms")),
				MayHaveRepeated: s.checks.Quorum.MayHaveRepeated,
				Admin:           security.Login{Mechanism: "SCRAM-SHA-256", User: config.Administrator, Password: s.Plan.Value(planinfo.AdminPasswordConfig)},
			})
		}
	}
}

// wasFencedSince reports whether the broker at the SASL address was fenced at any time since the
// given one. Metadata changes do not wait for a fenced broker, so it may be stale.
func (s *simulation) wasFencedSince(address string, since task.Instant) bool {
	if !s.IsCluster() {
		return false
	}
	for _, b := range s.machines.Brokers {
		if b.SASLAddress() == address {
			// older connections to that address lead to the zombie
			return b.IsZombie || s.ZombieOf(b.ID) != nil || s.checks.Availability.WasFenced(b.ID, since)
		}
	}
	return true // another machine has replaced it
}

// keptConnectionsSince reports whether the broker at the SASL address has had no reason to close
// connections since the given time.
func (s *simulation) keptConnectionsSince(address string, since task.Instant) bool {
	for _, b := range s.machines.Brokers {
		if b.SASLAddress() == address {
			idle := b.Config.Duration("connections.max.idle.ms")
			return b.Up && b.UpSince <= since && !s.WasStoppingSince(b.Address, since) && !s.checks.InjectedErrorSince(b.Address, since) &&
				b.DisconnectedAt < since && (idle < 0 || idle > time.Minute)
		}
	}
	return false
}
