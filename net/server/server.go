// Package server runs one broker in the real world: on the clock, the disk and the network of this machine.
//
// The command and package brokertest start their brokers here, so a test meets the broker that production runs. What the
// process around the broker does (settings, signals, the log, metrics over HTTP) is the caller's.
package server

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"

	"barnabas/core"
	"barnabas/core/api"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/disk"
	"barnabas/net"
	"barnabas/net/fault"
	"barnabas/net/host"
)

// Options say which broker is to run, and whom it tells.
type Options struct {
	Settings *config.Settings
	// Log is told what operators should know, a line at a time.
	Log func(line string)
	// Ready is called once, on the broker's loop, when a produce request would be accepted. Its error ends the broker.
	Ready func(Started) error
	// Faults are what happens to requests on command; nil: nothing.
	Faults *fault.Set
	// Machine is what else fails on command: the process, its disk and its network. Nil: nothing does.
	Machine *fault.Machine
	// Addresses, if not nil, are where the broker listened before: a listener with port 0 takes the same port again.
	Addresses []string

	// For several brokers in one process:

	// Brokers is how many share what the process may have open. They are one cluster, and stop together. Zero: this one is alone.
	Brokers int
	// ClusterID is the id of the cluster that a new folder belongs to. A folder of another one is refused. "": the folder's own.
	ClusterID string
	// Reserved are addresses that are bound already, for listeners of the settings. They stay the caller's to close.
	Reserved []*net.Reserved
}

// Started says what came up.
type Started struct {
	core.Started
	Disk env.DiskDescription
}

// Server is one broker of this process. Make one with New.
type Server struct {
	options Options
	host    *host.Host
	network *net.Network
	files   *disk.Disk
	broker  *core.Broker

	settings     atomic.Pointer[config.Settings] // in force
	certificates *certificates
	tokens       tokenValidators
	hosts        hostCache
}

// New returns a server that touches neither disk nor network before Run.
func New(options Options) *Server {
	s := &Server{options: options, host: host.New(host.Options{Log: options.Log})}
	s.settings.Store(options.Settings)
	return s
}

// Run runs the broker on the calling goroutine: until stop is closed and everything it took is stored (nil), or until the
// broker can't go on (why). Call it once.
func (s *Server) Run(stop <-chan struct{}) error {
	settings := s.options.Settings
	certificates, err := s.readCertificates()
	if err != nil {
		return err
	}
	s.certificates = certificates
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	if s.tokens, err = s.newTokenValidators(ctx); err != nil {
		return err
	}
	if err := s.hosts.resolve(ctx, settings); err != nil {
		return err
	}
	share := divideDescriptors(disk.DescriptorsMax()/max(s.options.Brokers, 1), settings)
	if line := share.warning(settings, s.options.Brokers); line != "" {
		s.options.Log(line)
	}
	files := disk.New(s.host.Loop(), func(in task.Input) { s.host.Post(in, true) }, disk.Options{
		Dir: settings.DataDir(), CacheBytes: settings.Long("read.cache.bytes"),
		Ring: settings.String("disk.backend") == "io_uring", Say: s.options.Log,
	})
	s.host.AtEnd(files.Stop)
	s.files = files
	options := s.networkOptions(share)
	options.TLS, options.HoldClients = certificates.byListener(), true
	s.network = net.New(s.host, options)
	go certificates.watch(ctx.Done())
	s.tokens.watch(ctx, certificates.log)
	var faults api.Faults
	if s.options.Faults != nil {
		faults = s.options.Faults.Of(int32(settings.Int("node.id")))
	}
	world, isReady := s.host.Env(files, s.network), func(string) {}
	if s.options.Machine != nil {
		process := s.enableFaultInjection(&world, stop)
		defer process.End()
		isReady = process.Ready
	}
	s.broker = core.Open(world, core.Options{
		Faults: faults, CheckToken: s.tokens.check,
		Settings: settings, Listeners: s.listeners(), Host: hostName(),
		Dir: absolutePath(settings.DataDir()), OpenFilesMax: share.files, ClusterID: s.options.ClusterID, SkipControlledShutdown: s.options.Brokers > 1,
		OnSettings:     func(now *config.Settings) { s.applySettings(ctx, now) },
		VerifySettings: func(candidate *config.Settings) error { return s.verifySettings(ctx, candidate) },
	})
	s.broker.Ready().Then(func(started core.Started, err error) {
		if err == nil {
			s.admitClients(ctx)
			certificates.checkAdvertisedHosts(started.Addresses)
			err = s.options.Ready(Started{Started: started, Disk: files.Describe()})
		}
		if err != nil {
			s.host.Fail(err)
			return
		}
		isReady(append(started.Addresses, "")[0])
	})
	s.host.AtStop(func(done func()) {
		s.options.Log("stopping: what was taken is being stored")
		s.broker.Stop().Then(func(_ task.Done, err error) {
			if err != nil {
				s.host.Fail(err)
			}
			done()
		})
	})
	return s.host.Run(stop)
}

// enableFaultInjection has the broker's world fail on command. Whatever goes wrong is over when the broker is to stop.
func (s *Server) enableFaultInjection(world *env.Env, stop <-chan struct{}) *fault.Process {
	m, loop := s.options.Machine, s.host.Loop()
	process := m.Begin(s.host.Fail, func(f func()) { s.host.Post(host.Call(f), false) })
	world.Disk, world.Network = process.Disk(world.Disk, loop), process.Network(world.Network, loop)
	s.host.AfterStep(process.Halt) // behind the network, so that all that was answered has left
	ended := make(chan struct{})
	s.host.AtEnd(func() { close(ended) })
	go func() {
		select {
		case <-stop:
			m.Heal()
		case <-ended:
		}
	}()
	return process
}

// listeners are those of the settings, at the ports that the broker had before.
func (s *Server) listeners() []config.Listener {
	all := s.options.Settings.Listeners()
	for i := range min(len(all), len(s.options.Addresses)) {
		if strings.HasSuffix(all[i].Address, ":0") {
			all[i].Address = s.options.Addresses[i]
		}
	}
	return all
}

// hostName returns the name of this machine. Without one, others are told what is listened on.
func hostName() string {
	name, _ := os.Hostname()
	return name
}

// absolutePath returns the folder's path from the root on, by which others than this process find it.
func absolutePath(folder string) string {
	if path, err := filepath.Abs(folder); err == nil {
		return path
	}
	return folder
}
