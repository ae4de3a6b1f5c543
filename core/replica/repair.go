package replica

import (
	"slices"
	"time"

	"barnabas/core/record"
)

// A follower repairs a corrupt log by replicating it again from the leader (rules S11, S12). It
// must leave the ISR before it discards anything. To do so it fetches below the high watermark,
// which an in-sync replica never does otherwise, and the leader asks the controller to remove it.
// Once the follower sees the new ISR, it empties its log.

// resetIfCorrupt empties a corrupt log if this replica is not in the ISR.
func (p *Partition) resetIfCorrupt() {
	if p.manager.options.AlterPartition == nil || len(p.Log.CorruptRanges()) == 0 || slices.Contains(p.isr, p.manager.self) {
		return
	}
	p.manager.env.Talk.Say("replica of " + p.Log.Name + " is corrupt and will be replicated again from its leader")
	p.Log.Clear()
	p.highWatermark = p.Log.Start()
}

// wantsToLeaveISR reports whether the follower should leave the ISR, either to repair its log or
// because its full disk would block all commits. It stays if the ISR would fall below the minimum:
// it may be needed, and most of its data is intact.
func (p *Partition) wantsToLeaveISR() bool {
	return (len(p.Log.CorruptRanges()) > 0 || p.diskFull) && p.manager.options.AlterPartition != nil && slices.Contains(p.isr, p.manager.self) &&
		len(p.isr) > p.effectiveMinISR() && p.highWatermark > p.Log.Start()
}

// leaveISRBackoff is the pause between fetches that ask to leave the ISR.
const leaveISRBackoff = 20 * time.Millisecond

// lacksCommitted reports whether a follower's fetch offset is known and below the high watermark.
func (p *Partition) lacksCommitted(durableEnd record.Offset) bool {
	return durableEnd >= 0 && durableEnd < p.highWatermark
}
