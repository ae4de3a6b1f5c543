package sim

import (
	"fmt"
	"time"

	"barnabas/core/task"
	"barnabas/sim/kernel"
	"barnabas/sim/plan"
)

// crashDuringIO crashes the broker while disk I/O is in flight, because that finds the most bugs.
// After the given number of polls it crashes the broker anyway.
func (s *simulation) crashDuringIO(b *broker, power bool, tries int, down time.Duration) {
	if !b.node.Alive() || s.Healed {
		return
	}
	if tries > 0 && b.disk.InFlight() == 0 && !s.weakness.crashIdle {
		s.kernel.At(s.kernel.Now().Add(200*time.Microsecond), func() { s.crashDuringIO(b, power, tries-1, down) })
		return
	}
	s.crash(b, power, down)
}

// crash kills the broker's process, if the fault budget allows it, and restarts it after down.
func (s *simulation) crash(b *broker, power bool, down time.Duration) {
	if s.weakness.crashIdle && b.disk.InFlight() > 0 {
		s.kernel.At(s.kernel.Now().Add(50*time.Microsecond), func() {
			if b.node.Alive() && !s.Healed {
				s.crash(b, power, down)
			}
		})
		return
	}
	if s.cluster != nil && s.cluster.mustStayUp(b) {
		s.veto(plan.Crash)
		return
	}
	if power && s.cluster != nil && b.hasFalseSyncs() {
		s.cluster.loseDisk(b, &plan.Fault{Kind: plan.Lie, Down: down})
		return
	}
	if power && !s.mayLosePower(b) {
		s.veto(plan.Power)
		power = false
	}
	if b.probeLastIntactMember(); power {
		s.countFault("P2")
	} else {
		s.countFault("P1")
	}
	s.trace(func() string { return fmt.Sprintf("broker %d crashes (power loss: %t)", b.ID, power) })
	s.endProcess(b, power)
	s.restartAfter(b, down)
}

// endProcess kills the broker's process. A power loss of the only broker is a blackout.
func (s *simulation) endProcess(b *broker, power bool) {
	if power && s.cluster == nil {
		s.blackOut()
	} else {
		b.crash(power)
	}
}

// restartAfter starts a new process after down, unless one is running by then.
func (s *simulation) restartAfter(b *broker, down time.Duration) {
	s.kernel.At(s.kernel.Now().Add(down), func() {
		if !b.node.Alive() && (s.cluster == nil || s.cluster.keptDown != b) {
			b.start()
		}
	})
}

// ioWaitAttempts returns how often a plan.Crash or plan.Power polls for disk I/O. It does not wait
// if it has waited for a state, or if several machines lose power together.
func ioWaitAttempts(f *plan.Fault) int {
	if f.When != "" || f.Flag {
		return 0
	}
	return crashDuringIOAttempts
}

// pause suspends a broker's process for the duration. Its network and disk keep running.
func (s *simulation) pause(b *broker, duration time.Duration) {
	if !b.node.Alive() {
		return
	}
	incarnation := b.node.Incarnation()
	b.probeLastIntactMember()
	s.countFault("P3")
	b.node.Pause()
	b.markFaultActive(pairPause, s.kernel.Now())
	b.pausedUntil = max(b.pausedUntil, s.kernel.Now().Add(duration))
	s.kernel.At(s.kernel.Now().Add(duration), func() {
		// A zombie stays paused until its replacement has registered. Otherwise it would keep the
		// broker ID, and could have the only copy of a partition when it is killed (rule O3).
		if b.node.Incarnation() == incarnation && !b.IsZombie {
			b.node.Resume()
		}
	})
}

// shutdownTimeout is how long a clean shutdown may take before the process is killed, as a service
// manager would do.
const shutdownTimeout = 10 * time.Second

// stop shuts the broker down cleanly and restarts it. If f.Flag is set, the machine loses power
// after the process exits. That must lose nothing in any durability mode.
func (s *simulation) stop(b *broker, f *plan.Fault) {
	if !b.Up || !b.node.Alive() {
		return
	}
	if s.cluster != nil && s.cluster.mustStayUp(b) {
		s.veto(plan.Stop)
		return
	}
	b.probeLastIntactMember()
	s.shutDown(b, f)
}

// shutDown is stop without the fault budget. The broker must be up.
func (s *simulation) shutDown(b *broker, f *plan.Fault) {
	s.cluster.killClone()
	incarnation, process := b.node.Incarnation(), b.process
	gone := func(cleanly bool) {
		if b.node.Incarnation() != incarnation || s.Healed && !cleanly {
			return
		}
		s.countFault("P5")
		if cleanly {
			s.probe("broker-stopped-cleanly")
		} else {
			s.probe("broker-killed-stopping")
		}
		b.crash(false)
		if cleanly && !b.hasFalseSyncs() && f.Flag {
			b.disk.PowerLost()
		}
		s.restartAfter(b, f.Down)
	}
	b.node.Deliver(s.kernel.Now(), kernel.KindControl, false, f.ID, kernel.Call(func() {
		b.Stopping = true
		b.markFaultActive(pairStop, s.kernel.Now())
		process.Stop().Then(func(_ task.Done, err error) {
			s.kernel.At(s.kernel.Now(), func() { gone(err == nil) })
		})
	}))
	s.kernel.At(s.kernel.Now().Add(shutdownTimeout), func() { gone(false) })
}

// shiftClock sets the error of the broker's wall clock, which may be 0. The monotonic clock is
// unaffected.
func (s *simulation) shiftClock(b *broker, by time.Duration) {
	s.countFault("T1")
	b.clockShift = by.Milliseconds()
	s.minClockShift, s.MaxClockShift = min(s.minClockShift, b.clockShift), max(s.MaxClockShift, b.clockShift)
	s.maxSharedClockShift = max(s.maxSharedClockShift, b.clockShift)
	if s.ledger.LogAppendTime {
		s.ledger.MaxClockLag = max(s.ledger.MaxClockLag, -b.clockShift)
	}
}
