// Package inspect records how a simulated cluster changes, so that any instant can be examined after
// the run. A [Recorder] samples the cluster after each instant that has an event. It only reads, so a
// recorded run has the same digest as any other.
package inspect

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/sim/internal/checks/violation"
)

// Recording is a Timeline without the names that package sim must not export.
type Recording struct{ timeline *Timeline }

// At returns the state after all events up to and including the instant. It fails if the recording
// does not cover the instant. The caller must not modify the state's slices.
func (r *Recording) At(when time.Duration) (State, error) {
	switch t := r.timeline; {
	case when > t.End && !t.IsTruncated:
		return State{}, fmt.Errorf("the run ends at %v, before %v", t.End, when)
	case when < t.From || when > t.End:
		return State{}, fmt.Errorf("%v is outside the recording, which is from %v to %v", when, t.From, t.End)
	default:
		return t.At(when), nil
	}
}

// TimelineOf returns everything that was recorded.
func TimelineOf(r *Recording) *Timeline { return r.timeline }

// Timeline is the history of one cluster.
type Timeline struct {
	From, End   time.Duration
	IsTruncated bool // the run continued after End
	Scenario    string
	Seed        uint64   // of the plan or the scenario
	Events      []Event  // in order
	Batches     []*Batch // by ID, from 1
	Logs        []*Log   // in the order of their creation

	nodes            []track[Node]
	faults           track[[]activeFault]
	members          []*track[Member]
	downtimes        []downtime
	objects          map[string]*track[bool] // whether each exists
	transactionalIDs map[int64]string        // by producer ID
}

// Event is a change of state, a message or a line of the trace.
type Event struct {
	At         time.Duration `json:"at"`
	Kind       Kind          `json:"kind"`
	Text       string        `json:"text"`
	Detail     string        `json:"detail,omitempty"`
	Partitions []string      `json:"-"`               // those that it concerns; none if it concerns all
	Batch      int           `json:"batch,omitempty"` // the ID of the first batch that it concerns, or 0
	Offset     int64         `json:"-"`               // of the first record that it concerns, if that is not the first of the batch
	// IsRoutine marks heartbeats, empty fetches and other events that rarely matter.
	IsRoutine bool     `json:"is_routine,omitempty"`
	Message   *Message `json:"message,omitempty"`
}

// Message is a request or response. Its event is its arrival.
type Message struct {
	SentAt  time.Duration `json:"sent_at"`
	From    string        `json:"from"` // such as "broker 2" or "client 1"
	To      string        `json:"to"`
	Label   string        `json:"label"`
	IsError bool          `json:"is_error,omitempty"`
	// Subject is what the call is about, if this is a response to a client.
	Subject *violation.Subject `json:"-"`
}

// Kind is the type of an event.
type Kind string

// The kinds of events.
const (
	KindViolation Kind = "violation"
	KindFault     Kind = "fault"
	KindElection  Kind = "election"
	KindISR       Kind = "isr"
	KindNode      Kind = "node"
	KindReplica   Kind = "replica"
	KindLoss      Kind = "loss" // a replica has lost the end of its log
	KindGroup     Kind = "group"
	KindMetadata  Kind = "metadata"
	KindMessage   Kind = "message"
	KindDisk      Kind = "disk"
	KindLog       Kind = "log"   // a broker's log line
	KindTrace     Kind = "trace" // a note of the simulator, a fault or a scenario
)

// At returns the state after all events up to and including the instant.
func (t *Timeline) At(when time.Duration) State {
	s := State{
		At: when, Scenario: t.Scenario, Faults: []Fault{}, Partitions: []Partition{}, Members: []Member{},
		Transactions: []Transaction{},
	}
	for i := range t.nodes {
		s.Nodes = append(s.Nodes, t.nodes[i].at(when))
	}
	for _, f := range t.faults.at(when) {
		if f.until == 0 || when < f.until {
			s.Faults = append(s.Faults, f.Fault)
		}
	}
	for _, history := range t.members {
		if m := history.at(when); m.Group != "" {
			s.Members = append(s.Members, m)
		}
	}
	for _, l := range t.LogsAt(when) {
		p := l.At(when)
		s.Partitions = append(s.Partitions, p)
		for _, open := range l.replicaAt(p.Leader, when).transactions {
			open.ID = t.transactionalIDs[open.ProducerID]
			s.Transactions = append(s.Transactions, open)
		}
	}
	s.Disagreements = disagreements(&s)
	return s
}

// LogsAt returns the partitions that exist at the instant, by name and with internal topics last.
func (t *Timeline) LogsAt(when time.Duration) []*Log {
	logs := slices.DeleteFunc(slices.Clone(t.Logs), func(l *Log) bool { return l.metadata.at(when) == nil })
	order := func(l *Log) string {
		if l.IsInternal() {
			return "~" + l.Topic // sorts after every character of a topic name
		}
		return l.Topic
	}
	slices.SortFunc(logs, func(a, b *Log) int { return cmp.Or(cmp.Compare(order(a), order(b)), cmp.Compare(a.index, b.index)) })
	return logs
}

// NodeName returns the name that events have for a node. The trace also calls a controller a broker.
func NodeName(id int32) string { return fmt.Sprintf("broker %d", id) }

func formatIDs(ids []int32) string {
	return cmp.Or(strings.ReplaceAll(strings.Trim(fmt.Sprint(ids), "[]"), " ", ", "), "empty")
}

// formatOffsets formats the range [first, end).
func formatOffsets(first, end int64) string {
	if end == first+1 {
		return fmt.Sprintf("offset %d", first)
	}
	return fmt.Sprintf("offsets %d to %d", first, end-1)
}

// sorted returns a sorted copy that is not nil.
func sorted(ids []int32) []int32 {
	ids = append([]int32{}, ids...)
	slices.Sort(ids)
	return ids
}
