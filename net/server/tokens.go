package server

import (
	"context"
	"fmt"
	"time"

	"barnabas/core/config"
	"barnabas/core/event"
	"barnabas/net/secure"
	"barnabas/net/tokens"
)

// tokenValidators maps each OAUTHBEARER listener to its validator.
type tokenValidators map[string]*tokens.Validator

// newTokenValidators loads the JWKS of each listener that accepts tokens.
func (s *Server) newTokenValidators(ctx context.Context) (tokenValidators, error) {
	all := make(tokenValidators)
	settings := s.options.Settings
	for _, l := range settings.AllListeners() {
		t, takes := settings.OAuth(l)
		if !takes {
			continue
		}
		k, err := newTokenValidator(ctx, t)
		if err != nil {
			return nil, fmt.Errorf("listener %s: cannot load sasl.oauthbearer.jwks.endpoint.url: %w", l.Name, err)
		}
		for _, warning := range k.Warnings() {
			event.SecurityListenerWarning.Logf(s.log, "listener %s: %s", l.Name, warning)
		}
		all[l.Name] = k
	}
	return all, nil
}

func newTokenValidator(ctx context.Context, t config.OAuth) (*tokens.Validator, error) {
	endpoint, err := secure.New(func(name string) string {
		if name == "ssl.endpoint.identification.algorithm" {
			return "https"
		}
		return t.TLS(name)
	}, false)
	if err != nil {
		return nil, fmt.Errorf("JAAS config options: %w", err)
	}
	return tokens.New(ctx, tokens.Settings{
		JWKSURL: t.JWKSURL, Refresh: t.Refresh, TLS: endpoint.Client,
		Audiences: t.Audiences, Issuer: t.Issuer, Subject: t.Subject, Skew: t.Skew,
	})
}

// check validates a token on behalf of the broker.
func (k tokenValidators) check(listener, token string) (user string, lasts time.Duration, err error) {
	keeper := k[listener]
	if keeper == nil {
		return "", 0, fmt.Errorf("listener %s does not accept tokens", listener)
	}
	return keeper.Check(token)
}

// watch refreshes the keys in the background until ctx ends.
func (k tokenValidators) watch(ctx context.Context, log event.Logger) {
	for listener, keeper := range k {
		go keeper.Watch(ctx, event.Handler(func(entry event.Entry) {
			entry.Text = fmt.Sprintf("listener %s: %s", listener, entry.Text)
			entry.Add("listener", listener).Forward(log)
		}))
	}
}
