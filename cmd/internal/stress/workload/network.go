package workload

import (
	"bytes"
	"context"
	"encoding/binary"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The request faults. With both, the client sees a broken connection, and retries on a new one.
const (
	Delay = "delay" // the request arrives up to maxDelay later, often after its retry
	Drop  = "drop"  // the request or its response is lost
)

const maxDelay = 3 * time.Second

// faultOdds has the APIs that faults hit. A value of n means a probability of 1/n.
var faultOdds = map[kmsg.Key]int{kmsg.Produce: 50, kmsg.OffsetCommit: 10, kmsg.EndTxn: 5}

// faultyNetwork injects request faults. It wraps connections above TLS.
type faultyNetwork struct {
	cluster     Cluster
	pending     sync.WaitGroup // the faults that have not ended
	failedDials atomic.Int64

	mu            sync.Mutex
	kinds         []string
	injected      map[string]int
	lostResponses int // at a client's own request
	isHealed      bool
}

// dialer returns the option for a client of this network. Whenever that client sets losesResponse,
// which may be nil, its next Produce request arrives, but the response does not.
func (n *faultyNetwork) dialer(losesResponse *atomic.Bool) kgo.Opt {
	return kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := n.cluster.DialContext(ctx, network, address)
		if err != nil {
			if ctx.Err() == nil {
				n.failedDials.Add(1)
			}
			return nil, err
		}
		return &faultyConn{Conn: conn, network: n, losesResponse: losesResponse}, nil
	})
}

func (n *faultyNetwork) start(kinds []string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.kinds = kinds
}

// heal ends the faults, waits for delayed requests, and returns the number of faults of each kind.
func (n *faultyNetwork) heal() map[string]int {
	n.mu.Lock()
	n.kinds, n.isHealed = nil, true
	n.mu.Unlock()
	n.pending.Wait()
	return n.injected
}

type faultyConn struct {
	net.Conn
	network       *faultyNetwork
	losesResponse *atomic.Bool // may be nil
	isBroken      atomic.Bool  // a fault has taken over the connection, and will close it
}

// Write relies on franz-go writing one whole request at a time.
func (c *faultyConn) Write(request []byte) (int, error) {
	if c.isBroken.Load() {
		return 0, net.ErrClosed
	}
	if c.injectFault(request) {
		// With a count of 0, franz-go would assume that no broker gets the request, and resend it unseen.
		return len(request), net.ErrClosed
	}
	return c.Conn.Write(request)
}

func (c *faultyConn) injectFault(request []byte) bool {
	const keyOffset = 4 // after the size
	n := c.network
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.isHealed || len(request) < keyOffset+2 {
		return false
	}
	key, kind := kmsg.Key(binary.BigEndian.Uint16(request[keyOffset:])), ""
	switch odds := faultOdds[key]; {
	case key == kmsg.Produce && c.losesResponse != nil && c.losesResponse.Load():
		c.losesResponse.Store(false)
		n.lostResponses++
	case len(n.kinds) > 0 && odds > 0 && rand.N(odds) == 0:
		kind = choose(n.kinds)
		n.injected[kind]++
	default:
		return false
	}
	held := bytes.Clone(request)
	c.isBroken.Store(true)
	n.pending.Go(func() {
		defer c.Conn.Close()
		if kind == Delay {
			time.Sleep(rand.N(maxDelay))
		} else if kind == Drop && rand.N(2) == 0 {
			return
		}
		// A broker may discard the request of a closed connection, so wait for the response. The
		// client may still change the connection's deadlines.
		defer time.AfterFunc(requestTimeout, func() { c.Conn.Close() }).Stop()
		_ = c.SetDeadline(time.Time{})
		if _, err := c.Conn.Write(held); err == nil {
			_, _ = c.Conn.Read(make([]byte, 1))
		}
	})
	return true
}

// Read fails once the connection is broken, because the fault competes for the responses' bytes.
func (c *faultyConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if c.isBroken.Load() {
		return 0, net.ErrClosed
	}
	return n, err
}

func (c *faultyConn) Close() error {
	if c.isBroken.Load() {
		return nil
	}
	return c.Conn.Close()
}
