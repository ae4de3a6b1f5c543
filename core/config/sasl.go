package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Administrator is the user of admin.password. It lives in the settings, not in the metadata: a new cluster has somebody who may make users,
// and whoever may restart a broker can always come in again.
const Administrator = "admin"

// User is a user whose password stands in the settings.
type User struct {
	Name, Password string
	// Mechanism is the only one with which the user may log in; "": any that is enabled.
	Mechanism string
}

// Login is how this node logs in to others.
type Login struct {
	Mechanism, User, Password string
	// Token is the address of the file with the token, instead of user and password (OAUTHBEARER): file:/PATH.
	Token string
}

// HasSASL says whether the protocol begins with who the client is.
func (p Protocol) HasSASL() bool { return p == SASLPlaintext || p == SASLTLS }

// jaasConfig is a text for one mechanism of one listener: listener.name.LISTENER.MECHANISM.sasl.jaas.config.
type jaasConfig struct {
	listener, mechanism string // in capitals
	pair                Pair
	module              loginModule
	isFromFile          bool
}

const jaasSuffix = ".sasl.jaas.config"

// splitJAASName finds the listener and the mechanism that such a name is of.
func splitJAASName(name string) (listener, mechanism string, ok bool) {
	rest, isOfListener := strings.CutPrefix(name, listenerNamePrefix)
	rest, isJAAS := strings.CutSuffix(rest, jaasSuffix)
	dot := strings.LastIndexByte(rest, '.')
	if !isOfListener || !isJAAS || dot < 0 {
		return "", "", false
	}
	return strings.ToUpper(rest[:dot]), strings.ToUpper(rest[dot+1:]), true
}

// addJAASConfig keeps such a text. It is read only where the mechanism is enabled.
func (s *Settings) addJAASConfig(p Pair) {
	listener, mechanism, _ := splitJAASName(p.Name)
	s.jaas = slices.DeleteFunc(s.jaas, func(j jaasConfig) bool { return j.listener == listener && j.mechanism == mechanism })
	s.jaas = append(s.jaas, jaasConfig{listener: listener, mechanism: mechanism, pair: p})
}

// Mechanisms returns how clients of a listener may log in.
func (s *Settings) Mechanisms(listener string) []string {
	return s.listenerValue(listener, "sasl.enabled.mechanisms").list
}

// Users returns the configured users who may log in on a listener. The username of a SCRAM JAAS
// config is one only on a listener for nodes, which authenticate each other before they have the metadata.
func (s *Settings) Users(listener string) (users []User) {
	if password := s.AdminPassword(); password != "" {
		users = append(users, User{Name: Administrator, Password: password})
	}
	for _, j := range s.jaas {
		if !strings.EqualFold(j.listener, listener) {
			continue
		}
		if s.definesNodeUser(&j) {
			users = append(users, j.user())
		}
		for _, o := range j.module.options {
			if name, isUser := strings.CutPrefix(o.name, "user_"); isUser {
				users = append(users, User{name, o.value, j.mechanism})
			}
		}
	}
	return users
}

// AdminPassword returns the administrator's, or "" if there is none.
func (s *Settings) AdminPassword() string { return s.values[rowIndex("admin.password")].text }

// Login returns how this node logs in on a listener of other nodes, or nil where nobody asks. mechanism is the setting that says how.
func (s *Settings) Login(l Listener, mechanism string) *Login {
	if !l.Protocol.HasSASL() {
		return nil
	}
	login := &Login{Mechanism: s.String(mechanism), User: Administrator, Password: s.AdminPassword()}
	for _, j := range s.jaas {
		if j.mechanism == login.Mechanism && strings.EqualFold(j.listener, l.Name) && j.module.option("username") != "" {
			login.User, login.Password = j.module.option("username"), j.module.option("password")
		}
	}
	return login
}

// The settings that say how nodes log in to each other.
const (
	InterBrokerMechanism = "sasl.mechanism.inter.broker.protocol"
	ControllerMechanism  = "sasl.mechanism.controller.protocol"
)

