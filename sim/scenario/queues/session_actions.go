package queues

// The steps here begin, use and end the sessions of a walk.

import (
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// open begins a session in place of the member's last one with that broker, whose locks it inherits.
func (w *walk) open(g *group, member string, broker int32, wants []*queue) *session {
	at := slices.IndexFunc(w.sessions, func(s *session) bool { return s.group == g && s.member == member && s.conn.Broker == broker })
	if at >= 0 && g.retry > 0 {
		w.close(w.sessions[at])
	}
	w.keepClear()
	s := newSession(w.Run, g, member, broker)
	if at >= 0 && g.retry == 0 {
		s.forgot = w.sessions[at].queues()
		for _, q := range s.forgot {
			for _, offset := range q.held(w.sessions[at]) {
				q.at(offset).holder = s
			}
		}
		w.sessions = slices.Delete(w.sessions, at, at+1)
	}
	w.sessions = append(w.sessions, s)
	w.fetch(s, fetching{adds: wants, most: max(1, w.drawMost())}) // a fetch for none loads no state
	return s
}

func (w *walk) drawMost() int32 {
	return int32(scenario.Pick(w, 0, recordsMost, 1, 2, 3, 4, 8, w.batchMost, 2*w.batchMost))
}

// take has a member fetch, in a new session or in one that may forget and add partitions.
func (w *walk) take() {
	q := scenario.Pick(w, w.queues...)
	if q.standing != placed {
		w.place(q)
		return
	}
	if len(w.sessions) == 0 || w.OneIn(6) {
		w.open(q.group, scenario.Pick(w, "ann", "bob", "cat"), q.leader(w.Run), []*queue{q})
		return
	}
	s, f := scenario.Pick(w, w.sessions...), fetching{most: w.drawMost()}
	if w.OneIn(3) {
		f.acks = w.drawAcks(s)
	}
	for _, q := range s.wants {
		if w.OneIn(10) || w.refusalOf(s, q) != protocol.ErrNone && w.OneIn(2) {
			f.forgets = append(f.forgets, q)
		}
	}
	for _, q := range w.queuesOf(s.group) {
		if q.standing == placed && !slices.Contains(f.forgets, q) && (w.refusalOf(s, q) == protocol.ErrNone && w.OneIn(2) || w.OneIn(12)) {
			f.adds = append(f.adds, q)
		}
	}
	w.fetch(s, f)
}

// answer has a member say something of its records.
func (w *walk) answer() {
	for _, s := range scenario.Shuffled(w, w.sessions) {
		if all := w.drawAcks(s); len(all) > 0 {
			w.acknowledge(s, all, false)
			return
		}
	}
}

// forget has the model end a session.
func (w *walk) forget(s *session, when window) {
	for _, q := range s.queues() {
		q.leave(s, when)
	}
	s.wants, s.forgot, w.sessions = nil, nil, slices.DeleteFunc(w.sessions, func(other *session) bool { return other == s })
}

func (w *walk) close(s *session) {
	if w.keepClear(); !w.isLost {
		w.acknowledge(s, nil, true)
	}
}

// closeReaders closes the sessions that want a queue.
func (w *walk) closeReaders(q *queue) {
	for _, s := range slices.Clone(w.sessions) {
		if slices.Contains(s.queues(), q) {
			w.close(s)
		}
	}
}

// endSession ends a session in one of the three ways. Its broker must not know it afterwards.
func (w *walk) endSession() {
	if len(w.sessions) == 0 {
		return
	}
	s, began := scenario.Pick(w, w.sessions...), w.Now()
	switch w.Below(3) {
	case 0:
		w.acknowledge(s, w.drawAcks(s), true)
	case 1:
		w.fetch(s, fetching{acks: w.drawAcks(s), closes: true})
	case 2:
		w.Step("%v hangs up", s)
		s.conn.Close()
	}
	w.Within(time.Second, func() string {
		answer := scenario.Ask[*protocol.ShareAcknowledgeResponse](w.To(s.conn.Broker), s.acknowledgeRequest(s.epoch+1), scenario.Latest)
		return differs("the answer in a session that has ended", answer.ErrorCode, protocol.ErrShareSessionNotFound)
	})
	if !w.losesTrack(s.queues()) {
		w.forget(s, window{began, w.Now()})
	}
}

// misuseSession sends a request that the session must refuse as a whole, and that changes nothing.
func (w *walk) misuseSession() {
	if len(w.sessions) == 0 {
		return
	}
	s := *scenario.Pick(w, w.sessions...)
	all, epoch, code := []acks{acksOf(scenario.Pick(w, w.queues...), 0, 0, accept)}, s.epoch, protocol.ErrInvalidShareSessionEpoch
	switch w.Below(3) {
	case 0:
		epoch += scenario.Pick[int32](w, -1, 1)
	case 1:
		epoch = 0
	case 2:
		s.member, epoch, code = "nobody", scenario.Pick(w, epoch, lastEpoch), protocol.ErrShareSessionNotFound
	}
	var request protocol.Message = s.acknowledgeRequest(epoch, all...)
	if w.OneIn(2) {
		if request = s.fetchRequest(epoch, nil, all); epoch == 0 {
			code = protocol.ErrInvalidRequest
		}
	}
	w.Step("%v sends epoch %d in place of %d", &s, epoch, s.epoch)
	w.Expect(scenario.Ask[protocol.Message](s.conn, request, scenario.Latest), code)
}
