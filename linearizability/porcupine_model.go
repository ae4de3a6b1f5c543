package linearizability

import (
	"fmt"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"
)

// batch is the model's append operation: one send at one offset.
type batch struct {
	send  int32 // the operation's index
	owner int   // index of the sending client in the state
	first Value
	count int32
	base  int64
	epoch int32
	class Class
	next  bool // the log must end at after when the batch is appended
	after int64
}

// observation is the model's read operation. It changes only its client's position.
type observation struct {
	kind          Kind
	client        int32 // -1 if no position is tracked
	from          int64 // the start offset, or -1 to continue
	records       []Run // one record each
	final         bool  // the log has no later records
	end           int64 // Latest: the result. Poll: a lower bound on the log's end.
	epoch         int32 // Latest: the leader's epoch
	batchesBefore int   // the number of batches that begin before end
	impossible    bool  // the reported start offset skips existing records
}

// logState is an immutable log with its clients' positions.
type logState struct {
	top       *batchNode
	batches   int
	end       int64
	hash      uint64
	positions []int64 // by client; -1 while unknown
	newest    []Value // by idempotent client: 1 + the last value appended
}

// batchNode is a node in the linked list of batches, newest first.
type batchNode struct {
	*batch
	below *batchNode
}

// emptyLog returns an empty log with the given number of clients.
func emptyLog(clients int) *logState {
	s := &logState{positions: make([]int64, clients), newest: make([]Value, clients)}
	for i := range s.positions {
		s.positions[i] = -1
	}
	return s
}

// logModel returns the model of a partition's log, with the given initial state.
func logModel(start *logState) porcupine.Model {
	return porcupine.Model{
		Init: func() any { return start },
		Step: func(state, input, _ any) (bool, any) {
			s := state.(*logState)
			if b, ok := input.(*batch); ok {
				return s.append(b)
			}
			return s.observe(input.(*observation))
		},
		Equal:             func(a, b any) bool { return a.(*logState).equals(b.(*logState)) },
		Hash:              func(s any) uint64 { return s.(*logState).hash },
		DescribeOperation: func(input, _ any) string { return fmt.Sprint(input) },
		DescribeState:     func(s any) string { return s.(*logState).String() },
	}
}

// append appends the batch, if its offset is not below the log's end and its client's class allows
// it.
func (s *logState) append(b *batch) (bool, any) {
	if b.base < s.end || b.next && s.end != b.after {
		return false, s
	}
	next := *s
	switch b.class {
	case Idempotent: // in order, and therefore at most once
		if b.first < s.newest[b.owner] {
			return false, s
		}
		next.newest = replaced(s.newest, b.owner, b.first+1)
	case Plain: // at most once
		for l := s.top; l != nil; l = l.below {
			if l.send == b.send {
				return false, s
			}
		}
	}
	next.top = &batchNode{b, s.top}
	next.batches++
	next.end = b.base + int64(b.count)
	next.hash = mix(s.hash, uint64(b.base)<<20^uint64(b.first))
	return true, &next
}

// observe reports whether the log and the client's position allow the observation.
func (s *logState) observe(l *observation) (bool, any) {
	switch {
	case l.impossible:
		return false, s
	case l.kind == Earliest:
		return true, s
	case l.kind == Latest:
		return s.endsAt(l), s
	}
	// all batches before a refused record, or before the end that a final poll reached, must be
	// present
	if s.countBefore(l.end) != l.batchesBefore {
		return false, s
	}
	at := l.from
	if at < 0 {
		at = s.positions[l.client]
	}
	for i := range l.records {
		if !s.reads(at, &l.records[i]) {
			return false, s
		}
		at = l.records[i].Offset + 1
	}
	if l.final && s.end > at {
		return false, s
	}
	if l.client < 0 || s.positions[l.client] == at {
		return true, s
	}
	next := *s
	next.positions = replaced(s.positions, int(l.client), at)
	next.hash = mix(s.hash, uint64(l.client)<<40^uint64(at))
	return true, &next
}

// reads reports whether r is the first record at or after the offset.
func (s *logState) reads(at int64, r *Run) bool {
	if r.Offset < at {
		return false
	}
	found := false
	for l := s.top; l != nil && l.base+int64(l.count) > at; l = l.below {
		from := max(at, l.base) // the batch's first offset in the range
		if from < r.Offset {
			return false
		}
		if r.Offset >= l.base && r.Offset < l.base+int64(l.count) {
			found = r.First == Refused || r.First == l.first+Value(r.Offset-l.base)
		}
	}
	return found || r.First == Refused
}

// endsAt reports whether a leader of the observation's epoch may report that end: all batches
// before the end are present, and no batch of that epoch or an earlier one lies beyond it.
func (s *logState) endsAt(l *observation) bool {
	for at := s.top; at != nil; at = at.below {
		if at.base >= l.end && at.send >= 0 && (l.final || at.epoch >= 0 && at.epoch <= l.epoch) {
			return false
		}
	}
	return s.countBefore(l.end) == l.batchesBefore
}

// countBefore returns the number of batches that begin before the offset.
func (s *logState) countBefore(before int64) (count int) {
	for at := s.top; at != nil; at = at.below {
		if at.base < before {
			count++
		}
	}
	return count
}

func (s *logState) equals(o *logState) bool {
	if s.hash != o.hash || s.batches != o.batches || s.end != o.end {
		return false
	}
	if !slices.Equal(s.positions, o.positions) || !slices.Equal(s.newest, o.newest) {
		return false
	}
	a, b := s.top, o.top
	for a != b && a != nil && b != nil {
		if a.batch != b.batch {
			return false
		}
		a, b = a.below, b.below
	}
	return a == b
}

func replaced[T any](old []T, at int, v T) []T {
	row := append([]T(nil), old...)
	row[at] = v
	return row
}

// mix adds a value to a hash.
func mix(h, v uint64) uint64 {
	h ^= v + 0x9e3779b97f4a7c15
	h *= 0xbf58476d1ce4e5b9
	return h ^ h>>29
}

func (s *logState) String() string { return fmt.Sprintf("%d batches, end %d", s.batches, s.end) }

func (b *batch) String() string {
	if b.count == 0 {
		return fmt.Sprintf("the log up to %d", b.base)
	}
	if b.send < 0 {
		return fmt.Sprintf("the log from %d on", b.base)
	}
	return fmt.Sprintf("send %s@%d", appendValues(nil, b.first, b.count), b.base)
}

func (l *observation) String() string {
	var b strings.Builder
	b.WriteString(l.kind.String())
	switch {
	case l.kind != Poll:
		fmt.Fprintf(&b, " %d", l.end)
	case len(l.records) > 0:
		first, last := l.records[0], l.records[len(l.records)-1]
		fmt.Fprintf(&b, " %v@%d", first.First, first.Offset)
		if len(l.records) > 1 {
			fmt.Fprintf(&b, " … %v@%d", last.First, last.Offset)
		}
	}
	if l.final {
		b.WriteString(" final")
	}
	return b.String()
}
