//go:build linux

package main

import (
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/fuzz/harness"
)

// conn sends one request at a time, and reconnects after an error. It reuses its buffers, so a
// response is valid until the next request.
type conn struct {
	address string
	timeout time.Duration
	socket  *harness.Conn // nil while disconnected
}

// client has a connection for each broker. It is not safe for concurrent use.
type client []*conn

func (r *run) newClient() (c client) {
	for _, b := range r.brokers {
		c = append(c, &conn{address: b.Address, timeout: r.timeout})
	}
	return c
}

func (c client) close() {
	for _, conn := range c {
		conn.close()
	}
}

func (c *conn) close() {
	if c.socket != nil {
		c.socket.Close()
		c.socket = nil
	}
}

func (c *conn) attach(socket net.Conn) {
	c.socket = &harness.Conn{Conn: socket, ClientID: "scale", Timeout: c.timeout, ReusesBuffer: true}
}

// call sends a request in a version, and connects first if necessary.
func call[Response kmsg.Response](c *conn, request kmsg.Request, version int16) (Response, error) {
	if c.socket == nil {
		socket, err := net.Dial("tcp", c.address)
		if err != nil {
			return request.ResponseKind().(Response), err
		}
		c.attach(socket)
	}
	request.SetVersion(version)
	response, err := c.socket.RoundTrip(request)
	if err != nil {
		c.close()
		return request.ResponseKind().(Response), fmt.Errorf("%s: %w", kmsg.NameForKey(request.Key()), err)
	}
	return response.(Response), nil
}

// codeError returns the error of a Kafka error code, as permanent unless it is retriable.
func codeError(code int16) error {
	err := kerr.ErrorForCode(code)
	if err != nil && !kerr.IsRetriable(err) {
		return permanent{err}
	}
	return err
}

// worse returns a permanent error if there is one, and otherwise the first error.
func worse(first, second error) error {
	if first == nil || second != nil && errors.As(second, new(permanent)) {
		return second
	}
	return first
}
