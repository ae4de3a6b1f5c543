package replica

import (
	"fmt"

	"barnabas/core/record"
)

// truncate removes the suffix of a follower's log that differs from its leader's.
func (p *Partition) truncate(end record.Offset) {
	p.fetchState.leaderHighWatermark = 0 // the old value belonged to the log before it diverged
	if committed := max(p.highWatermark, p.Log.KnownHighWatermark()); end < committed {
		p.reportDataLoss(end, committed)
	}
	if end < p.Log.Start() {
		p.highWatermark = min(p.highWatermark, end)
		p.Log.Reset(end) // the log is empty, and continues at the leader's offset
		return
	}
	p.highWatermark = min(p.highWatermark, p.Log.Truncate(end))
}

// reportDataLoss logs and counts a truncation of committed records (rule S13).
func (p *Partition) reportDataLoss(end, committed record.Offset) {
	p.manager.dataLosses++
	p.manager.env.Talk.Say(fmt.Sprintf(
		"DATA LOSS: truncating %s to offset %d, below its high watermark %d: the leader, broker %d in epoch %d, lacks these committed records",
		p.Log.Name, end, committed, p.leader, p.epoch))
}

// DataLosses returns how often a replica here has truncated its log below its high watermark.
func (m *Manager) DataLosses() int64 { return m.dataLosses }
