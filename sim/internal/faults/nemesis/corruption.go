package nemesis

import (
	"bytes"
	"path"
	"slices"
	"strings"
	"time"

	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// A single broker has no second copy, so it must detect corruption: every acknowledged record is served
// unchanged, or its offset returns KAFKA_STORAGE_ERROR, or the start fails with a message that names the
// location.
//
// Some corruption is fully recoverable: an index can be rebuilt, one of the two checkpoints is
// enough, and each commit's table is repeated in the next commit. Such corruption excuses no data
// loss and no errors, so all checkers stay active. A process that hits it may exit, but the next
// one must start.

// CorruptBlock corrupts a stored block of the only broker, or misdirects upcoming writes and reads.
type CorruptBlock struct {
	Header
	Down       time.Duration
	Files      string
	Corruption string `plan:"Subkind"` // one of plan.BitRotKinds, or plan.Unreadable, plan.MisdirectedWrite or plan.BothCopies
	// Kills makes recovery detect the corruption. With plan.BothCopies, which always kills, it cuts
	// the power.
	Kills bool `plan:"Flag"`
}

// Effect implements Fault.
func (f *CorruptBlock) Effect() Effect {
	return Effect{Harm: budget.DamagesDirectory | budget.EndsProcess, Disrupts: excuse.OtherFault}
}

func (f *CorruptBlock) describe() (lane, text string) { return f.ofDisk("corrupts a stored block") }

func (f *CorruptBlock) inject(n *Nemesis, b *machine.Broker) {
	if n.IsCluster() {
		return
	}
	if f.Corruption == plan.BothCopies {
		f.corruptRedundantRange(n, b)
		return
	}
	blocks := b.Disk.Blocks(f.Files)
	if len(blocks) == 0 && !strings.Contains(f.Files, "/") { // otherwise it is meant for one log
		blocks = b.Disk.Blocks("")
	}
	if len(blocks) == 0 {
		return
	}
	target := blocks[n.random(len(blocks), f, 0)]
	n.Tracef("corruption of %s, block %d", target.Path, target.Block)
	isRedundant := strings.HasSuffix(target.Path, "index") || view.IsCheckpoint(target.Path)
	switch {
	case !isRedundant || f.Corruption == plan.MisdirectedWrite || f.Files == "":
		f.corruptData(n, b, target)
	case strings.HasPrefix(path.Base(target.Path), "journal-"): // also if f.Files has matched nothing
		f.corruptCheckpoint(n, b, target)
		return
	default:
		f.apply(b, target)
		b.RecoverablyCorrupted = true
	}
	// Recovery drops a corrupt commit that is not declared synced, unless it has read that commit already.
	// Only a new start has a known outcome (acceptUndeclaredCorruption).
	isRecovering := b.Alive() && !b.Up
	if isRecovering && n.IsReplicated() && view.KindOfFile(target.Path) == "journal" {
		n.Crash(b, Restart{Down: f.Down})
	} else if f.Kills {
		n.crashDuringIO(b, Restart{Down: f.Down}, 5)
	}
}

// corruptData corrupts a block that may have no second copy. Bit rot in a segment of a shared topic
// excuses only the records that it hit, and their consumers.
func (f *CorruptBlock) corruptData(n *Nemesis, b *machine.Broker, target simdisk.Target) {
	before, _ := b.Disk.Bytes(target.Path)
	f.apply(b, target)
	log, rots := path.Base(path.Dir(target.Path)), plan.BitRotKinds()
	isShared := slices.ContainsFunc(n.checks.Ledger.Partitions(), func(p ledger.Partition) bool {
		return p.String() == log && slices.Contains(n.Plan.Topics, p.Topic)
	})
	_, isSegment := view.SegmentBase(target.Path)
	if !isShared || !isSegment || !slices.Contains(rots[:], f.Corruption) || n.HasUnconfinedCorruption() {
		n.obligations.Corrupt(b.Broker)
		return
	}
	n.obligations.CorruptLog(b.Broker, log)
	after, _ := b.Disk.Bytes(target.Path)
	n.checks.Copies.ReleaseCorrupted(before, after)
	n.Probe("corruption-confined")
}

// corruptCheckpoint corrupts a checkpoint only while no process runs and both checkpoints are intact
// and durable, because a power loss may tear an unsynced one.
func (f *CorruptBlock) corruptCheckpoint(n *Nemesis, b *machine.Broker, target simdisk.Target) {
	if !b.Up || n.Healed {
		return
	}
	n.Crash(b, Restart{Down: f.Down})
	written := ledger.IntactCheckpoints(b.DiskImage(false))
	if len(written) == 2 && slices.EqualFunc(written, ledger.IntactCheckpoints(b.DiskImage(true)), bytes.Equal) {
		f.apply(b, target)
		b.RecoverablyCorrupted = true
	}
}

// corruptRedundantRange kills the process and corrupts one of the two copies of a commit's
// description in the journal. The next process must recover everything from the other copy.
func (f *CorruptBlock) corruptRedundantRange(n *Nemesis, b *machine.Broker) {
	if !b.Up || n.Healed {
		return
	}
	n.Crash(b, Restart{Down: f.Down, CutsPower: f.Kills})
	all := ledger.RedundantRanges(b.DiskImage(true))
	if len(all) == 0 {
		return
	}
	target := all[n.random(len(all), f, 0)]
	at := target.From + n.random(target.To-target.From, f, 1)
	if b.Disk.Flip(view.DataDir+"/"+target.File, int64(at)) {
		b.RecoverablyCorrupted = true
		n.Probe("damaged-one-of-two")
		n.Tracef("corruption of redundant data in %s at position %d", target.File, at)
	}
}

func (f *CorruptBlock) apply(b *machine.Broker, target simdisk.Target) {
	switch f.Corruption {
	case plan.Unreadable:
		b.Disk.Unreadable(target)
	case plan.MisdirectedWrite:
		// A misdirected commit is detected through the commits that follow it. The last commits of
		// a process have none, so recovery cannot distinguish them from writes that never happened.
		// No journal can detect that (rule S13), so Witnessed excludes it.
		syncs := simdisk.Of(simdisk.OpWriteSync, simdisk.OpSync)
		b.Disk.Inject(simdisk.Rule{Kinds: syncs, Times: 4, Effect: simdisk.Misdirect, Witnessed: true})
		reads := simdisk.Of(simdisk.OpReadAt)
		b.Disk.Inject(simdisk.Rule{Kinds: reads, Files: "*.log", Onto: "*.log", Times: 2, Effect: simdisk.Misdirect})
	default:
		b.Disk.Rot(target, rotNamed(f.Corruption))
	}
}

func rotNamed(name string) simdisk.Rot {
	rots := plan.BitRotKinds()
	return simdisk.Rot(slices.Index(rots[:], name))
}
