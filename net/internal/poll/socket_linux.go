package poll

import (
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// Socket is a TCP connection that a poller serves. It implements syscall.RawConn, with deadlines as
// in net.Conn. Only the function given to Serve may read it, and one goroutine at a time may write.
type Socket struct {
	poller *poller
	reader reader

	readDeadline, writeDeadline deadline
	writable                    chan struct{} // signaled when a blocked write should try again
	mayReadShort                atomic.Bool   // there was a hangup, an error or urgent data

	lifetime   sync.RWMutex // read-locked while a system call uses the descriptor
	descriptor int          // closed if negative
}

const closed = -1

// Adopt moves a connection from Go's poller to one of the group's, and closes c. If it fails, c is
// unchanged.
func (g *Group) Adopt(c *net.TCPConn) (*Socket, error) {
	raw, err := c.SyscallConn()
	if err != nil {
		return nil, err
	}
	s := &Socket{poller: g.leastLoaded(), writable: make(chan struct{}, 1)}
	var errDup error
	if err = raw.Control(func(fd uintptr) { s.descriptor, errDup = unix.FcntlInt(fd, unix.F_DUPFD_CLOEXEC, 0) }); err != nil {
		return nil, err
	}
	if errDup != nil {
		return nil, os.NewSyscallError("fcntl", errDup)
	}
	s.readDeadline.onExpiry, s.writeDeadline.onExpiry = s.reader.notify, s.signalWritable
	p := s.poller
	p.socketCount.Add(1)
	p.mu.Lock()
	p.sockets[int32(s.descriptor)] = s
	p.mu.Unlock()
	if err = p.add(s.descriptor, unix.EPOLLIN|unix.EPOLLOUT|unusualEvents|unix.EPOLLET); err != nil {
		_ = s.Close()
		return nil, err
	}
	_ = c.Close()
	return s, nil
}

const unusualEvents = unix.EPOLLRDHUP | unix.EPOLLHUP | unix.EPOLLERR | unix.EPOLLPRI

// onEvent handles an event of epoll. It runs on the poller.
func (s *Socket) onEvent(events uint32) {
	if events&unusualEvents != 0 {
		s.mayReadShort.Store(true)
	}
	if events&(unix.EPOLLOUT|unusualEvents) != 0 {
		s.signalWritable()
	}
	if events&(unix.EPOLLIN|unusualEvents) != 0 {
		s.reader.resumeOnPoller()
	}
}

func (s *Socket) signalWritable() {
	select {
	case s.writable <- struct{}{}:
	default:
	}
}

// Serve runs read, the socket's reader, concurrently with the caller. Call it at most once.
func (s *Socket) Serve(read func()) { s.reader.start(read) }

// Detach moves the reader off the poller until it next waits for data. The reader calls it before
// anything that may block or take long.
func (s *Socket) Detach() { s.reader.detach() }

// IsOnPoller reports whether the reader, which calls it, is running on the poller. The poller then
// calls Host.Drive afterward.
func (s *Socket) IsOnPoller() bool { return s.reader.isOnPoller }

// MarkDrained records that a read returned less than it had room for. The next one then waits for
// more data first, which saves a system call.
func (s *Socket) MarkDrained() { s.reader.isDrained = !s.mayReadShort.Load() }

// Read calls try until it returns true, and waits for data after each false.
func (s *Socket) Read(try func(fd uintptr) bool) error {
	for {
		if s.reader.isDrained {
			s.reader.wait()
		}
		if done, err := s.attempt(try, &s.readDeadline); done {
			return err
		}
		s.reader.isDrained = true
	}
}

// Write calls try until it returns true, and waits for buffer space after each false.
func (s *Socket) Write(try func(fd uintptr) bool) error {
	for {
		if done, err := s.attempt(try, &s.writeDeadline); done {
			return err
		}
		<-s.writable
	}
}

// Control calls f with the descriptor.
func (s *Socket) Control(f func(fd uintptr)) error {
	_, err := s.attempt(func(fd uintptr) bool { f(fd); return true }, new(deadline))
	return err
}

// attempt calls try, unless the socket is closed or the deadline has passed.
func (s *Socket) attempt(try func(fd uintptr) bool, d *deadline) (done bool, err error) {
	s.lifetime.RLock()
	defer s.lifetime.RUnlock()
	switch {
	case s.descriptor == closed:
		return true, net.ErrClosed
	case d.hasPassed():
		return true, os.ErrDeadlineExceeded
	}
	return try(uintptr(s.descriptor)), nil
}

// SetReadDeadline sets the deadline of current and future reads. Zero means none.
func (s *Socket) SetReadDeadline(at time.Time) error {
	s.readDeadline.set(at)
	return nil
}

// SetWriteDeadline sets the deadline of current and future writes. Zero means none.
func (s *Socket) SetWriteDeadline(at time.Time) error {
	s.writeDeadline.set(at)
	return nil
}

// CloseWrite half-closes the connection.
func (s *Socket) CloseWrite() (err error) {
	if errClosed := s.Control(func(fd uintptr) { err = unix.Shutdown(int(fd), unix.SHUT_WR) }); errClosed != nil {
		return errClosed
	}
	return os.NewSyscallError("shutdown", err)
}

// Close closes the connection, and makes a waiting read or write fail.
func (s *Socket) Close() error {
	s.lifetime.Lock()
	descriptor := s.descriptor
	s.descriptor = closed
	s.lifetime.Unlock()
	if descriptor == closed {
		return net.ErrClosed
	}
	p := s.poller
	p.mu.Lock()
	delete(p.sockets, int32(descriptor))
	p.mu.Unlock()
	p.socketCount.Add(-1)
	// Closing alone would leave the registration while a child process has a copy of the descriptor.
	_ = unix.EpollCtl(p.epoll, unix.EPOLL_CTL_DEL, descriptor, nil)
	err := unix.Close(descriptor)
	s.readDeadline.set(time.Time{})
	s.writeDeadline.set(time.Time{})
	s.reader.notify()
	s.signalWritable()
	return os.NewSyscallError("close", err)
}
