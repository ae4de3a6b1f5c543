package sim

import (
	"errors"
	"maps"
	"slices"
	"time"

	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/clients/load"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/kernel"
	"barnabas/sim/plan"
)

// loadDrainTimeout is how long the clients of a load continue after it, beyond one request timeout. The
// final read may stall for as long.
const loadDrainTimeout = 30 * time.Second

// LoadResult is what a run with a load has measured besides its batches.
// "go doc barnabas/sim/internal/clients/load.Result" describes the fields.
type LoadResult = load.Result

// loadSimulation runs a plan with a load. It omits the built-in checkers, which rely on the fault budget
// and on the short timeouts of generated plans.
type loadSimulation struct {
	*simulation
	load *load.Run
}

func runLoad(p *plan.Plan, o Options) Result {
	s := loadSimulation{simulation: newSimulation(p, o)}
	s.start()
	defer s.machines.Release()
	s.advance(instant(p.Load.From))
	s.load.Begin()
	sentBefore := s.machines.Network.Sent
	for left := time.Duration(load.BacklogSamples - 1); left >= 0; left-- {
		s.advance(instant(p.Virtual - (p.Virtual-p.Load.From)/load.BacklogSamples*left))
		s.load.SampleBacklogs()
	}
	s.load.End()
	if o.Measure && s.elapsed() >= p.Virtual {
		s.result.Measurements = &Measurements{BytesSent: s.machines.Network.Sent - sentBefore}
	}
	for deadline := s.drainDeadline(); s.Now() < deadline && s.isRunning() && !s.load.IsDrained(s.logEnd); {
		s.advance(s.Now().Add(view.PollInterval))
	}
	end := s.elapsed()
	s.result.Load = s.load.Result()
	batches := s.batchesOf(s.load.Rows, end, s.readAll())
	for i, b := range batches {
		if b.Acked > 0 && s.load.IsDestroyed(b.Partition) {
			batches[i].Fate = BatchLost
		}
	}
	s.reportBatches(batches)
	s.checkBatches(batches)
	s.checkOwnHistoryInvariants(func() *linearizability.History { return historyOfBatches(batches) })

	r := &s.result
	r.Digest, r.Virtual, r.Events, r.Operations = s.kernel.Digest(), s.elapsed(), s.kernel.Delivered, s.load.Requests
	for kind, count := range s.faultCounts {
		r.Faults = addFaultCounts(r.Faults, FaultCount{kind, count})
	}
	if s.recorder != nil {
		s.buildPage()
	}
	return *r
}

func (s *loadSimulation) start() {
	s.machines.Events = loadObserver{observer{s.simulation}}
	s.ledger.Violate = s.reportViolation // clients observe a loss, so it is reported in black-box mode too
	configs, _ := load.Configs(s.Plan)   // checkLoad has validated them
	s.machines.Build(configs)
	s.machines.Network.OnDelay = nil // no check needs an excuse
	s.kernel.Trace = func(kernel.Event, task.Input) {}
	s.attachEventLog()
	if s.eventLog != nil || s.partitionStates != nil {
		s.kernel.AfterStep = s.afterStep
	}
	s.startRecorder()
	if s.inspector != nil {
		s.inspector.Attach(s.machines)
	}
	// A batch causes a few events on each node that gets it, and a backlog can arrive within a second.
	l := s.Plan.Load
	events := 20 * uint64(l.Batches) * uint64(s.Plan.Brokers()+l.Groups+2)
	if l.Members != nil { // each member fetches from each broker
		events += 100 * uint64(l.Groups*l.Members.Count*s.Plan.Brokers()) * uint64(s.Plan.Virtual/time.Second)
	}
	s.budget.total += events
	s.budget.perSecond += events
	s.load = load.Start(s.machines)
}

func (s *loadSimulation) afterStep(n *kernel.Node) {
	if s.partitionStates != nil {
		s.checkOwnInvariantsAfterStep(n)
	}
	if s.eventLog != nil {
		s.eventLog.logStep(n)
	}
}

func (s *loadSimulation) isRunning() bool { return !s.aborted && s.load.Err == nil }

func (s *loadSimulation) drainDeadline() task.Instant {
	return s.Now().Add(s.Plan.Load.Timeout + loadDrainTimeout)
}

// advance is runUntil without the checkers.
func (s *loadSimulation) advance(end task.Instant) {
	for s.Now() < end && s.isRunning() {
		s.budget.renew(s.kernel)
		s.runEvents(min(s.Now().Add(view.PollInterval), end))
		s.checkEventBudget()
		s.aborted = s.aborted || s.options.StopAt > 0 && s.elapsed() >= s.options.StopAt
	}
}

// logEnd is a load.EndFunc.
func (s *loadSimulation) logEnd(p ledger.Partition) int64 {
	if log := s.leaderLog(p); log != nil {
		return int64(log.End())
	}
	return -1
}

// readAll runs the final read until it is complete or has stalled, and returns its positions.
func (s *loadSimulation) readAll() (positions map[ledger.Partition]int64) {
	s.load.StartFinalRead()
	isDone := false
	for deadline := s.drainDeadline(); s.Now() < deadline && s.isRunning() && !isDone; {
		s.advance(s.Now().Add(view.PollInterval))
		before := positions
		positions, isDone = s.load.FinalRead(s.logEnd)
		if !maps.Equal(before, positions) {
			deadline = s.drainDeadline()
		}
	}
	s.result.EndedEarly = !isDone
	return positions
}

// checkBatches counts the acknowledgments, and reports the first loss that the guarantees forbid.
func (s *loadSimulation) checkBatches(batches []Batch) {
	if s.load.Err != nil && len(s.result.Violations) == 0 {
		(*badOptions)(&s.result.Violations).addf("%v", s.load.Err)
	}
	totals := sumBatches(batches)
	s.result.Acked = uint64(totals.AckedRecords / s.Plan.Load.Records)
	mayLose := !s.isDurableAck(s.Plan.Load.Acks) || s.Config().Bool("unclean.leader.election.enable") ||
		s.IsReplicated() && nemesis.Has[*nemesis.PowerLoss](s.Plan)
	first := slices.IndexFunc(batches, func(b Batch) bool { return b.Fate == BatchLost && !s.load.IsDestroyed(b.Partition) })
	if first >= 0 && !mayLose {
		b := batches[first]
		s.ledger.ReportLostBatch(ledger.Partition{Topic: b.Topic, Index: b.Partition}, b.Offset, b.Acked, totals.LostRecords)
	}
}

// checkLoad returns an error if the plan has a load that cannot run.
func checkLoad(p *plan.Plan) (err error) {
	if p.Load == nil {
		return nil
	}
	reservedByGenerator := []string{"num.partitions", "log.retention.minutes", "log.retention.hours", "log.segment.bytes"}
	for _, s := range p.Settings {
		if !slices.Contains(reservedByGenerator, s.Name) {
			err = errors.Join(err, checkOverrideName(s))
		}
	}
	if err != nil {
		return err
	}
	return load.Check(p)
}
