package nemesis

import (
	"time"

	"barnabas/core/task"
	"barnabas/sim/internal/checks/check"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/extension"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/faults/outage"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/simnet"
)

// Nemesis injects the faults of one run.
type Nemesis struct {
	*machine.Cluster

	// CrashesWhenIdle and KeepsPower weaken the faults on purpose; see sim.Weakness.
	CrashesWhenIdle, KeepsPower bool
	// Outage has the permanent faults that are in effect.
	Outage outage.Outage
	// HasGivenUp means that the run ends, because the only copy of some data is destroyed, and a broker
	// rightly refuses to continue without it.
	HasGivenUp bool
	// AllowsRequestFaults prepares all brokers for a RequestFault that the plan does not have.
	AllowsRequestFaults bool
	// PeerRequests is nil unless requests between nodes may fail.
	PeerRequests *PeerRequests
	// LastTargetedCrash is when a CrashAtOperation last fired.
	LastTargetedCrash task.Instant
	// ReorderedReplicas has the assignments of each partition before its leader transfers.
	ReorderedReplicas map[ledger.Partition][][]int32
	// ReplacedUncleanlyAt is when an unclean election last replaced the broker at each address.
	ReplacedUncleanlyAt map[string]task.Instant

	budget          *budget.Budget
	obligations     *budget.Obligations
	checks          *check.Checkers
	states          map[*machine.Broker]*brokerState
	waiting         []Fault        // for a state, oldest first
	probeSteps      map[string]int // the steps that hit each probe or event; nil unless a fault has RareProbe
	operator        operator
	growth          growthState
	unclean         uncleanState
	held            *HeldRequests  // may be nil
	crashAtProbe    *CrashAtProbe  // may be nil
	crashNextLeader *DeposedLeader // may be nil
	callSites       *CallSites     // may be nil
	stretch         *stretchState  // nil unless the plan has a Stretch
}

// brokerState has the faults that are armed on a broker's machine, or have lasting state there. Each
// pointer may be nil.
type brokerState struct {
	errors           []diskError    // active and past
	hasFailedSync    bool           // in the current process, under durability=replicated
	mayHaveLostCache bool           // it has had a power loss or a fatal I/O error since it was last up
	snapshots        []diskSnapshot // oldest first
	reached          []string       // the probes and log events of the current step; see watchesProbes
	waits            stepWaits
	environment      *environment // the wrong one of the latest process
	onExit           func(error)  // see AllowExit
	// release and nextRelease are those of the current and the next process, or nil for this one.
	release, nextRelease *extension.Release

	crashAfterTruncation  *DeposedLeader
	crashAfterCreateTopic *CrashAfterCreateTopic
	failGroupLoad         *FailedLoad
	failedCallSite        *CallSites
}

// New returns the nemesis of a cluster, whose machines need not exist yet.
func New(c *machine.Cluster, checks *check.Checkers) *Nemesis {
	n := &Nemesis{
		Cluster: c, checks: checks, obligations: checks.Obligations, states: make(map[*machine.Broker]*brokerState),
		budget:            &budget.Budget{Obligations: checks.Obligations, Causes: c.Causes, ToleratesLostRecords: ToleratesLostRecords(c.Plan)},
		operator:          operator{environments: make(map[int32]*environment)},
		unclean:           uncleanState{requests: make(map[view.LogKey]uncleanRequests)},
		ReorderedReplicas: make(map[ledger.Partition][][]int32), ReplacedUncleanlyAt: make(map[string]task.Instant),
	}
	for _, f := range c.Plan.Faults {
		n.budget.Planned |= Decode(f).Effect().Harm
		if f.When == RareProbe {
			n.probeSteps = make(map[string]int)
		}
	}
	if Has[*Stretch](c.Plan) {
		n.stretch = &stretchState{holds: make(map[*callSite]int)}
	}
	if Has[*PeerErrors](c.Plan) {
		n.InterceptPeerRequests()
	}
	c.MixesReleases = n.budget.Planned&budget.MixesReleases != 0
	return n
}

