package simnet

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/kernel"
)

// endpoint is one process's view of the network.
type endpoint struct {
	host       *host
	loop       *task.Loop
	dead       bool
	heldFrames int        // frames that the process has not released
	abandoned  []*connEnd // the connections that were open when the process died
}

// listener is a port on which a process accepts connections.
type listener struct {
	endpoint *endpoint
	port     int
	options  env.ConnOptions
	accept   func(env.Conn) env.ConnHandler
	open     bool
}

// complete schedules f to run in the process as the completion of an asynchronous call.
func (p *endpoint) complete(when task.Instant, payload uint64, f func()) {
	p.host.node.Deliver(when, kernel.KindConnection, true, payload, kernel.Call(f))
}

// Listen accepts connections on the port of address. The host part is ignored.
func (p *endpoint) Listen(
	address string, options env.ConnOptions, accept func(env.Conn) env.ConnHandler,
) *task.Pending[env.Listener] {
	checkOptions(options)
	pending := task.NewPending[env.Listener](p.loop)
	if p.dead {
		return pending
	}
	l := &listener{endpoint: p, options: options, accept: accept}
	err := l.register(address)
	p.complete(p.host.network.now().Add(localDelay), uint64(l.port), func() {
		if err != nil {
			pending.Complete(nil, err)
			return
		}
		l.open = true
		pending.Complete(l, nil)
	})
	return pending
}

func checkOptions(options env.ConnOptions) {
	assert.That(options.FrameBytesMax > 0 && options.FramesHeldMax > 0, "a connection's frames are bounded")
}

func (l *listener) register(address string) error {
	_, port, err := splitAddress(address)
	if err != nil {
		return err
	}
	p := l.endpoint.host
	if port == 0 {
		port = p.freePort()
	}
	if p.listenerOn(port) != nil {
		return fmt.Errorf("%w: %s", env.ErrAddressInUse, address)
	}
	l.port = port
	p.listeners = append(p.listeners, l)
	return nil
}

// Address returns the address at which any node can dial the listener.
func (l *listener) Address() string { return l.endpoint.host.address(l.port) }

// Close stops accepting connections.
func (l *listener) Close() {
	if l.endpoint.dead {
		return
	}
	p := l.endpoint.host
	for i, other := range p.listeners {
		if other == l {
			p.listeners = append(p.listeners[:i], p.listeners[i+1:]...)
			break
		}
	}
	l.open = false
}

func (p *host) listenerOn(port int) *listener {
	for _, l := range p.listeners {
		if l.port == port {
			return l
		}
	}
	return nil
}

func (p *host) freePort() int {
	p.lastPort++
	for p.listenerOn(p.lastPort) != nil {
		p.lastPort++
	}
	return p.lastPort
}

func (p *host) address(port int) string { return p.name + ":" + strconv.Itoa(port) }

func splitAddress(address string) (host string, port int, err error) {
	at := strings.LastIndexByte(address, ':')
	if at < 0 {
		return "", 0, fmt.Errorf("address %s: missing port", address)
	}
	port, err = strconv.Atoi(address[at+1:])
	if err != nil || port < 0 || port > 65535 {
		return "", 0, fmt.Errorf("address %s: invalid port", address)
	}
	return strings.Trim(address[:at], "[]"), port, nil
}

// dialAttempt is one attempt to connect.
type dialAttempt struct {
	endpoint *endpoint
	number   uint64
	address  string
	host     string
	named    *host // the owner of that name, even if the dial is redirected
	port     int
	options  env.ConnOptions
	handler  env.ConnHandler
	pending  *task.Pending[env.Conn]
	deadline task.Instant
	retries  []time.Duration // the rest of an element of synRetries
}

// synRetries are the times between a dial's SYNs, in seconds: those of Linux before and since 6.5, and
// none for a dial whose later SYNs are all lost.
var synRetries = [][]time.Duration{{1, 2, 4}, {1, 1, 1, 1, 1, 2}, nil}

