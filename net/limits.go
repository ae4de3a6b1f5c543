package net

import (
	"container/list"
	"fmt"
	"io"
	stdnet "net"
	"time"

	"barnabas/core/event"
	"barnabas/net/host"
)

// Limits bound accepted connections. For each number, 0 means unlimited and a negative value allows
// none.
type Limits struct {
	// ConnectionsMax bounds open connections. Further ones are closed immediately.
	ConnectionsMax int
	// ConnectionsPerIPMax bounds the connections from one address, unless OverridesPerIP has a
	// limit for it.
	ConnectionsPerIPMax int
	OverridesPerIP      map[string]int
	// ConnectionsPerSecond bounds the accept rate. Further connections wait.
	ConnectionsPerSecond int
	// RatesPerIP bounds the new connections per second from an address. The key "" applies to each
	// address without its own. Further connections are closed.
	RatesPerIP map[string]int
	// Those rates are averaged over RateWindows windows of RateWindow each, and at least a second.
	RateWindows int
	RateWindow  time.Duration
	// PerListener holds additional limits by listener name.
	PerListener map[string]ListenerLimits
}

// ListenerLimits apply to one listener, whatever its pool.
type ListenerLimits struct{ ConnectionsMax, ConnectionsPerSecond int }

// Pool is a group of listeners whose connections are counted together, so that clients cannot use
// up the connections that brokers and voters need.
type Pool uint8

// The connection pools.
const (
	// ClientPool is subject to all limits. Inter-broker connections count toward its
	// ConnectionsMax.
	ClientPool Pool = iota
	// InterBrokerPool is exempt from ConnectionsMax and ConnectionsPerSecond.
	InterBrokerPool
	// ControllerPool has its own count for each limit.
	ControllerPool
	numPools
)

// ListenerOptions describe how a listener is used.
type ListenerOptions struct {
	Pool Pool
	// ServesNodes means that other nodes connect here. At a limit, a new connection then replaces
	// the oldest unauthenticated one instead of being refused.
	ServesNodes bool
	// HasSASL means that a connection is unauthenticated until Allow is called.
	HasSASL bool
}

// usage counts the open connections of a pool or a listener.
type usage struct {
	open  int
	perIP map[string]int // open connections by IP address; used for pools
	rate  tokenBucket
	// for a listener that serves nodes, the *slot of each unauthenticated connection, oldest first
	unauthenticated list.List
}

// slot is an accepted connection's share of the limits. Its fields are guarded by Network.mu.
type slot struct {
	ip             string
	pool, listener *usage
	socket         io.Closer
	pending        *list.Element // in listener.unauthenticated, or nil
	isReleased     bool
}

// nodeReserveMax bounds the file descriptors that are reserved for connections of other nodes.
const nodeReserveMax = 512

// Counts holds connection counters since startup.
type Counts struct {
	Rejected int64 // closed because of a limit or a quota
	Delayed  int64 // delayed by the rate limit
}

// SetLimits changes the limits for new connections. Existing ones stay open.
func (n *Network) SetLimits(l Limits) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.limits = l
}

// Counts returns the counts so far.
func (n *Network) Counts() Counts {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.counts
}

func atLimit(n, most int) bool { return most != 0 && n >= most }

// usageOf returns the counts of a listener. Requires: n.mu is held.
func (n *Network) usageOf(listener string) *usage {
	if n.listenerUsage[listener] == nil {
		n.listenerUsage[listener] = new(usage)
	}
	return n.listenerUsage[listener]
}

