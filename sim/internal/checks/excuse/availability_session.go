package excuse

import (
	"cmp"
	"slices"
	"time"

	"barnabas/core/task"
)

const (
	// decisionTime bounds the time from the end of a fault until a change that it prompted has
	// committed, if the controller is available.
	decisionTime = time.Second
	// heartbeatTimeout is how long a broker waits for a heartbeat's dial or response before it retries.
	heartbeatTimeout = 2 * time.Second
	// maxHoldSessions is for how many session timeouts a broker is held back after repeated hangs.
	maxHoldSessions = 8
)

// session is what the model knows about a broker's heartbeats.
type session struct {
	silence     streak        // of faults that may have stopped every heartbeat
	absence     streak        // likewise, but also while there is no controller
	stall       streak        // of faults that may have stopped its disk or its metadata
	hungAt      task.Instant  // when its disk last hung
	hold        time.Duration // for how long after that other replicas are preferred as leaders
	threat      Blocker       // the latest reason to take the broker's leaderships away
	threatUntil task.Instant  // until when that decision may commit
}

// streak is a period in which a condition has held with only short gaps.
type streak struct{ from, until task.Instant }

func (s *streak) extend(now task.Instant, maxGap time.Duration) {
	if now.Sub(s.until) > maxGap {
		s.from = now
	}
	s.until = now
}

// Advance updates the sessions. It must follow each round of SetNode, at least every 100 ms.
func (m *Availability) Advance() {
	now := m.now()
	hasController := slices.ContainsFunc(m.nodes, func(n node) bool { return n.controller.holds() })
	commits := slices.ContainsFunc(m.nodes, func(n node) bool { return n.controller.holds() && !n.outOfContact.holds() })
	for id := int32(1); int(id) < len(m.nodes); id++ {
		if m.Controller(id, now).Blocks() {
			m.nodes[id].withoutController.extend(now, decisionTime)
		}
		s := &m.nodes[id].session
		threat := cmp.Or(m.faultAt(process&^(Paused|Down), now, id),
			m.faultAt(failingDisk, m.ago(m.Session+FailureDetectionSlack), id), m.trackImpairment(id, s)) // rule S20
		if hasController { // a new controller restarts all sessions
			threat = cmp.Or(threat, m.trackSilence(id, s), m.pathToController(EarlyTimeout, now, id))
		}
		if m.faultAt(Down, now, id).Blocks() { // its next registration starts a new session
			s.threatUntil = 0
			continue
		}
		if threat.Blocks() {
			s.threat = threat
		}
		if threat.Blocks() || !commits && s.threatUntil >= now {
			s.threatUntil = now.Add(decisionTime)
		}
	}
}

// trackImpairment records that the broker may send its clients away, once faults may have stopped its
// disk, its metadata or its heartbeats for a session timeout (rule S36). It returns a fault that may
// have stopped one of the first two for that long.
func (m *Availability) trackImpairment(id int32, s *session) (threat Blocker) {
	now, gap := m.now(), m.Heartbeat+2*MaxJitter
	lasts := func(s *streak, fault Blocker) bool {
		if !fault.Blocks() {
			return false
		}
		s.extend(now, gap)
		// The broker measures the session timeout with its own clock.
		return now.Sub(s.from)+gap+m.Heartbeat >= m.Session || m.faultAt(EarlyTimeout, s.from, id).Blocks()
	}
	if m.faultAt(Down, now, id).Blocks() || len(m.nodes) <= 2 { // a single broker has no other to give way to
		s.hold = 0
		return Blocker{}
	}
	stall := cmp.Or(m.faultAt(SlowDisk|DiskBacklog|DiskFull, now, id), m.lostContact(now, id))
	threat = m.faultAt(HungWrite, m.ago(m.Session/2), id)
	if threat.Blocks() {
		if now.Sub(s.hungAt) > gap {
			s.hold = min(max(2*s.hold, m.Session), maxHoldSessions*m.Session)
		}
		s.hungAt = now
	}
	if lasts(&s.stall, stall) {
		threat = stall
	}
	isAbsent := lasts(&s.absence, m.heartbeatFault(id))
	if isAbsent || threat.Blocks() {
		m.causes.Record(Impaired, Place{Broker: id}, now.Add(gap))
	}
	return threat
}

// held returns the recent hang because of which a broker leads only if no other replica can (rule S20).
func (m *Availability) held(broker int32) Blocker {
	if s := m.node(broker).session; s.hold > 0 && s.hungAt >= m.ago(s.hold+decisionTime) {
		return Blocker{HungWrite, Place{Broker: broker}}
	}
	return Blocker{}
}

// heartbeatFault returns a fault that may stop the broker's heartbeats now.
func (m *Availability) heartbeatFault(id int32) Blocker {
	now := m.now()
	return cmp.Or(m.pathToController(process|messages, now, id), m.lostContact(now, id),
		m.pathToController(Partition, m.ago(heartbeatTimeout), id))
}

// trackSilence returns a fault that may stop the broker's heartbeats, once faults have done so for
// long enough to end its session. A slow disk delays no heartbeat.
func (m *Availability) trackSilence(id int32, s *session) Blocker {
	now, fault := m.now(), m.heartbeatFault(id)
	if !fault.Blocks() {
		return Blocker{}
	}
	gap := m.Heartbeat + 2*MaxJitter // between two heartbeats, without a fault
	s.silence.extend(now, gap)
	if now.Sub(s.silence.from)+gap+m.Heartbeat < m.Session {
		return Blocker{}
	}
	return fault
}

// session says whether the broker must stay unfenced and eligible. A broker is down until its next
// process has registered, and nothing that happened to an earlier process counts after that.
func (m *Availability) session(broker int32) Blocker {
	if s := m.node(broker).session; s.threatUntil >= m.now() {
		return s.threat
	}
	return m.faultAt(Down, m.now(), broker)
}
