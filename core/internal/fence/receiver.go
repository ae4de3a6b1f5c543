package fence

import (
	"slices"
	"strconv"
	"strings"

	"barnabas/core/ordered"
)

const (
	// maxReportBytes is ten times what a node's connections to one address need.
	maxReportBytes = 8 << 10
	// maxIdleSenders bounds the senders that are remembered without a connection. A proxy may still hold
	// an abandoned connection of theirs.
	maxIdleSenders = 1024
)

// Receiver holds the newest report of each sender. C identifies an accepted connection.
type Receiver[C comparable] struct {
	senders map[senderKey]*senderState[C]
	ofConn  map[C]*senderState[C]
	idle    ordered.Queue[*senderState[C]] // in the order in which they lost their last connection
}

// senderKey includes the principal, so that a client cannot close the connections of a node.
type senderKey struct{ principal, id string }

type senderState[C comparable] struct {
	key         senderKey
	newest      report
	connections []accepted[C]
	isQueued    bool // in Receiver.idle
}

type accepted[C comparable] struct {
	conn   C
	number uint64
}

type report struct {
	id            string
	number, clock uint64
	open          []uint64
}

func parseReport(text string) (r report, ok bool) {
	if len(text) > maxReportBytes {
		return r, false
	}
	fields := strings.Split(text, " ")
	numbers := make([]uint64, len(fields)-1)
	for i := range numbers {
		var err error
		if numbers[i], err = strconv.ParseUint(fields[i+1], 10, 64); err != nil {
			return r, false
		}
	}
	if len(numbers) < 2 {
		return r, false
	}
	return report{id: strings.Clone(fields[0]), number: numbers[0], clock: numbers[1], open: numbers[2:]}, true
}

// Receive applies a report that has arrived on conn. It returns the connections that their sender has
// closed, which may include conn. The caller must close them. Text that is no report is ignored, like
// any unknown tagged field.
func (r *Receiver[C]) Receive(conn C, principal, text string) (closed []C) {
	report, ok := parseReport(text)
	if !ok {
		return nil
	}
	s := r.ofConn[conn]
	if s == nil {
		s = r.sender(senderKey{principal, report.id})
		s.connections = append(s.connections, accepted[C]{conn, report.number})
		r.ofConn[conn] = s
	}
	if report.id == s.key.id && report.clock > s.newest.clock {
		s.newest = report
	}
	for _, a := range s.connections {
		if a.number <= s.newest.clock && !slices.Contains(s.newest.open, a.number) {
			closed = append(closed, a.conn)
		}
	}
	return closed
}

func (r *Receiver[C]) sender(key senderKey) *senderState[C] {
	if r.senders == nil {
		r.senders, r.ofConn = map[senderKey]*senderState[C]{}, map[C]*senderState[C]{}
	}
	if r.senders[key] == nil {
		r.senders[key] = &senderState[C]{key: key}
	}
	return r.senders[key]
}

// Remove forgets a connection that has closed.
func (r *Receiver[C]) Remove(conn C) {
	s := r.ofConn[conn]
	if s == nil {
		return
	}
	delete(r.ofConn, conn)
	s.connections = slices.DeleteFunc(s.connections, func(a accepted[C]) bool { return a.conn == conn })
	if len(s.connections) > 0 || s.isQueued {
		return
	}
	s.isQueued = true
	r.idle.Push(s)
	if r.idle.Len() > maxIdleSenders {
		oldest := r.idle.Pop()
		oldest.isQueued = false
		if len(oldest.connections) == 0 {
			delete(r.senders, oldest.key)
		}
	}
}
