package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/config"
	"barnabas/core/metadata"
	"barnabas/core/task"
	"barnabas/sim/internal/excuse"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/view"
	"barnabas/sim/plan"
	"barnabas/sim/simworld"
)

// Every mistake is a change to the environment in which a node's processes start. The operator
// restarts the node, and later corrects the environment and restarts it again. The checkers keep
// using the correct configs and clock.

// mistake is how a node's environment differs from the correct one.
type mistake struct {
	configs       []plan.Setting
	clockError    time.Duration
	hasOtherPath  bool   // see operator_data_path.go
	foundsCluster bool   // the node has another cluster ID, as when all voters have empty directories
	refusal       string // if set, the node must refuse to start, with this advice
	appliesAlone  bool   // it is also made on a single broker
	// needsPeers is set if the guarantees hold only for partitions with several replicas.
	needsPeers bool
	// appliesTo, if set, reports whether the guarantees cover the mistake on the node now.
	appliesTo func(*broker) bool
}

// wrongClockError exceeds every default retention and expiration.
const wrongClockError = 30 * 24 * time.Hour

// mistakes are the variants of plan.Mistake. $SELF in a config is the node's entry as a voter.
var mistakes = map[string]*mistake{
	// Below kraft.version=1, a voter with an empty directory may vote twice (CLAIMS, Votes).
	plan.WrongDataPath: {hasOtherPath: true, needsPeers: true, appliesTo: func(b *broker) bool {
		return !b.sim.IsVoter(b.ID) || b.sim.VotersHaveDirectoryIDs()
	}},
	plan.WrongCluster: {hasOtherPath: true, foundsCluster: true},
	plan.WrongNodeID:  {configs: []plan.Setting{{Name: "node.id", Value: "9999"}}, refusal: "set node.id", appliesAlone: true},
	plan.WrongVoters: {
		configs:   []plan.Setting{{Name: "controller.quorum.voters", Value: "$SELF"}},
		appliesTo: func(b *broker) bool { return b.sim.IsVoter(b.ID) && b.sim.VotersHaveDirectoryIDs() },
	},
	plan.WrongRetention: {needsPeers: true, appliesTo: hasDiskSpace, configs: []plan.Setting{
		{Name: "log.retention.ms", Value: "168"},
		{Name: "log.retention.bytes", Value: "1"},
		{Name: "log.local.retention.ms", Value: "-2"},
		{Name: "log.local.retention.bytes", Value: "-2"},
		{Name: "log.retention.check.interval.ms", Value: "200"},
	}},
	plan.WrongClock: {needsPeers: true, appliesTo: hasDiskSpace, clockError: wrongClockError},
	// The first store that a cluster writes to is its own (rule R10).
	plan.WrongStoreURL: {
		configs:      []plan.Setting{{Name: storeURLConfig, Value: "file:///typo"}},
		appliesAlone: true,
		appliesTo: func(b *broker) bool {
			if b.sim.cluster == nil {
				return b.Up && b.process.Image().LastWriter() != ""
			}
			return b.sim.Image.LastWriter() != ""
		},
	},
}

// hasDiskSpace reports whether no fault fills the disk. A replica with a full disk does not wait for
// the others to agree on retention (rule S28).
func hasDiskSpace(b *broker) bool {
	return b.sim.causes.Until(excuse.DiskFull, b.Place()) < b.sim.kernel.Now() && b.Up && !b.process.Directory().IsFull()
}

// mistakeAction makes a mistake on some nodes at once, and corrects them one by one.
type mistakeAction struct {
	*view.State
	*mistake
	sim   *simulation
	fault *plan.Fault
	nodes []*mistakenNode
}

// mistakenNode is a node of a mistakeAction.
type mistakenNode struct {
	id          int32
	wasVoter    bool
	correctAt   task.Instant
	isCorrected bool
	endedStart  uint64 // the value of Broker.Starts for the last process that the operator has ended
}

