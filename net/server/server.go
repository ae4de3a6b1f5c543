// Package server runs one broker on the real clock, disk and network.
//
// Both the barnabas command and package brokertest use it, so tests run the same broker as
// production. The caller handles the surrounding process: configs, signals, logging and the metrics
// endpoint.
package server

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"barnabas/core"
	"barnabas/core/api"
	"barnabas/core/assert"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/task"
	"barnabas/disk"
	"barnabas/net"
	"barnabas/net/fault"
	"barnabas/net/host"
	"barnabas/net/objectstore"
)

// Options configure a Server.
type Options struct {
	Settings *config.Settings
	// Log receives the broker's log lines, one at a time. The event loop waits for it, so it
	// should not block.
	Log event.Logger
	// OnPanic, if not nil, is called when the event loop panics, for example to flush the log. The
	// panic then continues.
	OnPanic func()
	// LogLevels are the initial levels, by logger. The default is event.Info.
	LogLevels map[string]event.Level
	// Ready is called once, on the broker's loop, when it can accept produce requests. If it
	// returns an error, the broker exits.
	Ready func(Started) error
	// Faults injects request faults. It may be nil.
	Faults *fault.Set
	// Machine injects process, disk and network faults. It may be nil.
	Machine *fault.Machine
	// Addresses, if not nil, are the listener addresses of the previous run. A listener with port 0
	// reuses its previous port.
	Addresses []string
	// ClusterID is the cluster ID for a new data directory. A directory with another ID is
	// rejected. "" accepts the directory's own.
	ClusterID string
	// Declared is created before Ready is called.
	Declared Declared
	// NoSync disables all syncs, for a data directory that is discarded.
	NoSync bool
	// AuditInterval, if not 0, is the time between two runs of core.Broker.Audit, whose first finding
	// ends the broker. It is for tests, because an audit blocks the loop while it visits all state.
	AuditInterval time.Duration
	// Pollers is the number of threads that wait for sockets and io_uring, and handle small requests
	// without waking another. Each needs a spare slot in Go's scheduler (GOMAXPROCS). With 0, and on
	// systems other than Linux, each connection has a goroutine instead.
	Pollers int

	// For several brokers in one process:

	// Brokers is the number of brokers that share the process's open file limit. They form one
	// cluster and stop together. Zero means one.
	Brokers int
	// Reserved are prebound addresses for the configured listeners. The caller must close them.
	Reserved []*net.Reserved
}

// Started describes a broker that has become ready.
type Started struct {
	core.Started
	Disk env.DiskDescription
}

// Server is one broker in this process. Create one with New.
type Server struct {
	options Options
	log     *event.Filter
	host    *host.Host
	network *net.Network
	files   *disk.Disk
	store   *objectstore.Store // nil without tiered storage
	broker  *core.Broker

	settings       atomic.Pointer[config.Settings] // including dynamic configs
	certificates   *certificates
	tokens         tokenValidators
	hosts          hostCache
	isStopInjected atomic.Bool // a fault stops this broker, and the others keep running

	// Owned by the loop:
	startupBlocker string // what is awaited after the broker itself is ready; "" if nothing
	isStopping     bool
	quotas         connectionQuotas
}

// New returns a server. It touches neither disk nor network until Run.
func New(options Options) *Server {
	options.Settings = WithMemoryBudget(options.Settings, 0)
	s := &Server{options: options, host: host.New(host.Options{Log: options.Log})}
	s.log = &event.Filter{Levels: event.NewLevels(options.LogLevels), To: options.Log}
	s.settings.Store(options.Settings)
	s.host.AtPanic(options.OnPanic)
	return s
}