// Dial connects to a port of the node with the given host name.
func (p *endpoint) Dial(address string, options env.ConnOptions, handler env.ConnHandler) *task.Pending[env.Conn] {
	checkOptions(options)
	d := &dialAttempt{
		endpoint: p, address: address, options: options, handler: handler,
		pending: task.NewPending[env.Conn](p.loop),
	}
	if p.dead {
		return d.pending
	}
	n := p.host.network
	key := p.host.node.Key
	n.dials[key]++
	d.number = key<<20 | n.dials[key]
	var err error
	if d.host, d.port, err = splitAddress(address); err != nil {
		d.fail(n.now().Add(localDelay), err)
		return d.pending
	}
	to := p.host.resolve(d.host)
	if to == nil {
		d.fail(n.now().Add(defaultMinDelay), fmt.Errorf("dial %s: no such host", address))
		return d.pending
	}
	d.named, d.deadline = to, n.now().Add(n.DialTimeout)
	d.retries = synRetries[n.kernel.Random.Below(uint64(len(synRetries)), streamDial, d.number, 2)]
	d.sendSYN(cmp.Or(n.link(p.host, to).redirect, to))
	return d.pending
}

func (p *host) resolve(host string) *host {
	switch host {
	case "localhost", "127.0.0.1", "::1":
		return p
	}
	return p.network.names[host]
}

func (d *dialAttempt) fail(when task.Instant, err error) {
	d.endpoint.complete(when, d.number, func() { d.pending.Complete(nil, err) })
}

// sendSYN sends the connection request.
func (d *dialAttempt) sendSYN(to *host) {
	from := d.endpoint.host
	n := from.network
	began := n.now()
	l := n.link(from, to)
	arrival := began.Add(n.delay(l, n.kernel.Random.Uint64(streamDial, d.number, 0)))
	n.kernel.At(arrival, func() {
		if d.endpoint.dead {
			return
		}
		if n.link(from, to).blocked > 0 || n.link(to, from).blocked > 0 {
			n.reportBlocked(from, to)
			d.retrySYN(to, began)
			return
		}
		back := n.now().Add(n.delay(n.link(to, from), n.kernel.Random.Uint64(streamDial, d.number, 1)))
		listener := to.listenerOn(d.port)
		if listener == nil || !listener.open {
			d.fail(back, fmt.Errorf("%w: %s", env.ErrRefused, d.address))
			return
		}
		d.connect(listener, back)
	})
}

// retrySYN follows a SYN that was sent at the given time, and lost.
func (d *dialAttempt) retrySYN(to *host, sent task.Instant) {
	n := d.endpoint.host.network
	if len(d.retries) > 0 {
		if next := max(sent.Add(d.retries[0]*time.Second), n.now()); next < d.deadline {
			d.retries = d.retries[1:]
			d.reportHanging(next)
			n.kernel.At(next, func() { d.sendSYN(to) })
			return
		}
	}
	d.reportHanging(d.deadline)
	d.fail(max(d.deadline, n.now()), fmt.Errorf("%w: %s", env.ErrNoResponse, d.address))
}

// reportHanging reports the delay on the link to the named host, whose requests wait for the dial.
func (d *dialAttempt) reportHanging(until task.Instant) {
	n := d.endpoint.host.network
	n.reportDelay(d.endpoint.host, d.named, Unreachable, until.Sub(n.now()))
}

// connect creates both ends. The accepting side learns of the connection immediately, and the
// dialing side when the reply arrives.
func (d *dialAttempt) connect(l *listener, back task.Instant) {
	to := l.endpoint.host
	n := to.network
	dialled := newConnEnd(d.endpoint, d.number<<1, d.options)
	taken := newConnEnd(l.endpoint, d.number<<1|1, l.options)
	dialled.peer, taken.peer = taken, dialled
	dialled.local, dialled.remote = d.endpoint.host.address(d.endpoint.host.freePort()), to.address(d.port)
	taken.local, taken.remote = dialled.remote, dialled.local
	dialled.openAt, taken.openAt = back, n.now()
	dialled.lastArrival, taken.lastArrival = n.now(), back
	to.node.Deliver(n.now(), kernel.KindConnection, false, taken.number, kernel.Call(func() { taken.accept(l) }))
	d.endpoint.complete(back, dialled.number, func() {
		dialled.handler = d.handler
		d.pending.Complete(dialled, nil)
	})
}

func (e *connEnd) accept(l *listener) {
	if l.open {
		e.handler = l.accept(e)
	}
	if e.handler == nil {
		e.finish()
	}
}
