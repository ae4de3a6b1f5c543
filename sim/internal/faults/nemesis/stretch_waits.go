package nemesis

import (
	"net"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/faults/machine"
)

// This file finds the waits that Stretch may hold. A hold delays only what can be slow, and records
// the same cause as any other fault that delays it:
//
//   - A disk operation, a job on a worker, a request to the object store, a dial or a request to another
//     node completes late, whether a task or a callback waits for it.
//   - A sleep lasts longer, as if its backoff were larger.
//   - A task that waits for another part of the broker wakes in the step that completes the wait, as
//     always. The next of the above operations that this step starts is late instead, since that is
//     usually the one on which the wait depends.
//   - A yield lasts for one step, as always. Only a change that takes a single input is aimed at it.

// How many of the broker's frames identify a site. A deferred call can lead to a job or a request, and
// its line depends on the build, so those sites end before they reach one.
const (
	allFrames  = maxDepth
	workFrames = 3
	peerFrames = 6
)

// stepWaits is what Stretch knows about the current step of a broker.
type stepWaits struct {
	hasNewOperation bool     // one has started since the last wait, so the next wait is for that one
	chosen          *Stretch // it has accepted the wait below, and needs an operation to delay; may be nil
	wait            wait
}

// processWaits observes the waits of one process.
type processWaits struct {
	nemesis *Nemesis
	broker  *machine.Broker
	loop    *task.Loop
}

// interceptWaits subjects a process that is about to start to Stretch.
func (n *Nemesis) interceptWaits(b *machine.Broker, e *env.Env) {
	p := processWaits{n, b, e.Loop}
	e.Loop.ObserveWaits(p)
	e.Work, e.Network = slowWork{e.Work, p}, slowNetwork{e.Network, p}
	if e.Store != nil {
		e.Store = slowStore{e.Store, p}
	}
}

// OnWait implements task.WaitObserver.
func (p processWaits) OnWait() {
	n, step := p.nemesis, &p.nemesis.states[p.broker].waits
	if n.observesWaits(p.broker) && !step.hasNewOperation && step.chosen == nil {
		step.wait = wait{broker: p.broker, site: n.stretch.sites.Visit(allFrames)}
		step.chosen = n.stretchFor(step.wait)
	}
	step.hasNewOperation = false
}

// OnSleep implements task.WaitObserver.
func (p processWaits) OnSleep(until task.Instant) task.Instant {
	n, now := p.nemesis, p.loop.Now()
	if !n.observesWaits(p.broker) || until == task.Never {
		return until
	}
	// The clock of the process may differ from that of the run.
	w := wait{broker: p.broker, site: n.stretch.sites.Visit(allFrames), endsAt: n.Now().Add(until.Sub(now)), isYield: until <= now}
	f := n.stretchFor(w)
	if f == nil {
		return until
	}
	delay := f.hold(n, w)
	if delay == 0 {
		return until
	}
	p.broker.RecordCause(excuse.Paused, n.Now().Add(delay))
	return max(until, now.Add(delay))
}

// delayOf returns the delay of the operation that the broker is starting, and records its cause.
func (n *Nemesis) delayOf(b *machine.Broker, frames int, subject []byte, cause excuse.Cause, at excuse.Place) time.Duration {
	if !n.observesWaits(b) {
		return 0
	}
	step := &n.states[b].waits
	w, f := wait{broker: b, site: n.stretch.sites.Visit(frames), subject: subject}, step.chosen
	if f != nil && slices.Contains(n.stretch.waiting, f) {
		w.site = step.wait.site
	} else {
		f = n.stretchFor(w)
	}
	*step = stepWaits{hasNewOperation: true}
	if f == nil {
		return 0
	}
	delay := f.hold(n, w)
	if delay > 0 {
		n.Causes.Record(cause, at, n.Now().Add(delay))
	}
	return delay
}

// startLate starts an operation after the delay.
func startLate[T any](loop *task.Loop, delay time.Duration, start func() *task.Pending[T]) *task.Pending[T] {
	if delay == 0 {
		return start()
	}
	late := task.NewPending[T](loop)
	loop.At(loop.Now().Add(delay), func() { start().Then(late.Complete) })
	return late
}

type slowWork struct {
	env.Workers
	processWaits
}

// Do implements env.Workers.
func (w slowWork) Do(f func(place int)) *task.Pending[task.Done] {
	delay := w.nemesis.delayOf(w.broker, workFrames, nil, excuse.Paused, w.broker.Place())
	return startLate(w.loop, delay, func() *task.Pending[task.Done] { return w.Workers.Do(f) })
}

