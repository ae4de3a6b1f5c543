package fault

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// ErrKilled is the exit reason of a broker that an injected fault has killed.
var ErrKilled = errors.New("killed by an injected fault")

// ErrStopped is the exit reason of a broker that an injected fault has shut down gracefully.
var ErrStopped = errors.New("stopped by an injected fault")

// ErrNotRunning is returned for a fault that requires a running broker.
var ErrNotRunning = errors.New("the broker is not running")

// waitTimeout bounds the wait for a broker to pause, exit or become ready.
const waitTimeout = 30 * time.Second

// Machine injects faults into the process, disk and network of one real broker. It outlives the
// process, and is safe for concurrent use.
type Machine struct {
	disk atomic.Pointer[diskFault] // nil if the disk is healthy

	mu                 sync.Mutex
	process            *Process      // nil while the broker is down
	isolation          *BrokerFault  // the fault that isolates the broker, or nil
	generation         int           // counts faults, so that an expiring one does not heal a later one
	restartRequested   chan struct{} // closed to request a new process; nil before the first one
	isRestartRequested bool          // restartRequested is closed
	address            string        // for clients; "" if the broker was never ready or has no client listener
}

// Process is one incarnation of the broker.
type Process struct {
	machine       *Machine
	kill          func(reason error)
	post          func(f func())     // runs f on the broker's loop
	network       *network           // nil until Network is called
	pauseRequests chan *pauseRequest // passes a pause to the loop
	paused        *pauseRequest      // nil unless paused
	stopRequested chan struct{}      // closed to request a graceful shutdown
	requestStop   func()             // closes stopRequested once
	ready         chan struct{}      // closed when the broker is ready
	ended         chan struct{}      // closed when it has exited
}

// pauseRequest coordinates one pause with the loop.
type pauseRequest struct {
	paused  chan struct{} // closed when the loop has stopped
	resumed chan struct{} // closed to resume it
}

// Begin registers a new process of the broker. kill must end it after the current step, and post
// must run a function on its loop.
func (m *Machine) Begin(kill func(reason error), post func(f func())) *Process {
	m.mu.Lock()
	defer m.mu.Unlock()
	stop := make(chan struct{})
	m.process = &Process{
		stopRequested: stop, requestStop: sync.OnceFunc(func() { close(stop) }),
		machine: m, kill: kill, post: post, pauseRequests: make(chan *pauseRequest, 1), ready: make(chan struct{}), ended: make(chan struct{}),
	}
	return m.process
}

// Ready records that the broker accepts requests at the address.
func (p *Process) Ready(address string) {
	p.machine.mu.Lock()
	defer p.machine.mu.Unlock()
	p.machine.address = address
	close(p.ready)
}

// StopRequested returns a channel that is closed when a fault asks for a graceful shutdown. The
// process must then exit with ErrStopped.
func (p *Process) StopRequested() <-chan struct{} { return p.stopRequested }

// End records that the process has exited.
func (p *Process) End() {
	p.machine.mu.Lock()
	defer p.machine.mu.Unlock()
	p.machine.process, p.machine.restartRequested, p.machine.isRestartRequested = nil, make(chan struct{}), false
	close(p.ended)
}

// Halt blocks while the broker is paused. Call it on the broker's loop between steps.
func (p *Process) Halt() {
	select {
	case h := <-p.pauseRequests:
		close(h.paused)
		<-h.resumed
	default:
	}
}

// Pause suspends the broker, and returns once its loop has stopped.
func (m *Machine) Pause() error {
	m.mu.Lock()
	p := m.process
	if p == nil || p.paused != nil {
		m.mu.Unlock()
		return errIf(p == nil, ErrNotRunning)
	}
	h := &pauseRequest{paused: make(chan struct{}), resumed: make(chan struct{})}
	p.paused = h
	p.pauseRequests <- h
	m.mu.Unlock()
	p.post(func() {}) // wakes an idle loop, so that it sees the pause
	return p.await(h.paused, "has not paused")
}

// Resume resumes a paused broker. It does nothing otherwise.
func (m *Machine) Resume() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if p := m.process; p != nil && p.paused != nil {
		close(p.paused.resumed)
		p.paused = nil
	}
}

// Kill ends the process like kill -9, and returns once it has exited.
func (m *Machine) Kill() error {
	return m.end(func(p *Process) {
		p.kill(ErrKilled)
		m.Resume() // the loop takes no more input, so requests sent during the pause are lost
	})
}

