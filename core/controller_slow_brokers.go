package core

import (
	"slices"

	"barnabas/core/event"
	"barnabas/core/internal/health"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
)

// The active controller decides whether a broker with a slow disk gives way (rule S20). On each of that
// broker's heartbeats it runs a trial: it appends a record, and checks that most other brokers store it
// promptly. That also tests idle brokers, which report nothing, and needs no commit,
// which the controller's own disk may delay. The broker gives way once all trials of a window have
// passed. From then on its heartbeats say so, and the next controller needs no trial.

// slowTrials is the active controller's comparison of one broker with the others.
type slowTrials struct {
	reported     health.Slowness
	passingSince task.Instant // the first of the consecutive trials that have passed, or 0
	isProven     bool
	nextAt       task.Instant // no trial begins earlier
}

func (t *slowTrials) onReport(reported health.Slowness) {
	t.reported = reported
	if reported != health.SlowSuspected {
		t.passingSince, t.isProven = 0, false
	}
}

// givesWay waits for the broker's confirmation, so that nothing moves unless the hold has begun.
func (t slowTrials) givesWay() bool { return t.reported == health.SlowConfirmed }

// maybeBeginTrial acts on an accepted heartbeat. A controller whose own broker has given way continues
// the trials until it finds voters to take over.
func (s *brokerSessions) maybeBeginTrial(id int32) {
	b, h, now := s.broker, s.health.At(id), s.broker.env.Loop.Now()
	if mutant.On(mutant.SlowBrokerKept) {
		return
	}
	isSuspect := h.slow.reported == health.SlowSuspected && !h.report.IsStuck() && !h.givesWay
	seeksSuccessor := h.slow.givesWay() && id == b.self && b.quorum.VoterCount() > 2
	isWanted := seeksSuccessor || isSuspect && s.areMostPeersFast(id, s.health.Keys())
	switch {
	case !isWanted:
		h.slow.passingSince = 0
		s.health.Set(id, h)
	case now >= h.slow.nextAt:
		h.slow.nextAt = task.Never
		s.health.Set(id, h)
		offset, term := b.quorum.End(), s.term
		b.appendRecords([]protocol.Record{{Message: &protocol.NoOpRecord{}}}, func(error) {})
		b.env.Loop.At(now.Add(b.health.slowDisk.detector.Interval()/2), func() {
			if s.term == term && b.quorum.IsLeader() && !b.isStopped() {
				s.endTrial(id, offset)
			}
		})
	}
}

func (s *brokerSessions) endTrial(id int32, offset record.Offset) {
	b, h, now := s.broker, s.health.At(id), s.broker.env.Loop.Now()
	prompt, window := b.quorum.NodesWith(offset), b.health.slowDisk.detector.Window()
	h.slow.nextAt = now
	switch {
	case h.slow.reported != health.SlowSuspected || !s.areMostPeersFast(id, prompt):
		h.slow.passingSince, h.slow.nextAt = 0, now.Add(window/2)
	case h.slow.passingSince == 0:
		h.slow.passingSince = now
	case now.Sub(h.slow.passingSince) >= window && !h.slow.isProven:
		h.slow.isProven = true
		event.ControllerBrokerSlow.Logf(b.env.Log,
			"the disk of broker %d is far slower than those of the other brokers: moving its leaderships to them", id)
	}
	s.health.Set(id, h)
	if id == b.self && h.slow.givesWay() {
		b.quorum.ResignTo(prompt)
	}
}

// areMostPeersFast reports whether most of the other working brokers are healthy and among the prompt nodes.
func (s *brokerSessions) areMostPeersFast(except int32, prompt []int32) bool {
	if mutant.On(mutant.SlowPeersIgnored) {
		return true
	}
	peers, fast := 0, 0
	for id, h := range s.health.All {
		if id == except || !s.isAlive(id) || h.isImpaired() {
			continue
		}
		peers++
		if h.report == health.ReportHealthy && h.slow.reported == health.NotSlow && slices.Contains(prompt, id) {
			fast++
		}
	}
	return fast > peers/2
}
