package start

import (
	"fmt"
	"time"

	"barnabas/cmd/internal/monitor"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/net"
	"barnabas/net/fault"
	"barnabas/net/server"
)

// BrokerSpec describes a broker to run, and its callbacks.
type BrokerSpec struct {
	Settings      *config.Settings
	version       string
	clusterID     string // "" accepts the data directory's, or generates one
	declared      server.Declared
	noSync        bool
	health        *healthServer
	logLevels     map[string]event.Level
	logQueue      *logQueue // may be nil
	auditInterval time.Duration
	pollers       int
	Log           event.Logger // may be nil
	// OnReady is called once, when the broker accepts produce requests. An error stops the broker.
	OnReady func(BrokerInfo) error

	Faults            *fault.Set     // injected request faults; nil if disabled
	Machine           *fault.Machine // injected process, disk and network faults; nil if disabled
	previousAddresses []string       // listen addresses to reuse after an injected kill
	cluster           *clusterSpec   // nil for a single broker
}

// clusterSpec describes a broker's part in an in-process cluster.
type clusterSpec struct {
	brokers  int
	reserved []*net.Reserved
}

// BrokerInfo describes a broker that has become ready.
type BrokerInfo struct {
	Addresses           []string
	controllerAddresses []string // controller listeners
	MetricsAddress      string   // "" if metrics are disabled
	metricsURL          string
	authenticated       []string // the addresses that require authentication
	recovery            string
	durability          string
	disk                env.DiskDescription
}

// Serve runs a broker on the real network and disk. It returns nil after stop is closed, or the
// error that stopped the broker. After an injected kill it waits for the command to restart.
func Serve(s BrokerSpec, stop <-chan struct{}) error {
	if s.Machine == nil {
		return s.serveOnce(stop)
	}
	ready := s.OnReady
	s.OnReady = func(now BrokerInfo) error {
		s.previousAddresses = now.Addresses
		return ready(now)
	}
	for {
		err := s.serveOnce(stop)
		if !s.Machine.EndedByFault(err) {
			return err
		}
		event.ProcessBrokerKilled.Logf(s.Log,
			"%v; barnabas fault add 'broker=%d restart' restarts this broker", err, s.Settings.Int("node.id"))
		if !s.Machine.AwaitRestart(stop) {
			return nil
		}
		s.OnReady = func(BrokerInfo) error {
			event.ProcessBrokerRestarted.Logf(s.Log, "restarted and accepting records")
			return nil
		}
		if s.cluster != nil { // the reserved sockets are closed; rebind their ports from the config
			cluster := *s.cluster
			cluster.reserved = nil
			s.cluster = &cluster
		}
	}
}

// serveOnce runs the broker until it stops or is killed.
func (s *BrokerSpec) serveOnce(stop <-chan struct{}) error {
	var metrics *monitor.Server
	warnings := monitor.NewWarningCounter(s.Log)
	options := server.Options{Settings: s.Settings, Log: warnings, Faults: s.Faults, Machine: s.Machine, Addresses: s.previousAddresses, Ready: func(b server.Started) error {
		return s.OnReady(BrokerInfo{
			authenticated: append(s.authenticatedAddresses(s.Settings.Listeners(), b.Addresses), s.authenticatedAddresses(s.Settings.ControllerListeners(), b.Controllers)...),
			Addresses:     b.Addresses, controllerAddresses: b.Controllers, MetricsAddress: metrics.Address(), metricsURL: metrics.URL(), recovery: b.Recovery, durability: b.Durability, disk: b.Disk,
		})
	}}
	options.ClusterID, options.Declared, options.NoSync = s.clusterID, s.declared, s.noSync
	options.LogLevels, options.AuditInterval, options.Pollers = s.logLevels, s.auditInterval, s.pollers
	options.OnPanic = s.logQueue.flushBeforeExit
	if s.cluster != nil {
		options.Brokers, options.Reserved = s.cluster.brokers, s.cluster.reserved
	}
	broker := server.New(options)
	metrics, err := s.startMonitor(monitoredBroker{broker, warnings, s.logQueue})
	if err != nil {
		return err
	}
	defer metrics.Close()
	defer s.health.watch(s.Settings.Int("node.id"), monitoredBroker{broker, warnings, s.logQueue})()
	return broker.Run(stop)
}

// authenticatedAddresses returns the addresses of the listeners that require SASL or a client
// certificate.
func (s *BrokerSpec) authenticatedAddresses(listeners []config.Listener, addresses []string) (all []string) {
	for i, l := range listeners {
		authenticates := l.Protocol == config.SASLTLS || l.Protocol == config.SASLPlaintext || l.Protocol == config.TLS && s.Settings.ListenerValue(l.Name, "ssl.client.auth") == "required"
		if authenticates && i < len(addresses) {
			all = append(all, addresses[i])
		}
	}
	return all
}

// monitoredBroker adds the state of the process to that of a broker.
type monitoredBroker struct {
	*server.Server
	*monitor.WarningCounter
	log *logQueue
}

// DroppedLogLines implements monitor.Broker.
func (b monitoredBroker) DroppedLogLines() int64 { return b.log.droppedLines() }

// startMonitor starts the metrics server if metrics.listen is set. It runs from before recovery
// until the broker has stopped.
func (s *BrokerSpec) startMonitor(b monitor.Broker) (*monitor.Server, error) {
	address := s.Settings.String("metrics.listen")
	if address == "" {
		return nil, nil
	}
	auth, err := s.metricsAuth(address)
	if err != nil {
		return nil, err
	}
	metrics, err := monitor.Start(address, s.version, b, auth, s.Settings.Bool("metrics.profiles.enable"))
	if err != nil {
		return nil, fmt.Errorf("metrics.listen=%s: %w; choose another port (0 for a free one)", address, err)
	}
	return metrics, nil
}
