// Package kernel is the discrete-event scheduler of the simulator: one thread, one seed, virtual
// time.
//
// Events are queued by virtual nanosecond. Ties are broken by a keyed hash, so that no order
// depends on insertion order by accident. A Node is a broker or a client. It has an event loop that
// is stepped with a batch of inputs (rule T1), and a CPU model that keeps it busy for the cost of
// each step. Inputs that arrive while a node is busy or paused are queued, and delivered in batches
// of random size.
//
// Every delivery is hashed into the digest: time, node, kind and payload. Two runs of one seed must
// have the same digest. A mismatch means nondeterminism, the worst bug a simulator can have.
//
// The kernel knows nothing of disks, networks or faults. Other packages implement those by
// scheduling events.
package kernel

import (
	"barnabas/core/env"
	"barnabas/core/task"
)

// The random streams of the kernel, and the first stream of other parts of the simulator.
const (
	streamTieBreak env.Stream = env.StreamSimulator + iota
	streamInputCount
	streamTaskChoice
	streamCost
	streamWork
	StreamDisk      = env.StreamSimulator + 10
	StreamNetwork   = env.StreamSimulator + 20
	StreamFault     = env.StreamSimulator + 30
	StreamWorkload  = env.StreamSimulator + 40
	StreamSwarm     = env.StreamSimulator + 50
	StreamProbe     = env.StreamSimulator + 60
	StreamSecret    = env.StreamSimulator + 70
	StreamDiskFault = env.StreamSimulator + 80
)

// Kernel is the clock, event queue and nodes of one simulation.
type Kernel struct {
	Random         env.Random
	now            task.Instant
	queue          eventHeap
	scheduled      uint64 // events scheduled so far; the final tie-breaker
	scheduledCalls uint64 // calls of At, including skipped ones
	digest         Digest
	nodes          []*Node
	halted         bool

	// Events counts the events taken from the queue. If EventsMax is set, the kernel halts when
	// Events reaches it, because a busy loop would otherwise never end. See Exhausted.
	Events, EventsMax uint64

	// Delivered counts the inputs and timer wakeups delivered to nodes.
	Delivered uint64
	// AfterStep, if set, is called after every step of a node. Per-step invariant checks use it.
	AfterStep func(n *Node)
	// Trace, if set, is called before every delivery. in is nil for a timer.
	Trace func(e Event, in task.Input)
	// OnList, if set, is called when a step gets more than one input.
	OnList func(n *Node)
	// Perturb, if set, is mixed into every payload. It injects nondeterminism, to test the
	// determinism check.
	Perturb func() uint64
}

// New returns a kernel without nodes, at instant zero.
func New(random env.Random) *Kernel {
	return &Kernel{Random: random, digest: newDigest()}
}

// Now returns the current virtual time.
func (k *Kernel) Now() task.Instant { return k.now }

// Digest returns the hash of all deliveries and of all values passed to Note.
func (k *Kernel) Digest() uint64 { return k.digest.Sum() }

// End kills every process. Until then, each parked task is a goroutine that keeps the whole
// simulation in memory.
func (k *Kernel) End() {
	for _, n := range k.nodes {
		n.Kill()
	}
}

// Note adds values to the digest, such as hashes of final states and disk images.
func (k *Kernel) Note(values ...uint64) {
	for _, v := range values {
		k.digest.Add(v)
	}
}

// At schedules f for when, or for now if when is in the past. Events of one instant run in the
// order of a hash, which is keyed by the number of earlier calls.
func (k *Kernel) At(when task.Instant, f func()) {
	k.scheduled++
	k.scheduledCalls++
	k.queue.push(event{when: max(when, k.now), tieBreak: k.Random.Uint64(streamTieBreak, k.scheduledCalls), seq: k.scheduled, run: f})
}

// SkipCalls consumes the tie-break keys of count calls of At, without scheduling anything. Later
// events then have the same order as if those calls had been scheduled.
func (k *Kernel) SkipCalls(count int) { k.scheduledCalls += uint64(count) }

// Run runs events up to and including the instant. It reports whether any events remain.
func (k *Kernel) Run(until task.Instant) bool {
	for len(k.queue.keys) > 0 && k.queue.keys[0].when <= until && !k.halted {
		e := k.queue.pop()
		k.now = e.when
		if k.Events++; k.Events == k.EventsMax {
			k.halted = true
			return false
		}
		if e.node != nil {
			e.node.handleEvent(e)
		} else {
			e.run()
		}
	}
	if k.halted {
		return false
	}
	k.now = max(k.now, until)
	return len(k.queue.keys) > 0
}

// Next returns when the next event is due, or task.Never.
func (k *Kernel) Next() task.Instant {
	if len(k.queue.keys) == 0 || k.halted {
		return task.Never
	}
	return k.queue.keys[0].when
}

// Exhausted reports whether the kernel halted because it reached EventsMax.
func (k *Kernel) Exhausted() bool { return k.EventsMax > 0 && k.Events >= k.EventsMax }

// Halt stops the simulation permanently at the current instant.
func (k *Kernel) Halt() { k.halted = true }

// Event is the part of a delivery that is hashed into the digest.
type Event struct {
	At      task.Instant
	Payload uint64
	Node    int32
	Kind    Kind
}

// event is a scheduled function call, or a scheduled input or wakeup of a node.
type event struct {
	when        task.Instant
	tieBreak    uint64
	seq         uint64
	run         func()
	node        *Node
	incarnation int
	input       delivery
}

// eventHeap orders events by (when, tieBreak, seq). It is a 4-ary heap, which is shallower and, at
// this queue size, faster than a binary one. Only keys move: events are large, so they stay in
// their slots until they are popped.
type eventHeap struct {
	keys      []eventKey
	events    []event
	freeSlots []int32 // unused indexes of events
}

type eventKey struct {
	when     task.Instant
	tieBreak uint64
	seq      uint64
	slot     int32
}

func (a *eventKey) less(b *eventKey) bool {
	if a.when != b.when {
		return a.when < b.when
	}
	if a.tieBreak != b.tieBreak {
		return a.tieBreak < b.tieBreak
	}
	return a.seq < b.seq
}

// hasDue reports whether an event is due at or before now.
func (h *eventHeap) hasDue(now task.Instant) bool { return len(h.keys) > 0 && h.keys[0].when <= now }

func (h *eventHeap) push(e event) {
	key := eventKey{e.when, e.tieBreak, e.seq, int32(len(h.events))}
	if last := len(h.freeSlots) - 1; last >= 0 {
		key.slot = h.freeSlots[last]
		h.freeSlots = h.freeSlots[:last]
		h.events[key.slot] = e
	} else {
		h.events = append(h.events, e)
	}
	h.keys = append(h.keys, key)
	s, i := h.keys, len(h.keys)-1
	for i > 0 {
		parent := (i - 1) / 4
		if !key.less(&s[parent]) {
			break
		}
		s[i] = s[parent]
		i = parent
	}
	s[i] = key
}

func (h *eventHeap) pop() event {
	s := h.keys
	first, last := s[0].slot, len(s)-1
	key := s[last]
	s = s[:last]
	h.keys = s
	for i := 0; last > 0; {
		smallest, with := i, &key
		for child := 4*i + 1; child <= 4*i+4 && child < last; child++ {
			if s[child].less(with) {
				smallest, with = child, &s[child]
			}
		}
		if smallest == i {
			s[i] = key
			break
		}
		s[i] = s[smallest]
		i = smallest
	}
	e := h.events[first]
	h.events[first] = event{}
	h.freeSlots = append(h.freeSlots, first)
	return e
}
