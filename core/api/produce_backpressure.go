package api

import (
	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/storage"
)

// held are produce requests that wait for room in the journal, in the order they came. While there is one, all later ones
// wait behind it: batches of one connection must not pass each other, and nobody starves.
//
// They wait only while partition logs lag behind the journal, which ends by itself. An error would tell clients to pause and to ask for
// metadata, and throughput would fall to a tenth of what the device takes. A disk without room is another matter: somebody has to make
// some, so produces are refused at once. What waits until its own timeout is over is refused too, and nothing of it was appended.
type held struct {
	directory *storage.Directory
	probe     env.Probe
	list      ordered.Queue[*produce]
	awaiting  bool
	goOn      func() // again, bound once
}

// isFirst says whether p is the next to go on.
func (h *held) isFirst(p *produce) bool { return !h.isEmpty() && h.list.First() == p }

func (h *held) isEmpty() bool { return h.list.Len() == 0 }

func (h *held) add(p *produce) {
	h.probe.Sometimes(env.MarkProduceHeld)
	h.list.Push(p)
	h.await()
}

// remove takes a request out that waits no longer, and says whether it was there.
func (h *held) remove(p *produce) bool { return ordered.Remove(&h.list, p) }

func (h *held) await() {
	if !h.awaiting {
		h.awaiting = true
		if h.goOn == nil {
			h.goOn = h.again
		}
		h.directory.AwaitRoom(h.goOn)
	}
}

// again goes on with those for whom there is room now. What is answered meanwhile may start further requests of its
// connection: they come in at the end, since the one at work is still on the list.
func (h *held) again() {
	h.awaiting = false
	for !h.isEmpty() {
		p := h.list.First()
		canRun := !p.away
		if mutant.On(mutant.HeldGoesOnTwice) {
			canRun = true
		}
		if !canRun {
			return // it is not ours to go on with: it calls again when it is back
		}
		p.run()
		if p.away { // it calls again when it is back: nothing passes it
			return
		}
		if !p.appended {
			h.await()
			return
		}
		h.list.Pop()
		p.held = false
	}
}
