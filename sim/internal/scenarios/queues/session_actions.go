package queues

// The actions in this file open, use and close the sessions of a walk.

import (
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// openSession opens a session that replaces the member's previous one with that broker, and
// inherits its locks.
func (w *harness) openSession(g *group, member string, broker int32, wants []*sharePartition) *session {
	at := slices.IndexFunc(w.sessions, func(s *session) bool { return s.group == g && s.member == member && s.conn.Broker == broker })
	if at >= 0 && g.retryBackoff > 0 {
		w.closeSession(w.sessions[at])
	}
	w.avoidDeadlines()
	s := newSession(w.Run, g, member, broker)
	if at >= 0 && g.retryBackoff == 0 {
		s.forgotten = w.sessions[at].sharePartitions()
		for _, q := range s.forgotten {
			for _, offset := range q.acquiredBy(w.sessions[at]) {
				q.at(offset).holder = s
			}
		}
		w.sessions = slices.Delete(w.sessions, at, at+1)
	}
	w.sessions = append(w.sessions, s)
	// a fetch of zero records does not load the state
	w.fetch(s, fetchSpec{adds: wants, maxRecords: max(1, w.randomMaxRecords())})
	return s
}

func (w *harness) randomMaxRecords() int32 {
	return int32(scenario.Pick(w, 0, defaultMaxRecords, 1, 2, 3, 4, 8, w.maxBatchRecords, 2*w.maxBatchRecords))
}

// fetchSome fetches in a new session, or in an existing one that may forget and add partitions.
func (w *harness) fetchSome() {
	q := scenario.Pick(w, w.sharePartitions...)
	if q.startState != startResolved {
		w.resolveStart(q)
		return
	}
	if len(w.sessions) == 0 || w.OneIn(6) {
		w.openSession(q.group, scenario.Pick(w, "ann", "bob", "cat"), q.leader(w.Run), []*sharePartition{q})
		return
	}
	s, f := scenario.Pick(w, w.sessions...), fetchSpec{maxRecords: w.randomMaxRecords()}
	if w.OneIn(3) {
		f.acks = w.randomAcks(s)
	}
	for _, q := range s.fetched {
		if w.OneIn(10) || w.partitionError(s, q) != protocol.ErrNone && w.OneIn(2) {
			f.forgets = append(f.forgets, q)
		}
	}
	for _, q := range w.sharePartitionsOf(s.group) {
		if q.startState == startResolved && !slices.Contains(f.forgets, q) && (w.partitionError(s, q) == protocol.ErrNone && w.OneIn(2) || w.OneIn(12)) {
			f.adds = append(f.adds, q)
		}
	}
	w.fetch(s, f)
}

// acknowledgeSome acknowledges some of a member's records.
func (w *harness) acknowledgeSome() {
	for _, s := range scenario.Shuffled(w, w.sessions) {
		if all := w.randomAcks(s); len(all) > 0 {
			w.acknowledge(s, all, false)
			return
		}
	}
}

// removeSession ends a session in the model.
func (w *harness) removeSession(s *session, when window) {
	for _, q := range s.sharePartitions() {
		q.releaseAll(s, when)
	}
	s.fetched, s.forgotten, w.sessions = nil, nil, slices.DeleteFunc(w.sessions, func(other *session) bool { return other == s })
}

func (w *harness) closeSession(s *session) {
	if w.avoidDeadlines(); !w.isAmbiguous {
		w.acknowledge(s, nil, true)
	}
}

// closeSessionsOf closes the sessions that use a share partition.
func (w *harness) closeSessionsOf(q *sharePartition) {
	for _, s := range slices.Clone(w.sessions) {
		if slices.Contains(s.sharePartitions(), q) {
			w.closeSession(s)
		}
	}
}

// endSession ends a session in one of three ways. The broker must not know it afterwards.
func (w *harness) endSession() {
	if len(w.sessions) == 0 {
		return
	}
	s, start := scenario.Pick(w, w.sessions...), w.Now()
	switch w.Below(3) {
	case 0:
		w.acknowledge(s, w.randomAcks(s), true)
	case 1:
		w.fetch(s, fetchSpec{acks: w.randomAcks(s), closes: true})
	case 2:
		w.Step("%v disconnects", s)
		s.conn.Close()
	}
	w.Within(time.Second, func() string {
		response := scenario.Call[*protocol.ShareAcknowledgeResponse](w.To(s.conn.Broker), s.acknowledgeRequest(s.epoch+1), scenario.Latest)
		return diff("error for a closed session", response.ErrorCode, protocol.ErrShareSessionNotFound)
	})
	if !w.checkAmbiguous(s.sharePartitions()) {
		w.removeSession(s, window{start, w.Now()})
	}
}

// sendInvalidSessionRequest sends a request that must be rejected as a whole and change nothing.
func (w *harness) sendInvalidSessionRequest() {
	if len(w.sessions) == 0 {
		return
	}
	s := *scenario.Pick(w, w.sessions...)
	all, epoch, code := []partitionAcks{acksOf(scenario.Pick(w, w.sharePartitions...), 0, 0, accept)}, s.epoch, protocol.ErrInvalidShareSessionEpoch
	switch w.Below(3) {
	case 0:
		epoch += scenario.Pick[int32](w, -1, 1)
	case 1:
		epoch = 0
	case 2:
		s.member, epoch, code = "nobody", scenario.Pick(w, epoch, finalEpoch), protocol.ErrShareSessionNotFound
	}
	var request protocol.Message = s.acknowledgeRequest(epoch, all...)
	if w.OneIn(2) {
		if request = s.fetchRequest(epoch, nil, all); epoch == 0 {
			code = protocol.ErrInvalidRequest
		}
	}
	w.Step("%v sends epoch %d instead of %d", &s, epoch, s.epoch)
	w.Expect(scenario.Call[protocol.Message](s.conn, request, scenario.Latest), code)
}
