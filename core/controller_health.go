package core

import (
	"slices"

	"barnabas/core/event"
	"barnabas/core/internal/health"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// The active controller decides whether an impaired broker gives way (rule S20). One with a full disk
// always does. One that is stuck does so only if another broker is proven to work, because storage
// that is slow for all brokers must move nothing. Silence is no proof, since an idle broker does not
// notice a hung disk. So the controller appends a record, and waits for a healthy broker to store it.

// reportedHealth is what the active controller knows of one broker's health.
type reportedHealth struct {
	report       health.Report
	isDiskFull   bool
	proofOffset  int64 // the record that another broker must apply, or 0 if none was appended
	givesWay     bool  // it is or was stuck, and another broker has applied that record
	slow         slowTrials
	minISR       int    // the default that it applies as a leader, or 0 for 1
	safetyValues string // "" before its first heartbeat
}

func (h reportedHealth) isImpaired() bool { return h.isDiskFull || h.givesWay || h.slow.givesWay() }

// assess records a heartbeat's report, and returns whether the broker must be or stay fenced. It
// appends no records.
func (s *brokerSessions) assess(m *protocol.BrokerHeartbeatRequest) (mustFence bool) {
	c, id := s.broker.controller, m.BrokerId
	registered := c.Image().Brokers.At(id)
	if registered == nil || registered.Epoch != m.BrokerEpoch {
		return false
	}
	h := s.health.At(id)
	h.report, h.minISR = health.Report(m.Health), int(m.MinIsr)
	h.safetyValues = m.SafetyConfigs
	h.slow.onReport(health.Slowness(m.Slowness))
	isRecovering := h.report == health.ReportRecovering
	switch {
	case !h.report.IsStuck() && !isRecovering:
		h.proofOffset, h.givesWay = 0, false
	case !h.givesWay && !isRecovering && h.proofOffset > 0 && s.hasHealthyBrokerAt(id, h.proofOffset):
		h.givesWay = true
		event.ControllerBrokerStuck.Logf(s.broker.env.Log,
			"broker %d has a hung disk or stale metadata: moving its leaderships to healthy replicas", id)
	}
	s.health.Set(id, h)
	switch {
	case m.WantShutDown:
		return false
	case registered.Fenced:
		return h.report.IsStuck() || (isRecovering || h.slow.givesWay()) && s.isDispensable(id)
	}
	return (h.givesWay && h.report.IsStuck() || h.slow.givesWay()) && s.isDispensable(id)
}

const minISRConfig = metadata.MinISRConfig

// isDispensable reports whether every partition can commit records without the broker. A leader takes
// min.insync.replicas from its own config unless the topic has one, and may thus need more replicas
// than the controller would.
func (s *brokerSessions) isDispensable(id int32) bool {
	c := s.broker.controller
	if !c.IsDispensable(id) {
		return false
	}
	if mutant.On(mutant.LeaderMinISRIgnored) {
		return true
	}
	for name, topic := range c.Image().Topics.All {
		if _, hasOwn := c.Image().Setting(name, minISRConfig); hasOwn {
			continue
		}
		for _, p := range topic.Partitions.All {
			if slices.Contains(p.Replicas, id) && !s.commitsWithout(p, id) {
				return false
			}
		}
	}
	return true
}

// commitsWithout reports whether the other healthy ISR members suffice, whichever of them leads.
func (s *brokerSessions) commitsWithout(p *metadata.Partition, id int32) bool {
	healthy, minISR := 0, 0
	for _, other := range p.ISR {
		if h := s.health.At(other); other != id && !h.isImpaired() {
			healthy, minISR = healthy+1, max(minISR, h.minISR)
		}
	}
	return healthy >= min(minISR, len(p.Before()))
}

// hasHealthyBrokerAt reports whether a healthy broker other than the given one has applied the offset.
func (s *brokerSessions) hasHealthyBrokerAt(except int32, offset int64) bool {
	for id, h := range s.health.All {
		isHealthy := h.report == health.ReportHealthy && !h.isDiskFull && s.isAlive(id)
		if id != except && isHealthy && s.metadataOffsets.At(id) >= offset {
			return true
		}
	}
	return false
}

// healthVerdict returns what a heartbeat's response says about health, or nil if all is well. Call it
// before the heartbeat's metadata offset is recorded.
func (s *brokerSessions) healthVerdict(m *protocol.BrokerHeartbeatRequest) *protocol.BrokerHeartbeatHealth {
	var v protocol.BrokerHeartbeatHealth
	v.HasGivenWay = s.health.At(m.BrokerId).givesWay
	end, offset := int64(s.broker.image.End), m.CurrentMetadataOffset
	if offset < end-1 && offset == s.metadataOffsets.At(m.BrokerId) {
		v.CommittedEnd = end
	}
	for id, h := range s.health.All {
		if registered := s.broker.image.Brokers.At(id); (h.givesWay || h.isDiskFull) && registered != nil && !registered.Fenced {
			v.ImpairedBrokers = append(v.ImpairedBrokers, id)
		}
		if s.isAlive(id) && (h.slow.givesWay() || h.slow.isProven && id == m.BrokerId) {
			v.SlowBrokers = append(v.SlowBrokers, id)
		}
	}
	if !v.HasGivenWay && v.CommittedEnd == 0 && len(v.ImpairedBrokers)+len(v.SlowBrokers) == 0 {
		return nil
	}
	return &v
}

// moveLeaders acts on an accepted heartbeat. Leadership moves away from an impaired broker, and one
// that has recovered takes over the partitions whose leaders are still impaired.
func (s *brokerSessions) moveLeaders(m *protocol.BrokerHeartbeatRequest) {
	b, id := s.broker, m.BrokerId
	h := s.health.At(id)
	wasFull := h.isDiskFull
	h.isDiskFull = len(m.OfflineLogDirs) > 0
	needsProof := h.report.IsStuck() && h.proofOffset == 0 && b.image.Brokers.Len() > 1
	if needsProof {
		h.proofOffset = int64(b.quorum.End())
	}
	s.health.Set(id, h)
	if needsProof {
		b.appendRecords([]protocol.Record{{Message: &protocol.NoOpRecord{}}}, func(error) {})
	}
	// A slow leader still expands its ISRs, so it may have gained a successor since its last heartbeat.
	hasChanged := b.controller.SetImpaired(id, h.isImpaired())
	if hasChanged || h.slow.givesWay() {
		led, records := b.controller.LeaderCount(id), b.controller.MoveLeadersOffImpaired()
		if h.isDiskFull != wasFull {
			s.logDiskStatus(id, led, len(records))
		}
		b.appendRecords(records, func(error) {})
	}
	if h.givesWay && h.report.IsStuck() {
		b.appendRecords(b.controller.YieldToELR(id), func(error) {})
	}
	s.maybeBeginTrial(id)
}

func (s *brokerSessions) logDiskStatus(id int32, led, moved int) {
	switch talk := s.broker.env.Log; {
	case !s.health.At(id).isDiskFull:
		event.ControllerDiskAvailable.Logf(talk, "broker %d has free disk space again and is eligible for leadership", id)
	case led == moved:
		event.ControllerDiskFull.Logf(talk, "the disk of broker %d is full: moving the leadership of its %d partitions", id, led)
	default:
		event.ControllerDiskFullEverywhere.Logf(talk,
			"the disk of broker %d is full: moving the leadership of %d partitions; it keeps "+
				"%d for which no in-sync replica has free space",
			id, moved, led-moved)
	}
}
