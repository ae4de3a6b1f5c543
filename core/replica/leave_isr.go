package replica

import (
	"slices"
	"time"

	"barnabas/core/event"
	"barnabas/core/record"
)

// To leave the ISR, a follower fetches below the high watermark, which an in-sync replica never does
// otherwise. The leader then asks the controller to remove it.

// wantsToLeaveISR reports whether the follower should leave the ISR, either to bootstrap again or
// because its full disk would block all commits. It stays if the ISR would fall below the minimum.
func (p *Partition) wantsToLeaveISR() bool {
	return (p.Log.NeedsBootstrap() || p.diskFull) && p.manager.options.AlterPartition != nil && p.IsInSync(p.manager.self) &&
		len(p.isr) > p.effectiveMinISR() && p.highWatermark > p.Log.Start()
}

// leaveISRBackoff is the pause between fetches that ask to leave the ISR.
const leaveISRBackoff = 20 * time.Millisecond

// lacksCommitted reports whether a follower's fetch offset is known and below the high watermark.
func (p *Partition) lacksCommitted(durableEnd record.Offset) bool {
	return durableEnd >= 0 && durableEnd < p.highWatermark
}

// clearForBootstrap sets a log aside that has lost the state of its remote records, once this
// replica cannot be elected.
func (p *Partition) clearForBootstrap() {
	m := p.manager
	if !p.Log.NeedsBootstrap() || m.options.AlterPartition == nil || p.IsInSync(m.self) || slices.Contains(p.elr, m.self) {
		return
	}
	if copying := p.Log.TryTruncate(p.Log.Start()); copying != nil {
		p.fetchState.isDirty = false // keeps it out of the request that is being built
		p.afterCopy(copying, p.clearForBootstrap)
		return
	}
	event.ReplicaCorrupt.Logf(m.env.Log,
		"replica of %s is corrupt and will be replicated again from its leader", p.Log.Name)
	p.highWatermark = p.Log.Start()
}