// Run runs the broker. It returns nil once stop is closed and all accepted writes are flushed,
// or else the broker's fatal error. Call it once.
func (s *Server) Run(stop <-chan struct{}) error {
	settings := s.options.Settings
	if len(filepath.VolumeName(absolutePath(settings.DataDir()))) > len("C:") {
		return fmt.Errorf("the data directory %s is a UNC path; choose one with a drive letter", absolutePath(settings.DataDir()))
	}
	if err := CheckRestoreComplete(settings.DataDir()); err != nil {
		return err
	}
	if err := CheckKafkaStopped(settings.DataDir()); err != nil {
		return err
	}
	restoreLockFile := Preserve(lockFile(settings.DataDir()))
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
	acceptGSSAPI, err := s.newKerberosAcceptors()
	if err != nil {
		return err
	}
	if err := s.hosts.resolve(ctx, settings); err != nil {
		return err
	}
	if err := s.openStore(); err != nil {
		return err
	}
	share := divideDescriptors(disk.DescriptorsMax()/max(s.options.Brokers, 1), settings)
	if line := share.warning(settings, s.options.Brokers); line != "" {
		event.BrokerDescriptorsLow.Logf(s.log, "%s", line)
	}
	pollers := s.startPollers()
	files := s.openDisk(pollers)
	options := s.networkOptions(share)
	options.Pollers, options.Lend = pollers, s.files.Lend
	options.TLS, options.HoldClients = certificates.byListener(), true
	s.network = net.New(s.host, options)
	go certificates.watch(ctx.Done())
	s.tokens.watch(ctx, s.postedLog())
	var faults api.Faults
	if s.options.Faults != nil {
		faults = s.options.Faults.Of(int32(settings.Int("node.id")))
	}
	world, isReady := s.host.Env(files, s.network), func(string) {}
	world.Subjects, world.Knobs = certificates.subjects, budgetKnobs(s.brokerBudget())
	limitWorkers(world.Work, s.brokerBudget())
	if s.store != nil {
		world.Store = s.store.OnLoop(s.host)
	}
	if s.options.Machine != nil {
		var process *fault.Process
		process, stop = s.enableFaultInjection(&world, stop)
		defer process.End()
		isReady = process.Ready
	}
	s.broker = core.Open(world, core.Options{
		LogLevels: s.log.Levels, Faults: faults, CheckToken: s.tokens.check, AcceptGSSAPI: acceptGSSAPI,
		Settings: settings, Listeners: s.listeners(), Host: hostName(),
		Dir: absolutePath(settings.DataDir()), OpenFilesMax: share.files, ClusterID: s.options.ClusterID, SkipControlledShutdown: s.options.Brokers > 1,
		DiskSpace:      func() (total, usable int64) { return disk.Space(settings.DataDir()) },
		OnSettings:     func(now *config.Settings) { s.applySettings(ctx, now) },
		VerifySettings: func(candidate *config.Settings) error { return s.verifySettings(ctx, candidate) },

		OnConnectionQuotas: func(rates map[string]int) { s.applyConnectionQuotas(ctx, rates) },
	})
	if s.options.AuditInterval > 0 {
		s.auditPeriodically()
	}
	s.host.Loop().Go("ready", func(t *task.Task) {
		admitClients := sync.OnceFunc(func() { s.admitClients(ctx) })
		started, err := s.broker.Ready().Wait(t)
		restoreLockFile(err) // while the lock is still held
		if err == nil {
			s.restrictDataDir() // only now, because a refused start changes nothing
			err = s.createDeclared(t, admitClients)
			if s.isStopping {
				return
			}
		}
		if err == nil {
			admitClients() // other brokers too, which the old transactions need
			s.startupBlocker = "ending the transactions from before the recovery"
			s.broker.AwaitOldTransactions(t)
			s.startupBlocker = ""
			if s.isStopping {
				return
			}
			certificates.checkAdvertisedHosts(started.Addresses)
			isReady(append(started.Addresses, "")[0]) // first, because a fault may follow Ready at once
			err = s.options.Ready(Started{Started: started, Disk: files.Describe()})
		}
		if err != nil {
			s.host.Fail(err)
		}
	})
	s.host.AtStop(func(done func()) {
		s.isStopping = true
		event.BrokerStopping.Logf(s.log, "stopping: flushing accepted records")
		if s.isStopInjected.Load() {
			s.broker.EnableControlledShutdown()
		}
		s.broker.Stop().Then(func(_ task.Done, err error) {
			if err != nil {
				s.host.Fail(err)
			}
			done()
		})
	})
	if err = s.host.Run(stop); err == nil && s.isStopInjected.Load() {
		return fault.ErrStopped
	}
	return err
}

