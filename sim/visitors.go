package sim

import (
	"fmt"
	"strings"
	"time"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/security"
	"barnabas/core/task"
	"barnabas/sim/client"
	"barnabas/sim/plan"
	"barnabas/sim/simworld"
)

// Some worlds have users. Their brokers have a listener more, where they ask clients who they are, and in some of them brokers and controllers
// ask each other, too.

const (
	usersListener = "USERS"
	usersPort     = 9094
	adminPassword = "admin.password"
	ofControllers = config.ToControllers
)

// streamReturns is of the draws about users who log in again.
const streamReturns env.Stream = env.StreamSimulator + 323

// drawVisitors has some worlds have users who come and go.
func (s *swarm) drawVisitors() {
	d := &drawer{random: s.random, stream: streamVisitor}
	more := &drawer{random: s.random, stream: streamReturns}
	if isDrawn := (d.oneIn(8) || more.oneIn(3)) && !s.profile.fast; !isDrawn && !s.profile.visitors || s.isGuarded() { // whose brokers know each other without passwords
		return
	}
	s.Set(adminPassword, "a password")
	s.Set("sasl.enabled.mechanisms", "SCRAM-SHA-256,SCRAM-SHA-512,PLAIN")
	if d.oneIn(2) {
		s.Set("connections.max.reauth.ms", fmt.Sprint(1000+d.below(10_000)))
	}
	if d.oneIn(2) {
		s.Set("connection.failed.authentication.delay.ms", fmt.Sprint(d.below(300)))
	}
	if d.oneIn(2) {
		s.Set("sasl.server.max.receive.size", "1024")
	}
	if between, controllers := d.oneIn(2), d.oneIn(2); s.Brokers() > 1 {
		if between {
			s.Set("inter.broker.listener.name", usersListener)
			s.Set(config.BetweenBrokers, "SCRAM-SHA-512")
		}
		if controllers {
			s.Set(ofControllers, "SCRAM-SHA-512")
		}
	}
	whats, every := plan.Visits()[:4], d.between(200*time.Millisecond, 2*time.Second)
	for i := range 1 + d.below(2) {
		g := plan.Visitor{ID: i, User: fmt.Sprint("visitor-", i)}
		for at := d.upTo(2 * every); at < s.Virtual; at += time.Microsecond + d.upTo(2*every) {
			what := whats[d.below(uint64(len(whats)))]
			if d.oneIn(3) {
				what = "ask"
			}
			if more.oneIn(4) {
				what = []string{"return", "return", "renew"}[more.below(3)]
			}
			g.Visits = append(g.Visits, plan.Visit{ID: uint64(len(g.Visits)), At: at, What: what})
		}
		s.addClient(plan.Client{Visitors: []plan.Visitor{g}})
	}
}

// hasUsers says whether brokers of the plan ask clients who they are.
func hasUsers(p *plan.Plan) bool { return p.Value(adminPassword) != "" }

// withUsers adds the listener to the place that a broker has in a cluster.
func withUsers(p *plan.Plan, id int, place []config.Pair) []config.Pair {
	if !hasUsers(p) {
		return place
	}
	for i := range place {
		switch place[i].Name {
		case "listeners":
			if p.Keeps(id) {
				place[i].Value += fmt.Sprintf(",%s://%s:%d", usersListener, simworld.HostName(id), usersPort)
			}
		case "listener.security.protocol.map":
			if p.Value(ofControllers) != "" {
				place[i].Value = strings.Replace(place[i].Value, "CONTROLLER:PLAINTEXT", "CONTROLLER:SASL_PLAINTEXT", 1)
			}
			place[i].Value += "," + usersListener + ":SASL_PLAINTEXT"
		}
	}
	return place
}

// listenersOf returns those of a broker that is alone.
func (b *broker) listenersAlone() []config.Listener {
	host := b.world.network.HostOf(b.node)
	all := config.PlainListener(fmt.Sprintf("%s:%d", host, simworld.BrokerPort))
	if hasUsers(b.world.plan) {
		all = append(all, config.Listener{Name: usersListener, Address: fmt.Sprintf("%s:%d", host, usersPort), Protocol: config.SASLPlaintext})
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
			w.clients[i].StartVisitor(client.VisitorPlan{
				Visitor: g, Doors: doors, StopAt: task.Instant(0).Add(w.plan.Virtual), Behind: w.isBehind, Keeps: w.keepsUsers, Session: milliseconds(w.plan.Value("connections.max.reauth.ms")),
				Admin: security.Login{Mechanism: "SCRAM-SHA-256", User: config.Administrator, Password: w.plan.Value(adminPassword)},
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
