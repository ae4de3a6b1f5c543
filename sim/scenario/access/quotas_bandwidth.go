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
	return withWindows(d, guarded(snapshotting(d), true), "")
}

// traffic has clients produce and consume. Each broker leads the partition with its id less one of two topics.
type traffic struct {
	accounts
	window     float64 // in milliseconds
	batchBytes int     // of each batch in the topic that is read
	hasShares  bool
}

const (
	writtenTopic = "written"
	readTopic    = "read"
	batchesRead  = 8
)

func playQuotas(r *scenario.Run) {
	w := &traffic{window: 1000 * float64(number(r, "quota.window.size.seconds"))}
	w.accounts = accounts{
		quotas: quotas{r: r, keys: []string{produceRate, consumeRate}, rates: []float64{500, 800, 1300, 2100}},
		saved:  w.window * float64(max(number(r, "quota.window.num")-1, 1)), open: make(map[accountKey]*account),
	}
	w.makeTopics()
	for range r.Between(12, 18) {
		if r.OneIn(14) {
			upset(r, w.alter)
		}
		w.alter()
		for range r.Between(1, 4) {
			scenario.Pick(r, w.produce, w.produce, w.fetch, w.fetch, w.fetchOtherwise)()
		}
		w.describe()
		r.Sleep(time.Duration(scenario.Pick(r, 0, 0, 0, 300, 1500)) * time.Millisecond)
	}
	if r.OneIn(3) {
		w.manyClients()
	}
}

func (w *traffic) makeTopics() {
	r, replicas := w.r, each(w.r.Brokers(), func(id int32) []int32 { return []int32{id} })
	r.MakeTopicOn(writtenTopic, replicas)
	r.MakeTopicOn(readTopic, replicas)
	b := r.Values(strings.Repeat("r", r.Between(700, 2500)))
	w.batchBytes = len(b.Bytes())
	for i := range batchesRead * len(replicas) {
		r.Write(readTopic, int32(i/batchesRead), b)
	}
	if w.hasShares = len(replicas) == 1 && r.OneIn(2); w.hasShares {
		joinShares(r, r.Any(), nobody, readTopic)
	}
}

// produce counts all bytes of the request. With acks=0 nobody is told to wait, and the next request waits all the same.
func (w *traffic) produce() {
	r := w.r
	l, who, broker := w.client("produces")
	request := r.ProduceRequest(writtenTopic, broker-1, r.Values(strings.Repeat("w", r.Between(1, 2*int(w.saved)))).Bytes())
	if request.Acks = scenario.Pick[int16](r, -1, -1, 1, 0); request.Acks != 0 || w.isFarBehind(broker, who) {
		request.Acks = cmp.Or(request.Acks, 1)
		c, told := w.write(l, who, broker, request)
		w.leave(l, c, told)
		return
	}
	c := l.send(request, r.Version(request, 0, scenario.Latest))
	behind := l.ping()
	l.answer(behind)
	now := span{inMillis(c.sent), inMillis(min(behind.at, c.sent.Add(slack)))}
	a, due := w.account(broker, produceRate, who, now), span{now.least, now.least}
	if a.use(len(c.bytes)); a != nil {
		due = span{a.even.least, max(a.even.most, now.least)}
	}
	if inMillis(behind.at) < due.least-1 || inMillis(behind.at.Add(-slack)) > due.most {
		r.Wrong("the request behind one with acks=0 is answered at %.0f ms, and is due at %.0f ms", inMillis(behind.at), due)
	}
	l.close()
}

// isFarBehind says whether a producer has a debt that takes too long to wait for.
func (w *traffic) isFarBehind(broker int32, who entity) bool {
	_, shared := w.find(produceRate, who)
	a := w.open[accountKey{w.r.Process(broker), produceRate, shared}]
	return a != nil && a.even.most > inMillis(w.r.Now().Add(3*time.Second))
}

func (w *traffic) write(l *line, who entity, broker int32, request protocol.Message) (c *call, toldMs int32) {
	c = l.send(request, w.r.Version(request, 0, scenario.Latest))
	answer := l.answer(c).(*protocol.ProduceResponse)
	w.r.Expect(answer)
	a := w.account(broker, produceRate, who, during(c))
	a.use(len(c.bytes))
	w.judgeWait(answer.ThrottleTimeMs, a.debt(during(c)))
	return c, answer.ThrottleTimeMs
}