// admit returns a slot for a new connection, or nil if a limit rejects it.
func (n *Network) admit(listener string, socket *stdnet.TCPConn) *slot {
	n.mu.Lock()
	defer n.mu.Unlock()
	options := n.options.Listeners[listener]
	s := &slot{ip: ipOf(socket.RemoteAddr()), pool: &n.poolUsage[options.Pool], listener: n.usageOf(listener), socket: socket}
	if limit := n.limitForIP(s.ip); atLimit(s.pool.perIP[s.ip], limit) {
		n.counts.Rejected++
		event.NetworkAddressLimitReached.Logf(n.rejectionLog.sink(n),
			"rejecting a connection: max.connections.per.ip=%d reached for %s", max(0, limit), s.ip)
		return nil
	}
	if reason := n.exceededLimit(listener, options.Pool); reason != "" {
		n.counts.Rejected++
		oldest := s.listener.unauthenticated.Front()
		if oldest == nil {
			event.NetworkConnectionRejected.Logf(n.rejectionLog.sink(n), "rejecting a connection: %s", reason)
			return nil
		}
		event.NetworkConnectionEvicted.Logf(n.rejectionLog.sink(n), "closing the oldest unauthenticated connection: %s", reason)
		evicted := oldest.Value.(*slot)
		evicted.release()
		victim := evicted.socket
		n.group.Go(func() { _ = victim.Close() }) // Close waits for the socket's reader
	}
	if s.pool.perIP == nil {
		s.pool.perIP = make(map[string]int)
	}
	s.pool.open++
	s.pool.perIP[s.ip]++
	s.listener.open++
	if options.ServesNodes && (options.HasSASL || n.options.TLS[listener] != nil) {
		s.pending = s.listener.unauthenticated.PushBack(s)
	}
	return s
}

// bindSlot gives an accepted connection its slot. Its transport may have replaced the socket that an
// eviction would close.
func (n *Network) bindSlot(c *conn, s *slot) {
	n.mu.Lock()
	c.slot, s.socket = s, c.transport
	isEvicted := s.isReleased
	n.mu.Unlock()
	if isEvicted {
		_ = c.transport.Close()
	}
}

// exceededLimit names the limit that one more connection to the listener would exceed, or returns
// "".
func (n *Network) exceededLimit(listener string, pool Pool) string {
	clients, brokers, voters := n.poolUsage[ClientPool].open, n.poolUsage[InterBrokerPool].open, n.poolUsage[ControllerPool].open
	all := clients + brokers + voters
	counted := [numPools]int{ClientPool: clients + brokers, ControllerPool: voters}[pool]
	switch own := n.limits.PerListener[listener].ConnectionsMax; {
	case atLimit(all+n.reservedForOthers(pool), n.options.MaxConnectionDescriptors):
		return fmt.Sprintf("%d are open, and the remaining file descriptors are reserved for files; raise the limit (ulimit -n) to allow more", all)
	case atLimit(n.usageOf(listener).open, own):
		return fmt.Sprintf("max.connections=%d reached for listener %s", max(0, own), listener)
	case pool != InterBrokerPool && atLimit(counted, n.limits.ConnectionsMax):
		return fmt.Sprintf("max.connections=%d reached", max(0, n.limits.ConnectionsMax))
	}
	return ""
}

// reservedForOthers returns how many file descriptors a pool must leave unused for the other pools
// of nodes.
func (n *Network) reservedForOthers(pool Pool) (reserved int) {
	var exists [numPools]bool
	for _, o := range n.options.Listeners {
		exists[o.Pool] = true
	}
	for _, other := range []Pool{InterBrokerPool, ControllerPool} {
		if exists[other] && other != pool {
			reserved += max(0, min(n.options.MaxConnectionDescriptors/8, nodeReserveMax)-n.poolUsage[other].open)
		}
	}
	return reserved
}

// markAuthenticated protects a connection from being replaced.
func (n *Network) markAuthenticated(s *slot) {
	n.mu.Lock()
	defer n.mu.Unlock()
	s.removeFromPending()
}

func (s *slot) removeFromPending() {
	if s.pending != nil {
		s.listener.unauthenticated.Remove(s.pending)
		s.pending = nil
	}
}

// AcceptAll ends the hold of Options.HoldClients. Call it once.
func (n *Network) AcceptAll() { close(n.accepting) }

