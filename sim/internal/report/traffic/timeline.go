package traffic

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/replica"
	"barnabas/core/task"
	"barnabas/sim/kernel"
	"barnabas/sim/page"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// This file records the events of a simulation for a failure page: changes to the brokers' logs
// after each step, disk operations, requests, and injected faults.
//
//	r := traffic.NewTimeline(world.Kernel)
//	r.AddBroker(1, machine, func() *replica.Manager { return process.Replicas() })
//	r.NameNode(client.Node, "the test")
//	…
//	r.Record("broker 1", page.Fault, "is killed")
//	…
//	r.RecordViolation("LostWrite", "offset 7 of orders-0 was acknowledged and is lost")
//	p := r.Page(nil)
//	p.Promised, p.Command = "Every order is shipped once.", "go test -run TestOrders"
//	err := p.Write(file)
//
// Recording does not affect a run or its digest. It costs time and memory, so a failed run is
// repeated with recording enabled. Methods on a nil Recorder do nothing.
//
// The recorder sees clients only through their requests. Callers that have a client history can add
// it with page.ClientEvents.

// maxEvents is the number of events at which old ones are dropped; see dropOldEvents.
const maxEvents = 200_000

// Timeline records the events of one simulation.
type Timeline struct {
	kernel         *kernel.Kernel
	page           page.Page
	violated       bool             // a violation was recorded, so later events are ignored
	pendingCommits []*diskOperation // the commits of the current step
	brokers        map[int]*brokerState
	names          map[int]string // by node ID
	decoder        *Decoder
	leaderStates   map[string]leaderState       // by partition name
	responses      map[time.Duration][]exchange // by the time at which they reached their clients
	produces       []exchange                   // in the order of their arrival

	lastNode       int // the node of the latest delivery
	lastDeliveryAt task.Instant
	stepCalls      []*page.Subject // identify the events of the calls that ended in that delivery's step
}

// NewTimeline starts recording on the kernel. It wraps k.Trace and k.AfterStep, so other observers must set
// those first.
func NewTimeline(k *kernel.Kernel) *Timeline {
	t := &Timeline{
		kernel: k, brokers: make(map[int]*brokerState), names: make(map[int]string),
		leaderStates: make(map[string]leaderState), responses: make(map[time.Duration][]exchange),
	}
	t.decoder = NewDecoder(t.onCall)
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
		t.afterStep(n.ID)
	}
	return t
}

// AddBroker records the broker on the machine. replicas returns its current replica manager, or nil
// while no process is open.
func (t *Timeline) AddBroker(id int32, m *simworld.Machine, replicas func() *replica.Manager) {
	if t == nil {
		return
	}
	b := &brokerState{name: fmt.Sprintf("broker %d", id), diskName: fmt.Sprintf("disk %d", id), replicas: replicas, inFlight: make(map[uint64]*diskOperation)}
	b.disk, b.replicaStates, b.beforeRestart = m.Disk, make(map[string]replicaState), make(map[string]replicaState)
	t.brokers[m.Node.ID], t.names[m.Node.ID] = b, b.name
	before := m.Disk.OnProgress
	m.Disk.OnProgress = func(p simdisk.Progress) {
		if t.recordDiskOperation(b, p); before != nil {
			before(p)
		}
	}
}

// NameNode sets the lane name of a node, usually a client.
func (t *Timeline) NameNode(n *kernel.Node, name string) {
	if t != nil {
		t.names[n.ID] = name
	}
}

// Record records an event. who is a lane, or "" for all lanes.
func (t *Timeline) Record(who string, mark page.Mark, text string) {
	if t != nil {
		t.add(page.Event{Who: who, Mark: mark, Text: text})
	}
}

// RecordViolation records the first violation and ends the recording.
func (t *Timeline) RecordViolation(invariant, happened string) {
	if t == nil || t.violated {
		return
	}
	if invariant == "Panic" { // the broker's state may be inconsistent
		t.recordPendingCommits()
	} else {
		t.afterStep(t.lastNode) // checkers run before the recorder sees the step
	}
	t.recordPendingRequests(invariant)
	t.recordPendingOperations()
	if !page.IsAboutDisk(invariant) {
		t.markLastResponses()
	}
	t.add(page.Event{Mark: page.Broken, Text: happened})
	t.page.Invariant, t.page.Happened, t.violated = invariant, happened, true
}

// Page returns the page for the first violation, or nil if there is none. clients is nil, or the
// result of page.ClientEvents.
func (t *Timeline) Page(clients []page.Event) *page.Page {
	if t == nil || !t.violated {
		return nil
	}
	p := t.page
	end := p.Events[len(p.Events)-1]
	p.Events = slices.Clone(p.Events[:len(p.Events)-1])
	clients = slices.Clone(clients)
	for i := 1; i < len(clients); i++ {
		if clients[i].Mark == page.Answered { // it follows the beginning of its operation
			t.addPeers(&clients[i-1], &clients[i])
		}
	}
	p.Events = append(p.Events, slices.DeleteFunc(clients, func(e page.Event) bool { return e.At > end.At })...)
	p.Events = append(p.Events, end)
	p.MarkMentionedEvidence()
	return &p
}

func (t *Timeline) add(e page.Event) {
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

// dropOldEvents drops the older half of the events, except faults and events about records. If too
// many remain, it drops old ones of those too.
func (t *Timeline) dropOldEvents() {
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
