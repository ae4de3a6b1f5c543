package nemesis

import (
	"cmp"
	"path"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// FileDamage damages any file of a node's data directory. It flips a bit, makes a block unreadable,
// leaves what a misdirected write would, truncates or removes the file, or removes its partition
// directory. The node may be a leader or in sync, and other replicas may be damaged at other offsets. The
// budget keeps one intact copy of each batch, and check.Repair requires the repair.
//
// All logs of a node depend on its journal, its checkpoints and meta.properties, so damage to the files
// in the directory's root may cost all its records and votes. It has the budget of a Restore. If the
// node then refuses to start, the operator follows its advice.
type FileDamage struct {
	Header
	Down   time.Duration
	Files  string
	Damage string `plan:"Subkind"` // one of plan.ReplicaDamages
	Kills  bool   `plan:"Flag"`    // the process is killed first; otherwise it stops cleanly, unless Down is 0
}

// A fault that the budget does not allow is retried with another target.
const (
	damageAttempts      = 8
	damageRetryInterval = 100 * time.Millisecond
)

// maxUptimeAfterDamage is how long a process may keep running in a damaged directory. It exceeds
// the time in which a broker notices that meta.properties is gone.
const maxUptimeAfterDamage = 12 * time.Second

// Effect implements Fault.
func (f *FileDamage) Effect() Effect {
	return Effect{Harm: budget.DamagesBatches | budget.DamagesDirectory | budget.EndsProcess, Needs: SeveralBrokers}
}

func (f *FileDamage) hitsRunningProcess() bool { return f.Down == 0 && !f.Kills }

func (f *FileDamage) inject(n *Nemesis, b *machine.Broker) {
	var harm budget.Harm
	if byDir := f.matchingFiles(b); len(byDir) == 1 && slices.ContainsFunc(byDir[view.DataDir], isSharedFile) {
		harm = budget.DamagesDirectory
	}
	n.whenAllowed(f, func() budget.Reason { return n.ask(harm, b) }, func() {
		switch {
		case f.Kills && b.Alive():
			n.Crash(b, Restart{Down: f.Down})
		case !f.hitsRunningProcess() && !b.Stopping:
			n.Stop(b, f.ID, Restart{Down: f.Down})
		}
		f.attempt(n, b, 0)
	})
}

func (f *FileDamage) attempt(n *Nemesis, b *machine.Broker, attempt uint64) {
	n.whenAllowed(f, func() budget.Reason {
		if b.Alive() && !f.hitsRunningProcess() {
			return noTarget
		}
		return ""
	}, func() {
		if b.IsZombie {
			return
		}
		reason := f.damageRandomFile(n, b, func(bound int, which uint64) int { return n.random(bound, f, attempt<<8|which) })
		if reason != "" && attempt+1 < damageAttempts {
			n.After(damageRetryInterval, func() { f.attempt(n, b, attempt+1) })
		} else {
			n.vetoes(nameOf(f), reason)
		}
	})
}

// damageRandomFile damages a random position of a matching file, or says why it has not.
func (f *FileDamage) damageRandomFile(n *Nemesis, b *machine.Broker, choose func(bound int, which uint64) int) budget.Reason {
	byDir := f.matchingFiles(b)
	if len(byDir) == 0 || n.Rewound != nil || !b.HasIntactDisk() {
		return noTarget // the ledger cannot parse a corrupt journal, so the affected offsets are unknown
	}
	target, ok := chooseTarget(b, f.Damage, byDir, choose)
	if !ok {
		return noTarget
	}
	damage, ok := target.destroys(n)
	if !ok {
		return noTarget
	}
	var reason budget.Reason
	if damage != nil {
		reason = n.budget.Check(budget.Effect{Harm: budget.DamagesBatches, Broker: b.Broker, Damage: damage})
	}
	risksDirectory := isSharedFile(target.file) || damage != nil && damage.GrowsInStart > 0
	if reason == "" && risksDirectory {
		reason = n.ask(budget.DamagesDirectory, b)
	}
	if reason != "" || !target.apply(n) {
		return cmp.Or(reason, noTarget)
	}
	target.record(n)
	if view.KindOfFile(target.file) == "quarantine" {
		b.DamagedCopies = append(b.DamagedCopies, path.Base(target.file))
	}
	if damage != nil {
		n.TraceFault(f.ofDisk("has damage (%s) in offsets %d to %d of %s", f.Damage, damage.From, damage.To-1, damage.Name))
		n.checks.Repair.Track(damage)
	} else {
		n.TraceFault(f.ofDisk("has damage (%s) in %s", f.Damage, target.file))
	}
	if risksDirectory {
		kind := view.KindOfFile(target.file)
		n.obligations.DamageDirectory(b.Broker, target.file, kind == "journal" || kind == "checkpoint" || kind == "identity")
		f.restartSoon(n, b)
	}
	return ""
}

// RestartIfAloneInISR ends a process whose journal is damaged once it is the partition's only ISR
// member. It could otherwise commit records whose only disk the fault has already taken (rule O3).
func (n *Nemesis) RestartIfAloneInISR(p *metadata.Partition) {
	if len(p.ISR) != 1 || n.Rewound == nil || n.Rewound.Broker.ID != p.ISR[0] {
		return
	}
	b, damage := n.Broker(p.ISR[0]), n.Rewound.Damage
	if damage == nil || !damage.MayRefuse || damage.File == identityPath || n.Rewound.Starts != b.Starts || !b.Alive() {
		return
	}
	b.IfStillRunning(0, func() {
		n.CountFault("P1")
		n.killAndRestart(b, Restart{})
	})
}

// matchingFiles returns the paths of the files that the fault may hit, by the name of their
// directory. The loss of the data directory itself is a DiskLoss.
func (f *FileDamage) matchingFiles(b *machine.Broker) map[string][]string {
	byDir := make(map[string][]string)
	for _, file := range b.Disk.Files() {
		dir := path.Base(path.Dir(file))
		if (dir != view.DataDir || f.Damage != plan.RemoveDirectory) && simdisk.Match(f.Files, file) {
			byDir[dir] = append(byDir[dir], file)
		}
	}
	return byDir
}

// isSharedFile reports whether all logs of the node may depend on the file.
func isSharedFile(file string) bool {
	return path.Dir(file) == view.DataDir && view.KindOfFile(file) != "quarantine"
}

// restartSoon stops or kills a process whose directory was damaged, because only a start reads most
// of the files.
func (f *FileDamage) restartSoon(n *Nemesis, b *machine.Broker) {
	b.IfStillRunning(maxUptimeAfterDamage>>n.random(12, f, damageAttempts<<8), func() {
		switch {
		case b.Stopping:
		case b.Up && !n.Healed && n.random(2, f, damageAttempts<<8|1) == 0:
			n.shutDown(b, f.ID, Restart{})
		default:
			n.CountFault("P1")
			n.killAndRestart(b, Restart{})
		}
	})
}
