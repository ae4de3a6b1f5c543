package wire

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/security"
)

// SASLConfig is how the clients of a listener prove who they are, with SASL. On a listener without one everybody is security.Anonymous.
type SASLConfig struct {
	Mechanisms []string // that clients may choose from
	// NewExchange begins a login with one of them.
	NewExchange func(mechanism string) SASLExchange
	// Reject answers a request with an error, in all that it names.
	Reject func(r *Request, err error)
	// OnFailure, if not nil, is called for each failed authentication. user is the name that the
	// client claimed, or "".
	OnFailure func(c *Connection, mechanism, user string, err error)
	// AuthenticatedOptions is what a client may do to us once it is known. Until then the listener's own options hold.
	AuthenticatedOptions env.ConnOptions
	// SessionLifetime returns how long a user's session lasts before re-authentication; 0 means no limit.
	SessionLifetime func(mechanism, user string) time.Duration
	// FailureDelay is how long a client waits until it is told that it was refused. So nobody can try many passwords on one connection after the other.
	FailureDelay time.Duration
}

// SASLExchange is one login.
type SASLExchange interface {
	// Next takes what the client says, and calls done with the answer. who is not nil once the client has proved who it is. An error refuses
	// the client, which is told its text.
	Next(message []byte, done func(response []byte, identity *Identity, err error))
	// User returns the name that the client has claimed so far, or "".
	User() string
}

// Identity is who a client has proved to be.
type Identity struct {
	security.Principal
	// IsValid says whether that still counts: a user may be removed. Nil: it always does.
	IsValid func() bool
	// Lifetime is how long the proof itself is good, such as a token; 0: as long as the gate says.
	Lifetime time.Duration
}

// saslServerTimeout is how long a client may take until it is known.
const saslServerTimeout = 10 * time.Second

// SetSASL has the clients of a listener prove who they are, by the number of AcceptAt. Call it before the listener is opened.
func (s *Server) SetSASL(listener int, g *SASLConfig) {
	for len(s.saslConfigs) <= listener {
		s.saslConfigs = append(s.saslConfigs, nil)
	}
	s.saslConfigs[listener] = g
}
