package swarm

import (
	"fmt"
	"time"

	"barnabas/core/config"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// genACLUsers enables ACLs in some runs and adds a user that they apply to. Brokers and all other
// clients are super users, so they are unaffected.
func (g *generator) genACLUsers() {
	rnd, rules := g.sequence(rng.StreamACLUsers), g.sequence(rng.StreamACLs)
	if chosen := rules.oneIn(3) && !g.profile.fast && !g.profile.saslUsers; !chosen && !g.profile.acls {
		return
	}
	g.Set("authorizer.class.name", config.StandardAuthorizer)
	g.Set("super.users", "User:ANONYMOUS")
	interval, actions := rnd.between(100*time.Millisecond, time.Second), plan.ACLUserActions()
	if !g.profile.acls {
		interval *= 2
	}
	actions = actions[:len(actions)-1]
	user := plan.ACLUser{Topic: "guarded"}
	for at := range g.randomTimes(rnd, interval) {
		kind := actions[rnd.below(uint64(len(actions)))]
		if rnd.oneIn(4) {
			kind = "allow" // otherwise there would be few permissions to revoke
		}
		if rules.oneIn(8) {
			kind = "pair"
		}
		user.Actions = append(user.Actions, plan.Action{ID: uint64(len(user.Actions)), At: at, Kind: kind})
	}
	g.addClient(plan.Client{ACLUsers: []plan.ACLUser{user}})
}

// hasACLs reports whether the plan enables the authorizer.
func (g *generator) hasACLs() bool { return g.Value("authorizer.class.name") != "" }

// genSASLUsers, in some runs, adds SASL users that are repeatedly created and deleted.
func (g *generator) genSASLUsers() {
	rnd := g.sequence(rng.StreamSASLUsers)
	more := g.sequence(rng.StreamReauthentication)
	// with ACLs, brokers identify each other without passwords
	if chosen := (rnd.oneIn(8) || more.oneIn(3)) && !g.profile.fast; !chosen && !g.profile.saslUsers || g.hasACLs() {
		return
	}
	g.Set(planinfo.AdminPasswordConfig, "a password")
	g.Set("sasl.enabled.mechanisms", "SCRAM-SHA-256,SCRAM-SHA-512,PLAIN")
	if rnd.oneIn(2) {
		g.Set("connections.max.reauth.ms", fmt.Sprint(1000+rnd.below(10_000)))
	}
	if rnd.oneIn(2) {
		g.Set("connection.failed.authentication.delay.ms", fmt.Sprint(rnd.below(300)))
	}
	if rnd.oneIn(2) {
		g.Set("sasl.server.max.receive.size", "1024")
	}
	if between, controllers := rnd.oneIn(2), rnd.oneIn(2); g.Brokers() > 1 {
		if between {
			g.Set("inter.broker.listener.name", planinfo.SASLListener)
			g.Set(config.InterBrokerMechanism, "SCRAM-SHA-512")
		}
		if controllers {
			g.Set(config.ControllerMechanism, "SCRAM-SHA-512")
		}
	}
	actions, interval := plan.SASLUserActions()[:4], rnd.between(200*time.Millisecond, 2*time.Second)
	for i := range 1 + rnd.below(2) {
		user := plan.SASLUser{ID: i, User: fmt.Sprint("visitor-", i)}
		for at := range g.randomTimes(rnd, interval) {
			kind := actions[rnd.below(uint64(len(actions)))]
			if rnd.oneIn(3) {
				kind = "ask"
			}
			if more.oneIn(4) {
				kind = []string{"return", "return", "renew"}[more.below(3)]
			}
			user.Actions = append(user.Actions, plan.SASLUserAction{ID: uint64(len(user.Actions)), At: at, Kind: kind})
		}
		g.addClient(plan.Client{SASLUsers: []plan.SASLUser{user}})
	}
}
