package start

import (
	"net"
	"slices"
	"strings"

	"barnabas/core/event"
)

// isLoopback reports whether the address is reachable only from this machine.
func isLoopback(address string) bool {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return false
	}
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}

// warnUnauthenticated warns about each listener that other machines can reach without
// authentication.
func (b *logger) warnUnauthenticated(s BrokerInfo) {
	for _, address := range s.Addresses {
		if !isLoopback(address) && !slices.Contains(s.authenticated, address) {
			event.ProcessUnauthenticatedListener.Logf(b.summary,
				"%s is reachable from other machines without authentication: any client can read, write and delete everything; "+
					"use barnabas start --tls, a firewall, or a localhost listener", address)
		}
	}
	for _, address := range s.controllerAddresses {
		if !isLoopback(address) && !slices.Contains(s.authenticated, address) {
			event.ProcessUnauthenticatedControllerListener.Logf(b.summary,
				"%s is a controller listener that other machines can reach without authentication: "+
					"use TLS with ssl.client.auth=required, or a firewall", address)
		}
	}
	if s.MetricsAddress != "" && !isLoopback(s.MetricsAddress) && !strings.HasPrefix(s.metricsURL, "https:") {
		event.ProcessUnauthenticatedMetrics.Logf(b.summary,
			"metrics at %s are reachable from other machines without authentication, and they reveal topic names", s.MetricsAddress)
	}
}
