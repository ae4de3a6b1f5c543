package main

import (
	"fmt"

	"barnabas/cmd/barnabas/internal/monitor"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/net"
	"barnabas/net/fault"
	"barnabas/net/server"
)

// site is where a broker is to run, and whom it tells.
type site struct {
	settings *config.Settings
	version  string
	say      func(line string)
	// ready is called once, when produce would be accepted. Its error ends the broker.
	ready func(started) error

	faults    *fault.Set     // that requests have on command; nil: none
	machine   *fault.Machine // what else fails on command; nil: nothing
	addresses []string       // where the broker listened before it was killed on command
	cluster   *neighbours    // nil: the broker is alone in this process
}

// neighbours is what the brokers of one process share.
type neighbours struct {
	brokers   int
	clusterID string
	reserved  []*net.Reserved
}

// started is what there is to say of a broker that runs.
type started struct {
	addresses  []string
	meeting    []string // where other nodes reach its controller
	metrics    string   // where metrics are; "": nowhere
	metricsURL string
	closed     []string // those of the addresses where clients and nodes prove who they are
	recovery   string
	durability string
	disk       env.DiskDescription
}

// serve runs a broker in the real world until stop is closed (nil) or until it can't go on (why). One that is killed on command comes back on
// command.
func serve(s site, stop <-chan struct{}) error {
	if s.machine == nil {
		return s.serve(stop)
	}
	ready := s.ready
	s.ready = func(now started) error {
		s.addresses = now.addresses
		return ready(now)
	}
	for {
		err := s.serve(stop)
		if !s.machine.EndedOnCommand(err) {
			return err
		}
		s.say(fmt.Sprintf("%v; barnabas fault add 'broker=%d back' starts this broker again", err, s.settings.Int("node.id")))
		if !s.machine.AwaitBack(stop) {
			return nil
		}
		s.ready = func(started) error {
			s.say("back, and taking records")
			return nil
		}
		if s.cluster != nil { // the sockets are closed, and the settings have their ports
			cluster := *s.cluster
			cluster.reserved = nil
			s.cluster = &cluster
		}
	}
}

// serve runs the broker once.
func (s *site) serve(stop <-chan struct{}) error {
	var metrics *monitor.Server
	options := server.Options{Settings: s.settings, Say: s.say, Faults: s.faults, Machine: s.machine, Addresses: s.addresses, Ready: func(b server.Started) error {
		return s.ready(started{
			closed:    append(s.closed(s.settings.Listeners(), b.Addresses), s.closed(s.settings.Meeting(), b.Controllers)...),
			addresses: b.Addresses, meeting: b.Controllers, metrics: metrics.Address(), metricsURL: metrics.URL(), recovery: b.Recovery, durability: b.Durability, disk: b.Disk,
		})
	}}
	if s.cluster != nil {
		options.Brokers, options.ClusterID, options.Reserved = s.cluster.brokers, s.cluster.clusterID, s.cluster.reserved
	}
	broker := server.New(options)
	metrics, err := s.monitor(broker)
	if err != nil {
		return err
	}
	defer metrics.Close()
	return broker.Run(stop)
}

// closed returns the addresses of listeners that ask everybody who he is.
func (s *site) closed(listeners []config.Listener, addresses []string) (all []string) {
	for i, l := range listeners {
		asks := l.Protocol == config.SASLTLS || l.Protocol == config.SASLPlaintext || l.Protocol == config.TLS && s.settings.Of(l.Name, "ssl.client.auth") == "required"
		if asks && i < len(addresses) {
			all = append(all, addresses[i])
		}
	}
	return all
}

// monitor serves metrics and health, if the settings ask for it: from before the broker recovers until it has ended.
func (s *site) monitor(b monitor.Broker) (*monitor.Server, error) {
	address := s.settings.String("metrics.listen")
	if address == "" {
		return nil, nil
	}
	door, err := s.door(address)
	if err != nil {
		return nil, err
	}
	metrics, err := monitor.Start(address, s.version, b, door)
	if err != nil {
		return nil, fmt.Errorf("metrics.listen=%s: %w; take another port (0: a free one)", address, err)
	}
	return metrics, nil
}
