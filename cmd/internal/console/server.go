package console

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"time"

	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/httpguard"
	"barnabas/net/fault"
	"barnabas/net/registry/serde"
	"barnabas/net/secure"
)

const (
	// DefaultAddress is where the console listens if the port is free.
	DefaultAddress = "127.0.0.1:9580"
	// TokenEnv is the environment variable that replaces the generated token.
	TokenEnv = "BARNABAS_CONSOLE_TOKEN"
)

// Options configure a console.
type Options struct {
	Cluster *client.ClusterFlags
	Listen  string // "" for DefaultAddress, or else a free loopback port
	Token   string // "" to generate one if it is needed
	// ShowsToken puts a generated token into the URL. Otherwise it is written to TokenFile, or to a
	// temporary file if that is "", because the URL may end up in a log.
	ShowsToken bool
	TokenFile  string

	AllowsWrites bool
	WritesFlag   string     // the flag that sets AllowsWrites, for messages
	Faults       *fault.Set // nil without fault injection; its World must be *fault.Machines

	Registry *serde.Client // nil without a schema registry
	Demo     Demo          // nil unless "barnabas demo" runs the console

	MemoryBudget int64 // memory.max.bytes of the process; there is none unless it is positive

	// WaitsForVisitor postpones all requests to the cluster until a page is opened. Otherwise
	// events are recorded from the start.
	WaitsForVisitor bool
}

// Server serves the console until it is closed.
type Server struct {
	URL       string
	TokenFile string   // has the generated token until Close; "" if none is needed, or the URL has it
	Warnings  []string // about the exposure of the listener, or a token that could not be stored

	console *console
	server  http.Server
	done    chan struct{}
}

// Start listens and serves. It does not wait for the cluster.
func Start(o Options) (*Server, error) {
	l, err := net.Listen("tcp", cmp.Or(o.Listen, DefaultAddress))
	if err != nil && o.Listen == "" {
		l, err = net.Listen("tcp", "127.0.0.1:0")
	}
	if err != nil {
		return nil, fmt.Errorf("%w; choose another address for the console (port 0 for a free one)", err)
	}
	return serve(l, o), nil
}

func serve(l net.Listener, o Options) *Server {
	bound := *l.Addr().(*net.TCPAddr)
	s := &Server{console: newConsole(o), done: make(chan struct{})}
	g := guard{
		token: cmp.Or(o.Token, rand.Text()),
		protectsViews: o.Token != "" || !bound.IP.IsLoopback() || o.Cluster.Security.HasIdentity() ||
			o.Registry != nil && o.Cluster.Security.HasRegistryIdentity(),
	}
	if !bound.IP.IsLoopback() {
		s.Warnings = append(s.Warnings, "the console at "+bound.String()+" is reachable from other machines over plain HTTP, "+
			"which exposes its token and records to the network; use a TLS proxy or an SSH tunnel")
	}
	if bound.IP.IsUnspecified() {
		bound.IP = net.IPv4(127, 0, 0, 1)
	}
	page := url.URL{Scheme: "http", Host: bound.String(), Path: "/"}
	switch isGenerated := o.Token == "" && (g.protectsViews || o.Faults != nil); {
	case isGenerated && o.ShowsToken:
		page.Fragment = "token=" + g.token // browsers do not send a fragment, so no proxy logs it
	case isGenerated:
		s.storeToken(g.token, o.TokenFile)
	}
	s.URL = page.String()
	s.server = http.Server{
		Handler:           httpguard.CheckHost(o.Listen, l.Addr(), s.console.routes(g)),
		ConnState:         httpguard.LimitConnections(),
		ReadHeaderTimeout: 5 * time.Second, ReadTimeout: 30 * time.Second, WriteTimeout: 2 * time.Minute,
		IdleTimeout: 30 * time.Second, MaxHeaderBytes: 128 << 10, // a URL may hold the longest group ID
	}
	go func() {
		defer close(s.done)
		_ = s.server.Serve(l) // returns on Close
	}()
	if !o.WaitsForVisitor {
		s.console.startWatching()
	}
	return s
}

// storeToken writes the token to an owner-only file. A failure is only a warning, because a broker
// must start on a full disk.
func (s *Server) storeToken(token, file string) {
	file = cmp.Or(file, filepath.Join(os.TempDir(), "barnabas-console-token-"+rand.Text()[:16]))
	if err := secure.WriteSecret(file, []byte(token+"\n")); err != nil {
		s.Warnings = append(s.Warnings, fmt.Sprintf("cannot store the console's token: %v; choose one with %s", err, TokenEnv))
		return
	}
	s.TokenFile = file
}

// Close stops the server and its requests to the cluster. It is a no-op on a nil Server.
func (s *Server) Close() {
	if s == nil {
		return
	}
	_ = s.server.Close()
	<-s.done
	if s.TokenFile != "" {
		_ = os.Remove(s.TokenFile) // the token is useless by now
	}
	s.console.brokers.close()
	if registry := s.console.options.Registry; registry != nil {
		registry.Close()
	}
}
