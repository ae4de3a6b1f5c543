package access

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

func quotasSetup(d *scenario.Draws) scenario.Setup {
	return withQuotaWindows(d, withAuthorizer(withFrequentSnapshots(d), true), "")
}

// bandwidthRun has clients produce and consume under byte rate quotas. Broker n leads partition n-1
// of both topics.
type bandwidthRun struct {
	bucketModel
	window        float64 // in milliseconds
	batchBytes    int     // the size of each batch in the topic that is consumed
	hasShareGroup bool
}

const (
	writtenTopic = "written"
	readTopic    = "read"
	batchesRead  = 8
)

func playQuotas(r *scenario.Run) {
	w := &bandwidthRun{window: 1000 * float64(intConfig(r, "quota.window.size.seconds"))}
	w.bucketModel = bucketModel{
		quotaModel: quotaModel{r: r, keys: []string{produceRate, consumeRate}, rates: []float64{500, 800, 1300, 2100}},
		burstMs:    w.window * float64(max(intConfig(r, "quota.window.num")-1, 1)), buckets: make(map[bucketKey]*quotaBucket),
	}
	w.createTopics()
	for range r.Between(12, 18) {
		if r.OneIn(14) {
			disruptNode(r, w.alter)
		}
		w.alter()
		for range r.Between(1, 4) {
			scenario.Pick(r, w.produce, w.produce, w.fetch, w.fetch, w.shareOrFollowerFetch)()
		}
		w.describe()
		r.Sleep(time.Duration(scenario.Pick(r, 0, 0, 0, 300, 1500)) * time.Millisecond)
	}
	if r.OneIn(3) {
		w.manyClients()
	}
	r.Step("set an IP quota, which each broker must pass to its host")
	r.Expect(scenario.CallController[protocol.Message](r, &protocol.AlterClientQuotasRequest{Entries: []quotaChange{{
		Entity: []protocol.AlterClientQuotasRequestEntityData{{EntityType: "ip"}},
		Ops:    []protocol.OpData{{Key: "connection_creation_rate", Value: 1000}},
	}}}, scenario.Latest))
}

func (w *bandwidthRun) createTopics() {
	r, replicas := w.r, mapSlice(w.r.Brokers(), func(id int32) []int32 { return []int32{id} })
	r.MakeTopicOn(writtenTopic, replicas)
	r.MakeTopicOn(readTopic, replicas)
	b := r.Values(strings.Repeat("r", r.Between(700, 2500)))
	w.batchBytes = len(b.Bytes())
	for i := range batchesRead * len(replicas) {
		r.Write(readTopic, int32(i/batchesRead), b)
	}
	if w.hasShareGroup = len(replicas) == 1 && r.OneIn(2); w.hasShareGroup {
		joinShareGroup(r, r.Any(), nobody, readTopic)
	}
}

// produce checks that the whole request counts against the quota. With acks=0 no response carries
// the throttle time, but the next request is still delayed.
func (w *bandwidthRun) produce() {
	r := w.r
	l, client, broker := w.connectRandomClient("produces")
	request := r.ProduceRequest(writtenTopic, broker-1, r.Values(strings.Repeat("w", r.Between(1, 2*int(w.burstMs)))).Bytes())
	if request.Acks = scenario.Pick[int16](r, -1, -1, 1, 0); request.Acks != 0 || w.hasLargeDebt(broker, client) {
		request.Acks = cmp.Or(request.Acks, 1)
		c, reported := w.write(l, client, broker, request)
		w.checkMutedAndClose(l, c, reported)
		return
	}
	c := l.send(request, r.Version(request, 0, scenario.Latest))
	behind := l.ping()
	l.mustReceive(behind)
	now := interval{inMillis(c.sentAt), inMillis(min(behind.respondedAt, c.sentAt.Add(slack)))}
	a, due := w.bucket(broker, produceRate, client, now), interval{now.lower, now.lower}
	if a.use(len(c.bytes)); a != nil {
		due = interval{a.balancedAt.lower, max(a.balancedAt.upper, now.lower)}
	}
	if inMillis(behind.respondedAt) < due.lower-1 || inMillis(behind.respondedAt.Add(-slack)) > due.upper {
		r.Wrong("response to the request after one with acks=0: got it at %.0f ms, want %.0f ms", inMillis(behind.respondedAt), due)
	}
	l.close()
}

// hasLargeDebt reports whether a producer's debt would take too long to wait out.
func (w *bandwidthRun) hasLargeDebt(broker int32, client entity) bool {
	_, shared := w.find(produceRate, client)
	a := w.buckets[bucketKey{w.r.Process(broker), produceRate, shared}]
	return a != nil && a.balancedAt.upper > inMillis(w.r.Now().Add(3*time.Second))
}

func (w *bandwidthRun) write(l *rawConn, client entity, broker int32, request protocol.Message) (c *call, throttleMs int32) {
	c = l.send(request, w.r.Version(request, 0, scenario.Latest))
	response := l.mustReceive(c).(*protocol.ProduceResponse)
	w.r.Expect(response)
	a := w.bucket(broker, produceRate, client, callInterval(c))
	a.use(len(c.bytes))
	w.checkThrottleTime(response.ThrottleTimeMs, a.debt(callInterval(c)))
	return c, response.ThrottleTimeMs
}

