package nemesis

import (
	"fmt"
	"time"

	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/simdisk"
)

// The faults in this file destroy synced data. Acknowledged records must not depend on that disk, which
// can be required only after the cluster has moved on without the broker.

// fencingTimeout is how long a fault waits for the cluster to move on.
const fencingTimeout = 10 * time.Second

// takeOut cuts the power of the broker's machine, and calls destroy once the budget allows the effect.
// If that does not happen in time, the broker restarts with its disk intact.
func (n *Nemesis) takeOut(b *machine.Broker, name string, e budget.Effect, down time.Duration, destroy func()) {
	if !b.Up || b.Stopping || n.vetoes(name, n.ask(budget.RisksDisk|budget.EndsProcess|budget.DropsUnsynced, b)) {
		return
	}
	e.Broker, e.MetadataEnd = b.Broker, b.Log(view.MetadataKey).End()
	deadline, lastBlackout := n.Now().Add(fencingTimeout), n.LastBlackout
	n.CountFault("P2")
	n.Kill(b, true)
	var poll func()
	poll = func() {
		if b.Alive() || n.Healed {
			return // the broker was restarted with its disk intact
		}
		e.FollowsBlackout = n.LastBlackout != lastBlackout
		reason := n.budget.Check(e)
		if reason != "" && !e.FollowsBlackout && n.Now() < deadline {
			n.After(pollInterval, poll)
			return
		}
		if !n.vetoes(name, reason) {
			destroy()
		}
		n.restartAfter(b, down)
	}
	n.After(pollInterval, poll)
}

// DiskLoss replaces the machine by one with the same name, the same config and an empty disk.
type DiskLoss struct {
	Header
	Down        time.Duration
	MayBeInSync bool `plan:"Flag"` // the replacement need not wait until the broker is fenced
}

// Effect implements Fault.
func (f *DiskLoss) Effect() Effect {
	return Effect{Harm: budget.RisksDisk | budget.DestroysDisk, Disrupts: excuse.OtherFault, Needs: SeveralBrokers}
}

func (f *DiskLoss) inject(n *Nemesis, b *machine.Broker) {
	n.takeOut(b, nameOf(f), budget.Effect{Harm: budget.DestroysDisk, MayBeInSync: f.MayBeInSync}, f.Down, func() { n.Wipe(b) })
}

// Wipe gives a broker of a cluster an empty disk while it is not running, but may be registered.
func (n *Nemesis) Wipe(b *machine.Broker) {
	n.loseRegisteredDisk(b)
	n.ReplaceDisk(b)
}

func (n *Nemesis) loseRegisteredDisk(b *machine.Broker) {
	n.obligations.LoseRegisteredDisk(b.Broker)
	if n.HasUndetectedDiskLoss(b.Broker) && !n.budget.IsFencedAndUnneeded(b.Broker, budget.DestroysDisk) {
		n.Probe("disk-replaced-in-sync")
	}
}

// ReplaceDisk gives a broker that is not running an empty disk.
func (n *Nemesis) ReplaceDisk(b *machine.Broker) {
	n.obligations.LoseDisk(b.Broker)
	b.Disk.Restore(simdisk.Snapshot{})
	b.FailedStarts = 0
	n.Probe("disk-replaced")
	n.TraceFault(fmt.Sprintf("disk %d", b.ID), "is replaced by an empty disk")
	n.Tracef("broker %d has an empty disk", b.ID)
}

// FalseSyncs makes syncs of the journal report success without syncing.
type FalseSyncs struct {
	Header
	For   time.Duration
	OneIn uint64 `plan:"Number"`
}

// Effect implements Fault.
func (f *FalseSyncs) Effect() Effect {
	return Effect{
		Harm:     budget.RisksSynced | budget.DestroysTail,
		Disrupts: excuse.OtherFault, For: f.For, Needs: SeveralBrokers,
	}
}

func (f *FalseSyncs) inject(n *Nemesis, b *machine.Broker) {
	if !n.vetoes(nameOf(f), n.ask(budget.RisksSynced, b)) {
		n.TraceFault(f.ofDisk("fakes its syncs for %v", f.For))
		b.FalseSyncs = append(b.FalseSyncs, b.Disk.FakeSyncs(journalSegments, n.Now().Add(f.For), f.OneIn))
	}
}

// dropFalseSyncs is the power loss of a machine whose disk has faked syncs.
func (n *Nemesis) dropFalseSyncs(b *machine.Broker, down time.Duration) {
	n.takeOut(b, "lie", budget.Effect{Harm: budget.DestroysTail}, down, func() { n.obligations.ReleasePromises(b.Broker) })
}

// dropsFakeSynced implements simdisk.Machine.DropsFakeSynced. The block may be any part of the
// journal, and the broker was told that it is durable, so its loss is damage to the directory.
func (n *Nemesis) dropsFakeSynced(b *machine.Broker) bool {
	switch {
	case !n.IsCluster() || b.IsZombie:
		return true
	case n.HasDamagedDirectory(b.Broker):
		return n.Rewound.Starts == b.Starts && n.Rewound.Damage.MayRefuse
	case n.ask(budget.DamagesDirectory, b) != "":
		return false
	}
	n.obligations.DamageDirectory(b.Broker, "", true)
	n.Tracef("broker %d: a failed sync drops writes whose syncs were faked", b.ID)
	return true
}

// Rollback reverts the disk to an earlier snapshot.
type Rollback struct {
	Header
	Down time.Duration
	Back int `plan:"Number"` // the snapshot, counted from the newest
}

// Effect implements Fault.
func (f *Rollback) Effect() Effect {
	return Effect{Harm: budget.RisksSynced | budget.DestroysTail, Disrupts: excuse.OtherFault, Needs: SeveralBrokers}
}

func (f *Rollback) inject(n *Nemesis, b *machine.Broker) {
	if len(n.states[b].snapshots) == 0 || !b.Alive() || n.vetoes(nameOf(f), n.ask(budget.RisksSynced, b)) {
		return
	}
	n.takeOut(b, nameOf(f), budget.Effect{Harm: budget.DestroysTail}, f.Down, func() {
		snapshot := n.states[b].lastSnapshots(f.Back)[0]
		if d := snapshot.damage; d != nil { // the damage returns, and needs its own budget
			if n.vetoes(nameOf(f), n.ask(budget.DamagesDirectory, b)) {
				return
			}
			n.obligations.DamageDirectory(b.Broker, d.File, d.MayRefuse)
		}
		n.TraceFault(f.ofDisk("is rolled back to an earlier snapshot"))
		b.Disk.Restore(snapshot.Snapshot)
		n.obligations.RollBack(b.Broker, snapshot.lostSyncedData)
	})
}
