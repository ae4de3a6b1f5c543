// Package simnet simulates the network: byte streams between the nodes of a kernel.
//
// It behaves like TCP as far as Kafka clients and brokers can tell. Bytes on a connection arrive in
// order or not at all, in chunks of any size. Connections are independent of each other. The send
// buffer fills up if the peer does not read. Lost data is retransmitted with exponential backoff, also
// after its sender has closed the socket or died. One end may learn late, or only by sending, that the
// other is gone.
//
//	Send -> Flush (end of step) -> chunk -> delay -> Node.Deliver -> splitter -> frames -> handler
//
// While the window is full, the remaining data and its sent callbacks wait for the peer to read.
//
// Every random choice is keyed by connection, direction and chunk number. A run therefore depends
// on nothing else, and removing one fault does not change the other choices.
//
// Released frames are poisoned to expose use after release. Sent data is copied only when it is
// transmitted, to expose callers that modify a buffer before its sent callback.
//
// The package does not schedule faults. The caller injects partitions and process deaths and sets
// the fault rates.
//
// Start with [Network] and [Faults] in network.go. endpoint.go has Listen and Dial, and conn*.go
// has the connections.
//
// # Differences from Linux
//
// fuzz/netcontract compares the package with real sockets. These differences remain:
//
//   - A Block in one direction leaves the other intact. Linux stalls that one too within a retransmission
//     timeout, because its acknowledgements are lost.
//   - A dial to a machine without power is refused, as if only the process had died. On Linux it gets no
//     response, which here takes a Block.
//   - When a process dies, its peers drop the data that they have received but not read. Linux delivers it.
//   - A server closes a half-closed connection at once, unless Faults.HalfOpenPercent selects it.
//   - Retransmissions never end. Linux gives up after about 15 minutes, or 2 for a closed socket.
//   - A half-open connection lasts up to Faults.HalfOpenMax. Go's keepalive ends it after 15 seconds, or
//     150 if the peer is unreachable.
//   - Only a Block loses a SYN, and a listener's backlog never overflows.
//   - Connections have no congestion window, and the window is fixed. Linux grows it to megabytes.
//   - Faults.BytesPerSecond limits each link alone, whereas the links of a real machine share its interface.
//     A link's queue drops nothing, and only the payload passes it.
package simnet

import (
	"strconv"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/kernel"
)

// The network's random streams. The second-to-last key is the connection's direction; see
// connEnd.key.
const (
	streamDelay env.Stream = kernel.StreamNetwork + iota
	streamLink
	streamLoss
	streamSplit
	streamSent
	streamClose
	streamConn
	streamDial
)

// Faults sets the network's fault rates. The zero value is a healthy local network. A run counts
// the faults by ID: long delays (N1), packet loss (N2), and fragmented, slow or half-open
// connections (N8).
type Faults struct {
	// DelayMin is a link's minimum latency, and DelayMean the mean of an exponentially distributed
	// addition (N1). Each link varies them by up to 50%. Zero means a local network.
	DelayMin, DelayMean time.Duration
	// TailIn makes one in TailIn chunks take fifty times as long (N1). Zero disables it.
	TailIn uint64
	// LossIn loses one in LossIn chunks. The connection stalls until the chunk is retransmitted, or
	// is reset (N2). Zero disables it.
	LossIn uint64
	// ChunkPercent is the percentage of writes that are split, merged with the previous write, or
	// partly deferred (N8).
	ChunkPercent uint64
	// SlowPercent is the percentage of connection directions that have a slow reader (N8).
	SlowPercent uint64
	// HalfOpenPercent is the percentage of connections to a dead process that stay half-open until
	// the survivor sends, or for up to HalfOpenMax (N8). A zero HalfOpenMax means one minute. As many
	// connections that their client has closed stay open for the responses that it has asked for.
	HalfOpenPercent uint64
	HalfOpenMax     time.Duration
	// WindowBytes limits the data sent but not yet read, per direction of a connection. Zero means
	// 256 KiB.
	WindowBytes int
	// IdleLossPercent is the percentage of requests between servers that are lost for 6 to 9 seconds if
	// their connection was idle, as when its route has failed meanwhile (N2). New connections work. LossIn
	// mostly strikes the busy connections of replication instead.
	IdleLossPercent uint64
	// ProxyPercent is the percentage of connections that pass a proxy, as in a service mesh. The proxy
	// accepts all data, and delivers it even if the sender then resets the connection.
	ProxyPercent uint64
	// BytesPerSecond is the bandwidth from one node to another, which their connections share in FIFO
	// order. Zero means unlimited.
	BytesPerSecond int64
}

