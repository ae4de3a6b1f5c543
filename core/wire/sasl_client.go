package wire

import (
	"encoding/base64"
	"errors"
	"fmt"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/task"
)

// WithSASL returns e with a network that authenticates every outgoing connection before Dial
// completes. If as is nil, it returns e unchanged.
func WithSASL(e env.Env, as *security.Login) env.Env {
	if as != nil {
		e.Network = &saslNetwork{Network: e.Network, env: e, login: as}
	}
	return e
}

type saslNetwork struct {
	env.Network
	env   env.Env
	login *security.Login
}

// saslClientTimeout bounds the authentication of an outgoing connection.
const saslClientTimeout = 10 * time.Second

// ErrAuthenticationFailed means that the server rejected this node's credentials.
var ErrAuthenticationFailed = errors.New("authentication failed")

// ErrServerNotVerified means that the server accepted this node but failed to prove that it knows
// the SCRAM credential.
var ErrServerNotVerified = errors.New("the server failed to prove its identity")

// Dial connects and authenticates.
func (n *saslNetwork) Dial(address string, options env.ConnOptions, handler env.ConnHandler) *task.Pending[env.Conn] {
	loop := n.env.Loop
	inside := task.NewPending[env.Conn](loop)
	h := &saslClientConn{loop: loop}
	n.Network.Dial(address, options, h).Then(func(c env.Conn, err error) {
		if err != nil {
			inside.Complete(nil, err)
			return
		}
		h.conn = c
		loop.Go("log in", func(t *task.Task) {
			limit := loop.At(loop.Now().Add(saslClientTimeout), func() {
				h.fail(ErrPeerTimeout)
			})
			err := n.authenticate(t, h)
			limit.Stop()
			if err != nil {
				c.Close()
				inside.Complete(nil, err)
				return
			}
			h.handler = handler
			inside.Complete(c, nil)
		})
	})
	return inside
}

// authenticate runs the handshake and the mechanism's exchange.
func (n *saslNetwork) authenticate(t *task.Task, h *saslClientConn) error {
	m := protocol.NewSaslHandshakeRequest()
	m.Mechanism = n.login.Mechanism
	response, err := h.roundTrip(t, m, 1)
	if err != nil {
		return err
	}
	if a := response.(*protocol.SaslHandshakeResponse); a.ErrorCode != protocol.ErrNone {
		return fmt.Errorf("%w with %s: %w; the server supports %q", ErrAuthenticationFailed, m.Mechanism, a.ErrorCode, a.Mechanisms)
	}
	if n.login.Mechanism == security.Plain {
		_, err := h.authenticate(t, security.WritePlain(n.login.User, n.login.Password))
		return err
	}
	kind, known := security.FindScram(n.login.Mechanism)
	if !known {
		return fmt.Errorf("%w: unsupported mechanism %s", ErrAuthenticationFailed, n.login.Mechanism)
	}
	client := security.NewScramClient(kind, n.login.User, Nonce(n.env.Secrets))
	challenge, err := h.authenticate(t, client.First())
	if err != nil {
		return err
	}
	salt, iterations, err := client.Read(challenge)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrAuthenticationFailed, err)
	}
	salted, known := n.login.Salted(salt, iterations)
	if !known {
		password := n.login.Password
		if _, err := n.env.Work.Do(func(int) { salted = kind.Salt(password, salt, iterations) }).Wait(t); err != nil {
			return err
		}
		n.login.Remember(salt, iterations, salted)
	}
	last, err := h.authenticate(t, client.Prove(salted))
	if err != nil {
		return err
	}
	if err := client.Check(last); err != nil {
		return fmt.Errorf("%w: %w", ErrServerNotVerified, err)
	}
	return nil
}

// nonceBytes is the amount of randomness in a nonce.
const nonceBytes = 18

// Nonce returns an unpredictable SCRAM nonce.
func Nonce(from env.Secrets) string {
	var p [nonceBytes]byte
	from.Fill(p[:])
	return base64.RawStdEncoding.EncodeToString(p[:])
}

// saslClientConn handles a connection's frames during authentication, and passes them on to handler
// afterwards.
type saslClientConn struct {
	loop    *task.Loop
	conn    env.Conn
	handler env.ConnHandler // nil until authenticated
	pending *task.Pending[protocol.Message]
	header  protocol.RequestHeader
	err     error
}

// roundTrip sends a request and waits for its response.
func (h *saslClientConn) roundTrip(t *task.Task, m protocol.Message, version int16) (protocol.Message, error) {
	if h.err != nil {
		return nil, h.err
	}
	h.header = protocol.RequestHeader{
		RequestApiKey: m.APIKey(), RequestApiVersion: version, CorrelationId: h.header.CorrelationId + 1, ClientId: protocol.String("login"),
	}
	w := protocol.NewWriter(make([]byte, 0, initialMessageBytes))
	if err := protocol.EncodeRequest(w, h.header, m); err != nil {
		return nil, err
	}
	pending := task.NewPending[protocol.Message](h.loop)
	h.pending = pending
	h.conn.Send(w.Pieces(nil), nil)
	return pending.Wait(t)
}

// authenticate sends one SASL token and returns the server's.
func (h *saslClientConn) authenticate(t *task.Task, message []byte) ([]byte, error) {
	m := protocol.NewSaslAuthenticateRequest()
	m.AuthBytes = message
	response, err := h.roundTrip(t, m, 2)
	if err != nil {
		return nil, err
	}
	a := response.(*protocol.SaslAuthenticateResponse)
	if a.ErrorCode != protocol.ErrNone {
		return nil, fmt.Errorf("%w: %w: %q", ErrAuthenticationFailed, a.ErrorCode, a.ErrorMessage.Value)
	}
	return a.AuthBytes, nil
}

// OnFrame completes the pending SASL request, or passes the frame on after authentication.
func (h *saslClientConn) OnFrame(f *env.Frame) {
	if h.handler != nil {
		h.handler.OnFrame(f)
		return
	}
	var r protocol.Reader
	r.Reset(append([]byte(nil), f.Bytes...), decodeBudget(f.Bytes))
	f.Release()
	correlation, m, err := protocol.DecodeResponse(&r, h.header.RequestApiKey, h.header.RequestApiVersion)
	if err == nil && correlation != h.header.CorrelationId {
		err = fmt.Errorf("correlation ID: got %d, want %d", correlation, h.header.CorrelationId)
	}
	h.complete(m, err)
}

// OnMemoryPressure forwards the event to the handler.
func (h *saslClientConn) OnMemoryPressure() {
	h.handler.OnMemoryPressure()
}

// OnClose fails the authentication, or forwards the event after it.
func (h *saslClientConn) OnClose(err error) {
	if h.handler != nil {
		h.handler.OnClose(err)
		return
	}
	if err == nil {
		err = env.ErrClosed
	}
	h.fail(err)
}

// fail aborts an unfinished authentication.
func (h *saslClientConn) fail(err error) {
	h.err = err
	h.complete(nil, err)
}

func (h *saslClientConn) complete(m protocol.Message, err error) {
	if pending := h.pending; pending != nil {
		h.pending = nil
		pending.Complete(m, err)
	}
}
