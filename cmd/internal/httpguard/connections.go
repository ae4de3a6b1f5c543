// Package httpguard has the protections that all HTTP servers of the binary share. It imports only
// the standard library, because research programs depend on it through the simulation viewer.
package httpguard

import (
	"crypto/tls"
	"net"
	"net/http"
	"slices"
	"sync"
)

// MaxConnections bounds the open connections. Each takes a descriptor, which storage may need.
const MaxConnections = 32

// connections enforces a limit by closing an old connection for each new one. If new ones
// waited instead, idle clients could make /livez time out and have a healthy broker restarted.
type connections struct {
	limit int
	mu    sync.Mutex
	open  []connection // ordered by last state change
}

type connection struct {
	net.Conn
	isActive bool // a request is being served
}

// LimitConnections returns an http.Server.ConnState hook that enforces MaxConnections.
func LimitConnections() func(net.Conn, http.ConnState) { return LimitConnectionsTo(MaxConnections) }

// LimitConnectionsTo is LimitConnections with another limit.
func LimitConnectionsTo(limit int) func(net.Conn, http.ConnState) {
	return (&connections{limit: limit}).track
}

// track is an http.Server.ConnState hook. It evicts the connection that has been idle longest, or
// else the oldest request.
func (all *connections) track(c net.Conn, state http.ConnState) {
	all.mu.Lock()
	defer all.mu.Unlock()
	at := slices.IndexFunc(all.open, func(other connection) bool { return other.Conn == c })
	switch {
	case at >= 0:
		all.open = slices.Delete(all.open, at, at+1)
	case state != http.StateNew:
		return // the connection was evicted
	case len(all.open) >= all.limit:
		at = max(0, slices.IndexFunc(all.open, func(other connection) bool { return !other.isActive }))
		evicted := all.open[at].Conn
		if encrypted, ok := evicted.(*tls.Conn); ok {
			evicted = encrypted.NetConn() // closing TLS writes to the peer, which can block
		}
		_ = evicted.Close()
		all.open = slices.Delete(all.open, at, at+1)
	}
	if state != http.StateClosed {
		all.open = append(all.open, connection{c, state == http.StateActive})
	}
}
