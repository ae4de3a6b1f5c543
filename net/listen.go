package net

import (
	"errors"
	"fmt"
	stdnet "net"
	"strconv"
	"sync"
	"syscall"
	"time"

	"barnabas/core/env"
	"barnabas/core/event"
)

// listener accepts connections at one address, with one socket, or two for "localhost".
type listener struct {
	network *Network
	options env.ConnOptions
	accept  func(env.Conn) env.ConnHandler
	address string
	closed  bool // owned by the loop

	done     chan struct{}
	doneOnce sync.Once
	sockets  []*stdnet.TCPListener
}

// Address returns the bound address.
func (l *listener) Address() string { return l.address }

// Close stops accepting connections.
func (l *listener) Close() {
	l.closed = true
	l.closeSockets()
	n := l.network
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.listeners, l)
}

func (l *listener) closeSockets() {
	l.doneOnce.Do(func() { close(l.done) })
	for _, s := range l.sockets {
		_ = s.Close()
	}
}

// maxPortAttempts bounds the search for a port that is free for both IPv4 and IPv6.
const maxPortAttempts = 16

// open binds the sockets unless they were reserved. It may resolve a name, so it does not run on
// the loop.
func (l *listener) open(address string) error {
	l.done = make(chan struct{})
	if l.sockets = l.network.reservedSockets(address); l.sockets != nil {
		l.address = address
		return l.register()
	}
	n := l.network
	var unresolvedLog rateLimitedLog
	for {
		err := l.openSockets(address)
		if err == nil {
			return l.register()
		}
		if !n.options.AwaitHostNames || !errors.As(err, new(*stdnet.DNSError)) {
			return err
		}
		event.NetworkHostUnresolved.Logf(unresolvedLog.sink(n), "waiting for a host name to resolve: %v", err)
		select {
		case <-n.context.Done():
			return err
		case <-time.After(resolveBackoff):
		}
	}
}

// resolveBackoff is the delay between lookups under Options.AwaitHostNames.
const resolveBackoff = 500 * time.Millisecond

func (l *listener) openSockets(address string) error {
	hostname, port, err := stdnet.SplitHostPort(address)
	if err != nil {
		return err
	}
	if hostname == "localhost" {
		err = l.openLocalhost(port)
	} else {
		err = l.bind(address)
	}
	if err != nil {
		for _, s := range l.sockets {
			_ = s.Close()
		}
		l.sockets = nil
		return listenError(address, err)
	}
	_, port, _ = stdnet.SplitHostPort(l.sockets[0].Addr().String())
	l.address = stdnet.JoinHostPort(hostname, port)
	return nil
}

func (l *listener) register() error {
	n := l.network
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.stopped {
		l.closeSockets()
		return stdnet.ErrClosed
	}
	n.listeners[l] = struct{}{}
	return nil
}

// openLocalhost binds the IPv4 and IPv6 loopback addresses to the same port, because a client may
// resolve the name to either. A machine may lack one of them.
func (l *listener) openLocalhost(port string) error {
	for try := 0; ; try++ {
		err := l.bind("127.0.0.1:" + port)
		if err != nil && !isUnavailable(err) {
			return err
		}
		second := port
		if err == nil {
			second = strconv.Itoa(l.sockets[0].Addr().(*stdnet.TCPAddr).Port)
		}
		err6 := l.bind("[::1]:" + second)
		switch {
		case err6 == nil || isUnavailable(err6) && len(l.sockets) > 0:
			return nil
		case port == "0" && HasErrno(err6, syscall.EADDRINUSE) && try < maxPortAttempts:
			_ = l.sockets[0].Close()
			l.sockets = nil
		default:
			return errors.Join(err, err6)
		}
	}
}

func (l *listener) bind(address string) error {
	config := stdnet.ListenConfig{Control: l.network.control}
	config.SetMultipathTCP(false) // Go enables it by default, but it is slower and ignores TCP_CONGESTION
	socket, err := config.Listen(l.network.context, "tcp", address)
	if err != nil {
		return err
	}
	l.sockets = append(l.sockets, socket.(*stdnet.TCPListener))
	return nil
}

