package api

import (
	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/storage"
)

// backpressureQueue are produce requests that wait for room in the journal, in the order they came. While there is one, all later ones
// wait behind it: batches of one connection must not pass each other, and nobody starves.
//
// They wait only while partition logs lag behind the journal, which ends by itself. An error would tell clients to pause and to ask for
// metadata, and throughput would fall to a tenth of what the device takes. A disk without room is another matter: somebody has to make
// some, so produces are refused at once. What waits until its own timeout is over is refused too, and nothing of it was appended.
type backpressureQueue struct {
	directory *storage.Directory
	probe     env.Probe
	requests  ordered.Queue[*produceOp]
	isWaiting bool
	onSpace   func() // again, bound once
}

// isFirst says whether p is the next to go on.
func (h *backpressureQueue) isFirst(p *produceOp) bool {
	return !h.isEmpty() && h.requests.First() == p
}

func (h *backpressureQueue) isEmpty() bool { return h.requests.Len() == 0 }

func (h *backpressureQueue) add(p *produceOp) {
	h.probe.Sometimes(env.ProbeProduceHeld)
	h.requests.Push(p)
	h.awaitSpace()
}

// remove takes a request out that waits no longer, and says whether it was there.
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

// resume goes on with those for whom there is room now. What is answered meanwhile may start further requests of its
// connection: they come in at the end, since the one at work is still on the list.
func (h *backpressureQueue) resume() {
	h.isWaiting = false
	for !h.isEmpty() {
		p := h.requests.First()
		canRun := !p.isSuspended
		if mutant.On(mutant.HeldGoesOnTwice) {
			canRun = true
		}
		if !canRun {
			return // it is not ours to go on with: it calls again when it is back
		}
		p.appendRemaining()
		if p.isSuspended { // it calls again when it is back: nothing passes it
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
