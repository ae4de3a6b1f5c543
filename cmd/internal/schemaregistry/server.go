// Package schemaregistry is the command that runs net/registry on a port, and the server that
// barnabas start embeds.
package schemaregistry

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"time"

	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/httpguard"
	"barnabas/net/registry"
	"barnabas/net/secure"
)

// DefaultAddress is where Confluent's clients and examples expect a registry.
const DefaultAddress = "localhost:8081"

// maxConnections bounds the descriptors that the registry takes from a broker in the same process.
const maxConnections = 512

// Options configure a server.
type Options struct {
	Cluster *client.ClusterFlags
	Listen  string
	TLS     *secure.Reloader // nil for plain HTTP
	// AllowsPlainHTTP lets the clients of a cluster with TLS send their passwords without it.
	AllowsPlainHTTP bool
	// Registry needs no connection options, which come from Cluster. Its Warn must be set.
	Registry registry.Options
}

var errCertificateOnly = errors.New("the schema registry verifies its clients by SASL, so it needs a SASL listener, " +
	"and an identity with security.protocol=SASL_SSL or SASL_PLAINTEXT")

func (o *Options) registryOptions() registry.Options {
	r := o.Registry
	r.Brokers, r.Dial, r.SASL = o.Cluster.Addresses(), o.Cluster.DialContext, o.Cluster.Security.Mechanism()
	return r
}

// Server serves a registry until it is closed.
type Server struct {
	*registry.Registry
	URL string

	server http.Server
	done   chan struct{}
}

// Start listens and serves. It does not wait for the cluster.
func Start(o Options) (*Server, error) {
	options := o.registryOptions()
	if options.SASL == nil && o.Cluster.Security.HasIdentity() {
		return nil, errCertificateOnly
	}
	l, err := net.Listen("tcp", o.Listen)
	if err != nil {
		return nil, fmt.Errorf("%w; choose another address for the schema registry (port 0 for a free one)", err)
	}
	bound := *l.Addr().(*net.TCPAddr)
	if o.dropsTLS(&bound) {
		_ = l.Close()
		return nil, fmt.Errorf("the cluster uses TLS, but clients would send their Kafka credentials to %s in clear text; "+
			"add --tls-config or, behind a proxy that terminates TLS, --plain-http", o.Listen)
	}
	s := &Server{done: make(chan struct{})}
	if s.Registry, err = registry.Start(options); err != nil {
		_ = l.Close()
		return nil, err
	}
	if warning := exposure(&bound, options.SASL != nil, o.TLS != nil); warning != "" {
		options.Warn(warning)
	}
	if bound.IP.IsUnspecified() {
		bound.IP = net.IPv4(127, 0, 0, 1)
	}
	s.URL = "http://" + bound.String()
	s.server = http.Server{
		Handler: httpguard.CheckHost(o.Listen, l.Addr(), s.Registry), ConnState: httpguard.LimitConnectionsTo(maxConnections),
		ReadHeaderTimeout: 5 * time.Second, ReadTimeout: time.Minute, WriteTimeout: 2 * time.Minute,
		IdleTimeout: 5 * time.Minute, MaxHeaderBytes: 64 << 10,
		ErrorLog: log.New(io.Discard, "", 0), // any peer can fail a TLS handshake
	}
	if o.TLS != nil {
		s.URL = "https://" + bound.String()
		l = tls.NewListener(l, &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			return o.TLS.ReloadIfStale(time.Now()).Server(), nil
		}})
	}
	go func() {
		defer close(s.done)
		_ = s.server.Serve(l) // returns on Close
	}()
	return s, nil
}

// dropsTLS reports whether credentials that the cluster protects would cross the network unprotected.
func (o *Options) dropsTLS(address *net.TCPAddr) bool {
	security := o.Cluster.Security
	return security.Mechanism() != nil && security.TLS != nil && o.TLS == nil && !o.AllowsPlainHTTP && !address.IP.IsLoopback()
}

// exposure returns a warning if other machines can reach the address without protection.
func exposure(address *net.TCPAddr, authenticates, hasTLS bool) string {
	switch {
	case address.IP.IsLoopback():
	case !authenticates:
		return address.String() + " is reachable from other machines without authentication: " +
			"any client can read, register and delete schemas"
	case !hasTLS:
		return address.String() + " is reachable from other machines over plain HTTP, " +
			"which exposes the Kafka credentials of its clients to the network; use TLS"
	}
	return ""
}

// Close stops the server and the registry. It is a no-op on a nil Server.
func (s *Server) Close() {
	if s == nil {
		return
	}
	_ = s.server.Close()
	<-s.done
	s.Registry.Close()
}
