package config

import (
	"fmt"
	"slices"
	"strings"
)

// This file warns users who migrate from a secured broker when their security configs have no
// effect here. A listener that cannot be secured as configured is a startup error. The warning
// covers the remaining cases: security configs that are ignored or overridden, for example a file's
// listeners by --listen.

const insecureNotice = "anyone who can reach this broker can read, write and delete everything"

// warnInsecure lists the configs that would secure a Kafka broker but do not secure this one.
func (s *Settings) warnInsecure(given []Pair, unread []string) []Warning {
	var warnings []Warning
	words, lacks := s.unusedSecureListeners(given), "neither TLS nor SASL is enabled, so "+insecureNotice
	switch {
	case s.hasTLS() && s.hasSASL():
		lacks = "the TLS and SASL listeners do not use it"
	case s.hasTLS():
		lacks = "no listener uses SASL, and TLS does not depend on it"
	case s.hasSASL():
		lacks = "TLS is not enabled, so anyone on the network path can read the traffic"
	}
	// one example is enough: the others are in the warning of ignored configs, or mean nothing
	// alone
	isIdle := func(p Pair) bool {
		isUsed := s.hasTLS() && strings.Contains(p.Name, "ssl.") || s.hasSASL() && strings.Contains(p.Name, "sasl.")
		return isTransportSecurityConfig(p.Name) && (slices.Contains(unread, p.Name) || !isUsed)
	}
	if i := slices.IndexFunc(given, isIdle); i >= 0 {
		words = append(words, printable(given[i].Name))
	}
	if len(words) == 0 {
		return warnings
	}
	verb := "has"
	if len(words) > 1 {
		verb = "have"
	}
	return append(warnings, Warning(fmt.Sprintf("%s %s no effect on security: %s", strings.Join(words, ", "), verb, lacks)))
}

// hasSASL reports whether any listener uses SASL.
func (s *Settings) hasSASL() bool {
	return slices.ContainsFunc(s.AllListeners(), func(l Listener) bool { return l.Protocol.HasSASL() })
}

// hasTLS reports whether any listener uses TLS.
func (s *Settings) hasTLS() bool {
	return slices.ContainsFunc(s.AllListeners(), func(l Listener) bool { return l.Protocol.HasTLS() })
}

// unusedSecureListeners returns the TLS or SASL listeners that some pair defines but that are not
// opened that way.
func (s *Settings) unusedSecureListeners(given []Pair) []string {
	return slices.DeleteFunc(secureListeners(given), func(word string) bool {
		return slices.ContainsFunc(slices.Concat(s.listeners, s.controllerListeners), func(l Listener) bool {
			return word == "listener "+printable(l.Name) && isSecureProtocol(string(l.Protocol))
		})
	})
}

// isTransportSecurityConfig reports whether name is an ssl.* or sasl.* config, with or without a
// listener or mechanism prefix.
func isTransportSecurityConfig(name string) bool {
	rest, ofListener := strings.CutPrefix(name, "listener.name.")
	if ofListener {
		_, rest, _ = strings.Cut(rest, ".")
	}
	_, ofMechanism, _ := strings.Cut(rest, ".")
	return hasAnyPrefix(rest, []string{"ssl.", "sasl."}) || ofListener && strings.HasPrefix(ofMechanism, "sasl.")
}

// secureListeners returns the TLS or SASL listeners that any pair defines, even an overridden one.
func secureListeners(given []Pair) []string {
	protocols := make(map[string]string) // by listener name; a secure protocol in any pair wins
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

// isSecureProtocol reports whether the protocol uses TLS or SASL.
func isSecureProtocol(protocol string) bool {
	return slices.Contains([]string{"SSL", "SASL_PLAINTEXT", "SASL_SSL"}, protocol)
}
