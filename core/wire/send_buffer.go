package wire

import "barnabas/core/protocol"

// initialMessageBytes is a buffer capacity that fits most messages, excluding records, so that
// encoding rarely has to grow it.
const initialMessageBytes = 256

// sendBuffer holds the responses of one network send, and the callbacks that release their memory
// afterwards.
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

// newSendBuffer returns an empty buffer for the connection, from the pool if possible.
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

// sendDone is called when the network no longer needs the buffer.
func (o *sendBuffer) sendDone() {
	runAll(o.release)
	c, bytes := o.connection, o.bytes
	wasBlocked := c.unsentBytes >= c.server.maxUnsentBytes || c.awaitsBacklog[priorityBulk]
	o.recycle()
	c.server.backlog.remove(c, bytes)
	if wasBlocked {
		c.dispatch()
	}
}

// maxPooledBufferBytes is the largest buffer that is reused.
const maxPooledBufferBytes = 16 << 10

// recycle returns the sendBuffer to the pool.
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
