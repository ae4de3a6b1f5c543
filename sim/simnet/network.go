// Package simnet is the simulated Network: byte streams between the nodes of a kernel.
//
// It is like TCP where Kafka's clients and brokers can tell: bytes of one connection arrive in order or not at all, in
// pieces of any size; connections do not wait for each other; a send buffer fills up when the peer does not read; an
// end may learn late, or only by sending, that the other one is gone.
//
//	Send ─ Flush (after the step) → chunk ─ delay → Node.Deliver → splitter → frames → handler
//	                  └ the window is full: the rest waits, and so does its sent ←┘ room again
//
// Everything is decided by keyed draws (connection, direction, number of the chunk), so a run depends on nothing else,
// and one fault less leaves the other draws as they were.
//
// Memory of frames is overwritten when they are released, so that a use after it shows; bytes that were sent are copied
// only when they leave, so that a change before sent shows too.
//
// What it does not do: it decides no fault's time. Partitions, deaths and intensities come from outside.
package simnet

import (
	"strconv"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/kernel"
)

// The network's streams of randomness. The last key but one is a connection's direction, see end.key.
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

// Faults are how badly the network behaves. The zero value is a calm local network. N1 and so on are the rows of the
// simulator's fault matrix.
type Faults struct {
	// DelayMin and DelayMean are the least delay of a link, and the mean of what an exponential draw adds (N1). Each link
	// has its own, up to half more or less. Zero: a local network.
	DelayMin, DelayMean time.Duration
	// TailIn is in how many chunks one takes fifty times as long (N1). Zero: none.
	TailIn uint64
	// LossIn is in how many chunks one is lost: the connection stalls until it is sent again, or is reset (N2). Zero:
	// none.
	LossIn uint64
	// ChunkPercent is how many of a hundred writes are split, merged with the one before, or leave in part (N8).
	ChunkPercent uint64
	// SlowPercent is how many of a hundred connection directions have a slow reader (N8).
	SlowPercent uint64
	// HalfOpenPercent is how many of a hundred connections to a dead process go unnoticed until the survivor sends, or for
	// as long as HalfOpenMax (N8). Zero HalfOpenMax: a minute.
	HalfOpenPercent uint64
	HalfOpenMax     time.Duration
	// WindowBytes is how much may be sent and not yet read, of one direction of a connection. Zero: 256 KiB.
	WindowBytes int
}

const (
	defaultMinDelay  = 30 * time.Microsecond
	defaultMeanDelay = 40 * time.Microsecond
	localDelay       = 8 * time.Microsecond // within a node
	tailFactor       = 50
	halfOpenMax      = time.Minute
	halfOpenMin      = time.Second
	stallMin         = 200 * time.Millisecond // a retransmission
	stallSpread      = 3 * time.Second
	lingerTimeout    = 3 * time.Second // as in package net
	dialTimeout      = 10 * time.Second
	windowBytes      = 256 << 10
	firstPort        = 32768 // for dialling ends and port 0
)

// Network is the network of one world. Make one with New.
type Network struct {
	// OnFault, if set, is called each time a fault took effect, with its row of the fault matrix.
	OnFault func(kind string)
	// OnBlocked, if set, is called each time a Block keeps something from arriving.
	OnBlocked func(from, to *kernel.Node)
	// Sent counts the bytes that ends have sent.
	Sent uint64
	// DialTimeout is how long a dial waits for an answer.
	DialTimeout time.Duration

	kernel         *kernel.Kernel
	faults         Faults
	hosts          []*host // by node
	names          map[string]*host
	frames         framePool
	chunks         chunkPool
	freeSentEvents []*sentEvent
}

// host is what the network knows of a node: its present process's endpoint and connections.
type host struct {
	network   *Network
	node      *kernel.Node
	name      string
	subject   string // see Certify
	endpoint  *endpoint
	dirty     []*connEnd // have something to send, or to close
	conns     []*connEnd // of the present process
	listeners []*listener
	lastPort  int
	dials     uint64
	links     []link // to each place, by node
}

