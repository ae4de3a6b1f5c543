package wire_test

import (
	"encoding/binary"
	"errors"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/wire"
)

// saslHarness is a harness whose server requires SASL and accepts any user with the password
// "open".
type saslHarness struct {
	*harness
	config  *wire.SASLConfig
	server  *wire.Server
	removed bool // all users are deleted
	lasts   time.Duration
}

const (
	maxUnauthenticatedBytes = 1000
	failureDelay            = 50 * time.Millisecond
)

func newSASLHarness(t *testing.T, session time.Duration, atOnce bool) *saslHarness {
	g := &saslHarness{harness: newHarness(t)}
	g.config = &wire.SASLConfig{
		Mechanisms: []string{"PLAIN"}, NewExchange: func(string) wire.SASLExchange { return g }, AuthenticatedOptions: connOptions(), FailureDelay: failureDelay,
		SessionLifetime: func(string, string) time.Duration { return session },
	}
	g.respondsImmediately = true
	e := g.env(g.serverNode)
	g.server = wire.NewServer(e, wire.Limits{IdleMax: -1}, nil, func(r *wire.Request) {
		g.started = append(g.started, r)
		g.respond(r)
	})
	g.server.SetSASL(0, g.config)
	options := env.ConnOptions{FrameBytesMax: maxUnauthenticatedBytes, FramesHeldMax: wire.MaxUnauthenticatedFrames, Inspect: wire.InspectUnauthenticated}
	g.on(g.serverNode, func() {
		e.Network.Listen(address, options, g.server.Accept(0))
		if atOnce {
			g.server.Serve()
		}
	})
	return g
}

func (g *saslHarness) User() string { return "" }

// Next verifies a PLAIN message.
func (g *saslHarness) Next(message []byte, done func([]byte, *wire.Identity, error)) {
	name, password, err := security.ReadPlain(message)
	switch {
	case err != nil:
		done(nil, nil, err)
	case password != "open":
		done(nil, nil, security.ErrAuthenticationFailed)
	default:
		done(nil, &wire.Identity{Principal: security.User(name), IsValid: func() bool { return !g.removed }, Lifetime: g.lasts}, nil)
	}
}

func handshake(version int16, correlation int32, mechanism string) []byte {
	m := &protocol.SaslHandshakeRequest{Mechanism: mechanism}
	return requestAt(m, version, correlation)
}

func authenticate(correlation int32, user, password string) []byte {
	m := &protocol.SaslAuthenticateRequest{AuthBytes: security.WritePlain(user, password)}
	return requestAt(m, 2, correlation)
}

// logIn authenticates with PLAIN and returns the last response.
func (c *conn) logIn(user, password string) *protocol.SaslAuthenticateResponse {
	c.w.t.Helper()
	c.send(handshake(1, 1001, "PLAIN"))
	c.send(authenticate(1002, user, password))
	c.w.advance(2 * failureDelay)
	return decoded[*protocol.SaslAuthenticateResponse](c, protocol.KeySaslAuthenticate, 2)
}

// decoded returns the last response received.
func decoded[R protocol.Message](c *conn, key, version int16) R {
	c.w.t.Helper()
	if len(c.frames) == 0 {
		c.w.t.Fatal("no response arrived")
	}
	_, m, err := protocol.DecodeResponse(protocol.NewReader(c.frames[len(c.frames)-1], 1<<20), key, version)
	if err != nil {
		c.w.t.Fatal(err)
	}
	return m.(R)
}

func TestUnauthenticatedClientIsNotServed(t *testing.T) {
	g := newSASLHarness(t, 0, true)
	for _, letters := range []string{"M", "P", "VM"} {
		c := g.dial()
		c.sendRequests(letters)
		if g.keys() != strings.Repeat("V", strings.Count(letters, "V")) || !c.closed {
			t.Errorf("%s: %s was served, closed: %v", letters, g.keys(), c.closed)
		}
		g.started = nil
	}
	if len(g.logs) == 0 || !strings.Contains(g.logs[0], "must authenticate") {
		t.Errorf("log: %q", g.logs)
	}
}

func TestRequestsBeforeAuthenticationAreBounded(t *testing.T) {
	g := newSASLHarness(t, 0, true)
	c := g.dial()
	if c.sendRequests(strings.Repeat("V", 20)); len(g.started) != 16 || !c.closed {
		t.Errorf("%d requests were served, closed: %v", len(g.started), c.closed)
	}
}

