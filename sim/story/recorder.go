// Package story writes down what happens in a simulated world, for the page about a failure: what brokers have in their
// logs after each step, what their disks do, who asks them, and what is made to go wrong.
//
//	t := story.New(world.Kernel)
//	t.Broker(1, machine, func() *replica.Manager { return process.Replicas() })
//	t.Name(client.Node, "the test")
//	…
//	t.Note("broker 1", page.Fault, "is killed")
//	…
//	t.Broke("LostWrite", "offset 7 of orders-0 was acknowledged, and is gone")
//	p := t.Page(nil)
//	p.Promised, p.Command = "Every order is shipped once.", "go test -run TestOrders"
//	err := p.Write(file)
//
// It changes nothing of what happens: a run has the same digest with it and without. It costs time and memory, so a run that
// failed is run again with it. Methods do nothing on a nil Teller.
//
// What it does not do: it knows no clients but by their requests. Whoever has a history of them adds it (page.ClientEvents).
package story

import (
	"fmt"
	"time"

	"barnabas/core/replica"
	"barnabas/core/task"
	"barnabas/sim/kernel"
	"barnabas/sim/page"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// maxEvents is how many events are kept. Of more, the oldest go, see thin.
const maxEvents = 200_000

// Recorder writes down what happens in one world.
type Recorder struct {
	kernel         *kernel.Kernel
	page           page.Page
	violated       bool            // a promise: what follows is of no interest
	pendingCommits []pendingCommit // in the present step
	brokers        map[int]*brokerState
	names          map[int]string // of nodes
	streams        map[uint64]*frameScanner
	inFlight       map[callID]pendingRequest // without an answer
	leaderStates   map[string]leaderState    // by partition

	lastNode       int // the node that got something last, and when
	lastDeliveryAt task.Instant
}

// New has all told that happens from now on. Whoever else watches the kernel says so before.
func New(k *kernel.Kernel) *Recorder {
	t := &Recorder{kernel: k, brokers: make(map[int]*brokerState), names: make(map[int]string), streams: make(map[uint64]*frameScanner), inFlight: make(map[callID]pendingRequest), leaderStates: make(map[string]leaderState)}
	trace, afterStep := k.Trace, k.AfterStep
	k.Trace = func(e kernel.Event, in task.Input) {
		t.onDelivery(e, in)
		if trace != nil {
			trace(e, in)
		}
	}
	k.AfterStep = func(n *kernel.Node) {
		if afterStep != nil {
			afterStep(n)
		}
		t.afterStep(n)
	}
	return t
}

// AddBroker has the broker on the machine told of. replicas returns what it has now, or nil while no process is open.
func (t *Recorder) AddBroker(id int32, m *simworld.Machine, replicas func() *replica.Manager) {
	if t == nil {
		return
	}
	b := &brokerState{name: fmt.Sprintf("broker %d", id), diskName: fmt.Sprintf("disk %d", id), replicas: replicas, journalWrites: make(map[uint64][]page.Records)}
	b.replicaStates = make(map[string]replicaState)
	t.brokers[m.Node.ID], t.names[m.Node.ID] = b, b.name
	before := m.Disk.Told
	m.Disk.Told = func(p simdisk.Progress) {
		if t.recordDiskOperation(b, p); before != nil {
			before(p)
		}
	}
}

// NameNode gives a node a name: a client's, mostly.
func (t *Recorder) NameNode(n *kernel.Node, name string) {
	if t != nil {
		t.names[n.ID] = name
	}
}

// Record tells that something happened. who is a lane, or "" for everybody's.
func (t *Recorder) Record(who string, mark page.Mark, text string) {
	if t != nil {
		t.add(page.Event{Who: who, Mark: mark, Text: text})
	}
}

// RecordViolation tells of a broken promise. Only the first one is told of, and nothing that follows it.
func (t *Recorder) RecordViolation(invariant, happened string) {
	if t == nil || t.violated {
		return
	}
	t.recordPendingCommits()
	t.markLastRequests()
	t.recordPendingRequests(invariant)
	t.add(page.Event{Mark: page.Broken, Text: happened})
	t.page.Invariant, t.page.Happened, t.violated = invariant, happened, true
}

// Page returns the page about the first broken promise, or nil if there is none. Clients are what was recorded of them, or
// nil.
func (t *Recorder) Page(clients []page.Event) *page.Page {
	if t == nil || !t.violated {
		return nil
	}
	p := t.page
	end := p.Events[len(p.Events)-1]
	p.Events = p.Events[:len(p.Events)-1]
	leaders := t.firstWriters()
	for _, e := range clients {
		if e.At > end.At {
			continue
		}
		if len(e.Of) == 1 && (e.Mark == page.Sent || e.Mark == page.Answered) {
			e.Whom = leaders[e.Of[0]]
		}
		p.Events = append(p.Events, e)
	}
	p.Events = append(p.Events, end)
	p.MarkMentionedEvidence()
	return &p
}

// firstWriters returns which broker was the first to have what records, and so took them from a client.
func (t *Recorder) firstWriters() map[page.Records]string {
	first := make(map[page.Records]string)
	for _, e := range t.page.Events {
		if e.Mark == page.Written && e.Whom == "" && first[e.Of[0]] == "" {
			first[e.Of[0]] = e.Who
		}
	}
	return first
}

func (t *Recorder) add(e page.Event) {
	if t.violated {
		return
	}
	if e.At == 0 {
		e.At = time.Duration(t.kernel.Now())
	}
	t.page.Events = append(t.page.Events, e)
	if len(t.page.Events) >= maxEvents {
		t.dropOldEvents()
	}
}

// dropOldEvents drops the older half, but for faults and what happened to records, and that too if it is too much.
func (t *Recorder) dropOldEvents() {
	all := t.page.Events
	kept := all[:0]
	for i, e := range all {
		if i >= len(all)/2 || e.Of != nil || e.Mark == page.Fault {
			kept = append(kept, e)
		}
	}
	if len(kept) > maxEvents*3/4 {
		kept = append(kept[:0], kept[len(kept)-maxEvents/2:]...)
	}
	t.page.LeftOut += len(all) - len(kept)
	clear(all[len(kept):])
	t.page.Events = kept
}
