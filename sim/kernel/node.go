package kernel

import (
	"runtime/debug"
	"time"

	"barnabas/core/task"
)

// Kind is the type of a delivery to a node.
type Kind uint8

// String returns the kind's name.
func (k Kind) String() string {
	return [...]string{"timer", "disk", "bytes", "connection", "control", "work", "store"}[k]
}

// The kinds of deliveries.
const (
	KindTimer Kind = iota
	KindDisk
	KindBytes
	KindConnection
	KindControl
	KindWork
	KindStore
)

// delivery is a pending input, with the values that go into the digest.
type delivery struct {
	kind       Kind
	completion bool
	payload    uint64
	input      task.Input
}

// Call is an input that calls a function.
type Call func()

// Happen calls the function.
func (c Call) Happen() { c() }

// Node hosts one process at a time: a broker or a client. The node outlives its processes.
type Node struct {
	ID     int
	Key    uint64 // keys its random choices; set it to keep them stable when IDs change
	Kernel *Kernel
	// The CPU time of a step is CostBase, plus CostInput for each input.
	CostBase, CostInput time.Duration
	// ListMax bounds the number of inputs per step. Each step takes a random number up to it.
	ListMax int
	// EndOfStep, if set, is called directly after every step. It releases the step's effects, such
	// as sent bytes.
	EndOfStep func()
	// Crashed is called with the value and stack of a panic in a step, after the process has been
	// killed. If it is nil, the panic propagates.
	Crashed func(cause any, stack string)
	// Delivered counts the inputs and timer wakeups delivered to all processes of the node.
	Delivered uint64

	loop        *task.Loop
	incarnation int // deliveries to an earlier incarnation are dropped
	pending     []delivery
	completions []task.Input // inputs of the current step; reused
	arrivals    []task.Input
	busyUntil   task.Instant
	nextStepAt  task.Instant // when the next step is scheduled, or Never
	// wakeups are the times of the node's wakeup events in the queue, the earliest last. The
	// earliest is no later than nextStepAt.
	wakeups []task.Instant
	paused  bool
	clock   monotonicClock
}

// Add creates a node without a process.
func (k *Kernel) Add() *Node {
	n := &Node{
		ID: len(k.nodes), Key: uint64(len(k.nodes)), Kernel: k, ListMax: 16, nextStepAt: task.Never,
		CostBase: 2 * time.Microsecond, CostInput: 3 * time.Microsecond,
	}
	k.nodes = append(k.nodes, n)
	return n
}

// Start starts a process on the node and returns its loop. No process may be running.
func (n *Node) Start() *task.Loop {
	n.incarnation++
	n.pending, n.completions, n.arrivals = nil, nil, nil // old elements refer to the dead process
	n.wakeups = n.wakeups[:0]
	n.busyUntil, n.nextStepAt, n.paused = n.Kernel.now, task.Never, false
	n.clock = monotonicClock{}
	var picks uint64
	var pickedAt task.Instant
	n.loop = task.NewLoop(n.Kernel.now, func(count int) int {
		if n.Kernel.now != pickedAt {
			pickedAt, picks = n.Kernel.now, 0
		}
		picks++
		return int(n.Kernel.Random.Below(uint64(count), streamTaskChoice, n.Key, uint64(pickedAt), picks))
	})
	n.Poke()
	return n.loop
}

// Incarnation identifies the node's current process. It changes on every start and kill.
func (n *Node) Incarnation() int { return n.incarnation }

// Loop returns the loop of the current process, or nil.
func (n *Node) Loop() *task.Loop { return n.loop }

// Alive reports whether the node has a process.
func (n *Node) Alive() bool { return n.loop != nil }

// Kill ends the node's process. Its pending operations never complete, and whatever it does while
// unwinding has no effect. The disk and the network must be notified first, so that they ignore it
// (rule T3).
func (n *Node) Kill() {
	loop := n.loop
	n.loop = nil
	n.incarnation++
	n.pending = n.pending[:0]
	n.nextStepAt = task.Never
	if loop != nil {
		loop.Kill()
	}
}

// Pause suspends the node's steps. Inputs and timers accumulate meanwhile.
func (n *Node) Pause() { n.paused = true }

// Resume ends a pause.
func (n *Node) Resume() {
	n.paused = false
	n.scheduleAt(n.Kernel.now)
}

// Deliver schedules an input for the current process. payload is the input's hash for the digest.
func (n *Node) Deliver(when task.Instant, kind Kind, completion bool, payload uint64, in task.Input) {
	k := n.Kernel
	k.scheduled++
	k.queue.push(event{
		when: max(when, k.now), tieBreak: k.Random.Uint64(streamTieBreak, n.Key, uint64(max(when, k.now)), payload), seq: k.scheduled,
		node: n, incarnation: n.incarnation, input: delivery{kind, completion, payload, in},
	})
}

