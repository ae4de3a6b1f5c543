package net

import (
	stdnet "net"
	"syscall"

	"barnabas/net/internal/poll"
)

// polledSocket is a socket that one of Options.Pollers serves.
type polledSocket struct {
	*poll.Socket
	options *Options
}

// adopt returns the connection as a poller's socket, or nil if it stays with Go's poller.
func adopt(o *Options, c *stdnet.TCPConn) socket {
	if o.Pollers == nil {
		return nil
	}
	s, err := o.Pollers.Adopt(c)
	if err != nil { // out of descriptors or kernel memory
		return nil
	}
	return polledSocket{s, o}
}

func (s polledSocket) writeBuffers(buffers *stdnet.Buffers) (written int64, err error) {
	var vectors iovecs
	errWait := s.Write(func(fd uintptr) bool {
		for len(*buffers) > 0 {
			n, errno := s.writeSome(&vectors, int(fd), (*buffers)[:min(len(*buffers), maxIovecs)])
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

// minSendfileBytes is the size from which a system call of its own costs less than copying a part.
const minSendfileBytes = 64 << 10

// writeSome makes one system call. It writes the parts before the first large one that is lent from
// a file, or sends that part if it comes first.
func (s polledSocket) writeSome(vectors *iovecs, fd int, parts [][]byte) (int, error) {
	for i, p := range parts {
		if s.options.Lend == nil || len(p) < minSendfileBytes {
			continue
		}
		if i == 0 {
			n, isLent, err := s.sendFile(fd, p)
			if isLent && !isSendfileRejected(err) {
				return n, err
			}
		} else if s.options.Lend(p, func(int, int64, int) {}) {
			return vectors.write(fd, parts[:i])
		}
	}
	return vectors.write(fd, parts)
}

// isSendfileRejected reports whether a seccomp filter or a file system has rejected sendfile.
func isSendfileRejected(err error) bool {
	return err == syscall.EPERM || err == syscall.EACCES || err == syscall.ENOSYS || err == syscall.EINVAL
}

func (s polledSocket) sendFile(fd int, p []byte) (n int, isLent bool, err error) {
	isLent = s.options.Lend(p, func(file int, offset int64, size int) {
		n, err = syscall.Sendfile(fd, file, &offset, size)
	})
	if isLent && n == 0 && err == nil { // another program has truncated the file
		err = syscall.EFAULT
	}
	return max(n, 0), isLent, err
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