// fetch sends several fetches in a row, with or without a session. A throttled fetch must leave its
// session unchanged.
func (w *bandwidthRun) fetch() {
	r := w.r
	l, client, broker := w.connectRandomClient("consumes")
	request := r.FetchRequest(readTopic, broker-1, int64(r.Below(batchesRead)))
	version := r.Version(request, 0, scenario.Latest)
	if version >= 7 && r.OneIn(2) {
		request.SessionEpoch = 0
	}
	for left := r.Between(1, 3); ; left-- {
		c := l.send(request, version)
		response, bytes := l.mustReceive(c).(*protocol.FetchResponse), 0
		if r.Expect(response); len(response.Responses) > 0 {
			bytes = len(response.Responses[0].Partitions[0].Records.Bytes)
		}
		if response.ThrottleTimeMs == 0 && bytes == 0 || request.SessionId != 0 && response.SessionId != request.SessionId {
			r.Wrong("a fetch: got %d bytes in session %d, want records or a throttle time in session %d", bytes, response.SessionId, request.SessionId)
		}
		if w.checkFetchThrottle(broker, client, c, response.ThrottleTimeMs, bytes); left == 1 || response.ThrottleTimeMs > 0 {
			w.checkMutedAndClose(l, c, response.ThrottleTimeMs)
			return
		}
		if response.SessionId != 0 {
			request.SessionId, request.SessionEpoch = response.SessionId, request.SessionEpoch+1
		}
	}
}

// checkFetchThrottle checks that a consumer receives up to its accumulated credit, and at least one
// batch. A consumer in debt receives nothing and is throttled for one extra window.
func (w *bandwidthRun) checkFetchThrottle(broker int32, client entity, c *call, throttleMs int32, bytes int) {
	a := w.bucket(broker, consumeRate, client, callInterval(c))
	debt := a.debt(callInterval(c))
	switch {
	case throttleMs > 0 && (bytes > 0 || debt.upper < 0):
		w.r.Wrong("a fetch with %d bytes was throttled, but the client's debt is %v ms; quotas: %v", bytes, debt, w.values)
	case throttleMs > 0:
		w.checkThrottleTime(throttleMs, interval{debt.lower + w.window, debt.upper + w.window})
	case debt.lower > 0 || a != nil && bytes > max(w.batchBytes, int(-debt.lower*a.rate/1000)+1):
		w.r.Wrong("a fetch returned %d bytes, but the client's debt is %v ms; quotas: %v", bytes, debt, w.values)
	}
	a.use(bytes)
}

// shareOrFollowerFetch fetches as a share consumer, which counts against the same quota, or as a
// follower, which client quotas never throttle.
func (w *bandwidthRun) shareOrFollowerFetch() {
	r := w.r
	l, client, broker := w.connectRandomClient("fetches as a share consumer or a follower")
	if !w.hasShareGroup || r.OneIn(4) {
		request := r.FetchRequest(readTopic, broker-1, 0)
		request.ReplicaId = 7
		scenario.Same(r, "throttle time of a follower", l.roundTrip(request, fetchIDsSince).(*protocol.FetchResponse).ThrottleTimeMs, 0)
		l.close()
		return
	}
	request := shareFetchRequest(r, shareGroup, fmt.Sprint("member-", r.Below(1<<30)), 0, readTopic)
	request.MinBytes, request.MaxWaitMs = 1, 50
	c := l.send(request, r.Version(request, 0, scenario.Latest))
	response, bytes := l.mustReceive(c).(*protocol.ShareFetchResponse), 0
	for _, t := range response.Responses {
		bytes += len(t.Partitions[0].Records.Bytes)
	}
	w.checkFetchThrottle(broker, client, c, response.ThrottleTimeMs, bytes)
	w.checkMutedAndClose(l, c, response.ThrottleTimeMs)
}

// manyClients uses so many client IDs that the broker evicts buckets. It must keep those that are
// in debt or have spent credit.
func (w *bandwidthRun) manyClients() {
	const user, rate = "eve", 1000
	r := w.r
	w.set(entity{user, defaultEntity}, produceRate, rate)
	write := func(l *rawConn, client string, bytes int) {
		l.clientID = client
		w.write(l, entity{user, client}, 1, r.ProduceRequest(writtenTopic, 0, r.Values(strings.Repeat("w", bytes)).Bytes()))
	}
	r.Step("connect with many client IDs")
	write(dial(r, r.Address(1), user), "greedy", 3*int(w.burstMs))
	l := dial(r, r.Address(1), user)
	write(l, "modest", int(w.burstMs)-300)
	for i := range 110 {
		l.clientID = fmt.Sprint("client-", i)
		l.roundTrip(r.ProduceRequest(writtenTopic, -1, r.Values("w").Bytes()), scenario.Latest)
	}
	write(l, "modest", int(w.burstMs))
	write(dial(r, r.Address(1), user), "greedy", 1)
}
