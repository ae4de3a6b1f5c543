package sim

import (
	"barnabas/core"
	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/kernel"
	"barnabas/sim/simdisk"
	"barnabas/sim/simstore"
)

// observer implements machine.Events, which documents the methods. It passes what happens to the
// checkers, the reports and the nemesis.
type observer struct{ *simulation }

func (s observer) Probe(name string)                            { s.probe(name) }
func (s observer) CountFault(code string)                       { s.faultCounts[code]++ }
func (s observer) Trace(line func() string)                     { s.trace(line) }
func (s observer) TraceFault(lane, text string)                 { s.traceFault(lane, text) }
func (s observer) Panicked(who string, cause any, stack string) { s.reportPanic(who, cause, stack) }
func (s observer) ClockRead(broker int32, skew int64)           { s.checks.Clocks.OnRead(broker, skew) }
func (s observer) UnsyncedLost()                                { s.forgetUnsynced() }
func (s observer) RecordsLost(p ledger.Partition, offset int64) { s.forgetFrom(p, offset) }
func (s observer) HelperStarting(o *client.Options)             { *o = s.clientOptions(o.ID, o.FetchVersion) }

func (s observer) CountVeto(name string) {
	s.result.Vetoes = addFaultCounts(s.result.Vetoes, FaultCount{name, 1})
}

func (s observer) Disrupted(b *machine.Broker, class machine.FaultClass, until task.Instant) {
	s.pairCoverage.markFaultActive(b.Broker, class, until)
}

func (s observer) ClientStarting(name string, node *kernel.Node, e *env.Env) {
	s.recorder.NameNode(node, name)
	e.Network = clientNetwork{s.nemesis.ClientNetwork(node, e), s.simulation}
}

func (s observer) BrokerOpening(b *machine.Broker, e *env.Env, o *core.Options) {
	if s.buggifyCounts[b] == nil {
		s.buggifyCounts[b] = make(buggifyCounts, len(buggifyPoints))
	}
	p := &process{s.simulation, b, s.buggifyCounts[b]}
	e.Probe, e.Log, e.Fail = p, p, p.Fail
	o.OnCommitted, o.OnAppend = p.onMetadataCommitted, s.checks.Copies.OnAppend
	p.connectHost(o)
	if s.IsCluster() {
		o.ReplicaObserver = s.checks.ObserverOf(b.Broker)
		e.Network = s.peerWire.Watch(*e, func(finding string) {
			s.reportInternalViolation("StateFits", s.subjects.Sprintf("broker %d: %s", violation.Node(b.ID), finding))
		}, func(finding string) {
			if checks := s.preconditionsOf(b); checks != nil {
				checks.ReportUnnamed(finding)
			}
		})
	}
	if r := s.checks.Replication; r != nil {
		o.OnLogComparison = r.RecordComparison
	}
	if s.inspector != nil {
		o.OnAppend = s.inspector.ObserveAppends(b.ID, o.OnAppend)
	}
	p.connectPreconditions(e, o)
	s.applyVariant(b.Broker, o)
}

func (s observer) BrokerStarted(b *machine.Broker, err error) {
	if err != nil && !s.nemesis.OnFatalError(b, err) {
		s.reportViolation("BrokerStarts", s.subjects.Sprintf("broker %d: %v", violation.Node(b.ID), err))
	}
	if err == nil && !s.IsCluster() { // in a cluster, recovery was checked before replication could change the logs
		s.checks.Recovery.Check(b.Broker)
	}
}

func (s observer) BrokerStopped(b *machine.Broker) {
	if s.restarts != nil {
		s.restarts.OnStopped(b)
	}
}

func (s observer) DiskProgressed(b *machine.Broker, p simdisk.Progress) {
	s.checks.Copies.OnDiskProgress(b.Broker, p)
	s.checks.Recovery.OnDiskProgress(b.Broker, p)
	if checks := s.preconditionsOf(b); checks != nil {
		checks.OnDiskProgress(p)
	}
	s.checks.Storage.OnDiskProgress(b.Broker, p)
	s.inspector.OnDiskProgress(b, p)
}

func (s observer) StoreOpened() {
	store, c := s.machines.World.Store, s.checks
	store.OnSend = func(r *simstore.Request) {
		c.Tiering.OnSend(r)
		c.Objects.OnSend(r)
		c.Objects.CheckStore(r, store.Names)
	}
	store.OnPut = func(r *simstore.Request, content []byte) {
		s.inspector.OnStoreChange(r.Name, true)
		c.Tiering.OnPut(r, content)
		c.Objects.OnPut(r)
		s.sampleStore()
	}
	store.OnDelete = func(r *simstore.Request) {
		s.inspector.OnStoreChange(r.Name, false)
		c.Tiering.OnDelete(r)
		c.Copies.OnDelete(r)
		s.sampleStore()
	}
}

func (s observer) OtherStoreOpened(store *simstore.Store) {
	store.OnSend = func(r *simstore.Request) { s.checks.Objects.CheckStore(r, store.Names) }
}
