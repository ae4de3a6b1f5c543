package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// A fault at a random time is usually harmless. Bugs hide in short windows: a crash during one
// particular operation, a truncation just after writeback, or corruption of a commit that nothing
// follows yet. Each fault in this file waits for its window, and is dropped if none comes.

// armTargetedCrash arranges a kill or power loss before, during or after an upcoming disk
// operation.
func (s *simulation) armTargetedCrash(b *broker, f *plan.Fault) {
	sights := plan.Sights()
	sight := sights[slices.IndexFunc(sights, func(target plan.Sight) bool { return target.Name == f.How })]
	crash := simdisk.ProcessDeath
	if f.Flag {
		crash = simdisk.PowerLoss
	}
	nth, effect, _ := f.Instant()
	b.targetedCrash = f
	b.disk.Inject(simdisk.Rule{
		Kinds: sight.Kinds, Files: sight.Files, First: nth, Times: 1, Until: s.kernel.Now().Add(f.For),
		Large: sight.Large, Longer: sight.Longer, Effect: effect, Crash: crash,
	})
}

// onTargetedCrash is called by the disk when a targeted crash fires. The operation never completes,
// so the process must be killed in any case.
func (b *broker) onTargetedCrash(how simdisk.Crash) {
	b.sim.trace(func() string { return "targeted crash: " + b.targetedCrash.How })
	b.sim.probe("crashed-at-operation")
	b.sim.lastTargetedCrash = b.sim.kernel.Now()
	power := how == simdisk.PowerLoss
	if power && (b.hasFalseSyncs() || !b.sim.mayLosePower(b)) {
		b.sim.veto(plan.Power)
		power = false
	}
	b.sim.endProcess(b, power)
	b.sim.restartAfter(b, b.targetedCrash.Down)
	if _, _, twice := b.targetedCrash.Instant(); twice && !b.sim.Healed && !b.sim.weakness.noPowerLoss {
		b.sim.probe("crashed-twice")
		b.sim.armTargetedCrash(b, b.targetedCrash.Second())
	}
}

// onProbe is called for each coverage probe that the broker hits. It fires faults that wait for
// one.
func (b *broker) onProbe(probe env.CoverageProbe) {
	if feature := b.sim.pairCoverage.featureOfProbe[probe]; feature >= 0 {
		b.markFeatureActive(int(feature))
	}
	b.probeHitAt[probe] = b.sim.kernel.Now()
	b.maybeCrashAtProbe(probe)
	if probe == env.ProbeGroupsLoaded && b.failGroupLoad != nil {
		f := b.failGroupLoad
		b.failGroupLoad = nil
		b.failReads(f, "")
	}
	f := b.crashAfterTruncation
	if probe != env.ProbeTruncatedBelowFileEnd || f == nil {
		return
	}
	b.crashAfterTruncation = nil
	s, incarnation := b.sim, b.node.Incarnation()
	s.kernel.At(s.kernel.Now().Add(time.Duration(f.Number)*time.Microsecond), func() {
		if b.node.Incarnation() == incarnation && b.node.Alive() && !s.Healed {
			s.probe("crashed-after-cut")
			s.crash(b, f.Flag, f.Down)
		}
	})
}

// journalIdleTime is how long the journal must be idle for a commit to count as the last of a
// burst. It leaves time for the empty commit that confirms it (rule J4). corruptLastCommit polls
// for such a moment corruptLastCommitAttempts times, every corruptLastCommitInterval.
const (
	journalIdleTime           = 30 * time.Millisecond
	corruptLastCommitAttempts = 400
	corruptLastCommitInterval = 5 * time.Millisecond
)

// corruptLastCommit waits until the journal is idle, corrupts a block of one of its last commits,
// and kills the process before it writes more. It applies only to single-broker runs. Only one
// block is corrupt at a time, so recovery must always detect it.
func (s *simulation) corruptLastCommit(b *broker, f *plan.Fault, tries int) {
	if s.Healed || !b.Up || !b.node.Alive() || tries == 0 || len(s.brokers) > 1 {
		return
	}
	writes := b.disk.LastWrites("journal-*.segment")
	// A paused process cannot write the empty commit.
	if len(writes) < int(f.Number) || b.disk.InFlight() > 0 || s.kernel.Now().Sub(max(writes[len(writes)-1].At, b.pausedUntil)) < journalIdleTime {
		s.kernel.At(s.kernel.Now().Add(corruptLastCommitInterval), func() { s.corruptLastCommit(b, f, tries-1) })
		return
	}
	last, rots := writes[len(writes)-int(f.Number)], plan.Rots()
	target := simdisk.Target{Path: last.Path, Block: last.Block + int(s.faultRandom(uint64(last.Blocks), f, 0))}
	if !b.disk.Rot(target, simdisk.Rot(slices.Index(rots[:], f.How))) {
		return
	}
	s.trace(func() string {
		return fmt.Sprintf("bit rot in a recent commit: %s, block %d", target.Path, target.Block)
	})
	b.Corrupted, b.CorruptLogs = true, nil
	s.probe("last-commit-rotted")
	s.crash(b, f.Flag, f.Down)
}

// onTopicCreated is called when the broker of a single-broker run has created a topic. If a fault
// waits for that, the broker crashes before the topic sees much use.
func (s *simulation) onTopicCreated() {
	b := s.brokers[0]
	f := b.crashAfterCreateTopic
	if f == nil {
		return
	}
	b.crashAfterCreateTopic = nil
	s.kernel.At(s.kernel.Now().Add(f.For), func() {
		if !s.Healed && b.node.Alive() {
			s.probe("crashed-after-topic")
			s.crash(b, f.Flag, f.Down)
		}
	})
}

// maybeCrashAtProbe crashes the broker if a pending fault waits for this probe.
func (b *broker) maybeCrashAtProbe(probe env.CoverageProbe) {
	s, f, incarnation := b.sim, b.sim.crashAtProbe, b.node.Incarnation()
	if f == nil || probe.String() != f.How || s.Healed {
		return
	}
	s.crashAtProbe = nil
	s.kernel.At(s.kernel.Now().Add(f.For), func() {
		if b.node.Incarnation() == incarnation && b.node.Alive() && !s.Healed {
			switch {
			case slices.Contains(plan.QueueMoments(), f.How):
				s.probe("crashed-within-queue")
			case slices.Contains(plan.TierMoments(), f.How):
				s.probe("crashed-within-tiering")
			default:
				s.probe("crashed-within-transaction")
			}
			s.crash(b, f.Flag, f.Down)
		}
	})
}
