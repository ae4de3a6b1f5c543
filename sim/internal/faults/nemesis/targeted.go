package nemesis

import (
	"slices"
	"time"

	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// A crash at a random time is usually harmless, because bugs hide in short windows. Each fault in this
// file waits for its window, and is dropped if none comes.

// CrashAtOperation crashes the broker at an upcoming disk operation.
type CrashAtOperation struct {
	Header
	Restart
	Operation string        `plan:"Subkind"` // the name of one of plan.CrashTargets
	Timeout   time.Duration `plan:"For"`
	Skips     uint64        `plan:"-"` // matching operations that pass first; below MaxOperations
	Point     Point         `plan:"-"`
	// Twice adds a power loss at the same point of the next process, because what the first process
	// wrote may be only in the page cache.
	Twice bool `plan:"-"`
}

// Point is a point in time relative to a disk operation.
type Point uint8

// The points.
const (
	Before Point = iota
	During
	After
)

const (
	// MaxOperations is how many upcoming operations a CrashAtOperation can choose from.
	MaxOperations = 3
	// NumInstants is the number of combinations of Skips, Point and Twice.
	NumInstants = MaxOperations * 3 * 2
)

// SetInstant sets one of the NumInstants combinations.
func (f *CrashAtOperation) SetInstant(i uint64) {
	f.Point, f.Skips, f.Twice = Point(i%3), i/3%MaxOperations, i >= NumInstants/2
}

// Effect implements Fault.
func (f *CrashAtOperation) Effect() Effect { return Effect{Harm: budget.MayFence | f.harm()} }

func (f *CrashAtOperation) inject(n *Nemesis, b *machine.Broker) {
	if b.Alive() {
		f.arm(n, b)
	}
}

func (f *CrashAtOperation) arm(n *Nemesis, b *machine.Broker) {
	sights := plan.CrashTargets()
	sight := sights[slices.IndexFunc(sights, func(s plan.CrashTarget) bool { return s.Name == f.Operation })]
	crash := simdisk.ProcessDeath
	if f.CutsPower {
		crash = simdisk.PowerLoss
	}
	b.Disk.OnCrash = func(how simdisk.Crash) { f.fire(n, b, how == simdisk.PowerLoss) }
	b.Disk.Inject(simdisk.Rule{
		Kinds: sight.Kinds, Files: sight.Files, First: 1 + f.Skips, Times: 1, Until: n.Now().Add(f.Timeout),
		Large: sight.Large, Longer: sight.Longer, Effect: simdisk.CrashBefore + simdisk.Effect(f.Point), Crash: crash,
	})
}

// fire kills the process in any case, because the disk operation never completes.
func (f *CrashAtOperation) fire(n *Nemesis, b *machine.Broker, cutsPower bool) {
	n.Tracef("targeted crash: %s", f.Operation)
	n.Probe("crashed-at-operation")
	n.LastTargetedCrash = n.Now()
	cutsPower = cutsPower && !n.vetoes("power", n.ask(budget.DropsUnsynced, b))
	n.killAndRestart(b, Restart{Down: f.Down, CutsPower: cutsPower})
	if f.Twice && !n.Healed && !n.KeepsPower {
		n.Probe("crashed-twice")
		f.Twice, f.CutsPower = false, true
		f.arm(n, b)
	}
}

// CrashAtProbe crashes the next broker that hits a coverage probe.
type CrashAtProbe struct {
	Header
	Restart
	Probe string        `plan:"Subkind"`
	Delay time.Duration `plan:"For"`
}

// Effect implements Fault.
func (f *CrashAtProbe) Effect() Effect {
	return Effect{Harm: f.harm(), Disrupts: excuse.OtherFault, For: f.Delay}
}

func (f *CrashAtProbe) inject(n *Nemesis, _ *machine.Broker) { n.crashAtProbe = f }

func (f *CrashAtProbe) coverageProbe() string {
	switch {
	case slices.Contains(plan.ShareCrashPoints(), f.Probe):
		return "crashed-within-queue"
	case slices.Contains(plan.TierCrashPoints(), f.Probe):
		return "crashed-within-tiering"
	}
	return "crashed-within-transaction"
}

// CrashAfterCreateTopic crashes the only broker before its next new topic sees much use.
type CrashAfterCreateTopic struct {
	Header
	Restart
	Delay time.Duration `plan:"For"`
}

// Effect implements Fault.
func (f *CrashAfterCreateTopic) Effect() Effect {
	return Effect{Harm: f.harm(), Disrupts: excuse.OtherFault, For: f.Delay}
}

func (f *CrashAfterCreateTopic) inject(n *Nemesis, b *machine.Broker) {
	n.states[b].crashAfterCreateTopic = f
}

// OnTopicCreated implements client.Hooks.TopicCreated.
func (n *Nemesis) OnTopicCreated() {
	b := n.Brokers[0]
	f := n.states[b].crashAfterCreateTopic
	if f == nil {
		return
	}
	n.states[b].crashAfterCreateTopic = nil
	n.After(f.Delay, func() {
		if !n.Healed && b.Alive() {
			n.Probe("crashed-after-topic")
			n.Crash(b, f.Restart)
		}
	})
}
