package api_test

import (
	"errors"
	"testing"
	"time"

	"barnabas/core/api"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/wire"
)

// endOf returns the end offset of the topic's first partition.
func endOf(r *harness, topic string) int64 {
	return r.request(listOffsets(topic, -1), 7).(*protocol.ListOffsetsResponse).Topics[0].Partitions[0].Offset
}

// A dropped request has no effect. A request whose response is dropped takes full effect, but the
// client does not learn of it.
func TestRequestsAndResponsesAreLost(t *testing.T) {
	faults := &resourceFault{index: -1}
	r, _, _ := newResourceHarness(t, faults)
	for _, tt := range []struct {
		name   string
		fault  api.Fault
		stored int64
	}{
		{"the request", api.Fault{Lost: true}, 0},
		{"the request, late", api.Fault{Lost: true, Delay: time.Second}, 0},
		{"the response", api.Fault{LoseResponse: true}, 1},
		{"the response, late", api.Fault{LoseResponse: true, ResponseDelay: time.Second}, 2},
	} {
		faults.fault = &tt.fault
		began := r.machine.Kernel.Now()
		q := r.send(produce("led", -1, batch("x"), 9), 9)
		r.waitUntil(tt.name, func() bool { return q.done })
		faults.fault = nil
		if q.err == nil {
			t.Errorf("%s is lost, but the client got a response", tt.name)
		}
		if took, minimum := r.machine.Kernel.Now().Sub(began), tt.fault.Delay+tt.fault.ResponseDelay; took < minimum {
			t.Errorf("%s is lost after %v, want %v", tt.name, took, minimum)
		}
		if end := endOf(r, "led"); end != tt.stored {
			t.Errorf("%s is lost: %d records are stored, want %d", tt.name, end, tt.stored)
		}
	}
}

// delayFirst applies its fault to the next request only.
type delayFirst struct {
	fault *api.Fault
	keys  []int16
}

func (f *delayFirst) Draw(r *wire.Request, _ func(func(api.NamedResource))) *api.Fault {
	f.keys = append(f.keys, r.Header.RequestApiKey)
	fault := f.fault
	f.fault = nil
	return fault
}

func (f *delayFirst) Any() bool { return f.fault != nil }

// A delay before or after processing also holds back later requests, which preserves the order on a
// connection.
func TestDelaysKeepTheOrder(t *testing.T) {
	faults := &delayFirst{}
	r, _, _ := newResourceHarness(t, faults)
	for i, fault := range []api.Fault{{Delay: 2 * time.Second}, {ResponseDelay: 2 * time.Second}, {Delay: time.Second, ResponseDelay: time.Second}} {
		faults.fault = &fault
		began := r.machine.Kernel.Now()
		all := r.sendOver(r.peer(), 9, produce("led", -1, batch("first"), 9), produce("led", -1, batch("second"), 9), listOffsets("led", -1))
		r.waitUntil("the responses", func() bool { return all[2].done })
		for k, q := range all[:2] {
			row := q.response.(*protocol.ProduceResponse).Responses[0].PartitionResponses[0]
			if row.ErrorCode != protocol.ErrNone || row.BaseOffset != int64(2*i+k) || q.at.Sub(began) < 2*time.Second {
				t.Errorf("%+v: batch %d has offset %d after %v (%s)", fault, k, row.BaseOffset, q.at.Sub(began), row.ErrorCode)
			}
		}
	}
}

// A client that disconnects while its request or response is delayed leaks nothing.
func TestAClientLeavesDuringADelay(t *testing.T) {
	faults := &delayFirst{}
	r, _, _ := newResourceHarness(t, faults)
	for i, fault := range []api.Fault{{Delay: time.Second}, {ResponseDelay: time.Second}, {ResponseDelay: time.Second, LoseResponse: true}} {
		faults.fault = &fault
		peer := r.peer()
		r.sendOver(peer, 9, produce("led", -1, batch("x"), 9))
		r.advance(500 * time.Millisecond)
		r.clientMachine.Do(peer.Close)
		r.advance(time.Second)
		if end := endOf(r, "led"); end != int64(i+1) {
			t.Errorf("%+v: %d records are stored", fault, end)
		}
	}
}