// newMistakeAction returns nil if the guarantees do not cover the fault's mistake now.
func (s *simulation) newMistakeAction(f *plan.Fault) action {
	a := &mistakeAction{State: s.State, sim: s, mistake: mistakes[f.How], fault: f}
	if a.needsDirectories() && !s.hasIntactDirectories() || a.needsPeers && s.mayHaveSoleReplica() ||
		s.cluster == nil && !a.appliesAlone {
		return nil
	}
	for _, b := range a.chooseNodes() {
		if a.appliesTo != nil && !a.appliesTo(b) {
			return nil
		}
		after := f.Down + f.For
		if f.Broker == 0 {
			after += time.Duration(s.faultRandom(uint64(f.For)+1, f, uint64(b.ID)))
		}
		a.nodes = append(a.nodes, &mistakenNode{id: b.ID, wasVoter: s.IsVoter(b.ID), correctAt: s.kernel.Now().Add(after)})
	}
	if len(a.nodes) == 0 {
		return nil
	}
	for _, n := range a.nodes {
		s.traceOperator("makes the mistake %s on node %d", f.How, n.id)
		s.operator.mistakes[n.id] = a.mistake
	}
	if len(a.nodes) > 1 {
		s.probe("mistake-on-several-nodes")
	}
	return a
}

// chooseNodes returns the fault's node or, if it names none, as many as the mistake allows.
func (a *mistakeAction) chooseNodes() []*broker {
	s, f := a.sim, a.fault
	var nodes []*broker
	switch {
	case f.Broker != 0:
		nodes = append(nodes, s.broker(f.Broker))
	case a.needsPeers && !a.hasOtherPath: // what all replicas share takes effect (rule S28)
		nodes = append(nodes, s.brokers[s.faultRandom(uint64(len(s.brokers)), f, 0)])
	default:
		nodes = slices.Clone(s.brokers)
	}
	// Unless one voter keeps its directory, the others found another cluster.
	if !a.hasOtherPath || a.foundsCluster {
		return nodes
	}
	if voters := s.cluster.voters(); f.Broker == 0 || len(voters) == 1 {
		spared := voters[s.faultRandom(uint64(len(voters)), f, 0)]
		nodes = slices.DeleteFunc(nodes, func(b *broker) bool { return b == spared })
	}
	return nodes
}

// needsDirectories reports whether the mistake is harmless only while each node's own directory is
// intact. A node would bind an empty one to a wrong ID, or to wrong voters.
func (a *mistakeAction) needsDirectories() bool {
	return a.hasOtherPath || a.refusal != "" || a.fault.How == plan.WrongVoters
}

func (a *mistakeAction) withholds(kind plan.Kind) bool {
	if a.needsDirectories() {
		return planinfo.MayTakeDirectory(kind)
	}
	return kind == plan.Clone || kind == plan.Full && a.needsPeers
}

// mayHaveSoleReplica reports whether a partition has, or may get, only one replica. In a plan with a
// mistake, no client reassigns a partition to a single broker.
func (s *simulation) mayHaveSoleReplica() bool {
	return len(s.DataBrokerIDs()) < 2 || s.Plan.Has(plan.Grow, 0) ||
		s.AnyPartition(func(p *metadata.Partition) bool { return len(p.Before()) < 2 || len(p.Target()) < 2 })
}

func (a *mistakeAction) step() (pending string) {
	s := a.sim
	for _, n := range a.nodes {
		b := s.broker(n.id)
		if !n.isCorrected && (s.Healed || s.kernel.Now() >= n.correctAt) {
			s.traceOperator("corrects node %d", n.id)
			n.isCorrected = true
			delete(s.operator.mistakes, n.id)
		}
		switch {
		case b.mistake != s.operator.mistakes[n.id]:
			a.restart(n)
			pending = fmt.Sprintf("node %d has not restarted", n.id)
		case !n.isCorrected:
			pending = fmt.Sprintf("node %d is not corrected", n.id)
		}
		if b.mistake != nil && a.fault.How == plan.WrongStoreURL { // its remote reads fail
			b.recordCause(excuse.StoreError, s.kernel.Now().Add(faultPollInterval))
		}
	}
	if pending == "" && a.hasOtherPath {
		pending = a.reconcileDirectories()
	}
	if pending == "" {
		s.probe("mistake-corrected")
	}
	return pending
}

