package sim

import (
	"fmt"
	"strings"
	"time"

	"barnabas/core/config"
	"barnabas/core/security"
	"barnabas/core/task"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/workload/access"
	"barnabas/sim/plan"
	"barnabas/sim/simworld"
)

// Some worlds have users. Their brokers have a listener more, where they ask clients who they are, and in some of them brokers and controllers
// ask each other, too.

// usersPort is the port of the listener that authenticates clients.
const usersPort = 9094

// hasUsers says whether brokers of the plan ask clients who they are.
func hasUsers(p *plan.Plan) bool { return p.Value(planinfo.AdminPasswordConfig) != "" }

// withUsers adds the listener to the place that a broker has in a cluster.
func withUsers(p *plan.Plan, id int, place []config.Pair) []config.Pair {
	if !hasUsers(p) {
		return place
	}
	for i := range place {
		switch place[i].Name {
		case "listeners":
			if p.Keeps(id) {
				place[i].Value += fmt.Sprintf(",%s://%s:%d", planinfo.SASLListener, simworld.HostName(id), usersPort)
			}
		case "listener.security.protocol.map":
			if p.Value(config.ToControllers) != "" {
				place[i].Value = strings.Replace(place[i].Value, "CONTROLLER:PLAINTEXT", "CONTROLLER:SASL_PLAINTEXT", 1)
			}
			place[i].Value += "," + planinfo.SASLListener + ":SASL_PLAINTEXT"
		}
	}
	return place
}

// listenersOf returns those of a broker that is alone.
func (b *broker) listenersAlone() []config.Listener {
	host := b.world.network.HostOf(b.node)
	all := config.PlainListener(fmt.Sprintf("%s:%d", host, simworld.BrokerPort))
	if hasUsers(b.world.plan) {
		all = append(all, config.Listener{Name: planinfo.SASLListener, Address: fmt.Sprintf("%s:%d", host, usersPort), Protocol: config.SASLPlaintext})
	}
	return all
}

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

// noteOut notes which brokers are out of service, as it is committed.
func (c *cluster) noteOut() {
	for _, b := range c.world.brokers {
		registered, ok := c.image.Brokers.Get(b.id)
		if isOut := !ok || registered.Fenced; isOut {
			c.outUntil[b.id] = task.Never
		} else if c.outUntil[b.id] == task.Never {
			c.outUntil[b.id] = c.world.kernel.Now()
		}
	}
}
