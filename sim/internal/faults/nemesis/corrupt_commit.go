package nemesis

import (
	"time"

	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/simdisk"
)

const journalSegments = "journal-*.segment"

// journalIdleTime is how long the journal must be idle for a commit to count as the last of a burst.
// It leaves time for the empty commit that confirms it (rule J4).
const (
	journalIdleTime  = 30 * time.Millisecond
	idlePolls        = 400
	idlePollInterval = 5 * time.Millisecond
)

// journalRetryDelay is when the journal repeats a write that has found no space.
const journalRetryDelay = 100 * time.Millisecond

// CorruptCommit corrupts a block of one of the last journal commits, and ends the process. The next
// process must detect that, unless the commit is indistinguishable from one that was never written.
type CorruptCommit struct {
	Header
	Restart
	Rot  string `plan:"Subkind"` // one of plan.BitRotKinds
	Back int    `plan:"Number"`  // the commit, counted from the newest
}

// Effect implements Fault.
func (f *CorruptCommit) Effect() Effect {
	return Effect{Harm: budget.RisksDisk | budget.DestroysTail | f.harm(), Disrupts: excuse.OtherFault}
}

func (f *CorruptCommit) describe() (lane, text string) { return f.ofDisk("corrupts a stored block") }

func (f *CorruptCommit) inject(n *Nemesis, b *machine.Broker) {
	if !n.IsCluster() {
		f.corruptWhenIdle(n, b, idlePolls)
		return
	}
	writes := b.Disk.LastWrites(journalSegments)
	n.takeOut(b, nameOf(f), budget.Effect{Harm: budget.DestroysTail}, f.Down, func() {
		if len(writes) >= f.Back && f.corrupt(n, b, writes) {
			n.obligations.ReleasePromises(b.Broker)
		}
	})
}

// corruptWhenIdle waits until the only broker's journal is idle, and kills the process before it writes
// more. Only one block is corrupt at a time, so recovery must always detect it.
func (f *CorruptCommit) corruptWhenIdle(n *Nemesis, b *machine.Broker, polls int) {
	if n.Healed || !b.Up || polls == 0 {
		return
	}
	writes := b.Disk.LastWrites(journalSegments)
	// Neither a paused process nor a full disk can write the empty commit.
	blockedUntil := b.PausedUntil
	if full := n.Causes.Until(excuse.DiskFull, b.Place()); full > 0 {
		blockedUntil = max(blockedUntil, full.Add(journalRetryDelay))
	}
	isIdle := len(writes) >= f.Back && b.Disk.InFlight() == 0 &&
		n.Now().Sub(max(writes[len(writes)-1].At, blockedUntil)) >= journalIdleTime
	if !isIdle {
		n.After(idlePollInterval, func() { f.corruptWhenIdle(n, b, polls-1) })
	} else if f.corrupt(n, b, writes) {
		n.Crash(b, f.Restart)
	}
}

// corrupt corrupts one of the writes, and reports whether it could.
func (f *CorruptCommit) corrupt(n *Nemesis, b *machine.Broker, writes []simdisk.DirectWrite) bool {
	write := writes[len(writes)-f.Back]
	target := simdisk.Target{Path: write.Path, Block: write.Block + n.random(write.Blocks, f, 0)}
	if !b.Disk.Rot(target, rotNamed(f.Rot)) {
		return false
	}
	n.obligations.Corrupt(b.Broker)
	n.Probe("last-commit-rotted")
	n.Tracef("broker %d: bit rot in a recent commit: %s, block %d", b.ID, target.Path, target.Block)
	return true
}