type slowStore struct {
	store env.Store
	processWaits
}

// respondLate may delay the response to a request for the named object.
func respondLate[T any](s slowStore, name string, response *task.Pending[T]) *task.Pending[T] {
	delay := s.nemesis.delayOf(s.broker, allFrames, []byte(name), excuse.SlowStore, s.broker.Place())
	if delay == 0 {
		return response
	}
	sentAt := s.nemesis.Now()
	return startLate(s.loop, delay, func() *task.Pending[T] {
		// If another fault has hit the request, the broker begins to back off only now.
		if s.nemesis.Causes.Until(excuse.StoreError, s.broker.Place()) >= sentAt {
			s.broker.RecordCause(excuse.StoreError, s.nemesis.Now())
		}
		return response
	})
}

// Put implements env.Store.
func (s slowStore) Put(name string, p []byte) *task.Pending[task.Done] {
	return respondLate(s, name, s.store.Put(name, p))
}

// Get implements env.Store.
func (s slowStore) Get(name string, offset int64, p []byte, mode env.GetMode) *task.Pending[int] {
	return respondLate(s, name, s.store.Get(name, offset, p, mode))
}

// List implements env.Store.
func (s slowStore) List(prefix, after string, limit int) *task.Pending[env.Listing] {
	return respondLate(s, prefix, s.store.List(prefix, after, limit))
}

// Delete implements env.Store.
func (s slowStore) Delete(name string) *task.Pending[task.Done] {
	return respondLate(s, name, s.store.Delete(name))
}

type slowNetwork struct {
	env.Network
	processWaits
}

// Dial implements env.Network.
func (s slowNetwork) Dial(address string, options env.ConnOptions, handler env.ConnHandler) *task.Pending[env.Conn] {
	n := s.nemesis
	at := slices.IndexFunc(n.Brokers, func(b *machine.Broker) bool { return hostOf(b.Address) == hostOf(address) })
	if at < 0 { // no cause could name the link
		return s.Network.Dial(address, options, handler)
	}
	from, to := s.broker.ID, n.Brokers[at].ID
	c := &slowConn{ConnHandler: handler, process: s.processWaits, link: excuse.Place{Broker: max(from, to), Peer: min(from, to)}}
	dialed := task.NewPending[env.Conn](s.loop)
	delay := n.delayOf(s.broker, peerFrames, nil, excuse.LateMessage, c.link)
	startLate(s.loop, delay, func() *task.Pending[env.Conn] { return s.Network.Dial(address, options, c) }).Then(func(conn env.Conn, err error) {
		if c.Conn = conn; err != nil {
			dialed.Complete(nil, err)
		} else {
			dialed.Complete(c, nil)
		}
	})
	return dialed
}

func hostOf(address string) string {
	host, _, _ := net.SplitHostPort(address)
	return host
}

// slowConn is a connection to another node, and its handler. It holds all responses, to keep their order.
type slowConn struct {
	env.Conn
	env.ConnHandler
	process processWaits
	link    excuse.Place
	release task.Timer // set during a hold
	held    []*env.Frame
}

// Send implements env.Conn.
func (c *slowConn) Send(parts [][]byte, sent func()) {
	if p := c.process; !c.release.IsSet() {
		if delay := p.nemesis.delayOf(p.broker, peerFrames, parts[0], excuse.LateMessage, c.link); delay > 0 {
			p.loop.Arm(&c.release, p.loop.Now().Add(delay), c.deliver)
		}
	}
	c.Conn.Send(parts, sent)
}

// OnFrame implements env.ConnHandler.
func (c *slowConn) OnFrame(f *env.Frame) {
	if c.release.IsSet() {
		c.held = append(c.held, f)
		return
	}
	c.ConnHandler.OnFrame(f)
}

// deliver passes the held responses on. The handler may close the connection after any of them.
func (c *slowConn) deliver() {
	for len(c.held) > 0 {
		f := c.held[0]
		c.held = c.held[1:]
		c.ConnHandler.OnFrame(f)
	}
}

// Close implements env.Conn.
func (c *slowConn) Close() {
	c.drop()
	c.Conn.Close()
}

// OnClose implements env.ConnHandler. A response that is still on its way is lost with the connection.
func (c *slowConn) OnClose(err error) {
	c.drop()
	c.ConnHandler.OnClose(err)
}

func (c *slowConn) drop() {
	c.release.Stop()
	for _, f := range c.held {
		f.Release()
	}
	c.held = nil
}
