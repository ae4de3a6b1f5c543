package records

// The model knows the fetch sessions of one broker: their epochs, their partitions, when each began and was used, and which one gives way when
// there is no room for another (KIP-227).

import (
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/scenario"
)

const (
	sessionSlots = 2                 // max.incremental.fetch.session.cache.slots
	sessionSafe  = 120 * time.Second // a session keeps its place for so long
	closingEpoch = -1
)

func sessionsSetup(d *scenario.Draws) scenario.Setup {
	return forConsumers(d, alone(d)).With("max.incremental.fetch.session.cache.slots", text(sessionSlots))
}

// cache is the model of the broker's sessions.
type cache struct {
	*fetching
	held []*member // the one that was used longest ago comes first
}

// member is a consumer that wants a session.
type member struct {
	*consumer
	cache       *cache
	id, next    int32 // of the session that it believes to have, or 0, and the epoch of its next request
	size        int   // how many partitions the broker has in the session
	began, used task.Instant
	forgotten   []*want // since its last request
}

// sessions has three consumers share two slots, while their partitions change.
func sessions(r *scenario.Run) {
	all := &cache{fetching: newFetching(r)}
	var members []*member
	for range sessionSlots + 1 {
		m := &member{consumer: all.newConsumer(1), cache: all}
		m.changeWants()
		members = append(members, m)
	}
	transactions, pauses := scenario.Pick(all, 0, 0, 4), 0
	for step := range 70 {
		m := scenario.Pick(all, members...)
		all.act(
			action{14, m.consume},
			action{6, func() { m.changeWants(); m.consume() }},
			action{6, all.writeSome},
			action{transactions, func() { all.transact(all.topics[0].partitions[0]) }},
			action{2, all.deleteRecords},
			action{3, m.err},
			action{1, m.close},
			action{3, m.consumeAndWait},
			action{1, all.remakeTopic},
			action{min(3, 6-pauses), func() { pauses++; all.Sleep(sessionSafe * 2 / 3) }},
			action{step / 40, func() { all.cool(); all.held = nil }},
		)
	}
}

// remakeTopic deletes the last topic, and makes another one of its name.
func (all *cache) remakeTopic() {
	t := all.topics[len(all.topics)-1]
	all.deleteTopic(t)
	all.makeTopic(t.name, all.Between(1, 4))
}

func (all *cache) has(m *member) bool { return slices.Contains(all.held, m) }

func (all *cache) drop(m *member) {
	all.held = slices.DeleteFunc(all.held, func(other *member) bool { return other == m })
}

func (all *cache) use(m *member) {
	all.drop(m)
	all.held, m.used, m.size = append(all.held, m), all.Now(), len(m.wants)
}

// makeRoom says whether a session of so many partitions may begin. A session that is not used gives way, or else the smallest that is old and smaller.
func (all *cache) makeRoom(size int) bool {
	if len(all.held) < sessionSlots {
		return true
	}
	var loser *member
	for _, m := range all.held {
		if all.Now().Sub(m.began) > sessionSafe && m.size < size {
			loser, size = m, m.size
		}
	}
	if all.Now().Sub(all.held[0].used) > sessionSafe {
		loser = all.held[0]
	}
	all.drop(loser)
	return loser != nil
}

// changeWants adds partitions, forgets some, and seeks in others. At least one is left.
func (m *member) changeWants() {
	for _, p := range m.somePartitions() {
		at := slices.IndexFunc(m.wants, func(x *want) bool { return x.p.name == p.name && x.p.index == p.index })
		switch {
		case at < 0:
			m.wants = append(m.wants, m.drawWant(p))
		case m.OneIn(2) && len(m.wants) > 1:
			m.forgotten = append(m.forgotten, m.wants[at])
			m.wants = slices.Delete(m.wants, at, at+1)
		default:
			x, other := m.wants[at], m.drawWant(p)
			x.from, x.most, x.epoch, x.unsent, x.passedOver = other.from, other.most, other.epoch, true, 0
		}
	}
}

// incremental returns the next request of the session, which names only what has changed.
func (m *member) incremental() *protocol.FetchRequest {
	request := m.request(slices.DeleteFunc(slices.Clone(m.wants), func(x *want) bool { return !x.unsent }))
	request.SessionId, request.SessionEpoch = m.id, m.next
	for _, x := range m.forgotten {
		request.ForgottenTopicsData = append(request.ForgottenTopicsData, protocol.FetchForgottenTopic{Topic: x.p.name, TopicId: x.p.id, Partitions: []int32{x.p.index}})
	}
	m.forgotten = nil
	return request
}

