package sim

import (
	"fmt"
	"time"

	"barnabas/core/config"
	"barnabas/core/security"
	"barnabas/core/task"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/workload/access"
)

// Some worlds have users. Their brokers have a listener more, where they ask clients who they are, and in some of them brokers and controllers
// ask each other, too.

// startVisitors starts the users of the plan.
func (w *world) startVisitors() {
	var doors []string
	for _, b := range w.brokers {
		if w.plan.Keeps(int(b.id)) {
			doors = append(doors, w.doorOf(b))
		}
	}
	for i := range w.plan.Clients {
		for _, g := range w.plan.Clients[i].Visitors {
			if !hasUsers(w.plan) {
				continue // the plan was made smaller
			}
			access.StartSASLUser(w.clients[i], access.SASLUserPlan{
				Visitor: g, Listeners: doors, StopAt: task.Instant(0).Add(w.plan.Virtual), MayBeStale: w.isBehind, KeepsConnections: w.keepsUsers, SessionLifetime: planinfo.ParseMillis(w.plan.Value("connections.max.reauth.ms")),
				Admin: security.Login{Mechanism: "SCRAM-SHA-256", User: config.Administrator, Password: w.plan.Value(planinfo.AdminPasswordConfig)},
			})
		}
	}
}

func (w *world) doorOf(b *broker) string {
	return fmt.Sprintf("%s:%d", w.network.HostOf(b.node), usersPort)
}

// isBehind says whether the broker at the door was out of service at any time since then. Nobody waits for such a one to learn of a change.
func (w *world) isBehind(door string, since task.Instant) bool {
	if w.cluster == nil {
		return false
	}
	for _, b := range w.brokers {
		if w.doorOf(b) == door {
			return b.isFormer || w.cluster.outUntil[b.id] >= since
		}
	}
	return true // another machine has taken its place
}

// keepsUsers says whether the broker at the door has had no reason to end connections since then.
func (w *world) keepsUsers(door string, since task.Instant) bool {
	for _, b := range w.brokers {
		if w.doorOf(b) == door {
			idle := b.settings.Duration("connections.max.idle.ms")
			address := w.addressOf(b)
			return b.up && b.upSince <= since && !w.stopping(address, since) && !w.wasCommanded(address, since) &&
				(idle < 0 || idle > time.Minute)
		}
	}
	return false
}
