package replica

import (
	"barnabas/core/internal/leaderrecovery"
	"barnabas/core/mutant"
)

// The metadata marks a leader that may lack committed records as recovering (KIP-704). If its topic
// is tiered, it leads only after package tier has brought its log up to the object store's end (rule
// R12). It then clears the mark, so that later elections and restarts do not wait for the store.

// OnRecovery registers the function that starts a partition's Recovery. It must not wait.
func (m *Manager) OnRecovery(f func(*Partition)) { m.onRecovery = f }

// Recovery returns the recovery for which this elected leader waits, or nil.
func (p *Partition) Recovery() *leaderrecovery.Recovery {
	if p.recovery == nil || !p.isWritable() {
		return nil
	}
	return p.recovery
}

// mayLackUploadedRecords reports whether a leader must consult the object store.
func (p *Partition) mayLackUploadedRecords() bool {
	if mutant.On(mutant.StoreIgnoredAtElection) {
		return false
	}
	return p.isRecovering && p.Log.Config().Tiered && p.manager.onRecovery != nil
}

func (p *Partition) beginRecovery() {
	p.role = roleNone
	p.recovery = &leaderrecovery.Recovery{OnLogChanged: p.onLogRecovered, Finish: p.finishRecovery}
	p.manager.onRecovery(p)
}

func (p *Partition) onLogRecovered() {
	p.highWatermark = max(min(p.highWatermark, p.Log.End()), p.Log.Start())
	p.observe()
}

func (p *Partition) finishRecovery() {
	p.recovery = nil
	p.becomeLeader()
	p.logRoleChange()
	p.manager.notifyLeaderChange(p)
	p.maybeRepair()
	p.maybeAlterISR()
}

// canClearRecoveryMark reports whether the mark is still set, although the whole ISR has the
// recovered log. Any accepted AlterPartition request clears it.
func (p *Partition) canClearRecoveryMark() bool {
	return p.isMarkedOnlyReplica() || p.mayLackUploadedRecords() && (len(p.isr) == 1 || p.committableEnd() >= p.epochStart)
}

// isMarkedOnlyReplica reports whether the mark would stay forever, because no follower joins the ISR
// and no store is consulted.
func (p *Partition) isMarkedOnlyReplica() bool {
	return p.isRecovering && len(p.replicas) == 1 && !p.Log.Config().Tiered
}
