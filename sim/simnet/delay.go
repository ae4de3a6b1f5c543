package simnet

import (
	"math/bits"
	"time"

	"barnabas/sim/kernel"
)

// Delay is why a message does not arrive promptly.
type Delay uint8

// The reasons for a delay.
const (
	Late        Delay = iota // the link's latency
	Lost                     // packet loss: the message is retransmitted, or the connection is reset
	Slow                     // a slow reader, the bandwidth, or a window that Faults.WindowBytes has lowered
	Long                     // like Slow, and the connection has been busy for longer than LongAfter
	Unreachable              // a dial on a blocked link, which hangs until its next SYN or its timeout
)

// LongAfter is how long a slow connection must be busy without a break to count as a long transfer.
const LongAfter = time.Second

// LateAfter is the delay above which Network.OnDelay is called. It is far below every timeout.
const LateAfter = 50 * time.Millisecond

// reportDelay reports a message that arrives after the given duration.
func (n *Network) reportDelay(from, to *host, why Delay, after time.Duration) {
	if n.OnDelay != nil && (why == Lost || after > LateAfter) {
		n.OnDelay(from.node, to.node, why, n.now().Add(after))
	}
}

// HalfOpenRequests yields the two nodes of each connection on which the first has sent more messages
// than it has received frames, and has not noticed yet that the second one's process is dead.
func (n *Network) HalfOpenRequests(yield func(from, to *kernel.Node) bool) {
	for _, p := range n.hosts {
		for _, e := range p.conns {
			if e.unanswered > 0 && !e.closed && e.peer.endpoint.dead && !yield(p.node, e.peer.host.node) {
				return
			}
		}
	}
}

// exponential maps a random number to an exponentially distributed duration with the given mean,
// using only integer arithmetic. It computes -ln(u) as ln 2 times the leading zeros of u,
// interpolating linearly between powers of two.
func exponential(random uint64, mean time.Duration) time.Duration {
	const (
		unit = 1 << 16
		ln2  = 45426 // × unit
		// scale corrects the bias that the interpolation adds to the mean.
		scale = 62_800 // × unit
	)
	zeros := bits.LeadingZeros64(random | 1)
	fraction := random << (zeros + 1) >> 48 // the 16 bits after the leading 1
	log2 := uint64(zeros)*unit + (unit - fraction)
	factor := log2 * ln2 / unit * scale / unit
	if mean < 1<<32 {
		return time.Duration(uint64(mean) * factor / unit)
	}
	return mean / unit * time.Duration(factor)
}

// delay returns the randomized latency of a chunk on the link.
func (n *Network) delay(l *link, random uint64) time.Duration {
	d := l.minDelay + exponential(random, l.meanDelay)
	if in := n.faults.TailIn; in > 0 && bits.RotateLeft64(random*0x9e3779b97f4a7c15, 32)%in == 0 {
		n.countFault("N1")
		d *= tailFactor
	}
	n.reportDelay(l.from, l.to, Late, d)
	return d
}

// enqueue adds data to the queue of a link, and returns how long its last byte waits there.
func (n *Network) enqueue(from, to *host, bytes int) time.Duration {
	if n.faults.BytesPerSecond == 0 || from == to {
		return 0
	}
	l := n.link(from, to)
	l.busyUntil = max(l.busyUntil, n.now()).Add(time.Duration(bytes) * time.Second / time.Duration(n.faults.BytesPerSecond))
	wait := l.busyUntil.Sub(n.now())
	n.reportDelay(from, to, Slow, wait)
	return wait
}

// percentChance returns true with the given probability in percent.
func percentChance(random, percent uint64) bool { return random%100 < percent }
