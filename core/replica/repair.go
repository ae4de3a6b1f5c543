package replica

import (
	"slices"
	"time"

	"barnabas/core/record"
)

// A follower whose log is damaged copies it anew from its leader (rules S11, S12). Before it cuts anything, nobody may count on it any
// more. So it first tells the leader that it lacks something which is committed, by where it fetches from. No replica that is in sync says
// that otherwise, so the leader has the controller take it out of the in-sync ones. When the follower learns of that, it empties its log.

// resetIfCorrupt empties the log if it is damaged, and this replica is not in sync.
func (p *Partition) resetIfCorrupt() {
	if p.manager.options.AlterPartition == nil || len(p.Log.CorruptRanges()) == 0 || slices.Contains(p.isr, p.manager.self) {
		return
	}
	p.manager.env.Talk.Say("replica of " + p.Log.Name + " is damaged, and is copied anew from its leader")
	p.Log.Reset(p.Log.Start())
	p.highWatermark = p.Log.Start()
}

// wantsToLeaveISR says whether the replica wants to be out of sync: to be copied anew, or because its disk has no room, and everybody would wait
// for it. It stays while too few others are in sync: it may be needed, and most of what it has is good.
func (p *Partition) wantsToLeaveISR() bool {
	return (len(p.Log.CorruptRanges()) > 0 || p.diskFull) && p.manager.options.AlterPartition != nil && slices.Contains(p.isr, p.manager.self) &&
		len(p.isr) > p.effectiveMinISR() && p.highWatermark > p.Log.Start()
}

// leaveISRBackoff is how long a follower waits between two requests with which it asks to leave.
const leaveISRBackoff = 20 * time.Millisecond

// lacksCommitted says whether a follower has said that it lacks what is committed.
func (p *Partition) lacksCommitted(durableEnd record.Offset) bool {
	return durableEnd >= 0 && durableEnd < p.highWatermark
}
