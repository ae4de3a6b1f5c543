package server

import (
	"context"
	"time"

	"barnabas/core"
	"barnabas/core/task"
	"barnabas/disk"
	"barnabas/net"
	"barnabas/net/host"
	"barnabas/net/objectstore"
)

// Metrics collects the broker's metrics on its loop. It may be called from any goroutine, even
// before Run. It fails if ctx ends first.
func (s *Server) Metrics(ctx context.Context) (core.Metrics, error) {
	return s.collect(ctx, func(t *task.Task) core.Metrics { return s.broker.Metrics(t) })
}

// Readiness is Metrics for health checks. See [core.Broker.Readiness].
func (s *Server) Readiness(ctx context.Context) (core.Metrics, error) {
	return s.collect(ctx, func(*task.Task) core.Metrics { return s.broker.Readiness() })
}

func (s *Server) collect(ctx context.Context, snapshot func(*task.Task) core.Metrics) (core.Metrics, error) {
	counted := make(chan core.Metrics, 1)
	s.host.Post(host.Call(func() {
		s.host.Loop().Go("metrics", func(t *task.Task) {
			m := snapshot(t)
			if s.startupBlocker != "" {
				m.Ready, m.Waits = false, s.startupBlocker
			}
			counted <- m
		})
	}), false)
	select {
	case m := <-counted:
		return m, nil
	case <-ctx.Done():
		return core.Metrics{}, ctx.Err()
	}
}

// Turns waits for one step of the broker's loop, as a liveness check. It may be called from any
// goroutine, and fails if ctx ends first.
func (s *Server) Turns(ctx context.Context) error {
	turned := make(chan struct{})
	s.host.Post(host.Call(func() { close(turned) }), false)
	select {
	case <-turned:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// LoopBusyTime returns the total time that the broker's loop has spent working. It may be called
// from any goroutine.
func (s *Server) LoopBusyTime() time.Duration { return s.host.BusyTime() }

// FreeBytes returns the free space of the data directory's file system, or -1 if it is unknown.
func (s *Server) FreeBytes() int64 { return disk.FreeBytes(s.options.Settings.DataDir()) }

// Views returns the counters of reads from older segments. It has the same precondition as Counts.
func (s *Server) Views() disk.ViewCounts { return s.files.Views() }

// StoreCache returns the counters of the cache in front of the object store, which are zero without
// tiered storage. It has the same precondition as Counts.
func (s *Server) StoreCache() objectstore.CacheCounts {
	if s.store == nil {
		return objectstore.CacheCounts{}
	}
	return s.store.CacheCounts()
}

// Certificate describes a listener's certificates.
type Certificate struct {
	Listener string
	Expires  time.Time // the earliest expiry
}

// Certificates describes the certificates of all TLS listeners. It has the same precondition as
// Counts.
func (s *Server) Certificates() (all []Certificate) {
	for _, k := range s.certificates.listeners {
		if expires := k.Expires(); !expires.IsZero() {
			all = append(all, Certificate{k.listener.Name, expires})
		}
	}
	return all
}

// Counts returns the connection counters. Requires: Metrics or Turns has returned without an error.
func (s *Server) Counts() net.Counts { return s.network.Counts() }
