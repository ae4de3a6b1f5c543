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

// login is how far one client has come in proving who it is. A client asks for ApiVersions if it likes, chooses a mechanism with
// SaslHandshake, and then goes on with SaslAuthenticate until it is known.
type login struct {
	gate         *Gate
	connection   *Connection
	conversation Conversation  // nil: none goes on
	requests     int           // received before the client authenticated
	isRaw        bool          // its messages come without a header (SaslHandshake 0)
	who          *Identity     // nil: not known yet
	begun        task.Instant  // when the last conversation was
	session      time.Duration // how long the last login holds; 0: as long as the connection
	ends         task.Instant  // when the client has to have begun anew; task.Never: it need not
	timer        *task.Timer
	mechanism    string // of the last SaslHandshake
}

func newLogin(g *Gate, c *Connection) *login {
	l := &login{gate: g, connection: c, ends: task.Never}
	l.watch()
	return l
}

// watch ends a connection whose client takes too long to become known. While the broker is starting, clients wait, and are not to blame.
func (l *login) watch() {
	s := l.connection.server
	wasServing := s.serving
	l.timer = s.loop.At(s.loop.Now().Add(gatePatience), func() {
		switch {
		case l.who != nil || l.connection.closed:
		case !wasServing:
			l.watch()
		default:
			l.refuse(fmt.Sprintf("it did not say who it is within %v", gatePatience))
		}
	})
}

// unauthenticatedRequestsMax bounds the requests before authentication, and with them the responses
// that an unauthenticated client can leave unread. A SCRAM login takes four.
const unauthenticatedRequestsMax = 16

// admits counts a request, and closes the connection if it is one too many.
func (l *login) admits() bool {
	if l.who != nil {
		return true
	}
	if l.requests++; l.requests > unauthenticatedRequestsMax {
		l.refuse(fmt.Sprintf("more than %d requests before authentication", unauthenticatedRequestsMax))
	}
	return !l.connection.closed
}

// failed counts and reports a failed authentication.
func (l *login) failed(mechanism, user string, err error) {
	l.connection.server.traffic.Strangers++
	if l.gate.OnFailure != nil {
		l.gate.OnFailure(l.connection, mechanism, user, err)
	}
}

// againAfter is how soon a client may begin anew. Otherwise it could keep the broker busy with nothing else.
const againAfter = time.Second

// takes decides about a request that belongs to a login, or that may not be served because of it. It says whether it did.
func (l *login) takes(r *Request) bool {
	now := l.connection.server.loop.Now()
	switch m := r.Message.(type) {
	case *protocol.SaslHandshakeRequest:
		isKnown := l.who != nil
		if isKnown && (l.ends == task.Never || now.Sub(l.begun) < againAfter || r.Header.RequestApiVersion == 0) {
			return false // as on a listener without a gate
		}
		l.shakeHands(r, m)
	case *protocol.SaslAuthenticateRequest:
		if l.conversation == nil {
			if l.who != nil {
				return false
			}
			l.endWith(r, r.illegalState(), "it wants to log in without having said how")
			return true
		}
		l.listen(m.AuthBytes, func(answer []byte) {
			a := protocol.NewSaslAuthenticateResponse()
			a.ErrorMessage, a.AuthBytes = protocol.NullString{}, answer
			if l.who != nil {
				a.SessionLifetimeMs = l.session.Milliseconds()
			}
			r.Answer(a, nil)
		}, func(err error) {
			a := protocol.NewSaslAuthenticateResponse()
			a.ErrorCode, a.ErrorMessage = protocol.ErrSaslAuthenticationFailed, protocol.String(err.Error())
			l.endWith(r, a, err.Error())
		})
	case *protocol.ApiVersionsRequest:
		return false
	default:
		switch {
		case l.who == nil:
			r.Refuse(fmt.Errorf("%s: %w", r.RemoteAddress(), errStranger))
		case r.Facts.came >= l.ends:
			r.Refuse(fmt.Errorf("%s: the session of %q is over, and the client did not log in anew", r.RemoteAddress(), l.who.Name))
		default:
			return false
		}
	}
	return true
}

// interrupts answers a request that comes when the client has begun to log in and is not known yet, and ends the connection. Kafka tells such a
// client what is wrong, too. Others are closed without a word.
func (l *login) interrupts(r *Request) bool {
	if l.conversation == nil || l.gate.Refuse == nil {
		return false
	}
	r.Facts.decode(r.frame.Bytes)
	if r.Facts.Err != nil {
		return false
	}
	r.Header, r.Message = r.Facts.Header, r.Facts.Message
	l.gate.Refuse(r, fmt.Errorf("%w: %w", protocol.ErrIllegalSaslState, errStranger))
	l.refuse(errStranger.Error())
	return true
}

