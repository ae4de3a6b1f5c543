package start

import (
	"fmt"

	"barnabas/cmd/barnabas/internal/monitor"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/net"
	"barnabas/net/fault"
	"barnabas/net/server"
)

// BrokerSpec is where a broker is to run, and whom it tells.
type BrokerSpec struct {
	Settings *config.Settings
	version  string
	Log      func(line string)
	// OnReady is called once, when produce would be accepted. Its error ends the broker.
	OnReady func(BrokerInfo) error

	Faults            *fault.Set     // that requests have on command; nil: none
	Machine           *fault.Machine // what else fails on command; nil: nothing
	previousAddresses []string       // where the broker listened before it was killed on command
	cluster           *clusterSpec   // nil: the broker is alone in this process
}

// clusterSpec is what the brokers of one process share.
type clusterSpec struct {
	brokers   int
	clusterID string
	reserved  []*net.Reserved
}

// BrokerInfo is what there is to say of a broker that runs.
type BrokerInfo struct {
	Addresses           []string
	controllerAddresses []string // where other nodes reach its controller
	MetricsAddress      string   // where metrics are; "": nowhere
	metricsURL          string
	authenticated       []string // those of the addresses where clients and nodes prove who they are
	recovery            string
	durability          string
	disk                env.DiskDescription
}

// Serve runs a broker in the real world until stop is closed (nil) or until it can't go on (why). One that is killed on command comes back on
// command.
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
		if !s.Machine.EndedOnCommand(err) {
			return err
		}
		s.Log(fmt.Sprintf("%v; barnabas fault add 'broker=%d back' starts this broker again", err, s.Settings.Int("node.id")))
		if !s.Machine.AwaitBack(stop) {
			return nil
		}
		s.OnReady = func(BrokerInfo) error {
			s.Log("back, and taking records")
			return nil
		}
		if s.cluster != nil { // the sockets are closed, and the settings have their ports
			cluster := *s.cluster
			cluster.reserved = nil
			s.cluster = &cluster
		}
	}
}

// serveOnce runs the broker once.
func (s *BrokerSpec) serveOnce(stop <-chan struct{}) error {
	var metrics *monitor.Server
	options := server.Options{Settings: s.Settings, Log: s.Log, Faults: s.Faults, Machine: s.Machine, Addresses: s.previousAddresses, Ready: func(b server.Started) error {
		return s.OnReady(BrokerInfo{
			authenticated: append(s.authenticatedAddresses(s.Settings.Listeners(), b.Addresses), s.authenticatedAddresses(s.Settings.ControllerListeners(), b.Controllers)...),
			Addresses:     b.Addresses, controllerAddresses: b.Controllers, MetricsAddress: metrics.Address(), metricsURL: metrics.URL(), recovery: b.Recovery, durability: b.Durability, disk: b.Disk,
		})
	}}
	if s.cluster != nil {
		options.Brokers, options.ClusterID, options.Reserved = s.cluster.brokers, s.cluster.clusterID, s.cluster.reserved
	}
	broker := server.New(options)
	metrics, err := s.startMonitor(broker)
	if err != nil {
		return err
	}
	defer metrics.Close()
	return broker.Run(stop)
}

// authenticatedAddresses returns the addresses of listeners that ask everybody who he is.
func (s *BrokerSpec) authenticatedAddresses(listeners []config.Listener, addresses []string) (all []string) {
	for i, l := range listeners {
		authenticates := l.Protocol == config.SASLTLS || l.Protocol == config.SASLPlaintext || l.Protocol == config.TLS && s.Settings.ListenerValue(l.Name, "ssl.client.auth") == "required"
		if authenticates && i < len(addresses) {
			all = append(all, addresses[i])
		}
	}
	return all
}

// startMonitor serves metrics and health, if the settings ask for it: from before the broker recovers until it has ended.
func (s *BrokerSpec) startMonitor(b monitor.Broker) (*monitor.Server, error) {
	address := s.Settings.String("metrics.listen")
	if address == "" {
		return nil, nil
	}
	auth, err := s.metricsAuth(address)
	if err != nil {
		return nil, err
	}
	metrics, err := monitor.Start(address, s.version, b, auth)
	if err != nil {
		return nil, fmt.Errorf("metrics.listen=%s: %w; take another port (0: a free one)", address, err)
	}
	return metrics, nil
}
