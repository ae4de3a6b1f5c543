package linearizability

import (
	"maps"
	"math"
	"slices"
	"sort"

	"github.com/anishathalye/porcupine"

	"barnabas/linearizability/replication"
)

// Porcupine checks each partition's ISR as a compare-and-set register. This check shares only the
// events with the replication model. The time of an event is its index.
//
//   - AlterPartition compares the epochs and sets the ISR, between its request and its response.
//     The replicas of that ISR must have reached the register's high watermark.
//   - A partition record of the controller is a write, or shows the result of an AlterPartition.
//     Within a leader epoch a write can only shrink the ISR.
//   - An advance of the high watermark is a read: every replica in the register's ISR must have
//     reached the new value. The read of a deposed leader must take effect before the election.
//   - An election reads the last committed record. Its winner must have that record, unless the
//     election is unclean or no intact member took part.

// isrRegister is the state of the register.
type isrRegister struct {
	epoch, leaderEpoch int32
	isr                []int32
	highWatermark      int64     // the highest of this leader epoch
	committed          isrRecord // the last committed record, which outlives elections
}

// isrOperation is an operation on the register. At most one of record, request and advance is set;
// none in the write that ends the history.
type isrOperation struct {
	event   int // record: its index
	record  *replication.PartitionState
	request *replication.AlterPartition
	advance *replication.ReplicaState
	// mayGrow is set for a record that may result from requests that were not observed.
	mayGrow bool
	// accepted is set for a request that succeeded. Any other may or may not have taken effect.
	accepted bool
	reached  int64   // request: the lowest durable end offset in its ISR, at the next record
	behind   []int32 // advance: the replicas that had not reached it
	// committed is the last record of an advance. It is unset for a deposed leader, whose successor
	// may have fetched the record after its election.
	committed isrRecord
	election  *isrElection // set for a record that elects a leader
}

func isrModel() porcupine.Model {
	return porcupine.Model{
		Init: func() any { return isrRegister{epoch: replication.None, leaderEpoch: replication.None} },
		Step: func(state, input, _ any) (bool, any) { return state.(isrRegister).step(input.(*isrOperation)) },
		Equal: func(a, b any) bool {
			x, y := a.(isrRegister), b.(isrRegister)
			return x.epoch == y.epoch && x.leaderEpoch == y.leaderEpoch && x.highWatermark == y.highWatermark &&
				x.committed == y.committed && slices.Equal(x.isr, y.isr)
		},
	}
}

func (r isrRegister) step(o *isrOperation) (bool, any) {
	switch {
	case o.request != nil:
		if o.request.Epoch != r.epoch || o.request.LeaderEpoch != r.leaderEpoch {
			return !o.accepted, r
		}
		r.epoch, r.isr = r.epoch+1, o.request.ISR
		return o.reached >= r.highWatermark, r
	case o.advance != nil:
		r.highWatermark = max(r.highWatermark, o.advance.HighWatermark)
		if o.committed.end > r.committed.end {
			r.committed = o.committed
		}
		isBehind := slices.ContainsFunc(o.behind, func(id int32) bool { return slices.Contains(r.isr, id) })
		return o.advance.LeaderEpoch == r.leaderEpoch && !isBehind, r
	case o.record == nil:
		return true, isrRegister{epoch: replication.None}
	}
	next := isrRegister{o.record.Epoch, o.record.LeaderEpoch, o.record.ISR, r.highWatermark, r.committed}
	if e := o.election; e != nil && !e.logs.has(e.winner, r.committed) {
		if e.hadIntactMember(r.committed) {
			return false, r
		}
		next.committed = isrRecord{}
	}
	if next.leaderEpoch != r.leaderEpoch {
		next.highWatermark = 0
	}
	isSubset := !slices.ContainsFunc(next.isr, func(id int32) bool { return !slices.Contains(r.isr, id) })
	if next.epoch == r.epoch { // the record of a request, which may also complete a reassignment
		return isSubset && (len(next.isr) == len(r.isr) || next.leaderEpoch > r.leaderEpoch), next
	}
	return next.epoch > r.epoch && (isSubset || next.leaderEpoch > r.leaderEpoch || o.mayGrow), next
}

// isrHistory translates the events of one partition into operations on its register.
type isrHistory struct {
	operations []porcupine.Operation
	observed   map[int32]bool // the brokers that have replica states
	records    []*isrOperation
	requests   map[isrProcess]int // the index in operations of each process's latest request
	open       []int              // the indexes in operations of the requests that can still take effect
	leaders    map[int32]int64    // the high watermark of each leader epoch
	reached    map[isrReplica]int64
	logs       isrLogs
	// advance is the last operation, if that is an advance. The next one of its leader is merged
	// into it, since most events are advances.
	advance *isrOperation
}

type isrProcess struct {
	broker int32
	epoch  int64
}

// isrReplica is a broker's replica in one leader epoch.
type isrReplica struct{ broker, leaderEpoch int32 }

func (h *isrHistory) add(at int, step replication.Step) {
	switch s := step.(type) {
	case *replication.PartitionState:
		h.addRecord(at, s)
	case *replication.AlterPartition:
		h.requests[isrProcess{s.Broker, s.BrokerEpoch}] = h.addRequest(at, s)
	case *replication.AlterResponse:
		if i, ok := h.requests[isrProcess{s.Broker, s.BrokerEpoch}]; ok && s.Accepted {
			h.operations[i].Input.(*isrOperation).accepted = true
			h.operations[i].Return, h.advance = int64(at), nil
		}
	case *replication.ReplicaState:
		h.logs.add(s)
		key := isrReplica{s.Broker, s.LeaderEpoch}
		h.reached[key] = max(h.reached[key], s.DurableEnd)
		if s.Leader != s.Broker || len(s.ISR) == 0 { // a recovering leader commits nothing
			return
		}
		if before, ok := h.leaders[s.LeaderEpoch]; ok && s.HighWatermark > before {
			h.addAdvance(at, s)
		}
		h.leaders[s.LeaderEpoch] = s.HighWatermark
	}
}

