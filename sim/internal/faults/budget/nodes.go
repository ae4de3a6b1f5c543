package budget

import (
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/view"
)

// isDisturbed reports whether a fault is in effect. Damage to a directory and a failed sync do not
// need their own broker to be healthy.
func (u *Budget) isDisturbed(e Effect) bool {
	if u.Clone != nil || u.IsOperating || u.NetworkPartitions > 0 {
		return true
	}
	return u.AnyBroker(func(b *view.Broker) bool {
		isSpared := b == e.Broker && e.has(FailsSync|DamagesDirectory)
		isDisrupted := !u.isResponsive(b) || u.Causes.Until(excuse.Disruption, b.Place()) > u.Now()
		return u.ZombieOf(b.ID) != nil || !isSpared && (isDisrupted || !b.HasAllData() || b.HasFalseSyncs())
	})
}

// sparesRewound reports whether no broker may be disrupted until the rewound one is verified. A compound
// plan waits only for the end of the process that was hit, which may acknowledge records and votes that
// its directory will not keep.
func (u *Budget) sparesRewound(Effect) bool {
	r := u.Rewound
	return r != nil && (!u.Plan.Compound || r.Broker.Alive() && r.Broker.Starts == r.Starts)
}

func (u *Budget) isResponsive(b *view.Broker) bool {
	return b.Up && !b.Stopping && b.PausedUntil <= u.Now()
}

// isDependable reports whether the broker is running, and no fault has begun to take its data.
func (u *Budget) isDependable(b *view.Broker) bool {
	return b.Up && b.PausedUntil < u.Now() && b.HasAllData() && len(b.FalseSyncs) == 0
}

func (u *Budget) hasUndependableNode(Effect) bool {
	return u.AnyBroker(func(b *view.Broker) bool {
		return !u.isDependable(b) || u.HasDamagedReplica(b) || u.ZombieOf(b.ID) != nil
	})
}

// hasOtherLoss enforces that only one disk at a time loses acknowledged records. Another may once
// that broker has left every ISR and ELR.
func (u *Budget) hasOtherLoss(e Effect) bool {
	return u.AnyBroker(func(b *view.Broker) bool {
		return b != e.Broker && (b.LostAckedData || e.has(RisksSynced) && !b.SurvivesPowerLoss())
	})
}

func (u *Budget) hasUnknownSyncedCopies(Effect) bool {
	return u.AnyBroker(func(b *view.Broker) bool {
		isCorrupt, keepsUnsynced := b.Corrupted && !b.IsRepaired(), u.IsKeeper(b) && !b.SurvivesPowerLoss()
		return b.LostAckedData || b.HasFalseSyncs() || isCorrupt || keepsUnsynced
	})
}
