// Package net implements env.Network for production: Kafka frames over TCP, optionally with TLS
// (tls.go).
//
// Each connection has a reader, which splits each read into frames, inspects them and posts them to
// the loop as one input. It runs on a goroutine of its own or, for plaintext, on one of
// Options.Pollers. The loop collects its sends per connection. The goroutine that ran the step then
// writes them without blocking, so many responses cost one system call and no wakeup. Whatever the
// kernel does not accept goes to a writer goroutine, which exits when its queue is empty.
//
//	socket → reader → frameBatch → host inbox → loop ─ Send ─→ flush → socket
//	                                                            └─ the rest → writer → socket
//
// Frames and read buffers are pooled, and an idle connection holds neither. budget.go bounds the
// memory of received frames, and limits.go the connections. The send queue is unbounded here:
// senders bound it by responding in order (rule T4) and by waiting for the sent callback.
//
// The package does not parse requests or responses, and leaves certificates to package secure.
package net

import (
	"cmp"
	"context"
	stdnet "net"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/task"
	"barnabas/net/host"
	"barnabas/net/internal/poll"
)

// Options configure a Network. The zero value is valid.
type Options struct {
	// Limits bound accepted connections. SetLimits changes them.
	Limits Limits
	// MaxConnectionDescriptors is the number of file descriptors available for accepted
	// connections, regardless of Limits. Zero means unlimited.
	MaxConnectionDescriptors int
	// Listeners describes the listeners by name. A missing one serves only clients.
	Listeners map[string]ListenerOptions
	// HoldClients leaves connections in the kernel's backlog until AcceptAll, except those to
	// controller listeners.
	HoldClients bool
	// AwaitHostNames makes Listen wait until the host name of its address resolves, instead of
	// failing. An orchestrator may publish a container's name only after it has started.
	AwaitHostNames bool
	// FrameMemoryMax bounds the memory of received frames. At the limit, sockets are not read. Zero
	// means unlimited.
	FrameMemoryMax int64
	// FramePoolBytes, if not 0, lowers the 64 MiB of free large frames that are kept for reuse.
	FramePoolBytes int64
	// PartialFrameTimeout is how long a frame may take to arrive, plus one second per 16 KiB
	// received. The default is 30 seconds.
	PartialFrameTimeout time.Duration
	// StalledTimeout is how long a partial frame may stall while others wait for memory. The
	// default is 2 seconds.
	StalledTimeout time.Duration
	// UnreadTimeout is how long a peer may go without reading any pending data. The default is one
	// minute.
	UnreadTimeout time.Duration
	// TLS holds the TLS configuration by listener name. Other listeners are plaintext.
	TLS map[string]TLS
	// Reserved are addresses that are already bound. Listen adopts their sockets.
	Reserved []*Reserved
	// Log receives messages for the operator, at most one of each kind per ten seconds. It is
	// called on the loop.
	Log event.Logger
	// DialTimeout bounds a dial. The default is ten seconds.
	DialTimeout time.Duration
	// Congestion selects the TCP congestion control algorithm on Linux. Empty means the system
	// default.
	Congestion string
	// Pollers, if not nil, read the connections. They must outlast the network.
	Pollers *poll.Group
	// Lend, if not nil, is the method of a disk.Disk. The pollers' plaintext connections then send
	// mapped file ranges with sendfile.
	Lend func(p []byte, send func(descriptor int, offset int64, size int)) bool
	// Poison overwrites released frames, so that tests detect a use after release.
	Poison bool
}

const (
	dialTimeout     = 10 * time.Second
	halfSentTimeout = 30 * time.Second
	stalledTimeout  = 2 * time.Second
	unreadTimeout   = time.Minute
)

// lingerTimeout bounds how long a closing connection waits for the peer to read queued data, and
// then to close.
const lingerTimeout = 3 * time.Second

// Network implements env.Network over TCP. Create one with New.
type Network struct {
	host           *host.Host
	options        Options
	frames         framePool
	budget         budget
	ids            atomic.Uint64
	context        context.Context
	cancel         context.CancelFunc
	group          sync.WaitGroup // all goroutines; only steps and group members add to it
	handshakeSlots chan struct{}  // semaphore for the CPU work of TLS handshakes

	accepting chan struct{} // closed by AcceptAll

	dirty []*conn // connections to flush or close; owned by the loop

	mu                sync.Mutex
	limits            Limits
	counts            Counts
	conns             map[*conn]struct{}
	poolUsage         [numPools]usage
	listenerUsage     map[string]*usage
	ipRates           ipRates
	rejectionLog      rateLimitedLog
	delayLog          rateLimitedLog
	acceptErrorLog    rateLimitedLog
	protocolErrorLog  rateLimitedLog
	stallLog          rateLimitedLog
	lastPressureCheck time.Time // the last run of relievePressure
	listeners         map[*listener]struct{}
	stopped           bool
}

