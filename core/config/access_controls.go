package config

import (
	"fmt"
	"slices"
	"strings"
)

// A start that lacks the earlier authorizer or authentication is rejected (rule S60). Keeping them
// would not help, because super users, key stores and the like are usually missing too. An empty
// value is no consent, since that is what a template makes of an unset variable. Nor is a value that
// the previous start had too, since one that was left in a file would disable the check for good.

// downgradeConfig lists the access controls that a start may drop.
const (
	downgradeConfig = "security.downgrade"
	authentication  = "authentication"
	authorization   = "authorization"
)

const ignoreACLsConfig = "takeover.ignore.acls"

// AccessControls are the ways in which a node restricts its clients.
type AccessControls struct {
	HasAuthorizer bool
	// Authenticated has the names of the listeners that require SASL or a client certificate, and
	// Open those of the other listeners. Open is empty if no listener authenticates.
	Authenticated, Open []string
}

// AccessControls returns the access controls of the static configs.
func (s *Settings) AccessControls() AccessControls {
	a := AccessControls{HasAuthorizer: s.HasAuthorizer()}
	for _, l := range s.AllListeners() {
		if s.Authenticates(l) {
			a.Authenticated = append(a.Authenticated, l.Name)
		} else {
			a.Open = append(a.Open, l.Name)
		}
	}
	if len(a.Authenticated) == 0 {
		a.Open = nil
	}
	return a
}

// Authenticates reports whether the listener requires SASL or a client certificate.
func (s *Settings) Authenticates(l Listener) bool {
	return l.Protocol.HasSASL() || l.Protocol.HasTLS() && s.ListenerValue(l.Name, "ssl.client.auth") == "required"
}

// MayIgnoreACLs reports whether the operator consents to a start without an authorizer.
func (s *Settings) MayIgnoreACLs() bool {
	return s.Bool(ignoreACLsConfig) || slices.Contains(s.List(downgradeConfig), authorization)
}

// newConsent returns the access controls that this start may drop, given the previous start's pairs.
func (s *Settings) newConsent(earlier []Pair) (consent []string) {
	isNew := func(name string) bool {
		return hasNewPair(slices.DeleteFunc(s.Protective(), func(p Pair) bool { return p.Name != name }), earlier)
	}
	if isNew(downgradeConfig) {
		consent = slices.Clone(s.List(downgradeConfig))
	}
	if s.Bool(ignoreACLsConfig) && isNew(ignoreACLsConfig) && !slices.Contains(consent, authorization) {
		consent = append(consent, authorization)
	}
	return consent
}

// CheckAccessControls returns an error if the settings drop an earlier access control without consent.
// A consent does not count if it only repeats earlierPairs.
func (s *Settings) CheckAccessControls(earlier AccessControls, earlierPairs []Pair) error {
	consent := s.newConsent(earlierPairs)
	var problems, dropped []string
	if !s.keepsAuthentication(earlier) && !slices.Contains(consent, authentication) {
		problems = append(problems, "clients had to authenticate, but this start would admit them without SASL or a "+
			"certificate (--tls, listeners or ssl.client.auth is missing)")
		dropped = append(dropped, authentication)
	}
	if earlier.HasAuthorizer && !s.HasAuthorizer() && !slices.Contains(consent, authorization) {
		problems = append(problems, "ACLs applied, but this start would allow every client everything (--acls or "+
			authorizerConfig+" is missing)")
		dropped = append(dropped, authorization)
	}
	if len(dropped) == 0 {
		return nil
	}
	// A consent that was already given must stay in the advice.
	flags := newFlags(downgradeConfig, strings.Join(append(consent, dropped...), ","), earlierPairs)
	return fmt.Errorf("%s; restore the earlier config or, to give that up, start once with %s", strings.Join(problems, "; "), flags)
}

// keepsAuthentication reports whether each listener that authenticated still does. One may be gone
// if another listener for the same peers authenticates, and no listener is newly open: that one
// could be the same listener under another name.
func (s *Settings) keepsAuthentication(earlier AccessControls) bool {
	all, successors := s.AllListeners(), s.listeners
	if len(successors) == 0 {
		successors = s.controllerListeners
	}
	isNewlyOpen := func(l Listener) bool { return !s.Authenticates(l) && !slices.Contains(earlier.Open, l.Name) }
	mayBeGone := slices.ContainsFunc(successors, s.Authenticates) && !slices.ContainsFunc(all, isNewlyOpen)
	for _, name := range earlier.Authenticated {
		i := slices.IndexFunc(all, func(l Listener) bool { return l.Name == name })
		if i < 0 && !mayBeGone || i >= 0 && !s.Authenticates(all[i]) {
			return false
		}
	}
	return true
}
