//go:build linux

package main

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// conn sends one request at a time, and reconnects after an error. It reuses its buffers, so a
// response is valid until the next request.
type conn struct {
	address string
	timeout time.Duration
	socket  net.Conn
	buffer  []byte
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

// call sends a request, whose version must be a flexible one.
func call[Response kmsg.Response](c *conn, request kmsg.Request, version int16) (Response, error) {
	request.SetVersion(version)
	response := request.ResponseKind().(Response)
	c.buffer = kmsg.NewRequestFormatter(kmsg.FormatterClientID("scale")).AppendRequest(c.buffer[:0], request, 1)
	if err := c.exchange(); err != nil {
		c.close()
		return response, fmt.Errorf("%s: %w", kmsg.NameForKey(request.Key()), err)
	}
	const headerBytes = 5 // the correlation ID and an empty list of tagged fields
	return response, response.ReadFrom(c.buffer[min(headerBytes, len(c.buffer)):])
}

// exchange sends the buffer, and replaces it with the response.
func (c *conn) exchange() (err error) {
	if c.socket == nil {
		if c.socket, err = net.Dial("tcp", c.address); err != nil {
			return err
		}
	}
	if err := c.socket.SetDeadline(time.Now().Add(c.timeout)); err != nil {
		return err
	}
	if _, err := c.socket.Write(c.buffer); err != nil {
		return err
	}
	if _, err := io.ReadFull(c.socket, c.buffer[:4]); err != nil {
		return err
	}
	size := int(binary.BigEndian.Uint32(c.buffer))
	c.buffer = slices.Grow(c.buffer[:0], size)[:size]
	_, err = io.ReadFull(c.socket, c.buffer)
	return err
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
