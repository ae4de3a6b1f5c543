package net_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/env/envtest"
	"barnabas/core/event"
	"barnabas/core/task"
	"barnabas/net"
	"barnabas/net/secure"
)

// newCertificates creates certificates for localhost. auth is the value of ssl.client.auth.
func newCertificates(t testing.TB, auth string) *secure.Reloader {
	t.Helper()
	trial := secure.SelfSignedIn(t.TempDir())
	if _, err := trial.Ensure([]string{"localhost", "127.0.0.1", "::1"}, time.Now()); err != nil {
		t.Fatal(err)
	}
	settings := map[string]string{
		"ssl.keystore.location": trial.KeyStoreFile, "ssl.truststore.location": trial.CAFile, "ssl.client.auth": auth,
		"ssl.endpoint.identification.algorithm": "https",
	}
	k, err := secure.New(func(name string) string { return settings[name] }, true)
	if err != nil {
		t.Fatal(err)
	}
	return k
}

// tlsNetwork uses the TLS listener SAFE for all connections.
type tlsNetwork struct{ env.Network }

func (n tlsNetwork) Listen(address string, options env.ConnOptions, accept func(env.Conn) env.ConnHandler) *task.Pending[env.Listener] {
	options.Listener = "SAFE"
	return n.Network.Listen(address, options, accept)
}

func (n tlsNetwork) Dial(address string, options env.ConnOptions, handler env.ConnHandler) *task.Pending[env.Conn] {
	options.Listener = "SAFE"
	return n.Network.Dial(address, options, handler)
}

func newTLSHarness(t testing.TB, auth string, options net.Options) (*harness, *secure.Reloader) {
	k := newCertificates(t, auth)
	options.TLS = map[string]net.TLS{"SAFE": k}
	return newHarness(t, options), k
}

// The conformance suite also passes over TLS.
func TestNetworkWithTLS(t *testing.T) {
	envtest.Network(t, func(t *testing.T) *envtest.NetworkHarness {
		w, _ := newTLSHarness(t, "required", net.Options{Poison: true})
		suite := w.suite()
		suite.Server.Network, suite.Client.Network = tlsNetwork{w.network}, tlsNetwork{w.network}
		return suite
	})
}

// listenTLS opens a TLS listener.
func (w *harness) listenTLS(t testing.TB, accept func(env.Conn) env.ConnHandler) env.Listener {
	t.Helper()
	var listener env.Listener
	var failed error
	options := defaultOptions
	options.Listener = "SAFE"
	w.do(func() {
		w.network.Listen("localhost:0", options, accept).Then(func(l env.Listener, err error) { listener, failed = l, err })
	})
	w.until(t, "the listener", func() bool { return listener != nil || failed != nil })
	if failed != nil {
		t.Fatal(failed)
	}
	return listener
}

func connectTLS(t testing.TB, address string, config *tls.Config) *tls.Conn {
	t.Helper()
	return tls.Client(connect(t, address), config)
}

// A client with a certificate is identified by its subject.
func TestPeerIsTheSubjectOfTheCertificate(t *testing.T) {
	w, k := newTLSHarness(t, "requested", net.Options{})
	var peers []string
	listener := w.listenTLS(t, func(c env.Conn) env.ConnHandler {
		peers = append(peers, c.Peer())
		return &handler{conn: c}
	})
	own := k.Client("localhost")
	exchange(t, connectTLS(t, listener.Address(), own), []byte("known"))
	own = k.Client("localhost")
	own.Certificates = nil
	exchange(t, connectTLS(t, listener.Address(), own), []byte("unknown"))
	w.do(func() {
		if len(peers) != 2 || peers[0] != secure.SelfSignedSubject || peers[1] != "" {
			t.Errorf("client subjects: got %q", peers)
		}
	})
}

// A peer may pause reading. crypto/tls never writes again after a timeout, so none of its writes
// may time out.
func TestPeerMayPauseWithinTLS(t *testing.T) {
	// write progress is checked ten times per second
	w, k := newTLSHarness(t, "none", net.Options{UnreadTimeout: 6 * time.Second})
	server := &handler{}
	listener := w.listenTLS(t, func(c env.Conn) env.ConnHandler { server.conn = c; return server })
	lazy := connectTLS(t, listener.Address(), k.Client("localhost"))
	if err := lazy.Handshake(); err != nil {
		t.Fatal(err)
	}
	w.until(t, "the connection", func() bool { return server.conn != nil })
	piece := bytes.Repeat([]byte("0123456789abcdef"), 1<<20)
	w.do(func() {
		server.conn.Send([][]byte{piece, piece}, nil)
		server.conn.Close()
	})
	<-time.After(400 * time.Millisecond)
	got, err := io.ReadAll(lazy)
	if err != nil || !bytes.Equal(got, append(piece, piece...)) {
		t.Errorf("%d of %d bytes came, %v", len(got), 2*len(piece), err)
	}
}

