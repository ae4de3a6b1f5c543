package config

import (
	"slices"
	"strings"

	"barnabas/core/mutant"
)

// NodeUsers returns the users that SCRAM JAAS configs define on the inter-broker listener and the
// controller listeners.
func (s *Settings) NodeUsers() (users []User) {
	for i := range s.jaas {
		if j := &s.jaas[i]; s.definesNodeUser(j) {
			users = append(users, j.user())
		}
	}
	return users
}

// IsNodeIdentity reports whether nodes may have the user's name on each other's listeners: admin,
// a user that this node authenticates as, or ANONYMOUS, which nodes are without authentication.
func (s *Settings) IsNodeIdentity(name string) bool {
	logins := []*Login{s.Login(s.ControllerListener(), ControllerMechanism)}
	if len(s.listeners) > 0 {
		logins = append(logins, s.Login(s.listeners[s.interBroker], InterBrokerMechanism))
	}
	return name == "ANONYMOUS" || name == Administrator && s.AdminPassword() != "" ||
		slices.ContainsFunc(s.NodeUsers(), func(u User) bool { return u.Name == name }) ||
		slices.ContainsFunc(logins, func(l *Login) bool { return l != nil && l.Password != "" && l.User == name })
}

func (j *jaasConfig) user() User {
	return User{j.module.option("username"), j.module.option("password"), j.mechanism}
}

func (s *Settings) definesNodeUser(j *jaasConfig) bool {
	if j.mechanism == "PLAIN" || j.module.option("username") == "" {
		return false
	}
	if mutant.On(mutant.JAASLoginForClients) {
		return true
	}
	isNamed := func(l Listener) bool { return strings.EqualFold(l.Name, j.listener) }
	return len(s.listeners) > 0 && isNamed(s.listeners[s.interBroker]) || isNamed(s.ControllerListener()) ||
		slices.ContainsFunc(s.controllerListeners, isNamed)
}
