package replica

import (
	"barnabas/core/record"
	"barnabas/core/storage"
)

// enablesTiering reports whether the topic has remote.storage.enable=true.
func enablesTiering(c *storage.LogConfig) bool { return c.Tiered || c.TieringSuspended }

// AdvanceLogStart advances a leader's log start offset for remote retention (rule R4), at most to
// the high watermark. It does nothing on other replicas, which learn the offset in their fetches.
func (p *Partition) AdvanceLogStart(to record.Offset) {
	if to = min(to, p.highWatermark); p.role == roleLeader && p.isWritable() && to > p.Log.Start() {
		p.deleteBelow(to)
		p.onLogStartAdvanced()
	}
}

// Evict is storage.Log.Evict for the segments below the high watermark (rule R3). Nothing changes
// for clients, so no fetch is woken.
func (p *Partition) Evict(to record.Offset) bool {
	return p.isWritable() && p.Log.Evict(min(to, p.highWatermark))
}

// isWritable reports whether the replica still exists, and its log directory accepts writes.
func (p *Partition) isWritable() bool {
	return !p.manager.stopped && p.manager.byNumber.At(p.Log.Number) == p
}
