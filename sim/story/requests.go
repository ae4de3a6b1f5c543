package story

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/kernel"
	"barnabas/sim/page"
)

// callID identifies a request in flight.
type callID struct {
	connection  uint64
	correlation uint32
}

// pendingRequest is a request that has no response yet.
type pendingRequest struct {
	sentAt   task.Instant
	from, to string
	api      string
}

// onDelivery records requests to brokers and the latency of their responses.
func (t *Recorder) onDelivery(e kernel.Event, in task.Input) {
	if t.violated {
		return
	}
	t.lastNode, t.lastDeliveryAt = int(e.Node), e.At
	if e.Kind == kernel.KindConnection {
		t.onConnectionClosed(e.Payload >> 1)
		return
	}
	chunk, ok := in.(interface {
		Stream() (from *kernel.Node, end uint64, bytes []byte)
	})
	if !ok {
		return
	}
	from, end, bytes := chunk.Stream()
	s := t.streams[end]
	if s == nil {
		s = &frameScanner{}
		t.streams[end] = s
	}
	s.scan(bytes, func(head []byte) {
		switch {
		case len(head) < 8:
		case end&1 == 1: // a response, from the side that accepted the connection
			id := callID{end >> 1, binary.BigEndian.Uint32(head[4:])}
			if r, known := t.inFlight[id]; known {
				t.recordRequest(r, page.Sent, fmt.Sprintf("and gets a response after %v", e.At.Sub(r.sentAt).Round(time.Microsecond)))
				delete(t.inFlight, id)
			}
		case len(head) >= 12 && !isAcksZeroProduce(head):
			api, _ := protocol.APIByKey(int16(binary.BigEndian.Uint16(head[4:])))
			t.inFlight[callID{end >> 1, binary.BigEndian.Uint32(head[8:])}] = pendingRequest{e.At, t.names[from.ID], t.names[int(e.Node)], api.Name}
		}
	})
}

func (t *Recorder) recordRequest(r pendingRequest, mark page.Mark, what string) (at int) {
	t.add(page.Event{At: time.Duration(r.sentAt), Who: r.from, Whom: r.to, Mark: mark, Text: fmt.Sprintf("sends %s to %s %s", r.api, r.to, what)})
	return len(t.page.Events) - 1
}

// onConnectionClosed records the requests that were in flight when a connection closed.
func (t *Recorder) onConnectionClosed(connection uint64) {
	if t.streams[2*connection] == nil {
		return
	}
	for _, c := range t.pendingCalls() {
		if c.connection == connection {
			t.recordRequest(t.inFlight[c], page.Lost, "but the connection closes without a response")
			delete(t.inFlight, c)
		}
	}
	delete(t.streams, 2*connection)
	delete(t.streams, 2*connection+1)
}

// pendingCalls returns the requests in flight, oldest first.
func (t *Recorder) pendingCalls() []callID {
	return slices.SortedFunc(maps.Keys(t.inFlight), func(a, b callID) int {
		return cmp.Or(cmp.Compare(t.inFlight[a].sentAt, t.inFlight[b].sentAt), cmp.Compare(a.connection, b.connection), cmp.Compare(a.correlation, b.correlation))
	})
}

// The evidence for a liveness violation is the requests that have waited longest.
const (
	minEvidenceWait    = time.Second
	maxEvidenceWaiters = 4
)

// recordPendingRequests records the requests that are in flight at the time of a violation.
func (t *Recorder) recordPendingRequests(invariant string) {
	isAboutTime := slices.Contains([]string{"Liveness", "Standstill", "GoesOnWithout"}, invariant)
	for i, c := range t.pendingCalls() {
		r := t.inFlight[c]
		waits := t.kernel.Now().Sub(r.sentAt).Round(time.Microsecond)
		at := t.recordRequest(r, page.Lost, fmt.Sprintf("and has had no response for %v", waits))
		t.page.Events[at].Proof = isAboutTime && i < maxEvidenceWaiters && waits > minEvidenceWait
	}
}

// maxEvidenceRequests is how many recent requests are evidence when a client detects a violation in
// a response.
const maxEvidenceRequests = 3

// markLastRequests marks a client's last requests as evidence, if that client detected the
// violation in the current step.
func (t *Recorder) markLastRequests() {
	if t.lastDeliveryAt != t.kernel.Now() || t.brokers[t.lastNode] != nil {
		return
	}
	left, who := maxEvidenceRequests, t.names[t.lastNode]
	for i := len(t.page.Events) - 1; i >= 0 && left > 0; i-- {
		if e := &t.page.Events[i]; e.Who == who && e.Mark == page.Sent {
			e.Proof = true
			left--
		}
	}
}

// frameScanner extracts the head of each frame from one direction of a connection.
type frameScanner struct {
	head      []byte // the first bytes of the current frame, as far as it has arrived
	remaining int    // bytes of the current frame to skip
}

// frameHeadBytes covers a frame's length, the request header, and the first fields of a produce
// request.
const frameHeadBytes = 64

// scan calls found with the head of each frame.
func (s *frameScanner) scan(bytes []byte, found func(head []byte)) {
	for len(bytes) > 0 {
		if s.remaining > 0 {
			skipped := min(s.remaining, len(bytes))
			s.remaining, bytes = s.remaining-skipped, bytes[skipped:]
			continue
		}
		s.head, bytes = append(s.head, bytes[0]), bytes[1:]
		if len(s.head) < 4 {
			continue
		}
		size := 4 + int(binary.BigEndian.Uint32(s.head))
		if read := min(size, frameHeadBytes); len(s.head) == read {
			found(s.head)
			s.head, s.remaining = s.head[:0], size-read
		}
	}
}

// isAcksZeroProduce reports whether the request is a produce request with acks=0, which gets no
// response. It assumes a null transactional ID, since transactional producers never use acks=0.
func isAcksZeroProduce(head []byte) bool {
	if binary.BigEndian.Uint16(head[4:]) != 0 || len(head) < 14 {
		return false
	}
	version, at := binary.BigEndian.Uint16(head[6:]), 14
	if length := int16(binary.BigEndian.Uint16(head[12:])); length > 0 {
		at += int(length) // client ID
	}
	switch {
	case version >= 9:
		at += 2 // empty tagged fields and null transactional ID
	case version >= 3:
		at += 2 // null transactional ID
	}
	return at+2 <= len(head) && binary.BigEndian.Uint16(head[at:]) == 0
}
