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

// saslSession is the authentication state of one connection. A client optionally sends ApiVersions,
// selects a mechanism with SaslHandshake, and then sends SaslAuthenticate until the exchange
// completes.
type saslSession struct {
	config      *SASLConfig
	connection  *Connection
	exchange    SASLExchange  // nil unless an exchange is in progress
	requests    int           // received before the client authenticated
	isRaw       bool          // tokens have no request header (SaslHandshake version 0)
	identity    *Identity     // nil until authenticated
	handshakeAt task.Instant  // time of the last SaslHandshake
	lifetime    time.Duration // lifetime of the current session; 0 means unlimited
	expiresAt   task.Instant  // re-authentication must start before it; task.Never if unlimited
	timer       *task.Timer
	mechanism   string // the mechanism requested by the last SaslHandshake
}

func newSASLSession(g *SASLConfig, c *Connection) *saslSession {
	l := &saslSession{config: g, connection: c, expiresAt: task.Never}
	l.armTimeout()
	return l
}

// armTimeout closes the connection if the client does not authenticate in time. The timeout
// restarts if the server was not serving yet, because the delay was then not the client's fault.
func (l *saslSession) armTimeout() {
	s := l.connection.server
	wasServing := s.serving
	l.timer = s.loop.At(s.loop.Now().Add(saslServerTimeout), func() {
		switch {
		case l.identity != nil || l.connection.closed:
		case !wasServing:
			l.armTimeout()
		default:
			l.reject(fmt.Sprintf("authentication did not complete within %v", saslServerTimeout))
		}
	})
}

// maxUnauthenticatedRequests bounds the requests before authentication, and with them the responses
// that an unauthenticated client can leave unread. SCRAM takes four.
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
	l.connection.server.traffic.FailedAuthentications++
	if l.config.OnFailure != nil {
		l.config.OnFailure(l.connection, mechanism, user, err)
	}
}

// minReauthInterval rate-limits re-authentication, with which a client could otherwise keep the
// broker busy.
const minReauthInterval = time.Second

// intercept handles SASL requests, and rejects other requests of an unauthenticated or expired
// session. It reports whether it consumed the request.
func (l *saslSession) intercept(r *Request) bool {
	now := l.connection.server.loop.Now()
	switch m := r.Message.(type) {
	case *protocol.SaslHandshakeRequest:
		isKnown := l.identity != nil
		if isKnown && (l.expiresAt == task.Never || now.Sub(l.handshakeAt) < minReauthInterval || r.Header.RequestApiVersion == 0) {
			return false // the handler rejects it, as on a listener without SASL
		}
		l.handshake(r, m)
	case *protocol.SaslAuthenticateRequest:
		if l.exchange == nil {
			if l.identity != nil {
				return false
			}
			l.respondAndClose(r, r.illegalSASLState(), "SaslAuthenticate without a preceding SaslHandshake")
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
			r.CloseConnection(fmt.Errorf("%s: the session of %q expired without re-authentication", r.RemoteAddress(), l.identity.Name))
		default:
			return false
		}
	}
	return true
}

// rejectMidExchange responds with ILLEGAL_SASL_STATE to a request that interrupts the initial
// exchange, as Kafka does, and closes the connection. It returns false for other unauthenticated
// clients, which are disconnected without a response.
func (l *saslSession) rejectMidExchange(r *Request) bool {
	if l.exchange == nil || l.config.Reject == nil {
		return false
	}
	r.Facts.decode(r.frame.Bytes, nil)
	if r.Facts.Err != nil {
		return false
	}
	r.Header, r.Message = r.Facts.Header, r.Facts.Message
	l.config.Reject(r, fmt.Errorf("%w: %w", protocol.ErrIllegalSaslState, errUnauthenticated))
	l.reject(errUnauthenticated.Error())
	return true
}

