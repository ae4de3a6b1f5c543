package precondition

import (
	"fmt"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
)

// This file checks what a broker tells the controller about itself (rules S1 and S10).

// registrationKey identifies a registration of a data directory.
type registrationKey struct {
	directory   protocol.UUID
	brokerEpoch int64
}

// trackRegistration records the broker epoch of a process that has become ready.
func (p *Process) trackRegistration() {
	if p.isRegistered || !p.broker.Up {
		return
	}
	d := p.broker.Process.Directory()
	p.isRegistered, p.isReplicated = true, p.broker.RunningConfig.String("durability") == "replicated"
	p.run.registrations[registrationKey{d.Identity.Directory, d.BrokerEpoch()}] = p
}

// OnControllerRequest implements the observer of package core.
func (p *Process) OnControllerRequest(m protocol.Message) {
	switch m := m.(type) {
	case *protocol.BrokerRegistrationRequest:
		p.checkRegistrationRequest(m)
	case *protocol.BrokerHeartbeatRequest:
		p.checkHeartbeatRequest(m)
		p.checkCorruptionReported(m)
	}
}

// checkRegistrationRequest checks what a broker claims about the end of its last registered process.
func (p *Process) checkRegistrationRequest(m *protocol.BrokerRegistrationRequest) {
	previous := p.run.registrations[registrationKey{m.LogDirs[0], m.PreviousBrokerEpoch}]
	if previous == nil || previous.hasBegunToStop {
		return
	}
	if !p.require(unjustifiedReplicaStep, m.Shutdown != metadata.ShutdownClean) {
		p.reportf(unjustifiedReplicaStep,
			"reports a clean shutdown in broker epoch %d, but that process has crashed (rule S10)",
			m.PreviousBrokerEpoch)
	}
	hadPageCacheOnly := previous.isReplicated && p.broker.LostAckedDataInEpoch == m.PreviousBrokerEpoch
	if hadPageCacheOnly {
		p.reportf(unjustifiedReplicaStep,
			"reports no loss since broker epoch %d, but has lost power under durability=replicated (rule S10)",
			m.PreviousBrokerEpoch)
	}
}

// checkHeartbeatRequest checks that a heartbeat reports only applied metadata and durable logs.
func (p *Process) checkHeartbeatRequest(m *protocol.BrokerHeartbeatRequest) {
	if end := int64(p.image().End); !p.require(unjustifiedReplicaStep, m.CurrentMetadataOffset < end) {
		p.reportf(unjustifiedReplicaStep,
			"reports metadata offset %d, but has applied only the offsets below %d", m.CurrentMetadataOffset, end)
	}
	for _, s := range summariesOf(m) {
		r := p.broker.Replica(view.LogKey{Topic: s.TopicID, Partition: s.Partition})
		if r == nil {
			continue
		}
		log, claim := r.Log, ""
		ranges := log.CorruptRanges()
		switch isCorrupt := len(ranges) > 0 && ranges[len(ranges)-1][1] > log.Start(); {
		case s.Start != log.DurableStart() || s.End != log.DurableEnd():
			claim = fmt.Sprintf("offsets [%d, %d), but the durable ones are [%d, %d)",
				s.Start, s.End, log.DurableStart(), log.DurableEnd())
		case s.CaughtUpEpoch != log.DurableCaughtUpEpoch():
			claim = fmt.Sprintf("caught-up epoch %d, but the durable one is %d", s.CaughtUpEpoch, log.DurableCaughtUpEpoch())
		case s.Start < s.End && s.LastEpoch() != log.Epochs().At(s.End-1):
			claim = fmt.Sprintf("a last record of epoch %d, but it has epoch %d", s.LastEpoch(), log.Epochs().At(s.End-1))
		case s.Corrupt != isCorrupt:
			claim = fmt.Sprintf("corrupt=%t, but its corrupt ranges are %d", s.Corrupt, ranges)
		}
		if !p.require(unjustifiedReplicaStep, claim == "") {
			p.reportf(unjustifiedReplicaStep, "reports %s for a log comparison with %s", violation.Partition(log.Name), claim)
		}
	}
}

// summariesOf returns the log summaries of a heartbeat, or none if they are malformed.
func summariesOf(m *protocol.BrokerHeartbeatRequest) []metadata.LogSummary {
	if len(m.LogSummaries) == 0 {
		return nil
	}
	summaries, err := metadata.DecodeLogSummaries(m.LogSummaries)
	if err != nil || metadata.DecodeLogRanks(m.LogRanks, summaries) != nil {
		return nil
	}
	return summaries
}