func TestARequestInTheMiddleOfALoginIsAnError(t *testing.T) {
	g := newSASLHarness(t, 0, true)
	g.config.Reject = func(r *wire.Request, err error) {
		response := protocol.NewMetadataResponse()
		if errors.Is(err, protocol.ErrIllegalSaslState) {
			response.ErrorCode = protocol.ErrIllegalSaslState
		}
		r.Respond(response, nil)
	}
	c := g.dial()
	c.send(handshake(1, 1, "PLAIN"))
	c.send(requestAt(protocol.NewMetadataRequest(), 13, 2))
	if a := decoded[*protocol.MetadataResponse](c, protocol.KeyMetadata, 13); a.ErrorCode != protocol.ErrIllegalSaslState || !c.closed || g.keys() != "" {
		t.Errorf("%+v, closed: %v, served: %q", a, c.closed, g.keys())
	}
}

func TestAuthenticatedClientIsServed(t *testing.T) {
	g := newSASLHarness(t, 0, true)
	c := g.dial()
	c.sendRequests("V")
	if a := c.logIn("alice", "open"); a.ErrorCode != protocol.ErrNone || a.SessionLifetimeMs != 0 {
		t.Fatalf("%+v", a)
	}
	c.sendRequests("MM")
	if g.keys() != "VMM" || g.started[2].Connection().Principal() != security.User("alice") {
		t.Errorf("%s was served, to %v", g.keys(), g.started[len(g.started)-1].Connection().Principal())
	}
	c.send(handshake(1, 5, "PLAIN")) // re-authentication requires an expiring session, so the handler gets this
	if g.keys() != "VMM?" {
		t.Errorf("the handler got %s", g.keys())
	}
}

func TestWrongPasswordIsRejectedAfterADelay(t *testing.T) {
	g := newSASLHarness(t, 0, true)
	c := g.dial()
	c.send(handshake(1, 1, "PLAIN"))
	c.send(authenticate(2, "alice", "wrong"))
	if len(c.frames) != 1 {
		t.Error("the failure was not delayed")
	}
	g.advance(2 * failureDelay)
	a := decoded[*protocol.SaslAuthenticateResponse](c, protocol.KeySaslAuthenticate, 2)
	if a.ErrorCode != protocol.ErrSaslAuthenticationFailed || !strings.Contains(a.ErrorMessage.Value, "wrong user name or password") || !c.closed {
		t.Errorf("%+v, closed: %v", a, c.closed)
	}
}

func TestUnsupportedMechanism(t *testing.T) {
	g := newSASLHarness(t, 0, true)
	c := g.dial()
	c.send(handshake(1, 1, "GSSAPI"))
	a := decoded[*protocol.SaslHandshakeResponse](c, protocol.KeySaslHandshake, 1)
	if a.ErrorCode != protocol.ErrUnsupportedSaslMechanism || strings.Join(a.Mechanisms, " ") != "PLAIN" || !c.closed {
		t.Errorf("%+v, closed: %v", a, c.closed)
	}
}

func TestOldClientsAuthenticateWithoutHeaders(t *testing.T) {
	for password, isKnown := range map[string]bool{"open": true, "wrong": false} {
		g := newSASLHarness(t, 0, true)
		c := g.dial()
		c.send(handshake(0, 1, "PLAIN"))
		token := security.WritePlain("alice", password)
		c.send(append(binary.BigEndian.AppendUint32(nil, uint32(len(token))), token...))
		g.advance(2 * failureDelay)
		if !isKnown {
			if !c.closed || len(c.frames) != 1 {
				t.Errorf("%s: closed: %v, responses: %d", password, c.closed, len(c.frames))
			}
			continue
		}
		if c.closed || len(c.frames) != 2 || len(c.frames[1]) != 0 {
			t.Fatalf("%s: closed: %v, responses: %q", password, c.closed, c.frames)
		}
		c.sendRequests("M")
		if g.keys() != "M" {
			t.Errorf("%q was served", g.keys())
		}
	}
}

func TestUnauthenticatedClientsHaveOneSmallFrameAndTenSeconds(t *testing.T) {
	g := newSASLHarness(t, 0, true)
	large := &protocol.SaslAuthenticateRequest{AuthBytes: make([]byte, maxUnauthenticatedBytes)}
	c := g.dial()
	c.send(requestAt(large, 2, 1))
	if !c.closed {
		t.Error("a large frame from an unauthenticated client was accepted")
	}
	silent, known := g.dial(), g.dial()
	known.logIn("alice", "open")
	g.advance(11 * time.Second)
	if !silent.closed || known.closed {
		t.Errorf("closed after ten seconds: unauthenticated connection %v, authenticated connection %v", silent.closed, known.closed)
	}
	m := protocol.NewMetadataRequest()
	m.Topics = make([]protocol.MetadataRequestTopic, 200)
	for i := range m.Topics {
		m.Topics[i].Name = protocol.String(strings.Repeat("x", 20+i))
	}
	known.send(request(m, 3))
	if g.keys() != "M" {
		t.Errorf("a large frame from an authenticated client was rejected: %q", g.keys())
	}
}

