package access

import (
	"fmt"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// idle checks that a connection is closed after the idle timeout passes without a request or
// response. A connection with a pending request is not idle.
func (w *connectionsRun) idle() {
	r, longest, since := w.r, durationConfig(w.r, "connections.max.idle.ms"), w.r.Now()
	l := w.dial()
	for range r.Below(3) {
		wait := scenario.Pick(r, 0, time.Second, longest+time.Second)
		r.Sleep(scenario.Pick(r, longest/4, longest-slack))
		r.Step("an idle connection sends a fetch that waits for %v", wait)
		c := l.send(w.longPollRequest(wait), scenario.Latest)
		r.Expect(l.mustReceive(c))
		checkDuration(r, "the response", c.respondedAt.Sub(c.sentAt), wait)
		since = c.sentAt.Add(wait)
	}
	r.Step("a connection is idle")
	l.awaitClose(since, longest)
}

// queueBehindLongPoll returns a connection with a long-polling fetch and count requests of the
// given size queued behind it.
func (w *connectionsRun) queueBehindLongPoll(count, bytes int) (l *rawConn, calls []*call) {
	l = w.dial()
	calls = append(calls, l.send(w.longPollRequest(time.Hour), scenario.Latest))
	for range count {
		c := l.prepare(protocol.NewApiVersionsRequest(), 0)
		l.write(padded(c, bytes))
		calls = append(calls, c)
	}
	return l, calls
}

// hangUp disconnects clients that have pending requests, some in the middle of a frame. The broker
// must release everything that it held for them.
func (w *connectionsRun) hangUp() {
	r := w.r
	r.Step("clients disconnect while their requests are pending")
	for range 5 {
		l, _ := w.queueBehindLongPoll(r.Below(5), 1000)
		if r.OneIn(2) {
			l.write(padded(l.prepare(protocol.NewApiVersionsRequest(), 0), 30_000)[:r.Between(1, 30_000)])
		}
		r.Sleep(20 * time.Millisecond)
		l.close()
	}
	r.Within(time.Second, func() string {
		if n := r.Process(1).Abandoned(); n > 0 {
			return fmt.Sprintf("%d requests of closed connections are still in progress", n)
		}
		return ""
	})
}

// memoryPressure queues more than 1 MiB behind a long-polling fetch, which must then complete
// early.
func (w *connectionsRun) memoryPressure() {
	w.r.Step("queue large requests behind a parked fetch")
	l, calls := w.queueBehindLongPoll(17, 64<<10)
	for _, c := range calls {
		w.r.Expect(l.mustReceive(c))
	}
	checkDuration(w.r, "the last response", w.r.Now().Sub(calls[0].sentAt), 0)
	l.close()
}

// unreadResponses has one client leave more response bytes unread than the budget for all clients.
// Other clients can still produce immediately, and can fetch once the broker closes that connection
// after five seconds. If the client resumes reading before then, it receives all of its responses.
func (w *connectionsRun) unreadResponses() {
	const patience = 5 * time.Second
	r, l := w.r, w.dial()
	r.Step("a client does not read its responses")
	request := r.FetchRequest(pipelineTopic, 0, r.Write(pipelineTopic, 0, r.Values(strings.Repeat("v", 60_000))))
	w.end++
	l.isPaused = true
	var calls []*call
	for range 12 {
		calls = append(calls, l.send(request, scenario.Latest))
	}
	r.Sleep(slack)
	other, since := w.dial(), r.Now()
	fetch := other.send(request, scenario.Latest)
	w.checkEndOffset()
	checkDuration(r, "the response to a producer", r.Now().Sub(since), 0)
	if r.OneIn(2) {
		r.Sleep(patience - 4*slack)
		l.resumeReading()
		for _, c := range calls {
			r.Expect(l.mustReceive(c))
		}
	}
	// the client gets a few more seconds for the bytes that were in flight
	if r.Expect(other.mustReceive(fetch)); fetch.respondedAt.Sub(since) > 2*patience {
		r.Missing("another client's fetch completed only after %v", fetch.respondedAt.Sub(since))
	}
	l.resumeReading()
	l.close()
	other.close()
}

// slowConsumer has one client fetch more than the budget for all clients in one request, and not read
// it. Another client's fetch must not wait for that (rule T9).
func (w *connectionsRun) slowConsumer() {
	r := w.r
	r.Step("a consumer does not read a large response")
	first := w.end
	for range 12 {
		r.Write(pipelineTopic, 0, r.Values(strings.Repeat("v", 60_000)))
		w.end++
	}
	slow, other := w.dial(), w.dial()
	slow.isPaused = true
	slow.ping() // the client holds this response, and reads no further
	slow.send(r.FetchRequest(pipelineTopic, 0, first), scenario.Latest)
	r.Sleep(slack)
	since := r.Now()
	fetch := other.send(r.FetchRequest(pipelineTopic, 0, w.end), scenario.Latest)
	r.Expect(other.mustReceive(fetch))
	checkDuration(r, "the response to another consumer", fetch.respondedAt.Sub(since), 0)
	slow.resumeReading()
	slow.close()
	other.close()
}
