package api

import (
	"errors"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// Faults has requests of clients fail on command.
type Faults interface {
	// Draw says what happens to a request. It is asked once for each, before anything is done, by the broker that the client has asked.
	// things calls its argument with each thing that the request names. Nil: the request is served as ever.
	Draw(r *wire.Request, resources func(func(NamedResource))) *Fault
	// Any says whether a request may fail. Consumers have no fetch sessions meanwhile: the fault may be of a partition that they would name no
	// more.
	Any() bool
}

// Fault is what happens to one request. It acts before anything was done, or when all was decided, never between.
type Fault struct {
	Delay time.Duration // before anything is done
	Lost  bool          // the request: nothing is done, and its connection ends

	Error protocol.Error           // the request is refused with it, unless it is ErrNone
	Of    func(NamedResource) bool // says what is refused; nil: everything

	AnswerDelay time.Duration // when everything is done
	AnswerLost  bool          // and the connection ends

	// Throttle is how long the connection's later requests wait, from the answer on. Throttled writes into the answer that the client should
	// wait so long.
	Throttle  time.Duration
	Throttled func(response protocol.Message)
}

// errInjectedDrop is why a connection ends.
var errInjectedDrop = errors.New("a fault on command has lost what belongs there")

// injectFault asks for the request's fault, and has it act. It says whether somebody else goes on with the request, or nobody.
func (h *Handlers) injectFault(r *wire.Request) (isHandled bool) {
	if isInterBroker(r) {
		return false
	}
	fault := h.options.Faults.Draw(r, func(f func(NamedResource)) { h.forEachResource(r, f) })
	if fault == nil {
		return false
	}
	if fault.AnswerLost || fault.AnswerDelay > 0 || fault.Throttle > 0 {
		r.InterceptResponse(func() {
			if fault.Throttle > 0 {
				injectThrottle(fault, r)
			}
			h.delayOrDrop(fault.AnswerDelay, fault.AnswerLost, r, r.ReleaseResponse)
		})
	}
	if fault.Delay == 0 && !fault.Lost {
		return h.rejectByFault(fault, r)
	}
	r.PauseConnection() // batches of one connection must not pass each other
	h.delayOrDrop(fault.Delay, fault.Lost, r, func() {
		r.ResumeConnectionAfter(func() {
			if !h.rejectByFault(fault, r) {
				h.dispatch(r)
			}
		})
	})
	return true
}

// injectThrottle does with an answer, and with its connection, what a quota does.
func injectThrottle(fault *Fault, r *wire.Request) {
	if response := r.InterceptedResponse(); response != nil {
		fault.Throttled(response)
	}
	r.Connection().Mute(fault.Throttle)
}

// delayOrDrop goes on when the time is over, unless what belongs there is lost.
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

// rejectByFault refuses the request as a whole, if the fault wants that, and says so. If it is about some of the things that the request names,
// and these have errors of their own, the handler finds it where it checks them.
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

// injectedError returns the error of a thing that a fault refuses, or nil.
func injectedError(r *wire.Request, resource NamedResource) error {
	if r == nil || r.Note == nil {
		return nil
	}
	if fault, ok := r.Note.(*Fault); ok && fault.Of(resource) {
		return fault.Error
	}
	return nil
}

// isInterBroker says whether another broker asks, on behalf of no client or of one that asked there.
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
