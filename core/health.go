package core

import (
	"strings"
	"time"

	"barnabas/core/event"
	"barnabas/core/internal/health"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/task"
)

// brokerHealth derives the state that says whether this broker can serve. Package health explains the
// rules, health_peers.go asks the other brokers, and controller_health.go is the controller's side.
type brokerHealth struct {
	broker   *Broker
	state    health.State
	monitor  health.Monitor
	peers    peerSurvey
	slowDisk slowDiskWatch
	timer    task.Timer

	fullUntil   task.Instant // the disk counts as full until then, so that briefly freed space moves nothing
	lapsedUntil task.Instant // a lapse of the session is recent until then
	wasReading  bool         // at the last check
	wasPaused   bool         // since the last heartbeat response

	// These come from the last heartbeat response.
	sessionEnd   task.Instant // the earliest time at which an unfenced broker's session can expire
	contactEnd   task.Instant // likewise, but a fenced broker's heartbeats count too
	committedEnd int64        // metadata that this broker must reach
	isFenced     bool
	hasGivenWay  bool

	differingConfigs   []string // see controller_safety_configs.go
	configsDifferSince task.Instant
}

func (h *brokerHealth) now() task.Instant { return h.broker.env.Loop.Now() }

// checkInterval is the time between checks while anything is amiss. Otherwise heartbeats drive them.
func (h *brokerHealth) checkInterval() time.Duration {
	return max(h.monitor.Timeout/8, 10*time.Millisecond)
}

// onDiskFull is called when a write fails for lack of disk space.
func (h *brokerHealth) onDiskFull() {
	if h.now() >= h.fullUntil {
		h.broker.heartbeatNow.Raise()
	}
	h.fullUntil = h.now().Add(h.monitor.Timeout)
}

// isDiskFull reports whether the disk is full or was recently.
func (h *brokerHealth) isDiskFull() bool {
	if h.broker.directory.IsFull() {
		h.onDiskFull()
	}
	return h.now() < h.fullUntil
}

// lacksSpaceForMetadata reports whether a full disk has kept this broker from applying metadata for a
// session timeout.
func (h *brokerHealth) lacksSpaceForMetadata() bool {
	return h.broker.quorum.StalledFor() > h.monitor.Timeout
}

func (h *brokerHealth) mayBeFenced() bool {
	return h.now() >= h.sessionEnd && h.broker.image.Brokers.Len() > 1
}

// hasSessionLapsed reports whether the metadata that this broker applies may be long out of date. A
// heartbeat can renew the session before that metadata arrives, so a recent lapse counts too.
func (h *brokerHealth) hasSessionLapsed() bool { return h.mayBeFenced() || h.now() < h.lapsedUntil }

// hasSession reports whether the controller responds to heartbeats. The only voter is its own controller.
func (h *brokerHealth) hasSession() bool {
	return h.now() < h.contactEnd || h.broker.quorum.IsSoleVoter()
}

// report adds this broker's health to a heartbeat.
func (h *brokerHealth) report(m *protocol.BrokerHeartbeatRequest) {
	m.Health, m.WantFence = int8(h.monitor.Report()), h.lacksSpaceForMetadata()
	m.Slowness, m.SafetyConfigs = int8(h.slowDisk.slowness()), safetyValues(h.broker.config)
	if minISR := h.broker.minISROf("", 1); minISR > 1 {
		m.MinIsr = int32(minISR)
	}
	if h.isDiskFull() { // a failed directory ends the process, so a listed one is always full
		m.OfflineLogDirs = []protocol.UUID{h.broker.directory.Identity.Directory}
	}
}

// onHeartbeat takes the response to an accepted heartbeat.
func (h *brokerHealth) onHeartbeat(
	sentAt task.Instant, m *protocol.BrokerHeartbeatRequest, response *protocol.BrokerHeartbeatResponse,
) {
	if h.broker.isServing && h.mayBeFenced() {
		h.lapsedUntil = h.now().Add(h.monitor.Timeout)
	}
	if !response.IsFenced {
		h.sessionEnd = max(h.sessionEnd, sentAt.Add(h.monitor.Timeout))
	}
	var verdict protocol.BrokerHeartbeatHealth
	if response.Health != nil {
		verdict = *response.Health
	}
	h.contactEnd, h.wasPaused = h.now().Add(h.monitor.Timeout), false
	h.isFenced, h.hasGivenWay, h.committedEnd = response.IsFenced, verdict.HasGivenWay, verdict.CommittedEnd
	if len(h.differingConfigs) == 0 {
		h.configsDifferSince = h.now()
	}
	h.differingConfigs = nil
	if response.DifferingConfigs != "" {
		h.differingConfigs = strings.Split(strings.Clone(response.DifferingConfigs), "\n")
	}
	h.broker.replicas.SetImpairedBrokers(verdict.ImpairedBrokers)
	h.slowDisk.onHeartbeat(health.Slowness(m.Slowness), verdict.SlowBrokers)
	h.check()
}

