package monitor

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"barnabas/cmd/internal/httpguard"
	"barnabas/core"
	"barnabas/disk"
	listen "barnabas/net"
	"barnabas/net/objectstore"
	"barnabas/net/server"
)

// Broker is the broker being monitored. Its methods may be called from any goroutine.
type Broker interface {
	// Metrics takes a snapshot on the broker's loop. It fails if ctx ends first.
	Metrics(ctx context.Context) (core.Metrics, error)
	// Readiness is Metrics with only the fields that CheckReady needs.
	Readiness(ctx context.Context) (core.Metrics, error)
	// Turns waits for the broker's loop to run one step. It fails if ctx ends first.
	Turns(ctx context.Context) error
	// LaggingReplicas counts the replicas that have yet to rejoin their ISR.
	LaggingReplicas(ctx context.Context) (int, error)
	// LoopBusyTime returns the total time that the broker's loop has spent working.
	LoopBusyTime() time.Duration
	// DroppedLogLines counts the lines that the process could not write to its log.
	DroppedLogLines() int64
	// Warnings counts the logged events of level WARN, by name.
	Warnings() map[string]int64
	// FreeBytes returns the free disk space, or -1 if it is unknown.
	FreeBytes() int64
	// Views counts the reads of older segments.
	Views() disk.ViewCounts
	// StoreCache counts the lookups in the object store's cache.
	StoreCache() objectstore.CacheCounts
	// Counts returns the listeners' connection counters.
	Counts() listen.Counts
	// Certificates returns the expiry times of the listeners' certificates.
	Certificates() []server.Certificate
}

// healthTimeout is how long the loop may be unresponsive before a health check fails.
const healthTimeout = 5 * time.Second

// Server serves one broker's metrics and health.
type Server struct {
	listener net.Listener
	usesTLS  bool
	server   http.Server
	done     chan struct{}
}

// Start listens on address and serves until Close. A nil auth serves plain HTTP without
// authentication.
func Start(address, version string, b Broker, auth *Auth, servesProfiles bool) (*Server, error) {
	l, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	if auth != nil {
		l = tls.NewListener(l, auth.TLS)
	}
	s := &Server{listener: l, usesTLS: auth != nil, done: make(chan struct{}), server: http.Server{
		Handler:           httpguard.CheckHost(address, l.Addr(), auth.requireToken(handler(version, b, servesProfiles))),
		ConnState:         httpguard.LimitConnections(),
		ReadHeaderTimeout: 5 * time.Second, ReadTimeout: 5 * time.Second,
		WriteTimeout: 30 * time.Second, IdleTimeout: 30 * time.Second, MaxHeaderBytes: 16 << 10,
	}}
	go func() {
		defer close(s.done)
		_ = s.server.Serve(l) // returns on Close
	}()
	return s, nil
}

// Address returns the listen address. A nil Server, which means that metrics are disabled, returns
// "".
func (s *Server) Address() string {
	if s == nil {
		return ""
	}
	return s.listener.Addr().String()
}

// URL returns the URL of /metrics, or "" for a nil Server.
func (s *Server) URL() string {
	switch {
	case s == nil:
		return ""
	case s.usesTLS:
		return "https://" + s.Address() + "/metrics"
	}
	return "http://" + s.Address() + "/metrics"
}

// Close stops the server. It is a no-op on a nil Server.
func (s *Server) Close() {
	if s == nil {
		return
	}
	_ = s.server.Close()
	<-s.done
}

func handler(version string, b Broker, servesProfiles bool) http.Handler {
	registry := prometheus.NewRegistry()
	registry.MustRegister(
		&collector{broker: b, version: version}, collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
	)
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{
		ErrorHandling: promhttp.HTTPErrorOnError, MaxRequestsInFlight: 2, Timeout: 2 * scrapeTimeout,
	}))
	mux.HandleFunc("GET /livez", func(w http.ResponseWriter, r *http.Request) { respondHealth(w, "live", checkLive(r.Context(), b)) })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, r *http.Request) { respondHealth(w, "ready", CheckReady(r.Context(), b)) })
	mux.Handle("GET /readyz/caught-up", &caughtUpCheck{broker: b})
	mux.HandleFunc("GET /queues", func(w http.ResponseWriter, r *http.Request) { serveSharePartitions(w, r, b) })
	mux.Handle("GET /debug/pprof/{name...}", profileHandler(servesProfiles))
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprintln(w, "Barnabas: /metrics /livez /readyz /queues")
	})
	return mux
}

func checkLive(ctx context.Context, b Broker) error {
	ctx, cancel := context.WithTimeout(ctx, healthTimeout)
	defer cancel()
	if b.Turns(ctx) != nil {
		return fmt.Errorf("the broker's event loop did not run within %v", healthTimeout)
	}
	return nil
}

// CheckReady returns the reason why the broker should get no clients, or nil.
func CheckReady(ctx context.Context, b Broker) error {
	ctx, cancel := context.WithTimeout(ctx, healthTimeout)
	defer cancel()
	switch m, err := b.Readiness(ctx); {
	case err != nil:
		return fmt.Errorf("the broker's event loop did not respond within %v", healthTimeout)
	case m.Failure != nil:
		return m.Failure
	case m.Waits != "":
		return errors.New(m.Waits)
	case !m.Ready:
		return errors.New("the broker is starting or stopping")
	}
	return nil
}

// respondHealth responds with 200 if err is nil, and otherwise with 503 and the reason.
func respondHealth(w http.ResponseWriter, word string, err error) {
	body := map[string]any{word: err == nil}
	code := http.StatusOK
	if err != nil {
		body["reason"], code = err.Error(), http.StatusServiceUnavailable
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(code)
	_ = json.NewEncoder(w).Encode(body)
}
