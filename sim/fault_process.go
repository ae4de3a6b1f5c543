package sim

import (
	"fmt"
	"time"

	"barnabas/core/task"
	"barnabas/sim/kernel"
	"barnabas/sim/plan"
)

// crashDuringIO kills the broker's process in a moment when its disk has something in progress, if one comes within so many
// tries: that is where bugs are.
func (s *simulation) crashDuringIO(b *broker, power bool, tries int, down time.Duration) {
	if !b.node.Alive() || s.healed {
		return
	}
	if tries > 0 && b.disk.InFlight() == 0 && !s.weakness.crashIdle {
		s.kernel.At(s.kernel.Now().Add(200*time.Microsecond), func() { s.crashDuringIO(b, power, tries-1, down) })
		return
	}
	s.crash(b, power, down)
}

// crash ends the broker's process and starts another one after a while.
func (s *simulation) crash(b *broker, power bool, down time.Duration) {
	if s.weakness.crashIdle && b.disk.InFlight() > 0 {
		s.kernel.At(s.kernel.Now().Add(50*time.Microsecond), func() {
			if b.node.Alive() && !s.healed {
				s.crash(b, power, down)
			}
		})
		return
	}
	if s.cluster != nil && s.cluster.mustStayUp(b) {
		return
	}
	if power && s.cluster != nil && !b.survivesPowerLoss() {
		if b.hasFalseSyncs() {
			s.cluster.loseDisk(b, &plan.Fault{Kind: plan.Lie, Down: down})
			return
		}
		power = s.cluster.mayLosePower(b)
	}
	if power {
		s.countFault("P2")
	} else {
		s.countFault("P1")
	}
	s.trace(func() string { return fmt.Sprintf("broker %d crashes, with its power: %t", b.id, power) })
	b.crash(power)
	s.restartAfter(b, down)
}

// restartAfter starts another process of a broker that has none, after a while.
func (s *simulation) restartAfter(b *broker, down time.Duration) {
	s.kernel.At(s.kernel.Now().Add(down), func() {
		if !b.node.Alive() && (s.cluster == nil || s.cluster.keptDown != b) {
			b.start()
		}
	})
}

// injectPowerLoss takes the power from a broker's machine, in a moment when its disk is at work unless others lose theirs at the
// same moment.
func (s *simulation) injectPowerLoss(b *broker, f *plan.Fault) {
	if len(s.brokers) == 1 && s.plan.Value("durability") == "replicated" {
		return // that setting relies on other replicas
	}
	if f.Flag && b.node.Alive() {
		s.crash(b, true, f.Down)
		return
	}
	s.crashDuringIO(b, true, crashDuringIOAttempts, f.Down)
}

// pause stops a broker's steps for a while; the network and its disk go on.
func (s *simulation) pause(b *broker, duration time.Duration) {
	if !b.node.Alive() {
		return
	}
	incarnation := b.node.Incarnation()
	s.countFault("P3")
	b.node.Pause()
	b.markFaultActive(pairPause, s.kernel.Now())
	b.pausedUntil = max(b.pausedUntil, s.kernel.Now().Add(duration))
	s.kernel.At(s.kernel.Now().Add(duration), func() {
		if b.node.Incarnation() == incarnation {
			b.node.Resume()
		}
	})
}

// shutdownTimeout is how long a process may take to stop before it is killed, as an operator's tools would.
const shutdownTimeout = 10 * time.Second

// stop ends the broker's process as an operator does, and starts another one. Half of the times the machine loses its
// power once the process is gone: a clean stop leaves nothing that this could take, whatever the setting.
func (s *simulation) stop(b *broker, f *plan.Fault) {
	if !b.up || !b.node.Alive() || s.cluster != nil && s.cluster.mustStayUp(b) {
		return
	}
	s.cluster.killClone()
	incarnation, process := b.node.Incarnation(), b.process
	gone := func(cleanly bool) {
		if b.node.Incarnation() != incarnation || s.healed && !cleanly {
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
		b.stopping = true
		b.markFaultActive(pairStop, s.kernel.Now())
		process.Stop().Then(func(_ task.Done, err error) {
			s.kernel.At(s.kernel.Now(), func() { gone(err == nil) })
		})
	}))
	s.kernel.At(s.kernel.Now().Add(shutdownTimeout), func() { gone(false) })
}

// wasStoppingSince says whether the broker at that address was being stopped cleanly at any time since then.
func (s *simulation) wasStoppingSince(address string, since task.Instant) bool {
	for _, b := range s.brokers {
		if s.addressOf(b) == address {
			return b.stopping || b.stoppedAt > since || s.zombieOf(b.id) != nil
		}
	}
	return false
}

// shiftClock sets the broker's wall clock wrong by so much, or right again. Its monotonic clock goes on as before.
func (s *simulation) shiftClock(b *broker, by time.Duration) {
	s.countFault("T1")
	b.clockShift = by.Milliseconds()
	s.minClockShift, s.maxClockShift = min(s.minClockShift, b.clockShift), max(s.maxClockShift, b.clockShift)
	if s.ledger.LogAppendTime {
		s.ledger.MaxClockLag = max(s.ledger.MaxClockLag, -b.clockShift)
	}
}
