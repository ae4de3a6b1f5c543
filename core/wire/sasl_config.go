package wire

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/security"
)

// SASLConfig configures SASL authentication for one listener. Without it, and without a client
// certificate, clients are security.Anonymous.
type SASLConfig struct {
	Mechanisms []string // the enabled mechanisms
	// NewExchange starts an exchange for an enabled mechanism.
	NewExchange func(mechanism string) SASLExchange
	// Reject responds to a request with the same error for everything that it names.
	Reject func(r *Request, err error)
	// OnFailure, if not nil, is called for each failed authentication. user is the name that the
	// client claimed, or "".
	OnFailure func(c *Connection, mechanism, user string, err error)
	// AuthenticatedOptions replaces the listener's connection options once the client has
	// authenticated.
	AuthenticatedOptions env.ConnOptions
	// SessionLifetime returns how long a user's session lasts before re-authentication; 0 means no
	// limit.
	SessionLifetime func(mechanism, user string) time.Duration
	// FailureDelay delays the response to a failed authentication, to slow down password guessing.
	FailureDelay time.Duration
}

// SASLExchange is the server side of one SASL authentication.
type SASLExchange interface {
	// Next handles one client token and calls done with the server's. identity is non-nil once the
	// client is authenticated. An error fails the authentication, and its text is sent to the
	// client.
	Next(message []byte, done func(response []byte, identity *Identity, err error))
	// User returns the name that the client has claimed so far, or "".
	User() string
}

// Identity is an authenticated principal.
type Identity struct {
	security.Principal
	HasToken bool // the credential is a delegation token
	// IsValid reports whether the user still exists. If it is nil, the identity cannot be revoked.
	IsValid func() bool
	// Lifetime is how long the credential, such as a token, remains valid. If it is 0, only
	// SASLConfig.SessionLifetime applies.
	Lifetime time.Duration
}

// saslServerTimeout is how long a client may take to authenticate.
const saslServerTimeout = 10 * time.Second

// SetSASL enables SASL on the listener with the given Accept index. Call it before opening the
// listener.
func (s *Server) SetSASL(listener int, g *SASLConfig) {
	for len(s.saslConfigs) <= listener {
		s.saslConfigs = append(s.saslConfigs, nil)
	}
	s.saslConfigs[listener] = g
}
