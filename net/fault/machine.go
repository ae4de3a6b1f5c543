package fault

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// ErrKilled is why a broker ends that is killed on command.
var ErrKilled = errors.New("killed on command")

// waitTimeout is how long is waited for a broker to stand still, to end, or to be ready.
const waitTimeout = 30 * time.Second

// Machine is what one broker of the real world runs on, as far as that fails on command: its process, its disk and its network. It outlives the
// process. Its methods may be called from any goroutine.
type Machine struct {
	disk atomic.Pointer[diskFault] // nil: it is well

	mu                 sync.Mutex
	process            *Process      // nil: none runs
	isolation          *BrokerFault  // why it is off from everybody; nil: it is connected
	generation         int           // of what happens: a time that is over ends nothing later
	restartRequested   chan struct{} // closed: after the last process another one is to begin; nil: there was none
	isRestartRequested bool          // it is closed
	address            string        // where clients reach the broker; "": it has never been ready, or has no such place
}

// Process is one run of the broker.
type Process struct {
	machine       *Machine
	kill          func(reason error)
	post          func(f func())     // has f called on the broker's loop
	network       *network           // nil: it has none yet
	pauseRequests chan *pauseRequest // the next one, on its way to the loop
	paused        *pauseRequest      // nil: the broker turns
	ready         chan struct{}      // closed: it takes records
	ended         chan struct{}      // closed: it does nothing more
}

// pauseRequest is one pause.
type pauseRequest struct {
	paused  chan struct{} // closed when the broker stands still
	resumed chan struct{} // closed to let it go on
}

// Begin says that a process of the broker begins. kill ends it after the present step, and post has a function called on its loop.
func (m *Machine) Begin(kill func(reason error), post func(f func())) *Process {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.process = &Process{
		machine: m, kill: kill, post: post, pauseRequests: make(chan *pauseRequest, 1), ready: make(chan struct{}), ended: make(chan struct{}),
	}
	return m.process
}

// Ready says that the broker takes records, and where.
func (p *Process) Ready(address string) {
	p.machine.mu.Lock()
	defer p.machine.mu.Unlock()
	p.machine.address = address
	close(p.ready)
}

// End says that the process has ended.
func (p *Process) End() {
	p.machine.mu.Lock()
	defer p.machine.mu.Unlock()
	p.machine.process, p.machine.restartRequested, p.machine.isRestartRequested = nil, make(chan struct{}), false
	close(p.ended)
}

// Halt stands still while there is a pause. It is called on the broker's loop after each step.
func (p *Process) Halt() {
	select {
	case h := <-p.pauseRequests:
		close(h.paused)
		<-h.resumed
	default:
	}
}

// Pause returns when the broker stands still.
func (m *Machine) Pause() error {
	m.mu.Lock()
	p := m.process
	if p == nil || p.paused != nil {
		m.mu.Unlock()
		return errIf(p == nil, errDown)
	}
	h := &pauseRequest{paused: make(chan struct{}), resumed: make(chan struct{})}
	p.paused = h
	p.pauseRequests <- h
	m.mu.Unlock()
	p.post(func() {}) // a loop that sleeps looks for pauses only when it turns
	return p.await(h.paused, "does not stand still")
}

// Resume lets a paused broker go on. It does nothing to one that is not paused.
func (m *Machine) Resume() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if p := m.process; p != nil && p.paused != nil {
		close(p.paused.resumed)
		p.paused = nil
	}
}

// Kill ends the process, as kill -9 would, and returns when it is gone.
func (m *Machine) Kill() error {
	m.mu.Lock()
	p := m.process
	m.mu.Unlock()
	if p == nil {
		return errDown
	}
	p.kill(ErrKilled)
	m.Resume() // the loop takes nothing more, so what came during the pause is lost
	select {
	case <-p.ended:
		return nil
	case <-time.After(waitTimeout):
		return fmt.Errorf("it has not ended after %v", waitTimeout)
	}
}

var errDown = errors.New("it does not run")

func errIf(is bool, err error) error {
	if is {
		return err
	}
	return nil
}

// await waits for something of the process.
func (p *Process) await(done <-chan struct{}, what string) error {
	select {
	case <-done:
		return nil
	case <-p.ended:
		return errors.New("it has ended")
	case <-time.After(waitTimeout):
		return fmt.Errorf("it %s after %v", what, waitTimeout)
	}
}

// EndedOnCommand says whether a process ended with this error because of what was commanded: it may come back, and all others go on.
func (m *Machine) EndedOnCommand(err error) bool {
	t := m.disk.Load()
	return errors.Is(err, ErrKilled) || err != nil && t != nil && t.fails
}

// AwaitBack returns when the broker is wanted back (true), or stop is closed.
func (m *Machine) AwaitBack(stop <-chan struct{}) bool {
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

// setIsolation cuts the broker off, or connects it again (nil).
func (m *Machine) setIsolation(cut *BrokerFault) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.isolation = cut
	if p := m.process; p != nil && p.network != nil {
		p.post(func() { p.network.setIsolation(cut) })
	}
}

// Heal ends all that goes wrong with a process that runs.
func (m *Machine) Heal() {
	m.disk.Store(nil)
	m.setIsolation(nil)
	m.Resume()
}

// Back ends all that goes wrong, and returns when the broker takes records again.
func (m *Machine) Back() error {
	m.Heal()
	m.mu.Lock()
	if m.process == nil && m.restartRequested != nil && !m.isRestartRequested {
		close(m.restartRequested)
		m.isRestartRequested = true
	}
	m.mu.Unlock()
	for deadline := time.Now().Add(waitTimeout); time.Now().Before(deadline); time.Sleep(time.Millisecond) {
		m.mu.Lock()
		p := m.process
		m.mu.Unlock()
		if p != nil {
			return p.await(p.ready, "is not ready")
		}
	}
	return fmt.Errorf("it does not start within %v", waitTimeout)
}

// inject does what is to happen to this broker, and ends it when its time is over.
func (m *Machine) inject(d *BrokerFault) (err error) {
	m.mu.Lock()
	m.generation++
	turn := m.generation
	m.mu.Unlock()
	switch d.Verb {
	case Kill:
		if err = m.Kill(); err == nil {
			d.Took()
		}
	case Pause:
		if err = m.Pause(); err == nil {
			d.Took()
		}
	case Cut:
		m.setIsolation(d)
	case SlowDisk:
		m.disk.Store(&diskFault{cause: d, delay: d.Delay})
	case FullDisk:
		m.disk.Store(&diskFault{cause: d, full: true})
	case FailingDisk:
		m.disk.Store(&diskFault{cause: d, fails: true})
	case Back:
		d.Took()
		return m.Back()
	}
	if err == nil && d.For > 0 {
		time.AfterFunc(d.For, func() {
			m.mu.Lock()
			isLast := m.generation == turn
			m.mu.Unlock()
			if isLast {
				_ = m.Back() // the broker itself says why it does not start
			}
		})
	}
	return err
}
