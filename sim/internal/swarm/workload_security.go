package swarm

import (
	"fmt"
	"time"

	"barnabas/core/config"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/rng"
	"barnabas/sim/plan"
)

// drawGuests has some worlds have ACLs. Brokers and all other clients are super users there: what they may do does not change.
func (s *swarm) drawGuests() {
	d, rules := &drawer{random: s.random, stream: rng.StreamACLUsers}, &drawer{random: s.random, stream: rng.StreamACLs}
	if isDrawn := rules.oneIn(3) && !s.profile.fast && !s.profile.visitors; !isDrawn && !s.profile.guarded {
		return
	}
	s.Set("authorizer.class.name", config.StandardAuthorizer)
	s.Set("super.users", "User:ANONYMOUS")
	every, deeds := d.between(100*time.Millisecond, time.Second), plan.GuestDeeds()
	if !s.profile.guarded {
		every *= 2
	}
	deeds = deeds[:len(deeds)-1]
	g := plan.Guest{Topic: "guarded"}
	for at := d.upTo(2 * every); at < s.Virtual; at += time.Microsecond + d.upTo(2*every) {
		what := deeds[d.below(uint64(len(deeds)))]
		if d.oneIn(4) {
			what = "allow" // else there would be little to take away
		}
		if rules.oneIn(8) {
			what = "pair"
		}
		g.Deeds = append(g.Deeds, plan.Ask{ID: uint64(len(g.Deeds)), At: at, What: what})
	}
	s.addClient(plan.Client{Guests: []plan.Guest{g}})
}

// isGuarded says whether the world has ACLs.
func (s *swarm) isGuarded() bool { return s.Value("authorizer.class.name") != "" }

// drawVisitors has some worlds have users who come and go.
func (s *swarm) drawVisitors() {
	d := &drawer{random: s.random, stream: rng.StreamSASLUsers}
	more := &drawer{random: s.random, stream: rng.StreamReauthentication}
	if isDrawn := (d.oneIn(8) || more.oneIn(3)) && !s.profile.fast; !isDrawn && !s.profile.visitors || s.isGuarded() { // whose brokers know each other without passwords
		return
	}
	s.Set(planinfo.AdminPasswordConfig, "a password")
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
			s.Set("inter.broker.listener.name", planinfo.SASLListener)
			s.Set(config.BetweenBrokers, "SCRAM-SHA-512")
		}
		if controllers {
			s.Set(config.ToControllers, "SCRAM-SHA-512")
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
