package config

import (
	"errors"
	"fmt"
	"strings"
	"time"
)

// This file is about tokens: texts that somebody whom the settings name has signed, and by which clients log in with OAUTHBEARER.

const (
	tokenMechanism = "OAUTHBEARER"

	tokenKeys     = "sasl.oauthbearer.jwks.endpoint.url"
	tokenRefresh  = "sasl.oauthbearer.jwks.endpoint.refresh.ms"
	tokenAudience = "sasl.oauthbearer.expected.audience"
	tokenIssuer   = "sasl.oauthbearer.expected.issuer"

	fileScheme = "file:"
)

// Tokens say which tokens a listener takes.
type Tokens struct {
	Keys      string                   // the URL of the JWKS: https://, http:// or file:
	Refresh   time.Duration            // how often the JWKS is fetched over HTTP
	TLS       func(name string) string // the ssl.* options of the JAAS config, for the connection to the JWKS endpoint
	Audiences []string                 // each is for one of these
	Issuer    string
	Subject   string        // the claim that names the user
	Skew      time.Duration // between clocks
}

// Tokens returns which tokens the listener takes. ok is false if it takes none.
func (s *Settings) Tokens(l Listener) (t Tokens, ok bool) {
	if l.Address == "" || !usesTokens(s, l) {
		return t, false
	}
	of := func(name string) value { return s.mechanismValue(l.Name, tokenMechanism, name) }
	var module loginModule
	for _, j := range s.jaas {
		if j.listener == l.Name && j.mechanism == tokenMechanism {
			module = j.module
		}
	}
	return Tokens{
		Keys: of(tokenKeys).text, Refresh: milliseconds(of(tokenRefresh).number), TLS: module.option,
		Audiences: of(tokenAudience).list, Issuer: of(tokenIssuer).text, Subject: of("sasl.oauthbearer.sub.claim.name").text,
		Skew: time.Duration(of("sasl.oauthbearer.clock.skew.seconds").number) * time.Second,
	}, true
}

// warnOfPlainJWKS warns of keys that are fetched from another machine without TLS.
func (s *Settings) warnOfPlainJWKS() (warnings []Warning) {
	for _, l := range s.AllListeners() {
		t, _ := s.Tokens(l)
		rest, isPlain := strings.CutPrefix(t.Keys, "http://")
		authority, _, _ := strings.Cut(rest, "/")
		if host, _ := cutPort(authority); isPlain && !isLocal(host) {
			warnings = append(warnings, Warning("listener "+l.Name+" fetches "+tokenKeys+
				" without TLS, so anyone on the network path can forge tokens; use https://"))
		}
	}
	return warnings
}

// checkTokens sees to it that not everybody's tokens are taken. Kafka takes unsigned ones where no keys are named.
func (s *Settings) checkTokens(listener string) error {
	var errs []error
	of := func(name string) string { return s.mechanismValue(listener, tokenMechanism, name).text }
	needs := func(name, why string) {
		if of(name) == "" {
			errs = append(errs, fmt.Errorf("listener %s takes tokens (%s), and %s does not say %s", listener, tokenMechanism, name, why))
		}
	}
	needs(tokenKeys, "who signs them; name their JWKS: https://HOST/PATH or file:/PATH")
	needs(tokenAudience, "for whom they are")
	needs(tokenIssuer, "who makes them")
	if url := of(tokenKeys); url != "" && !beginsWith(url, []string{"https://", "http://", fileScheme}) {
		errs = append(errs, fmt.Errorf("listener %s: %s must be an https://, http:// or file: URL", listener, tokenKeys))
	}
	if of("sasl.oauthbearer.sub.claim.name") == "" {
		errs = append(errs, errors.New("sasl.oauthbearer.sub.claim.name names no claim; leave it out to take sub"))
	}
	return errors.Join(errs...)
}

// tokenLogin returns how a client logs in whose token stands in a file.
func tokenLogin(url string) (*Login, error) {
	if !strings.HasPrefix(url, fileScheme) {
		return nil, fmt.Errorf("sasl.mechanism=%s needs sasl.oauthbearer.token.endpoint.url=file:/PATH, which names the file with the token; it says %q",
			tokenMechanism, url)
	}
	return &Login{Mechanism: tokenMechanism, Token: url}, nil
}
