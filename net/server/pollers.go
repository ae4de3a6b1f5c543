package server

import (
	"barnabas/core/task"
	"barnabas/disk"
	"barnabas/net/host"
	"barnabas/net/internal/poll"
)

// startPollers returns nil if there are to be no pollers, or the system cannot provide them.
func (s *Server) startPollers() *poll.Group {
	if s.options.Pollers <= 0 {
		return nil
	}
	pollers, _ := poll.Start(s.host, s.options.Pollers)
	return pollers
}

// openDisk creates the disk, which stops with the host. So do the pollers.
func (s *Server) openDisk(pollers *poll.Group) *disk.Disk {
	settings := s.options.Settings
	backend := settings.String("disk.backend")
	options := disk.Options{
		Dir: settings.DataDir(), CacheBytes: settings.Long("read.cache.bytes"), IdleBufferBytes: idleBufferBytes(s.brokerBudget()),
		Ring: backend == "io_uring", Log: s.log, NoSync: s.options.NoSync,
	}
	if pollers != nil {
		options = withPollers(options, s.host, pollers)
		options.TryRing = backend == "auto" // on a thread of its own, io_uring saves nothing
	}
	s.files = disk.New(s.host.Loop(), func(in task.Input) { s.host.Post(in, true) }, options)
	s.host.AtEnd(s.files.Stop)
	if pollers != nil {
		s.host.AtEnd(pollers.Stop) // first, because the disk then serves its ring itself
	}
	return s.files
}

// withPollers makes the thread that completes a disk operation run the step too.
func withPollers(options disk.Options, h *host.Host, pollers *poll.Group) disk.Options {
	options.Poller = pollers
	options.Deliver = func(in task.Input) {
		h.Queue(in, true)
		h.Drive(nil)
	}
	return options
}
