package config

import (
	"fmt"
	"slices"
	"strings"
)

// This file warns those who come from a broker that is closed, where their settings close nothing here. Where a listener would be opened that
// can't be closed as they say, the start is refused. It goes well where the settings of a closed broker have no effect, or give way to others,
// as those of a file do to --listen.

const insecureNotice = "whoever reaches this broker can read, write and delete everything"

// warnInsecure names the settings by which a broker of Kafka's would be closed, and this one is not.
func (s *Settings) warnInsecure(given []Pair, unread []string) []Warning {
	var warnings []Warning
	words, lacks := s.unusedSecureListeners(given), "there is neither TLS nor SASL, and "+insecureNotice
	switch {
	case s.hasTLS() && s.hasSASL():
		lacks = "it is not among what TLS and SASL go by here"
	case s.hasTLS():
		lacks = "no listener uses SASL, and TLS does not depend on it"
	case s.hasSASL():
		lacks = "there is no TLS, and who is between clients and this broker reads what they say"
	}
	isIdle := func(p Pair) bool { // one is enough: the others stand in the warning of settings without effect, or mean nothing alone
		isUsed := s.hasTLS() && strings.Contains(p.Name, "ssl.") || s.hasSASL() && strings.Contains(p.Name, "sasl.")
		return isTransportSecurityConfig(p.Name) && (slices.Contains(unread, p.Name) || !isUsed)
	}
	if i := slices.IndexFunc(given, isIdle); i >= 0 {
		words = append(words, printable(given[i].Name))
	}
	if len(words) == 0 {
		return warnings
	}
	verb := "closes"
	if len(words) > 1 {
		verb = "close"
	}
	return append(warnings, Warning(fmt.Sprintf("%s %s nothing here: %s", strings.Join(words, ", "), verb, lacks)))
}

// hasSASL says whether any listener asks who clients are.
func (s *Settings) hasSASL() bool {
	return slices.ContainsFunc(s.AllListeners(), func(l Listener) bool { return l.Protocol.HasSASL() })
}

// hasTLS says whether any listener speaks within TLS.
func (s *Settings) hasTLS() bool {
	return slices.ContainsFunc(s.AllListeners(), func(l Listener) bool { return l.Protocol.HasTLS() })
}

// unusedSecureListeners returns the listeners with TLS or SASL that were named anywhere, and are not opened so.
func (s *Settings) unusedSecureListeners(given []Pair) []string {
	return slices.DeleteFunc(secureListeners(given), func(word string) bool {
		return slices.ContainsFunc(slices.Concat(s.listeners, s.controllerListeners), func(l Listener) bool {
			return word == "listener "+printable(l.Name) && isSecureProtocol(string(l.Protocol))
		})
	})
}

// isTransportSecurityConfig says whether the setting tells Kafka how to encrypt or authenticate: everywhere, on one listener, or for one mechanism of it.
func isTransportSecurityConfig(name string) bool {
	rest, ofListener := strings.CutPrefix(name, "listener.name.")
	if ofListener {
		_, rest, _ = strings.Cut(rest, ".")
	}
	_, ofMechanism, _ := strings.Cut(rest, ".")
	return hasAnyPrefix(rest, []string{"ssl.", "sasl."}) || ofListener && strings.HasPrefix(ofMechanism, "sasl.")
}

// secureListeners returns the listeners with TLS or SASL that were named anywhere, also where another value counts.
func secureListeners(given []Pair) []string {
	protocols := make(map[string]string) // by names of listeners; one that is not PLAINTEXT anywhere stays so
	for _, p := range given {
		if p.Name == "listener.security.protocol.map" {
			for _, pair := range strings.Split(p.Value, ",") {
				name, protocol, _ := strings.Cut(strings.ToUpper(strings.TrimSpace(pair)), ":")
				if isSecureProtocol(protocol) || protocols[name] == "" {
					protocols[name] = protocol
				}
			}
		}
	}
	var words []string
	for _, p := range given {
		if p.Name != "listeners" {
			continue
		}
		for _, listener := range strings.Split(p.Value, ",") {
			name, _, _ := strings.Cut(strings.ToUpper(strings.TrimSpace(listener)), "://")
			protocol := protocols[name]
			if protocol == "" {
				protocol = name
			}
			if word := "listener " + printable(name); isSecureProtocol(protocol) && !slices.Contains(words, word) {
				words = append(words, word)
			}
		}
	}
	return words
}

// isSecureProtocol says whether Kafka encrypts or authenticates where the protocol is spoken.
func isSecureProtocol(protocol string) bool {
	return slices.Contains([]string{"SSL", "SASL_PLAINTEXT", "SASL_SSL"}, protocol)
}
