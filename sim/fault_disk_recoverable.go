package sim

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"strings"

	"barnabas/sim/internal/view"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// Some corruption is fully recoverable: an index can be rebuilt, one of the two checkpoints is
// enough, and each commit's table is repeated in the next commit. Such corruption excuses no data
// loss and no errors, so all checkers stay active. A process that hits it may exit, but the next
// one must start.

// isRecoverableCorruption reports whether this corruption of the target leaves all data
// recoverable.
func isRecoverableCorruption(target simdisk.Target, how string) bool {
	name := path.Base(target.Path)
	return how != plan.Astray && (strings.HasSuffix(name, "index") || view.IsCheckpoint(name))
}

// corruptRecoverable corrupts redundant or rebuildable data, and kills the process if the fault
// says so. A checkpoint is corrupted only while no process runs and both checkpoints are intact and
// durable, because a power loss may tear an unsynced one.
func (s *simulation) corruptRecoverable(b *broker, f *plan.Fault, harm func()) {
	if f.Files != "journal-*.checkpoint" {
		harm()
		b.RecoverablyCorrupted = true
		if f.Flag {
			s.crashDuringIO(b, false, crashAfterCorruptionAttempts, f.Down)
		}
		return
	}
	if !b.Up || !b.node.Alive() || s.Healed {
		return
	}
	s.crash(b, false, f.Down)
	if written := ledger.IntactCheckpoints(b.DiskImage(false)); len(written) == 2 && slices.EqualFunc(written, ledger.IntactCheckpoints(b.DiskImage(true)), bytes.Equal) {
		harm()
		b.RecoverablyCorrupted = true
	}
}

// corruptRedundantRange kills the process and corrupts one of the two copies of a commit's
// description in the journal. The next process must recover everything from the other copy.
func (s *simulation) corruptRedundantRange(b *broker, f *plan.Fault) {
	if !b.Up || !b.node.Alive() || s.Healed || len(s.brokers) > 1 {
		return
	}
	s.crash(b, f.Flag, f.Down)
	all := ledger.RedundantRanges(b.DiskImage(true))
	if len(all) == 0 {
		return
	}
	target := all[s.faultRandom(uint64(len(all)), f, 0)]
	at := target.From + int(s.faultRandom(uint64(target.To-target.From), f, 1))
	if b.disk.Flip(view.DataDir+"/"+target.File, int64(at)) {
		b.RecoverablyCorrupted = true
		s.probe("damaged-one-of-two")
		s.trace(func() string {
			return fmt.Sprintf("corruption of redundant data in %s at position %d", target.File, at)
		})
	}
}
