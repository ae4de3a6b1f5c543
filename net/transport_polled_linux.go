package net

import (
	stdnet "net"
	"syscall"

	"barnabas/net/internal/poll"
)

// polledSocket is a socket that one of Options.Pollers serves.
type polledSocket struct{ *poll.Socket }

// adopt returns the connection as a poller's socket, or nil if it stays with Go's poller.
func adopt(pollers *poll.Group, c *stdnet.TCPConn) socket {
	if pollers == nil {
		return nil
	}
	s, err := pollers.Adopt(c)
	if err != nil { // out of descriptors or kernel memory
		return nil
	}
	return polledSocket{s}
}

func (s polledSocket) writeBuffers(buffers *stdnet.Buffers) (written int64, err error) {
	var vectors iovecs
	errWait := s.Write(func(fd uintptr) bool {
		for len(*buffers) > 0 {
			n, errno := vectors.write(int(fd), (*buffers)[:min(len(*buffers), maxIovecs)])
			switch errno {
			case nil, syscall.EINTR:
			case syscall.EAGAIN:
				return false
			default:
				err = errno
				return true
			}
			written += int64(n)
			discard(buffers, n)
		}
		return true
	})
	if errWait != nil {
		return written, errWait
	}
	return written, err
}

// discard removes the first n bytes of the buffers, and any empty buffers that follow.
func discard(buffers *stdnet.Buffers, n int) {
	for len(*buffers) > 0 && len((*buffers)[0]) <= n {
		n -= len((*buffers)[0])
		*buffers = (*buffers)[1:]
	}
	if n > 0 {
		(*buffers)[0] = (*buffers)[0][n:]
	}
}
