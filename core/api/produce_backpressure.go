package api

import (
	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/simhook"
	"barnabas/core/storage"
)

// backpressureQueue holds produce requests that wait for journal space, in arrival order. While it
// is not empty, all later produces queue too, so that batches of one connection stay in order and
// no request starves.
//
// Requests wait only while writeback lags behind the journal, which resolves without intervention.
// An error would make clients back off and refresh metadata, and throughput would drop to a tenth
// of the device's. A full disk needs an operator, so produces are then rejected immediately. A
// request that times out in the queue is rejected without its queued batches being appended.
type backpressureQueue struct {
	directory *storage.Directory
	probe     env.Probe
	requests  ordered.Queue[*produceOp]
	isWaiting bool
	onSpace   func() // resume, bound once
}

// isFirst reports whether p is at the head of the queue.
func (h *backpressureQueue) isFirst(p *produceOp) bool {
	return !h.isEmpty() && h.requests.First() == p
}

func (h *backpressureQueue) isEmpty() bool { return h.requests.Len() == 0 }

func (h *backpressureQueue) add(p *produceOp) {
	h.probe.Hit(simhook.ProbeProduceHeld)
	h.requests.Push(p)
	h.awaitSpace()
}

// remove removes p and reports whether it was queued.
func (h *backpressureQueue) remove(p *produceOp) bool { return ordered.Remove(&h.requests, p) }

func (h *backpressureQueue) awaitSpace() {
	if !h.isWaiting {
		h.isWaiting = true
		if h.onSpace == nil {
			h.onSpace = h.resume
		}
		h.directory.AwaitCapacity(h.onSpace)
	}
}

// resume appends queued requests until the journal is full again. Completing a request may start
// further requests of its connection. These join the tail, because the current request is still in
// the queue.
func (h *backpressureQueue) resume() {
	h.isWaiting = false
	for !h.isEmpty() {
		p := h.requests.First()
		canRun := !p.isSuspended
		if mutant.On(mutant.HeldGoesOnTwice) {
			canRun = true
		}
		if !canRun {
			return // produceOp.resume will call this method again
		}
		p.appendRemaining()
		if p.isSuspended { // the request stays at the head, and produceOp.resume will call this method again
			return
		}
		if !p.appended {
			h.awaitSpace()
			return
		}
		h.requests.Pop()
		p.isQueued = false
	}
}
