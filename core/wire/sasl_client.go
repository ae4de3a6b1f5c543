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

// LogIn returns the environment with another network. Each connection that is dialled there proves who this process is before anything else
// leaves, and is there for the caller only then. Without a login it is the same environment.
func LogIn(e env.Env, as *security.Login) env.Env {
	if as != nil {
		e.Network = &entrance{Network: e.Network, env: e, as: as}
	}
	return e
}

type entrance struct {
	env.Network
	env env.Env
	as  *security.Login
}

// enterPatience is how long a login may take.
const enterPatience = 10 * time.Second

// ErrNotTakenIn is the error of a connection whose other side does not take this process for who it says it is.
var ErrNotTakenIn = errors.New("the login is refused")

// ErrFalseServer is the error of a connection whose other side has taken this process in, and does not know the password itself.
var ErrFalseServer = errors.New("the other side is not who it says it is")

// Dial connects and logs in.
func (n *entrance) Dial(address string, options env.ConnOptions, handler env.ConnHandler) *task.Pending[env.Conn] {
	loop := n.env.Loop
	inside := task.NewPending[env.Conn](loop)
	h := &entering{loop: loop}
	n.Network.Dial(address, options, h).Then(func(c env.Conn, err error) {
		if err != nil {
			inside.Complete(nil, err)
			return
		}
		h.conn = c
		loop.Go("log in", func(t *task.Task) {
			limit := loop.At(loop.Now().Add(enterPatience), func() {
				h.over(ErrPeerSilent)
			})
			err := n.logIn(t, h)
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

// logIn holds the conversation of the login's mechanism.
func (n *entrance) logIn(t *task.Task, h *entering) error {
	m := protocol.NewSaslHandshakeRequest()
	m.Mechanism = n.as.Mechanism
	answer, err := h.ask(t, m, 1)
	if err != nil {
		return err
	}
	if a := answer.(*protocol.SaslHandshakeResponse); a.ErrorCode != protocol.ErrNone {
		return fmt.Errorf("%w with %s: %w; the other side takes %q", ErrNotTakenIn, m.Mechanism, a.ErrorCode, a.Mechanisms)
	}
	if n.as.Mechanism == security.Plain {
		_, err := h.say(t, security.WritePlain(n.as.User, n.as.Password))
		return err
	}
	kind, known := security.FindScram(n.as.Mechanism)
	if !known {
		return fmt.Errorf("%w: there is no mechanism %s here", ErrNotTakenIn, n.as.Mechanism)
	}
	client := security.NewScramClient(kind, n.as.User, Nonce(n.env.Secrets))
	challenge, err := h.say(t, client.First())
	if err != nil {
		return err
	}
	salt, iterations, err := client.Read(challenge)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrNotTakenIn, err)
	}
	salted, known := n.as.Salted(salt, iterations)
	if !known {
		password := n.as.Password
		if _, err := n.env.Work.Do(func(int) { salted = kind.Salt(password, salt, iterations) }).Wait(t); err != nil {
			return err
		}
		n.as.Remember(salt, iterations, salted)
	}
	last, err := h.say(t, client.Prove(salted))
	if err != nil {
		return err
	}
	if err := client.Check(last); err != nil {
		return fmt.Errorf("%w: %w", ErrFalseServer, err)
	}
	return nil
}

// nonceBytes is how much of a nonce nobody can foresee.
const nonceBytes = 18

// Nonce returns a text that nobody could foresee.
func Nonce(from env.Secrets) string {
	var p [nonceBytes]byte
	from.Fill(p[:])
	return base64.RawStdEncoding.EncodeToString(p[:])
}

// entering handles a connection: until the login is over it takes the answers, and afterwards the handler does.
type entering struct {
	loop    *task.Loop
	conn    env.Conn
	handler env.ConnHandler // nil before
	asked   *task.Pending[protocol.Message]
	asks    protocol.RequestHeader
	ended   error
}

// ask sends a request and waits for its answer.
func (h *entering) ask(t *task.Task, m protocol.Message, version int16) (protocol.Message, error) {
	if h.ended != nil {
		return nil, h.ended
	}
	h.asks = protocol.RequestHeader{
		RequestApiKey: m.APIKey(), RequestApiVersion: version, CorrelationId: h.asks.CorrelationId + 1, ClientId: protocol.String("login"),
	}
	w := protocol.NewWriter(make([]byte, 0, messageBytes))
	if err := protocol.EncodeRequest(w, h.asks, m); err != nil {
		return nil, err
	}
	asked := task.NewPending[protocol.Message](h.loop)
	h.asked = asked
	h.conn.Send(w.Pieces(nil), nil)
	return asked.Wait(t)
}

// say sends a message of the login's mechanism and returns the answer.
func (h *entering) say(t *task.Task, message []byte) ([]byte, error) {
	m := protocol.NewSaslAuthenticateRequest()
	m.AuthBytes = message
	answer, err := h.ask(t, m, 2)
	if err != nil {
		return nil, err
	}
	a := answer.(*protocol.SaslAuthenticateResponse)
	if a.ErrorCode != protocol.ErrNone {
		return nil, fmt.Errorf("%w: %w: %q", ErrNotTakenIn, a.ErrorCode, a.ErrorMessage.Value)
	}
	return a.AuthBytes, nil
}

// OnFrame takes an answer.
func (h *entering) OnFrame(f *env.Frame) {
	if h.handler != nil {
		h.handler.OnFrame(f)
		return
	}
	var r protocol.Reader
	r.Reset(append([]byte(nil), f.Bytes...), budget(f.Bytes))
	f.Release()
	correlation, m, err := protocol.DecodeResponse(&r, h.asks.RequestApiKey, h.asks.RequestApiVersion)
	if err == nil && correlation != h.asks.CorrelationId {
		err = fmt.Errorf("answer %d came instead of %d", correlation, h.asks.CorrelationId)
	}
	h.answer(m, err)
}

// OnHurry is passed on.
func (h *entering) OnHurry() {
	if hurried, ok := h.handler.(env.Hurried); ok {
		hurried.OnHurry()
	}
}

// OnClose ends the login, or is passed on.
func (h *entering) OnClose(err error) {
	if h.handler != nil {
		h.handler.OnClose(err)
		return
	}
	if err == nil {
		err = env.ErrClosed
	}
	h.over(err)
}

// over ends a login that is not finished.
func (h *entering) over(err error) {
	h.ended = err
	h.answer(nil, err)
}

func (h *entering) answer(m protocol.Message, err error) {
	if asked := h.asked; asked != nil {
		h.asked = nil
		asked.Complete(m, err)
	}
}