func (m *member) ask(request *protocol.FetchRequest) *protocol.FetchResponse {
	return scenario.Ask[*protocol.FetchResponse](m.conn, request, m.version)
}

// begin sends a full fetch, which ends the member's session and asks for a new one.
func (m *member) begin() {
	request := m.full()
	request.SessionId, request.SessionEpoch = m.id, 0
	m.cache.drop(m)
	answer, isRoom := m.ask(request), m.cache.makeRoom(len(m.wants))
	scenario.Same(m.Run, "whether a full fetch gets a session", answer.SessionId != 0, isRoom)
	if m.id, m.next, m.began, m.forgotten = answer.SessionId, 1, m.Now(), nil; isRoom {
		m.cache.use(m)
	}
	for _, x := range m.wants {
		x.passedOver = 0
	}
	m.advance(m.judge(answer, false))
}

// fetch sends the member's next fetch by means of ask. A member whose session is gone begins another.
func (m *member) fetch(ask func(*protocol.FetchRequest) *protocol.FetchResponse) {
	if !m.cache.has(m) {
		if m.id != 0 {
			m.Expect(m.ask(m.incremental()), protocol.ErrFetchSessionIdNotFound)
		}
		m.begin()
		return
	}
	m.cache.use(m)
	answer := ask(m.incremental())
	m.advance(m.judge(answer, true))
	scenario.Same(m.Run, "the session of an answer", answer.SessionId, m.id)
	m.next++
}

// advance moves on behind the batches that came. At times it does not, and then they must come again. Partitions must take turns.
func (m *member) advance(shares []share) {
	for _, s := range shares {
		if s.passedOver++; len(s.batches) > 0 || len(m.available(s.want)) == 0 {
			s.passedOver = 0
		}
		if m.warm && s.passedOver > len(m.wants)+2 {
			m.Wrong("%v has records, and %d answers of its session had none of them", s.want, s.passedOver)
		}
		if len(s.batches) > 0 && !m.OneIn(4) {
			s.from, s.unsent = s.batches[len(s.batches)-1].Last+1, true
		}
	}
}

// consume sends some fetches in a row.
func (m *member) consume() {
	m.drawMost()
	for range scenario.Pick(m, 1, 1, 2, 3, 12) {
		if m.fetch(m.ask); !m.cache.has(m) {
			return
		}
	}
}

// consumeAndWait has the session wait at the ends of other partitions, and then go on.
func (m *member) consumeAndWait() {
	m.wantEnds()
	if m.begin(); m.cache.has(m) {
		m.fetch(m.wait)
		m.fetch(m.ask)
	}
}

// err sends a request that does not fit the session. That must change nothing in it.
func (m *member) err() {
	if !m.cache.has(m) {
		return
	}
	request, version, code := m.request(nil), m.version, protocol.ErrInvalidFetchSessionEpoch
	request.SessionId, request.SessionEpoch = m.id, m.next
	switch m.Below(4) {
	case 0:
		request.SessionEpoch++
	case 1:
		if request.SessionEpoch--; request.SessionEpoch == 0 {
			return
		}
	case 2:
		request.SessionId, code = m.id^1, protocol.ErrFetchSessionIdNotFound
	default:
		if version, code = fetchByIDSince, protocol.ErrFetchSessionTopicIdError; m.byID() {
			version--
		}
	}
	m.Expect(scenario.Ask[*protocol.FetchResponse](m.conn, request, version), code)
}

// close ends the session: with a last full fetch, or by forgetting all its partitions. The member goes on as if it had it still.
func (m *member) close() {
	if !m.cache.has(m) {
		return
	}
	var answer *protocol.FetchResponse
	if m.OneIn(2) {
		request := m.full()
		request.SessionId, request.SessionEpoch = m.id, closingEpoch
		answer = m.ask(request)
	} else {
		m.forgotten, m.wants = append(m.forgotten, m.wants...), nil
		answer = m.ask(m.incremental())
	}
	m.judge(answer, false)
	scenario.Same(m.Run, "the session of its last answer", answer.SessionId, 0)
	m.cache.drop(m)
	m.changeWants()
}
