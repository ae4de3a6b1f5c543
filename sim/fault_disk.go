package sim

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/rng"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// Faults of disks come in three classes, by what a broker owes when one takes effect.
//
//   - Errors (D5, D6, D7): nothing durable is harmed. A broker that met one may give up its log directory; its process is
//     then started anew, as an operator would. A disk without room entitles nobody to give up, but at the very first start.
//   - Loss of what was durable, with other replicas (D4, D13): the faults share one budget (rule O3), decided when one is
//     injected: afterwards everything acknowledged is still on another member of the ISR, and the broker that lost its
//     tail is not elected before it has it again.
//   - Damage with a single replica (D8, D9, D10), in worlds that expect it to be detected: every acknowledged record is
//     served as it was, or its place answers KAFKA_STORAGE_ERROR, or the start is refused with a message that names the
//     place. Nothing else is owed, and nothing wrong may be served.

// diskFaultState is what a broker's disk did to it.
type diskFaultState struct {
	errors               []diskError          // in force, or past
	corrupted            bool                 // blocks at rest are not what was written, for good
	recoverablyCorrupted bool                 // … of which all is there twice, or can be made anew
	falseSyncs           []*simdisk.Injection // syncs since the last power loss that may not have been true
	lostSyncedData       bool                 // so the power took more than the end of what was written
	failedStarts         int                  // starts in a row that failed
	snapshots            []diskSnapshot       // of the disk, for a rollback
}

// diskSnapshot is a disk as it was once.
type diskSnapshot struct {
	simdisk.Snapshot
	lostSyncedData bool // it had less than it had said, and no power loss had shown it yet

	wasReady    bool          // the broker was serving
	directoryID protocol.UUID // the id of its directory
}

// diskError is a fault that entitles a process which met it to give up.
type diskError struct {
	*simdisk.Injection
	firedAtStart uint64 // how often it had fired when the present process started
}

// resetForNewProcess is told that a process starts.
func (t *diskFaultState) resetForNewProcess() {
	for i := range t.errors {
		t.errors[i].firedAtStart = t.errors[i].Fired
	}
}

// corruptBlock harms a block at rest of one kind of file, or lets a block of the next write go astray, and may have the process
// killed, so that the next one has to find it. It is for worlds with one broker.
func (s *simulation) corruptBlock(b *broker, f *plan.Fault) {
	if f.How == plan.Twice {
		s.corruptRedundantRange(b, f)
		return
	}
	blocks := b.disk.Blocks(f.Files)
	if len(blocks) == 0 {
		blocks = b.disk.Blocks("")
	}
	if len(blocks) == 0 || len(s.brokers) > 1 {
		return
	}
	target := blocks[s.faultRandom(uint64(len(blocks)), f, 0)]
	if spare := isRecoverableCorruption(target, f.How); spare && f.Files != "" {
		s.trace(func() string {
			return fmt.Sprintf("damage of %s, block %d, which takes nothing", target.Path, target.Block)
		})
		s.corruptRecoverable(b, f, func() { s.applyCorruption(b, f, target) })
		return
	}
	b.diskFaults.corrupted = true
	s.applyCorruption(b, f, target)
	s.trace(func() string { return fmt.Sprintf("damage of %s, block %d", target.Path, target.Block) })
	if f.Flag {
		s.crashDuringIO(b, false, crashAfterCorruptionAttempts, f.Down)
	}
}

// applyCorruption does that to the block.
func (s *simulation) applyCorruption(b *broker, f *plan.Fault, target simdisk.Target) {
	switch f.How {
	case plan.Unreadable:
		b.disk.Unreadable(target)
	case plan.Astray:
		stray := simdisk.Of(simdisk.OpWriteSync, simdisk.OpSync)
		// A commit that went astray is noticed by what follows it. Of the last ones before a process ends nothing tells, and a
		// start can't but take them for writes that were never done: that is more than any journal notices (rule S13), so it
		// does not happen.
		b.disk.Inject(simdisk.Rule{Kinds: stray, Times: 4, Effect: simdisk.Misdirect, Witnessed: true})
	default:
		rots := plan.Rots()
		b.disk.Rot(target, simdisk.Rot(slices.Index(rots[:], f.How)))
	}
}

// mayLoseDurableData is the budget of rule O3: one disk at a time may lose what it has. When nobody counts on that broker any more, another one may.
func (c *cluster) mayLoseDurableData(b *broker) bool {
	return !slices.ContainsFunc(c.sim.brokers, func(other *broker) bool { return other != b && (other.lostAckedData || !other.survivesPowerLoss()) })
}

// hasFalseSyncs says whether the broker's disk has less than it said.
func (b *broker) hasFalseSyncs() bool {
	for _, i := range b.diskFaults.falseSyncs {
		if i.Fired > 0 {
			return true
		}
	}
	return false
}

// diskSnapshotInterval is the interval between two snapshots of a disk.
const diskSnapshotInterval = 3 * time.Second