// restart ends the node's process, once the fault budget allows it.
func (a *mistakeAction) restart(n *mistakenNode) {
	s, b, down := a.sim, a.sim.broker(n.id), a.fault.Down
	if !b.node.Alive() || b.Stopping || n.endedStart == b.Starts || s.cluster != nil && s.cluster.mustStayUp(b) {
		return
	}
	if n.endedStart = b.Starts; s.Healed {
		down = 0
	}
	if b.Up && !a.fault.Flag {
		s.shutDown(b, &plan.Fault{ID: a.fault.ID, Down: down})
	} else {
		s.crash(b, false, down)
	}
}

// applyEnvironment prepares the next process of the node, with or without a mistake.
func (b *broker) applyEnvironment() {
	s, was := b.sim, b.mistake
	m := s.operator.mistakes[b.ID]
	if b.mistake = m; (was != nil && was.hasOtherPath) != (m != nil && m.hasOtherPath) {
		b.swapDirectories()
	}
	if m == nil {
		return
	}
	s.probe("mistake-" + s.operator.action.(*mistakeAction).fault.How)
	b.RunningConfig = b.configWith(m.configs)
	if m.clockError > 0 { // it may abort transactions and expire producers early, but delete nothing
		s.MaxClockShift = max(s.MaxClockShift, (m.clockError + time.Hour).Milliseconds())
	}
}

// clockError returns the error of the current process's wall clock, in milliseconds.
func (b *broker) clockError() int64 {
	if b.mistake == nil {
		return b.clockShift
	}
	return b.clockShift + b.mistake.clockError.Milliseconds()
}

// configWith returns the node's config with the changes.
func (b *broker) configWith(changes []plan.Setting) *config.Settings {
	id := int(b.ID)
	self := fmt.Sprintf("%d@%s:%d", id, simworld.HostName(id), simworld.ControllerPort)
	its := plan.Plan{Settings: slices.Clone(b.sim.Plan.Settings)}
	its.Set("node.id", fmt.Sprint(id))
	for _, pair := range clusterConfigsOf(b.sim.Plan, id) {
		its.Set(pair.Name, pair.Value)
	}
	for _, change := range changes {
		its.Set(change.Name, strings.ReplaceAll(change.Value, "$SELF", self))
	}
	configs, _, err := config.Parse(planinfo.ConfigPairs(&its))
	if err != nil {
		panic(fmt.Sprintf("the configs of a mistake are invalid: %v", err))
	}
	return configs
}

// mayBeMistaken reports whether one of the plan's mistakes changes the config.
func mayBeMistaken(p *plan.Plan, name string) bool {
	return slices.ContainsFunc(p.Faults, func(f plan.Fault) bool {
		return f.Kind == plan.Mistake &&
			slices.ContainsFunc(mistakes[f.How].configs, func(c plan.Setting) bool { return c.Name == name })
	})
}

// followRefusal corrects a node that refuses to start with the advice that its mistake calls for,
// and reports whether it has.
func (s *simulation) followRefusal(b *broker, reason error) bool {
	if b.mistake == nil || b.mistake.refusal == "" || !strings.Contains(reason.Error(), b.mistake.refusal) {
		return false
	}
	for _, n := range s.operator.action.(*mistakeAction).nodes {
		if n.id == b.ID {
			n.correctAt = s.kernel.Now()
		}
	}
	s.probe("mistake-refused")
	return true
}