// link is one way between two places.
type link struct {
	initialized         bool
	minDelay, meanDelay time.Duration
	blocked             int
	waiting             []*connEnd // hold chunks back because of a block
}

// New returns the network of a world. Nodes come into it with Endpoint.
func New(k *kernel.Kernel) *Network {
	return &Network{kernel: k, DialTimeout: dialTimeout, names: make(map[string]*host)}
}

// Faults returns the intensities in force.
func (n *Network) Faults() Faults { return n.faults }

// SetFaults changes how the network behaves from now on. Without half-open connections the present ones are noticed.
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
			if e.peer.endpoint.dead {
				e.noticePeerDeath()
			}
		}
	}
}

// Endpoint returns the network as the node's present process sees it. When that process has died it does nothing more.
func (n *Network) Endpoint(node *kernel.Node) env.Network {
	p := n.hostFor(node)
	p.endpoint = &endpoint{host: p, loop: node.Loop()}
	return p.endpoint
}

// HeldResources returns how many connections the node's process has, and how many frames it has not released of connections that have ended.
func (n *Network) HeldResources(node *kernel.Node) (connections, frames int) {
	p := n.hostFor(node)
	frames = p.endpoint.heldFrames
	for _, e := range p.conns {
		frames -= e.heldFrames
	}
	return len(p.conns), frames
}

// Name gives the node a host name to be dialled by, besides n0, n1 and so on.
func (n *Network) Name(node *kernel.Node, host string) { n.names[host] = n.hostFor(node) }

// SetSubject gives the node a certificate, as it were: who takes a connection of the node is told this subject.
func (n *Network) SetSubject(node *kernel.Node, subject string) { n.hostFor(node).subject = subject }

// TransferNames gives the names of one node to another. The first one keeps its connections, and nobody finds it any more.
func (n *Network) TransferNames(former, next *kernel.Node) {
	p, q := n.hostFor(former), n.hostFor(next)
	for host, at := range n.names {
		if at == p {
			n.names[host] = q
		}
	}
	q.name, p.name = p.name, "former-"+p.name
}

// HostOf returns the name the node is known by.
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

// Flush sends what the node's step queued. It belongs into the node's EndOfStep.
func (n *Network) Flush(node *kernel.Node) {
	p := n.hostFor(node)
	for i, e := range p.dirty {
		p.dirty[i] = nil
		e.dirty = false
		e.pump()
	}
	p.dirty = p.dirty[:0]
}

// ProcessDied ends the node's present process: what it still does has no effect, its listeners are gone, and its peers
// learn of it sooner or later. Some of what it had sent is lost. Call before Node.Kill.
func (n *Network) ProcessDied(node *kernel.Node) {
	p := n.hostFor(node)
	if p.endpoint == nil || p.endpoint.dead {
		return
	}
	p.endpoint.dead = true
	for _, e := range p.conns {
		e.peer.onPeerDied()
	}
	clear(p.conns)
	clear(p.dirty)
	p.conns, p.dirty, p.listeners = p.conns[:0], p.dirty[:0], nil
}

// Block has nothing sent from one node to the other arrive: bytes wait, dials find no answer. It nests.
func (n *Network) Block(from, to *kernel.Node) { n.link(n.hostFor(from), n.hostFor(to)).blocked++ }

// Unblock takes one Block back. What waited is sent again.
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
		e.retransmit()
	}
}

// Blocked says whether something sent from one node to the other would not arrive now.
func (n *Network) Blocked(from, to *kernel.Node) bool {
	return n.link(n.hostFor(from), n.hostFor(to)).blocked > 0
}

// Reset breaks every connection between two nodes; bytes on their way are lost.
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

// initLink draws a link's delays: what the faults say, up to half more or less.
func (n *Network) initLink(l *link, from, to *host) {
	l.initialized = true
	if from == to {
		l.minDelay, l.meanDelay = localDelay, localDelay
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

// window returns how much may be sent and not yet read: one that has become smaller may be exceeded by what is on its way.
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