// check samples the broker's progress, updates the state, and schedules the next check.
func (h *brokerHealth) check() {
	b := h.broker
	if b.isStopped() {
		return
	}
	// A check that is late for the session's end means that this process was paused. Its next heartbeat
	// will probably succeed, and the metadata will then name the new leaders.
	hadSession := len(h.peers) == 0 && h.state.Cause != health.NoSession
	if hadSession && !h.wasPaused && h.now().Sub(h.contactEnd) > h.checkInterval()/4 {
		h.contactEnd, h.wasPaused = h.now().Add(h.monitor.Timeout/2), true
	}
	if b.isServing {
		h.sample()
		h.peers.advance(h)
		h.update()
	}
	next := h.contactEnd
	if h.monitor.IsSuspicious() || next <= h.now() {
		next = h.now().Add(h.checkInterval())
	}
	h.timer.Stop()
	b.env.Loop.Arm(&h.timer, next, h.check)
}

func (h *brokerHealth) sample() {
	b, before := h.broker, h.monitor.Report()
	writes, isReading := b.directory.Progress()
	lacksMetadata := h.hasSession() && int64(b.image.End) < h.committedEnd && !h.isDiskFull()
	if mutant.On(mutant.HungDiskUnnoticed) {
		return
	}
	h.monitor.Observe(h.now(), writes, health.Progress{Position: uint64(b.image.End), IsWaiting: lacksMetadata})
	// A broker that has given way or only reads has no writes of its own that would test the disk.
	if h.monitor.Report() == health.ReportRecovering || isReading && h.wasReading {
		b.directory.ProbeDisk()
	}
	h.wasReading = isReading
	if h.monitor.Report().IsStuck() != before.IsStuck() {
		b.heartbeatNow.Raise()
	}
}

// derive computes the state from the latest samples and responses.
func (h *brokerHealth) derive() (s health.State) {
	report := h.monitor.Report()
	isStuck := report.IsStuck() || h.lacksSpaceForMetadata()
	switch {
	case report == health.ReportDiskHung:
		s.Cause = health.DiskHung
	case !h.hasSession():
		s.Cause = health.NoSession
	case isStuck:
		s.Cause = health.MetadataStale
	case h.isDiskFull():
		s.Cause = health.DiskFull
	case h.slowDisk.slowness() == health.SlowConfirmed:
		s.Cause = health.DiskSlow
	case report == health.ReportRecovering:
		s.Cause = health.Recovering
	}
	s.IsDeposed = isStuck && h.isFenced || h.peers.any(peerSaysFenced)
	s.IsReplaced = s.IsDeposed || isStuck && h.hasGivenWay
	if s.IsReplaced {
		s.Rivals = metadata.Except(h.broker.image.Brokers.Keys(), []int32{h.broker.self})
	} else {
		s.Rivals = h.peers.rivals(h)
		s.IsIsolated = len(s.Rivals) > 0 && !h.peers.any(peerSaysUnfenced)
	}
	return s
}

// update applies a change of the state.
func (h *brokerHealth) update() {
	b, old := h.broker, h.state
	h.state = h.derive()
	if h.state.Cause != old.Cause || h.state.GivesWay() != old.GivesWay() {
		h.log()
	}
	// The state is set first, so that the clients' retries are rejected. Closing fails the waiting
	// requests of every kind, and tells their clients that the outcome is unknown.
	if h.state.IsWorseThan(old) {
		b.server.DisconnectAll()
		b.abandonForwardedRequests()
	}
}

func (h *brokerHealth) log() {
	talk := h.broker.env.Log
	if h.state.Cause == health.None {
		event.BrokerHealthy.Logf(talk, "this broker is no longer impaired")
		return
	}
	x := h.blockage()
	name, remedy := x.state.describe()
	event.BrokerImpaired.Logf(talk, "this broker is impaired (%s): %s; way out: %s", name, x.cause, remedy)
}

// blockage describes the state for the operator. Requires: the broker is impaired.
func (h *brokerHealth) blockage() blockage {
	x := [...]blockage{
		health.DiskHung:      {state: blockedDiskHung, cause: "the disk has completed no write for a session timeout"},
		health.NoSession:     {state: blockedNoSession, cause: "no controller has responded for a session timeout"},
		health.MetadataStale: {state: blockedMetadataStale, cause: "the broker has been unable to apply metadata for a session timeout"},
		health.DiskFull:      {state: blockedDiskFull, cause: diskFullCause},
		health.DiskSlow:      {state: blockedDiskSlow, cause: "the disk is or recently was far slower than those of the other brokers"},
		health.Recovering:    {state: blockedRecovering, cause: "the disk or the metadata has stalled recently"},
	}[h.state.Cause]
	switch {
	case h.state.IsReplaced:
		x.cause += ", and clients are sent to the brokers that have taken over"
	case h.state.GivesWay():
		x.cause += ", and writes are rejected where an unreachable replica may have taken over"
	}
	return x
}