// A client with the wrong protocol is disconnected, and the log explains the remedy.
func TestWrongProtocolOnATLSListener(t *testing.T) {
	var said atomic.Value
	w, k := newTLSHarness(t, "required", net.Options{Log: event.Func(func(line string) { said.Store(line) })})
	listener := w.listenTLS(t, func(c env.Conn) env.ConnHandler { return &handler{conn: c} })
	expect := func(what string) {
		t.Helper()
		w.until(t, "a line about it", func() bool { return said.Load() != nil })
		if line := said.Load().(string); !strings.Contains(line, what) {
			t.Errorf("logged %q, want %q", line, what)
		}
	}
	plain := connect(t, listener.Address())
	_, _ = plain.Write(frame([]byte("in clear")))
	if _, err := io.ReadFull(plain, make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("a plaintext client got %v", err)
	}
	expect("security.protocol=SSL")

	nobody := k.Client("localhost")
	nobody.Certificates = nil
	anonymous := connectTLS(t, listener.Address(), nobody)
	_, _ = anonymous.Write(frame([]byte("who am I")))
	if _, err := anonymous.Read(make([]byte, 1)); err == nil {
		t.Error("a client without a certificate is served")
	}
}

// A dialed broker's certificate is verified.
func TestDialledBrokerIsVerified(t *testing.T) {
	echo := func(c env.Conn) env.ConnHandler { return &handler{conn: c} }
	other, _ := newTLSHarness(t, "none", net.Options{})
	stranger := other.listenTLS(t, echo).Address()
	inClear := newHarness(t, net.Options{}).listenEcho(t, "localhost:0").Address()
	w, _ := newTLSHarness(t, "none", net.Options{}) // created last, so its goroutine check runs first
	options := defaultOptions
	options.Listener = "SAFE"
	for _, c := range []struct {
		address, want string
	}{
		{w.listenTLS(t, echo).Address(), ""}, {stranger, "unknown authority"}, {inClear, "TLS"},
	} {
		done, failed := false, error(nil)
		w.do(func() {
			w.network.Dial(c.address, options, &handler{}).Then(func(_ env.Conn, err error) { done, failed = true, err })
		})
		w.until(t, "an outcome", func() bool { return done })
		if c.want == "" && failed != nil || c.want != "" && (failed == nil || !strings.Contains(failed.Error(), c.want)) {
			t.Errorf("want %q, got %v", c.want, failed)
		}
	}
}

// Data sent one byte per TLS record arrives intact.
func TestRecordsOfOneByte(t *testing.T) {
	w, k := newTLSHarness(t, "none", net.Options{})
	listener := w.listenTLS(t, func(c env.Conn) env.ConnHandler { return &handler{conn: c} })
	c := connectTLS(t, listener.Address(), k.Client("localhost"))
	sent := frame([]byte("slowly"))
	for i := range sent {
		if _, err := c.Write(sent[i : i+1]); err != nil {
			t.Fatal(err)
		}
	}
	got := make([]byte, len(sent))
	if _, err := io.ReadFull(c, got); err != nil || !bytes.Equal(got, sent) {
		t.Errorf("%q came back, %v", got, err)
	}
}

// A certificate chain is buffered before it is verified, so its length is bounded.
func TestLongHandshakeIsRejected(t *testing.T) {
	var said atomic.Value
	w, k := newTLSHarness(t, "required", net.Options{Log: event.Func(func(line string) { said.Store(line) })})
	listener := w.listenTLS(t, func(c env.Conn) env.ConnHandler { return &handler{conn: c} })
	config := k.Client("localhost")
	long := config.Certificates[0]
	long.Certificate = [][]byte{long.Certificate[0], make([]byte, 100<<10)}
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &long, nil }
	_ = connectTLS(t, listener.Address(), config).Handshake() // in TLS 1.3 the client finishes first
	w.until(t, "a line about it", func() bool { return said.Load() != nil })
	if line := said.Load().(string); !strings.Contains(line, "the TLS handshake is longer than 65536 bytes") {
		t.Errorf("logged %q", line)
	}
}

func TestEmptySubjectDiffersFromNoCertificate(t *testing.T) {
	chain := []*x509.Certificate{{RawSubject: []byte{0x30, 0}}}
	state := &tls.ConnectionState{PeerCertificates: chain, VerifiedChains: [][]*x509.Certificate{chain}}
	if got := newCertificates(t, "required").Subject(state); got != env.EmptySubject {
		t.Errorf("subject: got %q, want %q", got, env.EmptySubject)
	}
}

// A step encrypts small responses itself, and a full socket takes only a part of the last one.
func TestSmallResponsesFillATLSSocket(t *testing.T) {
	w, k := newTLSHarness(t, "none", net.Options{})
	server := &handler{}
	listener := w.listenTLS(t, func(c env.Conn) env.ConnHandler { server.conn = c; return server })
	lazy := connectTLS(t, listener.Address(), k.Client("localhost"))
	if err := lazy.Handshake(); err != nil {
		t.Fatal(err)
	}
	w.until(t, "the connection", func() bool { return server.conn != nil })
	other := connect(t, w.listenEcho(t, "127.0.0.1:0").Address())
	var want []byte
	for i := range 300 {
		piece := bytes.Repeat([]byte{byte(i)}, 50_001)
		want = append(want, piece...)
		w.do(func() { server.conn.Send([][]byte{piece[:7], nil, piece[7:]}, nil) })
		exchange(t, other, []byte("still served"))
	}
	w.do(server.conn.Close)
	if got, err := io.ReadAll(lazy); err != nil || !bytes.Equal(got, want) {
		t.Errorf("got %d bytes and %v, want %d equal ones", len(got), err, len(want))
	}
}
