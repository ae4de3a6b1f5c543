package tiered

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/simhook"
	"barnabas/sim/scenario"
	"barnabas/sim/simstore"
)

// costsSetup has a cache with room for a few chunks.
func costsSetup(d *scenario.Draws) scenario.Setup {
	s := scenario.Setup{Brokers: scenario.Pick(d, 1, 1, 3), NoRandomization: true}
	s = withLimit(s, simhook.KnobRemoteCache, simhook.KnobRemoteCache.Min())
	s = withLimit(s, simhook.KnobChunkBytes, 2*segmentBytes)
	return withStore(d, withLimit(s, simhook.KnobObjectBytes, 4*segmentBytes))
}

func playCosts(r *scenario.Run) {
	h := newHarness(r)
	if len(h.Brokers()) > 1 {
		h.runOneOf(h.countElectionRequests, h.countBootstrapBytes)
	} else {
		h.runOneOf(h.countElectionRequests, h.countReaderBytes, h.checkQuotas)
	}
}

func (h *harness) checkAtMost(what string, cost, bound int) {
	h.Trace(func() string { return fmt.Sprintf("scenario: %s: %d (limit %d)", what, cost, bound) })
	if cost > bound {
		h.Excessive("%s: got %d, want at most %d", what, cost, bound)
	}
}

// createBacklog creates a topic whose partitions have that many closed segments each, and which is
// not tiered yet.
func (h *harness) createBacklog(partitions, segments int, replicas []int32) []*partition {
	all := h.createTopicOn("backlog", slices.Repeat([][]int32{replicas}, partitions), tieredConfig, "false")
	for _, p := range all {
		h.writeSegments(p, segments)
	}
	return all
}

func (h *harness) tierBacklog(all []*partition) {
	h.setConfig(all[0], tieredConfig, "true")
	for _, p := range all {
		h.awaitEvicted(p)
	}
}

// storedBytes returns the size of all objects of the partitions.
func (h *harness) storedBytes(all ...*partition) (size int) {
	for _, p := range all {
		for _, o := range h.objects(p) {
			content, _ := h.store.Read(o.name)
			size += len(content)
		}
	}
	return size
}

// countElectionRequests checks that idle partitions, elections and restarts cause no request. A new
// leader lists its partitions only after some task intervals.
func (h *harness) countElectionRequests() {
	all := h.createBacklog(4, 2, h.Brokers())
	h.tierBacklog(all)
	h.Sleep(settleTime)
	before := h.requestCount()
	h.Sleep(settleTime)
	h.checkAtMost("requests for idle partitions", h.requestCount()-before, 0)
	if len(h.Brokers()) > 1 {
		h.lead(all[0], h.Brokers()[1])
	} else {
		h.changeLeader(all[0])
	}
	h.Sleep(2 * taskInterval)
	h.checkAtMost("requests after an election", h.requestCount()-before, 0)
}

// countBootstrapBytes checks that a new replica copies only the local tail of a long log.
func (h *harness) countBootstrapBytes() {
	p := h.createBacklog(1, 60, h.Brokers()[:1])[0]
	h.tierBacklog([]*partition{p})
	transferred := func() int {
		_, sent, _ := h.Traffic(1)
		return int(sent + h.store.BytesGot)
	}
	before := transferred()
	h.BeginReassignment(p.topic, p.index, h.Brokers()[:2])
	h.Calm()
	h.checkAtMost("bytes transferred for a new replica", transferred()-before, p.bytesIn(0, p.end)/3)
}

// countReaderBytes checks that each byte is downloaded about once, although slow readers together
// want more chunks than the cache holds.
func (h *harness) countReaderBytes() {
	const readers, maxPuts = 24, 4
	all := h.createBacklog(readers, 3, h.Brokers())
	uploads := h.hold(isUpload)
	h.setConfig(all[0], tieredConfig, "true")
	h.Sleep(settleTime)
	h.checkAtMost("concurrent uploads", len(uploads.requests), maxPuts)
	uploads.release()
	h.tierBacklog(all)
	h.store.Latency = 20 * time.Millisecond
	before, running := h.store.BytesGot, readers
	for _, p := range all {
		h.Go(func(r *scenario.Run) {
			reader := newHarness(r)
			c := &consumer{partition: p, broker: h.leader(p), maxBytes: 1}
			for !c.isDone() {
				reader.advance(c)
				r.Sleep(50 * time.Millisecond)
			}
			running--
		})
	}
	h.Within(recoveryTime, func() string { return unless(running == 0, "%d readers have not finished", running) })
	h.checkAtMost("bytes downloaded for slow readers", int(h.store.BytesGot-before), h.storedBytes(all...)*6/5)
}

// checkQuotas checks that uploads and downloads take as long as their rates imply. Both may exceed
// them by one object, and downloads also by a burst of one second.
func (h *harness) checkQuotas() {
	const rate, objectBytes = 8 * segmentBytes, 5 * segmentBytes
	p := h.createBacklog(1, 30, h.Brokers())[0]
	checkRate := func(config string, burst int, transfer func() int) {
		h.Set(scenario.BrokerSettings, "", config, itoa(rate))
		began := h.Now()
		size := transfer()
		allowed := int(h.Now().Sub(began) * rate / time.Second)
		h.checkAtMost("bytes transferred under "+config, size, allowed+burst)
		h.checkAtMost("bytes that "+config+" would have allowed", allowed, 2*size)
	}
	checkRate("remote.log.manager.copy.max.bytes.per.second", objectBytes, func() int {
		h.tierBacklog([]*partition{p})
		return h.storedBytes(p)
	})
	gets := h.store.Requests[simstore.OpGet]
	checkRate("remote.log.manager.fetch.max.bytes.per.second", objectBytes+rate, func() int {
		h.readToEnd(h.newConsumer(p, 0))
		return p.bytesIn(0, h.localStart(p))
	})
	h.checkAtMost("GET requests for one reader", int(h.store.Requests[simstore.OpGet]-gets), 4*len(h.objects(p)))
}
