package records

// The session model tracks the fetch sessions of one broker (KIP-227): their epochs and partitions,
// when each was created and last used, and which one is evicted when the cache is full.

import (
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/scenario"
)

const (
	sessionSlots       = 2                 // max.incremental.fetch.session.cache.slots
	sessionEvictionAge = 120 * time.Second // minimum age at which a session can be evicted
	finalSessionEpoch  = -1
)

func sessionsSetup(d *scenario.Draws) scenario.Setup {
	return withFetchConfigs(d, singleBrokerSetup(d)).With("max.incremental.fetch.session.cache.slots", itoa(sessionSlots))
}

// sessionCache is the model of the broker's fetch session cache.
type sessionCache struct {
	*fetchHarness
	sessions []*sessionConsumer // least recently used first
}

// sessionConsumer is a consumer that uses fetch sessions.
type sessionConsumer struct {
	*consumer
	cache                 *sessionCache
	sessionID, nextEpoch  int32 // the consumer's view of its session; sessionID is 0 if it has none
	size                  int   // number of partitions in the broker's copy of the session
	createdAt, lastUsedAt task.Instant
	forgotten             []*fetchTarget // targets removed since the last request
}

// playSessions runs three consumers against two cache slots while their partitions change.
func playSessions(r *scenario.Run) {
	all := &sessionCache{fetchHarness: newFetchHarness(r)}
	var members []*sessionConsumer
	for range sessionSlots + 1 {
		m := &sessionConsumer{consumer: all.newConsumer(1), cache: all}
		m.changeTargets()
		members = append(members, m)
	}
	transactions, pauses := scenario.Pick(all, 0, 0, 4), 0
	for step := range 70 {
		m := scenario.Pick(all, members...)
		all.runRandomAction(
			action{14, m.consume},
			action{6, func() { m.changeTargets(); m.consume() }},
			action{6, all.writeToSomePartitions},
			action{transactions, func() { all.stepTransaction(all.topics[0].partitions[0]) }},
			action{2, all.deleteRecords},
			action{3, m.sendInvalidRequest},
			action{1, m.closeSession},
			action{3, m.consumeWithLongPoll},
			action{1, all.recreateTopic},
			action{min(3, 6-pauses), func() { pauses++; all.Sleep(sessionEvictionAge * 2 / 3) }},
			action{step / 40, func() { all.disruptAndDropCache(); all.sessions = nil }},
		)
	}
}

// recreateTopic deletes the last topic and creates a new one with the same name.
func (all *sessionCache) recreateTopic() {
	t := all.topics[len(all.topics)-1]
	all.deleteTopic(t)
	all.createTopic(t.name, all.Between(1, 4))
}

func (all *sessionCache) has(m *sessionConsumer) bool { return slices.Contains(all.sessions, m) }

func (all *sessionCache) drop(m *sessionConsumer) {
	all.sessions = slices.DeleteFunc(all.sessions, func(other *sessionConsumer) bool { return other == m })
}

func (all *sessionCache) touch(m *sessionConsumer) {
	all.drop(m)
	all.sessions, m.lastUsedAt, m.size = append(all.sessions, m), all.Now(), len(m.targets)
}

// evictFor makes room for a session with size partitions and reports whether it could. It evicts an
// idle session, or else the smallest old session that is smaller than the new one.
func (all *sessionCache) evictFor(size int) bool {
	if len(all.sessions) < sessionSlots {
		return true
	}
	var victim *sessionConsumer
	for _, m := range all.sessions {
		if all.Now().Sub(m.createdAt) > sessionEvictionAge && m.size < size {
			victim, size = m, m.size
		}
	}
	if all.Now().Sub(all.sessions[0].lastUsedAt) > sessionEvictionAge {
		victim = all.sessions[0]
	}
	all.drop(victim)
	return victim != nil
}

// changeTargets adds partitions, removes some and seeks in others. At least one remains.
func (m *sessionConsumer) changeTargets() {
	for _, p := range m.randomPartitions() {
		at := slices.IndexFunc(m.targets, func(x *fetchTarget) bool { return x.p.name == p.name && x.p.index == p.index })
		switch {
		case at < 0:
			m.targets = append(m.targets, m.randomTarget(p))
		case m.OneIn(2) && len(m.targets) > 1:
			m.forgotten = append(m.forgotten, m.targets[at])
			m.targets = slices.Delete(m.targets, at, at+1)
		default:
			x, other := m.targets[at], m.randomTarget(p)
			x.offset, x.maxBytes, x.leaderEpoch, x.changed, x.starvedResponses = other.offset, other.maxBytes, other.leaderEpoch, true, 0
		}
	}
}