// start starts accepting connections. It runs on the loop.
func (l *listener) start() {
	for _, s := range l.sockets {
		l.network.group.Go(func() { l.acceptLoop(s) })
	}
}

const (
	minAcceptBackoff = 5 * time.Millisecond
	maxAcceptBackoff = time.Second
)

// acceptLoop accepts connections on one socket until it is closed. Other errors, such as descriptor
// exhaustion or an aborted connection, are retried with backoff.
func (l *listener) acceptLoop(socket *stdnet.TCPListener) {
	if n := l.network; n.options.HoldClients && n.options.Listeners[l.options.Listener].Pool != ControllerPool {
		select {
		case <-n.accepting:
		case <-l.done:
			return
		}
	}
	pause := minAcceptBackoff
	for {
		taken, err := socket.AcceptTCP()
		if err == nil {
			pause = minAcceptBackoff
			if !l.admitRate(taken) {
				continue
			}
			if !l.sleep(l.network.acceptDelay(l.options.Listener, time.Now())) {
				_ = taken.Close()
				return
			}
			l.handleAccepted(taken)
			continue
		}
		if errors.Is(err, stdnet.ErrClosed) {
			return
		}
		l.network.logAcceptError(l.address, err)
		if !l.sleep(pause) {
			return
		}
		pause = min(2*pause, maxAcceptBackoff)
	}
}

// sleep waits and reports whether the listener is still open. New connections queue in the kernel
// meanwhile.
func (l *listener) sleep(d time.Duration) bool {
	if d <= 0 {
		return true
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-l.done:
		return false
	case <-timer.C:
		return true
	}
}

func (l *listener) handleAccepted(socket *stdnet.TCPConn) {
	n := l.network
	slot := n.admit(l.options.Listener, socket)
	if slot == nil {
		_ = socket.Close()
		return
	}
	c, err := n.newConn(socket, l.options, "")
	if err != nil {
		n.releaseSlot(slot)
		return
	}
	n.bindSlot(c, slot)
	if _, ok := c.transport.(*tlsTransport); ok {
		n.group.Go(func() { l.handshake(c) })
		return
	}
	n.host.Post(&acceptEvent{l, c}, false)
}

// acceptEvent is the input that delivers an accepted connection.
type acceptEvent struct {
	listener *listener
	conn     *conn
}

func (a *acceptEvent) Happen() {
	if a.listener.closed {
		a.conn.reject()
		return
	}
	handler := a.listener.accept(a.conn)
	if handler == nil {
		a.conn.reject()
		return
	}
	a.conn.start(handler)
}

// reject closes a connection that has no handler and that the loop does not reference.
func (c *conn) reject() {
	c.closing, c.dead = true, true
	c.abort()
	if c.isAccepted {
		c.network.releaseSlot(c.slot)
	}
	c.network.unregister(c)
}

// isUnavailable reports whether the error means that the machine lacks the IP version or loopback
// address.
func isUnavailable(err error) bool {
	return HasErrno(err, syscall.EADDRNOTAVAIL) || HasErrno(err, syscall.EAFNOSUPPORT) ||
		HasErrno(err, syscall.EPROTONOSUPPORT)
}

func listenError(address string, err error) error {
	if HasErrno(err, syscall.EADDRINUSE) {
		return fmt.Errorf("%w: %s", env.ErrAddressInUse, address)
	}
	return fmt.Errorf("listen on %s: %w", address, err)
}

func dialError(address string, err error) error {
	var timeout stdnet.Error
	switch {
	case HasErrno(err, syscall.ECONNREFUSED):
		return fmt.Errorf("%w: %s", env.ErrRefused, address)
	case errors.As(err, &timeout) && timeout.Timeout():
		return fmt.Errorf("%w: %s", env.ErrNoResponse, address)
	default:
		return fmt.Errorf("dial %s: %w", address, err)
	}
}