// shakeHands begins a conversation with the mechanism that the client chose.
func (l *login) shakeHands(r *Request, m *protocol.SaslHandshakeRequest) {
	a := protocol.NewSaslHandshakeResponse()
	a.Mechanisms = slices.Clone(l.gate.Mechanisms)
	if !slices.Contains(l.gate.Mechanisms, m.Mechanism) {
		a.ErrorCode = protocol.ErrUnsupportedSaslMechanism
		l.failed(m.Mechanism, "", a.ErrorCode)
		l.endWith(r, a, fmt.Sprintf("it wants to log in with %.100q; this listener takes %q", m.Mechanism, l.gate.Mechanisms))
		return
	}
	l.begun, l.mechanism = l.connection.server.loop.Now(), m.Mechanism
	l.conversation, l.isRaw = l.gate.Begin(m.Mechanism), r.Header.RequestApiVersion == 0
	r.Answer(a, nil)
}

// illegalState is the answer to SaslAuthenticate at a wrong time.
func (r *Request) illegalState() protocol.Message {
	a := protocol.NewSaslAuthenticateResponse()
	a.ErrorCode, a.ErrorMessage = protocol.ErrIllegalSaslState, protocol.String("SaslHandshake comes first")
	return a
}

// endWith answers and ends the connection.
func (l *login) endWith(r *Request, answer protocol.Message, why string) {
	r.Answer(answer, nil)
	l.refuse(why)
}

func (l *login) refuse(why string) {
	l.connection.refuse(fmt.Errorf("%s: %s", l.connection.conn.RemoteAddress(), why))
}

// token takes a message without a header. Its answer has none either.
func (l *login) token(f *env.Frame) {
	c := l.connection
	l.listen(f.Bytes, func(answer []byte) {
		l.isRaw = l.who == nil
		c.conn.Send([][]byte{binary.BigEndian.AppendUint32(nil, uint32(len(answer))), answer}, nil)
		f.Release()
	}, func(err error) {
		l.refuse(err.Error())
		f.Release()
	})
}

// listen hands a message of the client to the conversation. Then it calls answer, or refuse after a while.
func (l *login) listen(message []byte, answer func([]byte), refuse func(error)) {
	c := l.connection
	l.conversation.Next(message, func(said []byte, who *Identity, err error) {
		if c.closed {
			refuse(env.ErrClosed)
			return
		}
		if err == nil && who != nil {
			err = l.enter(who)
		}
		if err == nil {
			answer(said)
			return
		}
		err = fmt.Errorf("%.500s", err.Error()) // it may quote the client, and is kept during the delay
		l.failed(l.mechanism, l.conversation.User(), err)
		c.server.loop.At(c.server.loop.Now().Add(l.gate.Delay), func() { refuse(err) })
	})
}

// enter lets the client in.
func (l *login) enter(who *Identity) error {
	if l.who != nil && l.who.Principal != who.Principal {
		return fmt.Errorf("a connection of %q can't become one of %q", l.who.Name, who.Name)
	}
	if who.Holds != nil && !who.Holds() {
		return security.ErrRefused // the user was removed meanwhile
	}
	c := l.connection
	isNew := l.who == nil
	l.conversation, l.who, c.principal = nil, who, who.Principal
	l.session = l.sessionOf(who)
	if mutant.On(mutant.SessionNotRenewed) && !isNew {
		return nil
	}
	if l.session > 0 {
		l.ends = c.server.loop.Now().Add(l.session)
	}
	if isNew {
		l.timer.Stop()
		c.conn.Allow(l.gate.Inside)
		c.server.traffic.LoggedIn++
	}
	return nil
}

// sessionOf returns the session lifetime: the shorter of the listener's limit and the credential's.
func (l *login) sessionOf(who *Identity) time.Duration {
	limit := l.gate.Session(l.mechanism, who.Name)
	if limit == 0 || who.Lasts > 0 && who.Lasts < limit {
		return who.Lasts
	}
	return limit
}

// EndRevoked ends the connections of clients that are not who they were: their users were removed.
func (s *Server) EndRevoked() {
	if len(s.gates) == 0 {
		return
	}
	for _, id := range s.ids() {
		c, isOpen := s.open[id]
		if !isOpen || c.login == nil || c.login.who == nil || c.login.who.Holds == nil || c.login.who.Holds() {
			continue
		}
		c.login.refuse(fmt.Sprintf("user %q was removed", c.login.who.Name))
	}
}
