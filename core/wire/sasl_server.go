package wire

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/task"
)

// saslSession is how far one client has come in proving who it is. A client asks for ApiVersions if it likes, chooses a mechanism with
// SaslHandshake, and then goes on with SaslAuthenticate until it is known.
type saslSession struct {
	config      *SASLConfig
	connection  *Connection
	exchange    SASLExchange  // nil: none goes on
	requests    int           // received before the client authenticated
	isRaw       bool          // its messages come without a header (SaslHandshake 0)
	identity    *Identity     // nil: not known yet
	handshakeAt task.Instant  // when the last conversation was
	lifetime    time.Duration // how long the last login holds; 0: as long as the connection
	expiresAt   task.Instant  // when the client has to have begun anew; task.Never: it need not
	timer       *task.Timer
	mechanism   string // of the last SaslHandshake
}

func newSASLSession(g *SASLConfig, c *Connection) *saslSession {
	l := &saslSession{config: g, connection: c, expiresAt: task.Never}
	l.armTimeout()
	return l
}

// armTimeout ends a connection whose client takes too long to become known. While the broker is starting, clients wait, and are not to blame.
func (l *saslSession) armTimeout() {
	s := l.connection.server
	wasServing := s.serving
	l.timer = s.loop.At(s.loop.Now().Add(saslServerTimeout), func() {
		switch {
		case l.identity != nil || l.connection.closed:
		case !wasServing:
			l.armTimeout()
		default:
			l.reject(fmt.Sprintf("it did not say who it is within %v", saslServerTimeout))
		}
	})
}

// maxUnauthenticatedRequests bounds the requests before authentication, and with them the responses
// that an unauthenticated client can leave unread. A SCRAM login takes four.
const maxUnauthenticatedRequests = 16

// admitRequest counts a request, and closes the connection if it is one too many.
func (l *saslSession) admitRequest() bool {
	if l.identity != nil {
		return true
	}
	if l.requests++; l.requests > maxUnauthenticatedRequests {
		l.reject(fmt.Sprintf("more than %d requests before authentication", maxUnauthenticatedRequests))
	}
	return !l.connection.closed
}

// recordFailure counts and reports a failed authentication.
func (l *saslSession) recordFailure(mechanism, user string, err error) {
	l.connection.server.traffic.Strangers++
	if l.config.OnFailure != nil {
		l.config.OnFailure(l.connection, mechanism, user, err)
	}
}

// minReauthInterval is how soon a client may begin anew. Otherwise it could keep the broker busy with nothing else.
const minReauthInterval = time.Second

// intercept decides about a request that belongs to a login, or that may not be served because of it. It says whether it did.
func (l *saslSession) intercept(r *Request) bool {
	now := l.connection.server.loop.Now()
	switch m := r.Message.(type) {
	case *protocol.SaslHandshakeRequest:
		isKnown := l.identity != nil
		if isKnown && (l.expiresAt == task.Never || now.Sub(l.handshakeAt) < minReauthInterval || r.Header.RequestApiVersion == 0) {
			return false // as on a listener without a gate
		}
		l.handshake(r, m)
	case *protocol.SaslAuthenticateRequest:
		if l.exchange == nil {
			if l.identity != nil {
				return false
			}
			l.respondAndClose(r, r.illegalSASLState(), "it wants to log in without having said how")
			return true
		}
		l.evaluate(m.AuthBytes, func(response []byte) {
			a := protocol.NewSaslAuthenticateResponse()
			a.ErrorMessage, a.AuthBytes = protocol.NullString{}, response
			if l.identity != nil {
				a.SessionLifetimeMs = l.lifetime.Milliseconds()
			}
			r.Respond(a, nil)
		}, func(err error) {
			a := protocol.NewSaslAuthenticateResponse()
			a.ErrorCode, a.ErrorMessage = protocol.ErrSaslAuthenticationFailed, protocol.String(err.Error())
			l.respondAndClose(r, a, err.Error())
		})
	case *protocol.ApiVersionsRequest:
		return false
	default:
		switch {
		case l.identity == nil:
			r.CloseConnection(fmt.Errorf("%s: %w", r.RemoteAddress(), errUnauthenticated))
		case r.Facts.receivedAt >= l.expiresAt:
			r.CloseConnection(fmt.Errorf("%s: the session of %q is over, and the client did not log in anew", r.RemoteAddress(), l.identity.Name))
		default:
			return false
		}
	}
	return true
}

// rejectMidExchange answers a request that comes when the client has begun to log in and is not known yet, and ends the connection. Kafka tells such a
// client what is wrong, too. Others are closed without a word.
func (l *saslSession) rejectMidExchange(r *Request) bool {
	if l.exchange == nil || l.config.Reject == nil {
		return false
	}
	r.Facts.decode(r.frame.Bytes)
	if r.Facts.Err != nil {
		return false
	}
	r.Header, r.Message = r.Facts.Header, r.Facts.Message
	l.config.Reject(r, fmt.Errorf("%w: %w", protocol.ErrIllegalSaslState, errUnauthenticated))
	l.reject(errUnauthenticated.Error())
	return true
}