// checkSASL refuses ways to log in that are not here, where they would count.
func (s *Settings) checkSASL() error {
	var errs []error
	for _, l := range slices.Concat(s.listeners, s.controllerListeners) {
		if l.Protocol.HasSASL() {
			errs = append(errs, s.checkListenerSASL(l))
		}
	}
	if len(s.listeners) > 0 && s.isCluster() {
		errs = append(errs, s.checkNodeCredentials(s.listeners[s.interBroker], InterBrokerMechanism))
	}
	if s.isCluster() || len(s.voters) == 1 && !s.IsVoter() {
		errs = append(errs, s.checkNodeCredentials(s.ControllerListener(), ControllerMechanism))
	}
	return errors.Join(errs...)
}

// isCluster says whether the settings name other nodes.
func (s *Settings) isCluster() bool {
	return len(s.voters) > 1 || len(s.List("controller.quorum.bootstrap.servers")) > 0
}

func (s *Settings) checkListenerSASL(l Listener) error {
	mechanisms := s.Mechanisms(l.Name)
	if len(mechanisms) == 0 {
		return fmt.Errorf("listener %s asks who clients are, and sasl.enabled.mechanisms has no way to say it", l.Name)
	}
	var errs []error
	for _, m := range mechanisms {
		if loginModules[m] == "" {
			errs = append(errs, fmt.Errorf("listener %s: there is no %s here; sasl.enabled.mechanisms takes SCRAM-SHA-256, SCRAM-SHA-512, PLAIN and OAUTHBEARER",
				l.Name, printable(m)))
		}
		if m == oauthMechanism {
			errs = append(errs, s.checkOAuth(l.Name))
		}
	}
	return errors.Join(errs...)
}

// checkNodeCredentials sees to it that this node can say who it is where other nodes ask.
func (s *Settings) checkNodeCredentials(l Listener, mechanism string) error {
	login := s.Login(l, mechanism)
	switch {
	case login == nil:
		return nil
	case login.Mechanism == oauthMechanism:
		return fmt.Errorf("%s: nodes know each other by a password, and tokens are for clients; take SCRAM-SHA-256, SCRAM-SHA-512 or PLAIN", s.describe(mechanism))
	case loginModules[login.Mechanism] == "":
		return fmt.Errorf("%s: there is no such mechanism here; take SCRAM-SHA-256, SCRAM-SHA-512 or PLAIN", s.describe(mechanism))
	case login.Password == "":
		return fmt.Errorf("listener %s asks other nodes who they are, and nothing says who this one is: set admin.password.file alike on all nodes, or %s%s.%s%s",
			l.Name, listenerNamePrefix, strings.ToLower(l.Name), strings.ToLower(login.Mechanism), jaasSuffix)
	}
	return nil
}

// SessionMax returns how long a user's SASL session lasts before re-authentication; 0 means no limit.
// Nodes do not re-authenticate, so the users that they authenticate as have no limit.
func (s *Settings) SessionMax(l Listener, mechanism, user string) time.Duration {
	isNode := func(on Listener, mechanismConfig string) bool {
		login := s.Login(on, mechanismConfig)
		return on.Name == l.Name && login != nil && login.User == user && login.Password != ""
	}
	if user == Administrator && s.AdminPassword() != "" || isNode(s.ControllerListener(), ControllerMechanism) ||
		len(s.listeners) > 0 && isNode(s.listeners[s.interBroker], InterBrokerMechanism) {
		return 0
	}
	return milliseconds(s.mechanismValue(l.Name, mechanism, "connections.max.reauth.ms").number)
}

// MaxUnauthenticatedBytes returns how long a request on a listener may be before the client has logged in.
func (s *Settings) MaxUnauthenticatedBytes(listener string) int {
	return int(s.listenerValue(listener, "sasl.server.max.receive.size").number)
}