const (
	defaultMinDelay  = 30 * time.Microsecond
	defaultMeanDelay = 40 * time.Microsecond
	localDelay       = 8 * time.Microsecond // within a node
	tailFactor       = 50
	halfOpenMax      = time.Minute
	halfOpenMin      = time.Second
	lingerTimeout    = 3 * time.Second // as in package net
	dialTimeout      = 10 * time.Second
	windowBytes      = 256 << 10
	firstPort        = 32768 // for ephemeral ports
)

// Network is the network of one simulation. Create it with New.
type Network struct {
	// OnFault, if set, is called whenever a fault takes effect, with its ID in the fault matrix.
	OnFault func(kind string)
	// OnBlocked, if set, is called whenever a Block stops something from arriving.
	OnBlocked func(from, to *kernel.Node)
	// OnDelay, if set, is called for each message that is lost, or takes longer than LateAfter.
	OnDelay func(from, to *kernel.Node, why Delay, arrival task.Instant)
	// LinkDelay, if set, returns the mean latency from one node to another, in place of that of Faults. A
	// twentieth of it is random.
	LinkDelay func(from, to *kernel.Node) time.Duration
	// OnSent, if set, is called for all bytes that Sent counts.
	OnSent func(from, to *kernel.Node, bytes int)
	// Sent counts the bytes transmitted on all connections.
	Sent uint64
	// DialTimeout is how long a dial waits for a reply.
	DialTimeout time.Duration

	kernel         *kernel.Kernel
	faults         Faults
	hosts          []*host // indexed by node ID
	names          map[string]*host
	dials          map[uint64]uint64 // by node key, which several hosts may share, so that connection numbers are unique
	frames         framePool
	chunks         chunkPool
	freeSentEvents []*sentEvent
}

// host is the network's state for one node, including the endpoint and connections of its current
// process.
type host struct {
	network   *Network
	node      *kernel.Node
	name      string
	subject   string // the subject of the node's simulated client certificate
	endpoint  *endpoint
	dirty     []*connEnd // connections with a pending send or close
	conns     []*connEnd // connections of the current process
	listeners []*listener
	lastPort  int
	links     []link // outgoing links, indexed by node ID
}

// link is one direction between two hosts.
type link struct {
	from, to            *host
	initialized         bool
	minDelay, meanDelay time.Duration
	busyUntil           task.Instant // when its bandwidth has carried all queued data
	blocked             int
	redirect            *host      // where dials go instead, or nil
	waiting             []*connEnd // connections with chunks held back by a Block
}

// New returns an empty network. Nodes join it through Endpoint.
func New(k *kernel.Kernel) *Network {
	return &Network{kernel: k, DialTimeout: dialTimeout, names: make(map[string]*host), dials: make(map[uint64]uint64)}
}

// Faults returns the current fault rates.
func (n *Network) Faults() Faults { return n.faults }

// SetFaults changes the fault rates. Disabling half-open connections makes the existing ones notice
// their dead peers.
func (n *Network) SetFaults(f Faults) {
	n.faults = f
	for _, p := range n.hosts {
		for i := range p.links {
			p.links[i].initialized = false
		}
		if f.HalfOpenPercent > 0 {
			continue
		}
		for _, e := range p.conns {
			if e.peer.isGone() {
				e.noticePeerDeath()
			}
		}
	}
}

// Endpoint returns the network as seen by the node's current process. It becomes inert when that
// process dies.
func (n *Network) Endpoint(node *kernel.Node) env.Network {
	p := n.hostFor(node)
	if old := p.endpoint; old != nil && old.dead {
		// ProcessDied cannot do this, because a process may die in a step that still uses its ends.
		for _, e := range old.abandoned {
			e.detach()
		}
		old.loop, old.abandoned = nil, nil
	}
	p.endpoint = &endpoint{host: p, loop: node.Loop()}
	return p.endpoint
}

// HeldResources returns the number of connections of the node's process, and the number of frames
// from closed connections that it has not released.
func (n *Network) HeldResources(node *kernel.Node) (connections, frames int) {
	p := n.hostFor(node)
	frames = p.endpoint.heldFrames
	for _, e := range p.conns {
		frames -= e.heldFrames
	}
	return len(p.conns), frames
}

// Name adds a host name for the node, in addition to the default n0, n1 and so on.
func (n *Network) Name(node *kernel.Node, host string) { n.names[host] = n.hostFor(node) }

// SetSubject sets the subject of the node's simulated client certificate. The accepting end of the
// node's connections gets it from Peer.
func (n *Network) SetSubject(node *kernel.Node, subject string) { n.hostFor(node).subject = subject }

// TransferNames moves the host names of former to next. The former node keeps its connections but
// can no longer be dialed.
func (n *Network) TransferNames(former, next *kernel.Node) {
	p, q := n.hostFor(former), n.hostFor(next)
	for host, at := range n.names {
		if at == p {
			n.names[host] = q
		}
	}
	q.name, p.name = p.name, "former-"+p.name
}

