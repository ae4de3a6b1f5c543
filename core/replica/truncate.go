package replica

import (
	"barnabas/core/assert"
	"barnabas/core/event"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// truncate removes the suffix of a follower's log that differs from its leader's, once it is set
// aside (rule S26).
func (p *Partition) truncate(end record.Offset) {
	assert.Equal(p.role, roleFollower, p.Log.Name, "only a follower truncates")
	p.fetchState.leaderHighWatermark = 0 // the old value belonged to the log before it diverged
	event.ReplicaTruncating.Logf(p.manager.env.Log, "truncating %s from offset %d to %d", p.Log.Name, p.Log.End(), end)
	committed := max(p.highWatermark, p.Log.KnownHighWatermark())
	if p.predatesRebuild() { // the lost history may have committed more than this replica has stored
		storage.MatcherOf(p.Log).MarkOtherHistory()
	}
	if copying := p.Log.TryTruncate(end); copying != nil {
		p.afterCopy(copying, func() { p.truncate(end) })
		return
	}
	if end < committed {
		p.reportDataLoss(end, committed)
	}
	p.highWatermark = min(p.highWatermark, p.Log.End())
}

// afterCopy delays this partition, and calls retry when the copy is complete. If the replica
// changes meanwhile, it keeps its records, as if the leader's response had been lost.
func (p *Partition) afterCopy(copying *task.Pending[task.Done], retry func()) {
	f, epoch, logEnd := p.fetchState.fetcher, p.epoch, p.Log.End()
	f.delay(p, p.manager.after(p.manager.options.FetchBackoff))
	f.settingAside++
	p.divergedIn = epoch
	copying.Then(func(_ task.Done, err error) {
		f.settingAside--
		if err != nil || p.fetchState.fetcher != f || p.epoch != epoch || !p.isWritable() {
			return
		}
		if p.fetchState.isDelayed = false; p.Log.End() == logEnd {
			retry()
		}
		p.markFetchDirty()
		f.wake.Raise()
	})
}

// reportDataLoss logs and counts a truncation of committed records (rule S13).
func (p *Partition) reportDataLoss(end, committed record.Offset) {
	p.manager.dataLosses++
	event.ReplicaDataLoss.Logf(p.manager.env.Log,
		"DATA LOSS: truncating %s to offset %d, below its high watermark %d: the leader, broker %d in epoch %d, lacks these committed records; see barnabas quarantine list",
		p.Log.Name, end, committed, p.leader, p.epoch)
}

// DataLosses returns how often a replica here has truncated its log below its high watermark.
func (m *Manager) DataLosses() int64 { return m.dataLosses }
