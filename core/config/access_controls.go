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
	Loopback            []string // those of Open that only this machine can reach
}

// AccessControls returns the access controls of the static configs.
func (s *Settings) AccessControls() AccessControls { return s.accessControlsOf(s.AllListeners()) }

// ClientAccessControls is AccessControls without the controller listeners.
func (s *Settings) ClientAccessControls() AccessControls { return s.accessControlsOf(s.listeners) }

func (s *Settings) accessControlsOf(listeners []Listener) AccessControls {
	a := AccessControls{HasAuthorizer: s.HasAuthorizer()}
	for _, l := range listeners {
		if s.Authenticates(l) {
			a.Authenticated = append(a.Authenticated, l.Name)
			continue
		}
		a.Open = append(a.Open, l.Name)
		isRemote := func(other Listener) bool { return other.Name == l.Name && other.isRemote() }
		if l.Address != "" && !slices.ContainsFunc(listeners, isRemote) {
			a.Loopback = append(a.Loopback, l.Name)
		}
	}
	if len(a.Authenticated) == 0 {
		a.Open, a.Loopback = nil, nil
	}
	return a
}

// isRemote reports whether this node listens on an address that other machines can reach.
func (l Listener) isRemote() bool {
	host := strings.Trim(l.Address[:max(strings.LastIndexByte(l.Address, ':'), 0)], "[]")
	return l.Address != "" && !isLoopback(host) && !strings.HasPrefix(host, "127.")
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
	if problem := s.droppedAuthentication(earlier); problem != "" && !slices.Contains(consent, authentication) {
		problems = append(problems, problem)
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

// droppedAuthentication describes how the settings admit clients that had to authenticate, or returns
// "". A listener that authenticated may be gone if another one for the same peers authenticates.
func (s *Settings) droppedAuthentication(earlier AccessControls) string {
	all, successors := s.AllListeners(), s.listeners
	if len(successors) == 0 {
		successors = s.controllerListeners
	}
	mayBeGone := slices.ContainsFunc(successors, s.Authenticates)
	for _, name := range earlier.Authenticated {
		i := slices.IndexFunc(all, func(l Listener) bool { return l.Name == name })
		if i < 0 && !mayBeGone || i >= 0 && !s.Authenticates(all[i]) {
			return "clients had to authenticate, but this start would admit them without SASL or a " +
				"certificate (--tls, listeners or ssl.client.auth is missing)"
		}
	}
	for _, l := range all {
		if len(earlier.Authenticated) > 0 && !s.Authenticates(l) && !s.wasOpen(l, earlier) {
			return fmt.Sprintf("clients had to authenticate, but this start would newly admit them without SASL or a "+
				"certificate on the listener %s", strings.TrimSuffix(l.Name+"://"+l.Address, "://"))
		}
	}
	return ""
}

// wasOpen reports whether the listener's peers were already admitted without authentication. A node
// that has an open listener may add an open controller listener, as it does to become a voter.
func (s *Settings) wasOpen(l Listener, earlier AccessControls) bool {
	if slices.Contains(earlier.Open, l.Name) {
		return !l.isRemote() || !slices.Contains(earlier.Loopback, l.Name)
	}
	return len(earlier.Open) > 0 && containsFold(s.List("controller.listener.names"), l.Name)
}
