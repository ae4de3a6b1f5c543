package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// Most moments are harmless. What breaks brokers is a crash within one short window, a tail that is cut just after it went to
// files, a commit that rots before anything followed it. Each of these faults waits for its moment, and gives up
// when none comes.

// armTargetedCrash has the broker's process end, or its machine lose its power, before, during or after an operation that is to come.
func (s *simulation) armTargetedCrash(b *broker, f *plan.Fault) {
	sights := plan.Sights()
	sight := sights[slices.IndexFunc(sights, func(target plan.Sight) bool { return target.Name == f.How })]
	crash := simdisk.ProcessDeath
	if f.Flag && s.isPowerLossSafe() {
		crash = simdisk.PowerLoss
	}
	nth, effect, _ := f.Instant()
	b.targetedCrash = f
	b.disk.Inject(simdisk.Rule{
		Kinds: sight.Kinds, Files: sight.Files, First: nth, Times: 1, Until: s.kernel.Now().Add(f.For),
		Large: sight.Large, Longer: sight.Longer, Effect: effect, Crash: crash,
	})
}

// onTargetedCrash is told by the broker's disk that an aimed crash has its moment. The operation is never answered, so the process
// ends in any case.
func (b *broker) onTargetedCrash(how simdisk.Crash) {
	b.sim.trace(func() string { return "an aimed crash: " + b.targetedCrash.How })
	b.sim.probe("crashed-at-operation")
	b.crash(how == simdisk.PowerLoss)
	b.sim.restartAfter(b, b.targetedCrash.Down)
	if _, _, twice := b.targetedCrash.Instant(); twice && !b.sim.healed && !b.sim.weakness.noPowerLoss {
		b.sim.probe("crashed-twice")
		b.sim.armTargetedCrash(b, b.targetedCrash.Second())
	}
}

// isPowerLossSafe says whether any broker's power may go at any moment: nothing rests on what is not synced, and every disk is
// honest.
func (s *simulation) isPowerLossSafe() bool {
	return s.plan.Value("durability") == "fsync" && !s.plan.Has(plan.Lie, 0)
}

// onProbe is told of the marks that the broker's process reaches.
func (b *broker) onProbe(probe env.CoverageProbe) {
	if feature := b.sim.pairCoverage.featureOfProbe[probe]; feature >= 0 {
		b.markFeatureActive(int(feature))
	}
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
		if b.node.Incarnation() == incarnation && b.node.Alive() && !s.healed {
			s.probe("crashed-after-cut")
			s.crash(b, f.Flag && s.isPowerLossSafe(), f.Down)
		}
	})
}

// journalIdleTime is how long nothing was written when a commit counts as the last of a burst: long enough for the empty commit that
// has to witness it (rule J4). corruptLastCommitAttempts is how often rot looks for such a moment, every corruptLastCommitInterval.
const (
	journalIdleTime           = 30 * time.Millisecond
	corruptLastCommitAttempts = 400
	corruptLastCommitInterval = 5 * time.Millisecond
)

// corruptLastCommit waits for a moment of quiet, lets a block of one of the last commits rot, and ends the process before anything
// follows. It is for worlds with one broker. There is one such block at a time, so all of it must be noticed.
func (s *simulation) corruptLastCommit(b *broker, f *plan.Fault, tries int) {
	if s.healed || !b.up || !b.node.Alive() || tries == 0 || len(s.brokers) > 1 {
		return
	}
	writes := b.disk.LastWrites("journal-*.segment")
	// A process that stands still can't write the empty commit.
	if len(writes) < int(f.Number) || b.disk.InFlight() > 0 || s.kernel.Now().Sub(max(writes[len(writes)-1].At, b.pausedUntil)) < journalIdleTime {
		s.kernel.At(s.kernel.Now().Add(corruptLastCommitInterval), func() { s.corruptLastCommit(b, f, tries-1) })
		return
	}
	last, rots := writes[len(writes)-int(f.Number)], plan.Rots()
	target := simdisk.Target{Path: last.Path, Block: last.Block + int(s.faultRandom(uint64(last.Blocks), f, 0))}
	if !b.disk.Rot(target, simdisk.Rot(slices.Index(rots[:], f.How))) {
		return
	}
	s.trace(func() string { return fmt.Sprintf("rot of the last commits: %s, block %d", target.Path, target.Block) })
	b.diskFaults.corrupted = true
	s.probe("last-commit-rotted")
	s.crash(b, f.Flag && s.isPowerLossSafe(), f.Down)
}

// onTopicCreated is told that a topic was made, by the one broker there is. If a fault waits for that, its process ends before much
// of the topic is used.
func (s *simulation) onTopicCreated() {
	b := s.brokers[0]
	f := b.crashAfterCreateTopic
	if f == nil {
		return
	}
	b.crashAfterCreateTopic = nil
	s.kernel.At(s.kernel.Now().Add(f.For), func() {
		if !s.healed && b.node.Alive() {
			s.probe("crashed-after-topic")
			s.crash(b, f.Flag && s.isPowerLossSafe(), f.Down)
		}
	})
}

// maybeCrashAtProbe has the broker crash if a crash waits for this moment.
func (b *broker) maybeCrashAtProbe(probe env.CoverageProbe) {
	s, f, incarnation := b.sim, b.sim.crashAtProbe, b.node.Incarnation()
	if f == nil || probe.String() != f.How || s.healed {
		return
	}
	s.crashAtProbe = nil
	s.kernel.At(s.kernel.Now().Add(f.For), func() {
		if b.node.Incarnation() == incarnation && b.node.Alive() && !s.healed {
			if slices.Contains(plan.QueueMoments(), f.How) {
				s.probe("crashed-within-queue")
			} else {
				s.probe("crashed-within-transaction")
			}
			s.crash(b, f.Flag && s.isPowerLossSafe(), f.Down)
		}
	})
}
