package txnfence

import (
	"math"
	"testing"

	"barnabas/core/task"
)

// recipient passes requests through a Fence, each one later than the one before.
type recipient struct {
	t     *testing.T
	fence Fence
	now   task.Instant
}

func (r *recipient) open(canRetry bool) Request {
	r.now++
	return Request{Connection: uint64(r.now), Opened: r.now, CanRetry: canRetry}
}

func (r *recipient) expect(what string, request Request, want bool) {
	r.t.Helper()
	r.now++
	if request.Received == 0 {
		request.Received = r.now
	}
	if got := r.fence.Admit(&request, r.now); got != want {
		r.t.Fatalf("%s admitted: got %t, want %t", what, got, want)
	}
	if want {
		r.fence.Accept(&request, r.now)
	}
}

func TestNewerConnectionFencesOlderOnesOfAnyClient(t *testing.T) {
	for _, canRetry := range []bool{true, false} {
		r := &recipient{t: t}
		abandoned := r.open(canRetry)
		r.expect("first request", abandoned, true)
		r.expect("second request", abandoned, true)
		next := r.open(canRetry)
		r.expect("retry on a new connection", next, true)
		r.expect("late request", abandoned, false)
		r.expect("next request", next, true)
		abandoned.Epoch++
		r.expect("request of a new epoch", abandoned, true)
	}
}

func TestClientThatCannotRetryKeepsItsConnection(t *testing.T) {
	r := &recipient{t: t}
	c := r.open(false)
	r.expect("first request", c, true)
	r.fence.SuspectAll(0, r.now)
	r.expect("request after an abort", c, true)
}

func TestOnlyARetryClearsASuspectConnection(t *testing.T) {
	for _, first := range []int32{0, 7, math.MaxInt32 - 1} {
		r := &recipient{t: t}
		c := r.open(true)
		r.fence.SuspectAll(0, r.now)
		batch := func(i int32) Request {
			c.Sequence = (first + i) & math.MaxInt32
			return c
		}
		for i := range int32(5) {
			r.expect("pipelined batch", batch(i), false)
		}
		early := batch(0)
		early.Received = 1
		r.expect("copy that arrived before the rejection", early, false)
		r.expect("retry", batch(0), true)
		r.expect("next batch", batch(1), true)
	}
}

// The retry may itself be late by the time that it arrives.
func TestRejectionClearsNoConnectionAfterTheProducerHasContinued(t *testing.T) {
	r := &recipient{t: t}
	abandoned, used := r.open(true), r.open(true)
	r.expect("first request", used, true)
	r.expect("request on another connection", abandoned, false)
	r.expect("second request", used, true)
	r.expect("late retry", abandoned, false)
}

func TestRejectionsAreBounded(t *testing.T) {
	r := &recipient{t: t}
	var pool [maxRejections + 1]Request
	for i := range pool {
		pool[i] = r.open(true)
	}
	r.fence.SuspectAll(0, r.now)
	for _, c := range pool {
		r.expect("first attempt", c, false)
	}
	r.expect("forgotten connection", pool[0], false)
	r.expect("its retry", pool[0], true)
}
