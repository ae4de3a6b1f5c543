package nemesis

import (
	"slices"
	"time"

	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/simdisk"
)

// Two faults make a replica lose committed records in a way that its broker may not notice: it
// returns with an older copy of its directory, or its page cache is lost without a reboot. The
// other brokers are killed at the same time, so none of them can prove that its own log is
// complete. Nothing may be lost (rule S10). The fault budget (rule O3) allows one such replica, and
// no further loss until the cluster has verified it.

// Rewind has the parameters of both faults.
type Rewind struct {
	Down             time.Duration
	Later            time.Duration `plan:"For"`  // how much later than the others the broker starts
	KillsControllers bool          `plan:"Flag"` // dedicated controllers are killed too
}

// restartAll kills the brokers, and calls lose before the rewound one restarts.
func (r Rewind) restartAll(n *Nemesis, rewound *machine.Broker, lose func()) {
	for _, b := range n.Brokers {
		if r.KillsControllers || n.Plan.IsBroker(int(b.ID)) {
			n.CountFault("P1")
			n.Kill(b, false)
			if b != rewound {
				n.restartAfter(b, r.Down)
			}
		}
	}
	lose()
	n.restartAfter(rewound, r.Down+r.Later)
}

// Restore makes the broker return with an older copy of its directory.
type Restore struct {
	Header
	Rewind
	Back int `plan:"Number"` // the snapshot, counted from the newest
}

// Effect implements Fault.
func (f *Restore) Effect() Effect {
	return Effect{
		Harm:     budget.RewindsLogs | budget.RewindsVotes,
		Disrupts: excuse.OtherFault, For: f.Later, Needs: SeveralBrokers,
	}
}

func (f *Restore) describe() (lane, text string) {
	return f.ofDisk("will be restored from a snapshot after all brokers are killed")
}

func (f *Restore) inject(n *Nemesis, b *machine.Broker) {
	var backup simdisk.Snapshot
	n.whenAllowed(f, func() budget.Reason {
		b = n.Broker(f.Broker) // another machine may have replaced it
		for _, s := range n.states[b].lastSnapshots(f.Back) {
			if s.wasReady && !s.lostSyncedData && s.directoryID == b.DirectoryID && n.Plan.IsBroker(int(b.ID)) {
				backup = s.Snapshot
				return n.ask(f.Effect().Harm, b)
			}
		}
		return noTarget
	}, func() { f.restartAll(n, b, func() { n.RestoreBackup(b, backup) }) })
}

// RestoreBackup replaces the directory of a broker that is not running.
func (n *Nemesis) RestoreBackup(b *machine.Broker, backup simdisk.Snapshot) {
	b.Disk.Restore(backup)
	n.obligations.LoseRecords(b.Broker)
	if n.IsCluster() {
		n.obligations.Rewind(b.Broker)
		n.Probe("directory-restored")
	}
	n.Tracef("broker %d returns with an older copy of its directory", b.ID)
}

// Remount makes the broker lose its page cache without a reboot.
type Remount struct {
	Header
	Rewind
}

// Effect implements Fault.
func (f *Remount) Effect() Effect {
	return Effect{Harm: budget.RewindsLogs, Disrupts: excuse.OtherFault, For: f.Later, Needs: SeveralBrokers}
}

func (f *Remount) describe() (lane, text string) {
	return f.ofDisk("will lose its page cache without a reboot after all brokers are killed")
}

func (f *Remount) inject(n *Nemesis, b *machine.Broker) {
	n.whenAllowed(f, func() budget.Reason {
		b = n.Broker(f.Broker) // another machine may have replaced it
		if !n.Plan.IsBroker(int(b.ID)) {
			return noTarget
		}
		return n.ask(f.Effect().Harm, b)
	}, func() { f.restartAll(n, b, func() { n.LoseCache(b) }) })
}

// LoseCache drops the page cache of a broker of a cluster that is not running.
func (n *Nemesis) LoseCache(b *machine.Broker) {
	b.Disk.LoseCache()
	n.obligations.LoseRecords(b.Broker)
	n.obligations.Rewind(b.Broker)
	n.Probe("page-cache-lost")
	n.Tracef("broker %d loses its page cache without a reboot", b.ID)
}

// EndRewindIfVerified subjects the rewound broker to all checks again, if the cluster has verified it.
func (n *Nemesis) EndRewindIfVerified() {
	if n.Rewound != nil && n.Rewound.Damage != nil && hasUnreadableJournal(n.Broker(n.Rewound.Broker.ID)) {
		return
	}
	r := n.obligations.EndRewind()
	switch {
	case r == nil || r.Damage == nil:
		return
	case r.Damage.IsReplaced:
		n.Probe("damaged-directory-replaced")
	default:
		n.Probe("damaged-directory-recovered")
	}
	n.Tracef("broker %d is whole again", r.Broker.ID)
}

// hasUnreadableJournal reports whether a journal segment has an unreadable block. The segment may be
// unused now, but it will be recycled, and recovery must then search all of it for commits (rule J3).
func hasUnreadableJournal(b *machine.Broker) bool {
	return slices.ContainsFunc(b.Disk.Corruptions(), func(c simdisk.Corruption) bool {
		return c.Fault == "D8" && view.KindOfFile(c.Path) == "journal"
	})
}
