package main

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const maxResponseBytes = 64 << 20

var formatter = kmsg.NewRequestFormatter(kmsg.FormatterClientID("differential"))

// roundTrip sends a request in the version that it has, and reads the response. It never retries.
func roundTrip(conn net.Conn, req kmsg.Request, timeout time.Duration) (kmsg.Response, error) {
	if err := conn.SetDeadline(time.Now().Add(timeout)); err != nil {
		return nil, err
	}
	if _, err := conn.Write(formatter.AppendRequest(nil, req, 0)); err != nil {
		return nil, err
	}
	var prefix [4]byte
	if _, err := io.ReadFull(conn, prefix[:]); err != nil {
		return nil, err
	}
	resp := req.ResponseKind()
	header := uint32(4) // the correlation id
	if resp.IsFlexible() && resp.Key() != kmsg.ApiVersions.Int16() {
		header++ // the count of tagged fields, of which response headers have none
	}
	size := binary.BigEndian.Uint32(prefix[:])
	if size < header || size > maxResponseBytes {
		return nil, fmt.Errorf("invalid response size %d", size)
	}
	frame := make([]byte, size)
	if _, err := io.ReadFull(conn, frame); err != nil {
		return nil, err
	}
	return resp, resp.ReadFrom(frame[header:])
}
