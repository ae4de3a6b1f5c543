// Package check has the checkers that inspect the brokers of a simulation. Each is a type with its
// own state. It reads the cluster through package view, asks package excuse whether
// a fault explains what it found, and can neither inject a fault nor let time pass. Checks that drive
// the run are phases in package sim, and get their conditions from Liveness, Leaks and Tiering.
package check

import (
	"io"
	"iter"
	"reflect"
	"slices"

	"barnabas/core/api"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/checks/witness"
	"barnabas/sim/internal/faults/budget"
)

// Env is what all checkers of a run share. They do not embed it, because each would then compile
// its own copy of the many methods.
type Env struct {
	*view.State
	Obligations *budget.Obligations // set by New
	Causes      *excuse.Table
	Model       *excuse.Availability // set by New
	Ledger      *ledger.Ledger
	Subjects    *violation.Subjects
	Witness     *witness.Witness
	Random      env.Random
	IsBlackBox  bool // only what clients can observe is reported

	Report func(invariant, detail string)
	Trace  func(line func() string)
	Probe  func(name string)
	// PollCauses records the causes that are in effect now, and PollPartitions only the network's.
	PollCauses, PollPartitions func()
	observeNodes               func()
}

// reportf reports a violation that is observable from outside the cluster.
func (e *Env) reportf(invariant, format string, arguments ...any) {
	e.Report(invariant, e.Subjects.Sprintf(format, arguments...))
}

// reportInternalf reports a violation that only a white-box check can see.
func (e *Env) reportInternalf(invariant, format string, arguments ...any) {
	if !e.IsBlackBox {
		e.reportf(invariant, format, arguments...)
	}
}

// reportQuorumf is reportInternalf for a violation of the metadata quorum.
func (e *Env) reportQuorumf(invariant, format string, arguments ...any) {
	quorum := violation.Subject{Partition: view.MetadataLogName}
	e.reportInternalf(invariant, "%s", e.Subjects.About(quorum, e.Subjects.Sprintf(format, arguments...)))
}

// enforces counts a case of a check that takes no excuses, and returns isEnforced.
func (e *Env) enforces(name string, isEnforced bool) bool {
	e.Causes.Count(name, isEnforced)
	return isEnforced
}

// IsExcused reports whether a cause explains what a check found at the brokers since the given time.
func (e *Env) IsExcused(check excuse.Check, code protocol.Error, since task.Instant, brokers ...int32) bool {
	e.poll()
	if blocker, isModeled := e.ask(check, since, brokers); isModeled {
		return e.isBlocked(check, blocker)
	}
	return e.Causes.Excuses(check, code, since, brokers...)
}

// examine counts a case in which a finding would lead to IsExcused.
func (e *Env) examine(check excuse.Check, since task.Instant, brokers ...int32) {
	if blocker, isModeled := e.ask(check, since, brokers); isModeled {
		e.Causes.Count(check.String(), !blocker.Blocks())
	} else {
		e.Causes.Examine(check, true, since, brokers...)
	}
}

// ask puts the question of a check to the availability model, if the model decides that check.
func (e *Env) ask(check excuse.Check, since task.Instant, brokers []int32) (_ excuse.Blocker, isModeled bool) {
	switch check {
	case excuse.ControllerError:
		return e.Model.Forwarding(brokers[0], since), true
	case excuse.MemberRemoved:
		return e.Model.Broker(brokers[0], since), true
	case excuse.LocalTimeout:
		return e.Model.Connection(brokers[0], since), true
	case excuse.MemberBlocked:
		return e.Model.Coordinator(since, brokers...), true
	case excuse.TransactionBusy:
		return e.Model.Cluster(since), true
	case excuse.RequestTimeout:
		return e.Model.Request(brokers[0], since), true
	}
	return excuse.Blocker{}, false
}

// poll brings the inputs of the model up to date.
func (e *Env) poll() {
	e.PollCauses()
	e.observeNodes()
}

// isBlocked reports whether there is a blocker, and counts it as an excuse of the check.
func (e *Env) isBlocked(check excuse.Check, blocker excuse.Blocker) bool {
	if blocker.Blocks() {
		e.Causes.CountExcuse(check.String(), blocker.Cause)
	}
	return blocker.Blocks()
}

// Checkers are the checkers of one run.
type Checkers struct {
	*Env
	Audits       *Audits
	Availability *Availability
	Clocks       *Clocks
	Connections  *Connections
	Copies       *Copies
	Corruption   *Corruption
	Errors       *Errors
	History      *History
	ISRChanges   *ISRChanges
	Leaks        *Leaks
	Liveness     *Liveness
	Objects      *Objects
	Progress     *Progress
	Quorum       *Quorum
	Recovery     *Recovery
	Repair       *Repair
	Replicas     *Replicas
	Replication  *Replication // nil unless the run is checked against the replication model
	Rest         *Rest
	Sizes        *Sizes
	Storage      *Storage
	Tiering      *Tiering
}