// Requests that a broker sends on a client's behalf, to itself or to others, are not subject to
// fault injection.
func TestFaultIsChosenOncePerRequest(t *testing.T) {
	faults := &delayFirst{}
	r, _, _ := newResourceHarness(t, faults)
	faults.keys = nil
	r.request(protocoltest.Metadata("unheard-of"), 12) // auto-creates the topic
	waits := fetch("led", 0, 12)
	waits.MaxWaitMs, waits.MinBytes = 3000, 1
	r.request(waits, 12)
	if len(faults.keys) != 2 {
		t.Errorf("faults were chosen for API keys %v", faults.keys)
	}
}

// A fault may target any partition, including one that an incremental fetch would omit, so fetch
// sessions are disabled while faults are active.
func TestFetchesNameAllPartitions(t *testing.T) {
	faults := &resourceFault{index: -1}
	r, _, _ := newResourceHarness(t, faults)
	full := r.request(sessionFetchRequest(12, 0, 0, "led"), 12).(*protocol.FetchResponse)
	if full.SessionId == 0 {
		t.Fatal("no session was created although no fault is active")
	}
	faults.fault = &api.Fault{}
	if next := r.request(sessionFetchRequest(12, full.SessionId, 1), 12).(*protocol.FetchResponse); next.ErrorCode != protocol.ErrFetchSessionIdNotFound {
		t.Errorf("the session survived: %s", next.ErrorCode)
	}
	if again := r.request(sessionFetchRequest(12, 0, 0, "led"), 12).(*protocol.FetchResponse); again.SessionId != 0 || len(again.Responses) != 1 {
		t.Errorf("session %d was created", again.SessionId)
	}
}

// A throttled request gets an immediate response with the throttle time. Later requests on the
// connection wait.
func TestThrottledConnectionsWait(t *testing.T) {
	faults := &delayFirst{}
	r, _, _ := newResourceHarness(t, faults)
	for _, acks := range []int16{-1, 0} {
		faults.fault = &api.Fault{Throttle: 3 * time.Second, Throttled: func(response protocol.Message) {
			response.(*protocol.ProduceResponse).ThrottleTimeMs = 3000
		}}
		began := r.machine.Kernel.Now()
		all := r.sendOver(r.peer(), 9, produce("led", acks, batch("first"), 9), listOffsets("led", -1))
		r.waitUntil("the responses", func() bool { return all[1].done })
		if took := all[1].at.Sub(began); took < 3*time.Second {
			t.Errorf("acks=%d: the next request completed after %v", acks, took)
		}
		if acks == 0 {
			continue
		}
		if response := all[0].response.(*protocol.ProduceResponse); response.ThrottleTimeMs != 3000 || all[0].at.Sub(began) > time.Second {
			t.Errorf("responded after %v with a throttle time of %d ms", all[0].at.Sub(began), response.ThrottleTimeMs)
		}
	}
}

// With acks=0 there is no response to drop, but the connection is still closed.
func TestNoResponseIsLost(t *testing.T) {
	faults := &delayFirst{}
	r, _, _ := newResourceHarness(t, faults)
	faults.fault = &api.Fault{LoseResponse: true}
	all := r.sendOver(r.peer(), 9, produce("led", 0, batch("first"), 9), listOffsets("led", -1))
	r.waitUntil("the connection close", func() bool { return all[1].done })
	if end := endOf(r, "led"); !errors.Is(all[0].err, env.ErrClosed) || end != 1 {
		t.Errorf("%d records are stored, and the connection ended with %v", end, all[0].err)
	}
}