// scheduleDiskSnapshots takes snapshots of the broker's disk, as a virtual machine's host does.
func (s *simulation) scheduleDiskSnapshots(b *broker) {
	s.kernel.At(s.kernel.Now().Add(diskSnapshotInterval), func() {
		if s.healed {
			return
		}
		if b.starts > 0 {
			b.diskFaults.snapshots = append(b.diskFaults.snapshots, diskSnapshot{b.disk.Snapshot(), b.diskFaults.lostSyncedData || b.hasFalseSyncs(), b.up && !b.diskFaults.corrupted, b.directoryID})
		}
		if len(b.diskFaults.snapshots) > planinfo.MaxDiskSnapshots {
			b.diskFaults.snapshots = b.diskFaults.snapshots[1:]
		}
		s.scheduleDiskSnapshots(b)
	})
}

// rollBack gives the broker's machine the disk of some time before.
func (c *cluster) rollBack(b *broker, f *plan.Fault) {
	if len(b.diskFaults.snapshots) > 0 && b.node.Alive() && c.mayLoseDurableData(b) {
		c.loseDisk(b, f)
	}
}

// restoreOldSnapshot gives a broker that does not run the disk of some time before.
func (b *broker) restoreOldSnapshot(f *plan.Fault) {
	then := b.diskFaults.snapshots[len(b.diskFaults.snapshots)-min(len(b.diskFaults.snapshots), int(f.Number))]
	b.disk.Restore(then.Snapshot)
	b.lostAckedData, b.diskFaults.lostSyncedData = true, then.lostSyncedData
}

// corruptionLocation is what a message about damage must have in it: the file, or the offsets of a log that were found damaged before. The
// last of several starts may have met an error of the folder itself.
var corruptionLocation = regexp.MustCompile(`offsets \d+ to \d+ of|journal-[^ ]*(segment|checkpoint)|checkpoint|\.log\b|\.index\b|\.timeindex\b|meta\.properties|\.kafka_cleanshutdown|\.lock\b|(list|sync folder) \S+:`)

// handleFatalError is told that the broker could not start, or that its log directory is offline. It says whether a fault entitles
// it to that, and sees to it that the broker comes back, if it can.
func (b *broker) handleFatalError(reason error) bool {
	s := b.sim
	// A start needs no room, but for the first one, which makes the log directory (rules J15, A5).
	justified := b.diskFaults.corrupted || b.diskFaults.recoverablyCorrupted || b.diskFaults.lostSyncedData || !b.formatted && errors.Is(reason, env.ErrNoSpace)
	for _, e := range b.diskFaults.errors {
		justified = justified || e.Fired > e.firedAtStart
	}
	if !justified {
		return false
	}
	s.probe("broker-gave-up")
	s.trace(func() string { return fmt.Sprintf("broker %d gave up: %v", b.id, reason) })
	incarnation := b.node.Incarnation()
	s.kernel.At(s.kernel.Now(), func() {
		if b.node.Incarnation() != incarnation {
			return
		}
		b.diskFaults.failedStarts++
		b.crash(false)
		switch {
		case b.diskFaults.failedStarts < maxFailedStarts && !(s.healed && (b.diskFaults.corrupted || b.diskFaults.recoverablyCorrupted) && b.diskFaults.failedStarts >= maxFailedStartsAfterHeal):
		case b.diskFaults.corrupted && len(s.brokers) == 1:
			s.probe("broker-refused-for-good")
			b.checkErrorNamesLocation(reason)
			s.startRejected = true
			return
		case b.diskFaults.corrupted:
			b.checkErrorNamesLocation(reason)
			b.replaceDisk()
		case b.diskFaults.recoverablyCorrupted:
			b.reportRecoverableStartFailure(reason)
			return
		case b.diskFaults.lostSyncedData:
			s.probe("broker-got-new-disk")
			b.replaceDisk()
		}
		s.restartAfter(b, time.Duration(s.kernel.Random.Below(uint64(planinfo.MaxDowntime), rng.StreamFaultDetails, uint64(b.id), b.starts, 1)))
	})
	return true
}

// restartAfterFailure starts a broker's process again that gave up with no right to, as an operator would.
func (b *broker) restartAfterFailure() {
	s, incarnation := b.sim, b.node.Incarnation()
	s.kernel.At(s.kernel.Now(), func() {
		if b.node.Incarnation() == incarnation {
			b.crash(false)
			s.restartAfter(b, planinfo.MaxDowntime/2)
		}
	})
}

// maxFailedStarts is how many times in a row a broker may give up before it is not started again on the same disk.
const maxFailedStarts = 8

// maxFailedStartsAfterHeal is how many tell, when faults have ended, that damage will not go away: a start that can't read a checkpoint
// tries for seconds.
const maxFailedStartsAfterHeal = 3

// checkErrorNamesLocation sees to it that an operator is told where the damage is, unless the last start met a disk that takes nothing.
func (b *broker) checkErrorNamesLocation(reason error) {
	if !errors.Is(reason, env.ErrReadOnly) && !errors.Is(reason, env.ErrNoSpace) && !corruptionLocation.MatchString(reason.Error()) {
		b.sim.reportViolation("RefusalNamesPlace", fmt.Sprintf("broker %d gave up and does not say where the damage is: %v", b.id, reason))
	}
}

// healDisk ends what the disk still does to the broker. Damage stays.
func (b *broker) healDisk() {
	b.disk.EndFaults()
	b.disk.SlowDown(0, 1)
}

// hasCorruption says whether stored records may be refused for good.
func (s *simulation) hasCorruption() bool {
	return len(s.brokers) == 1 && s.brokers[0].diskFaults.corrupted
}