// fetch reads some times in a row, with a session or without. A fetch that is held back leaves its session as it is.
func (w *traffic) fetch() {
	r := w.r
	l, who, broker := w.client("consumes")
	request := r.FetchRequest(readTopic, broker-1, int64(r.Below(batchesRead)))
	version := r.Version(request, 0, scenario.Latest)
	if version >= 7 && r.OneIn(2) {
		request.SessionEpoch = 0
	}
	for left := r.Between(1, 3); ; left-- {
		c := l.send(request, version)
		answer, bytes := l.answer(c).(*protocol.FetchResponse), 0
		if r.Expect(answer); len(answer.Responses) > 0 {
			bytes = len(answer.Responses[0].Partitions[0].Records.Bytes)
		}
		if answer.ThrottleTimeMs == 0 && bytes == 0 || request.SessionId != 0 && answer.SessionId != request.SessionId {
			r.Wrong("a fetch in session %d brings no records, or loses its session: %+v", request.SessionId, answer)
		}
		if w.judgeFetched(broker, who, c, answer.ThrottleTimeMs, bytes); left == 1 || answer.ThrottleTimeMs > 0 {
			w.leave(l, c, answer.ThrottleTimeMs)
			return
		}
		if answer.SessionId != 0 {
			request.SessionId, request.SessionEpoch = answer.SessionId, request.SessionEpoch+1
		}
	}
}

// judgeFetched has a consumer get what it has saved up, and at least one batch. One that had too much gets nothing, and waits one window more.
func (w *traffic) judgeFetched(broker int32, who entity, c *call, toldMs int32, bytes int) {
	a := w.account(broker, consumeRate, who, during(c))
	debt := a.debt(during(c))
	switch {
	case toldMs > 0 && (bytes > 0 || debt.most < 0):
		w.r.Wrong("a fetch with %d bytes is held back, and the client's debt is %v ms. The quotas are %v", bytes, debt, w.all)
	case toldMs > 0:
		w.judgeWait(toldMs, span{debt.least + w.window, debt.most + w.window})
	case debt.least > 0 || a != nil && bytes > max(w.batchBytes, int(-debt.least*a.rate/1000)+1):
		w.r.Wrong("a fetch brings %d bytes, and the client's debt is %v ms. The quotas are %v", bytes, debt, w.all)
	}
	a.use(bytes)
}

// fetchOtherwise reads as a member of a share group, which counts alike, or as a follower, which is never held back.
func (w *traffic) fetchOtherwise() {
	r := w.r
	l, who, broker := w.client("reads as a member of a share group, or as a follower")
	if !w.hasShares || r.OneIn(4) {
		request := r.FetchRequest(readTopic, broker-1, 0)
		request.ReplicaId = 7
		scenario.Same(r, "the throttle time of a follower", l.ask(request, fetchIDsSince).(*protocol.FetchResponse).ThrottleTimeMs, 0)
		l.close()
		return
	}
	request := shareFetchRequest(r, shareGroup, fmt.Sprint("member-", r.Below(1<<30)), 0, readTopic)
	request.MinBytes, request.MaxWaitMs = 1, 50
	c := l.send(request, r.Version(request, 0, scenario.Latest))
	answer, bytes := l.answer(c).(*protocol.ShareFetchResponse), 0
	for _, t := range answer.Responses {
		bytes += len(t.Partitions[0].Records.Bytes)
	}
	w.judgeFetched(broker, who, c, answer.ThrottleTimeMs, bytes)
	w.leave(l, c, answer.ThrottleTimeMs)
}

// manyClients has so many client ids come by that the broker drops accounts. It must keep those that have a debt, or have used their savings.
func (w *traffic) manyClients() {
	const user, rate = "eve", 1000
	r := w.r
	w.set(entity{user, byDefault}, produceRate, rate)
	write := func(l *line, client string, bytes int) {
		l.clientID = client
		w.write(l, entity{user, client}, 1, r.ProduceRequest(writtenTopic, 0, r.Values(strings.Repeat("w", bytes)).Bytes()))
	}
	r.Step("many client ids come by")
	write(dial(r, r.Address(1), user), "greedy", 3*int(w.saved))
	l := dial(r, r.Address(1), user)
	write(l, "modest", int(w.saved)-300)
	for i := range 110 {
		l.clientID = fmt.Sprint("client-", i)
		l.ask(r.ProduceRequest(writtenTopic, -1, r.Values("w").Bytes()), scenario.Latest)
	}
	write(l, "modest", int(w.saved))
	write(dial(r, r.Address(1), user), "greedy", 1)
}