// Redirect makes the host names of to resolve to another node when from dials them, as a stale DNS
// cache does. Open connections are not affected. Redirecting the names to their own node ends that.
func (n *Network) Redirect(from, to, instead *kernel.Node) {
	target := n.hostFor(instead)
	n.link(n.hostFor(from), n.hostFor(to)).redirect = target
}

// HostOf returns the node's host name.
func (n *Network) HostOf(node *kernel.Node) string { return n.hostFor(node).name }

func (n *Network) hostFor(node *kernel.Node) *host {
	for len(n.hosts) <= node.ID {
		id := len(n.hosts)
		p := &host{network: n, name: "n" + strconv.Itoa(id), lastPort: firstPort}
		n.names[p.name] = p
		n.hosts = append(n.hosts, p)
	}
	p := n.hosts[node.ID]
	p.node = node
	return p
}

// Flush transmits the data that the node queued during its step. Call it from the node's EndOfStep.
func (n *Network) Flush(node *kernel.Node) {
	p := n.hostFor(node)
	for i, e := range p.dirty {
		p.dirty[i] = nil
		e.dirty = false
		e.pump()
	}
	p.dirty = p.dirty[:0]
}

// ProcessDied simulates the death of the node's current process. Its further calls have no effect,
// its listeners close, and its peers find out eventually. Some data in flight is lost, and some is
// retransmitted long afterwards. Call ProcessDied before Node.Kill.
func (n *Network) ProcessDied(node *kernel.Node) {
	p := n.hostFor(node)
	if p.endpoint == nil || p.endpoint.dead {
		return
	}
	p.endpoint.dead = true
	for _, e := range p.conns {
		e.onProcessDied()
	}
	clear(p.dirty)
	p.endpoint.abandoned = p.conns
	p.conns, p.dirty, p.listeners = nil, p.dirty[:0], nil
}

// Block partitions the network in one direction: data is held back, and dials get no reply. Calls
// nest.
func (n *Network) Block(from, to *kernel.Node) { n.link(n.hostFor(from), n.hostFor(to)).blocked++ }

// Unblock undoes one Block. Held-back data leaves at its connection's next retransmission, which can
// be as far ahead as the Block was long.
func (n *Network) Unblock(from, to *kernel.Node) {
	p, q := n.hostFor(from), n.hostFor(to)
	l := n.link(p, q)
	l.blocked--
	if l.blocked > 0 {
		return
	}
	waiting := l.waiting
	l.waiting = nil
	for _, e := range waiting {
		e.awaitRetransmission()
	}
}

// Blocked reports whether traffic from one node to the other is blocked.
func (n *Network) Blocked(from, to *kernel.Node) bool {
	return n.link(n.hostFor(from), n.hostFor(to)).blocked > 0
}

// Reset breaks all connections between two nodes. Data in flight may be lost.
func (n *Network) Reset(a, b *kernel.Node) {
	q := n.hostFor(b)
	for _, e := range n.hostFor(a).conns {
		if e.peer.host == q {
			e.reset()
		}
	}
}

func (n *Network) link(from, to *host) *link {
	for len(from.links) < len(n.hosts) {
		from.links = append(from.links, link{})
	}
	l := &from.links[to.node.ID]
	if !l.initialized {
		n.initLink(l, from, to)
	}
	return l
}

// initLink chooses a link's latencies within 50% of the configured ones.
func (n *Network) initLink(l *link, from, to *host) {
	l.initialized, l.from, l.to = true, from, to
	if from == to {
		l.minDelay, l.meanDelay = localDelay, localDelay
		return
	}
	if n.LinkDelay != nil {
		mean := max(n.LinkDelay(from.node, to.node), localDelay)
		l.minDelay, l.meanDelay = mean-mean/20, mean/20
		return
	}
	l.minDelay, l.meanDelay = n.faults.DelayMin, n.faults.DelayMean
	if l.minDelay == 0 && l.meanDelay == 0 {
		l.minDelay, l.meanDelay = defaultMinDelay, defaultMeanDelay
	}
	random := n.kernel.Random.Uint64(streamLink, from.node.Key, to.node.Key)
	l.minDelay = l.minDelay/2 + l.minDelay*time.Duration(random&0xFF)/0xFF
	l.meanDelay = l.meanDelay/2 + l.meanDelay*time.Duration(random>>8&0xFF)/0xFF
}

func (n *Network) countFault(kind string) {
	if n.OnFault != nil {
		n.OnFault(kind)
	}
}

// window returns the limit on data sent but not yet read. Data in flight can exceed it after it has
// been lowered.
func (n *Network) window() int {
	if n.faults.WindowBytes > 0 {
		return n.faults.WindowBytes
	}
	return windowBytes
}

func (n *Network) reportBlocked(from, to *host) {
	if n.OnBlocked != nil {
		n.OnBlocked(from.node, to.node)
	}
}

func (n *Network) now() task.Instant { return n.kernel.Now() }
