package poll

import (
	"encoding/binary"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"barnabas/core/task"
	"barnabas/net/host"
)

// Group is the pollers of one host.
type Group struct {
	host    *host.Host
	pollers []*poller
	running sync.WaitGroup
}

// Start starts count pollers for a host that is not running yet.
func Start(h *host.Host, count int) (*Group, error) {
	g := &Group{host: h}
	for range count {
		p, err := newPoller(h)
		if err != nil {
			g.Stop()
			return nil, err
		}
		g.pollers = append(g.pollers, p)
		g.running.Go(p.run)
	}
	return g, nil
}

// Stop ends the pollers. Call it after the last step, when all sockets are closed.
func (g *Group) Stop() {
	for _, p := range g.pollers {
		p.isStopping.Store(true)
		p.wake()
	}
	g.running.Wait()
	for _, p := range g.pollers {
		p.close()
	}
}

// Watch makes the first poller serve a completion queue. It calls poll after each step that it runs,
// after Wake, and while the descriptor is readable. poll must not block. Call Watch at most once.
func (g *Group) Watch(descriptor int, poll func()) error {
	p := g.pollers[0]
	if err := p.add(descriptor, unix.EPOLLIN); err != nil {
		return err
	}
	p.source.Store(&poll)
	return nil
}

// Wake makes sure that the function given to Watch is called soon. Call it on the loop.
func (g *Group) Wake() { g.pollers[0].wake() }

// Queue queues a completion for the loop. Only the function given to Watch may call it.
func (g *Group) Queue(in task.Input) { g.host.Queue(in, true) }

// socketsPerShare is the unit in which sockets are spread over the pollers. A few connections thus
// share the first one, which needs no wakeup to reach the completion queue.
const socketsPerShare = 16

// leastLoaded returns the poller for a new socket.
func (g *Group) leastLoaded() *poller {
	best := g.pollers[0]
	for _, p := range g.pollers[1:] {
		if p.socketCount.Load()/socketsPerShare < best.socketCount.Load()/socketsPerShare {
			best = p
		}
	}
	return best
}

// The states of a poller and of a socket's reader.
const (
	running  int32 = iota
	notified       // running, and must check for work again before it waits
	waiting
)

// poller is one goroutine with an epoll instance.
type poller struct {
	host        *host.Host
	epoll       int
	wakeFD      int // an eventfd. It is edge-triggered, so it is never read.
	state       atomic.Int32
	isStopping  atomic.Bool
	source      atomic.Pointer[func()] // see Group.Watch
	socketCount atomic.Int32

	mu      sync.Mutex
	sockets map[int32]*Socket // by descriptor
}

func newPoller(h *host.Host) (p *poller, err error) {
	p = &poller{host: h, sockets: make(map[int32]*Socket)}
	if p.epoll, err = unix.EpollCreate1(unix.EPOLL_CLOEXEC); err != nil {
		return nil, fmt.Errorf("epoll_create1: %w", err)
	}
	if p.wakeFD, err = unix.Eventfd(0, unix.EFD_CLOEXEC|unix.EFD_NONBLOCK); err != nil {
		_ = unix.Close(p.epoll)
		return nil, fmt.Errorf("eventfd: %w", err)
	}
	if err = p.add(p.wakeFD, unix.EPOLLIN|unix.EPOLLET); err != nil {
		p.close()
		return nil, err
	}
	return p, nil
}

func (p *poller) close() {
	_ = unix.Close(p.wakeFD)
	_ = unix.Close(p.epoll)
}

func (p *poller) add(descriptor int, events uint32) error {
	event := unix.EpollEvent{Events: events, Fd: int32(descriptor)}
	if err := unix.EpollCtl(p.epoll, unix.EPOLL_CTL_ADD, descriptor, &event); err != nil {
		return fmt.Errorf("epoll_ctl: %w", err)
	}
	return nil
}

// wake makes the poller call its source again before it next waits.
func (p *poller) wake() {
	if p.state.Swap(notified) == waiting {
		var one [8]byte
		binary.NativeEndian.PutUint64(one[:], 1)
		_, _ = unix.Write(p.wakeFD, one[:]) // fails only after 2^64 wakeups
	}
}

// maxEvents bounds the sockets that are read before a step.
const maxEvents = 128

// yieldInterval is how often a busy poller passes through Go's scheduler. After 10 ms without that,
// the runtime's monitor would preempt it, and then check every 20 µs for a millisecond.
const yieldInterval = 8 * time.Millisecond

func (p *poller) run() {
	events, pollSource := make([]unix.EpollEvent, maxEvents), p.pollSource
	for yielded := time.Now(); ; {
		p.pollSource()
		if p.isStopping.Load() {
			return
		}
		p.host.Drive(pollSource)
		ready := p.wait(events)
		if time.Since(yielded) > yieldInterval {
			runtime.Gosched()
			yielded = time.Now()
		}
		for _, e := range ready {
			p.mu.Lock()
			s := p.sockets[e.Fd]
			p.mu.Unlock()
			if s != nil { // if the descriptor was reused meanwhile, its new socket only makes an empty read
				s.onEvent(e.Events)
			}
		}
	}
}

func (p *poller) pollSource() {
	p.state.Store(running)
	if poll := p.source.Load(); poll != nil {
		(*poll)()
	}
}

// wait returns the next events. It blocks only if the poller was not woken since it last called its
// source.
func (p *poller) wait(events []unix.EpollEvent) []unix.EpollEvent {
	timeout := 0
	if p.state.CompareAndSwap(running, waiting) && !p.isStopping.Load() {
		timeout = -1
	}
	n, err := unix.EpollWait(p.epoll, events, timeout)
	p.state.Store(notified)
	switch err {
	case nil:
		return events[:n]
	case unix.EINTR: // also how io_uring runs a completion on the thread that submitted it
		return nil
	}
	panic(fmt.Errorf("epoll_wait: %w", err))
}