func (n *Network) limitForIP(ip string) int {
	if most, ok := n.limits.OverridesPerIP[ip]; ok {
		return most
	}
	return n.limits.ConnectionsPerIPMax
}

// logAcceptError logs a failed accept. The connection stays in the kernel's backlog.
func (n *Network) logAcceptError(address string, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	event.NetworkAcceptError.Logf(n.acceptErrorLog.sink(n), "cannot accept connections on %s, retrying: %v", address, err)
}

// logHandshakeError logs a client whose TLS handshake has failed.
func (n *Network) logHandshakeError(remote, listener, reason string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	event.NetworkHandshakeError.Logf(n.protocolErrorLog.sink(n),
		"closing a connection from %s to the TLS listener %s: %s", remote, listener, reason)
}

// acceptDelay returns how long the rate limits delay an accepted connection.
func (n *Network) acceptDelay(listener string, now time.Time) time.Duration {
	n.mu.Lock()
	defer n.mu.Unlock()
	rate := n.limits.PerListener[listener].ConnectionsPerSecond
	wait := n.usageOf(listener).rate.take(now, rate)
	if pool := n.options.Listeners[listener].Pool; pool != InterBrokerPool {
		if shared := n.poolUsage[pool].rate.take(now, n.limits.ConnectionsPerSecond); shared > max(wait, 0) {
			wait, rate = shared, n.limits.ConnectionsPerSecond
		}
	}
	if wait > 0 {
		n.counts.Delayed++
		event.NetworkConnectionsDelayed.Logf(n.delayLog.sink(n),
			"delaying connections: max.connection.creation.rate=%d per second reached", rate)
	}
	return wait
}

// tokenBucket limits events per second, with a burst of one second's worth. Its state is the time
// at which it will be full again.
type tokenBucket struct{ fullAt time.Time }

// take takes a token and returns how long to wait for it.
func (p *tokenBucket) take(now time.Time, perSecond int) time.Duration {
	if perSecond <= 0 {
		return 0
	}
	if p.fullAt.Before(now) {
		p.fullAt = now
	}
	p.fullAt = p.fullAt.Add(time.Second / time.Duration(perSecond))
	return p.fullAt.Sub(now) - time.Second
}

// releaseSlot releases a slot from admit.
func (n *Network) releaseSlot(s *slot) {
	n.mu.Lock()
	defer n.mu.Unlock()
	s.release()
}

func (s *slot) release() {
	if s.isReleased {
		return
	}
	s.isReleased = true
	s.removeFromPending()
	s.listener.open--
	s.pool.open--
	if s.pool.perIP[s.ip]--; s.pool.perIP[s.ip] == 0 {
		delete(s.pool.perIP, s.ip)
	}
}

// rateLimitedLog logs at most one line per logInterval, and counts the suppressed ones.
type rateLimitedLog struct {
	quietUntil time.Time
	suppressed int
}

const logInterval = 10 * time.Second

// sink returns the sink for one line, or nil if the line is suppressed. Requires: n.mu is held.
func (r *rateLimitedLog) sink(n *Network) event.Logger {
	now, to := time.Now(), n.options.Log
	if to == nil || now.Before(r.quietUntil) {
		r.suppressed++
		return nil
	}
	suppressed := r.suppressed
	r.suppressed, r.quietUntil = 0, now.Add(logInterval)
	return event.Handler(func(entry event.Entry) {
		if suppressed > 0 {
			entry.Text += fmt.Sprintf(" (and %d more since the last such line)", suppressed)
			entry = entry.Add("suppressed", suppressed)
		}
		n.host.Post(host.Call(func() { entry.Forward(to) }), false)
	})
}

// ipOf returns the address without its port.
func ipOf(address stdnet.Addr) string {
	if tcp, ok := address.(*stdnet.TCPAddr); ok {
		return tcp.AddrPort().Addr().Unmap().String()
	}
	return address.String()
}
