package sim

import (
	"fmt"
	"slices"

	"barnabas/core"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/kernel"
	"barnabas/sim/simdisk"
)

// loadObserver is the observer of a loadSimulation. It tells only the reports what happens.
type loadObserver struct{ observer }

func (s loadObserver) ClientStarting(name string, node *kernel.Node, _ *env.Env) {
	s.recorder.NameNode(node, name)
}

func (s loadObserver) BrokerOpening(b *machine.Broker, e *env.Env, o *core.Options) {
	p := loadProcess{s.simulation, b}
	o.OnCommitted = p.onMetadataCommitted
	e.Log, e.Fail = event.Func(p.logLine), p.Fail
	if s.inspector != nil {
		o.OnAppend = s.inspector.ObserveAppends(b.ID, func(*replica.Partition, record.Offset, []byte) {})
	}
	s.applyVariant(b.Broker, o)
}

func (s loadObserver) BrokerStarted(b *machine.Broker, err error) {
	if err != nil {
		s.reportViolation("BrokerStarts", s.subjects.Sprintf("broker %d: %v", violation.Node(b.ID), err))
	}
}

func (loadObserver) BrokerStopped(*machine.Broker) {}

func (s loadObserver) DiskProgressed(b *machine.Broker, p simdisk.Progress) {
	s.inspector.OnDiskProgress(b, p)
}

// loadProcess observes one process of a broker under a load.
type loadProcess struct {
	sim *simulation
	*machine.Broker
}

func (p loadProcess) logLine(line string) {
	p.sim.trace(func() string { return fmt.Sprintf("broker %d log: %s", p.ID, line) })
}

// Fail ends the process. No fault of a load justifies a fatal error.
func (p loadProcess) Fail(reason error) {
	p.Failure = reason
	p.sim.reportViolation("BrokerFailed", p.sim.subjects.Sprintf("broker %d: %v", violation.Node(p.ID), reason))
	p.IfStillRunning(0, func() { p.Kill(false) })
}

func (p loadProcess) onMetadataCommitted(batch []byte) {
	s := p.sim
	s.inspector.OnMetadataCommitted(batch)
	if !s.IsCluster() {
		return
	}
	if _, isNext := s.checks.Quorum.CheckCommit(p.Broker.Broker, batch); !isNext {
		return
	}
	if err := s.Image.ApplyBatch(slices.Clone(batch)); err != nil {
		s.reportInternalViolation("MetadataApplies", err.Error())
	}
	if s.partitionStates != nil {
		for _, changed := range view.PartitionsOf(s.Image, s.Image.TakeChanged()) {
			s.checkOwnInvariants(changed)
		}
	}
}
