package tiered

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
	"barnabas/sim/simstore"
)

const (
	// errorDelay is how long a remote read fails before consumers get KAFKA_STORAGE_ERROR.
	errorDelay = 10 * time.Second
	// promptly bounds the time of a request that does not wait for the object store.
	promptly = 200 * time.Millisecond
)

func playOutages(r *scenario.Run) {
	h := newHarness(r)
	p := h.createFilledTopic("remote", scenario.Shuffled(h, h.Brokers())...)
	scenario.Pick(h, h.surviveOutage, h.surviveOutage, h.surviveSlowStore, h.surviveLateUploads, h.surviveRandomFaults)(p)
	h.Step("the store works again")
	h.store.EndFaults()
	h.isStoreUnreliable = true // the brokers may still be backing off
	h.writeSegments(p, 1)
	h.awaitEvicted(p)
	ops.AwaitUnblocked(r, h.leader(p), "tiering")
	h.checkLog(p)
}

// surviveOutage checks that nothing but remote reads and eviction depends on the store (rule R6).
func (h *harness) surviveOutage(p *partition) {
	effect := scenario.Pick(h, simstore.Down, simstore.Deny, simstore.Hold)
	h.Step("all requests to the store fail or hang (effect %d)", effect)
	if effect == simstore.Hold {
		defer h.hold(anyRequest).release()
	} else {
		h.store.Inject(simstore.Rule{Effect: effect})
	}
	local := h.createTopicOn("local", [][]int32{h.Brokers()})[0]
	h.writeSegments(p, 2)
	h.writeSegments(local, 2)
	h.Sleep(3 * taskInterval)
	if effect != simstore.Hold {
		ops.AwaitBlocked(h.Run, h.leader(p), "tiering")
	}
	h.checkEvictedIsStored(p)
	h.changeLeader(p)
	if h.leader(local) != h.leader(p) {
		h.lead(local, h.leader(p))
	}
	h.checkMixedFetch(p, local)
	h.readToEnd(&consumer{partition: p, broker: h.leader(p), offset: h.localStart(p), maxBytes: 1 << 20})

	search := protocoltest.ListOffsets(p.topic, p.index, 0)
	search.TimeoutMs = int32(fetchWait.Milliseconds())
	h.Expect(scenario.Call[protocol.Message](h.To(h.leader(p)), search, scenario.Latest), protocol.ErrRequestTimedOut)

	began, requests := h.Now(), h.requestCount()
	h.awaitStorageError(&consumer{partition: p, broker: h.leader(p), maxBytes: 1 << 20})
	h.checkMixedFetch(p, local)
	const requestsPerSecond = 4
	h.checkAtMost("requests to the store during its outage", h.requestCount()-requests,
		requestsPerSecond*len(h.Brokers())*int(h.Now().Sub(began)/time.Second))
	scenario.Same(h.Run, "log start offset", h.logStart(p), p.start)
	h.checkEvictedIsStored(p)
	h.checkEvictedIsStored(local)
}

// checkMixedFetch checks that a partition whose remote records are unavailable does not delay the
// local records of another one in the same request.
func (h *harness) checkMixedFetch(remote, local *partition) {
	c := &consumer{partition: local, broker: h.leader(local), maxBytes: 1 << 20}
	request := h.fetchRequest(&consumer{partition: remote, maxBytes: 1 << 20})
	request.Topics = append(request.Topics, h.fetchRequest(c).Topics...)
	sent := h.To(c.broker).Send(request, scenario.Latest)
	if h.Sleep(promptly); sent.Ended == 0 {
		h.Wrong("a fetch of %v and %v is still waiting after %v, although the second has local records",
			remote, local, promptly)
	}
	row := &scenario.Await[*protocol.FetchResponse](sent).Responses[1].Partitions[0]
	if h.consume(c, row); c.offset == 0 {
		h.Wrong("%v beside a remote partition: got %v, want records", c, row.ErrorCode)
	}
}

// awaitStorageError checks that fetches of an unreadable offset return nothing at first, and then
// KAFKA_STORAGE_ERROR. Each must take its whole wait time, or the client would retry in a tight
// loop.
func (h *harness) awaitStorageError(c *consumer) {
	from := c.offset
	h.Within(errorDelay+4*fetchWait, func() string {
		sentAt := h.Now()
		code := h.fetch(c)
		if code != protocol.ErrNone && code != protocol.ErrKafkaStorageError || c.offset != from {
			h.Wrong("%v: got %v and offsets up to %d, want no records or %v",
				c, code, c.offset-1, protocol.ErrKafkaStorageError)
		}
		if took := h.Now().Sub(sentAt); took < fetchWait {
			h.Wrong("%v returned %v after %v, want after %v", c, code, took, fetchWait)
		}
		return unless(code == protocol.ErrKafkaStorageError, "%v returns no error", c)
	})
}

// surviveSlowStore checks that a consumer advances although each read outlasts its fetch.
func (h *harness) surviveSlowStore(p *partition) {
	h.Step("each request to the store takes longer than a fetch waits")
	h.store.Inject(simstore.Rule{Effect: simstore.Slow, Delay: 3 * fetchWait})
	h.writeSegments(p, 2)
	h.checkSearch(p)
	c := h.newConsumer(p, p.start)
	for i := 0; i < 3 && !c.isDone(); i++ {
		h.advance(c)
	}
	h.checkEvictedIsStored(p)
}

// surviveLateUploads fails the first attempt of each upload, which takes effect after later
// uploads.
func (h *harness) surviveLateUploads(p *partition) {
	const delay = 3 * time.Second
	h.Step("uploads time out, and take effect %v later", delay)
	isRetry := make(map[string]bool)
	h.store.Intercept = func(r *simstore.Request) {
		if isUpload(r) && !isRetry[r.Name] {
			r.Effect, r.Delay, isRetry[r.Name] = simstore.Late, delay, true
		}
	}
	for range 3 {
		h.writeSegments(p, 1)
		h.awaitEvicted(p)
	}
	h.store.Intercept = nil
	h.Sleep(delay)
}

// surviveRandomFaults writes and reads while requests fail, and return wrong bytes or listings.
func (h *harness) surviveRandomFaults(p *partition) {
	effects := scenario.Some(h, []simstore.Effect{
		simstore.Down, simstore.FailAfter, simstore.Late, simstore.ShortRead, simstore.FlipBit, simstore.WrongRange,
		simstore.WrongObject, simstore.Stale, simstore.Incomplete, simstore.ShortPage,
	})
	h.Step("some requests to the store have the effects %d", effects)
	for _, effect := range effects {
		h.store.Inject(simstore.Rule{Effect: effect, OneIn: 8, Delay: time.Second})
	}
	h.isStoreUnreliable = true
	for range 2 {
		h.writeSegments(p, 2)
		h.changeLeader(p)
		h.checkLog(p)
		h.checkEvictedIsStored(p)
	}
}
