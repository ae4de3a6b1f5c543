package core

import (
	"time"

	"barnabas/core/internal/health"
	"barnabas/core/protocol"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// The active controller returns leaderships to their preferred replicas. Otherwise a restarted broker
// would never lead again. By default, a broker's own heartbeats start the elections, so it was alive
// a moment ago, and it gets one chunk of leaderships at a time. If the operator has set an interval,
// all elections run together at that interval, as in Kafka.

const (
	autoRebalanceConfig     = "auto.leader.rebalance.enable"
	rebalanceIntervalConfig = "leader.imbalance.check.interval.seconds"
)

// A broker must be healthy for a probation time before it regains leaderships. That time grows if the
// broker fails soon after it has regained some, because each failure of a leader stalls clients.
const (
	minProbation    = 5 * time.Second
	maxProbation    = 5 * time.Minute
	probationFactor = 4
)

// probation is the active controller's record of one broker's recent failures.
type probation struct {
	duration     time.Duration // 0 means minProbation
	isHealthy    bool
	healthySince task.Instant
	returnedAt   task.Instant // when it last regained leaderships since healthySince, or 0
	returnOffset int64        // the last record of those elections
}

// fail ends a healthy period.
func (p *probation) fail(now task.Instant) {
	switch {
	case !p.isHealthy:
	case p.returnedAt != 0 && now.Sub(p.returnedAt) < maxProbation:
		p.duration = min(probationFactor*max(p.duration, minProbation), maxProbation)
	case now.Sub(p.healthySince) >= maxProbation:
		p.duration = 0
	}
	*p = probation{duration: p.duration}
}

// restartProbation records that a broker was fenced or replaced by a new process.
func (s *brokerSessions) restartProbation(id int32) {
	p := s.probations.At(id)
	p.fail(s.broker.env.Loop.Now())
	s.probations.Set(id, p)
}

// returnLeaderships acts on an accepted heartbeat, after its reports of health and corruption.
func (s *brokerSessions) returnLeaderships(m *protocol.BrokerHeartbeatRequest) {
	b, id, now := s.broker, m.BrokerId, s.broker.env.Loop.Now()
	if settings := b.options.Settings; !settings.Bool(autoRebalanceConfig) || settings.IsExplicit(rebalanceIntervalConfig) {
		return
	}
	p, h, registered := s.probations.At(id), s.health.At(id), b.controller.Image().Brokers.At(id)
	isImpaired := h.isDiskFull || h.report > health.ReportSlow || h.slow.givesWay()
	switch {
	case m.WantShutDown: // a controlled shutdown stalls no client, so it is no failure
		p.returnedAt = 0
		p.fail(now)
	case registered == nil || registered.Fenced || s.fencing.At(id) || isImpaired:
		p.fail(now)
	case !p.isHealthy:
		p.isHealthy, p.healthySince = true, now
	}
	wait := max(p.duration, minProbation)
	if h.report == health.ReportSlow || h.slow.reported == health.SlowSuspected { // not forever, because all disks may be slow
		wait = maxProbation
	}
	var records []protocol.Record
	if p.isHealthy && now.Sub(p.healthySince) >= wait && m.CurrentMetadataOffset >= p.returnOffset {
		records = b.controller.ReturnLeaderships(id, b.env.Knobs.Of(simhook.KnobLeaderChanges), now)
	}
	if len(records) > 0 {
		p.returnedAt, p.returnOffset = now, int64(b.quorum.End())+int64(len(records))-1
	}
	s.probations.Set(id, p)
	if len(records) > 0 {
		b.appendRecords(records, func(error) {})
	}
}

// rebalanceLeaders runs all preferred elections at the interval that the operator has set.
func (s *brokerSessions) rebalanceLeaders() {
	b, settings, now := s.broker, s.broker.options.Settings, s.broker.env.Loop.Now()
	if !settings.Bool(autoRebalanceConfig) || !settings.IsExplicit(rebalanceIntervalConfig) {
		return
	}
	if now.Sub(s.lastRebalance) >= time.Duration(settings.Int(rebalanceIntervalConfig))*time.Second {
		s.lastRebalance = now
		b.appendRecords(b.controller.RebalanceLeaders(), func(error) {})
	}
}
