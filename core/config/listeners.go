package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Listener is a named endpoint for clients, brokers or controllers.
type Listener struct {
	Name       string // upper case, as in Kafka; the same on all brokers
	Address    string // HOST:PORT to bind; an empty host is every interface, and port 0 is a free port
	Advertised string // HOST:PORT in metadata; "" is the address the client dialed, and port 0 the bound port
	Protocol   Protocol
}

// Protocol is a security protocol, as in listener.security.protocol.map.
type Protocol string

// The security protocols.
const (
	Plaintext     Protocol = "PLAINTEXT"
	TLS           Protocol = "SSL"
	SASLPlaintext Protocol = "SASL_PLAINTEXT"
	SASLTLS       Protocol = "SASL_SSL"
)

// HasTLS reports whether the protocol uses TLS.
func (p Protocol) HasTLS() bool { return p == TLS || p == SASLTLS }

// Number returns Kafka's SecurityProtocol ID.
func (p Protocol) Number() int16 {
	return int16(max(0, slices.Index([]Protocol{Plaintext, TLS, SASLPlaintext, SASLTLS}, p)))
}

// PlainListener returns a single PLAINTEXT listener at the address.
func PlainListener(address string) []Listener {
	return []Listener{{Name: string(Plaintext), Address: address, Protocol: Plaintext}}
}

// Listeners returns the listeners for clients and brokers, in configured order. Several may share a
// name.
func (s *Settings) Listeners() []Listener { return slices.Clone(s.listeners) }

// ListenAddresses returns the HOST:PORT of each of Listeners.
func (s *Settings) ListenAddresses() (all []string) {
	for _, l := range s.listeners {
		all = append(all, l.Address)
	}
	return all
}

// InterBroker returns the index in Listeners of the inter-broker listener.
func (s *Settings) InterBroker() int { return s.interBroker }