// incrementalRequest returns the session's next request, which lists only the changes.
func (m *sessionConsumer) incrementalRequest() *protocol.FetchRequest {
	request := m.request(slices.DeleteFunc(slices.Clone(m.targets), func(x *fetchTarget) bool { return !x.changed }))
	request.SessionId, request.SessionEpoch = m.sessionID, m.nextEpoch
	for _, x := range m.forgotten {
		request.ForgottenTopicsData = append(request.ForgottenTopicsData, protocol.FetchForgottenTopic{Topic: x.p.name, TopicId: x.p.id, Partitions: []int32{x.p.index}})
	}
	m.forgotten = nil
	return request
}

func (m *sessionConsumer) send(request *protocol.FetchRequest) *protocol.FetchResponse {
	return scenario.Call[*protocol.FetchResponse](m.conn, request, m.version)
}

// openSession sends a full fetch, which closes the consumer's session and requests a new one.
func (m *sessionConsumer) openSession() {
	request := m.fullRequest()
	request.SessionId, request.SessionEpoch = m.sessionID, 0
	m.cache.drop(m)
	response, isRoom := m.send(request), m.cache.evictFor(len(m.targets))
	scenario.Same(m.Run, "a full fetch created a session", response.SessionId != 0, isRoom)
	if m.sessionID, m.nextEpoch, m.createdAt, m.forgotten = response.SessionId, 1, m.Now(), nil; isRoom {
		m.cache.touch(m)
	}
	for _, x := range m.targets {
		x.starvedResponses = 0
	}
	m.advance(m.checkResponse(response, false))
}

// fetch sends the consumer's next fetch with send. If its session is gone, it opens a new one.
func (m *sessionConsumer) fetch(send func(*protocol.FetchRequest) *protocol.FetchResponse) {
	if !m.cache.has(m) {
		if m.sessionID != 0 {
			m.Expect(m.send(m.incrementalRequest()), protocol.ErrFetchSessionIdNotFound)
		}
		m.openSession()
		return
	}
	m.cache.touch(m)
	response := send(m.incrementalRequest())
	m.advance(m.checkResponse(response, true))
	scenario.Same(m.Run, "session ID in the response", response.SessionId, m.sessionID)
	m.nextEpoch++
}

// advance moves each fetch offset past the returned batches. Sometimes it does not, and the same
// batches must then be returned again. It also checks that no partition starves.
func (m *sessionConsumer) advance(results []partitionResult) {
	for _, s := range results {
		if s.starvedResponses++; len(s.batches) > 0 || len(m.available(s.fetchTarget)) == 0 {
			s.starvedResponses = 0
		}
		if m.warm && s.starvedResponses > len(m.targets)+2 {
			m.Wrong("%v has records, but was starved for %d responses of its session",
				s.fetchTarget, s.starvedResponses)
		}
		if len(s.batches) > 0 && !m.OneIn(4) {
			s.offset, s.changed = s.batches[len(s.batches)-1].Last+1, true
		}
	}
}

// consume sends several fetches in a row.
func (m *sessionConsumer) consume() {
	m.chooseMaxBytes()
	for range scenario.Pick(m, 1, 1, 2, 3, 12) {
		if m.fetch(m.send); !m.cache.has(m) {
			return
		}
	}
}

// consumeWithLongPoll opens a session at the ends of random partitions, long-polls, and fetches
// once more.
func (m *sessionConsumer) consumeWithLongPoll() {
	m.targetLogEnds()
	if m.openSession(); m.cache.has(m) {
		m.fetch(m.longPoll)
		m.fetch(m.send)
	}
}

// sendInvalidRequest sends a request that does not match the session, which must leave the session
// unchanged.
func (m *sessionConsumer) sendInvalidRequest() {
	if !m.cache.has(m) {
		return
	}
	request, version, code := m.request(nil), m.version, protocol.ErrInvalidFetchSessionEpoch
	request.SessionId, request.SessionEpoch = m.sessionID, m.nextEpoch
	switch m.Below(4) {
	case 0:
		request.SessionEpoch++
	case 1:
		if request.SessionEpoch--; request.SessionEpoch == 0 {
			return
		}
	case 2:
		request.SessionId, code = m.sessionID^1, protocol.ErrFetchSessionIdNotFound
	default:
		if version, code = minFetchVersionWithTopicID, protocol.ErrFetchSessionTopicIdError; m.usesTopicIDs() {
			version--
		}
	}
	m.Expect(scenario.Call[*protocol.FetchResponse](m.conn, request, version), code)
}

// closeSession closes the session with a final full fetch or by removing all its partitions. The
// consumer keeps using the stale session ID.
func (m *sessionConsumer) closeSession() {
	if !m.cache.has(m) {
		return
	}
	var response *protocol.FetchResponse
	if m.OneIn(2) {
		request := m.fullRequest()
		request.SessionId, request.SessionEpoch = m.sessionID, finalSessionEpoch
		response = m.send(request)
	} else {
		m.forgotten, m.targets = append(m.forgotten, m.targets...), nil
		response = m.send(m.incrementalRequest())
	}
	m.checkResponse(response, false)
	scenario.Same(m.Run, "session ID in the final response", response.SessionId, 0)
	m.cache.drop(m)
	m.changeTargets()
}
