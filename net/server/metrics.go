package server

import (
	"context"
	"time"

	"barnabas/core"
	"barnabas/core/task"
	"barnabas/disk"
	"barnabas/net"
	"barnabas/net/host"
)

// Metrics counts, on the broker's loop. It may be called from any goroutine, also before Run, which then answers.
// Errors: the loop does not get to it before ctx ends.
func (s *Server) Metrics(ctx context.Context) (core.Metrics, error) {
	counted := make(chan core.Metrics, 1)
	s.host.Post(host.Call(func() {
		s.host.Loop().Go("metrics", func(t *task.Task) { counted <- s.broker.Metrics(t) })
	}), false)
	select {
	case m := <-counted:
		return m, nil
	case <-ctx.Done():
		return core.Metrics{}, ctx.Err()
	}
}

// Turns waits for a step of the broker's loop. It may be called from any goroutine. Errors: there is none before ctx ends.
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

// FreeBytes asks the file system how much the data folder may still take; -1: not known.
func (s *Server) FreeBytes() int64 { return disk.FreeBytes(s.options.Settings.DataDir()) }

// Views are how often parts of older segments were asked for. Requires: as Counts.
func (s *Server) Views() disk.ViewCounts { return s.files.Views() }

// Certificate is what there is to know of a listener's.
type Certificate struct {
	Listener string
	Expires  time.Time // the first that does
}

// Certificates are those of the listeners that speak TLS. Requires: as Counts.
func (s *Server) Certificates() (all []Certificate) {
	for _, k := range s.certificates.listeners {
		if expires := k.Expires(); !expires.IsZero() {
			all = append(all, Certificate{k.listener.Name, expires})
		}
	}
	return all
}

// Counts are those of the listeners. Requires: Metrics or Turns has returned without an error.
func (s *Server) Counts() net.Counts { return s.network.Counts() }
