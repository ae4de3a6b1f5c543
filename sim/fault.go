package sim

import (
	"barnabas/sim/internal/excuse"
	"barnabas/sim/internal/rng"
	"barnabas/sim/plan"
	"barnabas/sim/simnet"
)

// How many times a crash polls for disk I/O in flight before it happens anyway: ordinarily, and
// after corruption.
const (
	crashDuringIOAttempts        = 50
	crashAfterCorruptionAttempts = 5
)

// scheduleFaults schedules the plan's faults. Those that are due after healing are skipped.
func (s *simulation) scheduleFaults() {
	for i := range s.Plan.Faults {
		f := &s.Plan.Faults[i]
		s.kernel.At(instant(f.At), func() {
			switch {
			case s.Healed:
			case f.When != "":
				s.awaitState(f)
			default:
				s.injectFault(f)
			}
		})
	}
	s.kernel.SkipCalls(max(0, s.Plan.FaultSlots-len(s.Plan.Faults)))
	for _, b := range s.brokers {
		if s.Plan.Has(plan.Rollback, b.ID) || s.Plan.Has(plan.Restore, b.ID) {
			s.scheduleDiskSnapshots(b)
		}
	}
}

// faultRandom returns a random number below n, keyed by the fault and by which.
func (s *simulation) faultRandom(n uint64, f *plan.Fault, which uint64) uint64 {
	return s.kernel.Random.Below(n, rng.StreamFaultDetails, f.ID, which)
}

// injectFault injects one fault, if the state of the cluster allows it.
func (s *simulation) injectFault(f *plan.Fault) {
	if f.Kind == plan.Store || f.Kind == plan.Tier {
		s.injectTieringFault(f)
		return
	}
	if s.operatorWithholds(f.Kind) {
		s.veto(f.Kind)
		return
	}
	b := s.broker(f.Broker)
	until := s.kernel.Now().Add(f.For)
	if s.cluster != nil && (mayGetBrokerFenced(f.Kind) && !s.cluster.mayDisrupt() || s.Rewound != nil) { // see fault_restore.go
		s.veto(f.Kind)
		return
	}
	s.cluster.killClone()
	s.recordFaultDisruption(f)
	if s.tracesFaults() {
		s.recordFault(f)
	}
	switch f.Kind {
	case plan.Crash:
		s.crashDuringIO(b, false, ioWaitAttempts(f), f.Down)
	case plan.Power:
		s.crashDuringIO(b, true, ioWaitAttempts(f), f.Down)
	case plan.Blackout:
		s.injectBlackout(f)
	case plan.Disconnect:
		s.injectDisconnect(b, f)
	case plan.Pause:
		s.pause(b, f.For)
	case plan.Limp:
		b.markFaultActive(pairSlowDisk, until)
		b.disk.SlowDown(until, int64(f.Number))
	case plan.Stop:
		s.stop(b, f)
	case plan.Clock:
		s.shiftClock(b, f.For)
	case plan.FailSync:
		b.diskFaults.errors = append(b.diskFaults.errors, diskError{Injection: b.disk.FailSync(f.Files)})
	case plan.Fail:
		b.diskFaults.errors = append(b.diskFaults.errors, diskError{Injection: b.disk.Fail(0, "", until, f.Number)})
	case plan.Full:
		b.markFaultActive(pairDiskFull, until)
		b.disk.Fill(until, int64(f.Number))
	case plan.ReadOnly:
		b.diskFaults.errors = append(b.diskFaults.errors, diskError{Injection: b.disk.MakeReadOnly(until)})
	case plan.NoDescriptors:
		b.diskFaults.errors = append(b.diskFaults.errors, diskError{Injection: b.disk.ExhaustDescriptors(until)})
	case plan.Damage:
		s.corruptBlock(b, f)
	case plan.Aim:
		if b.node.Alive() {
			s.armTargetedCrash(b, f)
		}
	case plan.RotLast:
		if s.cluster != nil {
			s.cluster.loseDisk(b, f)
		} else {
			s.corruptLastCommit(b, f, corruptLastCommitAttempts)
		}
	case plan.Split:
		s.partition(b, f)
	case plan.CrashTopic:
		b.crashAfterCreateTopic = f
	case plan.Roll:
		s.rollingRestart(f, 0)
	case plan.CrashWithin:
		s.crashAtProbe = f
	case plan.FailLoad:
		b.failLoad(f)
	case plan.Command:
		s.addRequestFault(b, f)
	case plan.Mistake, plan.Procedure:
		s.operate(f)
	default:
		if s.cluster != nil {
			s.cluster.injectFault(b, f)
		}
	}
}

// injectFault injects the faults that need several brokers.
func (c *cluster) injectFault(b *broker, f *plan.Fault) {
	switch f.Kind {
	case plan.Lead:
		c.transferLeadership(f)
	case plan.Lie:
		c.fakeSyncs(b, f)
	case plan.Rollback:
		c.rollBack(b, f)
	case plan.Depose:
		c.deposeLeader(f)
	case plan.Replace:
		c.loseDisk(b, f)
	case plan.Grow:
		c.beginGrowth(f)
	case plan.Succeed:
		c.injectZombie(b, f)
	case plan.ChangeVoter:
		if vetoed := c.changeVoter(b, f.How == plan.AddVoter); vetoed {
			c.sim.veto(f.Kind)
		}
	case plan.Restore, plan.Remount:
		c.rewind(f)
	case plan.Clone:
		c.injectClone(f)
	case plan.DamageReplica:
		c.damageReplica(b, f)
	case plan.Readdress:
		c.readdress(b, f)
	case plan.Unclean:
		c.injectUncleanElection(f)
	case plan.Downgrade:
		c.downgrade(f)
	default:
		panic("unhandled fault kind " + f.Kind.String())
	}
}

// veto records that the fault budget (rule O3) has withheld or weakened a fault. A fault whose
// target is down, or whose window never comes, is not vetoed.
func (s *simulation) veto(kind plan.Kind) {
	s.countVeto(kind.String())
	s.trace(func() string { return "the fault budget vetoes a fault: " + kind.String() })
}

// heal ends all faults: it restarts brokers that are down and makes the network reliable.
func (s *simulation) heal() {
	if s.cluster != nil {
		s.cluster.keptDown, s.InOutage = nil, false
	}
	s.healExcept(nil)
}

// healExcept is heal, except that it leaves the process and disk of out alone. out may be nil.
func (s *simulation) healExcept(out *broker) {
	s.Healed, s.HealedAt = true, s.kernel.Now()
	if s.shouldStop() {
		return
	}
	if s.cluster != nil {
		s.cluster.forceGrowth()
	}
	s.pollCauses() // a network partition is disruptive for a while after it heals
	for _, partition := range s.partitions {
		partition.heal()
	}
	s.network.SetFaults(simnet.Faults{HalfOpenMax: s.Plan.Network.HalfOpenMax})
	s.world.Store.EndFaults()
	s.healZombies()
	for _, b := range s.brokers {
		b.requestFaults.Clear()
		if b == out {
			continue
		}
		s.causes.End(excuse.Disruption, b.Place())
		b.healDisk()
		b.clockShift = 0
		if !b.node.Alive() {
			b.start()
		} else {
			b.node.Resume()
			b.pausedUntil = min(b.pausedUntil, s.kernel.Now())
		}
	}
}

func (s *simulation) countFault(kind string) { s.faultCounts[kind]++ }
