package harness

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const maxResponseBytes = 1 << 30

// Conn sends requests in the versions that they have, without a client library, and never retries.
type Conn struct {
	net.Conn
	ClientID      string
	Timeout       time.Duration // of each write and read
	CorrelationID int32         // of the last request
	ReusesBuffer  bool          // if set, a response is valid only until the next call
	buffer        []byte
}

// Send writes a request, and does not wait for its response.
func (c *Conn) Send(request kmsg.Request) error {
	c.CorrelationID++
	c.buffer = kmsg.NewRequestFormatter(kmsg.FormatterClientID(c.ClientID)).AppendRequest(c.buffer[:0], request, c.CorrelationID)
	if err := c.SetWriteDeadline(time.Now().Add(c.Timeout)); err != nil {
		return err
	}
	_, err := c.Write(c.buffer)
	return err
}

// ReadFrame reads one response with its header.
func (c *Conn) ReadFrame() ([]byte, error) {
	if err := c.SetReadDeadline(time.Now().Add(c.Timeout)); err != nil {
		return nil, err
	}
	var size uint32
	if err := binary.Read(c, binary.BigEndian, &size); err != nil {
		return nil, err
	}
	if size > maxResponseBytes {
		return nil, fmt.Errorf("invalid response size %d", size)
	}
	var frame []byte
	if c.ReusesBuffer {
		c.buffer = slices.Grow(c.buffer[:0], int(size))
		frame = c.buffer[:size]
	} else {
		frame = make([]byte, size)
	}
	_, err := io.ReadFull(c, frame)
	return frame, err
}

// Receive reads the response to the last request, and also returns its encoded body.
func (c *Conn) Receive(request kmsg.Request) (response kmsg.Response, body []byte, err error) {
	frame, err := c.ReadFrame()
	if err != nil {
		return nil, nil, err
	}
	response = request.ResponseKind()
	header := binary.BigEndian.AppendUint32(nil, uint32(c.CorrelationID))
	if response.IsFlexible() && response.Key() != kmsg.ApiVersions.Int16() { // it always has header version 0
		header = append(header, 0) // no tagged fields
	}
	if got := frame[:min(len(header), len(frame))]; !slices.Equal(got, header) {
		return nil, nil, fmt.Errorf("response header: got %x, want %x", got, header)
	}
	body = frame[len(header):]
	return response, body, response.ReadFrom(body)
}

// RoundTrip sends a request and reads its response.
func (c *Conn) RoundTrip(request kmsg.Request) (kmsg.Response, error) {
	if err := c.Send(request); err != nil {
		return nil, err
	}
	response, _, err := c.Receive(request)
	return response, err
}