// New returns the checkers of a run, and connects each to those whose observations it needs.
func New(e *Env, modelsReplication bool) *Checkers {
	e.Obligations = budget.NewObligations(e.State)
	c := &Checkers{
		Env: e, Connections: &Connections{env: e}, Corruption: &Corruption{e},
		Leaks: &Leaks{env: e}, Repair: &Repair{env: e}, Clocks: &Clocks{env: e, maxErrors: make(map[int32]int64)},
	}
	if modelsReplication {
		c.Replication = newReplication(e)
	}
	c.Rest = &Rest{e, Garbage{env: e, leaks: c.Leaks}}
	c.Sizes = &Sizes{env: e, changed: make(map[string]bool)}
	c.Tiering = newTiering(e)
	c.Objects = &Objects{env: e, tiering: c.Tiering}
	c.Storage = &Storage{env: e, objects: c.Objects}
	c.Copies = newCopies(e, c.Tiering)
	c.Replicas = newReplicas(e, c.Copies)
	c.Quorum = newQuorum(e)
	c.Availability = &Availability{env: e, quorum: c.Quorum, clocks: c.Clocks, tooFewBrokersUntil: make(map[view.LogKey]task.Instant)}
	e.Model, e.observeNodes = excuse.NewAvailability(e.Now, e.Causes), c.Availability.observe
	c.ISRChanges = newISRChanges(e, c.Replicas)
	c.Audits = &Audits{env: e, replicas: c.Replicas}
	c.History = &History{env: e, replication: c.Replication}
	c.Recovery = &Recovery{env: e, tiering: c.Tiering}
	c.Liveness = &Liveness{env: e, repair: c.Repair, tiering: c.Tiering}
	c.Progress = &Progress{env: e, tiering: c.Tiering}
	c.Errors = &Errors{
		env: e, replicas: c.Replicas, tiering: c.Tiering,
		apis: api.NewSpecs(), walkers: make(map[reflect.Type]errorWalker),
	}
	return c
}

// OnStart must be called when a process of the broker starts.
func (c *Checkers) OnStart(b *view.Broker) {
	c.Availability.onStart(b)
	c.Replicas.onStart(b)
	c.Quorum.onStart(b)
	c.Recovery.onStart(b)
	c.Storage.onStart(b)
	c.Objects.onStart(b)
	c.Leaks.onStart(b)
}

// AfterStep checks a broker that has replicas after each of its steps, so it must be cheap. It tells
// changed of each replica whose offsets, epoch or ISR differ from what they were.
func (c *Checkers) AfterStep(b *view.Broker, changed func(p *replica.Partition, was *Replica)) {
	if c.IsCluster() {
		c.Recovery.Check(b) // before replication changes the logs
		c.Quorum.Check(b)
		c.Repair.observe(b)
	}
	c.Storage.checkMetadataLog(b)
	c.Replicas.forEach(b, func(p *replica.Partition, was *Replica) {
		if !was.isCurrent(p) {
			if c.Replication != nil {
				replicaObserver{c.Replication, b}.Observe(p)
			}
			if _, epoch := p.Leader(); epoch != was.Epoch {
				c.Audits.onLeaderChange(b)
			}
			c.Storage.checkOffsets(b, p.Log)
			c.Replicas.checkOffsets(b, p, was)
			changed(p, was)
			c.Replicas.advance(b, p, was)
		}
		c.Replicas.checkCleanup(b, p, was)
		if p.Log.IsCorrupt() {
			c.Storage.onCorrupt(b, p.Log)
			c.Causes.Record(excuse.Corruption, b.Place(), c.Now())
			c.Model.RecordCorruption(view.KeyOfLog(p.Log), b.ID)
		}
		if c.HasStore {
			c.Tiering.observeAfterStep(b, p, &was.tiering)
		}
	})
}

// Interval is how often Periodic must be called.
const Interval = view.PollInterval

// Periodic runs the checks that sample the cluster. isStopping means that the run is ending early.
func (c *Checkers) Periodic(isStopping bool) {
	c.Availability.observe()
	c.Progress.Check(isStopping)
	c.Copies.checkIfDue()
	c.Sizes.checkIfDue()
	c.Storage.checkDeadlines()
	for _, b := range c.Brokers {
		c.checkProtection(b)
	}
	if c.IsCluster() && !c.IsScenario { // scenarios have an exact model of the ISR instead
		c.ISRChanges.sampleFollowers()
	}
}

// perBroker holds a checker's state of each broker. A machine that replaces a zombie has its own.
type perBroker[T any] struct{ states map[*view.Broker]*T }

func (p *perBroker[T]) of(b *view.Broker) *T {
	state := p.states[b]
	if state == nil {
		if state = new(T); p.states == nil {
			p.states = make(map[*view.Broker]*T)
		}
		p.states[b] = state
	}
	return state
}

// metadataRecords yields the records of a metadata batch with their offsets, up to the first invalid
// one. Other checks report that.
func metadataRecords(batch []byte) iter.Seq2[int64, protocol.Record] {
	return func(yield func(int64, protocol.Record) bool) {
		h, err := record.ParseHeader(batch)
		if err != nil || h.Attributes.IsControl() {
			return
		}
		_ = record.Walk(slices.Clone(batch[record.HeaderBytes:h.Length]), h.Count, func(encoded *record.Record) error {
			decoded, err := protocol.DecodeRecord(encoded.Value)
			if err == nil && !yield(int64(h.BaseOffset)+int64(encoded.OffsetDelta), decoded) {
				return io.EOF
			}
			return err
		})
	}
}
