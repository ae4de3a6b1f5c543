package sim

import (
	"barnabas/sim/internal/rng"
	"barnabas/sim/plan"
	"barnabas/sim/simnet"
)

// crashTries is how often a crash waits for the disk to be at work, and killTries how often after damage.
const (
	crashTries = 50
	killTries  = 5
)

// scheduleFaults has the plan's faults happen, until the world is healed.
func (w *world) scheduleFaults() {
	for i := range w.plan.Faults {
		f := &w.plan.Faults[i]
		w.kernel.At(instant(f.At), func() {
			if !w.healed {
				w.happen(f)
			}
		})
	}
	for _, b := range w.brokers {
		if w.plan.Has(plan.Rollback, b.id) || w.plan.Has(plan.Restore, b.id) {
			w.keepPast(b)
		}
	}
}

// size draws a number below n for a fault that happens.
func (w *world) size(n uint64, f *plan.Fault, which uint64) uint64 {
	return w.kernel.Random.Below(n, rng.StreamFaultDetails, f.ID, which)
}

// happen has one fault happen, if the world is such that it can.
func (w *world) happen(f *plan.Fault) {
	b := w.broker(f.Broker)
	until := w.kernel.Now().Add(f.For)
	if hinders := f.Kind == plan.Pause || f.Kind == plan.Split || f.Kind == plan.Depose || f.Kind == plan.Succeed; hinders && w.cluster != nil && !w.cluster.mayHinder() {
		return
	}
	if w.cluster != nil && w.cluster.rewound != nil {
		return // see faults_restore.go
	}
	w.cluster.killClone()
	w.hinder(f)
	if w.story != nil {
		w.tellFault(f)
	}
	switch f.Kind {
	case plan.Crash:
		w.crashSoon(b, false, crashTries, f.Down)
	case plan.Power:
		w.powerLoss(b, f)
	case plan.Pause:
		w.pause(b, f.For)
	case plan.Limp:
		b.meets(metSlow, until)
		b.machine.Limp(until, int64(f.Number))
	case plan.Lead:
		if w.cluster != nil {
			w.cluster.lead(f)
		}
	case plan.Stop:
		w.stop(b, f)
	case plan.Clock:
		w.shiftClock(b, f.For)
	case plan.FailSync:
		b.trouble.errors = append(b.trouble.errors, diskError{Injection: b.machine.FailSync(f.Files)})
	case plan.Fail:
		b.trouble.errors = append(b.trouble.errors, diskError{Injection: b.machine.Fail(0, "", until, f.Number)})
	case plan.Full:
		b.meets(metFull, until)
		b.machine.Fill(until, int64(f.Number))
	case plan.ReadOnly:
		b.trouble.errors = append(b.trouble.errors, diskError{Injection: b.machine.MakeReadOnly(until)})
	case plan.NoDescriptors:
		b.trouble.errors = append(b.trouble.errors, diskError{Injection: b.machine.TakeDescriptors(until)})
	case plan.Damage:
		w.damage(b, f)
	case plan.Lie:
		if w.cluster != nil && w.cluster.mayLose(b) {
			b.trouble.lied = append(b.trouble.lied, b.machine.LieAboutSyncs("journal-*.segment", until, f.Number))
		}
	case plan.Rollback:
		if w.cluster != nil {
			w.cluster.rollBack(b, f)
		}
	case plan.Aim:
		if b.node.Alive() {
			w.aim(b, f)
		}
	case plan.Depose:
		if w.cluster != nil {
			w.cluster.depose(f)
		}
	case plan.RotLast:
		if w.cluster != nil {
			w.cluster.loseDisk(b, f)
		} else {
			w.rotLast(b, f, rotTries)
		}
	case plan.Split:
		w.split(b, f)
	case plan.CrashTopic:
		b.onTopic = f
	case plan.Roll:
		w.roll(f, 0)
	case plan.Replace:
		if w.cluster != nil {
			w.cluster.loseDisk(b, f)
		}
	case plan.CrashWithin:
		w.within = f
	case plan.Grow:
		if w.cluster != nil {
			w.cluster.grow(f)
		}
	case plan.Succeed:
		if w.cluster != nil {
			w.cluster.giveUp(b, f)
		}
	case plan.ChangeVoter:
		if w.cluster != nil {
			w.cluster.changeVoter(b, f.How == plan.AddVoter)
		}
	case plan.FailLoad:
		b.failLoad(f)
	case plan.Command:
		w.command(b, f)
	case plan.Restore, plan.Remount:
		if w.cluster != nil {
			w.cluster.rewind(f)
		}
	case plan.Clone:
		if w.cluster != nil {
			w.cluster.cloneSoon(f)
		}
	}
}

// heal ends all faults: brokers that are down come back, the network is calm.
func (w *world) heal() {
	if w.cluster != nil {
		w.cluster.away, w.cluster.holds = nil, false
	}
	w.healBut(nil)
}

// healBut does so for all brokers but one, if there is one that is left out.
func (w *world) healBut(out *broker) {
	w.healed, w.healedAt = true, w.kernel.Now()
	if w.over() {
		return
	}
	if w.cluster != nil {
		w.cluster.growAtLast()
	}
	w.lookAround() // a split hinders for a while after its end
	for _, s := range w.splits {
		s.end()
	}
	w.network.SetFaults(simnet.Faults{HalfOpenMax: w.plan.Network.HalfOpenMax})
	w.healFormers()
	for _, b := range w.brokers {
		b.commanded.Clear()
		if b == out {
			continue
		}
		b.healDisk()
		b.shift = 0
		if !b.node.Alive() {
			b.start()
		} else {
			b.node.Resume()
		}
	}
}

func (w *world) count(kind string) { w.faults[kind]++ }