// end calls begin to make the process exit, and waits until it has.
func (m *Machine) end(begin func(*Process)) error {
	m.mu.Lock()
	p := m.process
	m.mu.Unlock()
	if p == nil {
		return ErrNotRunning
	}
	begin(p)
	select {
	case <-p.ended:
		return nil
	case <-time.After(waitTimeout):
		return fmt.Errorf("the broker has not exited after %v", waitTimeout)
	}
}

func errIf(is bool, err error) error {
	if is {
		return err
	}
	return nil
}

// await waits for done, and fails if the process exits or the timeout expires.
func (p *Process) await(done <-chan struct{}, what string) error {
	select {
	case <-done:
		return nil
	case <-p.ended:
		return errors.New("the broker has exited")
	case <-time.After(waitTimeout):
		return fmt.Errorf("the broker %s after %v", what, waitTimeout)
	}
}

// EndedByFault reports whether an injected fault caused a process to exit with this error. If so,
// the broker may be restarted and the others keep running.
func (m *Machine) EndedByFault(err error) bool {
	t := m.disk.Load()
	return errors.Is(err, ErrKilled) || errors.Is(err, ErrStopped) || err != nil && t != nil && t.fails
}

// AwaitRestart blocks until a restart is requested (true) or stop is closed (false).
func (m *Machine) AwaitRestart(stop <-chan struct{}) bool {
	m.mu.Lock()
	wanted := m.restartRequested
	m.mu.Unlock()
	select {
	case <-wanted:
		return true
	case <-stop:
		return false
	}
}

// setIsolation isolates the broker, or reconnects it if the argument is nil.
func (m *Machine) setIsolation(cut *BrokerFault) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.isolation = cut
	if p := m.process; p != nil && p.network != nil {
		p.post(func() { p.network.setIsolation(cut) })
	}
}

func (m *Machine) active() (faults []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.process == nil {
		faults = append(faults, "down")
	} else if m.process.paused != nil {
		faults = append(faults, "paused")
	}
	if m.isolation != nil {
		faults = append(faults, "isolated")
	}
	switch d := m.disk.Load(); {
	case d == nil:
	case d.full:
		faults = append(faults, "disk full")
	case d.fails:
		faults = append(faults, "disk failing")
	default:
		faults = append(faults, "disk slow")
	}
	return faults
}

// Heal clears the disk, network and pause faults. It does not start the broker.
func (m *Machine) Heal() {
	m.disk.Store(nil)
	m.setIsolation(nil)
	m.Resume()
}

// Recover heals all faults, restarts the broker if it is down, and returns when it is ready.
func (m *Machine) Recover() error {
	m.Heal()
	for deadline := time.Now().Add(waitTimeout); time.Now().Before(deadline); time.Sleep(time.Millisecond) {
		m.mu.Lock()
		p := m.process
		// The broker may exit at any time, so the request is made under the same lock.
		if p == nil && m.restartRequested != nil && !m.isRestartRequested {
			close(m.restartRequested)
			m.isRestartRequested = true
		}
		m.mu.Unlock()
		if p != nil {
			return p.await(p.ready, "is not ready")
		}
	}
	return fmt.Errorf("the broker did not start within %v", waitTimeout)
}

// inject applies the fault to this broker, and schedules healing if it has a duration.
func (m *Machine) inject(d *BrokerFault) (err error) {
	m.mu.Lock()
	m.generation++
	turn := m.generation
	m.mu.Unlock()
	switch d.Action {
	case Kill:
		if err = m.Kill(); err == nil {
			d.MarkApplied()
		}
	case Stop:
		if err = m.end(func(p *Process) { p.requestStop() }); err == nil {
			d.MarkApplied()
		}
	case Pause:
		if err = m.Pause(); err == nil {
			d.MarkApplied()
		}
	case Isolate:
		m.setIsolation(d)
	case SlowDisk:
		m.disk.Store(&diskFault{cause: d, delay: d.Delay})
	case FullDisk:
		m.disk.Store(&diskFault{cause: d, full: true})
	case FailingDisk:
		m.disk.Store(&diskFault{cause: d, fails: true})
	case Heal:
		d.MarkApplied()
		return m.Recover()
	}
	if err == nil && d.For > 0 {
		time.AfterFunc(d.For, func() {
			m.mu.Lock()
			isLast := m.generation == turn
			m.mu.Unlock()
			if isLast {
				_ = m.Recover() // the broker logs its own startup error
			}
		})
	}
	return err
}
