package api

import (
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// errUnfinished is the result of a call that a partial response has not waited for.
const errUnfinished = protocol.ErrRequestTimedOut

// partialResponse decides when to respond to a request of several calls, whose results start as
// errUnfinished. A client gets its response when all calls have finished. Another broker also gets
// it when some have, and the others take much longer (rule T10).
type partialResponse struct {
	loop       *task.Loop
	start      task.Instant
	isFromPeer bool
	unfinished int
	timer      task.Timer
	respond    func()
	isSent     bool
}

// newPartialResponse calls respond once, and at once if there are no calls. r may be nil.
func (h *Handlers) newPartialResponse(r *wire.Request, calls int, respond func()) *partialResponse {
	p := &partialResponse{loop: h.env.Loop, start: h.env.Loop.Now(), unfinished: calls, respond: respond}
	if r != nil {
		id := r.Header.ClientId.Value
		p.isFromPeer = id == wire.ClientTransactions || id == wire.ClientShareGroups
	}
	if calls == 0 {
		p.send()
	}
	return p
}

// finish ends one call. It runs setResult unless the response has been sent.
func (p *partialResponse) finish(setResult func()) {
	if p.isSent {
		return
	}
	setResult()
	p.unfinished--
	switch now := p.loop.Now(); {
	case p.unfinished == 0:
		p.send()
	case p.isFromPeer && !p.timer.IsSet():
		// If all commits are slow, so was the first, and repeating the others would only add load. The
		// margin lets the request become overdue at its sender first.
		p.loop.Arm(&p.timer, now.Add(now.Sub(p.start)+overdueTime*5/4), p.send)
	}
}

func (p *partialResponse) send() {
	p.isSent = true
	p.timer.Stop()
	p.respond()
}
