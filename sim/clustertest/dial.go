package clustertest

import (
	"context"
	"fmt"
	"math"
	"net"
	"slices"
	"strings"

	"barnabas/core/env"
)

// Dial connects to a broker. It has the signature of net.Dialer.DialContext, so clients accept it
// as their dialer:
//
//	kgo.Dialer(c.Dial)            // franz-go
//	kafka.Transport{Dial: c.Dial} // kafka-go; readers use kafka.Dialer{DialFunc: c.Dial}
func (c *Cluster) Dial(ctx context.Context, _, address string) (net.Conn, error) {
	conn, err := c.connect(address)
	if err != nil {
		return nil, err
	}
	select {
	case err = <-conn.dialResult:
	case <-ctx.Done():
		err = ctx.Err()
	case <-c.driver.done:
		err = net.ErrClosed
	}
	if err != nil {
		_ = conn.Close()
		return nil, conn.opError("dial", err)
	}
	return conn, nil
}

// Proxy returns a dialer for clients that hold a lock while they dial, such as sarama's producers:
//
//	config.Net.Proxy.Enable, config.Net.Proxy.Dialer = true, c.Proxy()
//	config.ApiVersionsRequest = false
//
// Its Dial returns immediately, because virtual time cannot advance while another goroutine waits
// for the lock. The first Read reports a connection failure.
func (c *Cluster) Proxy() Proxy { return Proxy{c} }

// Proxy is a golang.org/x/net/proxy.Dialer.
type Proxy struct{ cluster *Cluster }

// Dial connects to a broker.
func (p Proxy) Dial(_, address string) (net.Conn, error) {
	conn, err := p.cluster.connect(address)
	if err != nil {
		return nil, err // avoid a nil *conn in a non-nil interface
	}
	return conn, nil
}

// connect starts to dial a broker.
func (c *Cluster) connect(to string) (*conn, error) {
	if !slices.Contains(c.Addresses(), to) {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Addr: address(to), Err: fmt.Errorf(
			"no such broker; the simulated cluster has %s", strings.Join(c.Addresses(), ", "))}
	}
	conn := newConn(c.driver, c.dials.Add(1), to)
	c.driver.post(conn.id, func() {
		options := env.ConnOptions{FrameBytesMax: math.MaxInt32, FramesHeldMax: 1}
		c.clientNetwork.Dial(to, options, conn).Then(conn.onDialed)
	})
	return conn, nil
}