// readListeners parses the listener configs.
func (s *Settings) readListeners() ([]Warning, error) {
	protocols, err := s.protocolMap()
	if err != nil {
		return nil, err
	}
	var warnings []Warning
	var errs []error
	for _, text := range s.List("listeners") {
		name, address, err := splitListener(text)
		switch {
		case err != nil:
			errs = append(errs, fmt.Errorf("%s: %w", s.describe("listeners"), err))
		case containsFold(s.List("controller.listener.names"), name):
			protocol, why := s.protocolForControllers(name, protocols)
			if why != "" {
				warnings = append(warnings, Warning("listener "+text+" is a controller listener and is not opened: "+why))
			} else {
				s.controllerListeners = append(s.controllerListeners, Listener{Name: strings.ToUpper(name), Address: address, Protocol: protocol})
			}
		default:
			protocol, err := s.protocolOf(name, protocols)
			errs = append(errs, err)
			s.listeners = append(s.listeners, Listener{Name: strings.ToUpper(name), Address: address, Protocol: protocol})
		}
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	if controllerAlone := len(s.controllerListeners) > 0 && !containsFold(s.List("process.roles"), "broker"); len(s.listeners) == 0 && !controllerAlone {
		return nil, fmt.Errorf("%s has no listener for clients: add one, such as PLAINTEXT://HOST:PORT", s.describe("listeners"))
	}
	return warnings, errors.Join(s.readAdvertised(), s.readInterBroker())
}

// protocolForControllers returns a controller listener's protocol, or the reason why it is not
// opened.
func (s *Settings) protocolForControllers(name string, protocols []string) (protocol Protocol, why string) {
	if !s.IsVoter() {
		return "", "process.roles does not include controller"
	}
	protocol, err := s.controllerProtocol(name, protocols)
	if err != nil {
		return "", err.Error()
	}
	return protocol, ""
}

// controllerProtocol returns the protocol of a controller listener. If the protocol map lacks the
// listener, that is the protocol it is named after, or else PLAINTEXT; this fallback comes with an
// error if the map was set explicitly.
func (s *Settings) controllerProtocol(name string, protocols []string) (Protocol, error) {
	protocol, err := s.protocolOf(name, protocols)
	if err == nil {
		return protocol, nil
	}
	if protocol = Protocol(strings.ToUpper(name)); !slices.Contains(supportedProtocols, protocol) {
		protocol = Plaintext
	}
	if !s.values[rowIndex("listener.security.protocol.map")].isExplicit {
		err = nil
	}
	return protocol, err
}

// readAdvertised parses advertised.listeners.
func (s *Settings) readAdvertised() error {
	var errs []error
	for _, text := range s.List("advertised.listeners") {
		name, address, err := splitListener(text)
		if err == nil {
			err = checkAdvertised(address)
		}
		found := false
		for i := range s.listeners {
			if l := &s.listeners[i]; strings.EqualFold(l.Name, name) {
				l.Advertised, found = address, true
			}
		}
		for i := range s.controllerListeners {
			if l := &s.controllerListeners[i]; strings.EqualFold(l.Name, name) {
				l.Advertised = address
			}
		}
		switch {
		case err != nil:
		case !found && !containsFold(s.List("controller.listener.names"), name):
			err = fmt.Errorf("listener %s is not in %s", name, s.describe("listeners"))
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", s.describe("advertised.listeners"), err))
		}
	}
	return errors.Join(errs...)
}

// readInterBroker selects the inter-broker listener. As in Kafka, that is
// inter.broker.listener.name, or the listener named after security.inter.broker.protocol, or the
// one named PLAINTEXT. If neither config is set and there is no such listener, it is the first.
func (s *Settings) readInterBroker() error {
	const byName, byProtocol = "inter.broker.listener.name", "security.inter.broker.protocol"
	name, protocol := s.String(byName), s.String(byProtocol)
	setting, wanted := byName, name
	switch {
	case len(s.listeners) == 0: // a controller-only node
		return nil
	case name != "" && protocol != "":
		return fmt.Errorf("%s and %s: set only one of them", s.describe(byName), s.describe(byProtocol))
	case name == "" && protocol == "":
		s.interBroker = max(0, slices.IndexFunc(s.listeners, func(l Listener) bool { return l.Name == string(Plaintext) }))
		return nil
	case name == "":
		setting, wanted = byProtocol, protocol
	}
	s.interBroker = slices.IndexFunc(s.listeners, func(l Listener) bool { return strings.EqualFold(l.Name, wanted) })
	if s.interBroker < 0 {
		return fmt.Errorf("%s: listener %s is not in %s", s.describe(setting), wanted, s.describe("listeners"))
	}
	return nil
}

// checkAdvertised rejects a wildcard or empty host.
func checkAdvertised(address string) error {
	switch host := address[:strings.LastIndexByte(address, ':')]; host {
	case "", "0.0.0.0", "[::]":
		return fmt.Errorf("%q has no host that clients can connect to; use this machine's host name or address", address)
	}
	return nil
}

// splitListener splits NAME://HOST:PORT.
func splitListener(text string) (name, address string, err error) {
	name, address, found := strings.Cut(text, "://")
	if !found || name == "" {
		return "", "", fmt.Errorf("invalid listener %q; want PLAINTEXT://HOST:PORT", text)
	}
	return name, address, CheckAddress(address)
}

// CheckAddress validates HOST:PORT. The host may be empty, and an IPv6 address must be in brackets.
func CheckAddress(address string) error {
	colon := strings.LastIndexByte(address, ':')
	if colon < 0 {
		return fmt.Errorf("%q has no port; want HOST:PORT, with port 0 for a free one", address)
	}
	host, port := address[:colon], address[colon+1:]
	if _, err := between(Int, 0, 1<<16-1).parse(port); err != nil {
		return fmt.Errorf("invalid port %q in %q; use 0 to 65535, with 0 for a free one", port, address)
	}
	inBrackets := strings.HasPrefix(host, "[") && strings.HasSuffix(host, "]")
	if strings.ContainsAny(host, " ,/") || strings.Contains(host, ":") != inBrackets {
		return fmt.Errorf("invalid host %q in %q; write an IPv6 address in brackets, such as [::1]:9092", host, address)
	}
	return nil
}

// protocolMap returns listener.security.protocol.map as alternating names and protocols.
func (s *Settings) protocolMap() ([]string, error) {
	var flat []string
	for _, pair := range s.List("listener.security.protocol.map") {
		name, protocol, found := strings.Cut(pair, ":")
		if !found {
			return nil, fmt.Errorf("%s: invalid entry %q; want NAME:PLAINTEXT", s.describe("listener.security.protocol.map"), pair)
		}
		flat = append(flat, strings.TrimSpace(name), strings.ToUpper(strings.TrimSpace(protocol)))
	}
	return flat, nil
}

// supportedProtocols are the valid security protocols.
var supportedProtocols = []Protocol{Plaintext, TLS, SASLPlaintext, SASLTLS}

func joinProtocols(protocols []Protocol) string {
	words := make([]string, len(protocols))
	for i, p := range protocols {
		words[i] = string(p)
	}
	return strings.Join(words[:len(words)-1], ", ") + " and " + words[len(words)-1]
}

// protocolOf returns a listener's security protocol.
func (s *Settings) protocolOf(name string, protocols []string) (Protocol, error) {
	for i := 0; i < len(protocols); i += 2 {
		switch {
		case !strings.EqualFold(protocols[i], name):
		case slices.Contains(supportedProtocols, Protocol(protocols[i+1])):
			return Protocol(protocols[i+1]), nil
		default:
			return "", fmt.Errorf("%s: listener %s maps to %s, but only %s are supported",
				s.describe("listeners"), name, protocols[i+1], joinProtocols(supportedProtocols))
		}
	}
	return "", fmt.Errorf("%s: listener %s has no security protocol; add %s:PLAINTEXT to listener.security.protocol.map",
		s.describe("listeners"), name, name)
}
