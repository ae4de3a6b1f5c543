//go:build linux

package main

import (
	"context"
	"errors"
	"net"
	"sync"
	"syscall"
	"time"

	"barnabas/fuzz/harness"
)

// neighborKind is a behavior of the clients that compete with the measured one.
type neighborKind struct {
	name     string
	pause    time.Duration // before each transfer of linkBytes; 0 means an unlimited link
	produces bool
}

const linkBytes = 32 << 10

var neighborKinds = []neighborKind{
	{name: "slow readers", pause: 200 * time.Millisecond},
	{name: "frozen readers", pause: time.Hour},
	{name: "greedy readers"},
	{name: "slow producers", pause: 200 * time.Millisecond, produces: true},
}

// start runs one neighbor for each partition, until stop is called.
func (k neighborKind) start(t *topics) (stop func() error) {
	ctx, cancel := context.WithCancel(t.ctx)
	batch, errs := appendStamped(nil, newBatch(harness.NoProducer, t.batchBytes), 0, 0), make([]error, len(t.leaders))
	var running sync.WaitGroup
	for index := range errs {
		running.Go(func() {
			if err := k.run(ctx, t, index, batch); ctx.Err() == nil {
				errs[index] = err
			}
		})
	}
	return func() error {
		cancel()
		running.Wait()
		return errors.Join(errs...)
	}
}

// run reads a partition again and again, or writes to it, until an error occurs.
func (k neighborKind) run(ctx context.Context, t *topics, index int, batch []byte) error {
	c, dialer := t.newClient()[0], net.Dialer{}
	if k.pause > 0 {
		dialer.Control = narrowLink
	}
	socket, err := dialer.DialContext(ctx, "tcp", c.address)
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, func() { socket.Close() })
	c.attach(&pacedConn{socket, ctx, k})
	for read := int64(0); err == nil; {
		var batches int64
		if k.produces {
			err = t.produceOne(c, index, batch)
		} else {
			batches, err = t.fetchOne(c, index, read%int64(len(t.offsets)))
		}
		read += batches
	}
	return err
}

// narrowLink gives a socket Ethernet's segment size and a small window. With loopback's, the kernel
// would buffer whole responses, and the broker would not notice a slow reader.
func narrowLink(_, _ string, raw syscall.RawConn) (err error) {
	controlErr := raw.Control(func(socket uintptr) {
		err = errors.Join(syscall.SetsockoptInt(int(socket), syscall.IPPROTO_TCP, syscall.TCP_MAXSEG, 1460),
			syscall.SetsockoptInt(int(socket), syscall.SOL_SOCKET, syscall.SO_RCVBUF, linkBytes))
	})
	return errors.Join(controlErr, err)
}

// pacedConn limits the rate in the direction in which the records flow.
type pacedConn struct {
	net.Conn
	ctx  context.Context
	kind neighborKind
}

// pace waits, and returns the part of p that may be transferred.
func (c *pacedConn) pace(p []byte, isWrite bool) []byte {
	if c.kind.pause == 0 || isWrite != c.kind.produces {
		return p
	}
	select {
	case <-c.ctx.Done():
	case <-time.After(c.kind.pause):
	}
	return p[:min(len(p), linkBytes)]
}

func (c *pacedConn) Read(p []byte) (int, error) { return c.Conn.Read(c.pace(p, false)) }

func (c *pacedConn) Write(p []byte) (written int, err error) {
	for n := 0; written < len(p) && err == nil; written += n {
		n, err = c.Conn.Write(c.pace(p[written:], true))
	}
	return written, err
}