// handshake starts an exchange with the mechanism that the client selected.
func (l *saslSession) handshake(r *Request, m *protocol.SaslHandshakeRequest) {
	a := protocol.NewSaslHandshakeResponse()
	a.Mechanisms = slices.Clone(l.config.Mechanisms)
	if !slices.Contains(l.config.Mechanisms, m.Mechanism) {
		a.ErrorCode = protocol.ErrUnsupportedSaslMechanism
		l.recordFailure(m.Mechanism, "", a.ErrorCode)
		l.respondAndClose(r, a, fmt.Sprintf("unsupported SASL mechanism %.100q; this listener supports %q", m.Mechanism, l.config.Mechanisms))
		return
	}
	l.handshakeAt, l.mechanism = l.connection.server.loop.Now(), m.Mechanism
	l.exchange, l.isRaw = l.config.NewExchange(m.Mechanism), r.Header.RequestApiVersion == 0
	r.Respond(a, nil)
}

// illegalSASLState returns the response to a SaslAuthenticate without a handshake.
func (r *Request) illegalSASLState() protocol.Message {
	a := protocol.NewSaslAuthenticateResponse()
	a.ErrorCode, a.ErrorMessage = protocol.ErrIllegalSaslState, protocol.String("SaslHandshake must be sent first")
	return a
}

func (l *saslSession) respondAndClose(r *Request, response protocol.Message, reason string) {
	r.Respond(response, nil)
	l.reject(reason)
}

func (l *saslSession) reject(reason string) {
	l.connection.reject(fmt.Errorf("%s: %s", l.connection.conn.RemoteAddress(), reason))
}

// handleRawToken handles a token without a request header. Its response has no header either.
func (l *saslSession) handleRawToken(f *env.Frame) {
	c := l.connection
	l.evaluate(f.Bytes, func(response []byte) {
		l.isRaw = l.identity == nil
		if l.isRaw || l.mechanism != security.GSSAPI { // the last token of GSSAPI has no response
			c.conn.Send([][]byte{binary.BigEndian.AppendUint32(nil, uint32(len(response))), response}, nil)
		}
		f.Release()
	}, func(err error) {
		l.reject(err.Error())
		f.Release()
	})
}

// evaluate passes a client token to the exchange. It calls respond with the server's token, or
// reject after FailureDelay.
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
		err = fmt.Errorf("%.500s", err.Error()) // the error may quote client input, and is retained during the delay
		l.recordFailure(l.mechanism, l.exchange.User(), err)
		c.server.loop.At(c.server.loop.Now().Add(l.config.FailureDelay), func() { reject(err) })
	})
}

// complete installs the authenticated identity and starts or renews the session.
func (l *saslSession) complete(identity *Identity) error {
	if l.identity != nil && l.identity.Principal != identity.Principal {
		return fmt.Errorf("a connection of user %q cannot re-authenticate as %q", l.identity.Name, identity.Name)
	}
	if identity.IsValid != nil && !identity.IsValid() {
		return security.ErrAuthenticationFailed // the user was deleted during the exchange
	}
	c := l.connection
	isNew := l.identity == nil
	l.exchange, l.identity, c.principal = nil, identity, identity.Principal
	l.lifetime = l.lifetimeOf(identity)
	if mutant.On(mutant.SessionNotRenewed) && !isNew {
		return nil
	}
	if l.expiresAt = task.Never; l.lifetime > 0 {
		l.expiresAt = c.server.loop.Now().Add(l.lifetime)
	}
	if isNew {
		l.timer.Stop()
		c.conn.Allow(l.config.AuthenticatedOptions)
		c.server.traffic.Authenticated++
	}
	return nil
}

// lifetimeOf returns the session lifetime: the shorter of the listener's limit and the
// credential's.
func (l *saslSession) lifetimeOf(identity *Identity) time.Duration {
	limit := l.config.SessionLifetime(l.mechanism, identity.Name)
	if limit == 0 || identity.Lifetime > 0 && identity.Lifetime < limit {
		return identity.Lifetime
	}
	return limit
}

// CloseRevoked closes the connections whose user or delegation token has been revoked.
func (s *Server) CloseRevoked() {
	if len(s.saslConfigs) == 0 {
		return
	}
	for _, id := range s.connectionIDs() {
		c, isOpen := s.open[id]
		if !isOpen || c.sasl == nil || c.sasl.identity == nil || c.sasl.identity.IsValid == nil || c.sasl.identity.IsValid() {
			continue
		}
		reason := "user %q was deleted"
		if c.sasl.identity.HasToken {
			reason = "the delegation token of user %q was removed or shortened"
		}
		c.sasl.reject(fmt.Sprintf(reason, c.sasl.identity.Name))
	}
}
