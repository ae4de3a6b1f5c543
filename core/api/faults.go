package api

import (
	"errors"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// Faults injects faults into client requests.
type Faults interface {
	// Draw returns the fault for a request, or nil to serve it normally. The broker that received
	// the request calls it once, before any processing. resources calls its argument with each
	// resource that the request names.
	Draw(r *wire.Request, resources func(func(NamedResource))) *Fault
	// Any reports whether any fault is active. Consumers get no fetch sessions while one is,
	// because an incremental fetch would not name the partition that the fault targets.
	Any() bool
}

// Fault is the fault injected into one request. It takes effect before the request is processed or
// after it has completed, never in between.
type Fault struct {
	Delay time.Duration // before the request is processed
	Lost  bool          // drop the request unprocessed and close its connection

	Error protocol.Error           // reject the request with this code, unless it is ErrNone
	Of    func(NamedResource) bool // selects the resources that get Error; nil selects all

	ResponseDelay time.Duration // after the request was processed
	LoseResponse  bool          // drop the response and close the connection

	// Throttle is how long the connection is muted after the response. Throttled writes that
	// throttle time into the response.
	Throttle  time.Duration
	Throttled func(response protocol.Message)
}

// errInjectedDrop is the reason for closing a connection whose request or response was dropped.
var errInjectedDrop = errors.New("an injected fault dropped the request or its response")

// injectFault applies the request's fault, if any. It reports whether the fault has taken over the
// request, in which case the caller must not dispatch it.
func (h *Handlers) injectFault(r *wire.Request) (isHandled bool) {
	if isInterBroker(r) {
		return false
	}
	fault := h.options.Faults.Draw(r, func(f func(NamedResource)) { h.forEachResource(r, f) })
	if fault == nil {
		return false
	}
	if fault.LoseResponse || fault.ResponseDelay > 0 || fault.Throttle > 0 {
		r.InterceptResponse(func() {
			if fault.Throttle > 0 {
				injectThrottle(fault, r)
			}
			h.delayOrDrop(fault.ResponseDelay, fault.LoseResponse, r, r.ReleaseResponse)
		})
	}
	if fault.Delay == 0 && !fault.Lost {
		return h.rejectByFault(fault, r)
	}
	r.PauseConnection() // later batches of the connection must not overtake this one
	h.delayOrDrop(fault.Delay, fault.Lost, r, func() {
		r.ResumeConnectionAfter(func() {
			if !h.rejectByFault(fault, r) {
				h.dispatch(r)
			}
		})
	})
	return true
}

// injectThrottle sets the throttle time and mutes the connection, as a quota violation would.
func injectThrottle(fault *Fault, r *wire.Request) {
	if response := r.InterceptedResponse(); response != nil {
		fault.Throttled(response)
	}
	r.Connection().Mute(fault.Throttle)
}

// delayOrDrop waits for the delay, and then calls resume or, if lost is set, closes the connection.
func (h *Handlers) delayOrDrop(delay time.Duration, lost bool, r *wire.Request, resume func()) {
	if lost {
		resume = func() { r.CloseConnection(errInjectedDrop) }
	}
	if delay == 0 {
		resume()
		return
	}
	h.env.Loop.At(h.env.Loop.Now().Add(delay), resume)
}

// rejectByFault rejects the whole request if the fault calls for that, and reports whether it did.
// If the fault selects resources and the response has per-resource errors, it attaches the fault to
// the request instead, and the handler's check of each resource finds it.
func (h *Handlers) rejectByFault(fault *Fault, r *wire.Request) bool {
	if fault.Error == protocol.ErrNone {
		return false
	}
	if fault.Of != nil && h.specs.Of(r.Message).OnPartialFailure != RestSkipped {
		r.Note = fault
		return false
	}
	h.reject(r, fault.Error)
	return true
}

// injectedError returns the error that a fault injects for the resource, or nil.
func injectedError(r *wire.Request, resource NamedResource) error {
	if r == nil || r.Note == nil {
		return nil
	}
	if fault, ok := r.Note.(*Fault); ok && fault.Of(resource) {
		return fault.Error
	}
	return nil
}

// isInterBroker reports whether r comes from another broker, either on its own behalf or for one of
// its clients.
func isInterBroker(r *wire.Request) bool {
	switch m := r.Message.(type) {
	case *protocol.FetchRequest:
		return m.ReplicaId >= 0 || m.ReplicaState.ReplicaId >= 0
	case *protocol.OffsetForLeaderEpochRequest:
		return m.ReplicaId >= 0
	case *protocol.AddPartitionsToTxnRequest:
		return r.Header.RequestApiVersion >= 4
	case *protocol.WriteTxnMarkersRequest, *protocol.InitializeShareGroupStateRequest, *protocol.ReadShareGroupStateRequest,
		*protocol.WriteShareGroupStateRequest, *protocol.DeleteShareGroupStateRequest, *protocol.ReadShareGroupStateSummaryRequest:
		return true
	}
	return false
}
