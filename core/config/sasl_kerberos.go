package config

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// This file handles the configs of SASL/GSSAPI, in which clients authenticate with Kerberos tickets.

const (
	kerberosMechanism = "GSSAPI"
	kerberosModule    = "com.sun.security.auth.module.Krb5LoginModule"
	serviceNameConfig = "sasl.kerberos.service.name"
)

// kerberosOptions are the JAAS options that cause no warning. Those in the second line concern only
// a JVM.
var kerberosOptions = []string{
	"principal", "useKeyTab", "keyTab", "useTicketCache", "ticketCache", "serviceName",
	"storeKey", "doNotPrompt", "isInitiator", "refreshKrb5Config", "renewTGT", "debug",
}

// Kerberos holds the Kerberos credentials of a listener or a client.
type Kerberos struct {
	Service        string // the first component of the brokers' principals
	Principal      string // may lack the realm, and may be empty with a ticket cache
	Keytab         string // a path, or "" for none
	UseTicketCache bool
	TicketCache    string // a path, or "" for the default
}

// kerberos reads the options of a Krb5LoginModule. service is the value of serviceNameConfig. The
// error continues a sentence about the module.
func (m *loginModule) kerberos(service string) (*Kerberos, error) {
	isTrue := func(name string) bool { return strings.EqualFold(m.option(name), "true") }
	k := &Kerberos{
		Service: cmp.Or(m.option("serviceName"), service), Principal: m.option("principal"),
		UseTicketCache: isTrue("useTicketCache"), TicketCache: m.option("ticketCache"),
	}
	if isTrue("useKeyTab") {
		k.Keytab = m.option("keyTab")
	}
	switch {
	case service != "" && service != k.Service:
		return nil, errors.New("has a serviceName that differs from " + serviceNameConfig)
	case k.Keytab != "" && k.Principal == "":
		return nil, errors.New("has a keyTab but no principal")
	}
	return k, nil
}

func (s *Settings) acceptsKerberos(l Listener) bool {
	return l.Address != "" && l.Protocol.HasSASL() && slices.Contains(s.Mechanisms(l.Name), kerberosMechanism)
}

// Kerberos returns a listener's keytab and principal, or nil if GSSAPI is not enabled. Parse reports
// the same errors.
func (s *Settings) Kerberos(l Listener) (*Kerberos, error) {
	if !s.acceptsKerberos(l) {
		return nil, nil
	}
	module := s.loginModuleOf(l.Name, kerberosMechanism)
	k, err := module.kerberos(s.mechanismValue(l.Name, kerberosMechanism, serviceNameConfig).text)
	if err != nil {
		return nil, fmt.Errorf("listener %s: the JAAS config of GSSAPI %w", l.Name, err)
	}
	if k.Keytab == "" {
		return nil, fmt.Errorf(`listener %s enables GSSAPI, so the JAAS file's section %s, or %s%s.gssapi%s, must have: `+
			`%s required useKeyTab=true keyTab="PATH" principal="kafka/HOST@REALM";`,
			l.Name, serverSection, listenerNamePrefix, strings.ToLower(l.Name), jaasSuffix, kerberosModule)
	}
	service, _, hasHost := strings.Cut(k.Principal, "/")
	if !hasHost || k.Service != "" && k.Service != service {
		return nil, fmt.Errorf("listener %s: the principal in the JAAS config of GSSAPI must be SERVICE/HOST@REALM, where SERVICE is %s",
			l.Name, serviceNameConfig)
	}
	k.Service = service
	return k, nil
}

// requiresKerberos reports whether nodes would have to authenticate with Kerberos on the listener.
// A config from Kafka need not select GSSAPI for that, because it is the default there.
func (s *Settings) requiresKerberos(l Listener, login *Login) bool {
	enabled := s.Mechanisms(l.Name)
	hasAlternative := login.Password != "" && (slices.Contains(enabled, login.Mechanism) || !s.opens(l))
	return login.Mechanism == kerberosMechanism || slices.Contains(enabled, kerberosMechanism) && !hasAlternative
}

// opens reports whether this node has a listener of that name, instead of only dialing it.
func (s *Settings) opens(l Listener) bool {
	return slices.ContainsFunc(s.AllListeners(), func(own Listener) bool { return own.Name == l.Name && own.Address != "" })
}

func noKerberosBetweenNodes(l Listener, mechanismConfig string) string {
	return fmt.Sprintf("listener %s: nodes cannot authenticate to each other with Kerberos; add SCRAM-SHA-256 to "+
		"sasl.enabled.mechanisms, and set %s=SCRAM-SHA-256 and the same admin.password.file on all nodes, "+
		"or give the nodes a listener with TLS certificates", l.Name, mechanismConfig)
}

// warnKerberosBetweenBrokers covers a broker that may be the only one. In a cluster it is an error.
func (s *Settings) warnKerberosBetweenBrokers() []Warning {
	if len(s.listeners) == 0 || s.isCluster() {
		return nil
	}
	l := s.listeners[s.interBroker]
	if login := s.Login(l, InterBrokerMechanism); login == nil || !s.requiresKerberos(l, login) {
		return nil
	}
	return []Warning{Warning("this broker cannot replicate with others: " + noKerberosBetweenNodes(l, InterBrokerMechanism))}
}

func hasKerberosModule(settings map[string]string) bool {
	m, _, _ := clientModule(settings, kerberosMechanism)
	return m.class == kerberosModule
}

// kerberosLogin returns the credentials of a client with a keytab or a ticket cache.
func kerberosLogin(settings map[string]string) (*Login, error) {
	m, source, err := clientModule(settings, kerberosMechanism)
	if err == nil {
		_, err = m.restrictTo(kerberosMechanism)
	}
	var k *Kerberos
	if err == nil {
		k, err = m.kerberos(settings[serviceNameConfig])
	}
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s %w", source, err)
	case k.Keytab == "" && !k.UseTicketCache:
		return nil, fmt.Errorf(`%s needs useTicketCache=true, or useKeyTab=true keyTab="PATH" principal="NAME"`, source)
	case k.Service == "":
		return nil, fmt.Errorf("GSSAPI requires %s, which is usually kafka", serviceNameConfig)
	}
	return &Login{Mechanism: kerberosMechanism, Kerberos: k}, nil
}
