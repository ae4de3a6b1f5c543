package wire

import "barnabas/core/protocol"

// initialMessageBytes is room for most messages, records apart, so that writing them does not grow a buffer step by step.
const initialMessageBytes = 256

// sendBuffer is what leaves with one send, and what is released when it has left.
type sendBuffer struct {
	server     *Server
	writer     protocol.Writer
	buffer     []byte
	parts      [][]byte
	release    []func()
	onSent     func()
	connection *Connection
	bytes      int
}

// newSendBuffer returns one with nothing in it, to the connection.
func (s *Server) newSendBuffer(to *Connection) *sendBuffer {
	var out *sendBuffer
	if last := len(s.freeBuffers) - 1; last >= 0 {
		out = s.freeBuffers[last]
		s.freeBuffers = s.freeBuffers[:last]
	} else {
		out = &sendBuffer{server: s, buffer: make([]byte, 0, initialMessageBytes)}
		out.onSent = out.sendDone
	}
	out.writer.Reset(out.buffer)
	out.connection, out.bytes = to, 0
	return out
}

// sendDone is told that the network needs the memory no longer.
func (o *sendBuffer) sendDone() {
	runAll(o.release)
	c, bytes := o.connection, o.bytes
	full := c.unsentBytes >= c.server.maxUnsentBytes
	o.recycle()
	c.server.backlog.remove(c, bytes)
	if full {
		c.dispatch()
	}
}

// maxPooledBufferBytes is how large a buffer may be to be kept for further answers.
const maxPooledBufferBytes = 16 << 10

// recycle gives the memory up, for the next answers.
func (o *sendBuffer) recycle() {
	if buffer := o.writer.Buffer(); cap(buffer) <= maxPooledBufferBytes {
		o.buffer = buffer[:0]
	}
	clear(o.parts)
	clear(o.release)
	o.connection = nil
	o.parts, o.release = o.parts[:0], o.release[:0]
	o.writer.Reset(nil)
	o.server.freeBuffers = append(o.server.freeBuffers, o)
}
