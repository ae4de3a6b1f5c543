package config

import (
	"errors"
	"fmt"
	"strings"
	"time"
)

// This file handles the configs of SASL/OAUTHBEARER, in which clients authenticate with signed
// JWTs.

const (
	oauthMechanism = "OAUTHBEARER"

	jwksURLConfig     = "sasl.oauthbearer.jwks.endpoint.url"
	jwksRefreshConfig = "sasl.oauthbearer.jwks.endpoint.refresh.ms"
	audienceConfig    = "sasl.oauthbearer.expected.audience"
	issuerConfig      = "sasl.oauthbearer.expected.issuer"

	fileScheme = "file:"
)

// OAuth holds a listener's rules for validating tokens.
type OAuth struct {
	JWKSURL   string                   // the URL of the JWKS: https://, http:// or file:
	Refresh   time.Duration            // how often the JWKS is fetched over HTTP
	TLS       func(name string) string // the ssl.* options of the JAAS config, for the connection to the JWKS endpoint
	Audiences []string                 // a token must name one of these
	Issuer    string
	Subject   string        // the claim that names the user
	Skew      time.Duration // tolerated clock skew
}

// OAuth returns the listener's OAUTHBEARER config. ok is false if the mechanism is not enabled.
func (s *Settings) OAuth(l Listener) (t OAuth, ok bool) {
	if l.Address == "" || !usesOAuth(s, l) {
		return t, false
	}
	of := func(name string) value { return s.mechanismValue(l.Name, oauthMechanism, name) }
	module := s.loginModuleOf(l.Name, oauthMechanism)
	return OAuth{
		JWKSURL: of(jwksURLConfig).text, Refresh: milliseconds(of(jwksRefreshConfig).number), TLS: module.option,
		Audiences: of(audienceConfig).list, Issuer: of(issuerConfig).text, Subject: of("sasl.oauthbearer.sub.claim.name").text,
		Skew: time.Duration(of("sasl.oauthbearer.clock.skew.seconds").number) * time.Second,
	}, true
}

// warnPlainJWKS warns of keys that are fetched from another machine without TLS.
func (s *Settings) warnPlainJWKS() (warnings []Warning) {
	for _, l := range s.AllListeners() {
		t, _ := s.OAuth(l)
		rest, isPlain := strings.CutPrefix(t.JWKSURL, "http://")
		authority, _, _ := strings.Cut(rest, "/")
		if host, _ := splitHostPort(authority); isPlain && !isLoopback(host) {
			warnings = append(warnings, Warning("listener "+l.Name+" fetches "+jwksURLConfig+
				" without TLS, so anyone on the network path can forge tokens; use https://"))
		}
	}
	return warnings
}

// checkOAuth requires a JWKS, an audience and an issuer. Kafka, in contrast, accepts unsigned
// tokens if no JWKS is configured.
func (s *Settings) checkOAuth(listener string) error {
	var errs []error
	of := func(name string) string { return s.mechanismValue(listener, oauthMechanism, name).text }
	needs := func(name, why string) {
		if of(name) == "" {
			errs = append(errs, fmt.Errorf("listener %s enables %s, so %s must be set to %s", listener, oauthMechanism, name, why))
		}
	}
	needs(jwksURLConfig, "the issuer's JWKS: https://HOST/PATH or file:/PATH")
	needs(audienceConfig, "the audience of the tokens")
	needs(issuerConfig, "the issuer of the tokens")
	if url := of(jwksURLConfig); url != "" && !hasAnyPrefix(url, []string{"https://", "http://", fileScheme}) {
		errs = append(errs, fmt.Errorf("listener %s: %s must be an https://, http:// or file: URL", listener, jwksURLConfig))
	}
	if of("sasl.oauthbearer.sub.claim.name") == "" {
		errs = append(errs, errors.New("sasl.oauthbearer.sub.claim.name is empty; remove it to use sub"))
	}
	return errors.Join(errs...)
}

// oauthLogin returns the credentials of a client whose token is in a file.
func oauthLogin(url string) (*Login, error) {
	if !strings.HasPrefix(url, fileScheme) {
		return nil, fmt.Errorf("sasl.mechanism=%s requires sasl.oauthbearer.token.endpoint.url=file:/PATH, the file with the token; got %q",
			oauthMechanism, redactURL(jwksURLConfig, url))
	}
	return &Login{Mechanism: oauthMechanism, Token: url}, nil
}