func (h *isrHistory) append(o *isrOperation, call int, ret int64) {
	h.operations = append(h.operations, porcupine.Operation{Input: o, Call: int64(call), Return: ret})
	h.advance = nil
}

// addRequest returns the index of the request's operation. A retry shares that of the first
// attempt, because each concurrent operation multiplies Porcupine's work.
func (h *isrHistory) addRequest(at int, s *replication.AlterPartition) int {
	for _, i := range h.open {
		if o := h.operations[i].Input.(*isrOperation); o.request.Epoch == s.Epoch && slices.Equal(o.request.ISR, s.ISR) {
			return i
		}
	}
	h.open = append(h.open, len(h.operations))
	h.append(&isrOperation{request: s}, at, int64(at))
	return len(h.operations) - 1
}

// closeRequests ends the open requests at a record, after which they cannot take effect.
func (h *isrHistory) closeRequests(at int64) {
	for _, i := range h.open {
		o := h.operations[i].Input.(*isrOperation)
		h.operations[i].Return, o.reached = at, math.MaxInt64
		for _, id := range o.request.ISR {
			if h.observed[id] {
				o.reached = min(o.reached, h.reached[isrReplica{id, o.request.LeaderEpoch}])
			}
		}
	}
	h.open = h.open[:0]
}

func (h *isrHistory) addRecord(at int, s *replication.PartitionState) {
	o := &isrOperation{event: at, record: s, mayGrow: true}
	if len(h.records) > 0 {
		before := h.records[len(h.records)-1].record
		if s.Epoch == before.Epoch {
			return // only a config has changed
		}
		o.mayGrow = s.Epoch != before.Epoch+1 || !h.observed[before.Leader]
		o.election = h.logs.election(before, s)
	}
	h.closeRequests(int64(at))
	h.records = append(h.records, o)
	h.append(o, at, int64(at))
}

func (h *isrHistory) addAdvance(at int, s *replication.ReplicaState) {
	// the newest record of the leader's epoch
	n := sort.Search(len(h.records), func(i int) bool { return h.records[i].record.LeaderEpoch > s.LeaderEpoch })
	if n == 0 {
		return // reported by Check
	}
	o := h.advance
	if o == nil || o.advance.LeaderEpoch != s.LeaderEpoch {
		o = &isrOperation{}
		call := at
		if n < len(h.records) {
			call = h.records[n-1].event
		}
		h.append(o, call, int64(at))
	}
	o.advance, h.advance = s, o
	if n == len(h.records) {
		o.committed = h.logs.recordBefore(s, s.HighWatermark)
	}
	for _, id := range h.records[n-1].record.Replicas {
		if h.observed[id] && h.reached[isrReplica{id, s.LeaderEpoch}] < s.HighWatermark && !slices.Contains(o.behind, id) {
			o.behind = append(o.behind, id)
		}
	}
}

// isrChecker checks the ISR registers of a history.
type isrChecker struct {
	reporter
	limit    budget
	observed map[int32]bool // the brokers that have replica states
}

// judgeISRs checks the ISR register of each partition. The events must have passed Check without an
// error.
func judgeISRs(h *History, limit budget) *Report {
	c := isrChecker{reporter{h: h}, limit, make(map[int32]bool)}
	partitions := make(map[string][]int)
	for at, e := range h.Replication {
		partitions[e.Partition] = append(partitions[e.Partition], at)
		if s, ok := e.Step.(*replication.ReplicaState); ok && s.Epoch == replication.None {
			c.observed[s.Broker] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(partitions)) {
		c.open(name, -1)
		events := partitions[name]
		verdict, operations := c.check(events)
		c.report.Checked.ISROperations += operations
		switch verdict {
		case Illegal:
			last := sort.Search(len(events)-1, func(i int) bool {
				verdict, _ := c.check(events[:i+1])
				return verdict == Illegal
			})
			c.addReplicationFinding(ISRNotLinearizable, c.context(events[:last+1]),
				"no order of ISR changes and high watermark advances explains the last of these events")
		case Undecided:
			c.addFinding(LinearizabilityUnknown, -1, nil, "Porcupine could not decide the ISR register")
		}
	}
	return &c.report
}

// check checks the given events of one partition, and returns the number of operations.
func (c *isrChecker) check(events []int) (Verdict, int) {
	h := isrHistory{
		observed: c.observed, requests: make(map[isrProcess]int),
		leaders: make(map[int32]int64), reached: make(map[isrReplica]int64),
		logs: isrLogs{make(map[int32]*replication.ReplicaState), make(map[int32]isrRecord)},
	}
	for _, at := range events {
		h.add(at, c.h.Replication[at].Step)
	}
	if len(h.records) > 0 && h.records[0].record.Epoch == replication.None {
		return Linearizable, 0 // without partition epochs there is nothing to compare
	}
	// A last write ends the requests that never took effect.
	h.closeRequests(Never)
	h.append(&isrOperation{}, len(c.h.Replication), Never)
	return c.limit.check(isrModel(), h.operations), len(h.operations)
}

// context returns the last event, after the few before it that are not replica states.
func (c *isrChecker) context(events []int) []int {
	last := len(events) - 1
	shown := slices.DeleteFunc(slices.Clone(events[:last]), func(at int) bool {
		_, isReplica := c.h.Replication[at].Step.(*replication.ReplicaState)
		return isReplica
	})
	return append(shown[max(0, len(shown)-4):], events[last])
}
