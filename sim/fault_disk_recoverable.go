package sim

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"strings"

	"barnabas/sim/ledger"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// Some damage takes nothing: an index is built anew, one of two checkpoints is enough, and what a commit did stands in the next one too.
// Such damage excuses no loss and no refusal, so every judge goes on. A process that meets it may end, but the next one must start.

// isRecoverableCorruption says whether damage of that file leaves all that is stored.
func isRecoverableCorruption(target simdisk.Target, how string) bool {
	name := path.Base(target.Path)
	return how != plan.Astray && (strings.HasSuffix(name, "index") || isCheckpoint(name))
}

func isCheckpoint(name string) bool { return strings.HasSuffix(name, ".checkpoint") }

// corruptRecoverable harms something that is there twice, or can be made anew, and ends the process if the plan says so. A checkpoint is harmed
// when no process runs and the other one is whole and durable: a power loss may tear what was written and not synced.
func (s *simulation) corruptRecoverable(b *broker, f *plan.Fault, harm func()) {
	if f.Files != "journal-*.checkpoint" {
		harm()
		b.diskFaults.recoverablyCorrupted = true
		if f.Flag {
			s.crashDuringIO(b, false, crashAfterCorruptionAttempts, f.Down)
		}
		return
	}
	if !b.up || !b.node.Alive() || s.healed {
		return
	}
	s.crash(b, false, f.Down)
	if written := ledger.IntactCheckpoints(b.diskImage(false)); len(written) == 2 && slices.EqualFunc(written, ledger.IntactCheckpoints(b.diskImage(true)), bytes.Equal) {
		harm()
		b.diskFaults.recoverablyCorrupted = true
	}
}

// corruptRedundantRange ends the process and harms one of the places where the journal says what happened in a commit. The next process must find all
// there is, by the other place.
func (s *simulation) corruptRedundantRange(b *broker, f *plan.Fault) {
	if !b.up || !b.node.Alive() || s.healed || len(s.brokers) > 1 {
		return
	}
	s.crash(b, f.Flag && s.isPowerLossSafe(), f.Down)
	all := ledger.RedundantRanges(b.diskImage(true))
	if len(all) == 0 {
		return
	}
	target := all[s.faultRandom(uint64(len(all)), f, 0)]
	at := target.From + int(s.faultRandom(uint64(target.To-target.From), f, 1))
	if b.disk.Flip(dataDir+"/"+target.File, int64(at)) {
		b.diskFaults.recoverablyCorrupted = true
		s.probe("damaged-one-of-two")
		s.trace(func() string { return fmt.Sprintf("damage of %s at %d, which stands elsewhere too", target.File, at) })
	}
}

// reportRecoverableStartFailure reports a broker that does not start any more, though all that it needs is there.
func (b *broker) reportRecoverableStartFailure(reason error) {
	b.sim.reportViolation("RefusedRecoverable", fmt.Sprintf("broker %d does not start any more, though only what can be made anew, or stands elsewhere too, was damaged: %v",
		b.id, reason))
	b.sim.startRejected = true
}
