package config

import (
	"fmt"
	"slices"
	"strings"
)

// A start that lacks the earlier authorizer or authentication is rejected (rule S60). Keeping them
// would not help, because super users, key stores and the like are usually missing too. An empty
// value is no consent, since that is what a template makes of an unset variable.

// downgradeConfig lists the access controls that a start may drop.
const (
	downgradeConfig = "security.downgrade"
	authentication  = "authentication"
	authorization   = "authorization"
)

// AccessControls are the ways in which a node restricts its clients.
type AccessControls struct {
	HasAuthorizer bool
	// Authenticated has the names of the listeners that require SASL or a client certificate.
	Authenticated []string
}

// AccessControls returns the access controls of the static configs.
func (s *Settings) AccessControls() AccessControls {
	a := AccessControls{HasAuthorizer: s.HasAuthorizer()}
	for _, l := range s.AllListeners() {
		if s.Authenticates(l) && !slices.Contains(a.Authenticated, l.Name) {
			a.Authenticated = append(a.Authenticated, l.Name)
		}
	}
	return a
}

// Authenticates reports whether the listener requires SASL or a client certificate.
func (s *Settings) Authenticates(l Listener) bool {
	return l.Protocol.HasSASL() || l.Protocol.HasTLS() && s.ListenerValue(l.Name, "ssl.client.auth") == "required"
}

// MayIgnoreACLs reports whether the operator consents to a start without an authorizer.
func (s *Settings) MayIgnoreACLs() bool {
	return s.Bool("takeover.ignore.acls") || slices.Contains(s.List(downgradeConfig), authorization)
}

// CheckAccessControls returns an error if the settings drop an earlier access control without consent.
func (s *Settings) CheckAccessControls(earlier AccessControls) error {
	var problems, dropped []string
	if !s.keepsAuthentication(earlier.Authenticated) && !slices.Contains(s.List(downgradeConfig), authentication) {
		problems = append(problems, "clients had to authenticate, but this start would admit them without SASL or a "+
			"certificate (--tls, listeners or ssl.client.auth is missing)")
		dropped = append(dropped, authentication)
	}
	if earlier.HasAuthorizer && !s.HasAuthorizer() && !s.MayIgnoreACLs() {
		problems = append(problems, "ACLs applied, but this start would allow every client everything (--acls or "+
			authorizerConfig+" is missing)")
		dropped = append(dropped, authorization)
	}
	if len(dropped) == 0 {
		return nil
	}
	// A consent that was already given must stay in the advice.
	consent := strings.Join(append(s.List(downgradeConfig), dropped...), ",")
	return fmt.Errorf("%s; restore the earlier config or, to give that up, start once with --set %s=%s",
		strings.Join(problems, "; "), downgradeConfig, consent)
}

// keepsAuthentication reports whether each of the named listeners still authenticates or, if it is
// gone, whether another one for the same peers does.
func (s *Settings) keepsAuthentication(names []string) bool {
	all, successors := s.AllListeners(), s.listeners
	if len(successors) == 0 {
		successors = s.controllerListeners
	}
	for _, name := range names {
		candidates := successors
		if i := slices.IndexFunc(all, func(l Listener) bool { return l.Name == name }); i >= 0 {
			candidates = all[i : i+1]
		}
		if !slices.ContainsFunc(candidates, s.Authenticates) {
			return false
		}
	}
	return true
}
