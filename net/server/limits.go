package server

import (
	"context"
	"errors"
	"fmt"
	stdnet "net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"barnabas/core/config"
	"barnabas/net"
)

// networkOptions derives the network's options from the settings.
func (s *Server) networkOptions(share descriptorBudget) net.Options {
	settings := s.options.Settings
	limits, _ := s.hosts.limits(settings)
	return net.Options{
		Limits: limits, MaxConnectionDescriptors: share.connections, Listeners: listenerOptions(settings),
		FrameMemoryMax: max(0, settings.Long("queued.max.request.bytes")), Log: s.log, Reserved: s.options.Reserved,
		FramePoolBytes: idleBufferBytes(s.brokerBudget()) / 2,
		AwaitHostNames: len(settings.Voters()) > 0 || expectsOtherNodes(settings),
	}
}

// listenerOptions marks the listeners that other nodes use. As in Kafka, a broker's only listener
// is not exempt from the limits.
func listenerOptions(s *config.Settings) map[string]net.ListenerOptions {
	all := make(map[string]net.ListenerOptions)
	listeners := s.Listeners()
	for _, l := range listeners {
		o := net.ListenerOptions{HasSASL: l.Protocol.HasSASL(), ServesNodes: l.Name == listeners[s.InterBroker()].Name}
		if o.ServesNodes && slices.ContainsFunc(listeners, func(other config.Listener) bool { return other.Name != l.Name }) {
			o.Pool = net.InterBrokerPool
		}
		all[l.Name] = o
	}
	for _, l := range s.ControllerListeners() {
		all[l.Name] = net.ListenerOptions{Pool: net.ControllerPool, HasSASL: l.Protocol.HasSASL(), ServesNodes: true}
	}
	return all
}

// hostCache holds the addresses of the host names in max.connections.per.ip.overrides, so that the
// event loop never waits for DNS.
type hostCache struct {
	mu        sync.Mutex
	addresses map[string][]netip.Addr
}

const lookupTimeout = 5 * time.Second

// resolve looks up the host names that the settings use.
func (c *hostCache) resolve(ctx context.Context, s *config.Settings) error {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	overrides, _ := s.ConnectionsPerIP() // validated when the settings were parsed
	var errs []error
	for host := range overrides {
		if _, err := netip.ParseAddr(host); err == nil {
			continue
		}
		addresses, err := stdnet.DefaultResolver.LookupNetIP(ctx, "ip", host)
		if err != nil {
			errs = append(errs, fmt.Errorf("max.connections.per.ip.overrides: cannot resolve %q; correct it or use an IP address", host))
			continue
		}
		c.mu.Lock()
		if c.addresses == nil {
			c.addresses = make(map[string][]netip.Addr)
		}
		c.addresses[host] = addresses
		c.mu.Unlock()
	}
	return errors.Join(errs...)
}

// limits converts the settings. isComplete is false if a host name has not been resolved. An
// override for an IP address takes precedence over host names, and of those the lowest applies.
func (c *hostCache) limits(s *config.Settings) (l net.Limits, isComplete bool) {
	number := func(n int) int { // 0 allows no connection, which package net writes as -1
		if n == 0 {
			return -1
		}
		return n
	}
	l = net.Limits{
		ConnectionsMax: number(s.Int("max.connections")), ConnectionsPerIPMax: number(s.Int("max.connections.per.ip")),
		ConnectionsPerSecond: s.Int("max.connection.creation.rate"),
		OverridesPerIP:       make(map[string]int), PerListener: make(map[string]net.ListenerLimits),

		RateWindows: s.Int("quota.window.num"), RateWindow: time.Duration(s.Int("quota.window.size.seconds")) * time.Second,
	}
	for _, listener := range s.AllListeners() {
		var own net.ListenerLimits
		if n, ok := s.OverrideInt(listener.Name, "max.connections"); ok {
			own.ConnectionsMax = number(n)
		}
		if n, ok := s.OverrideInt(listener.Name, "max.connection.creation.rate"); ok {
			own.ConnectionsPerSecond = n
		}
		l.PerListener[listener.Name] = own
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	overrides, _ := s.ConnectionsPerIP()
	for host, limit := range overrides {
		for _, address := range c.addresses[host] {
			ip := address.Unmap().String()
			if earlier, ok := l.OverridesPerIP[ip]; !ok || number(limit) < earlier {
				l.OverridesPerIP[ip] = number(limit)
			}
		}
	}
	isComplete = true
	for host, limit := range overrides {
		if address, err := netip.ParseAddr(host); err == nil {
			l.OverridesPerIP[address.Unmap().String()] = number(limit)
		} else if c.addresses[host] == nil {
			isComplete = false
		}
	}
	return l, isComplete
}