// restrictDataDir closes the data directory to the other users of the machine.
func (s *Server) restrictDataDir() {
	dir := absolutePath(s.options.Settings.DataDir())
	if err := disk.Restrict(dir, "meta.properties", "__cluster_metadata-0"); err != nil {
		warning := fmt.Sprintf("other users of this machine can read the data directory: %v; as its owner, run chmod 700 %s", err, dir)
		event.ProcessConfigWarning.Logf(s.log, "%s", warning)
	}
}

// postedLog returns the sink for goroutines other than the loop's.
func (s *Server) postedLog() event.Logger {
	return event.Handler(func(entry event.Entry) { s.host.Post(host.Call(func() { entry.Forward(s.log) }), false) })
}

// auditPeriodically audits the broker between two steps, once per AuditInterval.
func (s *Server) auditPeriodically() {
	next := s.host.Loop().Now()
	s.host.AfterStep(func() {
		now := s.host.Loop().Now()
		if now < next {
			return
		}
		next = now.Add(s.options.AuditInterval)
		var a assert.Audit
		if s.broker.Audit(&a); len(a.Found) > 0 {
			s.host.Fail(fmt.Errorf("audit failed with %d findings, the first in %s", len(a.Found), a.Found[0]))
		}
	})
}

// openStore sets up the object store of tiered storage, without contacting it.
func (s *Server) openStore() (err error) {
	settings := s.options.Settings
	if !settings.HasTieredStorage() {
		return objectstore.CheckConfig(settings, os.Getenv)
	}
	s.store, err = objectstore.Open(settings, objectstore.Options{Getenv: os.Getenv, MayCreate: true, NoSync: s.options.NoSync})
	if err != nil {
		return err
	}
	s.host.AtEnd(s.store.Close)
	event.TierStoreOpened.Logf(s.log, "tiered storage uses %s", s.store.String())
	return nil
}

// enableFaultInjection wraps the broker's disk and network. The returned channel is closed, and all
// faults are healed, when stop is closed or a fault stops the broker.
func (s *Server) enableFaultInjection(world *env.Env, stop <-chan struct{}) (*fault.Process, <-chan struct{}) {
	m, loop := s.options.Machine, s.host.Loop()
	process := m.Begin(s.host.Fail, func(f func()) { s.host.Post(host.Call(f), false) })
	world.Disk, world.Network = process.Disk(world.Disk, loop), process.Network(world.Network, loop)
	s.host.BeforeStep(process.Halt) // the previous step's responses are still sent
	stopping, ended := make(chan struct{}), make(chan struct{})
	s.host.AtEnd(func() { close(ended) })
	go func() {
		select {
		case <-stop:
		case <-process.StopRequested():
			s.isStopInjected.Store(true)
		case <-ended:
			return
		}
		m.Heal()
		close(stopping)
	}()
	return process, stopping
}

// listeners returns the configured listeners, with the ports of the previous run and the hosts that
// Kerberos needs.
func (s *Server) listeners() []config.Listener {
	all := s.options.Settings.Listeners()
	for i := range min(len(all), len(s.options.Addresses)) {
		if strings.HasSuffix(all[i].Address, ":0") {
			all[i].Address = s.options.Addresses[i]
		}
	}
	advertiseKerberosHosts(s.options.Settings, all)
	return all
}

// hostName returns this machine's name. If it has none, the bind address is advertised instead.
func hostName() string {
	name, _ := os.Hostname()
	return name
}

// absolutePath returns the directory's absolute path, which is meaningful outside this process.
func absolutePath(folder string) string {
	if path, err := filepath.Abs(folder); err == nil {
		folder = path
	}
	return filepath.ToSlash(folder) // as env.Disk requires
}