// Poke schedules a step without an input as soon as possible.
func (n *Node) Poke() { n.scheduleAt(n.Kernel.now) }

// handleEvent handles a queue event of the node: an arriving input, or a wakeup.
func (n *Node) handleEvent(e event) {
	if e.incarnation != n.incarnation || n.loop == nil {
		return
	}
	k := n.Kernel
	if e.input.input != nil {
		n.pending = append(n.pending, e.input)
		if n.busyUntil <= k.now && !n.paused && !k.queue.hasDue(k.now) {
			n.nextStepAt = task.Never
			n.step() // no other event can come first
			return
		}
		n.scheduleAt(k.now)
		return
	}
	n.wakeups = n.wakeups[:len(n.wakeups)-1]
	if e.when == n.nextStepAt {
		n.nextStepAt = task.Never
		n.step()
		return
	}
	n.queueWakeup()
}

// scheduleAt ensures that the node steps no later than when, or as soon after that as it is not
// busy.
func (n *Node) scheduleAt(when task.Instant) {
	when = max(when, n.busyUntil, n.Kernel.now)
	if n.loop == nil || n.paused || when >= n.nextStepAt {
		return
	}
	n.nextStepAt = when
	n.queueWakeup()
}

// queueWakeup ensures that a wakeup is queued no later than the next step. An early wakeup just
// queues the next one, so a deadline that is postponed in every step costs nothing.
func (n *Node) queueWakeup() {
	when := n.nextStepAt
	if last := len(n.wakeups) - 1; when == task.Never || last >= 0 && n.wakeups[last] <= when {
		return
	}
	n.wakeups = append(n.wakeups, when)
	k := n.Kernel
	k.scheduled++
	k.queue.push(event{when: when, tieBreak: k.Random.Uint64(streamTieBreak, n.Key, uint64(when)), seq: k.scheduled, node: n, incarnation: n.incarnation})
}

// step delivers a random-length prefix of the pending inputs to the process.
func (n *Node) step() {
	if n.paused {
		return
	}
	k := n.Kernel
	take := len(n.pending)
	if take > 1 {
		limit := 1 + int(k.Random.Below(uint64(n.ListMax), streamInputCount, n.Key, uint64(k.now)))
		take = min(take, limit)
	}
	completions, arrivals := n.completions[:0], n.arrivals[:0]
	for _, d := range n.pending[:take] {
		k.recordDelivery(n.ID, d.kind, d.payload, d.input)
		if d.completion {
			completions = append(completions, d.input)
		} else {
			arrivals = append(arrivals, d.input)
		}
	}
	left := copy(n.pending, n.pending[take:])
	clear(n.pending[left:])
	n.pending = n.pending[:left]
	n.completions, n.arrivals = completions, arrivals
	if take > 1 && k.OnList != nil {
		k.OnList(n)
	}
	if take == 0 {
		k.recordDelivery(n.ID, KindTimer, 0, nil)
	}
	n.busyUntil = k.now.Add(n.CostBase + time.Duration(take)*n.CostInput)
	n.stepLoop(completions, arrivals)
	if n.loop == nil {
		return
	}
	if n.EndOfStep != nil {
		n.EndOfStep()
	}
	if k.AfterStep != nil {
		k.AfterStep(n)
	}
	if n.loop == nil {
		return
	}
	if len(n.pending) > 0 {
		n.scheduleAt(k.now)
	} else if deadline := n.loop.NextDeadline(); deadline != task.Never {
		n.scheduleAt(n.clock.timeOf(deadline))
	}
}

func (n *Node) stepLoop(completions, arrivals []task.Input) {
	if n.Crashed != nil {
		defer func() {
			if cause := recover(); cause != nil {
				stack := string(debug.Stack())
				n.Kill()
				n.Crashed(cause, stack)
			}
		}()
	}
	n.loop.Step(n.clock.read(n.Kernel.now), completions, arrivals)
}

// recordDelivery counts a delivery and adds it to the digest.
func (k *Kernel) recordDelivery(node int, kind Kind, payload uint64, in task.Input) {
	k.Delivered++
	k.nodes[node].Delivered++
	if k.Perturb != nil {
		payload ^= k.Perturb()
	}
	k.digest.Add(uint64(k.now))
	k.digest.Add(uint64(node)<<8 | uint64(kind))
	k.digest.Add(payload)
	if k.Trace != nil {
		k.Trace(Event{k.now, payload, int32(node), kind}, in)
	}
}