// StartBrokers starts the first processes.
func (n *Nemesis) StartBrokers() {
	for _, b := range n.Brokers {
		n.adopt(b)
	}
	if n.IsCluster() && n.budget.Planned&budget.StartsAlone != 0 {
		n.startStandalone()
		return
	}
	for _, b := range n.Brokers {
		n.Start(b)
	}
}

// adopt lets faults act on a new machine.
func (n *Nemesis) adopt(b *machine.Broker) {
	state := new(brokerState)
	n.states[b] = state
	n.interceptDisk(b)
	b.Disk.DropsFakeSynced = func() bool { return n.dropsFakeSynced(b) }
	if n.Plan.Compound && n.IsReplicated() {
		b.Disk.AllowsFailure = func(mayDropWrites bool) bool { return n.allowsDiskFailure(b, mayDropWrites) }
	}
	transmit := b.Node.EndOfStep
	b.Node.EndOfStep = func() {
		n.fireWaitingFault(b)
		n.countProbes(b)
		state.reached, state.waits = state.reached[:0], stepWaits{}
		transmit()
	}
}

// Schedule schedules the plan's faults. Those that are due after healing are skipped.
func (n *Nemesis) Schedule() {
	for _, encoded := range n.Plan.Faults {
		n.Kernel.At(task.Instant(encoded.At), func() {
			switch {
			case n.Healed:
			case encoded.When != "":
				n.awaitState(Decode(encoded))
			default:
				n.Inject(Decode(encoded))
			}
		})
	}
	n.Kernel.SkipCalls(max(0, n.Plan.FaultSlots-len(n.Plan.Faults)))
	for _, b := range n.Brokers {
		if targets[*Rollback](n.Plan, b.ID) || targets[*Restore](n.Plan, b.ID) {
			n.scheduleSnapshots(b)
		}
	}
}

// Inject begins a fault now, if the budget admits it.
func (n *Nemesis) Inject(f Fault) {
	e, b := f.Effect(), n.Broker(f.header().Broker)
	f.header().At = time.Duration(n.Now())
	if e.Needs != ObjectStore {
		if n.vetoes(nameOf(f), n.budget.Admit(e.Harm)) {
			return
		}
		n.KillClone()
	}
	if e.Disrupts != 0 && b != nil {
		b.RecordCause(e.Disrupts, n.Now().Add(e.For))
	}
	n.Force(f)
}

// Force begins a fault without admission, for a scenario or a phase that keeps its own budget.
func (n *Nemesis) Force(f Fault) {
	if needs := f.Effect().Needs; needs == SeveralBrokers && !n.IsCluster() || needs == ObjectStore && !n.HasStore {
		return
	}
	if lane, text := f.describe(); text != "" {
		n.TraceFault(lane, text)
	}
	f.inject(n, n.Broker(f.header().Broker))
}

// random returns a random number below the bound, keyed by the fault and by which.
func (n *Nemesis) random(bound int, f Fault, which uint64) int {
	return int(n.Kernel.Random.Below(uint64(bound), rng.StreamFaultDetails, f.header().ID, which))
}

// randomDelay is like random for a duration up to and including the limit.
func (n *Nemesis) randomDelay(limit time.Duration, f Fault, which uint64) time.Duration {
	return time.Duration(n.Kernel.Random.Below(uint64(limit)+1, rng.StreamFaultDetails, f.header().ID, which))
}

// Heal ends all faults: it restarts brokers that are down and makes the network reliable. It leaves
// the process and disk of except alone, which may be nil. State.Healed must be set.
func (n *Nemesis) Heal(except *machine.Broker) {
	for _, f := range All[*Growth](n.Plan) { // it may not have begun
		n.Force(f)
	}
	n.PollCauses() // a network partition is disruptive for a while after it heals
	n.releaseRequests()
	n.PeerRequests.heal()
	n.HealPartitions()
	n.Network.SetFaults(simnet.Faults{HalfOpenMax: n.Plan.Network.HalfOpenMax})
	n.World.Store.EndFaults()
	n.healZombies()
	for _, b := range n.Brokers {
		b.RequestFaults.Clear()
		if b == except {
			continue
		}
		n.Causes.End(excuse.Disruption, b.Place())
		b.HealDisk()
		b.ShiftClock(0)
		if b.Alive() {
			b.Resume()
		} else {
			n.Start(b)
		}
	}
}