func TestClientsWaitForABrokerThatStarts(t *testing.T) {
	g := newSASLHarness(t, 0, false)
	c := g.dial()
	c.send(handshake(1, 1, "PLAIN"))
	g.advance(15 * time.Second)
	if c.closed || len(c.frames) > 0 {
		t.Fatal("the client was not held until the broker started")
	}
	g.on(g.serverNode, g.server.Serve)
	c.send(authenticate(2, "alice", "open"))
	c.sendRequests("M")
	if g.keys() != "M" {
		t.Errorf("%q was served", g.keys())
	}
}

func TestSessionsEnd(t *testing.T) {
	const session = 5 * time.Second
	g := newSASLHarness(t, session, true)
	late, fresh, other := g.dial(), g.dial(), g.dial()
	for _, c := range []*conn{late, fresh, other} {
		if a := c.logIn("alice", "open"); a.SessionLifetimeMs != session.Milliseconds() {
			t.Fatalf("%+v", a)
		}
	}
	g.advance(4 * time.Second)
	if a := fresh.logIn("alice", "open"); a.ErrorCode != protocol.ErrNone {
		t.Fatalf("%+v", a)
	}
	if a := other.logIn("bob", "open"); a.ErrorCode != protocol.ErrSaslAuthenticationFailed || !other.closed {
		t.Errorf("a connection re-authenticated as another user: %+v", a)
	}
	g.advance(2 * time.Second)
	fresh.sendRequests("M")
	late.sendRequests("M")
	if len(g.started) != 1 || g.started[0].Connection().ID() != fresh.conn.ID()-1 && g.started[0].Closed() || !late.closed || fresh.closed {
		t.Errorf("%d requests were served; closed: %v, %v", len(g.started), late.closed, fresh.closed)
	}
}

func TestRemovedUsersAreGone(t *testing.T) {
	g := newSASLHarness(t, 0, true)
	c := g.dial()
	c.logIn("alice", "open")
	g.on(g.serverNode, g.server.CloseRevoked)
	if c.closed {
		t.Fatal("closed although no user was deleted")
	}
	g.removed = true
	g.on(g.serverNode, g.server.CloseRevoked)
	if !c.closed {
		t.Error("the connection of a deleted user stayed open")
	}
	if a := g.dial().logIn("alice", "open"); a.ErrorCode != protocol.ErrSaslAuthenticationFailed {
		t.Errorf("a deleted user authenticated: %+v", a)
	}
}

// noSecrets fills every secret with zeros.
type noSecrets struct{}

func (noSecrets) Fill(p []byte) { clear(p) }

func TestPeersAuthenticate(t *testing.T) {
	g := newSASLHarness(t, 0, true)
	e := g.env(g.clientNode)
	e.Secrets = noSecrets{}
	for password, want := range map[string]error{"open": nil, "wrong": wire.ErrAuthenticationFailed} {
		var got error
		responded := false
		g.on(g.clientNode, func() {
			p := wire.NewPeer(wire.WithSASL(e, &security.Login{Mechanism: "PLAIN", User: "node", Password: password}), address, "peer", 1<<20, nil)
			p.Send(protocol.NewMetadataRequest(), 12, time.Second).Then(func(_ *wire.Reply, err error) { got, responded = err, true })
		})
		g.advance(2 * failureDelay)
		if !responded || !errors.Is(got, want) || want != nil && !errors.Is(got, wire.ErrUnsent) {
			t.Errorf("%s: responded: %v, %v, want %v", password, responded, got, want)
		}
	}
	if g.keys() != "M" || g.started[0].Connection().Principal() != security.User("node") {
		t.Errorf("%s was served", g.keys())
	}
}

// A credential that expires, such as a token, limits the session's lifetime.
func TestSessionsExpireWithTheCredential(t *testing.T) {
	for _, c := range []struct{ session, lasts, want time.Duration }{
		{0, 4 * time.Second, 4 * time.Second}, {2 * time.Second, 4 * time.Second, 2 * time.Second}, {time.Minute, 4 * time.Second, 4 * time.Second},
	} {
		g := newSASLHarness(t, c.session, true)
		g.lasts = c.lasts
		late, fresh := g.dial(), g.dial()
		for _, d := range []*conn{late, fresh} {
			if a := d.logIn("alice", "open"); a.SessionLifetimeMs != c.want.Milliseconds() {
				t.Errorf("%+v: %+v", c, a)
			}
		}
		g.advance(c.want - time.Second/2)
		fresh.logIn("alice", "open")
		g.advance(time.Second)
		fresh.sendRequests("M")
		late.sendRequests("M")
		if g.keys() != "M" || !late.closed || fresh.closed {
			t.Errorf("%+v: %q was served; closed: %v, %v", c, g.keys(), late.closed, fresh.closed)
		}
	}
}