// New returns a network on the host's loop, which shuts down with the host. Call it before the host
// runs.
func New(h *host.Host, options Options) *Network {
	if options.DialTimeout == 0 {
		options.DialTimeout = dialTimeout
	}
	n := &Network{
		host: h, options: options,
		conns: make(map[*conn]struct{}), listeners: make(map[*listener]struct{}),
		listenerUsage: make(map[string]*usage), accepting: make(chan struct{}),
	}
	if options.PartialFrameTimeout == 0 {
		n.options.PartialFrameTimeout = halfSentTimeout
	}
	if options.UnreadTimeout == 0 {
		n.options.UnreadTimeout = unreadTimeout
	}
	n.handshakeSlots = make(chan struct{}, max(1, min(runtime.GOMAXPROCS(0), runtime.NumCPU())/2))
	n.limits = options.Limits
	n.frames.poison = options.Poison
	n.frames.maxLargeBytes = int(min(cmp.Or(options.FramePoolBytes, maxPooledLargeBytes), maxPooledLargeBytes))
	n.budget.max, n.budget.onPressure, n.budget.pressureInterval = options.FrameMemoryMax, n.relievePressure, cmp.Or(options.StalledTimeout, stalledTimeout)/2
	n.context, n.cancel = context.WithCancel(context.Background())
	h.AfterStep(n.flush)
	h.AtEnd(n.stop)
	return n
}

// Listen accepts connections at address. The host "localhost" binds both the IPv4 and the IPv6
// loopback address on one port.
func (n *Network) Listen(
	address string, options env.ConnOptions, accept func(env.Conn) env.ConnHandler,
) *task.Pending[env.Listener] {
	checkOptions(options)
	pending := task.NewPending[env.Listener](n.host.Loop())
	l := &listener{network: n, options: options, accept: accept}
	n.group.Go(func() {
		err := l.open(address)
		n.host.Post(host.Call(func() {
			if err != nil {
				pending.Complete(nil, err)
				return
			}
			l.start()
			pending.Complete(l, nil)
		}), true)
	})
	return pending
}

// Dial connects to address.
func (n *Network) Dial(address string, options env.ConnOptions, handler env.ConnHandler) *task.Pending[env.Conn] {
	checkOptions(options)
	pending := task.NewPending[env.Conn](n.host.Loop())
	n.group.Go(func() {
		c, err := n.dial(address, options)
		n.host.Post(host.Call(func() {
			if err != nil {
				pending.Complete(nil, err)
				return
			}
			pending.Complete(c, nil)
			c.start(handler)
		}), true)
	})
	return pending
}

func (n *Network) dial(address string, options env.ConnOptions) (*conn, error) {
	dialer := stdnet.Dialer{Timeout: n.options.DialTimeout, Control: n.control}
	socket, err := dialer.DialContext(n.context, "tcp", address)
	if err != nil {
		return nil, dialError(address, err)
	}
	c, err := n.newConn(socket.(*stdnet.TCPConn), options, address)
	if err != nil {
		return nil, err
	}
	if err = c.handshake(n.options.DialTimeout); err != nil {
		c.reject()
		return nil, tlsDialError(address, err)
	}
	return c, nil
}

func checkOptions(options env.ConnOptions) {
	assert.That(options.FrameBytesMax > 0 && options.FramesHeldMax > 0, "a connection's frame limits must be positive")
}

// newSentEvent returns the input that runs the callbacks. It does not retain the slice.
func newSentEvent(callbacks []func()) *sentEvent {
	s := sentEventPool.Get().(*sentEvent)
	s.callbacks = append(s.callbacks, callbacks...)
	return s
}

// sentEvent is the input that runs the callbacks of finished sends.
type sentEvent struct{ callbacks []func() }

// sentEventPool holds empty events.
var sentEventPool = sync.Pool{New: func() any { return new(sentEvent) }}

func (s *sentEvent) Happen() {
	for i, sent := range s.callbacks {
		sent()
		s.callbacks[i] = nil
	}
	s.callbacks = s.callbacks[:0]
	sentEventPool.Put(s)
}

// stop closes all sockets and waits for all goroutines. It runs after the last step.
func (n *Network) stop() {
	n.cancel()
	n.mu.Lock()
	n.stopped = true
	conns, listeners := n.conns, n.listeners
	n.conns, n.listeners = nil, nil
	n.mu.Unlock()
	for l := range listeners {
		l.closeSockets()
	}
	for c := range conns {
		c.abort()
	}
	n.group.Wait()
}

// register records a connection for stop, and reports whether the network is still running.
func (n *Network) register(c *conn) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.stopped {
		return false
	}
	n.conns[c] = struct{}{}
	return true
}

func (n *Network) unregister(c *conn) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.conns, c)
}