// handshake begins a conversation with the mechanism that the client chose.
func (l *saslSession) handshake(r *Request, m *protocol.SaslHandshakeRequest) {
	a := protocol.NewSaslHandshakeResponse()
	a.Mechanisms = slices.Clone(l.config.Mechanisms)
	if !slices.Contains(l.config.Mechanisms, m.Mechanism) {
		a.ErrorCode = protocol.ErrUnsupportedSaslMechanism
		l.recordFailure(m.Mechanism, "", a.ErrorCode)
		l.respondAndClose(r, a, fmt.Sprintf("it wants to log in with %.100q; this listener takes %q", m.Mechanism, l.config.Mechanisms))
		return
	}
	l.handshakeAt, l.mechanism = l.connection.server.loop.Now(), m.Mechanism
	l.exchange, l.isRaw = l.config.NewExchange(m.Mechanism), r.Header.RequestApiVersion == 0
	r.Respond(a, nil)
}

// illegalSASLState is the answer to SaslAuthenticate at a wrong time.
func (r *Request) illegalSASLState() protocol.Message {
	a := protocol.NewSaslAuthenticateResponse()
	a.ErrorCode, a.ErrorMessage = protocol.ErrIllegalSaslState, protocol.String("SaslHandshake comes first")
	return a
}

// respondAndClose answers and ends the connection.
func (l *saslSession) respondAndClose(r *Request, response protocol.Message, reason string) {
	r.Respond(response, nil)
	l.reject(reason)
}

func (l *saslSession) reject(reason string) {
	l.connection.reject(fmt.Errorf("%s: %s", l.connection.conn.RemoteAddress(), reason))
}

// handleRawToken takes a message without a header. Its answer has none either.
func (l *saslSession) handleRawToken(f *env.Frame) {
	c := l.connection
	l.evaluate(f.Bytes, func(response []byte) {
		l.isRaw = l.identity == nil
		c.conn.Send([][]byte{binary.BigEndian.AppendUint32(nil, uint32(len(response))), response}, nil)
		f.Release()
	}, func(err error) {
		l.reject(err.Error())
		f.Release()
	})
}

// evaluate hands a message of the client to the conversation. Then it calls answer, or refuse after a while.
func (l *saslSession) evaluate(message []byte, respond func([]byte), reject func(error)) {
	c := l.connection
	l.exchange.Next(message, func(token []byte, identity *Identity, err error) {
		if c.closed {
			reject(env.ErrClosed)
			return
		}
		if err == nil && identity != nil {
			err = l.complete(identity)
		}
		if err == nil {
			respond(token)
			return
		}
		err = fmt.Errorf("%.500s", err.Error()) // it may quote the client, and is kept during the delay
		l.recordFailure(l.mechanism, l.exchange.User(), err)
		c.server.loop.At(c.server.loop.Now().Add(l.config.FailureDelay), func() { reject(err) })
	})
}

// complete lets the client in.
func (l *saslSession) complete(identity *Identity) error {
	if l.identity != nil && l.identity.Principal != identity.Principal {
		return fmt.Errorf("a connection of %q can't become one of %q", l.identity.Name, identity.Name)
	}
	if identity.IsValid != nil && !identity.IsValid() {
		return security.ErrAuthenticationFailed // the user was removed meanwhile
	}
	c := l.connection
	isNew := l.identity == nil
	l.exchange, l.identity, c.principal = nil, identity, identity.Principal
	l.lifetime = l.lifetimeOf(identity)
	if mutant.On(mutant.SessionNotRenewed) && !isNew {
		return nil
	}
	if l.lifetime > 0 {
		l.expiresAt = c.server.loop.Now().Add(l.lifetime)
	}
	if isNew {
		l.timer.Stop()
		c.conn.Allow(l.config.AuthenticatedOptions)
		c.server.traffic.LoggedIn++
	}
	return nil
}

// lifetimeOf returns the session lifetime: the shorter of the listener's limit and the credential's.
func (l *saslSession) lifetimeOf(identity *Identity) time.Duration {
	limit := l.config.SessionLifetime(l.mechanism, identity.Name)
	if limit == 0 || identity.Lifetime > 0 && identity.Lifetime < limit {
		return identity.Lifetime
	}
	return limit
}

// CloseRevoked ends the connections of clients that are not who they were: their users were removed.
func (s *Server) CloseRevoked() {
	if len(s.saslConfigs) == 0 {
		return
	}
	for _, id := range s.connectionIDs() {
		c, isOpen := s.open[id]
		if !isOpen || c.sasl == nil || c.sasl.identity == nil || c.sasl.identity.IsValid == nil || c.sasl.identity.IsValid() {
			continue
		}
		c.sasl.reject(fmt.Sprintf("user %q was removed", c.sasl.identity.Name))
	}
}
