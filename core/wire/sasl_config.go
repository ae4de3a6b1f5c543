package wire

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/security"
)

// Gate is how the clients of a listener prove who they are, with SASL. On a listener without one everybody is security.Anonymous.
type Gate struct {
	Mechanisms []string // that clients may choose from
	// Begin begins a login with one of them.
	Begin func(mechanism string) Conversation
	// Refuse answers a request with an error, in all that it names.
	Refuse func(r *Request, err error)
	// OnFailure, if not nil, is called for each failed authentication. user is the name that the
	// client claimed, or "".
	OnFailure func(c *Connection, mechanism, user string, err error)
	// Inside is what a client may do to us once it is known. Until then the listener's own options hold.
	Inside env.ConnOptions
	// Session returns how long a user's session lasts before re-authentication; 0 means no limit.
	Session func(mechanism, user string) time.Duration
	// Delay is how long a client waits until it is told that it was refused. So nobody can try many passwords on one connection after the other.
	Delay time.Duration
}

// Conversation is one login.
type Conversation interface {
	// Next takes what the client says, and calls done with the answer. who is not nil once the client has proved who it is. An error refuses
	// the client, which is told its text.
	Next(message []byte, done func(response []byte, identity *Identity, err error))
	// User returns the name that the client has claimed so far, or "".
	User() string
}

// Identity is who a client has proved to be.
type Identity struct {
	security.Principal
	// Holds says whether that still counts: a user may be removed. Nil: it always does.
	Holds func() bool
	// Lasts is how long the proof itself is good, such as a token; 0: as long as the gate says.
	Lasts time.Duration
}

// saslServerTimeout is how long a client may take until it is known.
const saslServerTimeout = 10 * time.Second

// SetGate has the clients of a listener prove who they are, by the number of AcceptAt. Call it before the listener is opened.
func (s *Server) SetGate(listener int, g *Gate) {
	for len(s.saslConfigs) <= listener {
		s.saslConfigs = append(s.saslConfigs, nil)
	}
	s.saslConfigs[listener] = g
}
