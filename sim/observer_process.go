package sim

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/replica"
	"barnabas/core/simhook"
	"barnabas/sim/internal/checks/check"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/generate/rng"
)

// process observes one process of a broker. It is that process's log, buggify points and probes.
type process struct {
	sim *simulation
	*machine.Broker
	buggifyCounts buggifyCounts
}

// buggifyCounts counts how often the processes of a machine have passed each buggify point.
type buggifyCounts []uint64

var buggifyPoints = simhook.BuggifyPointNames()

func (p *process) Enabled(e *event.Event) bool { return e.Level >= event.Info }

func (p *process) Log(entry event.Entry) {
	p.logLine(entry.Text)
	if entry.Event == event.BrokerImpaired || entry.Event == event.BrokerHealthy {
		p.sim.hosts[p.Broker].lacksSession = slices.Contains(entry.Values, any("no-session"))
		p.SetGivesWay(strings.Contains(entry.Text, "have taken over"))
	}
	p.sim.nemesis.OnEvent(p.Broker, entry.Event.Name)
}

func (p *process) logLine(line string) {
	p.sim.trace(func() string { return fmt.Sprintf("broker %d log: %s", p.ID, line) })
	p.sim.checks.Corruption.CheckLogLine(p.Broker.Broker, line)
	p.TrackSlowHold(line)
	p.sim.nemesis.OnLogLine(p.Broker, line)
}

// Fail handles a fatal broker error. It is a violation unless a fault justifies it or the process is a
// zombie.
func (p *process) Fail(reason error) {
	p.Failure = reason
	if p.IsZombie {
		p.sim.nemesis.TerminateZombie(p.Broker, reason)
	} else if !p.sim.nemesis.OnFatalError(p.Broker, reason) {
		p.sim.reportViolation("BrokerFailed", p.sim.subjects.Sprintf("broker %d: %v", violation.Node(p.ID), reason))
	}
}

// Chance fires each buggify point that the plan enables one time in eight.
func (p *process) Chance(point simhook.BuggifyPoint) bool {
	if !p.sim.buggifyEnabled[point] || p.sim.Healed {
		return false
	}
	p.buggifyCounts[point]++
	return p.sim.kernel.Random.OneIn(8, rng.StreamBuggify, uint64(p.ID), uint64(point), p.buggifyCounts[point])
}

func (p *process) Hit(probe simhook.Probe) {
	s := p.sim
	s.hitCoreProbe(probe)
	if feature := s.pairCoverage.featureOfProbe[probe]; feature >= 0 {
		s.pairCoverage.markFeatureActive(p.Broker.Broker, int(feature))
	}
	s.nemesis.OnProbe(p.Broker, probe)
}

func (p *process) onMetadataCommitted(batch []byte) {
	s, b := p.sim, p.Broker.Broker
	s.inspector.OnMetadataCommitted(batch)
	if s.IsCluster() {
		s.onMetadataCommitted(b, batch)
	} else {
		s.checks.History.OnCommitted(b, batch)
	}
	s.checks.Leaks.OnCommitted(b, batch)
	s.checks.Sizes.OnCommitted(batch)
}

// checkAfterStep runs the checks that follow each step of the broker.
func (s *simulation) checkAfterStep(b *machine.Broker) {
	if !b.HasReplicas() {
		return
	}
	if s.IsCluster() {
		b.DirectoryID = b.Process.Directory().Identity.Directory
		if b.DirectoryID == b.LostDirectory { // a rollback has brought it back
			b.LostDirectory = protocol.UUID{}
		}
	}
	preconditions := s.preconditionsOf(b)
	if preconditions != nil {
		preconditions.AfterStep()
	}
	s.checks.AfterStep(b.Broker, func(p *replica.Partition, was *check.Replica) {
		if _, epoch := p.Leader(); p.IsLeader() && epoch != was.Epoch {
			if preconditions != nil {
				preconditions.OnLeader(p)
			}
			s.nemesis.OnBecameLeader(b)
		}
		s.checkOwnInvariantsOfReplica(b.Broker, view.KeyOfLog(p.Log))
		if s.commitLatency.last != nil {
			s.recordCommitLatency(view.KeyOfLog(p.Log), p, was)
		}
	})
}
