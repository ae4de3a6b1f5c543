package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Administrator is the user defined by admin.password. It lives in the config rather than the
// metadata, so that a new cluster has a user who can create others, and an operator who can restart
// a broker can always regain access.
const Administrator = "admin"

// User is a user whose password is in the config.
type User struct {
	Name, Password string
	// Mechanism restricts the user to one SASL mechanism. "" allows any enabled one.
	Mechanism string
}

// Login holds the SASL credentials for outgoing connections.
type Login struct {
	Mechanism, User, Password string
	// Token is the file: URL of an OAUTHBEARER token, used instead of a user and password.
	Token string
	// Kerberos holds the credentials of GSSAPI, and is nil for other mechanisms.
	Kerberos *Kerberos
}

// HasSASL reports whether the protocol uses SASL authentication.
func (p Protocol) HasSASL() bool { return p == SASLPlaintext || p == SASLTLS }

// jaasConfig is the JAAS config for one mechanism of one listener:
// listener.name.LISTENER.MECHANISM.sasl.jaas.config.
type jaasConfig struct {
	listener, mechanism string // upper case
	pair                Pair
	module              loginModule
	isFromFile          bool
}

const jaasSuffix = ".sasl.jaas.config"

// splitJAASName returns the listener and the mechanism in the name of a JAAS config.
func splitJAASName(name string) (listener, mechanism string, ok bool) {
	rest, isOfListener := strings.CutPrefix(name, listenerNamePrefix)
	rest, isJAAS := strings.CutSuffix(rest, jaasSuffix)
	dot := strings.LastIndexByte(rest, '.')
	if !isOfListener || !isJAAS || dot < 0 {
		return "", "", false
	}
	return strings.ToUpper(rest[:dot]), strings.ToUpper(rest[dot+1:]), true
}

// addJAASConfig stores a JAAS config. It is parsed later, and only if its mechanism is in use.
func (s *Settings) addJAASConfig(p Pair) {
	listener, mechanism, _ := splitJAASName(p.Name)
	s.jaas = slices.DeleteFunc(s.jaas, func(j jaasConfig) bool { return j.listener == listener && j.mechanism == mechanism })
	s.jaas = append(s.jaas, jaasConfig{listener: listener, mechanism: mechanism, pair: p})
}

// loginModuleOf returns the login module of a listener's mechanism, which is empty if there is none.
func (s *Settings) loginModuleOf(listener, mechanism string) loginModule {
	for _, j := range s.jaas {
		if j.listener == listener && j.mechanism == mechanism {
			return j.module
		}
	}
	return loginModule{}
}

// Mechanisms returns the SASL mechanisms enabled on a listener.
func (s *Settings) Mechanisms(listener string) []string {
	return s.listenerValue(listener, "sasl.enabled.mechanisms").list
}

// Users returns the configured users of a listener. The username of a SCRAM JAAS config counts only
// on inter-broker and controller listeners, because nodes authenticate each other before they have
// the metadata.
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

// AdminPassword returns the value of admin.password, or "".
func (s *Settings) AdminPassword() string { return s.values[rowIndex("admin.password")].text }

// Login returns this node's credentials for another node's listener, or nil if it has no SASL.
// mechanism is the name of the config that selects the mechanism.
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

// The configs that select the SASL mechanism between nodes.
const (
	InterBrokerMechanism = "sasl.mechanism.inter.broker.protocol"
	ControllerMechanism  = "sasl.mechanism.controller.protocol"
)

// checkSASL validates the SASL configs that are in use.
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

// isCluster reports whether the config names other nodes.
func (s *Settings) isCluster() bool {
	return len(s.voters) > 1 || len(s.List("controller.quorum.bootstrap.servers")) > 0
}

func (s *Settings) checkListenerSASL(l Listener) error {
	mechanisms := s.Mechanisms(l.Name)
	if len(mechanisms) == 0 {
		return fmt.Errorf("listener %s uses SASL, but sasl.enabled.mechanisms is empty", l.Name)
	}
	var errs []error
	for _, m := range mechanisms {
		if loginModules[m] == "" {
			errs = append(errs, fmt.Errorf("listener %s: %s is not supported; sasl.enabled.mechanisms accepts SCRAM-SHA-256, SCRAM-SHA-512, PLAIN, OAUTHBEARER and GSSAPI",
				l.Name, printable(m)))
		}
		if m == oauthMechanism {
			errs = append(errs, s.checkOAuth(l.Name))
		}
		if m == kerberosMechanism {
			_, err := s.Kerberos(l)
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// checkNodeCredentials checks that this node can authenticate to other nodes on the listener.
func (s *Settings) checkNodeCredentials(l Listener, mechanism string) error {
	login := s.Login(l, mechanism)
	switch {
	case login == nil:
		return nil
	case s.requiresKerberos(l, login):
		return errors.New(noKerberosBetweenNodes(l, mechanism))
	case login.Mechanism == oauthMechanism:
		return fmt.Errorf("%s: nodes authenticate to each other with passwords, not tokens; use SCRAM-SHA-256, SCRAM-SHA-512 or PLAIN", s.describe(mechanism))
	case loginModules[login.Mechanism] == "":
		return fmt.Errorf("%s: unsupported mechanism; use SCRAM-SHA-256, SCRAM-SHA-512 or PLAIN", s.describe(mechanism))
	case login.Password == "":
		return fmt.Errorf("listener %s requires nodes to authenticate, but this node has no credentials: set the same admin.password.file on all nodes, or %s%s.%s%s",
			l.Name, listenerNamePrefix, strings.ToLower(l.Name), strings.ToLower(login.Mechanism), jaasSuffix)
	}
	return nil
}

// SessionMax returns how long a user's SASL session lasts before re-authentication; 0 means no
// limit. Nodes do not re-authenticate, so the users that they authenticate as have no limit.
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

// MaxUnauthenticatedBytes returns the maximum size of a request before authentication.
func (s *Settings) MaxUnauthenticatedBytes(listener string) int {
	return int(s.listenerValue(listener, "sasl.server.max.receive.size").number)
}
