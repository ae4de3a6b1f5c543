package nemesis

import (
	"time"

	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
)

// Zombie suspends a process, which is then presumed dead. An operator starts a replacement with the
// same node.id, the same host name and a new disk. When the old process wakes up, it continues with its
// existing connections. Nothing that it does may be attributed to its replacement, and it must exit on
// its own.
type Zombie struct {
	Header
	Down      time.Duration // until the replacement starts
	WakeAfter time.Duration `plan:"For"` // from when the replacement is up
}

// Effect implements Fault.
func (f *Zombie) Effect() Effect {
	return Effect{
		Harm:     budget.MayFence | budget.LeavesZombie | budget.RisksDisk | budget.DestroysDisk,
		Disrupts: excuse.OtherFault, For: f.WakeAfter, Needs: SeveralBrokers,
	}
}

func (f *Zombie) describe() (lane, text string) {
	return f.ofBroker("is paused and replaced by another machine")
}

func (f *Zombie) inject(n *Nemesis, b *machine.Broker) {
	if !b.Up || b.Stopping || n.vetoes(nameOf(f), n.ask(budget.RisksDisk|budget.LeavesZombie, b)) {
		return
	}
	n.CountFault("P3")
	e := budget.Effect{Harm: budget.DestroysDisk, Broker: b.Broker, MetadataEnd: b.Log(view.MetadataKey).End()}
	f.pauseUntilFenced(n, b, e, n.Now().Add(fencingTimeout))
}

// pauseUntilFenced ends if another fault kills or replaces the process. A later process has not
// registered, so it could not tell that it was replaced (rule S18).
func (f *Zombie) pauseUntilFenced(n *Nemesis, b *machine.Broker, e budget.Effect, deadline task.Instant) {
	if n.Healed || b.IsZombie {
		return
	}
	b.Node.Pause() // repeated, because the end of an earlier pause resumes the node
	b.PausedUntil = n.Now().Add(pollInterval)
	switch reason := n.budget.Check(e); {
	case reason == "":
		next := n.Replace(b)
		n.adopt(next)
		n.loseRegisteredDisk(next)
		n.Tracef("broker %d is replaced while its old process is paused", b.ID)
		n.restartAfter(next, f.Down)
		f.scheduleWakeup(n, b)
	case n.Now() < deadline:
		b.IfStillRunning(pollInterval, func() { f.pauseUntilFenced(n, b, e, deadline) })
	default:
		n.vetoes(nameOf(f), reason)
		b.Node.Resume()
	}
}

func (f *Zombie) scheduleWakeup(n *Nemesis, zombie *machine.Broker) {
	isUp, wait := n.Broker(zombie.ID).Up, pollInterval
	if isUp {
		wait = f.WakeAfter
	}
	zombie.IfStillRunning(wait, func() {
		switch {
		case n.Healed:
		case isUp:
			n.Probe("former-process-woke")
			n.Tracef("the zombie of broker %d resumes", zombie.ID)
			zombie.Node.Resume()
		default:
			f.scheduleWakeup(n, zombie)
		}
	})
}

// healZombies resumes all zombies. A zombie whose replacement is not up yet is killed instead,
// unless it is a controller-only node.
func (n *Nemesis) healZombies() {
	for _, b := range n.Zombies {
		switch {
		case !b.Alive():
		case n.Broker(b.ID).Up || !n.Plan.IsBroker(int(b.ID)):
			b.HealDisk()
			b.Node.Resume()
		default:
			n.Kill(b, false)
		}
	}
}

// TerminateZombie ends a zombie process that has reported a fatal error.
func (n *Nemesis) TerminateZombie(b *machine.Broker, reason error) {
	n.Tracef("the zombie of broker %d exits: %v", b.ID, reason)
	b.IfStillRunning(0, func() {
		n.Probe("former-process-ended")
		n.Kill(b, false)
	})
}
